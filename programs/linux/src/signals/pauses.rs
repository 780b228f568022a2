//! Interrupts the system calls that Linux doesn't restart after a process has been paused.
//!
//! Linux takes a thread out of its call to stop or freeze it, and restarts most calls afterwards. Each
//! [`Wait`](crate::outcome::Wait) says whether its call is an exception. As with `docker pause`, programs receive
//! neither SIGCONT nor SIGCHLD.

use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::outcome::{Errno, OnPause, Result};

impl Kernel {
    /// Handles the end of a pause. No thread has run since it began, so each is still in the call that it interrupted.
    pub(crate) fn on_continued(&mut self) {
        let interrupted = self.scheduler.interrupted_by_pause();
        if !interrupted.is_empty() {
            self.report_fault(HostFault::InterruptedCalls);
        }
        for (tid, effect) in interrupted {
            let call = self.threads.get_mut(&tid).and_then(|thread| thread.call.as_mut());
            call.expect("a pause affects only the waits of calls").after_pause = effect;
            self.scheduler.wake_thread(tid);
        }
    }

    /// Fails with `EINTR` if a pause has interrupted the current call. It must come before the call looks for a result.
    pub(crate) fn check_pause(&self) -> Result<()> {
        if self.attempt().after_pause == OnPause::Fail { Err(Errno::INTR.into()) } else { Ok(()) }
    }

    /// Whether a signal or a pause keeps the current call from waiting for more bytes than it has.
    pub(crate) fn is_cut_short(&self) -> bool {
        self.attempt().after_pause == OnPause::Shorten || self.is_interrupted()
    }
}
