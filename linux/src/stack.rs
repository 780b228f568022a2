//! Says where a thread is.

use crate::kernel::Kernel;

impl Kernel {
    /// The current thread's place, in a line.
    pub(crate) fn place(&self) -> String {
        format!(
            "{:#x} of {}",
            self.thread().context.registers.rip,
            String::from_utf8_lossy(&self.process().program)
        )
    }

    /// The current thread's calls, one in each line.
    pub(crate) fn stack(&self) -> String {
        self.place()
    }
}
