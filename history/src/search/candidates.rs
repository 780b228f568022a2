//! Chooses the operations that the search tries next, and their order.

use super::Search;
use crate::model::Model;
use crate::operation::Operation;
use crate::part::Part;
use crate::part::compact_operation::{Item, NumberedEffect, StateNumber};
use crate::part::selected_operations::Selection;
use std::cell::LazyCell;
use std::cmp::Reverse;

impl Search {
    /// Removes each optional write from `candidates[start..]`, unless an item that can come next depends on
    /// its value. Only another write could follow such a write, so any order is just as valid without it.
    pub(super) fn drop_useless_writes<S>(&mut self, part: &Part<S>, start: usize) {
        let concurrent = self.concurrent.iter().map(|item| part.items[*item as usize].effect);
        // With many values, most of the concurrent items are optional writes themselves.
        let readers = LazyCell::new(|| {
            Vec::from_iter(concurrent.filter(|effect| !matches!(effect, NumberedEffect::Write(_))))
        });
        let is_useless = |candidate: &mut u32| match part.items[*candidate as usize] {
            Item { effect: NumberedEffect::Write(to), is_required: false, .. } => {
                !readers.iter().any(|reader| reader.may_depend_on(to))
            }
            _ => false,
        };
        self.candidates.extract_if(start.., is_useless).for_each(drop);
    }

    /// Prunes `candidates[start..]`, and sorts the remaining ones so that the most promising is last, where
    /// it is tried first.
    pub(super) fn choose<M: Model>(
        &mut self,
        selection: &Selection<M>,
        part: &Part<M::State>,
        start: usize,
        steps_max: u64,
    ) {
        if self.candidates.len() - start <= 1 {
            return;
        }
        let items = &part.items;
        let mut candidates = self.candidates.split_off(start);
        if part.has_general_effects && part.positions.is_empty() {
            let independent = self.independent(selection, part);
            candidates.retain(|candidate| independent.binary_search(candidate).is_err());
        }
        let is_unread = |candidate: &u32| match items[*candidate as usize] {
            Item { effect: NumberedEffect::Write(to), call, .. } => {
                call <= self.first_optional_end && self.look_ahead.is_unread(to)
            }
            _ => false,
        };
        // A write that nobody reads goes first, so drop the other writes, unless they leave the state as it is.
        if let Some(unread) = candidates.iter().copied().find(is_unread) {
            candidates.retain(|candidate| match items[*candidate as usize].effect {
                NumberedEffect::Write(to) => to == self.state || *candidate == unread,
                _ => true,
            });
        }
        let urgent_need = self.urgent.and_then(|item| items[item as usize].effect.need());
        sort_best_last(&mut candidates, items, urgent_need);
        // Keep a candidate unless a better one is interchangeable with it.
        for (position, candidate) in candidates.iter().enumerate() {
            // Comparing all pairs of thousands of candidates takes far more than the budget. Keeping one is always safe.
            let is_over_budget = steps_max < self.steps;
            // The other one must not be called so late that it would rule out an optional item that can be next.
            let latest_call = self.first_optional_end.max(items[*candidate as usize].call);
            let is_interchangeable = |other: &u32| {
                self.steps += 1;
                items[*other as usize].call <= latest_call
                    && are_interchangeable(selection.history, part, *candidate, *other)
            };
            if is_over_budget || !candidates[position + 1..].iter().any(is_interchangeable) {
                self.candidates.push(*candidate);
            }
        }
    }

