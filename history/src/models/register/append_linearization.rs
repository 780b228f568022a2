//! Decides the history of a register with appends without a search, if each text that was read can be put together in one
//! way only.
//!
//! Then it is known for each append that was seen which operation came directly before it: it acts like a compare-and-set.
//! An append that was not seen acts like a write of a value that is never read. [`Zones`] decides such a history.
//!
//! If a value is written several times, as nil is by each delete, it is not known which of these writes a text starts with.
//! That takes a search, but one that need not try the orders of the appends.

use super::{Register, RegisterAnswer, RegisterCommand};
use crate::check::part_checker::PartChecker;
use crate::part::compact_operation::{Item, NumberedEffect, StateNumber};
use crate::part::selected_operations::{Role, Selection};
use crate::part::zones::Zones;
use crate::search::Found;
use crate::{Decision, Operation, OperationView, Outcome, Value};
use rustc_hash::FxHashMap;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// See [`Model::decide`](crate::Model::decide). The state after operation *n* has the number *n* + 1.
pub(super) fn decide<'a>(
    start: &'a Value,
    operations: impl Iterator<Item = OperationView<'a, RegisterCommand, RegisterAnswer>>,
) -> Option<Decision> {
    let (mut writes, mut appends) = (Pieces::default(), Pieces::default());
    let (mut items, mut reads, mut written) = (Vec::new(), Vec::new(), FxHashMap::default());
    writes.add(start.text(), 0);
    written.insert(0, start);
    for (operation, OperationView { command, answer, call, end, is_required }) in (0..).zip(operations) {
        let state = operation + 1;
        match (command, answer) {
            (RegisterCommand::Read, Some(RegisterAnswer::Value(value))) if is_required => {
                reads.push((items.len(), value))
            }
            (RegisterCommand::Write(value), Some(RegisterAnswer::Ok) | None) => {
                writes.add(value.text(), state);
                written.insert(state, value);
            }
            (RegisterCommand::Append(text), Some(RegisterAnswer::Ok) | None) if !text.is_empty() => {
                appends.add(Cow::Borrowed(text), state);
            }
            _ => return None,
        }
        let (effect, is_answered) = (NumberedEffect::Write(state), answer.is_some());
        items.push(Item { call, end, effect, operation, is_required, is_answered });
    }
    let texts = Texts { written, appends, reads };
    if !texts.find_effects(&writes, &mut items) {
        return Some(Decision::NoOrder);
    }
    Zones::default().decide(&items, items.len() + 1).or_else(|| texts.decide_with_repeated_writes(items))
}

/// The steps per operation of the search for a history with repeated writes. [`Model::decide`](crate::Model::decide) has no
/// budget, so its work must stay in proportion to the history.
const STEPS_PER_OPERATION: u64 = 500;

/// What the operations write, append and read.
struct Texts<'a> {
    /// The value of the state at the start, and after each write.
    written: FxHashMap<StateNumber, &'a Value>,
    appends: Pieces<'a>,
    /// The number of each read, and its answer.
    reads: Vec<(usize, &'a Value)>,
}

impl Texts<'_> {
    /// Gives the reads, and the appends that they saw, their effects. Returns false if the reads contradict each other.
    fn find_effects(&self, writes: &Pieces, items: &mut [Item]) -> bool {
        for (read, value) in self.reads.iter().copied() {
            let text = value.text();
            let is_called =
                |state: StateNumber| state == 0 || items[state as usize - 1].call <= items[read].end;
            let states = match split(&text, writes, &self.appends, is_called) {
                Split::Impossible => return false,
                Split::Unique(states) => states,
                // The other reads can still show a violation.
                Split::Ambiguous => {
                    items[read].effect = NumberedEffect::ReadAny;
                    continue;
                }
            };
            // Equal texts can be different values, such as nil and the empty text.
            if self
                .written
                .get(&states[0])
                .map_or_else(|| Value::from(&*text) != *value, |written| *written != value)
            {
                return false;
            }
            items[read].effect = NumberedEffect::Read(states[0]);
            for [to, from] in states.array_windows() {
                let before = std::mem::replace(
                    &mut items[*to as usize - 1].effect,
                    NumberedEffect::Replace(*from, *to),
                );
                if before.need().is_some_and(|other| other != *from) {
                    return false;
                }
            }
        }
        true
    }

    /// Lets all writes of one value lead to the same state, and searches for an order of the resulting effects.
    fn decide_with_repeated_writes(&self, mut items: Vec<Item>) -> Option<Decision> {
        let (mut writes, mut first_states) = (Pieces::default(), FxHashMap::default());
        for state in 0..=items.len() as StateNumber {
            let first = self.written.get(&state).map_or(state, |value| {
                *first_states.entry(*value).or_insert_with(|| {
                    writes.add(value.text(), state);
                    state
                })
            });
            if let Some(item) = state.checked_sub(1) {
                items[item as usize].effect = NumberedEffect::Write(first);
            }
        }
        if first_states.len() == self.written.len() {
            return None;
        }
        if !self.find_effects(&writes, &mut items) {
            return Some(Decision::NoOrder);
        }
        let history: Vec<_> = items.iter().map(operation_on_numbers).collect::<Option<_>>()?;
        let (start, indices) = (Value::Integer(0), Vec::from_iter(0..items.len() as u32));
        let model = Register::new(start.clone());
        let selection = Selection { model: &model, history: &history, indices: &indices, start: &start };
        let role =
            |index: u32| if items[index as usize].is_required { Role::Recorded } else { Role::Optional };
        let mut checker = PartChecker::new();
        match checker.decide(&selection, &role, STEPS_PER_OPERATION * items.len() as u64) {
            Found::Order => Some(Decision::Order(checker.order().collect())),
            Found::NoOrder => Some(Decision::NoOrder),
            Found::Undecided => None,
        }
    }
}

