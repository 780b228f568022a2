//! Tracks the data that arrived while the host was paused, and that the simulator delivers only over the next steps.
//!
//! The simulator delivers it in parts, so that a program reads its connections in varying orders. On Linux, all of it
//! would be available at once. A call that would find nothing therefore waits for its part, as if its thread had
//! resumed a little later.

use crate::kernel::Kernel;
use crate::outcome::{Stop, Wait};
use crate::process::scheduler::Channel;

#[derive(Default)]
pub(super) struct Withheld {
    /// The streams that still have withheld data.
    pub(super) streams: Vec<u64>,
    /// When the pause ended.
    pub(super) since: u64,
}

pub(super) fn on_withheld(kernel: &mut Kernel, streams: Vec<u64>) {
    let withheld = &mut kernel.io.withheld;
    if withheld.streams.is_empty() {
        withheld.since = kernel.clock.now();
    }
    withheld.streams = streams;
    kernel.scheduler.wake(Channel::WITHHELD);
}

/// No signal interrupts this wait, because Linux would not wait at all.
pub(super) fn await_next_part() -> Stop {
    Wait::on(Channel::WITHHELD).uninterruptible().into()
}
