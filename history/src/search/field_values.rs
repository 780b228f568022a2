//! The values of all fields during a search. They are changed in place, and changed back when the search goes back.

use super::{Numbered, scatter};
use crate::compact_operation::Item;
use crate::fields::{Fields, ValueNumber};

/// The state of a part with [`Fields`], and what [`LookAhead`](super::LookAhead) counts for a whole state.
#[derive(Debug, Default)]
pub(super) struct FieldValues {
    /// For each field its value.
    current: Vec<ValueNumber>,
    /// The values that were overwritten, in this order.
    overwritten: Vec<ValueNumber>,
    /// For each value the required items that read it, by their ends.
    needs: Vec<Waiting>,
    /// For each value the number of items that read it and have not taken effect, also optional ones.
    readers: Vec<u32>,
    /// For each value the items that write it, by their calls.
    sources: Vec<Waiting>,
    /// For each item whether it has taken effect.
    is_done: Vec<bool>,
    /// Identifies `current`. Values that no remaining item reads count as equal.
    pub(super) fingerprint: u128,
}

/// Items that take effect roughly in the order of their times.
#[derive(Clone, Debug, Default)]
struct Waiting {
    /// Sorted by time.
    items: Vec<(u64, u32)>,
    /// All items before this position have taken effect.
    first: usize,
}

impl Waiting {
    /// The earliest time of an item that has not taken effect.
    fn first_time(&mut self, is_done: &[bool]) -> Option<u64> {
        while is_done[self.items.get(self.first)?.1 as usize] {
            self.first += 1;
        }
        Some(self.items[self.first].0)
    }

    /// Lets an item with this time wait again.
    fn rewind(&mut self, time: u64) {
        while 0 < self.first && time <= self.items[self.first - 1].0 {
            self.first -= 1;
        }
    }
}

impl FieldValues {
    /// Prepares for a search in which nothing has taken effect.
    pub(super) fn start(&mut self, fields: Option<&Fields>, items: &[Item]) {
        *self = Self::default();
        let Some(fields) = fields else { return };
        self.current.extend(0..fields.count as ValueNumber);
        self.needs.resize(fields.values(), Waiting::default());
        self.readers.resize(fields.values(), 0);
        self.sources.resize(fields.values(), Waiting::default());
        self.is_done.resize(items.len(), false);
        for (number, item) in (0..).zip(items) {
            self.count(fields, number, |count| count + 1);
            for value in fields.reads(number).iter().filter(|_| item.is_required) {
                self.needs[*value as usize].items.push((item.end, number));
            }
            for value in fields.writes(number) {
                self.sources[*value as usize].items.push((item.call, number));
            }
        }
        self.needs.iter_mut().for_each(|needs| needs.items.sort_unstable());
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
        self.count(fields, item, |count| count - 1);
        for value in fields.writes(item) {
            let old = self.replace(fields, *value);
            self.overwritten.push(old);
        }
    }

    /// Whether each value that the last item overwrote is no longer needed, or can be written again in time.
    pub(super) fn keeps_needed_values(&mut self, fields: &Fields, last: u32) -> bool {
        self.overwritten.iter().rev().take(fields.writes(last).len()).all(|old| {
            let Some(end) = self.needs[*old as usize].first_time(&self.is_done) else { return true };
            self.current[fields.field_of(*old)] == *old
                || self.sources[*old as usize].first_time(&self.is_done).is_some_and(|call| call <= end)
        })
    }

    /// Takes back the last item.
    pub(super) fn undo(&mut self, fields: &Fields, last: u32, item: &Item) {
        self.is_done[last as usize] = false;
        self.count(fields, last, |count| count + 1);
        fields.reads(last).iter().for_each(|value| self.needs[*value as usize].rewind(item.end));
        for value in fields.writes(last) {
            self.sources[*value as usize].rewind(item.call);
            let old = self.overwritten.pop().expect("each write overwrote a value");
            self.replace(fields, old);
        }
    }

    fn holds(&self, fields: &Fields, value: ValueNumber) -> bool {
        self.current[fields.field_of(value)] == value
    }

    /// Gives its field this value, and returns the old one.
    fn replace(&mut self, fields: &Fields, value: ValueNumber) -> ValueNumber {
        let old = std::mem::replace(&mut self.current[fields.field_of(value)], value);
        for changed in [old, value].into_iter().filter(|value| 0 < self.readers[*value as usize]) {
            self.fingerprint ^= scatter(Numbered::FieldValue, changed);
        }
        old
    }

    fn count(&mut self, fields: &Fields, item: u32, change: impl Fn(u32) -> u32) {
        for value in fields.reads(item) {
            let before = self.readers[*value as usize];
            self.readers[*value as usize] = change(before);
            if (before == 0 || change(before) == 0) && self.holds(fields, *value) {
                self.fingerprint ^= scatter(Numbered::FieldValue, *value);
            }
        }
    }
}
