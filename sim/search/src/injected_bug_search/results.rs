//! Summarizes several searches for each injected bug: how soon it was found, and whether the expected checker found it.

use super::shrunk_sizes::{ShrinkResult, ShrinkSummary};
use super::{BugSearch, SearchEnd, SearchResult};
use crate::sweep::SWARM;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::engine::report::SCHEMA_VERSION;
use seaworthy_engine::interface::replica::InjectedBug;
use serde::Serialize;
use std::ops::Range;
use std::time::Duration;

/// The results for all bugs, as one JSON object. Everything but the CPU seconds is determined by the bugs and the
/// seeds.
#[derive(Clone, Debug, Serialize)]
pub struct BugsReport {
    /// [`SCHEMA_VERSION`].
    pub schema_version: u32,
    /// Number of seeds per search, at most.
    pub seeds: u64,
    /// The first seed of each search.
    pub bases: Vec<u64>,
    /// Whether the user interrupted the command.
    pub interrupted: bool,
    /// How soon the swarm finds the bugs that are searched for in it.
    pub swarm: SwarmSummary,
    /// How small the failing runs became; `None` if shrinking was not requested.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shrunk: Option<ShrinkSummary>,
    /// Each bug, in the order of the catalogue.
    pub bugs: Vec<BugResult>,
}

/// How soon the swarm finds bugs. Each bug is represented by the median over its searches.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct SwarmSummary {
    /// Number of bugs that were searched for in the swarm.
    pub bugs: usize,
    /// Number of bugs that most searches found.
    pub found: usize,
    /// Number of bugs that were found within 20 runs.
    pub within_20: usize,
    /// Runs until a bug is found, as the median over the bugs; `None` if half of the bugs were not found.
    pub median: Option<u64>,
    /// Runs until the rarest bug is found; `None` if a bug was not found.
    pub worst: Option<u64>,
}

/// One bug, and the results of the searches for it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct BugResult {
    /// Name of the bug.
    pub bug: &'static str,
    /// What the node does wrong.
    pub wrong: &'static str,
    /// Where the bug is documented.
    pub source: &'static str,
    /// Number of nodes of the smallest cluster in which the bug has an effect.
    pub nodes: u64,
    /// The properties that are allowed to find the bug.
    pub caught_by: &'static [Property],
    /// Where the bug was searched for: `"swarm"`, or the name of a scenario.
    pub searched_in: String,
    /// Why the bug is searched for in a scenario and not in the swarm; `None` if it is searched for in the swarm.
    pub why: Option<&'static str>,
    /// The verdict over all searches: `found`, `missed`, `misattributed` (the wrong checker found the bug), `interrupted` or
    /// `panicked`.
    pub verdict: BugVerdict,
    /// The violated properties, each once, in the order of the searches.
    pub found_by: Vec<Property>,
    /// Number of searches that found the bug.
    pub found: usize,
    /// Number of runs until the bug was found.
    pub runs: MedianAndWorst<u64>,
    /// The seed of the first run that gave this verdict, or `None` if it is `missed` or `interrupted`.
    pub first_seed: Option<u64>,
    /// What that seed belongs to: `"swarm"`, `"message-orders"`, `"transitions"`, or the name of a scenario.
    pub first_source: Option<String>,
    /// The step of that run at which it was found.
    pub step: Option<u64>,
    /// The violation of that run, or what went wrong instead.
    pub detail: Option<String>,
    /// CPU seconds until the bug was found.
    pub cpu_seconds: MedianAndWorst<f64>,
    /// Number of events in which a model checker showed the bug in another system, where that is known.
    pub depth: Option<u64>,
    /// Size of that run after shrinking; `None` if it was not shrunk.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub shrunk: Option<ShrinkResult>,
}

/// The median and worst value of a measurement over several searches. A search that found nothing ranks worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct MedianAndWorst<T> {
    /// The median over the searches, or the worse of the two middle values. `None` if at least half of them missed the bug.
    pub median: Option<T>,
    /// The worst value. `None` if any search missed the bug.
    pub worst: Option<T>,
}

/// The verdict over all searches for a bug, from the best to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum BugVerdict {
    /// The bug was found, each time by one of the checkers that must find it.
    Found,
    /// The searches were interrupted before one found the bug.
    Interrupted,
    /// No search found the bug.
    Missed,
    /// The first checker to find the bug was not one of those declared for it.
    Misattributed,
    /// The simulator panicked.
    Panicked,
}

