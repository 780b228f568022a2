//! Searches for a valid order of the operations on one part.
//!
//! The search applies one operation at a time (Wing & Gong 1993), and backtracks when it runs out of operations to try.
//! It remembers the combinations of state and operations that led nowhere (Lowe 2017, "Testing for linearizability").
//! These rules reduce the number of combinations:
//!
//! - **A read takes effect as soon as its answer fits**, because moving it earlier can't affect other operations.
//! - **Among identical operations, only the one that ends first is tried**, because it could swap places with any of
//!   the others.
//! - **Among identical writes with an unknown outcome, only the first unused one is tried.** See [`spare_writes`].
//! - **The search doesn't leave a state that answers still need**, unless something can lead back to it in time. See
//!   [`LookAhead`].
//! - **A write with an unknown outcome is tried only where the next operation may depend on it.**
//! - **A write whose value is never read goes before other writes**, which then overwrite it unnoticed.
//! - **A field's value is forgotten after its last read**, along with the optional operations that write it.
//! - **An operation waits unless it can influence the one that ends first.** See [`Model::commute`].

mod candidates;
mod spare_writes;
mod look_ahead;
mod field_values;
mod visited;
mod used_items;
mod state_size;
mod fingerprint;

use crate::model::Model;
use crate::part::Part;
use crate::part::compact_operation::{Item, NumberedEffect, StateNumber};
use crate::part::selected_operations::Selection;
use field_values::FieldValues;
use fingerprint::{Numbered, scatter};
use look_ahead::LookAhead;
use std::iter::successors;
use std::num::NonZeroU32;
use used_items::UsedItems;
use visited::Visited;

/// The result of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[doc(hidden)]
pub enum Found {
    Order,
    NoOrder,
    /// The search reached one of its [`Limits`].
    Undecided,
}

/// The limits at which a search gives up.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    /// See [`Budget::steps`](crate::Budget::steps).
    pub(crate) steps: u64,
    /// The maximum number of optional items that may take effect in a row, or `None` for no limit.
    pub(crate) optional_in_a_row: Option<usize>,
}

/// Marks an item in [`Search::order`] that was skipped, because it was too late for it or no answer needed
/// it.
const LEFT_OUT: u32 = 1 << 31;

/// The cost of one call of [`Model::step`], in steps.
const MODEL_STEPS: u64 = 8;

/// The state of a search. Its buffers are reused for the next one.
#[derive(Debug, Default)]
pub(crate) struct Search {
    /// The items that have taken effect, in this order, and those that were [left out](LEFT_OUT).
    order: Vec<u32>,
    /// The items that have not taken effect, as a circular doubly linked list sorted by call. The extra link
    /// after the last item is the list's head.
    links: Vec<Link>,
    /// For each item, the identical one that joins the list once it has taken effect. This is empty if there
    /// are none.
    spares: Vec<Option<NonZeroU32>>,
    look_ahead: LookAhead,
    /// The state, if the part has fields.
    field_values: FieldValues,
    /// For each item, the number of items with a smaller position. This is empty if there are no positions.
    predecessors: Vec<u32>,
    /// The number of items with a position that have taken effect.
    positioned_count: u32,
    /// The number of steps that the last search took.
    pub(crate) steps: u64,
    /// The items that real time allows to be next, including those whose answer does not fit now.
    concurrent: Vec<u32>,
    /// The required item that ends first, among those that can be next.
    urgent: Option<u32>,
    /// The earliest end of the optional items that can be next. An item that was called later is not moved before them.
    first_optional_end: u64,
    /// The number of required items that have not taken effect.
    required_left: usize,
    state: StateNumber,
    /// The latest call of the items that have taken effect.
    last_call: u64,
    /// The highest `last_call` that the last search reached. If it found no order, the reason is often close
    /// to this time.
    pub(crate) furthest_call: u64,
    /// Identifies the set of required items that have taken effect.
    fingerprint: u128,
    /// The optional items that have taken effect.
    used: UsedItems,
    /// The combinations of state and items from which everything has been tried.
    visited: Visited,
    /// The candidates of all frames, one after another.
    candidates: Vec<u32>,
    frames: Vec<Frame>,
}

#[derive(Clone, Copy, Debug)]
struct Link {
    previous: u32,
    next: u32,
}

/// A snapshot to which the search can backtrack.
#[derive(Clone, Copy, Debug)]
struct Moment {
    order_length: usize,
    state: StateNumber,
    last_call: u64,
}

