//! Reduces a prefix that cannot be ordered to the few operations that contradict each other.
//!
//! Operations are made optional instead of being removed. Removing the write of a value that was read would
//! also leave a history that cannot be ordered, but for a reason that doesn't apply to the recorded history.

use super::Explanation;
use super::counting::Tally;
use super::failed_orders::{FailedOrder, failed_orders};
use super::shortest_prefix::{End, InFlight, Suspect};
use crate::brute_force;
use crate::check::Budget;
use crate::check::part_checker::PartChecker;
use crate::model::Model;
use crate::operation::Operation;
use crate::part::selected_operations::{Role, Selection};
use crate::search::Found;

/// An explanation also shows where its answers come from, as long as it stays within this many operations.
const SUPPORTED_MAX: usize = 6;

/// The budget for each of the many searches.
const SEARCH_STEPS: u64 = 2_000_000;

/// The budget for the brute-force check. It is enough for ten concurrent operations, or for hundreds in a
/// row.
const BRUTE_FORCE_STEPS: u64 = 50_000_000;

/// Explains the prefix up to `end`, which cannot be ordered.
pub(super) fn reduce<M: Model>(
    suspect: &Suspect<M>,
    prefix_end: u64,
    end: End,
    checker: &mut PartChecker<M::State>,
    budget: Budget,
) -> Explanation {
    let selection = suspect.called_until(end.time);
    let last = end.operation as usize;
    let Selection { history, indices, .. } = selection;
    let mut roles = vec![Role::Absent; history.len()];
    for index in indices {
        roles[*index as usize] = suspect.role(*index, end, InFlight::AsRecorded);
    }
    let is_certain = |index: &usize| roles[*index] == Role::Recorded && history[*index].outcome.is_certain();
    let other_certain = indices
        .iter()
        .map(|index| *index as usize)
        .filter(|index| *index != last && is_certain(index))
        .collect();
    // All searches together get half the budget.
    let steps_end = checker.steps.saturating_add(budget.steps / 2);
    let mut reduction = Reduction {
        steps_per_search: SEARCH_STEPS.min(budget.steps),
        steps_end,
        selection,
        checker,
        roles: roles.clone(),
    };
    let mut contradicting = reduction.find_contradicting(other_certain, history[last].call);
    let tally = Tally::new(&reduction.selection, &roles, last);
    // If many operations are left, prefer a shortage. The search may have run out of budget, or kept more
    // operations than necessary.
    if SUPPORTED_MAX <= contradicting.len()
        && let Some(shortage) = tally.as_ref().and_then(|tally| tally.shortage(history))
    {
        reduction.set_roles(&contradicting, Role::Optional);
        contradicting = shortage.blocking;
        reduction.set_roles(&contradicting, Role::Recorded);
    }
    let mut origin = reduction.support(&[last], &contradicting, Role::Optional);
    if let Some(checkpoint) = suspect.checkpoint.map(|index| index as usize)
        && origin.is_empty()
        && !contradicting.contains(&checkpoint)
    {
        // The answer may come from an operation that the online checker has forgotten.
        contradicting.insert(0, checkpoint);
    }
    let mut operations = union_by_call(history, &contradicting, &[last]);
    let mut origin_of_others = reduction.support(&contradicting, &[last], Role::Absent);
    // Also show where the answers come from, as far as there is room.
    for support in [&mut origin, &mut origin_of_others] {
        let with_support = union_by_call(history, &operations, support);
        if with_support.len() <= SUPPORTED_MAX {
            operations = with_support;
        } else {
            support.clear();
        }
    }
    // If there are still too many to show, explain the violation by counting.
    let shortage = match tally {
        Some(tally) if SUPPORTED_MAX < operations.len() => tally.shortage_of_certain(history),
        _ => None,
    };
    let mut counted = Vec::new();
    if let Some(shortage) = &shortage {
        operations = union_by_call(history, &shortage.latest(), &[last]);
        counted = contradicting.clone();
    }
    assert_no_order(&reduction.selection, &operations);
    let orders = reduction.failed_orders(&roles, last);
    Explanation { prefix_end, last, operations, counted, orders, contradicting, origin, shortage }
}

