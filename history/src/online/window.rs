//! The recent operations of one part, with an order that explains their answers.
//!
//! Forgetting old operations freezes their order, although a later answer might need a different one. So the
//! two verdicts rest on different searches. An order that continues the frozen one proves that the history is
//! linearizable. A violation is only reported if the operations since the checkpoint cannot be ordered,
//! whatever happened before it. See [`Selection::role_since`].

use super::state_series::StateSeries;
use crate::check::Budget;
use crate::check::part_checker::PartChecker;
use crate::explanation::Suspect;
use crate::model::Model;
use crate::operation::{Operation, Outcome};
use crate::part::selected_operations::{Role, Selection};
use crate::search::Found;
use std::borrow::Cow;

/// A search first reorders this many operations at the end of the order, and then this many times more in
/// each further try.
const REORDER_FACTOR: usize = 4;

/// The recent operations of one part. All numbers are indices in `operations`.
///
/// - `order` respects real time and positions, and explains the answers of its operations.
/// - An operation that is in neither `order` nor `pending` has no effect, or took effect before `start`.
#[derive(Debug)]
pub(super) struct Window<M: Model> {
    pub(super) status: Status,
    /// The operations in memory, sorted by call.
    operations: Vec<Operation<M::Command, M::Answer>>,
    /// The operations that have not ended, sorted by call.
    open: Vec<OpenCall>,
    /// The moment after the forgotten operations.
    start: Moment,
    /// The operation that came directly after the forgotten ones, or `None` if nothing was forgotten.
    checkpoint: Option<u32>,
    /// Operations that have taken effect.
    order: Vec<Placed>,
    /// The state at the start, and after each operation of the order.
    states: StateSeries<M::State>,
    /// The operations that may or must take effect after those in `order`.
    pending: Vec<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Status {
    /// The order contains all operations that certainly took effect.
    Ordered,
    /// Some of those operations are missing from the order, so a search is needed.
    Unchecked,
    /// The part is no longer checked, and keeps no operations.
    Abandoned,
}

/// An operation that has not ended.
#[derive(Debug)]
struct OpenCall {
    /// The number among all calls of the checker, which stays the same when operations are forgotten.
    number: u64,
    index: u32,
}

/// An operation in the order.
#[derive(Debug)]
struct Placed {
    index: u32,
    after: Moment,
}

/// A place in the order.
#[derive(Clone, Copy, Debug)]
struct Moment {
    /// The latest call among the operations before this moment.
    last_call: u64,
    /// The highest [position](Operation::position) among the operations before this moment.
    position: Option<u64>,
}

impl<M: Model> Window<M> {
    pub(super) fn new(model: &M) -> Self {
        Self {
            status: Status::Ordered,
            operations: Vec::new(),
            open: Vec::new(),
            start: Moment { last_call: 0, position: None },
            checkpoint: None,
            order: Vec::new(),
            states: StateSeries::new(model.initial()),
            pending: Vec::new(),
        }
    }

    /// Removes all operations. Open ones can still end.
    pub(super) fn reset(&mut self, model: &M, status: Status) {
        *self = Self { status, open: std::mem::take(&mut self.open), ..Self::new(model) };
    }

    pub(super) fn len(&self) -> usize {
        self.operations.len()
    }

    pub(super) fn has_open_operations(&self) -> bool {
        !self.open.is_empty()
    }

    pub(super) fn call(&mut self, number: u64, operation: Operation<M::Command, M::Answer>) {
        let index = self.operations.len() as u32;
        self.open.push(OpenCall { number, index });
        if self.status != Status::Abandoned {
            self.operations.push(operation);
            self.pending.push(index);
        }
    }

    /// Ends an operation, and adds it to the order if that is possible without a search.
    pub(super) fn end(
        &mut self,
        model: &M,
        number: u64,
        outcome: Outcome<M::Answer>,
        time: u64,
        position: Option<u64>,
    ) {
        let place_in_open = self.open.binary_search_by_key(&number, |open| open.number);
        let place_in_open = place_in_open.expect("an operation ends in the checker in which it was called");
        let index = self.open.remove(place_in_open).index;
        if self.status == Status::Abandoned {
            return;
        }
        let is_certain = outcome.is_certain();
        let operation = &mut self.operations[index as usize];
        operation.outcome = outcome;
        operation.end = time;
        operation.position = if is_certain { position } else { None };
        if operation.position.is_some() {
            // Operations with a higher position must come after this one.
            let first_higher = self.order.partition_point(|placed| placed.after.position <= position);
            self.take_back(model, first_higher);
        }
        let Some(place_in_pending) = self.pending.iter().rposition(|other| *other == index) else {
            // The operation is in the order already, because another answer needed it while it was open. It stays
            // there only if it has no position and its outcome fits.
            let place =
                self.order.iter().rposition(|placed| placed.index == index).expect("it is not pending");
            if position.is_some() || self.try_step(model, place, &self.state(model, place), index).is_none() {
                self.take_back(model, place);
            }
            return;
        };
        if !self.matters(model, index) {
            self.pending.remove(place_in_pending);
        } else if is_certain {
            if self.status == Status::Ordered && self.try_append(model, index) {
                self.pending.remove(place_in_pending);
            } else {
                self.status = Status::Unchecked;
            }
        }
    }

