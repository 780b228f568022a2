//! Selects the operations of a history that a search must order, and says how to treat each of them.

use super::compact_operation::Item;
use crate::model::{Model, OperationView};
use crate::operation::Operation;

/// Operations on one part of the system, and the state before them.
#[doc(hidden)]
pub struct Selection<'a, M: Model> {
    pub model: &'a M,
    pub history: &'a [Operation<M::Command, M::Answer>],
    /// The indices of the operations in `history`, sorted by call.
    pub indices: &'a [u32],
    pub start: &'a M::State,
}

impl<'a, M: Model> Selection<'a, M> {
    /// The role of an operation when those that ended before the call of a checkpoint are ignored.
    ///
    /// The state after a checkpoint is the same in every order. So whatever happened before it, the operations that were
    /// called after its end need an order from this state. Those that are concurrent with it may take part or not.
    pub(crate) fn role_since(&self, checkpoint: Option<u32>, index: u32) -> Role {
        let is_concurrent = |checkpoint: u32| {
            checkpoint != index && self.history[index as usize].call <= self.history[checkpoint as usize].end
        };
        if checkpoint.is_some_and(is_concurrent) { Role::Optional } else { Role::Recorded }
    }

    /// Returns the operation behind an item, without its answer if the search must ignore that.
    pub(crate) fn view(&self, item: &Item) -> OperationView<'a, M::Command, M::Answer> {
        let Operation { command, outcome, .. } = &self.history[item.operation as usize];
        let answer = if item.is_answered { outcome.answer() } else { None };
        OperationView { command, answer, call: item.call, end: item.end, is_required: item.is_required }
    }
}

/// How a search treats an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The operation happened as the history says.
    Recorded,
    /// Like `Recorded`, but the operation may also be left out.
    Optional,
    /// The operation's outcome is treated as unknown.
    Open,
    /// The operation is ignored.
    Absent,
}
