//! The size of a failing run.

use crate::output::explanation::causal_depth;
use seaworthy_engine::base::fault::counted_faults::injected_faults;
use seaworthy_engine::base::history::HistoryEvent;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::report::{OperationCounts, RunReport};
use seaworthy_engine::engine::trace::{AppliedAction, Record, Recording};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_engine::scenarios::message_wording::count;
use seaworthy_engine::scenarios::model::Action;
use std::fmt;

/// The size of a failing run up to its violation, which measures how much there is to read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, serde::Serialize)]
pub struct Size {
    /// The number of nodes.
    pub nodes: u64,
    /// The number of faults and other actions, including the rules for single messages and the firings of fault points.
    pub faults: u64,
    /// The number of client operations and of starts of test commands.
    pub operations: u64,
    /// The number of events that led to the violation.
    pub events: u64,
    /// The number of checked steps.
    pub steps: u64,
}

impl Size {
    /// The number of faults and operations.
    pub fn actions(&self) -> u64 {
        self.faults + self.operations
    }

    /// Describes the size in words, with only the `injected` faults and not their repairs.
    pub fn text(&self, injected: u64) -> String {
        self.words(&count(injected, "fault"))
    }

    fn words(&self, faults: &str) -> String {
        let nodes = count(self.nodes, "node");
        let operations = count(self.operations, "operation");
        let events = count(self.events, "event");
        format!("{nodes}, {faults}, {operations}, {events}")
    }

    /// The size of a run of `scenario`.
    pub fn of(scenario: &Scenario, report: &RunReport, recording: &Recording) -> Self {
        // The actions of the recovery check are not on the timeline.
        let is_fault = |applied: &&AppliedAction| {
            !matches!(applied.action, Action::Invoke { .. } | Action::Test { .. })
                && applied.owner != Owner::RecoveryCheck
        };
        let faults = recording.applied.iter().filter(is_fault).count() + recording.omitted.faults;
        let tests =
            recording.applied.iter().filter(|applied| matches!(applied.action, Action::Test { .. })).count();
        let requests =
            recording.history.iter().filter(|event| matches!(event, HistoryEvent::Invoked { .. })).count();
        Self {
            nodes: scenario.cluster.servers(),
            faults: (faults + scenario.rules.len() + recording.firings.len()) as u64,
            operations: (requests + tests + recording.omitted.operations) as u64,
            events: causal_depth(report, recording),
            steps: report.steps,
        }
    }

    /// The size of a long run according to its report. All steps count as events, and repairs don't count.
    pub(super) fn of_unrecorded(scenario: &Scenario, report: &RunReport) -> Self {
        let OperationCounts { ok, fail, info } = report.operations;
        Self {
            nodes: scenario.cluster.servers(),
            faults: injected_faults(&report.faults),
            operations: ok + fail + info,
            events: report.steps,
            steps: report.steps,
        }
    }
}

/// How many of the [`Size::faults`] of a run are repairs.
pub(super) fn repairs_of_run(scenario: &Scenario, recording: &Recording) -> u64 {
    let is_repair = |applied: &&AppliedAction| {
        applied.owner != Owner::RecoveryCheck && applied.action.is_repair(scenario)
    };
    recording.applied.iter().filter(is_repair).count() as u64
}

/// The steps of a run after its faults have ended.
pub fn steps_of_wait(report: &RunReport, recording: &Recording) -> u64 {
    let repair = recording.trace.iter().find(|line| matches!(line.record, Some(Record::Healed)));
    repair.map_or(0, |line| report.steps.saturating_sub(line.step))
}

impl fmt::Display for Size {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let nouns = if self.faults == 1 { "fault or repair" } else { "faults or repairs" };
        f.write_str(&self.words(&format!("{} {nouns}", self.faults)))
    }
}
