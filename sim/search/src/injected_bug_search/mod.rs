//! Searches for one injected bug, by running seed after seed until a checker finds it.

pub mod results;
pub mod shrunk_sizes;
pub mod detection_study;

use crate::simulator::{RunRequest, Simulator};
use crate::sweep::{Mix, SWARM, Source, SourceError};
use seaworthy_engine::base::execution::catch_panic::{Panic, catch_panic};
use seaworthy_engine::base::execution::interleaving::{Need, run_tasks};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::checking::Visibility;
use seaworthy_engine::engine::report::{FoundViolation, RunReport};
use seaworthy_engine::engine::world::Options;
use seaworthy_engine::interface::replica::InjectedBug;
use seaworthy_engine::scenarios::Scenario;
use std::collections::BTreeSet;
use std::fmt;
use std::ops::Range;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// The step limit of a run. Without a bug, no run of the swarm gets this far, but with one, nodes may send messages
/// forever.
pub const MAX_STEPS: u64 = 300_000;

/// The number of random scenarios that a search runs for each seed.
pub const RANDOM_RUNS_PER_SEED: u64 = Mix::RANDOM_RUNS_PER_SEED;

/// How many runs may start while an earlier one is still going. The allowance grows as the search gets longer. Without
/// it, a very long run that makes no progress would share its thread with thousands of later ones.
const INTERLEAVED_AHEAD_MIN: u64 = 80;

/// That allowance grows by one for every this many runs of the search.
const RUNS_PER_EXTRA_RUN_AHEAD: u64 = 8;

/// A callback that receives the number of runs so far, and returns whether the search has time for one more.
type ShouldContinue<'a> = &'a mut (dyn FnMut(u64) -> bool + Send);

/// The state that the interleaved runs of one search share.
struct SearchProgress<'a> {
    result: SearchResult,
    should_continue: ShouldContinue<'a>,
    /// The numbers of the runs that have started and not yet ended.
    running: BTreeSet<u64>,
}

impl SearchProgress<'_> {
    /// Returns the number of the next run to start, or `None` if none may start now.
    fn start_run(&mut self, need: Need, runs_max: u64, interrupt: &AtomicBool) -> Option<u64> {
        let number = self.result.runs;
        if need == Need::Additional && self.is_far_ahead_of_oldest_run() {
            return None;
        }
        let has_ended = self.result.end != SearchEnd::Missed || runs_max <= number;
        if has_ended || !(self.should_continue)(number) {
            return None;
        }
        if interrupt.load(Ordering::Relaxed) {
            self.result.end = SearchEnd::Interrupted;
            return None;
        }
        self.running.insert(number);
        self.result.runs += 1;
        Some(number)
    }

    fn is_far_ahead_of_oldest_run(&self) -> bool {
        let Some(&oldest) = self.running.first() else { return false };
        let allowance = INTERLEAVED_AHEAD_MIN + oldest / RUNS_PER_EXTRA_RUN_AHEAD;
        oldest + allowance <= self.result.runs
    }
}

/// Which bug to search for, in which system and in which scenarios.
#[derive(Clone)]
pub struct BugSearch {
    simulator: Simulator,
    bug: &'static InjectedBug,
    mix: Mix,
}

impl fmt::Debug for BugSearch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} of {:?} in {}", self.bug.name, self.simulator.system(), self.source_name())
    }
}

/// The result of a search. It depends on the bug, the scenarios and the seeds alone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SearchResult {
    /// Number of runs. If the bug was found, the last one found it.
    pub runs: u64,
    /// How the search ended.
    pub end: SearchEnd,
    /// The source of the scenario in which the bug was found, as an argument of `seaworthy run`; empty if it was not
    /// found.
    pub found_in: String,
}

/// How a search ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SearchEnd {
    /// A checker found a violation.
    Violation {
        /// Seed of the run.
        seed: u64,
        /// The violation.
        found: FoundViolation,
    },
    /// Two runs of the same seed differed.
    Differed {
        /// The seed.
        seed: u64,
    },
    /// No seed of the range found the bug.
    Missed,
    /// A run panicked.
    Panicked {
        /// Seed of the run.
        seed: u64,
        /// The panic.
        panic: Panic,
    },
    /// The search was interrupted.
    Interrupted,
}

impl BugSearch {
    /// Searches a system in its random scenarios.
    pub fn at_random(simulator: &Simulator, bug: &'static InjectedBug) -> Self {
        Self { simulator: simulator.clone(), bug, mix: Mix::random(simulator.system()) }
    }

