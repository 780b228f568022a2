//! Chooses a model for a file, and checks the file with it.

use super::any_model::{AnyModel, share_lists};
use super::long_history::{Reading, check_in_batches, count_and_discard};
use super::whole_history::report_whole;
use super::{Detail, Report, ReportedVerdict};
use crate::formats::{
    Data, Event, EventKind, EventSource, Events, Format, Function, ReadError, Static, read_history_in_batches,
};
use seaworthy_history::models::{
    Counter, Hash, Keyed, Lock, Queue, Register, Set, SharedLists, Transactions,
};
use seaworthy_history::{Budget, CycleStep, Value};
use std::collections::BTreeSet;
use std::io::Read;

/// One of this crate's models for checking history files. See [`Workload`] for the complete list.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StandardModel {
    /// [`Register`], also one per key.
    Register,
    /// [`Lock`].
    Lock,
    /// [`Set`].
    Set,
    /// [`Hash`](struct@Hash).
    Hash,
    /// [`Queue`].
    Queue,
    /// [`Transactions`] on several registers.
    Transactions,
}

/// What the clients of a history do, and so the model with which it is checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Workload {
    /// One of these models.
    Standard(StandardModel),
    /// [`Counter`].
    Counter,
    /// Transactions on [`Lists`](seaworthy_history::models::Lists).
    ListAppend,
}

impl StandardModel {
    /// The name of the model in lower case, as a user writes it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Register => "register",
            Self::Lock => "lock",
            Self::Set => "set",
            Self::Hash => "hash",
            Self::Queue => "queue",
            Self::Transactions => "transactions",
        }
    }

    /// Detects the model from the first operations in a file. If they are all reads, it assumes a register.
    pub fn recognise<R: Read>(events: &Events<R>) -> Self {
        let model = |event: &Event<'_>| match event.function {
            Function::Read | Function::Command => None,
            Function::Write | Function::CompareAndSet | Function::Append | Function::Delete => {
                Some(Self::Register)
            }
            Function::Acquire | Function::Release => Some(Self::Lock),
            Function::Add | Function::Remove | Function::Contains => Some(Self::Set),
            Function::HashSet | Function::HashGet | Function::HashDelete | Function::HashGetAll => {
                Some(Self::Hash)
            }
            Function::Enqueue | Function::Dequeue => Some(Self::Queue),
            Function::Transaction => Some(Self::Transactions),
        };
        events.find(model).unwrap_or(Self::Register)
    }
}

impl Workload {
    /// The name in lower case, as a user writes it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Standard(model) => model.name(),
            Self::Counter => "counter",
            Self::ListAppend => "list-append",
        }
    }

    /// Detects the workload from the first operations and answers in a file.
    pub fn recognise<R: Read>(events: &Events<R>) -> Self {
        let model = StandardModel::recognise(events);
        match model {
            StandardModel::Set if is_counter(events) => Self::Counter,
            StandardModel::Transactions if events.find(first_change) == Some(Function::Append) => {
                Self::ListAppend
            }
            StandardModel::Register
                if first_update(events) == Some(Function::Append) && reads_lists(events) == Some(true) =>
            {
                Self::ListAppend
            }
            _ => Self::Standard(model),
        }
    }
}

/// The function of the first event that isn't a read.
fn first_update<R: Read>(events: &Events<R>) -> Option<Function> {
    events.find(|event| Some(event.function).filter(|function| *function != Function::Read))
}

/// Whether the first read that returned something returned a list. `None` if there is no such read.
fn reads_lists<R: Read>(events: &Events<R>) -> Option<bool> {
    // A key with its value looks like a two-element list. The start of the first read tells them apart, because
    // only a key can be present there.
    let has_pairs =
        events.find(|event| (event.function == Function::Read).then(|| is_list(&event.value))) == Some(true);
    events.find(|event| answer_of_read(event, has_pairs).map(|answer| matches!(answer, Data::List(_))))
}

/// Whether the additions in a file go to a counter rather than to a set.
fn is_counter<R: Read>(events: &Events<R>) -> bool {
    match reads_lists(events) {
        Some(reads_lists) => !reads_lists,
        None => only_adds_numbers_again(events),
    }
}

/// Whether a file in which no read was answered adds some number twice, and does nothing that only a set can
/// do.
fn only_adds_numbers_again<R: Read>(events: &Events<R>) -> bool {
    let mut numbers = BTreeSet::new();
    let mut repeats = false;
    let other_event = events.find(|event| match (event.function, event.kind, &event.value) {
        (Function::Add, EventKind::Invoke, Some(Data::Integer(number))) => {
            repeats |= !numbers.insert(*number);
            None
        }
        (Function::Add, EventKind::Ok, None | Some(Data::Nil | Data::Integer(_))) => None,
        (Function::Read, EventKind::Invoke, _) | (_, EventKind::Fail | EventKind::Info, _) => None,
        _ => Some(()),
    });
    // Reads further on in a long file could still return a set.
    repeats && other_event.is_none() && events.is_in_memory()
}

