//! The search for one injected bug: seed after seed is run, until a checker finds the bug.

pub mod results;
pub mod shrunk_sizes;
pub mod detection_study;

use crate::base::property::Property;
use crate::base::randomness::Randomness;
use crate::checking::check::Visibility;
use crate::engine::report::{FoundViolation, RunReport};
use crate::engine::world::{Options, World};
use crate::scenario::Scenario;
use crate::scenario::SystemDescription;
use crate::search::swarm::{random_message_order, transitions};
use crate::search::sweep::{Panic, Source, SourceError, catch_panic};
use crate::systems::builtin::bug_catalogue::InjectedBug;
use crate::systems::builtin::raft_replica::RaftReplica;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::kv::Store;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};

/// The most steps of a run. No run of the swarm without a bug takes as many; with one, nodes may send messages forever.
pub const MAX_STEPS: u64 = 300_000;

/// Which bug to search for, and in which scenarios.
#[derive(Clone, Debug)]
pub struct BugSearch {
    bug: &'static InjectedBug,
    /// The sources of its scenarios, in the order in which they are run, each with its number of runs per seed.
    sources: Vec<(Source, u64)>,
}

/// The kinds of random scenarios that a search runs, each with its number of runs per seed.
const RANDOM_SOURCES: [(Source, u64); 3] = [
    (Source::SWARM, 1),
    (Source::MESSAGE_ORDERS, random_message_order::PER_SWARM_SEED),
    (Source::TRANSITIONS, transitions::PER_SWARM_SEED),
];

/// The number of random scenarios that a search runs for each seed.
pub const RANDOM_RUNS_PER_SEED: u64 = 1 + random_message_order::PER_SWARM_SEED + transitions::PER_SWARM_SEED;