    /// Searches a system in the scenario that the bug names, or else in random ones.
    ///
    /// # Errors
    /// If there is no such scenario, or it is not valid for the system.
    pub fn as_declared(simulator: &Simulator, bug: &'static InjectedBug) -> Result<Self, SourceError> {
        Ok(match bug.directed {
            Some(directed) => {
                Self::in_source(simulator, bug, Source::find(directed.scenario, simulator.system())?)
            }
            None => Self::at_random(simulator, bug),
        })
    }

    /// Searches in the scenarios of one source.
    pub fn in_source(simulator: &Simulator, bug: &'static InjectedBug, source: Source) -> Self {
        Self { simulator: simulator.clone(), bug, mix: Mix::only(source) }
    }

    /// Searches a system with some of its generators; `None` if it has none of them.
    pub fn in_kinds(simulator: &Simulator, bug: &'static InjectedBug, kinds: &[String]) -> Option<Self> {
        let mix = Mix::random(simulator.system()).restricted_to(kinds)?;
        Some(Self { simulator: simulator.clone(), bug, mix })
    }

    /// The bug to search for.
    pub fn bug(&self) -> &'static InjectedBug {
        self.bug
    }

    /// Names the scenarios that are searched: `"swarm"` for the mix of all generators, or the name of a bundled
    /// scenario.
    pub fn source_name(&self) -> &str {
        match self.first_source() {
            Source::Fixed { argument, .. } => argument,
            Source::Generated(_) => SWARM,
        }
    }

    fn first_source(&self) -> &Source {
        self.mix.sources().next().expect("a mix has a source")
    }

    /// The scenario that is run with `seed`, with this bug injected and no other. `source` is the
    /// [`found_in`](SearchResult::found_in) of a result.
    pub fn scenario_of(&self, source: &str, seed: u64) -> Scenario {
        let named = self.mix.sources().find(|known| known.argument() == source);
        self.inject(named.unwrap_or(self.first_source()), seed)
    }

    fn inject(&self, source: &Source, seed: u64) -> Scenario {
        Scenario { injected: vec![self.bug.name.into()], ..source.scenario(seed).into_owned() }
    }

    /// The total number of runs that these seeds produce.
    fn run_count(&self, seeds: &Range<u64>) -> u64 {
        (seeds.end - seeds.start).saturating_mul(self.mix.runs_per_seed())
    }

    /// Runs seed after seed, until the bug is found or `interrupt` is true. For a bug that breaks no property of a
    /// single run, each seed is run twice and the runs are compared.
    pub fn run(&self, seeds: Range<u64>, interrupt: &AtomicBool) -> SearchResult {
        self.run_with_visibility(Visibility::All, 0, seeds, interrupt)
    }

    /// Like [`Self::run`], but gives up, and counts the bug as missed, once `should_continue` returns false.
    pub fn run_while(
        &self,
        seeds: Range<u64>,
        interrupt: &AtomicBool,
        should_continue: ShouldContinue<'_>,
    ) -> SearchResult {
        self.search(&self.simulator, 0, seeds, interrupt, should_continue)
    }

    /// The number of seeds until a run violates `property`; `None` if none of `seeds` does. Runs that end in another
    /// way count as runs that found nothing.
    pub fn seeds_until(&self, property: Property, visibility: Visibility, seeds: Range<u64>) -> Option<u64> {
        let simulator = self.simulator.with_visibility(visibility);
        let violates = |number: &u64| {
            let (source, seed) = self.mix.locate(seeds.start, *number);
            let end = self.check_seed(&simulator, source, seed);
            matches!(end, Some(SearchEnd::Violation { found, .. }) if found.property == property)
        };
        let first_violating_run = (0..self.run_count(&seeds)).find(violates)?;
        Some(first_violating_run / self.mix.runs_per_seed() + 1)
    }

    /// Like [`Self::run`], but with checkers of the given visibility. The first `clean_runs` runs are known to find
    /// nothing, so they are counted but skipped.
    pub fn run_with_visibility(
        &self,
        visibility: Visibility,
        clean_runs: u64,
        seeds: Range<u64>,
        interrupt: &AtomicBool,
    ) -> SearchResult {
        self.search(&self.simulator.with_visibility(visibility), clean_runs, seeds, interrupt, &mut |_| true)
    }

    fn search(
        &self,
        simulator: &Simulator,
        clean_runs: u64,
        seeds: Range<u64>,
        interrupt: &AtomicBool,
        should_continue: ShouldContinue<'_>,
    ) -> SearchResult {
        // Runs may be interleaved and end in any order. The lowest-numbered run that finds the bug decides the result.
        let missed = SearchResult { runs: clean_runs, end: SearchEnd::Missed, found_in: String::new() };
        let state = Mutex::new(SearchProgress { result: missed, should_continue, running: BTreeSet::new() });
        let lock = || state.lock().expect("nothing panics while it holds the lock");
        let start_run = |need| lock().start_run(need, self.run_count(&seeds), interrupt);
        run_tasks(&start_run, &|number| {
            let (source, seed) = self.mix.locate(seeds.start, number);
            if let Some(end) = self.check_seed(simulator, source, seed) {
                let result = &mut lock().result;
                if number < result.runs {
                    *result = SearchResult { runs: number + 1, end, found_in: source.argument().to_owned() };
                }
            }
            lock().running.remove(&number);
        });
        lock().result.clone()
    }

    /// Runs one seed, and returns `None` if it finds nothing.
    fn check_seed(&self, simulator: &Simulator, source: &Source, seed: u64) -> Option<SearchEnd> {
        let run = |scenario: &Scenario| run_within_limit(simulator, scenario, seed);
        let end = catch_panic(|| {
            let scenario = self.inject(source, seed);
            let report = run(&scenario);
            let only_breaks_determinism = self.bug.caught_by.is_empty();
            if only_breaks_determinism && run(&scenario) != report {
                return Some(SearchEnd::Differed { seed });
            }
            let found = report.violation?;
            // A run that also fails without the bug has found something else.
            if run(&scenario.without_bugs()).violation.is_some() {
                return None;
            }
            Some(SearchEnd::Violation { seed, found })
        });
        end.unwrap_or_else(|panic| Some(SearchEnd::Panicked { seed, panic }))
    }
}

