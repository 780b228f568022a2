//! Turns a row of a table, or a map, into events. A record is one event, or a whole operation with its start and end.

mod parts;
mod clock;
mod outcome;
mod written_texts;
mod values;
mod previous_values;
mod commands;

pub(super) use parts::Record;

use super::conventions::Doubt;
use super::event::{
    Event, EventKind, Function, Places, Process, Visit, parse_position, unknown_function, unknown_kind,
};
use super::jepsen_signs::JepsenSigns;
use super::missing_end::LostOperation;
use super::mistake::Mistake;
use super::names::{Field, Names};
use super::parsed_value::Data;
use super::role::Role;
use super::time::TimeUnit;
use super::words::{Meaning, Words, help_for_flag};
use super::{Format, ReadOptions};
use clock::Clock;
use outcome::Timeouts;
use parts::Part;
use seaworthy_history::safe_text::shell_quoted;
use std::borrow::Cow;
use std::collections::BTreeMap;
use values::Content;
use written_texts::WrittenTexts;

/// What the readers of tables and of maps know about their file.
#[derive(Clone, Debug)]
pub(super) struct RecordReader {
    pub(super) format: Format,
    pub(super) names: Names,
    pub(super) words: Words,
    pub(super) times: TimeUnit,
    pub(super) clock: Clock,
    /// Whether each record is a whole operation. The first record decides this.
    pub(super) has_whole_operations: Option<bool>,
    /// Whether each record has a [workload command](commands). If the options allow such commands, the first
    /// record decides this.
    pub(super) has_commands: Option<bool>,
    pub(super) habits: Habits,
    pub(super) jepsen: JepsenSigns,
    pub(super) timeouts: Timeouts,
    pub(super) doubts: Vec<Doubt>,
    /// The first word in a table that was read as nil, such as `None`.
    pub(super) nil_cell: Option<String>,
    pub(super) written: WrittenTexts,
    /// See [`Sample::has_unset_times`](super::conventions::Sample::has_unset_times).
    pub(super) has_unset_times: bool,
    /// Whether the reader is only learning the file's habits. If so, it skips mistakes, which a later record may
    /// resolve.
    pub(super) is_learning: bool,
    /// Whether the next record is the remainder of a truncated line. If so, it sets `lost` and produces no
    /// events.
    pub(super) is_reading_truncated_line: bool,
    pub(super) lost: Option<LostOperation>,
    /// The open operation of each process, if [`Habits::has_nameless_ends`].
    open: BTreeMap<String, Function>,
    /// See [`ReadOptions::uses_times`].
    uses_times: Option<bool>,
    has_failed_cas_compared: bool,
    is_failed_timeout_unknown: Option<bool>,
}

/// What the records so far have revealed about the program that wrote the file. This decides how ambiguous
/// records are read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Habits {
    /// For each function, the field that has reported its success.
    success_fields: [Option<Field>; Function::NAMES.len()],
    /// Whether the end of an operation does not repeat its name.
    pub(super) has_nameless_ends: bool,
    answers_in_value: bool,
    answers_in_output: bool,
    /// Whether the output of a read is a map around its answer.
    packs_answers: bool,
    /// Whether the output of a read says how it ended.
    has_outcome_in_output: bool,
    /// Whether the output of a write says that it succeeded.
    confirms_writes: bool,
    /// For each function, the output field that has confirmed it with a word such as `OK`, a count of 1, or
    /// an HTTP status.
    confirming_outputs: [Option<Field>; Function::NAMES.len()],
    /// Whether `swapped` has ever been false. If so, an empty `swapped` does not mean false.
    denies_swaps: bool,
    writes_maps: bool,
    /// Whether a word such as `ok` or `pending` is written as a value.
    writes_outcome_words: bool,
}