/// One level of the search's stack: a combination of state and items, and what remains to be tried from it.
#[derive(Debug)]
struct Frame {
    /// The moment before the operation that led here.
    before: Moment,
    /// Where the frame's candidates start in [`Search::candidates`].
    first_candidate: usize,
}

/// Whether the bookkeeping for an item is being done or taken back.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Direction {
    Forward,
    Back,
}

impl Direction {
    /// Updates a count of the items that have yet to take effect.
    fn remaining(self, count: u32) -> u32 {
        if self == Self::Forward { count - 1 } else { count + 1 }
    }
}

impl Search {
    /// Searches for an order of the items of `part`.
    pub(crate) fn run<M: Model>(
        &mut self,
        selection: &Selection<M>,
        part: &mut Part<M::State>,
        limits: Limits,
    ) -> Found {
        self.start(selection.model, part);
        if !self.look_ahead.is_possible(selection.model, part, self.state) {
            return Found::NoOrder;
        }
        let mut result_if_exhausted = Found::NoOrder;
        let mut before = self.moment();
        loop {
            let first_candidate = self.candidates.len();
            self.scan(selection, part);
            self.furthest_call = self.furthest_call.max(self.last_call);
            if self.required_left == 0 {
                return Found::Order;
            }
            if limits.steps < self.steps {
                return Found::Undecided;
            }
            self.drop_useless_writes(part, first_candidate);
            // A single candidate is tried again faster than it is remembered.
            let has_choice = 1 < self.candidates.len() - first_candidate;
            let was_visited =
                has_choice && !self.visited.insert(self.point(), &mut self.used, &mut self.steps);
            if was_visited {
                self.candidates.truncate(first_candidate);
            } else {
                self.choose(selection, part, first_candidate, limits.steps);
            }
            self.frames.push(Frame { before, first_candidate });
            // Backtrack until some candidate can take effect.
            loop {
                let Some(frame) = self.frames.last() else { return result_if_exhausted };
                if self.candidates.len() == frame.first_candidate {
                    let before = frame.before;
                    self.frames.pop();
                    self.undo(part, before);
                    continue;
                }
                let candidate = self.candidates.pop().expect("the frame has candidates");
                if limits.optional_in_a_row.is_some_and(|max| self.exceeds_optional(part, candidate, max)) {
                    result_if_exhausted = Found::Undecided;
                    continue;
                }
                before = self.moment();
                self.steps += 1;
                if self.take(selection, part, candidate) {
                    break;
                }
                self.undo(part, before);
            }
        }
    }

    /// The order that was found.
    pub(crate) fn order(&self) -> impl DoubleEndedIterator<Item = u32> {
        self.order.iter().copied().filter(|item| item & LEFT_OUT == 0)
    }

    /// Whether `candidate` would make more than `max` optional items in a row.
    fn exceeds_optional<S>(&self, part: &Part<S>, candidate: u32, max: usize) -> bool {
        let last = self.order().chain([candidate]).rev();
        last.take_while(|item| !part.items[*item as usize].is_required).nth(max).is_some()
    }

    fn moment(&self) -> Moment {
        Moment { order_length: self.order.len(), state: self.state, last_call: self.last_call }
    }

    fn start<M: Model>(&mut self, model: &M, part: &Part<M::State>) {
        let count = part.items.len() as u32;
        self.order.clear();
        self.links.clear();
        self.links.extend((0..=count).map(|item| Link {
            previous: item.checked_sub(1).unwrap_or(count),
            next: if item == count { 0 } else { item + 1 },
        }));
        self.predecessors.clear();
        if !part.positions.is_empty() {
            let mut sorted: Vec<u64> = part.positions.iter().flatten().copied().collect();
            sorted.sort_unstable();
            let smaller = |position: u64| sorted.partition_point(|other| *other < position) as u32;
            self.predecessors.extend(part.positions.iter().map(|position| position.map_or(0, smaller)));
        }
        self.positioned_count = 0;
        self.steps = 0;
        self.furthest_call = 0;
        self.required_left = part.items.iter().filter(|item| item.is_required).count();
        self.state = 0;
        self.last_call = 0;
        self.fingerprint = 0;
        self.used.start(part.items.len());
        self.visited.clear();
        self.candidates.clear();
        self.frames.clear();
        self.look_ahead.start(model, part);
        self.field_values.start(part.fields.as_ref(), &part.items);
        // An operation that may never take effect is left out if no client can have seen that it did.
        for (item, _) in (0..).zip(&part.items).filter(|(_, entry)| !entry.is_required) {
            let is_unread = match (&part.fields, part.items[item as usize].effect) {
                (Some(fields), _) => fields.writes(item).iter().all(|value| fields.is_unread(*value)),
                (None, NumberedEffect::Write(to) | NumberedEffect::Replace(_, to)) => {
                    self.look_ahead.is_unread(to)
                }
                (None, _) => false,
            };
            if is_unread {
                self.unlink(item);
            }
        }
        self.set_spares_aside(part);
    }

