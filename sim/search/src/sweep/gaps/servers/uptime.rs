//! Warns that no run waited long enough for work that a server does late, such as a daily compaction.

use seaworthy_engine::engine::report::Gap;
use seaworthy_shared_types::server_counts::Uptime;

/// Beyond this many seconds of uptime, only a timer that a program is known to have set is worth a mention.
const LONG_UPTIME_SECONDS: u64 = 3_600;

/// A sweep with this many runs includes some that wait for timers.
const RUNS_FOR_LONG_UPTIMES: u64 = 100;

/// The warning for a sweep of `runs` random runs. Most runtimes show the kernel only their next timer, so a system
/// that `serves` clients or tests may have longer ones than we know of.
pub(crate) fn gap(uptime: Uptime, runs: u64, serves: bool) -> Option<Gap> {
    let age = uptime.before_first_fault;
    let timer = uptime.longest_timer;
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

/// Formats a duration, as in `45s` or `1h 5m 20s`.
fn in_words(seconds: u64) -> String {
    let parts = [(seconds / 3_600, 'h'), (seconds / 60 % 60, 'm'), (seconds % 60, 's')];
    let parts = parts.iter().filter(|(count, _)| 0 < *count).map(|(count, unit)| format!("{count}{unit}"));
    Vec::from_iter(parts).join(" ")
}
