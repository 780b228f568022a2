//! Reduces a prefix without an order to the few operations that contradict each other.
//!
//! Operations are not removed, but made optional. A history without the write of a value that was read has no order either,
//! but for a reason that the recorded one does not have.

use super::Explanation;
use super::counting::Tally;
use super::failed_orders::{FailedOrder, failed_orders};
use super::shortest_prefix::{End, Suspect, UnderWay};
use crate::brute_force;
use crate::check::Budget;
use crate::check::part_checker::PartChecker;
use crate::model::Model;
use crate::part::selected_operations::{Role, Selection};
use crate::search::Found;

/// The most operations of an explanation that also shows where their answers come from.
const SUPPORTED_MAX: usize = 6;

/// The steps of each of the many searches.
const SEARCH_STEPS: u64 = 2_000_000;

/// The steps of the check by brute force. They suffice for ten concurrent operations, and for hundreds in a row.
const BRUTE_FORCE_STEPS: u64 = 50_000_000;

/// Explains the prefix up to `end`, which has no order.
pub(super) fn reduce<M: Model>(
    suspect: &Suspect<M>,
    prefix_end: u64,
    end: End,
    checker: &mut PartChecker<M::State>,
    budget: Budget,
) -> Explanation {
    let (selection, last) = (suspect.called_until(end.0), end.1 as usize);
    let Selection { history, indices, .. } = selection;
    let mut roles = vec![Role::Absent; history.len()];
    for index in indices {
        roles[*index as usize] = suspect.role(*index, end, UnderWay::AsRecorded);
    }
    let is_certain = |index: &usize| roles[*index] == Role::Recorded && history[*index].outcome.is_certain();
    let others = indices
        .iter()
        .map(|index| *index as usize)
        .filter(|index| *index != last && is_certain(index))
        .collect();
    let steps_end = checker.steps.saturating_add(budget.steps / 2);
    let mut reduction = Reduction {
        steps: SEARCH_STEPS.min(budget.steps),
        steps_end,
        selection,
        checker,
        roles: roles.clone(),
    };
    let mut contradicting = reduction.contradicting(others, history[last].call);
    let tally = Tally::new(&reduction.selection, &roles, last);
    // The search may have used up its budget, or kept other operations than the fewest.
    if SUPPORTED_MAX <= contradicting.len()
        && let Some(shortage) = tally.as_ref().and_then(|tally| tally.shortage(history))
    {
        reduction.set(&contradicting, Role::Optional);
        contradicting = shortage.blocking;
        reduction.set(&contradicting, Role::Recorded);
    }
    let mut origin = reduction.support(&[last], &contradicting, Role::Optional);
    if let Some(checkpoint) = suspect.checkpoint.map(|index| index as usize)
        && origin.is_empty()
        && !contradicting.contains(&checkpoint)
    {
        // The answer may come from an operation that is forgotten.
        contradicting.insert(0, checkpoint);
    }
    let with = |first: &[usize], second: &[usize]| {
        let mut all = [first, second].concat();
        all.sort_unstable();
        all.sort_by_cached_key(|index| history[*index].call);
        all.dedup();
        all
    };
    let mut operations = with(&contradicting, &[last]);
    for support in [&mut origin, &mut reduction.support(&contradicting, &[last], Role::Absent)] {
        match with(&operations, support) {
            more if more.len() <= SUPPORTED_MAX => operations = more,
            _ => support.clear(),
        }
    }
    let shortage = tally
        .filter(|_| SUPPORTED_MAX < operations.len())
        .and_then(|tally| tally.shortage_of_certain(history));
    let mut counted = Vec::new();
    if let Some(shortage) = &shortage {
        (operations, counted) = (with(&shortage.latest(), &[last]), contradicting.clone());
    }
    assert_no_order(&reduction.selection, &operations);
    let orders = reduction.failed_orders(&roles, last);
    Explanation { prefix_end, last, operations, counted, orders, contradicting, origin, shortage }
}

/// Checks by brute force that these operations alone have no order.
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

/// A way to show that there is no order, from the cheapest to the most thorough.
#[derive(Clone, Copy)]
enum Proof {
    WithoutSearch,
    SinceFirstCheckpoint,
    Search,
}

struct Reduction<'a, M: Model> {
    selection: Selection<'a, M>,
    checker: &'a mut PartChecker<M::State>,
    /// For each operation of the history what it counts for.
    roles: Vec<Role>,
    /// The steps of each search.
    steps: u64,
    /// The value of [`PartChecker::steps`] from which on no search starts.
    steps_end: u64,
}