impl RecordReader {
    pub(super) fn new(format: Format, options: &ReadOptions) -> Self {
        Self {
            format,
            names: Names::new(&options.columns),
            words: Words {
                outcomes: options.outcomes.clone(),
                operations: options.operations.clone(),
                values: options.values.clone(),
            },
            times: TimeUnit::default(),
            clock: Clock::new(&options.units),
            has_whole_operations: None,
            has_commands: (!options.is_for_rules).then_some(false),
            habits: Habits::default(),
            jepsen: JepsenSigns::default(),
            timeouts: Timeouts::default(),
            doubts: Vec::new(),
            nil_cell: None,
            written: WrittenTexts::default(),
            has_unset_times: false,
            is_learning: false,
            is_reading_truncated_line: false,
            lost: None,
            open: BTreeMap::new(),
            uses_times: options.uses_times,
            has_failed_cas_compared: options.has_failed_cas_compared,
            is_failed_timeout_unknown: options.is_failed_timeout_unknown,
        }
    }

    /// Passes the events of a record to `visit`, if a client caused them.
    pub(super) fn read(&mut self, record: &mut Record<'_>, visit: &mut Visit<'_>) -> Result<(), Mistake> {
        // The process may also be inside the request, where it only shows once that is unpacked.
        let outer_process = record.has(Role::Process).then(|| process_of(record));
        if !outer_process.as_ref().is_some_and(Process::is_nemesis) {
            let has_commands = *self.has_commands.get_or_insert_with(|| record.has_workload_command());
            if has_commands {
                record.keep_only_command();
            } else {
                self.unpack_request(record);
            }
        }
        let process = outer_process.unwrap_or_else(|| process_of(record));
        if process.is_nemesis() {
            self.jepsen.has_nemesis = true;
            return Ok(());
        }
        let is_call = self.is_call(record);
        if self.is_reading_truncated_line {
            self.lost = Some(self.lost_operation(record, is_call));
            return Ok(());
        }
        let event = Event { process, ..Event::blank() };
        let is_whole_operation =
            *self.has_whole_operations.get_or_insert(record.has(Role::Start) && !is_call);
        let result = if is_whole_operation {
            self.visit_operation(record, event, visit)
        } else {
            self.visit_event(record, event, is_call, visit)
        };
        record.note_uses(&mut self.names);
        if self.is_learning { Ok(()) } else { result }
    }

    fn lost_operation(&mut self, record: &Record<'_>, is_call: bool) -> LostOperation {
        let is_end = self.has_whole_operations == Some(false) && record.has(Role::Kind) && !is_call;
        let start = self.start_time(record, record.either(Role::Start, Role::Time)).ok().flatten();
        LostOperation {
            is_harmless: is_end || self.function(record) == Ok(Function::Read),
            start: start.map(|start| start.time.saturating_sub(start.step / 2)),
        }
    }

