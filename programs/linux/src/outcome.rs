//! The possible results of attempting a system call.
//!
//! The kernel doesn't keep a stack for a blocked thread. A call that has to block returns a [`Wait`], and restarts from
//! the beginning when the wait is over. A blocked thread therefore holds nothing, and can be killed or copied at any
//! time.

use crate::process::scheduler::Channel;
pub(crate) use rustix::io::Errno;

/// The value that a call returns to the program, or the reason why there is none.
pub(crate) type Outcome = Result<u64>;

pub(crate) type Result<T> = std::result::Result<T, Stop>;

/// Why a call doesn't return a value.
#[derive(Debug)]
pub(crate) enum Stop {
    /// The program gets this error.
    Error(Errno),
    /// The call has to wait, and is attempted again afterwards.
    Wait(Wait),
    /// The host lacks the feature that the text names, so the run ends as undecided.
    Unsupported(String),
}

pub(crate) fn unsupported(what: impl Into<String>) -> Stop {
    Stop::Unsupported(what.into())
}

/// The conditions under which a blocked call is attempted again. It may also be woken spuriously.
#[derive(Debug, Default)]
pub(crate) struct Wait {
    pub(crate) channels: Vec<Channel>,
    pub(crate) deadline: Option<u64>,
    pub(crate) on_signal: OnSignal,
    pub(crate) on_pause: OnPause,
}

/// What a waiting call does when its process is stopped and continued, or frozen and thawed (signal(7)).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum OnPause {
    /// The program notices nothing, because Linux restarts the call.
    #[default]
    GoOn,
    /// The call fails with `EINTR`, whatever has happened during the pause.
    Fail,
    /// The call returns the bytes that it has, instead of waiting for more.
    Shorten,
}

/// How a signal handler affects a waiting call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum OnSignal {
    /// The call restarts after a handler with `SA_RESTART`, and otherwise fails with `EINTR`.
    #[default]
    Restart,
    /// The call fails with `EINTR`.
    Fail,
    /// The handler runs after the call.
    Finish,
}

impl Wait {
    pub(crate) fn forever() -> Self {
        Self::default()
    }

    pub(crate) fn on(channel: Channel) -> Self {
        Self::on_any(vec![channel])
    }

    pub(crate) fn on_any(channels: Vec<Channel>) -> Self {
        Self { channels, ..Self::default() }
    }

    /// Also runs the call again at this time of [`Clock::now`](crate::time::clock::Clock::now).
    pub(crate) fn until(self, deadline: impl Into<Option<u64>>) -> Self {
        Self { deadline: deadline.into(), ..self }
    }

    pub(crate) fn never_restarted(self) -> Self {
        Self { on_signal: OnSignal::Fail, ..self }
    }

    /// Makes the call fail with `EINTR` after a pause too, and not only after a signal handler.
    pub(crate) fn failing_after_pause(self) -> Self {
        Self { on_pause: OnPause::Fail, ..self.never_restarted() }
    }

    pub(crate) fn shortened_by_pause(self) -> Self {
        Self { on_pause: OnPause::Shorten, ..self }
    }

    pub(crate) fn uninterruptible(self) -> Self {
        Self { on_signal: OnSignal::Finish, ..self }
    }
}

impl From<Errno> for Stop {
    fn from(error: Errno) -> Self {
        Self::Error(error)
    }
}

impl From<Wait> for Stop {
    fn from(wait: Wait) -> Self {
        Self::Wait(wait)
    }
}

/// A system call that has not returned yet.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PendingCall {
    /// The time of the first attempt, from which a timeout counts.
    pub(crate) began: u64,
    pub(crate) is_first: bool,
    /// What the call wants to remember between its attempts. It is 0 at first.
    pub(crate) progress: u64,
    /// How a pause during the last wait affects this attempt.
    pub(crate) after_pause: OnPause,
}