/// The searches for a bug that found it, by whichever checker, each with its CPU time.
pub(super) struct SuccessfulSearches<'a> {
    successful: Vec<&'a (SearchResult, Duration)>,
    /// The total number of searches, including those that missed the bug.
    searches: usize,
}

impl<'a> SuccessfulSearches<'a> {
    pub(super) fn of(bug: &InjectedBug, searches: &'a [(SearchResult, Duration)]) -> Self {
        let successful =
            searches.iter().filter(|(result, _)| result.is_rightly_found(bug).is_some()).collect();
        Self { successful, searches: searches.len() }
    }

    pub(super) fn len(&self) -> usize {
        self.successful.len()
    }

    /// The results, in the order of the searches.
    pub(super) fn iter(&self) -> impl Iterator<Item = &'a SearchResult> {
        self.successful.iter().map(|(result, _)| result)
    }

    /// The violated properties, each once, in the order of the searches.
    pub(super) fn properties(&self) -> Vec<Property> {
        let mut properties = Vec::new();
        for property in self.iter().filter_map(SearchResult::property) {
            if !properties.contains(&property) {
                properties.push(property);
            }
        }
        properties
    }

    /// Number of runs until the bug was found.
    pub(super) fn runs(&self) -> MedianAndWorst<u64> {
        MedianAndWorst::new(self.iter().map(|result| result.runs).collect(), self.searches)
    }

    /// CPU seconds until the bug was found.
    pub(super) fn cpu_seconds(&self) -> MedianAndWorst<f64> {
        MedianAndWorst::seconds(self.successful.iter().map(|(_, cpu)| *cpu).collect(), self.searches)
    }
}

impl BugResult {
    /// Sums up the results of `search` over several ranges of seeds, each with its CPU time.
    pub fn new(search: &BugSearch, results: &[(SearchResult, Duration)]) -> Self {
        let bug = search.bug();
        let successful = SuccessfulSearches::of(bug, results);
        let panicked = results
            .iter()
            .map(|(result, _)| result)
            .find(|result| matches!(result.end, SearchEnd::Panicked { .. }));
        let misattributed = successful.iter().find(|result| result.is_rightly_found(bug) == Some(false));
        let decisive = panicked.or(misattributed).or(successful.iter().next());
        let decisive_run = decisive.and_then(|result| DecisiveRun::of(&result.end));
        let is_in_swarm = search.source_name() == SWARM;
        Self {
            bug: bug.name,
            wrong: bug.wrong,
            source: bug.source,
            nodes: bug.nodes,
            caught_by: bug.caught_by,
            searched_in: search.source_name().to_owned(),
            why: if is_in_swarm { None } else { bug.directed.map(|directed| directed.why) },
            verdict: verdict(bug, results),
            found_by: successful.properties(),
            found: successful.len(),
            runs: successful.runs(),
            first_seed: decisive_run.as_ref().map(|run| run.seed),
            first_source: decisive.map(|result| result.found_in.clone()),
            step: decisive_run.as_ref().and_then(|run| run.step),
            detail: decisive_run.map(|run| run.detail),
            cpu_seconds: successful.cpu_seconds(),
            depth: bug.depth,
            shrunk: None,
        }
    }
}

/// The run that ended a search.
struct DecisiveRun {
    seed: u64,
    /// The step of the violation, if the run had one.
    step: Option<u64>,
    detail: String,
}

impl DecisiveRun {
    fn of(end: &SearchEnd) -> Option<Self> {
        match end {
            SearchEnd::Violation { seed, found } => {
                Some(Self { seed: *seed, step: Some(found.step), detail: found.text() })
            }
            SearchEnd::Differed { seed } => {
                Some(Self { seed: *seed, step: None, detail: "two runs of this seed differ".to_owned() })
            }
            SearchEnd::Panicked { seed, panic } => {
                Some(Self { seed: *seed, step: None, detail: panic.to_string() })
            }
            SearchEnd::Missed | SearchEnd::Interrupted => None,
        }
    }
}