/// An operation with the effect of the item on a register that holds numbers of states; `None` for an ambiguous read.
fn operation_on_numbers(item: &Item) -> Option<Operation<RegisterCommand, RegisterAnswer>> {
    let value = |state: StateNumber| Value::Integer(state.into());
    let (command, answer) = match item.effect {
        NumberedEffect::Read(state) => (RegisterCommand::Read, RegisterAnswer::Value(value(state))),
        NumberedEffect::Write(state) => (RegisterCommand::Write(value(state)), RegisterAnswer::Ok),
        NumberedEffect::Replace(from, to) => {
            (RegisterCommand::CompareAndSet(value(from), value(to)), RegisterAnswer::Ok)
        }
        _ => return None,
    };
    Some(Operation {
        process: 0,
        command,
        outcome: Outcome::Ok(answer),
        call: item.call,
        end: item.end,
        position: None,
    })
}

/// The texts that operations write, or those that they append.
#[derive(Default)]
struct Pieces<'a> {
    /// For each text the states after its first two operations.
    states: FxHashMap<Cow<'a, str>, [Option<StateNumber>; 2]>,
    lengths: BTreeSet<usize>,
}

impl<'a> Pieces<'a> {
    fn add(&mut self, text: Cow<'a, str>, state: StateNumber) {
        self.lengths.insert(text.len());
        self.states
            .entry(text)
            .and_modify(|[_, second]| *second = second.or(Some(state)))
            .or_insert([Some(state), None]);
    }

    /// The pieces with which a text starts: length and state.
    fn at_start_of(&self, text: &str) -> impl Iterator<Item = (usize, StateNumber)> {
        let found =
            self.lengths.iter().filter_map(|length| Some((*length, self.states.get(text.get(..*length)?)?)));
        found.flat_map(|(length, states)| states.iter().flatten().map(move |state| (length, *state)))
    }
}

/// In how many ways a text consists of a write and appends.
enum Split {
    Impossible,
    /// In one way, with the states after these operations, from the last one to the first one.
    Unique(Vec<StateNumber>),
    Ambiguous,
}

/// Splits a text into pieces whose operations were called in time.
fn split(text: &str, writes: &Pieces, appends: &Pieces, is_called: impl Fn(StateNumber) -> bool) -> Split {
    // For each length of a prefix its last piece, and the length before that if it is an append. `None` if there are several.
    let mut last_pieces: BTreeMap<usize, Option<(StateNumber, Option<usize>)>> = BTreeMap::new();
    let mut before = None;
    loop {
        let (pieces, at) = before.map_or((writes, 0), |at| (appends, at));
        for (length, state) in pieces.at_start_of(&text[at..]).filter(|(_, state)| is_called(*state)) {
            last_pieces.entry(at + length).and_modify(|piece| *piece = None).or_insert(Some((state, before)));
        }
        let Some((next, _)) = last_pieces.range(before.map_or(0, |at| at + 1)..).next() else { break };
        before = Some(*next);
    }
    let (mut states, mut length) = (Vec::new(), Some(text.len()));
    while let Some(piece) = length.map(|length| last_pieces.get(&length)) {
        let Some(piece) = piece else { return Split::Impossible };
        let Some((state, before)) = piece else { return Split::Ambiguous };
        states.push(*state);
        length = *before;
    }
    Split::Unique(states)
}
