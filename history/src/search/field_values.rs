//! The values of all fields during a search. They are changed in place, and restored when the search
//! backtracks.

use super::{Numbered, scatter};
use crate::part::compact_operation::Item;
use crate::part::fields::{Fields, ValueNumber};
use crate::part::number_lists::NumberLists;

/// The state of a part with [`Fields`]. It also tracks needs and sources per value, as
/// [`LookAhead`](super::LookAhead) does per state.
#[derive(Debug, Default)]
pub(super) struct FieldValues {
    /// The current value of each field.
    current: Vec<ValueNumber>,
    /// The values that were overwritten, in this order.
    overwritten: Vec<ValueNumber>,
    /// For each value, the required items that read it, sorted by end.
    needs: Waiting,
    /// For each value, the number of items that read it and have not taken effect, including optional ones.
    readers: Vec<u32>,
    /// For each value, the items that write it, sorted by call.
    sources: Waiting,
    /// Whether each item has taken effect.
    is_done: Vec<bool>,
    /// Identifies `current`. Values that no remaining item reads count as equal.
    pub(super) fingerprint: u128,
}

/// A list of items for each value. The items take effect in roughly the order of their list.
#[derive(Debug, Default)]
struct Waiting {
    items: NumberLists,
    /// For each value, a position in its list before which all items have taken effect.
    firsts: Vec<u32>,
}

impl Waiting {
    fn new<'a>(
        count: usize,
        items: impl Iterator<Item = u32> + Clone,
        values: impl Fn(u32) -> &'a [ValueNumber],
    ) -> Self {
        let pairs = items.flat_map(|item| values(item).iter().map(move |value| (*value, item)));
        Self { items: NumberLists::grouped(count, pairs), firsts: vec![0; count] }
    }

    /// The first item that has not taken effect.
    fn first(&mut self, value: ValueNumber, is_done: &[bool]) -> Option<usize> {
        let items = self.items.get(value);
        let first = &mut self.firsts[value as usize];
        while is_done[*items.get(*first as usize)? as usize] {
            *first += 1;
        }
        Some(items[*first as usize] as usize)
    }

    /// After backtracking, moves the value's position back over the items that may be waiting again.
    fn rewind(&mut self, value: ValueNumber, may_wait: impl Fn(u32) -> bool) {
        let items = self.items.get(value);
        let first = &mut self.firsts[value as usize];
        while 0 < *first && may_wait(items[*first as usize - 1]) {
            *first -= 1;
        }
    }
}

impl FieldValues {
    /// Prepares for a search in which nothing has taken effect.
    pub(super) fn start(&mut self, fields: Option<&Fields>, items: &[Item]) {
        *self = Self::default();
        let Some(fields) = fields else { return };
        // Each field starts with the value that has the field's own number.
        self.current.extend(0..fields.count as ValueNumber);
        self.readers.resize(fields.values(), 0);
        self.is_done.resize(items.len(), false);
        let all = 0..items.len() as u32;
        for item in all.clone() {
            self.count_readers(fields, item, |count| count + 1);
        }
        let mut by_end: Vec<u32> = all.clone().filter(|item| items[*item as usize].is_required).collect();
        by_end.sort_by_key(|item| items[*item as usize].end);
        self.needs = Waiting::new(fields.values(), by_end.iter().copied(), |item| fields.reads(item));
        self.sources = Waiting::new(fields.values(), all, |item| fields.writes(item));
    }

    /// Whether the answer of an item is possible now. Counts its work in `steps`.
    pub(super) fn fits(&self, fields: &Fields, item: u32, steps: &mut u64) -> bool {
        fields.reads(item).iter().all(|value| {
            *steps += 1;
            self.holds(fields, *value)
        })
    }

    /// Whether no remaining item reads a value that this one writes.
    pub(super) fn is_obsolete(&self, fields: &Fields, item: u32) -> bool {
        fields.writes(item).iter().all(|value| self.readers[*value as usize] == 0)
    }

    /// Lets an item take effect.
    pub(super) fn apply(&mut self, fields: &Fields, item: u32) {
        self.is_done[item as usize] = true;
        self.count_readers(fields, item, |count| count - 1);
        for value in fields.writes(item) {
            let old = self.replace(fields, *value);
            self.overwritten.push(old);
        }
    }

    /// Whether each value that the last item overwrote is no longer needed, or can be written again in time.
    pub(super) fn keeps_needed_values(&mut self, fields: &Fields, last: u32, items: &[Item]) -> bool {
        self.overwritten.iter().rev().take(fields.writes(last).len()).all(|old| {
            let Some(reader) = self.needs.first(*old, &self.is_done) else { return true };
            if self.current[fields.field_of(*old)] == *old {
                return true;
            }
            let writer = self.sources.first(*old, &self.is_done);
            writer.is_some_and(|writer| items[writer].call <= items[reader].end)
        })
    }

    /// Takes back the last item.
    pub(super) fn undo(&mut self, fields: &Fields, last: u32, items: &[Item]) {
        self.is_done[last as usize] = false;
        self.count_readers(fields, last, |count| count + 1);
        for value in fields.reads(last) {
            self.needs.rewind(*value, |other| items[last as usize].end <= items[other as usize].end);
        }
        for value in fields.writes(last) {
            self.sources.rewind(*value, |other| last <= other);
            let old = self.overwritten.pop().expect("each write overwrote a value");
            self.replace(fields, old);
        }
    }

    fn holds(&self, fields: &Fields, value: ValueNumber) -> bool {
        self.current[fields.field_of(value)] == value
    }

    /// Stores a value in its field, and returns the old one.
    fn replace(&mut self, fields: &Fields, value: ValueNumber) -> ValueNumber {
        let old = std::mem::replace(&mut self.current[fields.field_of(value)], value);
        for changed in [old, value].into_iter().filter(|value| 0 < self.readers[*value as usize]) {
            self.fingerprint ^= scatter(Numbered::FieldValue, changed);
        }
        old
    }

    /// Updates the number of readers of each value that an item reads. A value is in the fingerprint only
    /// while it has readers.
    fn count_readers(&mut self, fields: &Fields, item: u32, change: impl Fn(u32) -> u32) {
        for value in fields.reads(item) {
            let before = self.readers[*value as usize];
            let after = change(before);
            self.readers[*value as usize] = after;
            let is_first_or_last_reader = before == 0 || after == 0;
            if is_first_or_last_reader && self.holds(fields, *value) {
                self.fingerprint ^= scatter(Numbered::FieldValue, *value);
            }
        }
    }
}
