//! Tries the two most likely orders of a part, without a search.
//!
//! The search keeps a copy of each state. For a long queue that takes quadratic memory, even if there is only one client.

use crate::model::Model;
use crate::part::selected_operations::Selection;

/// Sorts the operations that certainly took effect by call, and then by end, and returns the first of these
/// orders that explains every answer. Both respect real time. `None` does not mean that there is no valid
/// order.
pub(crate) fn sequential_order<M: Model>(selection: &Selection<M>) -> Option<Vec<u32>> {
    let Selection { history, indices, .. } = *selection;
    let is_certain = |index: &u32| history[*index as usize].outcome.is_certain();
    let mut order: Vec<u32> = indices.iter().copied().filter(is_certain).collect();
    if is_valid_order(selection, &order) {
        return Some(order);
    }
    order.sort_by_key(|index| history[*index as usize].end);
    is_valid_order(selection, &order).then_some(order)
}

/// Whether the order explains every answer and respects the operations' positions.
fn is_valid_order<M: Model>(selection: &Selection<M>, order: &[u32]) -> bool {
    let Selection { model, history, start, .. } = *selection;
    let operations = || order.iter().map(|index| &history[*index as usize]);
    if !operations().filter_map(|operation| operation.position).is_sorted() {
        return false;
    }
    let mut state = start.clone();
    operations().all(|operation| {
        let given = model.apply(&mut state, &operation.command);
        operation.outcome.answer().is_none_or(|seen| model.fits(seen, &given))
    })
}
