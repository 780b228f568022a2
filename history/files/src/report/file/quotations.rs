//! Finds the operations of a counterexample in their file. This rereads the file, so that the check itself
//! need not keep any lines.

use super::{FileError, Open};
use crate::formats::{Event, Interpreter, Mistake, Quotation, ReadOptions, key_of, read_whole_history};
use crate::report::ShownOperation;
use seaworthy_history::{Outcome, Value};
use std::collections::BTreeMap;

/// Quotes the events of each shown operation. `known` holds their indices in the history, if the check kept
/// those.
pub(super) fn quotations(
    open: &mut Open<'_>,
    reading: &ReadOptions,
    shown: &[ShownOperation],
    known: Option<Vec<usize>>,
) -> Result<Vec<Vec<Quotation>>, FileError> {
    let indices = match known {
        Some(known) => known.into_iter().map(Some).collect(),
        None => indices(open, reading, shown)?,
    };
    let mut found = open(reading)?.quote(indices.iter().flatten().copied())?;
    Ok(indices.iter().map(|index| index.and_then(|index| found.remove(&index)).unwrap_or_default()).collect())
}

/// Finds the index in the history of each shown operation, or `None` if it cannot be distinguished from
/// another operation.
fn indices(
    open: &mut Open<'_>,
    reading: &ReadOptions,
    shown: &[ShownOperation],
) -> Result<Vec<Option<usize>>, FileError> {
    let history = read_whole_history(&Keys, &mut open(reading)?)?;
    // With a coarse clock, one process has several operations with the same times.
    let mut groups: BTreeMap<_, BTreeMap<&str, Group>> = BTreeMap::new();
    for (position, ShownOperation { process, start, end, .. }) in shown.iter().enumerate() {
        groups.entry((*start, *end)).or_default().entry(process).or_default().positions.push(position);
    }
    for (index, operation) in history.operations.iter().enumerate() {
        let end = (operation.outcome != Outcome::Unknown).then_some(operation.end);
        if let Some(processes) = groups.get_mut(&(operation.call, end))
            && let Some(group) = processes.get_mut(&*history.process_name(operation.process))
        {
            group.indices.push(index);
        }
    }
    let groups = Vec::from_iter(groups.into_values().flat_map(BTreeMap::into_values));
    let key = |index: &usize| &history.operations[*index].command;
    // All operations of a counterexample have the same key.
    let shown_key =
        groups.iter().find(|group| group.is_certain()).and_then(|group| group.indices.first()).map(key);
    let mut found = vec![None; shown.len()];
    for mut group in groups {
        // A counterexample shows at most one failed operation.
        if !group.is_certain() {
            group.indices.retain(|index| history.operations[*index].outcome != Outcome::Failed);
        }
        if !group.is_certain() {
            group.indices.retain(|index| Some(key(index)) == shown_key);
        }
        if group.is_certain() {
            for (position, index) in group.positions.into_iter().zip(group.indices) {
                found[position] = Some(index);
            }
        }
    }
    Ok(found)
}

/// Operations with the same process and times, given by their positions in the counterexample and their
/// indices in the history.
#[derive(Default)]
struct Group {
    positions: Vec<usize>,
    indices: Vec<usize>,
}

impl Group {
    fn is_certain(&self) -> bool {
        self.positions.len() == self.indices.len()
    }
}

/// Reads only the key of each operation.
struct Keys;

impl Interpreter for Keys {
    type Command = Value;
    type Answer = ();

    fn reads_lists(&self) -> bool {
        false
    }

    fn command_of(&self, event: &Event<'_>) -> Result<Value, Mistake> {
        Ok(key_of(event))
    }

    fn answer_of(&self, _: &Value, _: &Event<'_>) -> Result<Option<()>, Mistake> {
        Ok(None)
    }
}
