//! Turns a row of a table, or a map, into events. A record is one event, or a whole operation with its start and end.

use super::event::{Event, EventKind, Function, Places, Process, Visit, parse_position};
use super::mistake::Mistake;
use super::parsed_value::Data;
use super::parsed_value::pair;
use super::role::{Names, ROLES, Role};
use super::time::TimeUnit;
use super::{Format, ReadOptions};
use std::borrow::Cow;

/// The cells of a row, or the fields of a map, by their roles.
#[derive(Default)]
pub(super) struct Record<'a> {
    parts: [Option<Part<'a>>; ROLES],
    /// Where it starts.
    pub(super) start: u32,
    /// The place of the parts that it lacks.
    pub(super) absent_at: u32,
}

struct Part<'a> {
    data: Data<'a>,
    at: u32,
    rank: u8,
}

impl<'a> Record<'a> {
    /// Adds a part, unless one with a lower rank has its role.
    pub(super) fn set(&mut self, (role, rank): (Role, u8), data: Data<'a>, at: u32) {
        let part = &mut self.parts[role as usize];
        if part.as_ref().is_none_or(|other| rank <= other.rank) {
            *part = Some(Part { data, at, rank });
        }
    }

    fn get(&self, role: Role) -> Option<&Data<'a>> {
        self.parts[role as usize].as_ref().map(|part| &part.data)
    }

    fn take(&mut self, role: Role) -> Option<Data<'a>> {
        self.parts[role as usize].as_mut().map(|part| std::mem::replace(&mut part.data, Data::Nil))
    }

    fn at(&self, role: Role) -> u32 {
        self.parts[role as usize].as_ref().map_or(self.absent_at, |part| part.at)
    }

    /// The first of these roles that it has, or else the last one.
    fn either(&self, first: Role, second: Role) -> Role {
        if self.get(first).is_some() { first } else { second }
    }

    /// A part as a name. It is empty if the part is missing.
    pub(super) fn word(&self, role: Role) -> Cow<'_, str> {
        match self.get(role) {
            Some(Data::Text(text)) => Cow::Borrowed(text.trim_ascii().trim_start_matches(':')),
            None | Some(Data::Nil) => Cow::Borrowed(""),
            Some(other) => Cow::Owned(other.to_any_value().to_string()),
        }
    }

    /// Whether the output is the answer although there is a value, too. It may also say only that all went well.
    fn has_answer_apart(&self, function: Function) -> bool {
        let is_status =
            |text: &str| EventKind::of_name(text).is_some() || text.eq_ignore_ascii_case("success");
        match (function, self.get(Role::Output)) {
            (_, None) => false,
            (_, Some(Data::Text(text))) if is_status(text) => false,
            (Function::HashGet | Function::Contains, _) => true,
            (Function::Read | Function::Dequeue | Function::HashGetAll, _) => {
                self.get(Role::Value) == Some(&Data::Nil)
            }
            (Function::Transaction, Some(output)) => output.is_transaction(),
            (Function::CompareAndSet | Function::Acquire | Function::Release, Some(output)) => {
                *output != Data::Nil
            }
            (_, Some(output)) => *output == Data::Boolean(false),
        }
    }

    /// Takes the operation, key and value out of an input that is a map, and the value out of its output, as the tests
    /// of Porcupine record them.
    fn unpack(&mut self, names: &Names) {
        for outer in [Role::Input, Role::Output] {
            let Some(Data::List(fields)) = self.get(outer) else { continue };
            let (fields, at) = (fields.clone(), self.at(outer));
            for field in fields {
                let Data::List(field) = field else { continue };
                let Ok([Data::Text(name), data]) = <[Data; 2]>::try_from(field) else { continue };
                match names.role(&name) {
                    Some((Role::Value, _)) => self.set((outer, 0), data, at),
                    Some(role @ (Role::Function | Role::Key, _)) => self.set(role, data, at),
                    _ => {}
                }
            }
        }
    }
}