    /// The concurrent items that can wait until the urgent one has taken effect, in ascending order.
    ///
    /// An item cannot wait if it ends no later than the urgent one, or does not commute with one that cannot wait. In any
    /// order, the others can be moved after the urgent item without changing any answer.
    fn independent<M: Model>(&mut self, selection: &Selection<M>, part: &Part<M::State>) -> &[u32] {
        let items = &part.items;
        let Some(urgent) = self.urgent else { return &[] };
        let command = |item: u32| selection.view(&items[item as usize]).command;
        let ends_first = |item: &mut u32| items[*item as usize].end <= items[urgent as usize].end;
        let mut dependent: Vec<u32> = self.concurrent.extract_if(.., ends_first).collect();
        while let Some(item) = dependent.pop() {
            self.steps += self.concurrent.len() as u64;
            let depends = |other: &mut u32| {
                let are_disjoint =
                    part.fields.as_ref().is_some_and(|fields| fields.are_disjoint(item, *other));
                !are_disjoint && !selection.model.commute(command(item), command(*other))
            };
            dependent.extend(self.concurrent.extract_if(.., depends));
        }
        &self.concurrent
    }
}

fn sort_best_last(candidates: &mut [u32], items: &[Item], need: Option<StateNumber>) {
    candidates.sort_unstable_by_key(|candidate| {
        let item = &items[*candidate as usize];
        let is_needed = need.is_some() && item.effect.result() == need;
        // A replacement is possible now and perhaps never again. A write is possible at any time.
        let is_replacement = matches!(item.effect, NumberedEffect::Replace(..));
        let is_for_later = !item.is_required && !is_needed;
        // Among interchangeable items, only the best is tried, so a required item must rank above an optional
        // one.
        Reverse((is_for_later, !is_replacement, !is_needed, !item.is_required, item.end, *candidate))
    });
}

/// Whether two operations have the same effect and can change places in every order in which both could be next.
fn are_interchangeable<C: Eq, A: Eq, S>(
    history: &[Operation<C, A>],
    part: &Part<S>,
    left: u32,
    right: u32,
) -> bool {
    let left = left as usize;
    let right = right as usize;
    let left_item = &part.items[left];
    let right_item = &part.items[right];
    let are_alike = left_item.effect == right_item.effect
        && left_item.is_answered == right_item.is_answered
        && part.positions.get(left) == part.positions.get(right);
    if !are_alike {
        return false;
    }
    // An optional operation whose time is limited cannot always take the place of a required one.
    let optional_end = if left_item.is_required { right_item.end } else { left_item.end };
    if left_item.is_required != right_item.is_required && optional_end != u64::MAX {
        return false;
    }
    // These effects say all there is to know. For others, compare the operations themselves.
    if matches!(left_item.effect, NumberedEffect::Write(_) | NumberedEffect::Replace(..)) {
        return true;
    }
    let left_operation = &history[left_item.operation as usize];
    let right_operation = &history[right_item.operation as usize];
    left_operation.command == right_operation.command && left_operation.outcome == right_operation.outcome
}

#[cfg(test)]
mod tests {
    use crate::{Budget, Model, Operation, Outcome, check};
    use std::cell::Cell;

    thread_local!(static COMPARISONS: Cell<u64> = const { Cell::new(0) });

    /// A command that counts how often it is compared.
    #[derive(Clone, Debug, Eq)]
    struct Add(u64);

    impl PartialEq for Add {
        fn eq(&self, other: &Self) -> bool {
            COMPARISONS.set(COMPARISONS.get() + 1);
            self.0 == other.0
        }
    }

    struct Sum;

    impl Model for Sum {
        type State = u64;
        type Command = Add;
        type Answer = ();

        fn initial(&self) -> u64 {
            0
        }

        fn step(&self, sum: &u64, command: &Add) -> ((), Option<u64>) {
            ((), Some(sum + command.0))
        }
    }

    #[test]
    fn comparing_thousands_of_candidates_stays_within_the_budget() {
        let add = |process| Operation {
            process,
            command: Add(process),
            outcome: Outcome::Ok(()),
            call: 0,
            end: 1,
            position: None,
        };
        let history: Vec<_> = (0..2_000).map(add).collect();
        check(&Sum, &history, Budget { steps: 20_000 }).unwrap();
        assert!(COMPARISONS.get() < 40_000, "{} comparisons", COMPARISONS.get());
    }
}
