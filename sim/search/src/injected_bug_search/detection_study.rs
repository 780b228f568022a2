//! Measures how much the checkers depend on what they can see. It searches for each injected bug three times: with
//! checkers that see everything, everything but the disks, and only what clients see.
//!
//! As a control, the same seeds are run without an injected bug, and must find nothing.

use super::results::{MedianAndWorst, SuccessfulSearches, bases, seeds_in_longest_range};
use super::{BugSearch, SearchEnd, SearchResult};
use crate::simulator::Simulator;
use crate::sweep::Mix;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::checking::{VISIBILITIES, Visibility};
use seaworthy_engine::engine::report::{SCHEMA_VERSION, Verdict};
use seaworthy_engine::interface::replica::InjectedBug;
use serde::Serialize;
use std::ops::Range;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The results of searching the same seeds for one bug with each of [`VISIBILITIES`], and the CPU time at which each
/// search ended.
pub(crate) type ResultsByVisibility = [(SearchResult, Duration); VISIBILITIES.len()];

/// Runs `search` with each visibility.
///
/// Whatever a narrower visibility finds in a run, a wider one finds too. So each search starts at the run in which the
/// previous, wider search found something, and skips the runs before it. There is one exception: checkers that see only
/// clients cannot tell whether the replicas have converged, so they start the recovery check earlier. A violation that
/// only this earlier check would show is missed.
///
/// `cpu` returns the CPU time since the start. For a narrower visibility it is an upper bound, since the runs that
/// found nothing were made with more checkers.
pub fn search_by_visibility(
    search: &BugSearch,
    seeds: &Range<u64>,
    interrupt: &AtomicBool,
    cpu: &dyn Fn() -> Duration,
) -> ResultsByVisibility {
    let mut clean_runs = 0;
    VISIBILITIES.map(|visibility| {
        let result = search.run_with_visibility(visibility, clean_runs, seeds.clone(), interrupt);
        clean_runs = result.clean_runs();
        (result, cpu())
    })
}

/// The results of a study, as one JSON object. Everything but the CPU seconds is determined by the bugs and the seeds.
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
    /// The results of running the same seeds without an injected bug.
    pub control: ControlRuns,
    /// Each bug, in the order of the catalogue.
    pub bugs: Vec<BugStudy>,
}

/// Totals for the random scenarios that were run without an injected bug.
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
    /// What the checkers see: `all`, `nodes` (everything except the disks) or `clients` (only operations and their answers).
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
            seeds: seeds_in_longest_range(ranges),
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
        found_by.sort_shared();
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
    pub fn of_system(simulator: &Simulator, seeds: Range<u64>, interrupt: &AtomicBool) -> Self {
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

    /// Adds up two sets of control runs.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            runs: self.runs + other.runs,
            steps: self.steps + other.steps,
            failed: self.failed + other.failed,
        }
    }
}