/// Combines the searches for one bug into a verdict. A panic or a wrong checker outweighs any success.
fn verdict(bug: &InjectedBug, results: &[(SearchResult, Duration)]) -> BugVerdict {
    let any_search = |holds: &dyn Fn(&SearchResult) -> bool| results.iter().any(|(result, _)| holds(result));
    if any_search(&|result| matches!(result.end, SearchEnd::Panicked { .. })) {
        BugVerdict::Panicked
    } else if any_search(&|result| result.is_rightly_found(bug) == Some(false)) {
        BugVerdict::Misattributed
    } else if any_search(&|result| result.is_rightly_found(bug) == Some(true)) {
        BugVerdict::Found
    } else if any_search(&|result| result.end == SearchEnd::Interrupted) {
        BugVerdict::Interrupted
    } else {
        BugVerdict::Missed
    }
}

impl<T: Copy + Ord> MedianAndWorst<T> {
    /// Summarizes `searches` searches, given the values of the successful ones.
    pub fn new(mut successful: Vec<T>, searches: usize) -> Self {
        successful.sort_shared();
        // The searches that missed rank after all successful ones, so their positions are past the end of the list.
        let worst = if successful.len() == searches { successful.last().copied() } else { None };
        Self { median: successful.get(searches / 2).copied(), worst }
    }
}

impl MedianAndWorst<f64> {
    /// Computes the median and the worst of some durations, in seconds.
    pub fn seconds(successful: Vec<Duration>, searches: usize) -> Self {
        let MedianAndWorst { median, worst } = MedianAndWorst::new(successful, searches);
        Self {
            median: median.as_ref().map(Duration::as_secs_f64),
            worst: worst.as_ref().map(Duration::as_secs_f64),
        }
    }
}

/// The number of seeds in the longest range.
pub(super) fn seeds_in_longest_range(ranges: &[Range<u64>]) -> u64 {
    ranges.iter().map(|range| range.end - range.start).max().unwrap_or(0)
}

/// The first seed of each range.
pub(super) fn bases(ranges: &[Range<u64>]) -> Vec<u64> {
    ranges.iter().map(|range| range.start).collect()
}

impl BugsReport {
    /// An empty report on searches over these ranges of seeds.
    pub fn new(ranges: &[Range<u64>]) -> Self {
        Self {
            schema_version: SCHEMA_VERSION,
            seeds: seeds_in_longest_range(ranges),
            bases: bases(ranges),
            interrupted: false,
            swarm: SwarmSummary::default(),
            shrunk: None,
            bugs: Vec::new(),
        }
    }

    /// Adds the next bug.
    pub fn add(&mut self, bug: BugResult) {
        self.bugs.push(bug);
        let swarm: Vec<&BugResult> = self.bugs.iter().filter(|bug| bug.searched_in == SWARM).collect();
        let medians: Vec<u64> = swarm.iter().filter_map(|bug| bug.runs.median).collect();
        let within_20 = medians.iter().filter(|runs| **runs <= 20).count();
        let found = medians.len();
        let MedianAndWorst { median, worst } = MedianAndWorst::new(medians, swarm.len());
        self.swarm = SwarmSummary { bugs: swarm.len(), found, within_20, median, worst };
    }

    /// Adds the shrunk run of the bug at `position`; `None` if it could not be shrunk.
    pub fn add_shrunk(&mut self, position: usize, run: Option<ShrinkResult>) {
        self.bugs[position].shrunk = run;
        self.shrunk =
            Some(ShrinkSummary::of(self.bugs.iter().filter_map(|bug| Some((bug.shrunk?, bug.depth)))));
    }

