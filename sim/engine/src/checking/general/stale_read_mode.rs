//! Stale reads: a read in the mode [`ReadMode::Stale`] may miss recent writes, but never answers with a value that the
//! key did not have at some time.
//!
//! The checker accepts an answer if the key could have been in a state that gives it, as far as was known at some
//! moment up to now. Later answers may have ruled that state out; this is not checked, because it would need the past
//! of every state. Nor must a client's stale reads be in order: one may return an older value than the one before.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::history::{Completion, HistoryEvent, OperationId};
use crate::base::property::{About, Property, Violation};
use crate::checking::linearizability::Checker;
use seaworthy_core::kv::Command;
use seaworthy_core::raft::ReadMode;

/// The stale reads that have not ended.
#[derive(Clone, Debug, Default)]
pub(crate) struct StaleReads(SortedMap<OperationId, Command>);

impl StaleReads {
    pub(crate) fn has(&self, operation: OperationId) -> bool {
        self.0.contains_key(&operation)
    }

    /// A client started an operation, or one ended. `linearizable` must have observed the event before.
    pub(crate) fn on_client(
        &mut self,
        linearizable: &mut Checker,
        event: &HistoryEvent,
    ) -> Result<(), Violation> {
        match event {
            HistoryEvent::Invoked { operation, command, mode: ReadMode::Stale, .. } if command.is_read() => {
                self.0.insert(*operation, command.clone());
                Ok(())
            }
            HistoryEvent::Invoked { .. } => Ok(()),
            HistoryEvent::Completed { operation, client, completion, .. } => {
                let Some(command) = self.0.remove(operation) else { return Ok(()) };
                match completion {
                    Completion::Ok(answer) if !linearizable.could_have_answered(&command, answer) => {
                        let detail = format!(
                            "operation {} of client {}: the stale read {command} answered {answer}, \
                             but the key was never in a state that gives this answer",
                            operation.0, client.0
                        )
                        .about(&[&operation]);
                        Err(Violation::new(Property::StaleReads, detail))
                    }
                    _ => Ok(()),
                }
            }
        }
    }
}
