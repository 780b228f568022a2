//! Finds orders of a history's last operations that almost work, and the answer at which each of them fails.
//!
//! They illustrate a violation and do not prove it: all of them begin with the same order of the earlier operations.

use crate::model::Model;
use crate::part::selected_operations::{Role, Selection};
use std::cmp::Reverse;

/// The maximum number of orders in an explanation.
const ORDERS_MAX: usize = 4;

/// The maximum number of operations to name before the one that fails.
const PLACED_MAX: usize = 3;

/// The maximum number of model steps that the search may take.
const STEPS_MAX: usize = 500;

/// An order that respects real time, shown up to the first answer that it fails to explain. `Id` identifies an
/// operation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FailedOrder<Id = usize> {
    /// Whether other operations come before `placed`.
    pub has_earlier: bool,
    /// The last few operations whose answers the order does explain.
    pub placed: Vec<Id>,
    /// The next operation, whose answer the order doesn't explain.
    pub failing: Id,
    /// The failing operation with the answer that it would have received, formatted by [`Model::describe`].
    pub instead: String,
}

impl<Id: Copy> FailedOrder<Id> {
    /// Maps the operations to new identifiers. Returns `None` if `name` does so for any of them.
    pub fn renamed<New>(&self, name: impl Fn(Id) -> Option<New>) -> Option<FailedOrder<New>> {
        Some(FailedOrder {
            has_earlier: self.has_earlier,
            placed: self.placed.iter().map(|id| name(*id)).collect::<Option<_>>()?,
            failing: name(self.failing)?,
            instead: self.instead.clone(),
        })
    }
}

/// Rearranges the end of `order`, which explains every answer except the answer of `last`. Orders that fail
/// at `last` come first in the result, and longer ones before shorter ones.
pub(super) fn failed_orders<M: Model>(
    selection: &Selection<'_, M>,
    roles: &[Role],
    order: &[usize],
    last: usize,
) -> Vec<FailedOrder> {
    let Selection { model, history, indices, start } = *selection;
    let is_earlier =
        |index: &usize| roles[*index] == Role::Recorded && history[*index].end < history[last].call;
    // The operations just before `last` decide its answer, so they are rearranged too.
    let kept_length = order.iter().rposition(is_earlier).unwrap_or(0).saturating_sub(PLACED_MAX - 1);
    let mut state = start.clone();
    for index in &order[..kept_length] {
        model.apply(&mut state, &history[*index].command);
    }
    let mut rest = order[kept_length..].to_vec();
    let in_flight = indices.iter().map(|index| *index as usize).filter(|index| {
        history[*index].outcome.is_certain()
            && history[last].end <= history[*index].end
            && !order.contains(index)
    });
    rest.extend(in_flight);
    let mut search =
        Search { selection, roles, placed: order[..kept_length].to_vec(), steps: 0, failures: Vec::new() };
    search.extend(&state, &rest);
    search.failures.sort_by_key(|failure| (failure.order.failing != last, Reverse(failure.length)));
    let mut orders: Vec<FailedOrder> = Vec::new();
    for Failure { order, .. } in search.failures {
        let fails_alike =
            |other: &FailedOrder| other.failing == order.failing && other.instead == order.instead;
        if !orders.iter().any(fails_alike) {
            orders.push(order);
        }
    }
    orders.truncate(ORDERS_MAX);
    orders
}

struct Failure {
    order: FailedOrder,
    /// The number of operations before the failing one, including those that `order` doesn't show.
    length: usize,
}

/// A depth-first search that records every order that fails.
struct Search<'a, M: Model> {
    selection: &'a Selection<'a, M>,
    roles: &'a [Role],
    placed: Vec<usize>,
    steps: usize,
    failures: Vec<Failure>,
}

impl<M: Model> Search<'_, M> {
    /// Tries each operation of `rest` that may come next.
    fn extend(&mut self, state: &M::State, rest: &[usize]) {
        let Selection { model, history, .. } = *self.selection;
        for &next in rest {
            if self.steps == STEPS_MAX {
                return;
            }
            if rest.iter().any(|other| self.must_precede(*other, next)) {
                continue;
            }
            self.steps += 1;
            let operation = &history[next];
            let (given, changed) = model.step(state, &operation.command);
            if operation.outcome.answer().is_none_or(|seen| model.fits(seen, &given)) {
                let others: Vec<usize> = rest.iter().copied().filter(|other| *other != next).collect();
                self.placed.push(next);
                self.extend(changed.as_ref().unwrap_or(state), &others);
                self.placed.pop();
            } else if self.roles[next] == Role::Recorded {
                let (earlier, placed) = self.placed.split_at(self.placed.len().saturating_sub(PLACED_MAX));
                let order = FailedOrder {
                    has_earlier: !earlier.is_empty(),
                    placed: placed.to_vec(),
                    failing: next,
                    instead: model.describe(&operation.command, Some(&given)),
                };
                self.failures.push(Failure { order, length: self.placed.len() });
            }
        }
    }

    fn must_precede(&self, one: usize, other: usize) -> bool {
        let one = &self.selection.history[one];
        let other = &self.selection.history[other];
        let by_position = one.position.zip(other.position).is_some_and(|(one, other)| one < other);
        one.outcome.is_certain() && (one.end < other.call || by_position)
    }
}
