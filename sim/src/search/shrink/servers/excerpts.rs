//! Writes a part of a run on the timeline, and tries it alone. Most failures need only their last moments, and a candidate with just
//! these costs a fraction of the run. The parts grow until one fails, and the last is the whole run.

use super::gaps::{excess, without_times};
use super::setup::plain;
use super::timeline::{Entry, Operations, Timeline};
use crate::base::declaration::Declaration;
use crate::base::history::{Completion, HistoryEvent, command_name};
use crate::base::property::Property;
use crate::base::time::Span;
use crate::base::workloads::{Command, CommandExt, WorkloadExt};
use crate::engine::report::RunReport;
use crate::engine::trace::{Record, Recording};
use crate::scenarios::model::{Action, Scenario};
use crate::search::shrink::candidate_runs::has_last_phase;
use crate::search::shrink::explicit_timeline::written_unchanged;
use crate::search::shrink::recording_to_scenario::without_cuts_of_absent_clients;
use crate::search::shrink::search::Search;

/// The further seeds for the contradiction alone. That run is short, and the seed decides what a power loss destroys.
const OTHER_SEEDS: u64 = 1;

/// The same at most for any other part.
const OTHER_SEEDS_MAX: u64 = 11;

/// If even the whole run passes, the failure needs a rare outcome, such as a torn write. The shortest part then gets as many seeds
/// as cost about so many whole runs.
const RUNS_FOR_RARE_FAILURE: u64 = 6;

/// The events in the first part without a contradiction, and the factor by which the next ones grow.
const EVENTS_MIN: usize = 6;
const GROWTH: usize = 4;

/// A whole run with its events on the timeline.
struct WrittenRun {
    scenario: Scenario,
    /// The same without retries.
    timeline: Timeline,
    /// A time at which the cluster has started.
    ready: Span,
    /// The longest gap in a part of the run.
    gap_max: Span,
}

/// The operations that a part has besides those of the contradiction.
#[derive(Clone, Copy)]
enum Others {
    None,
    /// Those that may have had an effect.
    NotFailed,
}

/// Takes the smallest part of the best run that fails, if any does.
pub(super) fn take_smallest(search: &mut Search<'_>) -> bool {
    let Some((report, recording)) = search.recorded() else { return false };
    let unit = search.longest_election_timeout();
    let healed = recording.trace.iter().find(|line| matches!(line.record, Some(Record::Healed)));
    let end = healed.map_or(report.virtual_time, |line| line.at.since_start());
    // A failure in the last phase may need that phase, or only its repairs and operations.
    let ends: &[bool] = match healed {
        Some(_) if search.is_about(Property::Liveness) || has_settled(&recording) => &[false],
        Some(_) => &[true, false],
        // A node has failed in the restart with which that phase begins.
        None if has_last_phase(&search.best) && search.best.duration <= end => &[false],
        None => &[true],
    };
    let best = Scenario { duration: search.best.duration.min(end), ..search.best.clone() };
    let system = &search.system().declaration;
    let written = |end: &bool| WrittenRun::of(system, &best, (&report, &recording), *end, unit);
    let runs = Vec::from_iter(ends.iter().map(written));
    let mut take = |seeds: u64, build: &(dyn Fn(&WrittenRun) -> Option<Scenario> + Sync)| {
        search.take_with(runs.len(), &|_, number| build(&runs[number]), seeds).is_some()
    };
    let contradiction = |run: &WrittenRun, others| Some(run.part(run.start_of_contradiction()?, others));
    let whole = |run: &WrittenRun| run.with_events(Span::ZERO, Others::NotFailed);
    let is_taken = take(OTHER_SEEDS, &|run| contradiction(run, Others::None).map(|part| plain(&part)))
        || take(OTHER_SEEDS, &|run| contradiction(run, Others::None))
        || take(0, &|run| contradiction(run, Others::NotFailed))
        || runs[0]
            .last_moments(end)
            .any(|(from, seeds)| take(seeds, &|run| Some(run.part(from, Others::NotFailed))))
        || take(0, &|run| Some(whole(run)))
        || take(0, &|run| Some(run.scenario.clone()))
        || take(0, &|run| Some(plain(&whole(run))))
        || take(0, &|run| Some(plain(&run.scenario)))
        || runs[0].last_moments(end).take(1).any(|(from, seeds)| {
            take(RUNS_FOR_RARE_FAILURE * (seeds + 1), &|run| Some(run.part(from, Others::NotFailed)))
        });
    if is_taken {
        // With constant speeds, a removal changes less of the run.
        search.take(1, &|best, _| Some(plain(best)).filter(|plain| plain != best));
    } else if !best.nemesis.is_empty() && best.workload.is_some() {
        let faults_only = written_unchanged(&search.best, &recording, &report, [false, false]);
        search.take(1, &|_, _| Some(faults_only.clone()));
    }
    is_taken
}