    /// Searches for a valid order. It keeps a prefix of the current order, and reorders more and more
    /// operations after it.
    pub(super) fn decide(&mut self, model: &M, checker: &mut PartChecker<M::State>, budget: Budget) -> Found {
        let mut prefixes = self.prefix_lengths();
        for attempt in 0.. {
            let mut refuted = 0;
            for (number, prefix) in prefixes.iter().enumerate() {
                let steps = |operations| budget.attempt(attempt, operations);
                match self.reorder(model, *prefix, checker, steps) {
                    Found::Order => return Found::Order,
                    Found::NoOrder => refuted = number + 1,
                    Found::Undecided => {}
                }
            }
            // If no order continues a prefix, none continues a longer one either.
            prefixes.drain(..refuted);
            let had_full_budget = budget.attempt(attempt, self.len()) == budget.steps;
            if prefixes.is_empty() || had_full_budget {
                break;
            }
        }
        let is_violated = match self.checkpoint {
            None => prefixes.is_empty(),
            // The forgotten operations might have had another order, so search again without relying on theirs.
            Some(_) => {
                let indices = self.indices();
                let Suspect { selection, checkpoint } = self.suspect(model, &indices);
                checker.decide(&selection, &|index| selection.role_since(checkpoint, index), budget.steps)
                    == Found::NoOrder
            }
        };
        if is_violated { Found::NoOrder } else { Found::Undecided }
    }

    /// The lengths of the prefixes of the order that `decide` tries to keep, from the longest down to 0.
    fn prefix_lengths(&self) -> Vec<usize> {
        let mut lengths = Vec::new();
        let mut reordered = REORDER_FACTOR;
        while reordered < self.order.len() {
            lengths.push(self.order.len() - reordered);
            reordered *= REORDER_FACTOR;
        }
        lengths.push(0);
        lengths
    }

    /// Searches for an order that starts with the first `prefix` operations of the present one, and adopts it.
    fn reorder(
        &mut self,
        model: &M,
        prefix: usize,
        checker: &mut PartChecker<M::State>,
        steps: impl Fn(usize) -> u64,
    ) -> Found {
        let mut indices: Vec<u32> = self.order[prefix..].iter().map(|placed| placed.index).collect();
        indices.extend(&self.pending);
        indices.sort_unstable();
        let start = self.moment(prefix);
        if start.position.is_some() && indices.iter().any(|index| self.is_too_late(start, *index)) {
            return Found::NoOrder;
        }
        let state = self.state(model, prefix);
        let selection = Selection { model, history: &self.operations, indices: &indices, start: &*state };
        let found = checker.decide(&selection, &|_| Role::Recorded, steps(indices.len()));
        if found == Found::Order {
            self.states.truncate(prefix, replay(model, &self.operations, &self.order));
            self.order.truncate(prefix);
            let mut used_optional = Vec::new();
            for index in checker.order() {
                assert!(self.try_append(model, index), "the order that the search found gives all answers");
                if self.is_optional(index) {
                    used_optional.push(index);
                }
            }
            // Only the optional operations that the new order doesn't use remain pending.
            used_optional.sort_unstable();
            indices.retain(|index| self.is_optional(*index) && used_optional.binary_search(index).is_err());
            self.pending = indices;
            self.status = Status::Ordered;
        }
        found
    }

    /// Forgets the operations before the latest checkpoint that leaves at least `keep` in the order.
    pub(super) fn forget(&mut self, model: &M, keep: usize) {
        let first_open = self.open.first().and_then(|open| self.operations.get(open.index as usize));
        let is_usable_checkpoint = |placed: &Placed| {
            let operation = &self.operations[placed.index as usize];
            operation.is_checkpoint(model) && first_open.is_none_or(|open| operation.end < open.call)
        };
        let old = &self.order[..self.order.len().saturating_sub(keep)];
        let Some(place) = old.iter().rposition(is_usable_checkpoint) else { return };
        if place == 0 {
            return;
        }
        self.start = self.moment(place);
        self.states.forget_before(place, replay(model, &self.operations, &self.order));
        self.order.drain(..place);
        let checkpoint_call = self.operations[self.order[0].index as usize].call;
        // Keep the operations that could take effect after the checkpoint in some order.
        let is_kept = |index: u32| {
            checkpoint_call <= self.operations[index as usize].end
                || (self.is_optional(index) && self.matters(model, index))
        };
        let kept: Vec<u32> = (0..self.len() as u32).filter(|index| is_kept(*index)).collect();
        // This updates an index, and returns whether its operation is kept.
        let renumber = |index: &mut u32| {
            let Ok(new) = kept.binary_search(index) else { return false };
            *index = new as u32;
            true
        };
        self.order.retain_mut(|placed| renumber(&mut placed.index));
        self.open.retain_mut(|open| renumber(&mut open.index));
        self.pending.retain_mut(renumber);
        self.checkpoint = Some(self.order[0].index);
        self.operations = kept.iter().map(|index| self.operations[*index as usize].clone()).collect();
        self.order.shrink_to_fit();
        self.pending.shrink_to_fit();
    }

