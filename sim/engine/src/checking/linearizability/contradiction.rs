//! Translates a violation that the checker of histories has found into evidence that names the operations of the run.

use crate::base::history::{ClientId, OperationId};
use crate::base::property::Evidence;
use seaworthy_history::OnlineViolation;

/// The operations must have been given to the checker with a [`process_number`].
pub(crate) fn evidence_of<C, A>(violation: &OnlineViolation<C, A>) -> Evidence {
    let OnlineViolation { history, explanation } = violation;
    let id = |index: usize| OperationId(history[index].process >> u32::BITS);
    let others = explanation.operations.iter().copied().filter(|index| *index != explanation.last);
    Evidence {
        operations: [explanation.last].into_iter().chain(others).map(id).collect(),
        orders: explanation
            .orders
            .iter()
            .filter_map(|order| order.renamed(|index| Some(id(index))))
            .collect(),
        never_written: explanation.has_no_origin(),
        ..Evidence::default()
    }
}

/// Packs the numbers of an operation and its client into one. The checker of histories only hands this number back, so it can carry
/// both, and no table has to grow with the run.
pub(crate) fn process_number(operation: OperationId, client: ClientId) -> u64 {
    operation.0 << u32::BITS | u64::from(client.0)
}

/// The number of the client in a [`process_number`].
pub(crate) fn client_number(process: u64) -> u32 {
    process as u32
}
