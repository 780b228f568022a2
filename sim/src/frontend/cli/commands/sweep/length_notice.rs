//! The notices that tell the user that a sweep may take longer than they expect, and how to shorten it.

use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::progress::LOG_INTERVAL;
use seaworthy_engine::base::text::short_text::grouped;
use std::time::Duration;

const SECONDS_PER_DAY: u64 = 24 * 60 * 60;

/// A run of real servers often takes ten seconds, so this many runs take about a day.
const MANY_RUNS_OF_SERVER: u64 = SECONDS_PER_DAY / 10;

const ADVICE: &str = "limit it with --runs 100 or --for 10min";

/// The notice for a sweep that has `--seeds`, but no option that limits its random runs.
pub(super) fn about_seeds(arguments: &SweepArguments) -> Option<&'static str> {
    let has_whole_mix = arguments.scenarios.is_empty()
        && arguments.swarm_seeds.is_none()
        && !(arguments.no_swarm || arguments.test_defaults || arguments.has_budget());
    (arguments.seeds.is_some() && has_whole_mix)
        .then_some("--seeds does not limit the random runs; --runs N limits all runs of the sweep")
}

/// The notice for a large sweep of a server. It comes before the first run, which alone may take minutes.
pub(super) fn before_first_run(total: u64) -> Option<String> {
    (MANY_RUNS_OF_SERVER <= total).then(|| {
        format!("this sweep has {} runs, which can take days for a server: {ADVICE}", grouped(total))
    })
}

/// The notice for a sweep that needs at least another day at its current pace. The first seconds are too noisy to judge.
#[allow(clippy::float_arithmetic, reason = "no run sees this time")]
pub(super) fn by_pace(done: u64, total: u64, elapsed: Duration) -> Option<String> {
    let days =
        elapsed.as_secs_f64() / done as f64 * total.saturating_sub(done) as f64 / SECONDS_PER_DAY as f64;
    (LOG_INTERVAL <= elapsed && 1.0 <= days).then(|| {
        format!("at this pace, the sweep takes about {}: {ADVICE}", counted(days.round() as u64, "day"))
    })
}

/// The notice for a long sweep in a debug build. `profile` is Cargo's name for the kind of build: `debug` or `release`.
pub(super) fn about_profile(profile: &str, elapsed: Duration) -> Option<&'static str> {
    (profile == "debug" && LOG_INTERVAL <= elapsed)
        .then_some("this is a `dev` build; with `cargo run --release`, a sweep is up to twice as fast")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_sweep_in_the_dev_profile_advises_release() {
        let notice = |profile, seconds| about_profile(profile, Duration::from_secs(seconds));
        assert!(notice("debug", 60).unwrap().contains("--release"));
        assert_eq!([notice("debug", 1), notice("release", 60)], [None, None]);
    }

    #[test]
    fn the_pace_is_reported_once_it_is_known_and_leaves_a_day() {
        let notice = |done, seconds| by_pace(done, 100_000, Duration::from_secs(seconds));
        assert!(notice(2, 60).unwrap().contains("about 35 days: "));
        assert_eq!([notice(1, 2), notice(100, 60), notice(99_999, 900_000)], [None, None, None]);
    }
}
