//! Turns a run's random faults and operations into fixed events on its timeline, so that parts of the run can be tried
//! alone.

use super::timeline::{Operations, Timeline};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::base::history::{Completion, HistoryEvent, command_name};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::base::workloads::Command;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{Record, Recording};
use seaworthy_engine::scenarios::model::{Action, Scenario};
use seaworthy_search::shrink::candidate_runs::has_last_phase;
use seaworthy_search::shrink::explicit_timeline::written_unchanged;
use seaworthy_search::shrink::search::Search;

/// A whole run with its events on the timeline.
pub(super) struct WrittenRun {
    pub(super) scenario: Scenario,
    /// The run's timeline, without retries.
    pub(super) timeline: Timeline,
    /// A time at which the cluster has started.
    pub(super) ready: Span,
    /// The longest gap between events that a part of the run may have.
    pub(super) gap_max: Span,
    /// The time at which the faults ended, or the run failed.
    pub(super) end: Span,
}

/// The recorded run that is to be written out.
struct Source<'a> {
    system: &'a Declaration,
    best: &'a Scenario,
    report: &'a RunReport,
    recording: &'a Recording,
    election_timeout: Span,
    end: Span,
}

impl WrittenRun {
    /// Writes out the best run so far, in one or two forms. Returns `None` if it can't be recorded.
    pub(super) fn of_best(search: &Search<'_>) -> Option<Vec<Self>> {
        let (report, recording) = search.recorded()?;
        let election_timeout = search.longest_election_timeout();
        let healed = recording.trace.iter().find(|line| matches!(line.record, Some(Record::Healed)));
        let end = healed.map_or(report.virtual_time, |line| line.at.since_start());
        // The last phase is the recovery after the faults. A failure there may need the phase itself, or only its
        // repairs and operations. This lists the values of `writes_end` to try.
        let ends: &[bool] = match healed {
            Some(_) if search.is_about(Property::Liveness) || has_settled(&recording) => &[false],
            Some(_) => &[true, false],
            // A node failed during the restart with which the last phase begins.
            None if has_last_phase(&search.best) && search.best.duration <= end => &[false],
            None => &[true],
        };
        let best = Scenario { duration: search.best.duration.min(end), ..search.best.clone() };
        let system = &search.system().declaration;
        let source =
            Source { system, best: &best, report: &report, recording: &recording, election_timeout, end };
        Some(ends.iter().map(|writes_end| Self::of(&source, *writes_end)).collect())
    }

    /// With `writes_end`, the repairs and operations of the last phase are on the timeline, in place of that phase.
    fn of(source: &Source<'_>, writes_end: bool) -> Self {
        let Source { system, best, report, recording, election_timeout, end } = *source;
        let mut scenario = written_unchanged(best, recording, report, [true, writes_end]);
        scenario.read_back = scenario.read_back.map(|reads_back| reads_back && !writes_end);
        scenario.timeline.retain(|event| system.supports_action(&event.action));
        let first_answer = recording.history.iter().find_map(|event| match event {
            HistoryEvent::Completed { completion: Completion::Ok(_), at, .. } => Some(at.since_start()),
            _ => None,
        });
        if let Some(first_answer) = first_answer
            && scenario.faults_after_first_answer
        {
            begin_faults_at(&mut scenario, first_answer);
        }
        let offset = scenario.workload.as_ref().map_or(0, |workload| workload.clients);
        let mut operations = Operations::of(report, recording, offset);
        let mut timeline = Timeline::of(&scenario, &mut operations).with_last_attempts(&scenario, operations);
        for event in timeline.entries.iter_mut().map(|entry| &mut entry.event).chain(&mut scenario.timeline) {
            let is_written = best.timeline.iter().any(|written| written.action == event.action);
            // The node of a confirm is left open, because after a removal it may follow a take at another node.
            if let Action::Invoke { command, node, .. } = &mut event.action
                && !is_written
                && Command::parse(command)
                    .is_ok_and(|it| system.workloads().iter().any(|queue| queue.binds_to_node(&it)))
            {
                *node = None;
            }
        }
        let gap_max = Span(2 * election_timeout.0);
        let ready =
            first_answer.map_or(gap_max, |at| Span((at.0 + at.0 / 8).next_multiple_of(Span::millis(100).0)));
        Self { scenario, timeline, ready, gap_max, end }
    }
}

/// Whether the final reads told the checker that the server has had time to settle, which a timeline cannot express.
fn has_settled(recording: &Recording) -> bool {
    let name = Command::Settle {}.name();
    let mut events = recording.history.iter();
    events.any(
        |event| matches!(event, HistoryEvent::Invoked { command, .. } if command_name(&command.text) == name),
    )
}

/// Replaces `faults_after_first_answer` by a time, because a part of the run may begin with a fault.
fn begin_faults_at(scenario: &mut Scenario, first_answer: Span) {
    scenario.faults_after_first_answer = false;
    scenario.fault_points.retain(|rule| rule.before.is_none_or(|before| first_answer < before));
    for rule in scenario.fault_points.iter_mut().filter(|rule| rule.nth.is_none()) {
        rule.after = rule.after.max(Some(first_answer.min(scenario.duration)));
    }
}
