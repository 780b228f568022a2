//! Records how long a server ran before its first fault, which shows whether its periodic work was tested.
//!
//! A restart resets a process's timers, so work that is due after a long uptime only happens if the first fault comes late.

use serde::{Deserialize, Serialize};

/// How long a server ran before its first fault, and the longest timer that it set. Both are in seconds, and are the maximum
/// over all runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Uptime {
    pub before_first_fault: u64,
    pub longest_timer: u64,
}

impl Uptime {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn add(&mut self, other: Self) {
        self.before_first_fault = self.before_first_fault.max(other.before_first_fault);
        self.longest_timer = self.longest_timer.max(other.longest_timer);
    }
}
