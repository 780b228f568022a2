//! Linearizability (Herlihy & Wing 1990): the answers that clients got agree with some order of all operations, in
//! which an operation that ended before another one began comes first.
//!
//! The events of this run are given to the [checker of histories](crate::linearizability) as they happen. It reports
//! the first answer that no order of the operations gives.

use crate::history::HistoryEvent;
use crate::linearizability::Checker;
use crate::property::{Property, Violation};
use seaworthy_core::kv::{Answer, Command};
use seaworthy_core::types::Bytes;

/// The checker of this run's history.
#[derive(Debug)]
pub(super) struct Linearizable(Checker);

impl Linearizable {
    pub(super) fn new() -> Self {
        Self(Checker::default())
    }

    /// Also keeps the past states of each key, for [`Linearizable::could_have_answered`].
    pub(super) fn with_past_states(self) -> Self {
        Self(self.0.with_past_states())
    }

    /// Whether the key may have been, at some time up to now, in a state in which `command` gives `answer`.
    pub(super) fn could_have_answered(&mut self, command: &Command, answer: &Answer) -> bool {
        self.0.could_have_answered(command, answer)
    }

    /// A client started an operation, or one ended.
    pub(super) fn on_client(&mut self, event: &HistoryEvent) -> Result<(), Violation> {
        self.0.observe(event).map_err(|violation| Violation {
            property: Property::Linearizability,
            node: None,
            detail: violation.explanation,
        })
    }

    /// No client will use this key again.
    pub(super) fn on_retired(&mut self, key: &Bytes) {
        self.0.retire(key);
    }

    /// Whether the budget ran out for a key, which is no longer checked.
    pub(super) fn is_undecided(&self) -> bool {
        self.0.is_undecided()
    }
}
