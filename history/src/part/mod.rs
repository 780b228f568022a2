//! The operations on one independent part of the system, such as a key, in the form that the search uses.

pub(crate) mod selected_operations;
pub(crate) mod compact_operation;
pub(crate) mod fields;
pub(crate) mod number_lists;
pub(crate) mod zones;
mod overwritten_values;

use crate::model::{Effect, Model};
use crate::operation::{Operation, Outcome, PREFETCH_DISTANCE};
use compact_operation::{Item, NumberedEffect, StateNumber};
use fields::Fields;
use hashbrown::HashTable;
use rustc_hash::FxHasher;
use selected_operations::{Role, Selection};
use std::hash::{Hash, Hasher};

/// Between parts, the table of states may keep this much spare capacity.
const SPARE_STATES: usize = 4_096;

/// The operations of a part. The buffers are reused for the next part.
///
/// - `items` are sorted by their call.
/// - `states` starts with the state before the operations.
#[derive(Debug)]
pub(crate) struct Part<S> {
    pub(crate) items: Vec<Item>,
    pub(crate) states: Vec<S>,
    /// Finds the number of a state by its hash.
    numbers: HashTable<StateNumber>,
    /// What the items read and write, if the model describes that. Then the search does not use `states`.
    pub(crate) fields: Option<Fields>,
    /// The [position](Operation::position) of each item. This is empty if no operation has one.
    pub(crate) positions: Vec<Option<u64>>,
    /// Whether the effect of some operation is [`NumberedEffect::Any`] or [`NumberedEffect::ConditionalWrite`].
    pub(crate) has_general_effects: bool,
    /// Whether [`Model::may_lead`] describes all operations with the effect [`NumberedEffect::Any`].
    pub(crate) can_use_may_lead: bool,
    /// Whether some answer depends on the state, but does not determine it.
    pub(crate) has_vague_answers: bool,
}

impl<S: Clone + Eq + Hash> Part<S> {
    pub(crate) fn new() -> Self {
        Self {
            items: Vec::new(),
            fields: None,
            states: Vec::new(),
            numbers: HashTable::new(),
            positions: Vec::new(),
            has_general_effects: false,
            can_use_may_lead: true,
            has_vague_answers: false,
        }
    }

    /// Replaces the operations by the selected ones.
    pub(crate) fn load<M: Model<State = S>>(&mut self, selection: &Selection<M>, role: &dyn Fn(u32) -> Role) {
        let Selection { model, history, indices, start } = *selection;
        self.fields = None;
        self.items.clear();
        self.states.clear();
        self.numbers.clear();
        // Clearing takes time in proportion to the table's capacity, and the last search may have made it
        // much too large.
        self.numbers.shrink_to(SPARE_STATES + indices.len(), |_| unreachable!("it is empty"));
        // Lookups rarely collide in a sparse table.
        self.numbers.reserve(SPARE_STATES.min(2 * indices.len()), |_| unreachable!("it is empty"));
        self.positions.clear();
        self.has_general_effects = false;
        self.can_use_may_lead = true;
        self.has_vague_answers = false;
        self.number(start.clone());
        for (number, index) in indices.iter().enumerate() {
            prefetch_from(history, indices, number);
            let operation = &history[*index as usize];
            let role = role(*index);
            let outcome = match role {
                Role::Absent => continue,
                Role::Open => &Outcome::Unknown,
                Role::Recorded | Role::Optional => &operation.outcome,
            };
            let effect = model.effect(&operation.command, outcome.answer());
            if role == Role::Optional && effect.is_read() {
                continue;
            }
            let Some(effect) = self.numbered(effect, outcome) else { continue };
            let end = if outcome.is_certain() { operation.end } else { u64::MAX };
            let is_required = outcome.is_certain() && role != Role::Optional;
            let is_answered = matches!(outcome, Outcome::Ok(_));
            self.items.push(Item {
                call: operation.call,
                end,
                effect,
                operation: *index,
                is_required,
                is_answered,
            });
            if operation.position.is_some() || !self.positions.is_empty() {
                // At the first position, fill in the earlier items, which have none.
                self.positions.resize(self.items.len() - 1, None);
                self.positions.push(if is_required { operation.position } else { None });
            }
        }
    }