    /// Lets the reads take effect that fit the current state, and lists the other operations that can be next. An
    /// operation can be next if no other one ended before its call.
    fn scan<M: Model>(&mut self, selection: &Selection<M>, part: &Part<M::State>) {
        let start = self.candidates.len();
        let head = part.items.len() as u32;
        loop {
            let mut first_end = u64::MAX;
            self.urgent = None;
            self.first_optional_end = u64::MAX;
            self.concurrent.clear();
            let mut has_taken_read = false;
            let mut next = self.links[head as usize].next;
            while next != head && part.items[next as usize].call <= first_end {
                let item = &part.items[next as usize];
                let current = next;
                next = self.links[current as usize].next;
                self.steps += 1;
                let is_too_late = item.end < self.last_call;
                if is_too_late || (!item.is_required && self.is_obsolete(part, current)) {
                    self.leave_out(part, current);
                    continue;
                }
                if !item.is_required {
                    self.first_optional_end = self.first_optional_end.min(item.end);
                }
                if !self.are_predecessors_done(current) {
                    first_end = first_end.min(item.end);
                    continue;
                }
                let is_fitting_read = match item.effect {
                    NumberedEffect::Read(state) => state == self.state,
                    NumberedEffect::ReadOther(state) => state != self.state,
                    NumberedEffect::ReadAny => self.step(selection, part, current).is_some(),
                    NumberedEffect::Replace(from, _) if from != self.state => false,
                    _ => {
                        self.candidates.push(current);
                        false
                    }
                };
                if is_fitting_read {
                    // Take the read at once, unless that would make it too late for an optional item.
                    if item.call <= self.first_optional_end {
                        self.remove(part, current);
                        has_taken_read = true;
                        continue;
                    }
                    self.candidates.push(current);
                }
                self.concurrent.push(current);
                if item.is_required && item.end < first_end {
                    first_end = item.end;
                    self.urgent = Some(current);
                }
            }
            // With positions, scan again after a read, because it can allow operations that were called before it.
            if self.predecessors.is_empty() || !has_taken_read {
                return;
            }
            self.candidates.truncate(start);
        }
    }

    /// Whether no remaining answer can depend on an item.
    fn is_obsolete<S>(&self, part: &Part<S>, item: u32) -> bool {
        part.fields.as_ref().is_some_and(|fields| self.field_values.is_obsolete(fields, item))
    }

    /// Whether all operations with a smaller position have taken effect.
    fn are_predecessors_done(&self, item: u32) -> bool {
        self.predecessors.get(item as usize).is_none_or(|smaller| *smaller <= self.positioned_count)
    }

    /// Lets an operation take effect. Returns whether its answer fits and all other answers remain possible. If not, the
    /// caller must undo it.
    fn take<M: Model>(
        &mut self,
        selection: &Selection<M>,
        part: &mut Part<M::State>,
        candidate: u32,
    ) -> bool {
        let item = part.items[candidate as usize];
        if item.end < self.last_call {
            return false;
        }
        let to = match item.effect {
            NumberedEffect::Write(to) | NumberedEffect::Replace(_, to) => to,
            _ => match self.step(selection, part, candidate) {
                None => return false,
                Some(None) => self.state,
                Some(Some(next)) => {
                    self.steps += state_size::bytes(&next);
                    part.number(next)
                }
            },
        };
        let point_before = self.point();
        self.remove(part, candidate);
        if let Some(spare) = self.spare_of(candidate) {
            self.link_spare(spare);
        }
        let from = std::mem::replace(&mut self.state, to);
        if self.point() == point_before {
            // An optional item that changes nothing is useless here.
            return false;
        }
        if let Some(fields) = &part.fields {
            return self.field_values.keeps_needed_values(fields, candidate, &part.items);
        }
        let links = &self.links;
        let is_remaining = |item: u32| links[links[item as usize].previous as usize].next == item;
        let after = |item: &usize| Some(links[*item].next as usize);
        let head = part.items.len();
        let remaining = successors(after(&head), after).map_while(|item| part.items.get(item));
        self.look_ahead.may_move(selection.model, part, candidate, from, to, is_remaining)
            && (from == to || self.look_ahead.may_return_in_time(from, remaining, &mut self.steps))
    }

