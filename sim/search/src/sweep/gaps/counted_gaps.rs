//! The gaps that follow from the counts of one run, or from their sum over many.

use super::servers::{self, ExchangeChoice, dropped_lines, sdk};
use seaworthy_engine::engine::report::{Gap, RunReport, RunStatistics};

/// The items of a run's "Not tested" section.
pub fn not_tested_by_run(report: &RunReport) -> Vec<Gap> {
    report.findings().before(gaps_in_counts(&report.reached, 1))
}

/// Lists what `runs` runs left untested, the most important first.
pub fn gaps_in_counts(reached: &RunStatistics, runs: u64) -> Vec<Gap> {
    gaps_with(reached, runs, ExchangeChoice::Random)
}

/// Like [`gaps_in_counts`], for runs that may come from `sweep --exchanges`.
pub(super) fn gaps_with(reached: &RunStatistics, runs: u64, choice: ExchangeChoice) -> Vec<Gap> {
    let mut gaps = Vec::from_iter(reached.two_leaders.map(|leaders| leaders.gap(runs)));
    gaps.extend(reached.gap_of_campaigns(runs));
    gaps.extend(reached.not_judged.gaps(runs));
    gaps.extend(reached.suspects.gap());
    gaps.extend(reached.sdk.as_deref().into_iter().flat_map(sdk::gaps));
    gaps.extend(reached.activity.iter().flat_map(|activity| servers::gaps(activity, runs, choice)));
    gaps.extend(reached.waits.gap());
    gaps.extend(routine_gaps(reached));
    gaps
}

/// The last of the gaps, which most sweeps of a well-tested system have too.
pub(super) fn routine_gaps(reached: &RunStatistics) -> Vec<Gap> {
    let of_server = reached.activity.as_deref().into_iter().flat_map(servers::routine_gaps);
    of_server.chain(dropped_lines::gap(&reached.dropped_lines)).collect()
}
