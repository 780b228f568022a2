//! Updates files' timestamps, which are rounded to timer ticks under the `CoarseFileTimes` host fault.

use super::inode::{Inode, Times};
use super::reports::report_attributes;
use crate::kernel::Kernel;
use crate::machine::boot::HostFault;

/// The timer tick of a 250 Hz Linux kernel, in nanoseconds.
const TICK: u64 = 4_000_000;

/// The time that a file gets if it changes now.
pub(in crate::io) fn file_time(kernel: &mut Kernel) -> i64 {
    let now = kernel.clock.wall();
    if !kernel.boot.has(HostFault::CoarseFileTimes) {
        return now as i64;
    }
    kernel.note_fault_effect(HostFault::CoarseFileTimes);
    (now - now % TICK) as i64
}

impl Inode {
    /// Updates the times after a change of content. Call it before reporting the change, because the process may be
    /// killed right after the report.
    pub(in crate::io) fn touch(&self, kernel: &mut Kernel) {
        let now = file_time(kernel);
        self.set_times(kernel, Times { modified: now, changed: now, ..self.times.get() });
    }

    /// Updates the change time after a change of names or permissions.
    pub(in crate::io) fn touch_status(&self, kernel: &mut Kernel) {
        let changed = file_time(kernel);
        self.set_times(kernel, Times { changed, ..self.times.get() });
    }

    pub(in crate::io) fn set_times(&self, kernel: &mut Kernel, times: Times) {
        if self.times.replace(times) != times {
            report_attributes(kernel, self);
        }
    }
}