/// The random scenarios that a search over `seeds` runs, without an injected bug, each with the seed of its run.
pub fn random_runs(seeds: Range<u64>) -> impl Iterator<Item = (Scenario, u64)> {
    RANDOM_SOURCES.into_iter().flat_map(move |(source, runs)| {
        let seeds = seeds.start.saturating_mul(runs)..seeds.end.saturating_mul(runs);
        seeds.map(move |seed| (source.scenario(seed).into_owned(), seed))
    })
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
    /// Searches in random scenarios: in those of the swarm, and in small ones.
    pub fn in_swarm(bug: &'static InjectedBug) -> Self {
        Self { bug, sources: RANDOM_SOURCES.into() }
    }

    /// Searches in the scenario that the catalogue names for the bug, or else in random ones.
    ///
    /// # Errors
    /// If there is no such scenario.
    pub fn in_default_source(bug: &'static InjectedBug) -> Result<Self, SourceError> {
        let Some(directed) = bug.directed else { return Ok(Self::in_swarm(bug)) };
        Self::in_scenario(bug, directed.scenario)
    }

    /// Searches in the bundled scenario with this name.
    ///
    /// # Errors
    /// If there is no such scenario.
    pub fn in_scenario(bug: &'static InjectedBug, name: &str) -> Result<Self, SourceError> {
        Ok(Self { bug, sources: vec![(Source::bundled(name, &SystemDescription::default())?, 1)] })
    }

    /// The bug to search for.
    pub fn bug(&self) -> &'static InjectedBug {
        self.bug
    }

    /// Where it is searched for: `"swarm"`, or the name of a bundled scenario.
    pub fn source_name(&self) -> &str {
        self.sources[0].0.argument()
    }

    /// The scenario that is run with `seed`, with this bug injected and no other. `source` is the
    /// [`found_in`](SearchResult::found_in) of a result.
    pub fn scenario(&self, source: &str, seed: u64) -> Scenario {
        let named = self.sources.iter().find(|(known, _)| known.argument() == source);
        let (source, _) = named.unwrap_or(&self.sources[0]);
        self.inject(source, seed)
    }

    fn inject(&self, source: &Source, seed: u64) -> Scenario {
        Scenario { injected: vec![self.bug.name.into()], ..source.scenario(seed).into_owned() }
    }

    /// Number of runs for these seeds.
    fn runs(&self, seeds: &Range<u64>) -> u64 {
        let per_seed = self.sources.iter().map(|(_, runs)| runs).sum();
        (seeds.end - seeds.start).saturating_mul(per_seed)
    }

    /// The source and the seed of a run, by its number in the search.
    fn locate(&self, seeds: &Range<u64>, number: u64) -> (&Source, u64) {
        let per_seed = self.runs(&(0..1));
        let (seed, mut place) = (seeds.start + number / per_seed, number % per_seed);
        for (source, runs) in &self.sources {
            if place < *runs {
                return (source, seed.saturating_mul(*runs).saturating_add(place));
            }
            place -= runs;
        }
        unreachable!("each run of a seed belongs to a source")
    }

    /// Runs seed after seed, until the bug is found or `interrupt` is true. For a bug that breaks no property of a
    /// single run, each seed is run twice and the runs are compared.
    pub fn run(&self, seeds: Range<u64>, interrupt: &AtomicBool) -> SearchResult {
        self.run_with_visibility(Visibility::All, 0, seeds, interrupt)
    }

    /// The number of seeds until a run violates `property`; `None` if none of `seeds` does. Runs that end in another
    /// way count as runs that found nothing.
    pub fn seeds_until(&self, property: Property, visibility: Visibility, seeds: Range<u64>) -> Option<u64> {
        let violates = |number: &u64| {
            let (source, seed) = self.locate(&seeds, *number);
            let end = self.check_seed(visibility, source, seed);
            matches!(end, Some(SearchEnd::Violation { found, .. }) if found.property == property)
        };
        (0..self.runs(&seeds)).find(violates).map(|number| number / self.runs(&(0..1)) + 1)
    }

    /// As [`Self::run`], with checkers of any visibility. The first `clean` runs are known to find nothing: they are
    /// counted, but not run.
    fn run_with_visibility(
        &self,
        visibility: Visibility,
        clean: u64,
        seeds: Range<u64>,
        interrupt: &AtomicBool,
    ) -> SearchResult {
        let mut result = SearchResult { runs: clean, end: SearchEnd::Missed, found_in: String::new() };
        for number in clean..self.runs(&seeds) {
            if interrupt.load(Ordering::Relaxed) {
                result.end = SearchEnd::Interrupted;
                break;
            }
            result.runs += 1;
            let (source, seed) = self.locate(&seeds, number);
            if let Some(end) = self.check_seed(visibility, source, seed) {
                result.end = end;
                source.argument().clone_into(&mut result.found_in);
                break;
            }
        }
        result
    }

    /// Runs one seed. `None` if it finds nothing.
    fn check_seed(&self, visibility: Visibility, source: &Source, seed: u64) -> Option<SearchEnd> {
        let runs = catch_panic(|| {
            let scenario = self.inject(source, seed);
            let first = run_checked(&scenario, seed, visibility);
            let second = self.bug.caught_by.is_empty().then(|| run_checked(&scenario, seed, visibility));
            (first, second)
        });
        match runs {
            Err(panic) => Some(SearchEnd::Panicked { seed, panic }),
            Ok((first, Some(second))) if first != second => Some(SearchEnd::Differed { seed }),
            Ok((first, _)) => first.violation.map(|found| SearchEnd::Violation { seed, found }),
        }
    }
}

impl SearchResult {
    /// Number of runs that found nothing.
    fn clean(&self) -> u64 {
        match self.end {
            SearchEnd::Violation { .. } | SearchEnd::Differed { .. } | SearchEnd::Panicked { .. } => {
                self.runs - 1
            }
            SearchEnd::Missed | SearchEnd::Interrupted => self.runs,
        }
    }

    /// Whether the bug was found by one of the checkers that the catalogue names for it; `None` if it was not found.
    pub fn is_rightly_found(&self, bug: &InjectedBug) -> Option<bool> {
        match &self.end {
            SearchEnd::Violation { found, .. } => Some(bug.caught_by.contains(&found.property)),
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

/// Runs `scenario` with the bugs that it injects, for at most [`MAX_STEPS`].
pub fn run_bounded(scenario: &Scenario, seed: u64) -> RunReport {
    run_checked(scenario, seed, Visibility::All)
}

fn run_checked(scenario: &Scenario, seed: u64, visibility: Visibility) -> RunReport {
    let options = Options { max_steps: MAX_STEPS, ..Options::default() };
    let mut random = Randomness::seeded(seed);
    let (report, _) = World::<RaftReplica<Store, InjectedBugs>>::new(scenario, &mut random, options)
        .with_visibility(visibility)
        .run();
    RunReport { seed, ..report }
}