/// What the readers of tables and of maps know about their file.
#[derive(Clone, Debug)]
pub(super) struct RecordReader {
    pub(super) format: Format,
    pub(super) names: Names,
    pub(super) times: TimeUnit,
    /// Whether each record is a whole operation. The first one decides.
    pub(super) has_operations: Option<bool>,
    ignores_times: bool,
}

impl RecordReader {
    pub(super) fn new(format: Format, options: &ReadOptions) -> Self {
        let (names, ignores_times) = (Names::new(&options.columns), options.uses_times == Some(false));
        Self { format, names, times: TimeUnit::default(), has_operations: None, ignores_times }
    }

    /// Passes the events of a record to `visit`, if a client caused them.
    pub(super) fn read(&mut self, record: &mut Record<'_>, visit: &mut Visit<'_>) -> Result<(), Mistake> {
        let process = match record.get(Role::Process) {
            Some(Data::Integer(number @ 0..)) => Process::Number(*number as u64),
            _ => Process::parse(Cow::Owned(record.word(Role::Process).into_owned())),
        };
        if process.is_nemesis() {
            return Ok(());
        }
        let kind = EventKind::parse(&record.word(Role::Kind), record.at(Role::Kind));
        let is_operation = record.get(Role::Start).is_some() && kind != Ok(EventKind::Invoke);
        let mut event = Event { process, is_nil_unknown: self.format == Format::Edn, ..Event::blank() };
        if *self.has_operations.get_or_insert(is_operation) {
            return self.operation(record, event, kind, visit);
        }
        self.require(record, Role::Process, "process")?;
        if matches!(&event.process, Process::Name(name) if name.is_empty()) {
            let help = "write the number or name of the client";
            return Err(Mistake::new(record.at(Role::Process), "the process is missing", help));
        }
        self.require(record, Role::Kind, "type")?;
        event.kind = kind?;
        let apart = if event.kind == EventKind::Invoke { Role::Input } else { Role::Output };
        let mut value = record.either(Role::Value, apart);
        event.function = self.function(record, value, event.kind)?;
        if event.kind == EventKind::Ok && record.has_answer_apart(event.function) {
            value = Role::Output;
        }
        if event.function == Function::Command && record.get(Role::Command).is_some() {
            if record.word(Role::ReadMode) == "stale" {
                return Ok(());
            }
            value = record.either(Role::Output, Role::Command);
        } else if !self.ignores_times {
            // Seaworthy's own events are in their order, and several can happen at the same virtual time.
            event.time = match self.time(record, Role::Time) {
                // In EDN the lines order the events if the times cannot.
                Err(_) if self.format == Format::Edn => None,
                time => time?,
            };
        }
        self.fill(&mut event, record, value, Role::Time)?;
        (event.key, event.value) = (self.key(record), self.value(record.take(value), event.function));
        visit(&mut event)
    }