impl SearchResult {
    /// Number of runs that found nothing.
    fn clean_runs(&self) -> u64 {
        match self.end {
            SearchEnd::Violation { .. } | SearchEnd::Differed { .. } | SearchEnd::Panicked { .. } => {
                self.runs - 1
            }
            SearchEnd::Missed | SearchEnd::Interrupted => self.runs,
        }
    }

    /// Whether the bug was found by one of the checkers that are declared for it; `None` if it was not found.
    pub fn is_rightly_found(&self, bug: &InjectedBug) -> Option<bool> {
        match &self.end {
            SearchEnd::Violation { found, .. } => Some(bug.may_violate(found.property)),
            SearchEnd::Differed { .. } => Some(bug.caught_by.is_empty()),
            SearchEnd::Missed | SearchEnd::Panicked { .. } | SearchEnd::Interrupted => None,
        }
    }

    /// The violated property, if the search ended with a violation.
    pub fn property(&self) -> Option<Property> {
        match &self.end {
            SearchEnd::Violation { found, .. } => Some(found.property),
            _ => None,
        }
    }
}

/// The random scenarios that a search over `seeds` runs, without an injected bug, each with the seed of its run.
pub fn random_runs(
    simulator: &Simulator,
    seeds: Range<u64>,
) -> impl Iterator<Item = (Scenario, u64)> + use<> {
    Mix::random(simulator.system()).into_scenarios(seeds)
}

/// Runs `scenario` for at most [`MAX_STEPS`].
pub fn run_within_limit(simulator: &Simulator, scenario: &Scenario, seed: u64) -> RunReport {
    let options = Options { max_steps: MAX_STEPS, ..Options::default() };
    simulator.execute(RunRequest::new(scenario, seed).with_options(options)).0
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_engine::engine::report::Verdict;
    use seaworthy_engine::testing::sample;

    /// The result of a search in a system whose runs fail if `fails` says so for their scenario.
    fn search(fails: fn(&Scenario) -> bool) -> SearchResult {
        static BUG: InjectedBug = InjectedBug::named("mine");
        let simulator = Simulator::new(Default::default(), move |scenario, _, _| {
            (sample(0, if fails(scenario) { Verdict::Violation } else { Verdict::Ok }), Default::default())
        });
        let result = BugSearch::at_random(&simulator, &BUG).run(0..2, &AtomicBool::new(false));
        assert_ne!(result.is_rightly_found(&BUG), Some(false), "any property may find it");
        result
    }

    #[test]
    fn a_failure_counts_only_if_the_run_passes_without_the_bug() {
        assert_eq!(search(|_| true).end, SearchEnd::Missed);
        let found = search(|scenario| scenario.injected == ["mine"] && scenario.name == "transitions-7");
        let mix = Mix::random(&Default::default());
        let (source, seed) = mix.locate(0, found.runs - 1);
        assert_eq!((found.found_in.as_str(), source.argument(), seed), ("transitions", "transitions", 7));
    }
}
