//! Warns if a server's periodic work was never tested under faults.
//!
//! A restart resets a process's timers, so work that is due after a long uptime only happens if the first fault comes late.

use super::not_judged::Gap;
use serde::{Deserialize, Serialize};

/// Beyond this many seconds of uptime, only a timer that a program is known to have set is worth a mention.
const LONG_UPTIME_SECONDS: u64 = 3_600;

/// A sweep with this many runs includes some that wait for timers.
const RUNS_FOR_LONG_UPTIMES: u64 = 100;

/// How long a server ran before its first fault, and the longest timer that it set. Both are in seconds, and are the maximum
/// over all runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Uptime {
    pub before_first_fault: u64,
    pub longest_timer: u64,
}

impl Uptime {
    pub(crate) fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    pub(super) fn add(&mut self, other: Self) {
        self.before_first_fault = self.before_first_fault.max(other.before_first_fault);
        self.longest_timer = self.longest_timer.max(other.longest_timer);
    }

    /// The warning for a sweep of `runs` random runs. Most runtimes show the kernel only their next timer, so a system
    /// that `serves` clients or tests may have longer ones than we know of.
    pub fn gap(self, runs: u64, serves: bool) -> Option<Gap> {
        let age = self.before_first_fault;
        let timer = self.longest_timer;
        let untested = match age {
            0 => return None,
            _ if age < timer => format!("a program set a timer of {}, but", in_words(timer)),
            ..LONG_UPTIME_SECONDS if serves => "work that is due after a long uptime:".to_owned(),
            _ => return None,
        };
        let remedy = if serves && runs < RUNS_FOR_LONG_UPTIMES {
            "Sweep with at least 100 runs of the mix, or configure shorter periods for checkpoints, rotations and expiries."
        } else {
            "Configure shorter periods for checkpoints, rotations and expiries, or write a scenario with later faults."
        };
        Some(Gap::new(
            format!("{untested} no run waited more than {} before its first fault", in_words(age)),
            remedy,
        ))
    }
}

/// Formats a duration, as in `45s` or `1h 5m 20s`.
fn in_words(seconds: u64) -> String {
    let parts = [(seconds / 3_600, 'h'), (seconds / 60 % 60, 'm'), (seconds % 60, 's')];
    let parts = parts.iter().filter(|(count, _)| 0 < *count).map(|(count, unit)| format!("{count}{unit}"));
    Vec::from_iter(parts).join(" ")
}
