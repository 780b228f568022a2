//! Lets other nodes run between two calls that use a shared volume.
//!
//! A step of a host has thousands of calls, and nothing else runs during it. So without these waits, a read and the write after it
//! would need no lock. Like the choice of a thread, they are no fault: they follow the seed of the host.

use super::Stall;
use crate::kernel::Kernel;

/// One call in so many is followed by a wait.
const ODDS: u64 = 8;
/// In nanoseconds. A wait is this long, or is doubled up to four times.
const SHORTEST: u64 = 1_000_000;
const MOST_DOUBLINGS: u64 = 4;
/// In the long run, the waits of a host take at most one part in so many of its time.
const SHARE: u64 = 8;
/// The nanoseconds of waits by which a host may be ahead of that share.
const ADVANCE: u64 = 32_000_000;

impl Kernel {
    /// The current thread has completed a call.
    pub(crate) fn offer_preemption(&mut self) {
        let (now, thread) = (self.clock.now(), self.thread());
        if !self.io.shared_volumes.is_used_by_call
            || thread.stall.is_some()
            || thread.followed.is_some()
            || now + ADVANCE * SHARE < self.stalls.preempted_until
            || self.scheduler.draw(ODDS) != 0
        {
            return;
        }
        let length = SHORTEST << self.scheduler.draw(MOST_DOUBLINGS + 1);
        self.stalls.preempted_until = self.stalls.preempted_until.max(now) + length * SHARE;
        self.trace_line(self.tid(), || format!("is preempted for {length} ns"));
        self.thread_mut().stall = Some(Stall { end: now + length, place: None });
    }
}
