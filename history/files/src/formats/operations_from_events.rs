//! Collects the operations of a file from its events.

use super::event::{Event, EventKind, Function, Process};
use super::mistake::{FormatError, Mistake, ReadError};
use super::origins::Origins;
use super::parsed_value::Data;
use super::same_time::order_by_lines;
use super::{EventSource, Events, Recorded};
use indexmap::IndexSet;
use rustc_hash::FxBuildHasher;
use seaworthy_history::{Operation, Outcome, Recorder, Value};
use std::io::Read;
use std::marker::PhantomData;

/// The operations of a file.
#[derive(Clone, Debug)]
pub struct History<C, A> {
    /// The operations, in the order of their starts in the file.
    pub operations: Vec<Operation<C, A>>,
    /// The number of operations that never ended, even though their process started another one. Their outcome counts
    /// as unknown.
    pub abandoned: usize,
    /// The final event, if it was skipped because the file ends in the middle of it.
    pub cut_off: Option<Box<FormatError>>,
    /// The processes that have names instead of numbers.
    names: IndexSet<String, FxBuildHasher>,
    /// If this is set, each operation's `process` holds its index, so that reports can name its line.
    origins: Option<Box<Origins>>,
}

/// Processes with names are numbered from this value upwards.
const FIRST_NAMED: u64 = 1 << 63;

impl<C, A> History<C, A> {
    /// The number or name of a process, as it is written in the file. Characters that could control a terminal are replaced.
    pub fn process_name(&self, process: u64) -> String {
        if let Some(origins) = &self.origins {
            return origins.describe(process as usize);
        }
        let is_hidden = |character: char| {
            character.is_control() || matches!(character, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
        };
        let name = process.checked_sub(FIRST_NAMED).and_then(|index| self.names.get_index(index as usize));
        name.map_or_else(|| process.to_string(), |name| name.replace(is_hidden, "\u{fffd}"))
    }

    /// The client of the operation with this index. The history must have been [read for
    /// rules](super::ReadOptions::is_for_rules).
    pub(crate) fn client(&self, operation: usize) -> u64 {
        self.origins.as_ref().expect("they were kept").client_number(operation)
    }

    /// The times that the file states for each operation's call and end. The history must have been read for
    /// rules.
    pub(crate) fn stated_times(&self) -> &[[Option<u64>; 2]] {
        &self.origins.as_ref().expect("they were kept").times
    }

    /// Names an operation by its line and its client. The history must have been read for rules.
    pub(crate) fn operation_name(&self, operation: usize) -> String {
        self.origins.as_ref().expect("they were kept").operation_name(operation)
    }
}

/// Reads all the operations in a file.
///
/// # Errors
/// Fails if the file can't be read, or if an event is invalid or inconsistent with earlier ones.
pub fn read_history<M: Recorded, R: Read>(
    events: &mut Events<R>,
) -> Result<History<M::Command, M::Answer>, ReadError> {
    read_whole_history(&Static::<M>::new(), events)
}

/// Like [`read_history`], with an interpreter.
pub(crate) fn read_whole_history<M: Interpreter>(
    model: &M,
    events: &mut dyn EventSource,
) -> Result<History<M::Command, M::Answer>, ReadError> {
    let no_limit = usize::MAX;
    read_history_in_batches(model, events, no_limit, &mut |_| no_limit)
}

/// Like [`Recorded`], for a model that is chosen while the program runs, or that belongs to another crate.
pub trait Interpreter {
    /// The model's commands.
    type Command;
    /// The model's answers.
    type Answer;

    /// See [`Recorded::READS_LISTS`].
    fn reads_lists(&self) -> bool;

