//! Tries a final part of the failing run on its own, with its random events written on the timeline. Most failures need
//! only their last moments, which cost a fraction of the run. The parts grow until one fails, and the last is the whole
//! run.

use super::gaps::{excess, without_times};
use super::setup::plain;
use super::timeline::Entry;
use super::written_run::WrittenRun;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_search::shrink::explicit_timeline::written_unchanged;
use seaworthy_search::shrink::recording_to_scenario::without_cuts_of_absent_clients;
use seaworthy_search::shrink::search::Search;

/// The most additional seeds with which one part is tried.
const OTHER_SEEDS_MAX: u64 = 11;
const NO_OTHER_SEEDS: u64 = 0;

/// If even the whole run passes, the failure needs a rare outcome, such as a torn write. The shortest part is then
/// tried with as many seeds as cost about this many whole runs.
const RUNS_FOR_RARE_FAILURE: u64 = 6;

/// How many events the shortest final part has, and the factor by which the next ones grow.
const EVENTS_MIN: usize = 6;
const GROWTH: usize = 4;

/// Takes the smallest part of the best run that fails, if any does.
pub(super) fn take_smallest(search: &mut Search<'_>) -> bool {
    let Some((report, recording)) = search.recorded() else { return false };
    let Some(runs) = WrittenRun::of_best(search) else { return false };
    let end = runs[0].end;
    // Tries one candidate for each form of the run, with some additional seeds.
    let mut take = |other_seeds: u64, build: &(dyn Fn(&WrittenRun) -> Option<Scenario> + Sync)| {
        search.take_with(runs.len(), &|_, number| build(&runs[number]), other_seeds).is_some()
    };
    let whole = |run: &WrittenRun| run.with_events(Span::ZERO);
    let final_parts = || runs[0].last_moments(end);
    // The candidates are tried from the cheapest to the costliest, until one fails.
    let is_taken = take(NO_OTHER_SEEDS, &|run| Some(run.part(run.start_of_contradiction()?)))
        || final_parts().any(|(from, seeds)| take(seeds, &|run| Some(run.part(from))))
        || take(NO_OTHER_SEEDS, &|run| Some(whole(run)))
        || take(NO_OTHER_SEEDS, &|run| Some(run.scenario.clone()))
        || take(NO_OTHER_SEEDS, &|run| Some(plain(&whole(run))))
        || take(NO_OTHER_SEEDS, &|run| Some(plain(&run.scenario)))
        || final_parts().next().is_some_and(|(from, seeds)| {
            take(RUNS_FOR_RARE_FAILURE * (seeds + 1), &|run| Some(run.part(from)))
        });
    if is_taken {
        // With constant speeds, a removal changes less of the run.
        search.take(1, &|best, _| Some(plain(best)).filter(|plain| plain != best));
    } else if !search.best.nemesis.is_empty() && search.best.workload.is_some() {
        let faults_only = written_unchanged(&search.best, &recording, &report, [false, false]);
        search.take(1, &|_, _| Some(faults_only.clone()));
    }
    is_taken
}

impl WrittenRun {
    /// The time of the first operation in the contradiction, or `None` if the violation names no operation of the
    /// timeline.
    fn start_of_contradiction(&self) -> Option<Span> {
        let first = self
            .timeline
            .entries
            .iter()
            .find(|entry| entry.operation.as_ref().is_some_and(|it| it.is_in_contradiction()));
        first.map(|entry| entry.event.at)
    }

    /// The start times of ever longer parts that lead up to `end`, with at most half of the run's events. Each comes
    /// with as many additional seeds as together cost about one whole run.
    fn last_moments(&self, end: Span) -> impl Iterator<Item = (Span, u64)> {
        let has_effect = |entry: &&Entry| entry.operation.as_ref().is_none_or(|it| !it.has_failed);
        let mut times =
            Vec::from_iter(self.timeline.entries.iter().filter(has_effect).map(|entry| entry.event.at));
        times.retain(|at| *at < end);
        std::iter::successors(Some(EVENTS_MIN), |count| Some(GROWTH * count)).map_while(move |count| {
            if times.len() < 2 * count {
                return None;
            }
            let from = times[times.len() - count];
            // A part is cheaper than the whole run by the smaller of these two factors.
            let fewer_events = (times.len() / count) as u64;
            let less_time = end.0 / (self.ready.0 + end.0 - from.0);
            let times_cheaper = fewer_events.min(less_time);
            Some((from, times_cheaper.saturating_sub(1).min(OTHER_SEEDS_MAX)))
        })
    }

    /// A scenario with the events from the time `from` on, moved to the start of the run.
    fn part(&self, from: Span) -> Scenario {
        // A shared start would leave out the faults that are moved into it.
        let part = Scenario { shared_start: None, ..self.with_events(from) };
        without_times(&part, &excess(&part, self.ready, self.gap_max))
    }

    /// The scenario with the events from a time on, and with the faults that are in force then.
    fn with_events(&self, from: Span) -> Scenario {
        let is_removed = self.timeline.entries.iter().enumerate().map(|(position, entry)| {
            match (&entry.event.action, &entry.operation) {
                (_, Some(operation)) if operation.is_in_contradiction() => false,
                (_, Some(operation)) => operation.has_failed || entry.event.at < from,
                (Action::Invoke { .. }, None) => true,
                _ => self.timeline.is_over(position, from, &self.scenario),
            }
        });
        let timeline = self.timeline.without(&Vec::from_iter(is_removed));
        without_cuts_of_absent_clients(Scenario { timeline, ..self.scenario.clone() })
    }
}