    /// Replaces a [checkpoint](Selection::role_since), and the items that ended before its call, with a write
    /// of the checkpoint's state. That write comes before all other items.
    pub(crate) fn start_at(&mut self, checkpoint: u32) {
        let number = self.items.iter().position(|item| item.operation == checkpoint);
        let first = self.items.remove(number.expect("a checkpoint is required"));
        self.items.retain(|item| first.call <= item.end);
        // Reserve time 0 for the write.
        for item in &mut self.items {
            item.call = item.call.max(1);
            item.end = item.end.max(1);
        }
        let effect =
            NumberedEffect::Write(first.effect.state_after().expect("a checkpoint determines the state"));
        self.items.insert(0, Item { call: 0, end: 0, effect, ..first });
        self.positions.clear();
    }

    /// Numbers the states in an operation's effect. Returns `None` if it does not matter whether the
    /// operation took effect.
    #[inline(always)]
    fn numbered<A: Eq>(&mut self, effect: Effect<S>, outcome: &Outcome<A>) -> Option<NumberedEffect> {
        let answer = match outcome {
            Outcome::Ok(answer) => Some(answer),
            Outcome::Done | Outcome::Unknown => None,
            Outcome::Failed => return None,
        };
        Some(match effect {
            // A read without an answer only gets a place in the order if it certainly happened.
            Effect::Read(_) | Effect::ReadOther(_) | Effect::ReadAny if answer.is_none() => {
                return (*outcome == Outcome::Done).then_some(NumberedEffect::ReadAny);
            }
            Effect::Read(state) => NumberedEffect::Read(self.number(state)),
            Effect::Replace(from, to) if from == to => match answer {
                Some(_) => NumberedEffect::Read(self.number(from)),
                None if *outcome == Outcome::Done => NumberedEffect::ReadAny,
                None => return None,
            },
            Effect::ReadOther(state) => {
                self.has_vague_answers = true;
                NumberedEffect::ReadOther(self.number(state))
            }
            Effect::ReadAny => {
                self.has_vague_answers = true;
                NumberedEffect::ReadAny
            }
            Effect::Write(state) => NumberedEffect::Write(self.number(state)),
            Effect::ConditionalWrite(state) => {
                self.has_general_effects = true;
                self.has_vague_answers = true;
                NumberedEffect::ConditionalWrite(self.number(state))
            }
            // The operation ran, but without its answer we can't tell whether it replaced the state.
            Effect::Replace(..) if *outcome == Outcome::Done => {
                self.has_general_effects = true;
                self.can_use_may_lead = false;
                NumberedEffect::Any
            }
            Effect::Replace(from, to) => NumberedEffect::Replace(self.number(from), self.number(to)),
            Effect::Update => {
                self.has_general_effects = true;
                NumberedEffect::Any
            }
            Effect::Any => {
                self.has_general_effects = true;
                self.has_vague_answers |= answer.is_some();
                NumberedEffect::Any
            }
        })
    }

    /// Returns the number of a state, and adds the state if it is new.
    #[inline(always)]
    pub(crate) fn number(&mut self, state: S) -> StateNumber {
        let hash = hash_of(&state);
        let states = &mut self.states;
        let next = states.len() as StateNumber;
        let known = |number: &StateNumber| &states[*number as usize];
        if let Some(number) = self.numbers.find(hash, |number| *known(number) == state) {
            return *number;
        }
        self.numbers.insert_unique(hash, next, |number| hash_of(known(number)));
        states.push(state);
        next
    }

    /// Removes the states that were added after the first `count`.
    pub(crate) fn truncate_states(&mut self, count: usize) {
        self.states.truncate(count);
        self.numbers.retain(|number| (*number as usize) < count);
    }
}

/// Prefetches operations that follow `indices[number]`. They are spread over the whole history, so most are not in the cache.
#[inline(always)]
fn prefetch_from<C, A>(history: &[Operation<C, A>], indices: &[u32], number: usize) {
    // Each operation is on a different page of memory, and even a prefetch waits for the page table lookup.
    // The processor overlaps these lookups only if there is no other work between them.
    const PAGES_AT_ONCE: usize = 256;
    if number.is_multiple_of(PAGES_AT_ONCE) {
        for index in indices[number..].iter().take(PAGES_AT_ONCE + PREFETCH_DISTANCE) {
            prefetch_index::prefetch_index(history, *index as usize);
        }
    }
    if let Some(later) = indices.get(number + PREFETCH_DISTANCE) {
        history[*later as usize].prefetch();
    }
}

#[inline(always)]
fn hash_of(state: &impl Hash) -> u64 {
    let mut hasher = FxHasher::default();
    state.hash(&mut hasher);
    hasher.finish()
}