/// Joins two lists of operations without duplicates, sorted by call and then by index.
fn union_by_call<C, A>(history: &[Operation<C, A>], first: &[usize], second: &[usize]) -> Vec<usize> {
    let mut all = [first, second].concat();
    all.sort_unstable();
    all.sort_by_cached_key(|index| history[*index].call);
    all.dedup();
    all
}

/// Verifies by brute force that these operations cannot be ordered on their own.
fn assert_no_order<M: Model>(selection: &Selection<M>, operations: &[usize]) {
    let Selection { model, history, start, .. } = *selection;
    let alone: Vec<_> = operations.iter().map(|index| history[*index].clone()).collect();
    let has_order = brute_force::has_order_from(model, &alone, start, BRUTE_FORCE_STEPS);
    assert_ne!(
        has_order,
        Some(true),
        "brute force finds an order, so a method of the model is wrong: {alone:?}"
    );
}

/// The ways to prove that there is no valid order, from the cheapest to the most thorough.
#[derive(Clone, Copy)]
enum Proof {
    WithoutSearch,
    SinceFirstCheckpoint,
    Search,
}

struct Reduction<'a, M: Model> {
    selection: Selection<'a, M>,
    checker: &'a mut PartChecker<M::State>,
    /// The current role of each operation in the history.
    roles: Vec<Role>,
    steps_per_search: u64,
    /// No further search starts once [`PartChecker::steps`] reaches this value.
    steps_end: u64,
}