    /// See [`OnlineChecker::could_have_answered`](super::OnlineChecker::could_have_answered).
    pub(super) fn could_have_answered(
        &self,
        model: &M,
        read: &M::Command,
        answer: &M::Answer,
        checker: &mut PartChecker<M::State>,
        budget: Budget,
    ) -> bool {
        let fits = |state: &M::State| {
            let (given, _) = model.step(state, read);
            model.fits(answer, &given)
        };
        let has_forgotten_operations = self.status == Status::Abandoned || self.checkpoint.is_some();
        if has_forgotten_operations || self.states.any(replay(model, &self.operations, &self.order), fits) {
            return true;
        }
        // Another order may pass through other states. Search for one with a read that was in flight the whole
        // time, and so can take effect at any moment.
        let mut history = vec![Operation {
            process: 0,
            command: read.clone(),
            outcome: Outcome::Ok(answer.clone()),
            call: 0,
            end: u64::MAX - 1,
            position: None,
        }];
        history.extend_from_slice(&self.operations);
        let indices: Vec<u32> = (0..history.len() as u32).collect();
        let selection = Selection { model, history: &history, indices: &indices, start: self.states.first() };
        let second_attempt = 1;
        let steps = budget.attempt(second_attempt, history.len());
        checker.decide(&selection, &|_| Role::Recorded, steps) != Found::NoOrder
    }

    /// The indices of all operations.
    pub(super) fn indices(&self) -> Vec<u32> {
        (0..self.len() as u32).collect()
    }

    pub(super) fn suspect<'a>(&'a self, model: &'a M, indices: &'a [u32]) -> Suspect<'a, M> {
        let selection = Selection { model, history: &self.operations, indices, start: self.states.first() };
        Suspect { selection, checkpoint: self.checkpoint }
    }

    /// The moment after this many operations of the order.
    fn moment(&self, place: usize) -> Moment {
        place.checked_sub(1).map_or(self.start, |last| self.order[last].after)
    }

    /// The state after this many operations of the order.
    fn state(&self, model: &M, place: usize) -> Cow<'_, M::State> {
        self.states.at(place, replay(model, &self.operations, &self.order))
    }

    /// Returns the moment and the state after an operation, or `None` if it cannot take effect at `place` in
    /// this `state`.
    fn try_step(&self, model: &M, place: usize, state: &M::State, index: u32) -> Option<(Moment, M::State)> {
        let Operation { command, outcome, call, position, .. } = &self.operations[index as usize];
        let before = self.moment(place);
        let (given, next) = model.step(state, command);
        let fits =
            *outcome != Outcome::Failed && outcome.answer().is_none_or(|seen| model.fits(seen, &given));
        if !fits || self.is_too_late(before, index) {
            return None;
        }
        let moment =
            Moment { last_call: before.last_call.max(*call), position: before.position.max(*position) };
        Some((moment, next.unwrap_or_else(|| state.clone())))
    }

    /// Whether the time or the position of an operation puts it before this moment.
    fn is_too_late(&self, moment: Moment, index: u32) -> bool {
        let Operation { outcome, end, position, .. } = &self.operations[index as usize];
        let has_ended_before = *end < moment.last_call;
        let has_lower_position = position.is_some() && *position < moment.position;
        outcome.is_certain() && (has_ended_before || has_lower_position)
    }

    /// Adds an operation to the end of the order. Returns false if it does not fit there.
    fn try_append(&mut self, model: &M, index: u32) -> bool {
        let Some((after, state)) = self.try_step(model, self.order.len(), self.states.last(), index) else {
            return false;
        };
        self.order.push(Placed { index, after });
        self.states.push(state);
        true
    }

    /// Cuts the order off at `place`, and makes the removed operations pending again.
    fn take_back(&mut self, model: &M, place: usize) {
        if place < self.order.len() {
            self.states.truncate(place, replay(model, &self.operations, &self.order));
            self.pending.extend(self.order.drain(place..).map(|placed| placed.index));
            self.status = Status::Unchecked;
        }
    }

    fn is_optional(&self, index: u32) -> bool {
        self.operations[index as usize].outcome == Outcome::Unknown
    }

    /// Whether an operation that has ended can change the state or restrict the order.
    fn matters(&self, model: &M, index: u32) -> bool {
        let Operation { command, outcome, .. } = &self.operations[index as usize];
        outcome.is_certain() || (self.is_optional(index) && !model.effect(command, None).is_read())
    }
}

/// Returns the `step` function with which a [`StateSeries`] recomputes the states along `order`.
fn replay<M: Model>(
    model: &M,
    operations: &[Operation<M::Command, M::Answer>],
    order: &[Placed],
) -> impl Fn(&M::State, usize) -> Option<M::State> {
    move |state, place| {
        let (_, next) = model.step(state, &operations[order[place].index as usize].command);
        next
    }
}
