//! Decides the history of a register with appends without a search, if each text that was read can be
//! assembled in only one way.
//!
//! In that case, we know which operation came directly before each append that was seen, so the append acts
//! like a compare-and-set. An append that was not seen acts like a write of a value that is never read.
//! [`Zones`] decides such a history.
//!
//! If a value is written several times, as nil is by each delete, we don't know which of these writes a text
//! starts with. That takes a search, but the search need not try different orders of the appends.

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

/// The number of the state before all operations.
const INITIAL: StateNumber = 0;

/// The number of the operation that leads to a state other than [`INITIAL`].
fn operation_before(state: StateNumber) -> usize {
    state as usize - 1
}

/// See [`Model::decide`](crate::Model::decide). The state after operation *n* has the number *n* + 1.
pub(super) fn decide<'a>(
    start: &'a Value,
    operations: impl Iterator<Item = OperationView<'a, RegisterCommand, RegisterAnswer>>,
) -> Option<Decision> {
    let mut writes = Pieces::default();
    let mut appends = Pieces::default();
    let mut items = Vec::new();
    let mut reads = Vec::new();
    let mut written = FxHashMap::default();
    writes.add(start.text(), INITIAL);
    written.insert(INITIAL, start);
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
        // Every item starts as a write. `find_effects` corrects the reads, and the appends that were seen.
        let effect = NumberedEffect::Write(state);
        items.push(Item { call, end, effect, operation, is_required, is_answered: answer.is_some() });
    }
    let texts = Texts { written, appends, reads };
    if !texts.find_effects(&writes, &mut items) {
        return Some(Decision::NoOrder);
    }
    let state_count = items.len() + 1;
    Zones::default().decide(&items, state_count).or_else(|| texts.decide_with_repeated_writes(items))
}

/// The search of a history with repeated writes gets this many steps per operation.
/// [`Model::decide`](crate::Model::decide) has no budget, so its work must stay proportional to the history.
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
    /// Sets the effects of the reads and of the appends that they saw. Returns false if the reads contradict
    /// each other.
    fn find_effects(&self, writes: &Pieces, items: &mut [Item]) -> bool {
        for (read, value) in self.reads.iter().copied() {
            let text = value.text();
            let is_called = |state: StateNumber| {
                state == INITIAL || items[operation_before(state)].call <= items[read].end
            };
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
            let last_state = states[0];
            let is_same_value = match self.written.get(&last_state) {
                Some(written) => *written == value,
                None => Value::from(&*text) == *value,
            };
            if !is_same_value {
                return false;
            }
            items[read].effect = NumberedEffect::Read(last_state);
            for &[to, from] in states.array_windows() {
                let append = &mut items[operation_before(to)];
                let known_predecessor = append.effect.need();
                append.effect = NumberedEffect::Replace(from, to);
                if known_predecessor.is_some_and(|other| other != from) {
                    return false;
                }
            }
        }
        true
    }

    /// Lets all writes of one value lead to the same state, and searches for an order of the resulting effects.
    fn decide_with_repeated_writes(&self, mut items: Vec<Item>) -> Option<Decision> {
        let mut writes = Pieces::default();
        let mut first_states = FxHashMap::default();
        for state in 0..=items.len() as StateNumber {
            let first = match self.written.get(&state) {
                Some(value) => *first_states.entry(*value).or_insert_with(|| {
                    writes.add(value.text(), state);
                    state
                }),
                None => state,
            };
            if state != INITIAL {
                items[operation_before(state)].effect = NumberedEffect::Write(first);
            }
        }
        let has_repeated_writes = first_states.len() < self.written.len();
        if !has_repeated_writes {
            return None;
        }
        if !self.find_effects(&writes, &mut items) {
            return Some(Decision::NoOrder);
        }
        let history: Vec<_> = items.iter().map(operation_on_numbers).collect::<Option<_>>()?;
        let start = Value::Integer(INITIAL.into());
        let indices = Vec::from_iter(0..items.len() as u32);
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

/// Converts an item to an operation on a register that holds state numbers. Returns `None` for an ambiguous
/// read.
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
    /// For each text, the states after the first two operations that use it. Two are enough to show an
    /// ambiguity.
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

    /// Returns the length and the state of each piece that `text` starts with.
    fn at_start_of(&self, text: &str) -> impl Iterator<Item = (usize, StateNumber)> {
        let found =
            self.lengths.iter().filter_map(|length| Some((*length, self.states.get(text.get(..*length)?)?)));
        found.flat_map(|(length, states)| states.iter().flatten().map(move |state| (length, *state)))
    }
}

/// The ways to split a text into one write followed by appends.
enum Split {
    Impossible,
    /// There is exactly one way. These are the states after its operations, from the last to the first.
    Unique(Vec<StateNumber>),
    Ambiguous,
}

/// The last piece of some prefix of a text.
struct LastPiece {
    state: StateNumber,
    /// Where the piece begins if it is an append, or `None` if it is the write.
    appended_at: Option<usize>,
}

/// Splits a text into pieces whose operations were called in time.
fn split(text: &str, writes: &Pieces, appends: &Pieces, is_called: impl Fn(StateNumber) -> bool) -> Split {
    // This maps the length of each prefix that can be assembled to its last piece, or to `None` if several
    // pieces fit.
    let mut last_pieces: BTreeMap<usize, Option<LastPiece>> = BTreeMap::new();
    // Start with the write, and then try to append to each prefix that can be assembled, shortest first.
    let mut appended_at = None;
    loop {
        let pieces = if appended_at.is_some() { appends } else { writes };
        let at = appended_at.unwrap_or(0);
        for (length, state) in pieces.at_start_of(&text[at..]).filter(|(_, state)| is_called(*state)) {
            let piece = LastPiece { state, appended_at };
            last_pieces.entry(at + length).and_modify(|known| *known = None).or_insert(Some(piece));
        }
        let shortest_untried = appended_at.map_or(0, |at| at + 1);
        let Some((next, _)) = last_pieces.range(shortest_untried..).next() else { break };
        appended_at = Some(*next);
    }
    // Follow the last pieces back from the whole text to its write.
    let mut states = Vec::new();
    let mut remaining = Some(text.len());
    while let Some(length) = remaining {
        let Some(piece) = last_pieces.get(&length) else { return Split::Impossible };
        let Some(piece) = piece else { return Split::Ambiguous };
        states.push(piece.state);
        remaining = piece.appended_at;
    }
    Split::Unique(states)
}
