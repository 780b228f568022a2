//! What the operations of a part read and write, if its state consists of fields: see [`Model::field_effect`].

use super::compact_operation::{Item, NumberedEffect};
use super::number_lists::NumberLists;
use super::selected_operations::Selection;
use super::zones::Zones;
use crate::model::{Decision, FieldEffect, Model};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;

/// The number of one value of one field. The initial value of a field has the number of the field.
pub(crate) type ValueNumber = u32;

/// The maximum total number of values in answers that show all fields, which bounds the memory.
const READS_MAX: usize = 1 << 25;

/// The [`FieldEffect`]s of all items, with numbers for fields and values.
#[derive(Debug)]
pub(crate) struct Fields {
    /// The number of fields.
    pub(crate) count: usize,
    /// The field of each value.
    field_of: Vec<u32>,
    /// The values below this number are initial values, or are read by some item.
    first_unread_value: usize,
    /// The values that each item reads, sorted by field.
    reads: NumberLists,
    /// The values that each item writes.
    writes: NumberLists,
    /// The fields that each item uses.
    masks: Vec<FieldMasks>,
}

/// One bit for each field that an item reads, and for each field that it writes. Several fields may share a
/// bit.
#[derive(Clone, Copy, Debug)]
struct FieldMasks {
    reads: u64,
    writes: u64,
}

/// How one item uses one field.
#[derive(Clone, Copy)]
struct FieldUse {
    item: u32,
    read: Option<ValueNumber>,
    written: Option<ValueNumber>,
}

impl Fields {
    /// Returns `None` unless the model has a [`FieldEffect`] for every item.
    pub(crate) fn of<M: Model>(selection: &Selection<M>, items: &[Item]) -> Option<Self> {
        let operations = items.iter().map(|item| selection.view(item));
        let effects =
            operations.map(|operation| selection.model.field_effect(operation.command, operation.answer));
        Self::of_effects(&effects.collect::<Option<Vec<_>>>()?)
    }

    fn of_effects(effects: &[FieldEffect]) -> Option<Self> {
        // The initial values are numbered first, so that each gets the number of its field.
        let mut values: IndexSet<_, FxBuildHasher> = IndexSet::default();
        for (field, _) in effects.iter().flat_map(|effect| effect.reads.iter().chain(&effect.writes)) {
            values.insert((*field, None));
        }
        let count = values.len();
        if READS_MAX < count.saturating_mul(effects.iter().filter(|effect| effect.reads_all).count()) {
            return None;
        }
        // All reads are numbered before the writes, so the values that nobody reads get the highest numbers.
        let mut numbers = |list: &[_]| -> Vec<ValueNumber> {
            list.iter().map(|value| values.insert_full(*value).0 as u32).collect()
        };
        let reads: NumberLists = effects.iter().map(|effect| numbers(&effect.reads)).collect();
        let writes: NumberLists = effects.iter().map(|effect| numbers(&effect.writes)).collect();
        let first_unread_value =
            reads.iter().flatten().fold(count, |end, value| end.max(*value as usize + 1));
        let field_of: Vec<u32> = values
            .iter()
            .map(|(field, _)| values.get_index_of(&(*field, None)).expect("it is used") as u32)
            .collect();
        let sorted = reads.iter().zip(effects).map(|(reads, effect)| {
            let mut reads = reads.to_vec();
            if effect.reads_all {
                add_initial_values(&mut reads, &field_of, count);
            }
            reads.sort_by_key(|value| (field_of[*value as usize], *value));
            reads.dedup();
            reads
        });
        let reads: NumberLists = sorted.collect();
        let mask = |values: &[ValueNumber]| {
            values.iter().fold(0, |mask, value| mask | 1 << (field_of[*value as usize] % u64::BITS))
        };
        let masks = reads
            .iter()
            .zip(writes.iter())
            .map(|(reads, writes)| FieldMasks { reads: mask(reads), writes: mask(writes) })
            .collect();
        Some(Self { count, field_of, first_unread_value, reads, writes, masks })
    }

