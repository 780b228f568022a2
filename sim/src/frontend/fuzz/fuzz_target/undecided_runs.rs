//! Warns when the fuzzer drops many runs because they reach a limit before their verdict.

use seaworthy_engine::base::text::short_text::grouped;
use seaworthy_engine::engine::report::Cutoff;

/// A few mutants always exceed a limit, so it takes more than one run in this many to cause a warning.
const RUNS_PER_UNDECIDED_MIN: u64 = 10;

/// The first warning comes at this many undecided runs, and each further one at ten times as many.
const FIRST_WARNING: u64 = 100;

#[derive(Default)]
pub(super) struct UndecidedRuns {
    runs: u64,
    undecided: u64,
    warnings: u32,
}

impl UndecidedRuns {
    /// Counts a run, which is undecided if it has a `cutoff`. Returns a warning if one is due.
    pub(super) fn count(&mut self, cutoff: Option<Cutoff>) -> Option<String> {
        self.runs += 1;
        let cutoff = cutoff?;
        self.undecided += 1;
        let is_frequent = self.runs < self.undecided * RUNS_PER_UNDECIDED_MIN;
        if !is_frequent || self.undecided < FIRST_WARNING * 10_u64.pow(self.warnings) {
            return None;
        }
        self.warnings += 1;
        Some(format!(
            "{} of {} runs were undecided, so they were not fully checked (most recent: {}). A sweep shows how to replay such runs",
            grouped(self.undecided),
            grouped(self.runs),
            cutoff.words()
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_frequent_undecided_runs_cause_warnings_and_these_become_rarer() {
        let warnings = |period: u64| {
            let mut runs = UndecidedRuns::default();
            let cutoffs = (1..=4_000).map(|run: u64| run.is_multiple_of(period).then_some(Cutoff::Steps));
            Vec::from_iter(cutoffs.filter_map(|cutoff| runs.count(cutoff)))
        };
        assert_eq!(warnings(20), [""; 0]);
        let [first, second] = warnings(2).try_into().unwrap();
        assert!(first.starts_with("100 of 200 runs were undecided"), "{first}");
        assert!(second.starts_with("1,000 of 2,000 runs"), "{second}");
    }
}