    /// Passes on the start and the end of a record that is a whole operation.
    fn operation<'a>(
        &mut self,
        record: &mut Record<'a>,
        mut call: Event<'a>,
        kind: Result<EventKind, Mistake>,
        visit: &mut Visit<'_>,
    ) -> Result<(), Mistake> {
        if record.get(Role::Function).is_none() {
            record.unpack(&self.names);
        }
        if matches!(record.get(Role::Function), Some(Data::Integer(_))) {
            let help = "each test of Porcupine numbers its operations in its own way: write `get`, `put` or another name";
            return Err(Mistake::new(record.at(Role::Function), "the operation is a number", help));
        }
        let (argument, answer) =
            (record.either(Role::Input, Role::Value), record.either(Role::Output, Role::Value));
        let (start, end) = (self.time(record, Role::Start)?, self.time(record, Role::End)?);
        if start.is_none() || (record.get(Role::End).is_none() && record.get(Role::Kind).is_none()) {
            let help =
                "write both times, and an empty `end` if there was no answer; --column says which is which";
            return Err(Mistake::new(record.start, "the operation lacks its start or its end", help));
        }
        let kind = match (record.word(Role::Kind).is_empty(), end) {
            (true, Some(_)) => EventKind::Ok,
            (true, None) => EventKind::Info,
            (false, _) => kind?,
        };
        if kind == EventKind::Invoke || (kind == EventKind::Ok && end.is_none()) {
            let help = "write `ok` with the time of the answer, `fail`, or `info` if the outcome is unknown";
            return Err(Mistake::new(record.at(Role::Kind), "the operation has no end", help));
        }
        call.function = self.function(record, argument, EventKind::Invoke)?;
        self.fill(&mut call, record, argument, Role::Start)?;
        (call.key, call.time) = (self.key(record), start);
        let mut last = Event { kind, time: end.or(start), ..call.clone() };
        self.fill(&mut last, record, answer, Role::End)?;
        // These have an argument and an answer, which one value cannot both be.
        let lacks_answer =
            argument == answer && matches!(call.function, Function::HashGet | Function::Contains);
        last.value = self.value(record.get(answer).filter(|_| !lacks_answer).cloned(), call.function);
        call.value = self.value(record.take(argument), call.function);
        visit(&mut call)?;
        visit(&mut last)
    }

    /// Sets the position of an event, and the places of its parts.
    fn fill(
        &self,
        event: &mut Event<'_>,
        record: &Record<'_>,
        value: Role,
        time: Role,
    ) -> Result<(), Mistake> {
        let [process, kind, function, key, value, time] =
            [Role::Process, Role::Kind, Role::Function, Role::Key, value, time].map(|role| record.at(role));
        event.places = Places { process, kind, function, key, value, time };
        event.position = parse_position(&record.word(Role::Position), record.at(Role::Position))?;
        Ok(())
    }

    fn function(&self, record: &Record<'_>, value: Role, kind: EventKind) -> Result<Function, Mistake> {
        let name = record.either(Role::Function, Role::Command);
        let is_named = matches!(record.get(Role::Function), Some(Data::Text(_)));
        let is_own = !is_named && record.get(Role::Command).is_some() && record.get(Role::Value).is_none();
        match Function::parse(&record.word(name), record.at(name)) {
            Err(_) if is_own && self.format != Format::Csv => Ok(Function::Command),
            Err(_) if record.get(value).is_some_and(Data::is_transaction) => Ok(Function::Transaction),
            Err(_)
                if record.get(name).is_none() && self.format != Format::Csv && kind.is_without_answer() =>
            {
                Ok(Function::Transaction)
            }
            Err(mistake) => self.require(record, name, "f").and(Err(mistake)),
            function => function,
        }
    }

    fn key<'a>(&self, record: &mut Record<'a>) -> Option<Data<'a>> {
        record.take(Role::Key).filter(|key| self.format != Format::Csv || *key != Data::Nil)
    }

    fn value<'a>(&self, value: Option<Data<'a>>, function: Function) -> Option<Data<'a>> {
        match (self.format, function) {
            (Format::Csv, Function::CompareAndSet | Function::HashSet) => value.map(pair),
            _ => value,
        }
    }

    fn time(&mut self, record: &Record<'_>, role: Role) -> Result<Option<u64>, Mistake> {
        let time = record.get(role).filter(|time| **time != Data::Nil);
        time.map(|time| self.times.read(time, record.at(role))).transpose()
    }

    /// A map must have this field. A row that lacks a cell has an empty one.
    fn require(&self, record: &Record<'_>, role: Role, name: &str) -> Result<(), Mistake> {
        if record.get(role).is_some() || self.format == Format::Csv {
            return Ok(());
        }
        let help = "an event has a `process`, a `type` and an operation `f`";
        Err(Mistake::new(record.start, format!("the field `{name}` is missing"), help))
    }
}