    /// Computes the state after an item. Returns `None` if its answer does not fit, and `Some(None)` if
    /// [`Search::state`] stays the same.
    fn step<M: Model>(
        &mut self,
        selection: &Selection<M>,
        part: &Part<M::State>,
        item: u32,
    ) -> Option<Option<M::State>> {
        if let Some(fields) = &part.fields {
            return self.field_values.fits(fields, item, &mut self.steps).then_some(None);
        }
        self.steps += MODEL_STEPS;
        let operation = selection.view(&part.items[item as usize]);
        let (given, next) = selection.model.step(&part.states[self.state as usize], operation.command);
        operation.answer.is_none_or(|seen| selection.model.fits(seen, &given)).then_some(next)
    }

    /// Removes an item from those that have not taken effect.
    fn remove<S>(&mut self, part: &Part<S>, item: u32) {
        self.unlink(item);
        self.count(part, item, Direction::Forward);
        self.order.push(item);
        self.last_call = self.last_call.max(part.items[item as usize].call);
    }

    /// Removes an optional item that can no longer take effect, or that no answer needs.
    fn leave_out<S>(&mut self, part: &Part<S>, item: u32) {
        self.unlink(item);
        self.count_left_out(part, item, Direction::Forward);
        self.order.push(item | LEFT_OUT);
    }

    /// Like [`count`](Self::count), for an item that is left out.
    fn count_left_out<S>(&mut self, part: &Part<S>, number: u32, direction: Direction) {
        let item = &part.items[number as usize];
        self.look_ahead.count(item, |count| direction.remaining(count));
        if part.fields.is_some() {
            // The same operations can follow as if the item had been used, so both must count as the same
            // combination.
            self.mark(item, number, direction);
        }
    }

    fn unlink(&mut self, item: u32) {
        let Link { previous, next } = self.links[item as usize];
        self.links[previous as usize].next = next;
        self.links[next as usize].previous = previous;
    }

    /// Takes back all operations since an earlier moment.
    fn undo<S>(&mut self, part: &Part<S>, before: Moment) {
        while before.order_length < self.order.len() {
            let entry = self.order.pop().expect("it is longer");
            let item = entry & !LEFT_OUT;
            if let Some(spare) = self.spare_of(item) {
                self.unlink(spare);
            }
            let Link { previous, next } = self.links[item as usize];
            self.links[previous as usize].next = item;
            self.links[next as usize].previous = item;
            if entry & LEFT_OUT == 0 {
                self.count(part, item, Direction::Back);
            } else {
                self.count_left_out(part, item, Direction::Back);
            }
        }
        self.state = before.state;
        self.last_call = before.last_call;
    }

    /// Updates all counts and fingerprints when an item takes effect, or when it is undone.
    fn count<S>(&mut self, part: &Part<S>, number: u32, direction: Direction) {
        let item = &part.items[number as usize];
        let is_done = direction == Direction::Forward;
        self.mark(item, number, direction);
        if item.is_required {
            self.required_left = if is_done { self.required_left - 1 } else { self.required_left + 1 };
        }
        self.look_ahead.count(item, |count| direction.remaining(count));
        match &part.fields {
            Some(fields) if is_done => self.field_values.apply(fields, number),
            Some(fields) => self.field_values.undo(fields, number, &part.items),
            None => {}
        }
        if part.positions.get(number as usize).is_some_and(Option::is_some) {
            self.positioned_count =
                if is_done { self.positioned_count + 1 } else { self.positioned_count - 1 };
        }
    }

    /// Adds an item to the set of those that have taken effect, or removes the one that was added last.
    fn mark(&mut self, item: &Item, number: u32, direction: Direction) {
        match direction {
            _ if item.is_required => self.fingerprint ^= scatter(Numbered::Item, number),
            Direction::Forward => self.used.push(number),
            Direction::Back => self.used.pop(),
        }
    }

    /// Identifies the state and the required items that have taken effect.
    fn point(&self) -> u128 {
        self.fingerprint ^ scatter(Numbered::State, self.state) ^ self.field_values.fingerprint
    }
}