    /// The worst verdict over all bugs.
    pub fn verdict(&self) -> BugVerdict {
        self.bugs.iter().map(|bug| bug.verdict).max().unwrap_or(BugVerdict::Found)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shrink::Size;
    use seaworthy_engine::base::execution::catch_panic::Panic;
    use seaworthy_engine::base::time::Time;
    use seaworthy_engine::engine::report::FoundViolation;
    use seaworthy_engine::systems::builtin::bug_catalogue::find;

    /// The result for a bug that `vote_once` must find, of searches that ended in these ways.
    fn result(ends: &[SearchEnd]) -> BugResult {
        let results: Vec<(SearchResult, Duration)> = (1..)
            .zip(ends)
            .map(|(runs, end)| {
                let result = SearchResult { runs, end: end.clone(), found_in: SWARM.to_owned() };
                (result, Duration::from_secs(runs))
            })
            .collect();
        BugResult::new(
            &BugSearch::at_random(&Default::default(), find("votes_twice").expect("it is in the catalogue")),
            &results,
        )
    }

    fn violation(property: Property) -> SearchEnd {
        let found = FoundViolation {
            property,
            at: Time::ZERO,
            step: 7,
            node: None,
            detail: "two votes".into(),
            evidence: Box::default(),
        };
        SearchEnd::Violation { seed: 3, found }
    }

    #[test]
    fn the_verdict_is_the_worst_of_all_searches() {
        let right = || violation(Property::VoteOnce);
        let wrong = || violation(Property::Liveness);
        let panic = Panic { message: "index out of bounds".into(), location: "here".into() };
        let panicked = SearchEnd::Panicked { seed: 5, panic };
        let cases = [
            (vec![right(), right()], BugVerdict::Found),
            (vec![SearchEnd::Missed, right(), SearchEnd::Interrupted], BugVerdict::Found),
            (vec![SearchEnd::Missed, SearchEnd::Missed], BugVerdict::Missed),
            (vec![SearchEnd::Missed, SearchEnd::Interrupted], BugVerdict::Interrupted),
            (vec![right(), wrong(), SearchEnd::Missed], BugVerdict::Misattributed),
            (vec![wrong(), panicked], BugVerdict::Panicked),
            (vec![SearchEnd::Differed { seed: 1 }], BugVerdict::Misattributed),
        ];
        for (ends, expected) in cases {
            assert_eq!(result(&ends).verdict, expected, "{ends:?}");
        }
    }

    #[test]
    fn a_search_that_found_nothing_is_worse_than_any_other() {
        let found = || violation(Property::VoteOnce);
        let runs = |ends: &[SearchEnd]| result(ends).runs;
        let of = |median, worst| MedianAndWorst { median, worst };
        assert_eq!(runs(&[found(), found(), found()]), of(Some(2), Some(3)));
        assert_eq!(runs(&[found(), found()]), of(Some(2), Some(2)));
        assert_eq!(runs(&[SearchEnd::Missed, found(), found()]), of(Some(3), None));
        assert_eq!(runs(&[SearchEnd::Missed, SearchEnd::Missed, found()]), of(None, None));
        assert_eq!(result(&[SearchEnd::Missed, found()]).first_seed, Some(3));
    }

    #[test]
    fn the_summary_of_the_swarm_is_the_median_over_the_bugs() {
        let mut report = BugsReport::new(&[0..50, 50..100]);
        assert_eq!((report.seeds, report.bases.as_slice()), (50, &[0, 50][..]));
        report.add(result(&[violation(Property::VoteOnce), violation(Property::VoteOnce)]));
        let swarm = SwarmSummary { bugs: 1, found: 1, within_20: 1, median: Some(2), worst: Some(2) };
        assert_eq!(report.swarm, swarm);
        report.add(result(&[SearchEnd::Missed, SearchEnd::Missed]));
        assert_eq!(report.swarm, SwarmSummary { bugs: 2, median: None, worst: None, ..swarm });
        assert_eq!(report.verdict(), BugVerdict::Missed);
    }

    #[test]
    fn the_summary_of_shrinking_counts_only_bugs_with_a_shrunk_run() {
        let mut report = BugsReport::new(&[0..50, 50..100]);
        let of_depth = |depth| BugResult { depth, ..result(&[violation(Property::VoteOnce)]) };
        [None, Some(8), Some(8), None].map(of_depth).into_iter().for_each(|bug| report.add(bug));
        let run = |faults, operations, events, cut_short| {
            let size = Size { nodes: 3, faults, operations, events, steps: 40 };
            Some(ShrinkResult { size, any_seed: true, cut_short })
        };
        let runs = [run(4, 6, 90, false), run(5, 6, 16, true), run(0, 1, 17, false), None];
        runs.into_iter().enumerate().for_each(|(place, run)| report.add_shrunk(place, run));
        let expected = ShrinkSummary { bugs: 3, few: 2, of_known_depth: 2, within_twice: 1, cut_short: 1 };
        assert_eq!(report.shrunk, Some(expected));
    }
}
