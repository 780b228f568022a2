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
    /// For each value the number of required items that read it and have not taken effect.
    needs: Vec<u32>,
    /// The same for all items, also optional ones.
    readers: Vec<u32>,
    /// For each value the number of items that write it and have not taken effect.
    sources: Vec<u32>,
    /// Identifies `current`. Values that no remaining item reads count as equal.
    pub(super) fingerprint: u128,
}

impl FieldValues {
    /// Prepares for a search in which nothing has taken effect.
    pub(super) fn start(&mut self, fields: Option<&Fields>, items: &[Item]) {
        *self = Self::default();
        let Some(fields) = fields else { return };
        self.current.extend(0..fields.count as ValueNumber);
        self.needs.resize(fields.values(), 0);
        self.readers.resize(fields.values(), 0);
        self.sources.resize(fields.values(), 0);
        for (number, item) in (0..).zip(items) {
            self.count(fields, number, item.is_required, |count| count + 1);
        }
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
    pub(super) fn apply(&mut self, fields: &Fields, item: u32, is_required: bool) {
        self.count(fields, item, is_required, |count| count - 1);
        for value in fields.writes(item) {
            let old = self.replace(fields, *value);
            self.overwritten.push(old);
        }
    }

    /// Whether each value that the last item overwrote is no longer needed, or can be written again.
    pub(super) fn keeps_needed_values(&self, fields: &Fields, last: u32) -> bool {
        self.overwritten.iter().rev().take(fields.writes(last).len()).all(|old| {
            self.needs[*old as usize] == 0 || 0 < self.sources[*old as usize] || self.holds(fields, *old)
        })
    }

    /// Takes back the last item.
    pub(super) fn undo(&mut self, fields: &Fields, last: u32, is_required: bool) {
        self.count(fields, last, is_required, |count| count + 1);
        for _ in fields.writes(last) {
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

    fn count(&mut self, fields: &Fields, item: u32, is_required: bool, change: impl Fn(u32) -> u32) {
        for value in fields.reads(item) {
            let before = self.readers[*value as usize];
            self.readers[*value as usize] = change(before);
            if (before == 0 || change(before) == 0) && self.holds(fields, *value) {
                self.fingerprint ^= scatter(Numbered::FieldValue, *value);
            }
        }
        for value in fields.reads(item).iter().filter(|_| is_required) {
            self.needs[*value as usize] = change(self.needs[*value as usize]);
        }
        for value in fields.writes(item) {
            self.sources[*value as usize] = change(self.sources[*value as usize]);
        }
    }
}