    /// Passes on a record that is the start or the end of an operation.
    fn visit_event<'a>(
        &mut self,
        record: &mut Record<'a>,
        mut event: Event<'a>,
        is_call: bool,
        visit: &mut Visit<'_>,
    ) -> Result<(), Mistake> {
        self.require_event(record)?;
        event.function = self.function_of_event(record, is_call)?;
        // A record that ends an operation shows that the call has returned.
        let has_returned = true;
        let is_command_of_own_store = event.function == Function::Command
            && record.has(Role::Command)
            && self.has_commands != Some(true);
        let content;
        if is_command_of_own_store {
            if record.word(Role::ReadMode) == "stale" {
                return Ok(());
            }
            if !is_call {
                event.kind = kind_of(self.outcome(record, event.function, has_returned)?);
            }
            // No time is set, because Seaworthy's own events are already in order, and several can share one
            // virtual time.
            let role = record.either(Role::Output, Role::Command);
            content = (record.take(role), role);
        } else {
            if is_call {
                event.kind = EventKind::Invoke;
                content = self.argument(record, event.function);
            } else {
                (event.kind, content) = self.outcome_and_answer(record, event.function, has_returned)?;
            }
            let own_time = if is_call { Role::Start } else { Role::End };
            let has_own_times = self.names.has_seen(Role::Start) && self.names.has_seen(Role::End);
            let time = if has_own_times { record.either(Role::Time, own_time) } else { Role::Time };
            event.set_time(self.time_of_event(record, time, event.kind)?);
        }
        fill(&mut event, record, content, Role::Time)?;
        event.key = self.key(record);
        visit(&mut event)
    }

    /// The role of the field that tells when an operation has ended, if a record is a whole operation.
    #[inline]
    pub(super) fn end_role(&self) -> Role {
        let has_durations = self.names.is_chosen(Role::Duration) || !self.names.has_seen(Role::End);
        if has_durations && self.names.has_seen(Role::Duration) { Role::Duration } else { Role::End }
    }

    /// Passes on the start and the end of a record that is a whole operation.
    fn visit_operation<'a>(
        &mut self,
        record: &mut Record<'a>,
        mut call: Event<'a>,
        visit: &mut Visit<'_>,
    ) -> Result<(), Mistake> {
        let start = self.start_time(record, Role::Start)?;
        let end_role = self.end_role();
        // Recorders have several ways to say that an operation never ended.
        let end = match record.get(end_role) {
            Some(Data::Integer(i64::MAX)) => None,
            Some(Data::Integer(0)) if start.is_some_and(|start| 0 < start.time) && end_role == Role::End => {
                None
            }
            Some(data) if data.is_unset_time() => None,
            _ => self.end_time(record, end_role)?,
        };
        let is_row_cut = self.format == Format::Csv && !record.has(end_role) && record.labels.is_empty();
        if start.is_none() || is_row_cut || !self.names.has_seen(end_role) {
            let help = "write both times, and an empty `end` if there was no answer; --column start=NAME and --column \
                        end=NAME say which is which";
            return Err(Mistake::new(record.start, "the operation lacks its start or its end", help));
        }
        call.function = self.function(record)?;
        let (kind, answer) = self.outcome_and_answer(record, call.function, end.is_some())?;
        if kind == EventKind::Invoke || (kind == EventKind::Ok && end.is_none()) {
            let help = "write `ok` with the time of the answer, `fail`, or `info` if the outcome is unknown";
            return Err(Mistake::new(record.at(Role::Kind), "the operation has no end", help));
        }
        call.key = self.key(record);
        let mut end_event = Event { kind, ..call.clone() };
        call.set_time(start);
        end_event.set_time(end.or(start));
        let argument = self.argument(record, call.function);
        fill(&mut call, record, argument, Role::Start)?;
        fill(&mut end_event, record, answer, end_role)?;
        visit(&mut call)?;
        visit(&mut end_event)
    }

    /// Finds out how an operation ended, and what it answered.
    fn outcome_and_answer<'a>(
        &mut self,
        record: &mut Record<'a>,
        function: Function,
        has_returned: bool,
    ) -> Result<(EventKind, Content<'a>), Mistake> {
        if self.has_commands == Some(true) {
            let kind = match self.outcome(record, function, has_returned)? {
                Meaning::Return | Meaning::Refused if !has_returned => EventKind::Info,
                meaning => kind_of(meaning),
            };
            return Ok((kind, record.take_json(Role::Output)));
        }
        self.unpack_response(record, function);
        let answered = |answer| Ok((EventKind::Ok, (Some(answer), Role::Kind)));
        let meaning = match self.outcome(record, function, has_returned)? {
            Meaning::Return if has_returned => self.outcome_by_output(record, function),
            meaning => meaning,
        };
        // The role `Expected` tells `fill` that the content is a previous value.
        if has_returned && let Some(previous) = self.previous_value(record, function, meaning) {
            return Ok((EventKind::Ok, (Some(previous), Role::Expected)));
        }
        let kind = match (meaning, function) {
            (Meaning::Return | Meaning::Refused, _) if !has_returned => EventKind::Info,
            (Meaning::Absent, Function::Read | Function::Dequeue | Function::HashGet | Function::Delete) => {
                return answered(Data::Nil);
            }
            (Meaning::Absent, Function::Contains | Function::Remove) => {
                return answered(Data::Boolean(false));
            }
            (Meaning::Refused, Function::CompareAndSet) if self.has_failed_cas_compared => {
                return answered(Data::Boolean(false));
            }
            (meaning, _) => kind_of(meaning),
        };
        let kind = if kind == EventKind::Ok { self.read_flag(record, function)? } else { kind };
        if kind == EventKind::Ok {
            return Ok((kind, self.answer(record, function)));
        }
        Ok((kind, (self.with_pair(record.get(Role::Value).cloned(), function), Role::Value)))
    }

    /// Replaces the word in `swapped` or `found` with true or false, if the answer depends on it. Returns
    /// `info` if the word means an error, and `ok` otherwise.
    fn read_flag(&mut self, record: &mut Record<'_>, function: Function) -> Result<EventKind, Mistake> {
        let role = match function {
            Function::CompareAndSet => Role::Swapped,
            Function::Read | Function::Dequeue | Function::HashGet | Function::Contains => Role::Found,
            _ => return Ok(EventKind::Ok),
        };
        let Some(part) = record.slot(role).as_mut() else { return Ok(EventKind::Ok) };
        let flag = self.words.flag(&part.data);
        if self.words.is_error(&part.data.word()) {
            return Ok(EventKind::Info);
        }
        let is_empty = flag.is_none() && part.data.word().is_empty();
        let needs_word = role == Role::Swapped && self.habits.denies_swaps;
        if is_empty && !needs_word {
            return Ok(EventKind::Ok);
        }
        self.habits.denies_swaps |= role == Role::Swapped && flag == Some(false);
        part.data = Data::Boolean(flag.ok_or_else(|| self.unknown_flag(part))?);
        Ok(EventKind::Ok)
    }

    /// The error for an unknown word in a field that should say yes or no.
    fn unknown_flag(&self, part: &Part<'_>) -> Mistake {
        let name = self.names.name(part.field);
        let word = part.data.word();
        let help = format!("{}; or give the field another role with --column", help_for_flag(&word));
        let is_prefix = ["true", "false"].iter().any(|flag| flag.starts_with(&*word));
        let problem = if word.is_empty() { "is empty" } else { "has an unknown word" };
        Mistake::new(part.at, format!("the field {name:?} {problem}"), help).maybe_truncated_if(is_prefix)
    }

    fn function_of_event(&mut self, record: &Record<'_>, is_call: bool) -> Result<Function, Mistake> {
        let function = self.function(record);
        let is_unrecognised_end = function.is_err() && !is_call;
        // A table row that lacks the cell altogether is truncated rather than nameless.
        let is_truncated = self.format == Format::Csv && !record.has(Role::Function);
        let is_nameless = is_unrecognised_end && record.word(Role::Function).is_empty() && !is_truncated;
        self.habits.has_nameless_ends |= is_nameless && self.is_learning;
        if self.habits.has_nameless_ends {
            let process = record.word(Role::Process);
            match (&function, self.open.remove(&*process)) {
                (Ok(function), _) if is_call => {
                    self.open.insert(process.into_owned(), *function);
                }
                (_, Some(started)) if is_nameless => return Ok(started),
                _ => {}
            }
        }
        if is_unrecognised_end {
            let stand_in = Function::Transaction;
            let has_returned = true;
            // Parse the outcome in any case, so that a wrong type is reported before a wrong name.
            let kind = kind_of(self.outcome(record, stand_in, has_returned)?);
            // An end without an answer needs no name.
            if is_nameless && kind.is_without_answer() {
                return Ok(stand_in);
            }
        }
        function
    }

    fn function(&self, record: &Record<'_>) -> Result<Function, Mistake> {
        if self.has_commands == Some(true) {
            return Ok(Function::Command);
        }
        let name = record.either(Role::Function, Role::Command);
        let word = record.word(name);
        let is_named = matches!(record.get(Role::Function), Some(Data::Text(_)));
        let is_own_command = !is_named && record.has(Role::Command) && !record.has(Role::Value);
        let is_transaction = |role| record.get(role).is_some_and(Data::is_transaction);
        match (self.words.function(&word), record.get(name)) {
            (Some(function), _) => Ok(function),
            _ if is_own_command && self.format != Format::Csv => Ok(Function::Command),
            _ if [Role::Value, Role::Input, Role::Output].into_iter().any(is_transaction) => {
                Ok(Function::Transaction)
            }
            (_, Some(Data::Integer(_) | Data::Boolean(_))) => {
                let help = format!(
                    "say what each number stands for, such as --operation read={}",
                    shell_quoted(&word)
                );
                Err(Mistake::new(record.at(name), "the operation is a number", help))
            }
            (_, None) if self.format != Format::Csv || self.has_whole_operations == Some(true) => {
                let help = "name the field that holds the operation with --column operation=NAME, and explain its words \
                            with --operation, such as read=fetch";
                Err(Mistake::new(record.start, "the field `f` is missing", help))
            }
            _ => Err(unknown_function(&word, record.at(name))),
        }
    }

    /// Takes the key out of the record. In a table, an empty cell means that there is none.
    fn key<'a>(&self, record: &mut Record<'a>) -> Option<Data<'a>> {
        record.take_key().filter(|key| self.format != Format::Csv || *key != Data::Nil)
    }

    /// Checks that a record has the process and the type that every event needs. In a table, a missing cell
    /// counts as empty.
    fn require_event(&self, record: &Record<'_>) -> Result<(), Mistake> {
        let is_table = self.format == Format::Csv;
        let missing = match record.get(Role::Process) {
            None if !is_table && !record.has(Role::Function) => "the fields `process` and `f` are",
            None if !is_table => "the field `process` is",
            None | Some(Data::Nil | Data::Text(_)) if record.word(Role::Process).is_empty() => {
                let help = "write the number or name of the client";
                return Err(Mistake::new(record.at(Role::Process), "the process is missing", help));
            }
            _ if record.labels.iter().any(|label| !label.data.word().is_empty()) => return Ok(()),
            _ if is_table && self.names.has_seen(Role::Kind) => {
                return Err(unknown_kind("", record.at(Role::Kind)));
            }
            _ => "the field `type` is",
        };
        let mut help = "an event needs a `process`, a `type` and an operation `f`".to_owned();
        let ignored: Vec<_> = self.names.ignored().map(|field| format!("{:?}", field.name)).collect();
        if !ignored.is_empty() {
            let ignored = ignored.join(", ");
            help += &format!(
                ", and a whole operation a `start` and an `end`; --column ROLE=NAME gives a role to {ignored}"
            );
        }
        Err(Mistake::new(record.start, format!("{missing} missing"), help))
    }
}

