//! The operations of a run that have no order, by their numbers in the run.

use crate::base::history::{ClientId, OperationId};
use seaworthy_history::{FailedOrder, OnlineViolation};

/// Operations whose answers contradict each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Contradiction {
    /// The first operation whose answer is impossible.
    pub wrong: OperationId,
    /// The operations that have no order, `wrong` among them.
    pub operations: Vec<OperationId>,
    pub orders: Vec<FailedOrder<OperationId>>,
}

impl Contradiction {
    /// The operations must have been given to the checker with a [`process_number`].
    pub(crate) fn of<C, A>(OnlineViolation { history, explanation }: &OnlineViolation<C, A>) -> Self {
        let id = |index: usize| OperationId(history[index].process >> u32::BITS);
        Self {
            wrong: id(explanation.last),
            operations: explanation.operations.iter().copied().map(id).collect(),
            orders: explanation
                .orders
                .iter()
                .filter_map(|order| order.renamed(|index| Some(id(index))))
                .collect(),
        }
    }
}

/// The checker of histories returns the process of an operation without using it. So this number can name the operation
/// as well as its client, and no table has to grow with the run.
pub(crate) fn process_number(operation: OperationId, client: ClientId) -> u64 {
    operation.0 << u32::BITS | u64::from(client.0)
}

/// The number of the client in a [`process_number`].
pub(crate) fn client_number(process: u64) -> u32 {
    process as u32
}
