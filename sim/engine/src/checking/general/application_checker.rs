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
    fn was_exercised(&self, property: Property) -> bool;

    /// The command of a write has run for the first time on any node.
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

    /// Switches off a rule of a workload for the rest of the run.
    fn waive(&mut self, _: Rule) {}

    /// A node of a server has lost power.
    fn on_power_loss(&mut self, _: Time) {}

    /// The clock of a node is this many nanoseconds ahead.
    fn on_clock(&mut self, _: i64) {}

    /// The run is over, either regularly or with a violation of this property. A returned error explains that violation, and
    /// replaces it.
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
    /// Whether an answer depended on the state. The answer to a plain write is right in every state, so it checks nothing.
    pub(super) depends_on_state: bool,
    /// Whether a stale read was answered.
    pub(super) stale: bool,
}

impl SeenAnswers {
    /// Notes an answer that is not stale.
    pub(super) fn note<M: Model>(&mut self, model: &M, command: &M::Command, answer: &M::Answer) {
        self.depends_on_state = self.depends_on_state
            || !matches!(model.effect(command, Some(answer)), Effect::Write(_) | Effect::Update);
    }

    /// Whether these answers could have violated the property.
    pub(super) fn have_exercised(self, property: Property) -> bool {
        (property == Property::Linearizability && self.depends_on_state)
            || (property == Property::StaleReads && self.stale)
    }
}