fn process_of(record: &Record<'_>) -> Process<'static> {
    match record.get(Role::Process) {
        Some(Data::Integer(number @ 0..)) => Process::Number(*number as u64),
        _ => Process::parse(Cow::Owned(record.word(Role::Process).into_owned())),
    }
}

fn kind_of(meaning: Meaning) -> EventKind {
    match meaning {
        Meaning::Return | Meaning::Ok => EventKind::Ok,
        Meaning::Absent | Meaning::Refused | Meaning::Fail => EventKind::Fail,
        Meaning::Error | Meaning::Info => EventKind::Info,
        Meaning::Invoke => EventKind::Invoke,
    }
}

/// Sets the value and the position of an event, and the places of its parts.
fn fill<'a>(
    event: &mut Event<'a>,
    record: &Record<'_>,
    content: Content<'a>,
    time_role: Role,
) -> Result<(), Mistake> {
    let (data, value_role) = content;
    // If the value comes from one of these fields, the record says explicitly that the read found nothing.
    event.is_nil_unknown = !matches!(value_role, Role::Found | Role::Kind);
    event.is_previous_value = value_role == Role::Expected;
    event.value = data;
    event.places = Places {
        process: record.at(Role::Process),
        kind: record.at(Role::Kind),
        function: record.at(Role::Function),
        key: record.at(Role::Key),
        value: record.at(value_role),
        time: record.at(time_role),
    };
    event.position = parse_position(&record.word(Role::Position), record.at(Role::Position))?;
    Ok(())
}
