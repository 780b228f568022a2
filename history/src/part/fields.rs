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

/// The most values in the answers that show all fields. It bounds the memory.
const READS_MAX: usize = 1 << 25;

/// The [`FieldEffect`]s of all items, with numbers for fields and values.
#[derive(Debug)]
pub(crate) struct Fields {
    /// The number of fields.
    pub(crate) count: usize,
    /// For each value its field.
    field_of: Vec<u32>,
    /// The values below this number are initial ones, or read by an item.
    read_values: usize,
    /// For each item the values that it reads, sorted by field.
    reads: NumberLists,
    /// For each item the values that it writes.
    writes: NumberLists,
    /// For each item a bit per field that it reads, and per field that it writes. Several fields may share a bit.
    masks: Vec<[u64; 2]>,
}

impl Fields {
    /// `None` unless the model describes all items.
    pub(crate) fn of<M: Model>(selection: &Selection<M>, items: &[Item]) -> Option<Self> {
        let operations = items.iter().map(|item| selection.view(item));
        let effects =
            operations.map(|operation| selection.model.field_effect(operation.command, operation.answer));
        Self::of_effects(&effects.collect::<Option<Vec<_>>>()?)
    }

    fn of_effects(effects: &[FieldEffect]) -> Option<Self> {
        let used = effects.iter().flat_map(|effect| effect.reads.iter().chain(&effect.writes));
        let mut values: IndexSet<_, FxBuildHasher> = IndexSet::default();
        used.for_each(|(field, _)| _ = values.insert((*field, None)));
        let count = values.len();
        if READS_MAX < count.saturating_mul(effects.iter().filter(|effect| effect.reads_all).count()) {
            return None;
        }
        let mut numbers = |list: &[_]| -> Vec<ValueNumber> {
            list.iter().map(|value| values.insert_full(*value).0 as u32).collect()
        };
        let reads: NumberLists = effects.iter().map(|effect| numbers(&effect.reads)).collect();
        let writes: NumberLists = effects.iter().map(|effect| numbers(&effect.writes)).collect();
        let read_values = reads.iter().flatten().fold(count, |end, value| end.max(*value as usize + 1));
        let fields =
            values.iter().map(|(field, _)| values.get_index_of(&(*field, None)).expect("it is used") as u32);
        let field_of: Vec<u32> = fields.collect();
        let sorted = reads.iter().zip(effects).map(|(reads, effect)| {
            let mut reads = reads.to_vec();
            if effect.reads_all {
                let mut is_named = vec![false; count];
                reads.iter().for_each(|value| is_named[field_of[*value as usize] as usize] = true);
                reads.extend((0..count as u32).filter(|field| !is_named[*field as usize]));
            }
            reads.sort_by_key(|value| (field_of[*value as usize], *value));
            reads.dedup();
            reads
        });
        let reads: NumberLists = sorted.collect();
        let mask = |values: &[ValueNumber]| {
            values.iter().fold(0, |mask, value| mask | 1 << (field_of[*value as usize] % 64))
        };
        let masks =
            reads.iter().zip(writes.iter()).map(|(reads, writes)| [mask(reads), mask(writes)]).collect();
        Some(Self { count, field_of, read_values, reads, writes, masks })
    }

    /// Lets the first item, a checkpoint, write what it has read: see [`Part::start_at`](crate::part::Part::start_at).
    /// `None` if it does not name a value for every field.
    pub(crate) fn starting_at_checkpoint(mut self) -> Option<Self> {
        let swapped = |first: &NumberLists, rest: &NumberLists| {
            first.iter().take(1).chain(rest.iter().skip(1)).collect()
        };
        (self.reads, self.writes) = (swapped(&self.writes, &self.reads), swapped(&self.reads, &self.writes));
        self.masks[0].reverse();
        let fields = self.writes(0).iter().map(|value| self.field_of(*value));
        (self.reads(0).is_empty() && fields.eq(0..self.count)).then_some(self)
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
        let ([reads, writes], [other_reads, other_writes]) =
            (self.masks[left as usize], self.masks[right as usize]);
        writes & (other_reads | other_writes) == 0 && reads & other_writes == 0
    }

    /// Whether no answer is possible because of this value.
    pub(crate) fn is_unread(&self, value: ValueNumber) -> bool {
        self.read_values <= value as usize
    }

    /// Whether some field has no order when it is taken as a register of its own. Then the part has none. This finds most
    /// violations without a search.
    pub(crate) fn has_field_without_order(&self, items: &[Item], zones: &mut Zones) -> bool {
        // For each field the items that use it, with the value that they read and the one that they write.
        let mut uses: Vec<Vec<(u32, [Option<ValueNumber>; 2])>> = vec![Vec::new(); self.count];
        for (number, item) in (0..).zip(items) {
            for (side, values) in [self.reads(number), self.writes(number)].into_iter().enumerate() {
                for value in values {
                    let uses = &mut uses[self.field_of(*value)];
                    if uses.last().is_none_or(|(last, _)| *last != number) {
                        uses.push((number, [None; 2]));
                    }
                    let (_, values) = uses.last_mut().expect("it was added above");
                    let reads_two_values = values[side].replace(*value).is_some();
                    if reads_two_values && item.is_required {
                        return true;
                    }
                }
            }
        }
        let mut states: IndexSet<ValueNumber, FxBuildHasher> = IndexSet::default();
        (0..).zip(uses).any(|(initial, uses)| {
            states.clear();
            states.insert(initial);
            let register = uses.into_iter().filter_map(|(number, values)| {
                let item = items[number as usize];
                let effect = match values.map(|value| Some(states.insert_full(value?).0 as u32)) {
                    [Some(from), Some(to)] if from != to => NumberedEffect::Replace(from, to),
                    [Some(state), _] if item.is_required => NumberedEffect::Read(state),
                    [None, Some(to)] => NumberedEffect::Write(to),
                    _ => return None,
                };
                Some(Item { effect, ..item })
            });
            let register: Vec<Item> = register.collect();
            zones.decide(&register, states.len()) == Some(Decision::NoOrder)
        })
    }
}