    /// See [`Recorded::command`].
    fn command_of(&self, event: &Event<'_>) -> Result<Self::Command, Mistake>;

    /// See [`Recorded::answer`].
    fn answer_of(&self, command: &Self::Command, event: &Event<'_>) -> Result<Option<Self::Answer>, Mistake>;

    /// See [`Recorded::with_previous`].
    fn with_previous(&self, _: &Self::Command, _: Value) -> Option<(Self::Command, Outcome<Self::Answer>)> {
        None
    }
}

/// The [`Interpreter`] of a model that is known at compile time.
pub(crate) struct Static<M>(PhantomData<M>);

impl<M> Static<M> {
    pub(crate) fn new() -> Self {
        Self(PhantomData)
    }
}

impl<M: Recorded> Interpreter for Static<M> {
    type Command = M::Command;
    type Answer = M::Answer;

    #[inline(always)]
    fn reads_lists(&self) -> bool {
        M::READS_LISTS
    }

    #[inline(always)]
    fn command_of(&self, event: &Event<'_>) -> Result<M::Command, Mistake> {
        M::command(event)
    }

    #[inline(always)]
    fn answer_of(&self, command: &M::Command, event: &Event<'_>) -> Result<Option<M::Answer>, Mistake> {
        M::answer(command, event)
    }

    fn with_previous(
        &self,
        command: &M::Command,
        previous: Value,
    ) -> Option<(M::Command, Outcome<M::Answer>)> {
        M::with_previous(command, previous)
    }
}

/// Removes operations from a recorder that has reached its limit, and returns the next limit.
type TakeBatch<'a, C, A> = dyn FnMut(&mut Recorder<C, A>) -> usize + 'a;

/// Like [`read_history`], but calls `take` whenever `limit` operations are in memory. Returns the operations
/// that remain.
pub(crate) fn read_history_in_batches<M: Interpreter>(
    model: &M,
    events: &mut dyn EventSource,
    mut limit: usize,
    take: &mut TakeBatch<M::Command, M::Answer>,
) -> Result<History<M::Command, M::Answer>, ReadError> {
    let mut recorder = Recorder::new();
    let mut names: IndexSet<String, FxBuildHasher> = IndexSet::default();
    let mut file_has_times = None;
    let mut abandoned = 0;
    let are_pairs_keys = events.conventions().are_pairs_keys;
    // Knossos treats a register's nil as an unknown answer. In sets and transactions, nil means that there is
    // nothing.
    let is_nil_known = events.conventions().is_nil_unknown.is_none() && model.reads_lists();
    let orders_same_time = events.conventions().orders_same_time;
    let is_joined = events.conventions().origins.as_ref().is_some_and(|origins| origins.is_joined);
    if orders_same_time || is_joined {
        // Both need all operations in memory, so no batch is taken.
        limit = usize::MAX;
    }
    let cut_off = events.read_all(&mut |event| {
        let has_time = event.time.is_some();
        let is_untimed_failure = !has_time && event.kind.is_without_answer();
        // The first event decides whether the file has times. Only `fail` and `info` may lack theirs.
        if !is_untimed_failure && has_time != *file_has_times.get_or_insert(has_time) {
            let help = "write the time of all events, or order them by their lines with `--order lines`";
            // Leaving out a line with an answer could hide a violation.
            let has_answer = event.kind == EventKind::Ok && event.value.is_some();
            let mistake = Mistake::new(event.places.time, "only some events have a time", help);
            return Err(mistake.maybe_truncated_if(!has_time && !has_answer));
        }
        if are_pairs_keys {
            event.split_key(model.reads_lists());
        }
        event.is_nil_unknown &= !is_nil_known;
        let process = match &event.process {
            Process::Number(number) => *number,
            Process::Name(name) => match names.get_index_of(&**name) {
                Some(index) => FIRST_NAMED + index as u64,
                None => FIRST_NAMED + names.insert_full(name.to_string()).0 as u64,
            },
        };
        if is_untimed_failure && file_has_times == Some(true) {
            // The end of an operation without an answer constrains nothing, so any time will do.
            event.time = recorder.open(process).map(|open| open.call);
        }
        if event.kind != EventKind::Invoke {
            return end_operation(model, &mut recorder, process, event);
        }
        let command = model.command_of(event).map_err(|mistake| {
            let is_in_argument = event.value.is_none() || mistake.at == event.places.value;
            mistake.maybe_truncated_if(is_in_argument)
        })?;
        if let Some(open) = recorder.open(process) {
            abandoned += 1;
            let time = event.time.map(|time| time.max(open.call));
            recorder.end_at(process, Outcome::Unknown, time).expect("the process has an open operation");
        }
        if limit <= recorder.operations().len() {
            limit = take(&mut recorder);
        }
        recorder.call_at(process, command, event.time).expect("the process has no open operation");
        Ok(())
    })?;
    let mut operations = recorder.finish();
    if orders_same_time {
        order_by_lines(&mut operations);
    }
    let origins = events.conventions().origins.clone().map(Box::new);
    if origins.is_some() {
        for (operation, index) in operations.iter_mut().zip(0..) {
            operation.process = index;
        }
    }
    Ok(History { operations, abandoned, cut_off, names, origins })
}

/// Ends the open operation of a process. On a mistake, the history is left unchanged.
#[inline(always)]
fn end_operation<M: Interpreter>(
    model: &M,
    recorder: &mut Recorder<M::Command, M::Answer>,
    process: u64,
    event: &Event<'_>,
) -> Result<(), Mistake> {
    let Some(operation) = recorder.open(process) else {
        if event.kind == EventKind::Info {
            // A client may report trouble outside of any operation.
            return Ok(());
        }
        let help = match recorder.operations() {
            [] => {
                "write an `invoke` before it; if this is a whole operation, name its times with --column start=NAME \
                   and --column end=NAME or --column duration=NAME"
            }
            _ => "write an `invoke` of this process before it; it can do only one operation at a time",
        };
        return Err(Mistake::new(event.places.process, "this process has no open operation", help));
    };
    if let Some(time) = event.time
        && time < operation.call
    {
        let help = "take all times from one clock that never goes back; --unit NAME=ms gives the unit of a field, \
                    and --column duration=NAME says that the field holds the time since the start";
        let lacks_digits = time.checked_ilog10() < operation.call.checked_ilog10();
        let mistake = Mistake::new(event.places.time, "the operation ends before it starts", help);
        return Err(mistake.maybe_truncated_if(lacks_digits));
    }
    let outcome = match event.kind {
        EventKind::Ok => model.answer_of(&operation.command, event)?.map_or(Outcome::Done, Outcome::Ok),
        EventKind::Fail => Outcome::Failed,
        EventKind::Info | EventKind::Invoke => Outcome::Unknown,
    };
    let operation = recorder.end_at(process, outcome, event.time).expect("it is open");
    operation.position = event.position;
    if event.is_previous_value
        && event.kind == EventKind::Ok
        && let Some(previous) = &event.value
        && let Some((command, outcome)) = model.with_previous(&operation.command, previous.to_any_value())
    {
        operation.command = command;
        operation.outcome = outcome;
    }
    Ok(())
}

impl Event<'_> {
    /// If the value is a pair of a key and a value, moves the key into `key`.
    #[inline]
    fn split_key(&mut self, reads_lists: bool) {
        let Some(Data::List(items)) = &mut self.value else { return };
        let [key, value] = items.as_slice() else { return };
        let is_list = matches!(value, Data::List(_));
        let has_key = match self.function {
            Function::Transaction | Function::Command | Function::HashGetAll => false,
            Function::CompareAndSet | Function::HashSet => is_list,
            Function::Read if reads_lists => is_list || *value == Data::Nil || self.kind == EventKind::Invoke,
            _ => true,
        };
        // If the first item is a list, this is a map rather than a key with its value.
        if !has_key || self.key.is_some() || matches!(key, Data::List(_)) {
            return;
        }
        let value = items.pop();
        self.key = items.pop();
        self.value = value;
        self.places.key = self.places.value;
    }
}