impl<M: Model> Reduction<'_, M> {
    fn is_out_of_budget(&self) -> bool {
        self.steps_end <= self.checker.steps
    }

    /// Whether a search finds an order with the current roles.
    fn has_order(&mut self) -> bool {
        if self.is_out_of_budget() {
            return false;
        }
        let role = |index: u32| self.roles[index as usize];
        self.checker.decide(&self.selection, &role, self.steps_per_search) == Found::Order
    }

    /// Finds orders that almost work when the operations have these roles.
    fn failed_orders(mut self, roles: &[Role], last: usize) -> Vec<FailedOrder> {
        self.roles.copy_from_slice(roles);
        self.roles[last] = Role::Open;
        if !self.has_order() {
            return Vec::new();
        }
        let order: Vec<usize> = self.checker.order().map(|index| index as usize).collect();
        failed_orders(&self.selection, roles, &order, last)
    }

    /// Whether this kind of proof shows that there is no order with the current roles.
    fn has_no_order(&mut self, proof: Proof) -> bool {
        if self.is_out_of_budget() {
            return false;
        }
        let selection = &self.selection;
        let role = |index: u32| self.roles[index as usize];
        let is_checkpoint = |index: &&u32| {
            role(**index) == Role::Recorded
                && selection.history[**index as usize].is_checkpoint(selection.model)
        };
        match proof {
            Proof::WithoutSearch => self.checker.decide(selection, &role, 0) == Found::NoOrder,
            Proof::SinceFirstCheckpoint => {
                let Some(checkpoint) = selection.indices.iter().find(is_checkpoint) else { return false };
                self.checker.has_no_order_since(selection, &role, *checkpoint, self.steps_per_search)
            }
            Proof::Search => self.checker.decide(selection, &role, self.steps_per_search) == Found::NoOrder,
        }
    }

    /// Makes as many operations optional as it can without losing the violation. Returns the others, sorted
    /// by call.
    fn find_contradicting(&mut self, mut operations: Vec<usize>, last_call: u64) -> Vec<usize> {
        for proof in [Proof::WithoutSearch, Proof::SinceFirstCheckpoint, Proof::Search] {
            // First try to do without the operations that are concurrent with the last one, because a
            // contradiction with those that had ended is the easiest to understand.
            let (ended, concurrent): (Vec<usize>, Vec<usize>) =
                operations.iter().partition(|index| self.selection.history[**index].end < last_call);
            if !concurrent.is_empty() && self.try_make_optional(&concurrent, proof) {
                operations = ended;
            }
            if let Some(dropped) = self.drop_earliest(&operations, proof) {
                operations.drain(..dropped);
                operations = self.drop_chunks(operations, proof);
            }
        }
        operations
    }

    /// Tries to keep only the last 1, 2, 4 and so on of the operations, since the reason is usually among the last
    /// ones, and fewer of them make the proof easier. Returns how many it made optional, or `None` if the proof
    /// fails even with all of them.
    fn drop_earliest(&mut self, operations: &[usize], proof: Proof) -> Option<usize> {
        let mut kept = 1;
        while let Some(dropped) = operations.len().checked_sub(kept) {
            if self.try_make_optional(&operations[..dropped], proof) {
                return Some(dropped);
            }
            kept *= 2;
        }
        self.has_no_order(proof).then_some(0)
    }

    /// As in delta debugging, tries to make ever smaller chunks optional. Returns the remaining operations.
    fn drop_chunks(&mut self, mut operations: Vec<usize>, proof: Proof) -> Vec<usize> {
        let mut size = operations.len();
        while 0 < size {
            let mut needed = Vec::new();
            for chunk in operations.chunks(size) {
                if !self.try_make_optional(chunk, proof) {
                    needed.extend_from_slice(chunk);
                }
            }
            operations = needed;
            size /= 2;
        }
        operations
    }

    /// Makes operations optional if the violation remains without them. Returns whether it did.
    fn try_make_optional(&mut self, operations: &[usize], proof: Proof) -> bool {
        self.set_roles(operations, Role::Optional);
        let has_no_order = self.has_no_order(proof);
        if !has_no_order {
            self.set_roles(operations, Role::Recorded);
        }
        has_no_order
    }

    /// Finds the operations that explain the answers of the `certain` ones, such as the write of a value that
    /// was read. During the search, `others` have `role_of_others`. The result is empty if there is no valid
    /// order, or if it would be too long.
    fn support(&mut self, certain: &[usize], others: &[usize], role_of_others: Role) -> Vec<usize> {
        let original_roles = self.roles.clone();
        self.set_roles(others, role_of_others);
        let mut support = Vec::new();
        if certain.len() < SUPPORTED_MAX && self.has_order() {
            support.extend(
                self.checker.order().map(|index| index as usize).filter(|index| !certain.contains(index)),
            );
            self.roles.fill(Role::Absent);
            self.set_roles(certain, Role::Recorded);
            support = self.necessary_support(support);
        }
        self.roles = original_roles;
        support
    }

    /// Finds the operations in `rest` without which there is no valid order. It finds them one at a time by
    /// bisection, so that it can stop early if there are too many to show.
    fn necessary_support(&mut self, mut rest: Vec<usize>) -> Vec<usize> {
        let mut necessary = Vec::new();
        while necessary.len() < SUPPORTED_MAX {
            // Find the longest prefix of `rest` that can be left out. The operation after it is necessary.
            let lengths: Vec<usize> = (1..=rest.len()).collect();
            let unneeded = lengths.partition_point(|length| {
                self.leave_out_first(&rest, *length);
                self.has_order()
            });
            self.leave_out_first(&rest, unneeded);
            let Some(next) = rest.get(unneeded) else { return necessary };
            necessary.push(*next);
            rest.drain(..=unneeded);
        }
        Vec::new()
    }

    fn leave_out_first(&mut self, optional: &[usize], count: usize) {
        self.set_roles(&optional[..count], Role::Absent);
        self.set_roles(&optional[count..], Role::Optional);
    }

    fn set_roles(&mut self, indices: &[usize], role: Role) {
        for index in indices {
            self.roles[*index] = role;
        }
    }
}
