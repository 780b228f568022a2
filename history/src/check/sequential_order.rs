//! Tries the two most likely orders of a part, without a search.
//!
//! The search keeps a copy of each state. For a long queue that takes quadratic memory, even if there is only one client.

use crate::model::Model;
use crate::part::selected_operations::Selection;

/// The operations that certainly took effect, sorted by call or by end, if one of these orders gives all answers. Both
/// respect real time. `None` does not mean that there is no order.
pub(crate) fn sequential_order<M: Model>(selection: &Selection<M>) -> Option<Vec<u32>> {
    let Selection { history, indices, .. } = *selection;
    let is_certain = |index: &u32| history[*index as usize].outcome.is_certain();
    let mut order: Vec<u32> = indices.iter().copied().filter(is_certain).collect();
    if gives_all_answers(selection, &order) {
        return Some(order);
    }
    order.sort_by_key(|index| history[*index as usize].end);
    gives_all_answers(selection, &order).then_some(order)
}

/// Whether the order gives all answers and follows the positions.
fn gives_all_answers<M: Model>(selection: &Selection<M>, order: &[u32]) -> bool {
    let Selection { model, history, start, .. } = *selection;
    let mut operations = order.iter().map(|index| &history[*index as usize]);
    let mut state = start.clone();
    operations.clone().filter_map(|operation| operation.position).is_sorted()
        && operations.all(|operation| {
            let given = model.apply(&mut state, &operation.command);
            operation.outcome.answer().is_none_or(|seen| model.fits(seen, &given))
        })
}