impl<M: Model> Reduction<'_, M> {
    fn has_order(&mut self) -> bool {
        self.checker.steps < self.steps_end
            && self.checker.decide(&self.selection, &|index| self.roles[index as usize], self.steps)
                == Found::Order
    }

    /// Orders that fail if the operations have these roles.
    fn failed_orders(mut self, roles: &[Role], last: usize) -> Vec<FailedOrder> {
        self.roles.copy_from_slice(roles);
        self.roles[last] = Role::Open;
        if !self.has_order() {
            return Vec::new();
        }
        let order: Vec<usize> = self.checker.order().map(|index| index as usize).collect();
        failed_orders(&self.selection, roles, &order, last)
    }

    fn has_no_order(&mut self, proof: Proof) -> bool {
        let (selection, role) = (&self.selection, |index: u32| self.roles[index as usize]);
        let is_checkpoint = |index: &&u32| {
            role(**index) == Role::Recorded
                && selection.history[**index as usize].is_checkpoint(selection.model)
        };
        match proof {
            _ if self.steps_end <= self.checker.steps => false,
            Proof::WithoutSearch => self.checker.decide(selection, &role, 0) == Found::NoOrder,
            Proof::SinceFirstCheckpoint => {
                (selection.indices.iter().find(is_checkpoint)).is_some_and(|checkpoint| {
                    self.checker.has_no_order_since(selection, &role, *checkpoint, self.steps)
                })
            }
            Proof::Search => self.checker.decide(selection, &role, self.steps) == Found::NoOrder,
        }
    }

    /// Makes as many of the operations optional as leave no order, and returns the others. They are sorted by call.
    fn contradicting(&mut self, mut operations: Vec<usize>, last_call: u64) -> Vec<usize> {
        for proof in [Proof::WithoutSearch, Proof::SinceFirstCheckpoint, Proof::Search] {
            // A contradiction with operations that had ended before is the easiest to understand.
            let (ended, concurrent): (Vec<usize>, Vec<usize>) =
                operations.iter().partition(|index| self.selection.history[**index].end < last_call);
            if !concurrent.is_empty() && self.make_optional(&concurrent, proof) {
                operations = ended;
            }
            // The reason is usually among the last operations, and fewer of them make the proof easier.
            let lengths = std::iter::successors(Some(1), |length| Some(2 * length));
            let starts = lengths.map_while(|length| operations.len().checked_sub(length));
            let Some(start) =
                starts.chain([0]).find(|start| self.make_optional(&operations[..*start], proof))
            else {
                continue;
            };
            operations.drain(..start);
            let mut size = operations.len();
            while 0 < size {
                let needed = operations.chunks(size).filter(|chunk| !self.make_optional(chunk, proof));
                operations = needed.flatten().copied().collect();
                size /= 2;
            }
        }
        operations
    }

    /// Makes operations optional if there is still no order then. Returns whether it did.
    fn make_optional(&mut self, operations: &[usize], proof: Proof) -> bool {
        self.set(operations, Role::Optional);
        let has_no_order = self.has_no_order(proof);
        if !has_no_order {
            self.set(operations, Role::Recorded);
        }
        has_no_order
    }

    /// The operations that the `certain` ones need to have an order, such as the write of a value that was read. `others` get
    /// another role meanwhile. Returns nothing if there is no order, or if too many are needed to show them.
    fn support(&mut self, certain: &[usize], others: &[usize], role_of_others: Role) -> Vec<usize> {
        let before = self.roles.clone();
        self.set(others, role_of_others);
        let mut support = Vec::new();
        if certain.len() < SUPPORTED_MAX && self.has_order() {
            support.extend(
                self.checker.order().map(|index| index as usize).filter(|index| !certain.contains(index)),
            );
            self.roles.fill(Role::Absent);
            self.set(certain, Role::Recorded);
            support = self.necessary_support(support);
        }
        self.roles = before;
        support
    }

    /// The operations of an order that it cannot do without. They are found one by one, by bisection, so that the work ends
    /// early if there are too many to show.
    fn necessary_support(&mut self, mut rest: Vec<usize>) -> Vec<usize> {
        let mut necessary = Vec::new();
        while necessary.len() < SUPPORTED_MAX {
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
        self.set(&optional[..count], Role::Absent);
        self.set(&optional[count..], Role::Optional);
    }

    fn set(&mut self, indices: &[usize], role: Role) {
        indices.iter().for_each(|index| self.roles[*index] = role);
    }
}
