//! Sometimes pauses a thread after a system call that uses a shared volume, so that other nodes can run in between.
//!
//! One step of a host can contain thousands of calls, and nothing else runs during it. Without these waits, a read
//! followed by a write would never need a lock. Like the choice of thread, they aren't a fault, and depend only on the
//! host's seed.

use super::Stall;
use crate::kernel::Kernel;

/// One call in this many is followed by a wait.
const ODDS: u64 = 8;
/// The shortest wait, in nanoseconds. It is doubled up to [`DOUBLINGS_MAX`] times.
const SHORTEST: u64 = 1_000_000;
const DOUBLINGS_MAX: u64 = 4;
/// In the long run, waits take at most one part in this many of a host's time.
const SHARE: u64 = 8;
/// How many nanoseconds of waits a host may exceed that share by.
const ADVANCE: u64 = 32_000_000;

impl Kernel {
    /// Possibly preempts the current thread, which has just completed a call.
    pub(crate) fn offer_preemption(&mut self) {
        let now = self.clock.now();
        let thread = self.thread();
        if !self.io.shared_volumes.is_used_by_call
            || thread.stall.is_some()
            || thread.followed.is_some()
            || now + ADVANCE * SHARE < self.stalls.preempted_until
            || self.scheduler.draw(ODDS) != 0
        {
            return;
        }
        let length = SHORTEST << self.scheduler.draw(DOUBLINGS_MAX + 1);
        self.stalls.preempted_until = self.stalls.preempted_until.max(now) + length * SHARE;
        self.trace_line(self.tid(), || format!("is preempted for {length} ns"));
        self.thread_mut().stall = Some(Stall { end: now + length, place: None });
    }
}
