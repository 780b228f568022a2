//! A study of the checkers: what they find, and how soon, when they see everything, no disks, or only what clients see.
//! As a control, the same seeds are run without an injected bug, and must find nothing.

use super::results::{MedianAndWorst, SuccessfulSearches, bases, longest};
use super::{BugSearch, SearchEnd, SearchResult};
use crate::base::property::Property;
use crate::checking::check::{VISIBILITIES, Visibility};
use crate::engine::report::{SCHEMA_VERSION, Verdict};
use crate::engine::run::Simulator;
use crate::interface::replica::InjectedBug;
use crate::search::sweep::Mix;
use serde::Serialize;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The results for a bug over the same seeds with each of [`VISIBILITIES`], and the CPU time to the end of each search.
pub type ResultsByVisibility = [(SearchResult, Duration); VISIBILITIES.len()];

/// Runs `search` with each visibility.
///
/// What a narrower visibility finds in a run, a wider one has found by then. So each search starts at the run in which
/// the one before it found something, and the runs before that are not repeated. There is one exception: checkers that
/// see only clients do not see whether the replicas have converged, and start the recovery check earlier. A violation
/// that only this earlier check shows is missed.
///
/// `cpu` returns the CPU time since the start. For a narrower visibility it is an upper bound, since the runs that
/// found nothing were made with more checkers.
pub fn search_by_visibility(
    search: &BugSearch,
    seeds: &Range<u64>,
    interrupt: &AtomicBool,
    cpu: &dyn Fn() -> Duration,
) -> ResultsByVisibility {
    let mut clean = 0;
    VISIBILITIES.map(|visibility| {
        let result = search.run_with_visibility(visibility, clean, seeds.clone(), interrupt);
        clean = result.clean();
        (result, cpu())
    })
}

/// A study as one JSON object. Only the CPU seconds depend on more than the bugs and the seeds.
#[derive(Clone, Debug, Serialize)]
pub struct Study {
    /// [`SCHEMA_VERSION`].
    pub schema_version: u32,
    /// Number of seeds per search, at most.
    pub seeds: u64,
    /// The first seed of each search.
    pub bases: Vec<u64>,
    /// Whether the user interrupted the command.
    pub interrupted: bool,
    /// The same seeds without an injected bug.
    pub control: ControlRuns,
    /// Each bug, in the order of the catalogue.
    #[serde(serialize_with = "crate::released::json_keys::with_sights")]
    pub bugs: Vec<BugStudy>,
}

/// Random scenarios without an injected bug.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct ControlRuns {
    /// Number of runs.
    pub runs: u64,
    /// Number of checked steps.
    pub steps: u64,
    /// Number of runs whose verdict is not `ok`.
    pub failed: u64,
}

/// The results for one bug with each visibility.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct BugStudy {
    /// Name of the bug.
    pub bug: &'static str,
    /// One result per visibility, the widest first.
    pub results: Vec<VisibilityResult>,
}

/// The results of the searches for a bug with one visibility.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct VisibilityResult {
    /// What the checkers see.
    pub visibility: Visibility,
    /// Number of searches that found the bug.
    pub found: usize,
    /// The violated properties, each once.
    pub found_by: Vec<Property>,
    /// Number of runs until the bug was found.
    pub runs: MedianAndWorst<u64>,
    /// CPU seconds until the bug was found, as an upper bound.
    pub cpu_seconds: MedianAndWorst<f64>,
}

impl Study {
    /// An empty study of searches over these ranges of seeds.
    pub fn new(ranges: &[Range<u64>]) -> Self {
        Self {
            schema_version: SCHEMA_VERSION,
            seeds: longest(ranges),
            bases: bases(ranges),
            interrupted: false,
            control: ControlRuns::default(),
            bugs: Vec::new(),
        }
    }

