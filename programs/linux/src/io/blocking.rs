//! Builds blocking reads and writes out of attempts that never wait, and applies `O_NONBLOCK` and socket timeouts.

use super::buffers::Buffers;
use super::description::{Description, limit_wait};
use super::errors::is_error;
use super::withheld::await_next_part;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Outcome, Result, Stop, Wait};

/// Whether a call waits for a description, and for how long.
#[derive(Clone, Copy)]
pub(super) enum WaitLimit {
    None,
    /// A timeout in nanoseconds.
    Limited(u64),
    Unlimited,
}

impl WaitLimit {
    /// The limit for a description. `timeout` is the socket's timeout, if it has one.
    pub(super) fn of(description: &Description, timeout: Option<u64>) -> Self {
        match timeout {
            _ if description.has_flag(libc::O_NONBLOCK) => Self::None,
            Some(timeout) => Self::Limited(timeout),
            None => Self::Unlimited,
        }
    }

    /// Waits for a change of the description, or fails with `EAGAIN`.
    pub(super) fn wait(self, kernel: &Kernel, description: &Description) -> Stop {
        let mut wait = Wait::forever();
        description.add_causes(kernel, &mut wait);
        match self {
            _ if description.has_withheld(kernel) => await_next_part(),
            Self::Unlimited => wait.into(),
            Self::Limited(timeout) if kernel.clock.now() < kernel.attempt().began + timeout => {
                limit_wait(&mut wait, Some(kernel.attempt().began + timeout));
                wait.failing_after_pause().into()
            }
            Self::Limited(_) | Self::None => Errno::AGAIN.into(),
        }
    }
}

/// One read or write.
pub(super) struct Transfer<'a> {
    pub(super) description: &'a Description,
    pub(super) wait_limit: WaitLimit,
    /// Whether a blocking call continues until the buffers are used up.
    pub(super) wants_all: bool,
}

impl Transfer<'_> {
    /// Repeats `step` as needed, and returns the number of bytes transferred. It resumes after the progress that
    /// earlier attempts of the same call made.
    pub(super) fn run(
        &self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        mut step: impl FnMut(&mut Kernel, &mut Buffers) -> Result<()>,
    ) -> Outcome {
        buffers.advance(kernel.attempt().progress as usize);
        let continues = self.wants_all && !matches!(self.wait_limit, WaitLimit::None);
        loop {
            let before = buffers.done();
            let result = step(kernel, buffers);
            let done = buffers.done() as u64;
            let stop = match result {
                Ok(()) if continues && before < buffers.done() && buffers.left() > 0 => continue,
                Ok(()) => return Ok(done),
                Err(_) if is_error(&result, Errno::AGAIN) => self.wait_limit.wait(kernel, self.description),
                Err(stop) => stop,
            };
            kernel.attempt_mut().progress = done;
            return match stop {
                Stop::Error(_) if done > 0 => Ok(done),
                Stop::Wait(_) if done > 0 && kernel.is_cut_short() => Ok(done),
                Stop::Wait(wait) if done > 0 => Err(wait.shortened_by_pause().into()),
                stop => Err(stop),
            };
        }
    }
}