    /// Turns the reads of the first item, which is a checkpoint, into writes. See
    /// [`Part::start_at`](crate::part::Part::start_at). Returns `None` unless the checkpoint has a value for
    /// every field.
    pub(crate) fn starting_at_checkpoint(mut self) -> Option<Self> {
        // This takes the checkpoint's list from `first`, and every other item's list from `rest`.
        let spliced = |first: &NumberLists, rest: &NumberLists| {
            first.iter().take(1).chain(rest.iter().skip(1)).collect()
        };
        let reads = spliced(&self.writes, &self.reads);
        self.writes = spliced(&self.reads, &self.writes);
        self.reads = reads;
        let masks = self.masks[0];
        self.masks[0] = FieldMasks { reads: masks.writes, writes: masks.reads };
        let checkpoint = 0;
        let written_fields = self.writes(checkpoint).iter().map(|value| self.field_of(*value));
        let overwrites_everything = self.reads(checkpoint).is_empty() && written_fields.eq(0..self.count);
        overwrites_everything.then_some(self)
    }

    /// The number of values of all fields.
    pub(crate) fn values(&self) -> usize {
        self.field_of.len()
    }

    pub(crate) fn field_of(&self, value: ValueNumber) -> usize {
        self.field_of[value as usize] as usize
    }

    pub(crate) fn reads(&self, item: u32) -> &[ValueNumber] {
        self.reads.get(item)
    }

    pub(crate) fn writes(&self, item: u32) -> &[ValueNumber] {
        self.writes.get(item)
    }

    /// A quick, conservative test that neither item writes a field that the other uses.
    #[inline]
    pub(crate) fn are_disjoint(&self, left: u32, right: u32) -> bool {
        let left = self.masks[left as usize];
        let right = self.masks[right as usize];
        left.writes & (right.reads | right.writes) == 0 && left.reads & right.writes == 0
    }

    /// Whether no item reads this value.
    pub(crate) fn is_unread(&self, value: ValueNumber) -> bool {
        self.first_unread_value <= value as usize
    }

    /// Whether some field cannot be ordered even when it is treated as a separate register. If so, neither
    /// can the part. This finds most violations without a search.
    pub(crate) fn has_field_without_order(&self, items: &[Item], zones: &mut Zones) -> bool {
        let Some(uses_by_field) = self.uses_by_field(items) else { return true };
        // Each register numbers its states from 0, which is the initial value of its field.
        let mut states: IndexSet<ValueNumber, FxBuildHasher> = IndexSet::default();
        for (initial, uses) in (0..).zip(uses_by_field) {
            states.clear();
            states.insert(initial);
            let mut register = Vec::with_capacity(uses.len());
            for FieldUse { item, read, written } in uses {
                let item = items[item as usize];
                let read = read.map(|value| states.insert_full(value).0 as u32);
                let written = written.map(|value| states.insert_full(value).0 as u32);
                let effect = match (read, written) {
                    (Some(from), Some(to)) if from != to => NumberedEffect::Replace(from, to),
                    (Some(state), _) if item.is_required => NumberedEffect::Read(state),
                    (None, Some(to)) => NumberedEffect::Write(to),
                    _ => continue,
                };
                register.push(Item { effect, ..item });
            }
            if zones.decide(&register, states.len()) == Some(Decision::NoOrder) {
                return true;
            }
        }
        false
    }

    /// Groups the reads and writes by field. Returns `None` if a required item has two values for one field,
    /// which is impossible.
    fn uses_by_field(&self, items: &[Item]) -> Option<Vec<Vec<FieldUse>>> {
        let mut uses_by_field: Vec<Vec<FieldUse>> = vec![Vec::new(); self.count];
        for (number, item) in (0..).zip(items) {
            for &value in self.reads(number) {
                let previous = use_of(&mut uses_by_field[self.field_of(value)], number).read.replace(value);
                if previous.is_some() && item.is_required {
                    return None;
                }
            }
            for &value in self.writes(number) {
                let previous =
                    use_of(&mut uses_by_field[self.field_of(value)], number).written.replace(value);
                if previous.is_some() && item.is_required {
                    return None;
                }
            }
        }
        Some(uses_by_field)
    }
}

/// Returns the last of a field's uses, after adding one if it doesn't belong to `item`.
fn use_of(uses: &mut Vec<FieldUse>, item: u32) -> &mut FieldUse {
    if uses.last().is_none_or(|last| last.item != item) {
        uses.push(FieldUse { item, read: None, written: None });
    }
    uses.last_mut().expect("it was added above")
}

/// Completes an answer that shows all fields with the initial values of those that it doesn't name.
fn add_initial_values(reads: &mut Vec<ValueNumber>, field_of: &[u32], field_count: usize) {
    let mut is_named = vec![false; field_count];
    for value in reads.iter() {
        is_named[field_of[*value as usize] as usize] = true;
    }
    reads.extend((0..field_count as u32).filter(|field| !is_named[*field as usize]));
}
