//! The trait of checkers that understand the commands of an application.

use crate::base::excuse::Excuse;
use crate::base::history::{HistoryEvent, OperationId};
use crate::base::property::{Property, Violation};
use crate::base::time::Time;
use seaworthy_core::Application;
use seaworthy_core::types::{Bytes, LogIndex};
use seaworthy_history::workloads::Rule;
use seaworthy_history::{Effect, Model};

/// Checks the operations of one run.
pub trait ApplicationChecker<A: Application> {
    /// A client began an operation, or learned how it ended.
    fn on_client(&mut self, event: &HistoryEvent<A::Command, A::Answer>) -> Result<(), Violation>;

    /// Whether the checker has seen anything that could have violated this property.
    fn was_fed(&self, property: Property) -> bool;

    /// The first node has run the command of a write.
    fn on_executed(&mut self, _: LogIndex, _: OperationId, _: &A::Command) -> Result<(), Violation> {
        Ok(())
    }

    /// Whether [`Self::on_executed`] must be called, which costs a copy of each command.
    fn needs_executions(&self) -> bool {
        false
    }

    /// No operation on a key is open, and none will follow.
    fn on_retired(&mut self, _: &Bytes) {}

    /// An operation without an answer can no longer take effect.
    fn on_expired(&mut self, _: OperationId) {}

    /// A rule of a workload need not hold for the rest of the run.
    fn waive(&mut self, _: Rule) {}

    /// A node of a server has lost power.
    fn on_power_loss(&mut self, _: Time) {}

    /// A clock of a node is so many nanoseconds ahead.
    fn on_clock(&mut self, _: i64) {}

    /// The run is over, regularly or with a violation of this property. An error is the cause of that violation, and replaces it.
    fn on_end(&mut self, _: Option<Property>) -> Result<(), Violation> {
        Ok(())
    }

    /// The rules of workloads that the history would break without an excuse.
    fn excused(&self) -> Vec<(Rule, Excuse)> {
        Vec::new()
    }

    /// Whether a search has exceeded its budget.
    fn is_undecided(&self) -> bool {
        false
    }
}

/// The kinds of answers that a checker of linearizability has seen.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SeenAnswers {
    /// One that is wrong in some state. That of a plain write is right in all.
    pub(super) telling: bool,
    pub(super) stale: bool,
}

impl SeenAnswers {
    /// Notes an answer that is not stale.
    pub(super) fn note<M: Model>(&mut self, model: &M, command: &M::Command, answer: &M::Answer) {
        self.telling =
            self.telling || !matches!(model.effect(command, Some(answer)), Effect::Write(_) | Effect::Update);
    }

    pub(super) fn feed(self, property: Property) -> bool {
        property == Property::Linearizability && self.telling
            || property == Property::StaleReads && self.stale
    }
}