    /// Adds the searches for the next bug, unless one of them was interrupted.
    pub fn add(&mut self, bug: &'static InjectedBug, searches: &[ResultsByVisibility]) {
        if searches.iter().flatten().all(|(result, _)| result.end != SearchEnd::Interrupted) {
            self.bugs.push(BugStudy::new(bug, searches));
        }
    }
}

impl BugStudy {
    fn new(bug: &'static InjectedBug, searches: &[ResultsByVisibility]) -> Self {
        let result = |(position, visibility): (usize, Visibility)| {
            let results: Vec<(SearchResult, Duration)> =
                searches.iter().map(|results| results[position].clone()).collect();
            VisibilityResult::new(visibility, &SuccessfulSearches::of(bug, &results))
        };
        Self { bug: bug.name, results: VISIBILITIES.into_iter().enumerate().map(result).collect() }
    }
}

impl VisibilityResult {
    fn new(visibility: Visibility, successful: &SuccessfulSearches<'_>) -> Self {
        let mut found_by = successful.properties();
        found_by.sort();
        Self {
            visibility,
            found: successful.len(),
            found_by,
            runs: successful.runs(),
            cpu_seconds: successful.cpu_seconds(),
        }
    }
}

impl ControlRuns {
    /// Runs the random scenarios that a search over these seeds runs, until `interrupt` is true.
    pub(crate) fn of_system(simulator: &Simulator, seeds: Range<u64>, interrupt: &AtomicBool) -> Self {
        let mut control = Self::default();
        for (scenario, seed) in Mix::random(simulator.system())
            .into_scenarios(seeds)
            .take_while(|_| !interrupt.load(Ordering::Relaxed))
        {
            let report = simulator.run(&scenario, seed);
            control.runs += 1;
            control.steps += report.steps;
            control.failed += u64::from(report.verdict != Verdict::Ok);
        }
        control
    }

    /// The sum of both.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            runs: self.runs + other.runs,
            steps: self.steps + other.steps,
            failed: self.failed + other.failed,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::systems::builtin::bug_catalogue::find;

    fn swarm(bug: &str) -> BugSearch {
        BugSearch::in_swarm(find(bug).expect("it is in the catalogue"))
    }

    /// Searches that share their clean runs find what each would find alone.
    #[test]
    fn each_visibility_finds_in_the_same_run_what_it_finds_alone() {
        let never = AtomicBool::new(false);
        let mut later = [0; VISIBILITIES.len()];
        let bugs = ["votes_twice", "vote_not_persisted", "commit_regresses", "no_noop"];
        for (bug, seeds) in bugs.into_iter().flat_map(|bug| [0..12, 40..52].map(|seeds| (bug, seeds))) {
            let search = swarm(bug);
            let together = search_by_visibility(&search, &seeds, &never, &|| Duration::ZERO);
            for (position, visibility) in VISIBILITIES.into_iter().enumerate() {
                let (result, _) = &together[position];
                let alone = search.run_with_visibility(visibility, 0, seeds.clone(), &never);
                assert_eq!(*result, alone, "{bug}, {seeds:?}, {visibility:?}");
                let widest = &together[0].0;
                later[position] += u64::from(widest.runs < result.runs);
            }
        }
        assert!(
            0 < later[1] && later[1] < later[2],
            "a narrower visibility should find bugs later: {later:?}"
        );
    }

    /// An interrupted search does not show what it would have found.
    #[test]
    fn a_bug_with_an_interrupted_search_is_left_out() {
        let search = swarm("votes_twice");
        let results = |interrupted| {
            search_by_visibility(&search, &(3..4), &AtomicBool::new(interrupted), &|| Duration::ZERO)
        };
        let mut study = Study::new(&[3..4, 3..4]);
        study.add(search.bug(), &[results(false), results(true)]);
        assert_eq!(study.bugs, []);
        study.add(search.bug(), &[results(false), results(false)]);
        assert_eq!((study.bugs.len(), study.bugs[0].results.len()), (1, VISIBILITIES.len()));
    }
}