fn is_list(value: &Option<Data<'_>>) -> bool {
    matches!(value, Some(Data::List(_)))
}

/// What a read returned, unless that is nil. If the file `has_pairs`, the answer follows its key in a list.
pub(super) fn answer_of_read<'a>(event: &'a Event<'a>, has_pairs: bool) -> Option<&'a Data<'a>> {
    if event.kind != EventKind::Ok || event.function != Function::Read {
        return None;
    }
    let answer = match event.value.as_ref()? {
        Data::List(items) if has_pairs && items.len() == 2 => &items[1],
        answer => answer,
    };
    (*answer != Data::Nil).then_some(answer)
}

/// The function of a transaction's first access that isn't a read, which is either a write or an append.
fn first_change(event: &Event<'_>) -> Option<Function> {
    let Some(Data::List(accesses)) = &event.value else { return None };
    accesses
        .iter()
        .filter_map(Data::to_access)
        .map(|(function, ..)| function)
        .find(|function| *function != Function::Read)
}

/// How [`check_events`] checks a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckOptions {
    /// The registers' initial value. `None` means nil, or the empty string if that is read in an EDN file with a `:key`
    /// field, as in Porcupine's tests.
    pub initial: Option<Value>,
    /// The work that a search may do.
    pub budget: Budget,
    /// Histories of registers and locks with more operations are [checked while they are read](super::check_while_reading).
    pub in_memory_max: usize,
}

impl Default for CheckOptions {
    /// Keeps about a million operations in memory.
    fn default() -> Self {
        Self { initial: None, budget: Budget::default(), in_memory_max: 1 << 20 }
    }
}

/// Reads a history and checks it. [`check_file`](super::check_file) also says what the verdict depends on.
///
/// # Errors
/// If the file cannot be read, or an event is wrong.
pub fn check_events<R: Read>(
    events: &mut Events<R>,
    model: StandardModel,
    options: CheckOptions,
) -> Result<Report, ReadError> {
    let CheckOptions { initial, budget, in_memory_max } = options;
    let initial = initial.unwrap_or_else(|| usual_initial(events));
    let reading = Reading { budget, in_memory_max, kept_max: usize::MAX, detail: Detail::Counterexample };
    check_workload(events, Workload::Standard(model), initial, reading, &mut Vec::new())
}

/// See [`CheckOptions::initial`].
pub(super) fn usual_initial<R: Read>(events: &Events<R>) -> Value {
    // The search stops at the first event without a key, or at the first read of an empty string.
    let reads_empty_text = |event: &Event<'_>| match (&event.key, answer_of_read(event, false)) {
        (None, _) => Some(false),
        (Some(_), Some(Data::Text(text))) if text.is_empty() => Some(true),
        _ => None,
    };
    if events.format() == Format::Edn && events.find(reads_empty_text) == Some(true) {
        "".into()
    } else {
        Value::Nil
    }
}

/// The reads of lists are made to share their memory in batches of this many operations.
pub(super) const BATCH: usize = 1 << 13;

/// Checks the events with the workload's model. This isn't generic, so that the models are compiled only once, in this
/// crate.
pub(super) fn check_workload(
    events: &mut dyn EventSource,
    workload: Workload,
    initial: Value,
    reading: Reading,
    cycle: &mut Vec<CycleStep>,
) -> Result<Report, ReadError> {
    let model = match workload {
        Workload::Standard(StandardModel::Register) => {
            let model = Keyed(Register::new(initial));
            return check_in_batches(&model, &Static::<Keyed<Register>>::new(), events, reading);
        }
        Workload::Standard(StandardModel::Lock) => {
            let model = Keyed(AnyModel::Lock(Lock));
            return check_in_batches(&model, &model, events, reading);
        }
        Workload::Standard(StandardModel::Set) => AnyModel::Set(Set::default()),
        Workload::Standard(StandardModel::Hash) => AnyModel::Hash(Hash),
        Workload::Standard(StandardModel::Queue) => AnyModel::Queue(Queue),
        Workload::Standard(StandardModel::Transactions) => AnyModel::Transactions(Transactions::new(initial)),
        Workload::ListAppend => AnyModel::SharedLists(SharedLists),
        Workload::Counter => {
            AnyModel::Counter(Counter::new(if let Value::Integer(sum) = initial { sum } else { 0 }))
        }
    };
    let model = Keyed(model);
    let mut removed = 0;
    let history = read_history_in_batches(&model, events, BATCH, &mut |recorder| {
        let count = recorder.operations().len();
        if removed == 0 && count < reading.kept_max {
            share_lists(&mut recorder.operations_mut()[count - BATCH..]);
            return reading.kept_max.min(count + BATCH);
        }
        count_and_discard(recorder, &mut removed)
    })?;
    if 0 < removed {
        let report = Report::new(&history, ReportedVerdict::NeedsWholeHistory);
        return Ok(Report { operations: removed + report.operations, ..report });
    }
    Ok(report_whole(
        &Keyed(model.0.made_for(&history.operations)),
        &history,
        reading.budget,
        reading.detail,
        cycle,
    )?)
}
