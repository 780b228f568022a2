//! Tells the simulator about a server's long timers, so that some runs can wait for them.

use super::clock::SECOND;
use crate::kernel::Kernel;
use seaworthy_wire::host::machine::MachineChange;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The timer lengths that are reported, in seconds. Ordinary runs reach a shorter timer, and more than a week means
/// "forever".
const LENGTHS: RangeInclusive<u64> = 5..=7 * 24 * 3_600;

/// The longest timer reported for each power of two, in seconds. An event loop sets the remainder of the same timer at
/// every wakeup, and that must not cost a report each time.
#[derive(Default)]
pub(crate) struct LongTimers(BTreeMap<u32, u64>);

impl Kernel {
    /// Reports a timer or timeout of the current thread that expires at `deadline`, if it is a new long one.
    pub(crate) fn note_timer(&mut self, deadline: u64) {
        let seconds = deadline.saturating_sub(self.clock.now()).saturating_add(SECOND / 2) / SECOND;
        if !LENGTHS.contains(&seconds) || self.process().job != self.server_job {
            return;
        }
        let longest = self.long_timers.0.entry(seconds.ilog2()).or_default();
        if *longest < seconds {
            *longest = seconds;
            self.report(MachineChange::LongTimer(seconds));
        }
    }
}