/// Whether the read-back has told the checker that the server has had its time, which a timeline cannot do.
fn has_settled(recording: &Recording) -> bool {
    let name = Command::Settle {}.name();
    let mut events = recording.history.iter();
    events.any(
        |event| matches!(event, HistoryEvent::Invoked { command, .. } if command_name(&command.text) == name),
    )
}

impl WrittenRun {
    /// With `writes_end`, the repairs and operations of the last phase are on the timeline, in place of that phase.
    fn of(
        system: &Declaration,
        best: &Scenario,
        (report, recording): (&RunReport, &Recording),
        writes_end: bool,
        unit: Span,
    ) -> Self {
        let mut scenario = written_unchanged(best, recording, report, [true, writes_end]);
        scenario.read_back &= !writes_end;
        scenario.timeline.retain(|event| system.supports_action(&event.action));
        let first_answer = recording.history.iter().find_map(|event| match event {
            HistoryEvent::Completed { completion: Completion::Ok(_), at, .. } => Some(at.since_start()),
            _ => None,
        });
        if let Some(first_answer) = first_answer.filter(|_| scenario.faults_after_first_answer) {
            begin_faults_at(&mut scenario, first_answer);
        }
        let offset = scenario.workload.as_ref().map_or(0, |workload| workload.clients);
        let mut operations = Operations::of(report, recording, offset);
        let mut timeline = Timeline::of(&scenario, &mut operations).with_last_attempts(&scenario, operations);
        for event in timeline.0.iter_mut().map(|entry| &mut entry.event).chain(&mut scenario.timeline) {
            let is_written = best.timeline.iter().any(|written| written.action == event.action);
            // After a removal, a confirm may follow a take at another node.
            if let (Action::Invoke { command, node, .. }, false) = (&mut event.action, is_written)
                && Command::parse(command)
                    .is_ok_and(|it| system.workloads().iter().any(|queue| queue.binds_to_node(&it)))
            {
                *node = None;
            }
        }
        let gap_max = Span(2 * unit.0);
        let ready =
            first_answer.map_or(gap_max, |at| Span((at.0 + at.0 / 8).next_multiple_of(Span::millis(100).0)));
        Self { scenario, timeline, ready, gap_max }
    }

    /// `None` if the violation names no operation of the timeline.
    fn start_of_contradiction(&self) -> Option<Span> {
        let first =
            self.timeline.0.iter().find(|entry| entry.operation.as_ref().is_some_and(|it| it.rank.is_some()));
        first.map(|entry| entry.event.at)
    }

    /// The times from which ever more of the events before `end` follow, up to half of the run. Each has as many further seeds as
    /// together cost about one whole run.
    fn last_moments(&self, end: Span) -> impl Iterator<Item = (Span, u64)> {
        let has_effect = |entry: &&Entry| entry.operation.as_ref().is_none_or(|it| !it.has_failed);
        let mut times = Vec::from_iter(self.timeline.0.iter().filter(has_effect).map(|entry| entry.event.at));
        times.retain(|at| *at < end);
        std::iter::successors(Some(EVENTS_MIN), |count| Some(GROWTH * count)).map_while(move |count| {
            let from = times[times.len().checked_sub(2 * count)? + count];
            let times_cheaper = ((times.len() / count) as u64).min(end.0 / (self.ready.0 + end.0 - from.0));
            Some((from, times_cheaper.saturating_sub(1).min(OTHER_SEEDS_MAX)))
        })
    }

    /// The events from a time on, moved to the start of the run.
    fn part(&self, from: Span, others: Others) -> Scenario {
        // A shared start would leave out the faults that are moved into it.
        let part = Scenario { shared_start: None, ..self.with_events(from, others) };
        without_times(&part, &excess(&part, self.ready, self.gap_max))
    }

    /// The scenario with the events from a time on, and with the faults that are in force then.
    fn with_events(&self, from: Span, others: Others) -> Scenario {
        let is_removed = self.timeline.0.iter().enumerate().map(|(position, entry)| {
            match (&entry.event.action, &entry.operation, others) {
                (_, Some(operation), _) if operation.rank.is_some() => false,
                (_, Some(operation), Others::NotFailed) => operation.has_failed || entry.event.at < from,
                (Action::Invoke { .. }, ..) => true,
                _ => self.timeline.is_over(position, from, &self.scenario),
            }
        });
        let timeline = self.timeline.without(&Vec::from_iter(is_removed));
        without_cuts_of_absent_clients(Scenario { timeline, ..self.scenario.clone() })
    }
}

/// Replaces `faults_after_first_answer` by a time, because a part of the run may begin with a fault.
fn begin_faults_at(scenario: &mut Scenario, first_answer: Span) {
    scenario.faults_after_first_answer = false;
    scenario.fault_points.retain(|rule| rule.before.is_none_or(|before| first_answer < before));
    for rule in scenario.fault_points.iter_mut().filter(|rule| rule.nth.is_none()) {
        rule.after = rule.after.max(Some(first_answer.min(scenario.duration)));
    }
}
