//! Decides how many seeds and threads a test uses, by combining its own settings with the environment variables.

use super::cores::Jobs;
use super::environment::{Environment, MoreSeeds};
use super::scenarios::{Scenarios, Selection};
use super::test_runs::{Effort, Repeats};
use std::num::NonZeroUsize;
use std::ops::Range;
use std::time::Duration;

/// What the test's own code asks for.
pub(super) struct Extent {
    pub(super) seeds: Range<u64>,
    pub(super) time: Option<Duration>,
    pub(super) jobs: Option<NonZeroUsize>,
    pub(super) repeats: Repeats,
}

impl Extent {
    pub(super) fn resolve(&self, scenarios: &Scenarios, environment: &Environment) -> (Selection, Effort) {
        let is_mix = matches!(scenarios, Scenarios::Mix);
        let has_further_seeds = environment.seed.is_none() && !matches!(scenarios, Scenarios::Corpus(_));
        let time = if has_further_seeds { self.time } else { None };
        let own_count = match time {
            // With a time limit, the mix need not finish any seed: its generators take turns, and one seed of a
            // server's mix can take an hour.
            Some(_) if is_mix => 0,
            Some(_) => 1,
            None => self.seeds.end.saturating_sub(self.seeds.start),
        };
        // A test with a single seed is about that one run, like a case of a property test, so it never gets more seeds.
        let can_grow = has_further_seeds && (is_mix || time.is_some() || 1 < own_count);
        let raised_time = if can_grow { environment.time } else { None };
        let more_seeds = if can_grow { environment.seeds.as_ref() } else { None };
        let has_time_limit = time.is_some() || raised_time.is_some();
        let (start, count) = match more_seeds {
            None => (self.seeds.start, own_count),
            Some(MoreSeeds::AtLeast(count)) => (self.seeds.start, own_count.max(*count)),
            // With a time limit, only the start of the range matters, because the range is usually far too long to finish.
            Some(MoreSeeds::Instead(seeds)) if has_time_limit => (seeds.start, own_count),
            Some(MoreSeeds::Instead(seeds)) => (seeds.start, seeds.end - seeds.start),
        };
        let selection = Selection {
            seeds: start..start.saturating_add(count),
            only_seed: environment.seed,
            // A single seed includes the mutants too, because it may come from one that failed in a longer search.
            has_mutants: has_time_limit || environment.seed.is_some(),
        };
        let jobs = self.jobs.map_or_else(|| Jobs::shared(environment.cores), Jobs::Own);
        let is_thorough = environment.seed.is_some();
        (selection, Effort { time, raised_time, jobs, repeats: self.repeats, is_thorough })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seeds that must run, the seconds for which further ones do, and whether the mix would have mutants.
    fn resolved(
        scenarios: &Scenarios,
        seeds: Range<u64>,
        seconds: Option<u64>,
        environment: &Environment,
    ) -> (Range<u64>, Option<u64>, bool) {
        let extent =
            Extent { seeds, time: seconds.map(Duration::from_secs), jobs: None, repeats: Repeats::Few };
        let (selection, effort) = extent.resolve(scenarios, environment);
        (selection.seeds, effort.total_time().map(|time| time.as_secs()), selection.has_mutants)
    }

    fn with(seeds: Option<MoreSeeds>, seconds: Option<u64>) -> Environment {
        Environment { seeds, time: seconds.map(Duration::from_secs), ..Environment::default() }
    }

    #[test]
    fn the_variables_raise_the_seeds_and_the_time_and_never_lower_them() {
        let mix = |seconds, environment| resolved(&Scenarios::Mix, 5..15, seconds, &environment);
        assert_eq!(mix(None, with(None, None)), (5..15, None, false));
        assert_eq!(mix(None, with(Some(MoreSeeds::AtLeast(3)), None)), (5..15, None, false));
        assert_eq!(mix(None, with(Some(MoreSeeds::AtLeast(30)), None)), (5..35, None, false));
        assert_eq!(mix(None, with(None, Some(9))), (5..15, Some(9), true));
        assert_eq!(mix(Some(4), with(None, None)), (5..5, Some(4), true));
        assert_eq!(mix(Some(4), with(None, Some(9))), (5..5, Some(9), true));
        assert_eq!(mix(Some(4), with(None, Some(2))), (5..5, Some(4), true));
    }

    #[test]
    fn a_range_replaces_the_seeds_and_a_time_still_ends_it() {
        let mix = |seconds| {
            resolved(&Scenarios::Mix, 5..15, None, &with(Some(MoreSeeds::Instead(100..900)), seconds))
        };
        assert_eq!(mix(None), (100..900, None, false));
        assert_eq!(mix(Some(9)), (100..110, Some(9), true));
    }

    #[test]
    fn a_test_of_particular_runs_stays_as_it_is() {
        let more = with(Some(MoreSeeds::AtLeast(30)), Some(9));
        assert_eq!(resolved(&Scenarios::Json(String::new()), 7..8, None, &more), (7..8, None, false));
        assert_eq!(resolved(&Scenarios::Corpus("corpus".into()), 0..10, Some(4), &more).1, None);
        assert_eq!(resolved(&Scenarios::Mix, 7..8, None, &more), (7..37, Some(9), true));
        let one_seed = Environment { seed: Some(3), ..more };
        assert_eq!(resolved(&Scenarios::Mix, 0..10, Some(4), &one_seed), (0..10, None, true));
    }
}
