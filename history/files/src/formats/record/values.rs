//! Finds the argument and the answer of an operation among the fields of a record.

use super::RecordReader;
use super::parts::{Part, Record};
use crate::formats::Format;
use crate::formats::conventions::Doubt;
use crate::formats::event::{EventKind, Function};
use crate::formats::parsed_value::{Data, pair};
use crate::formats::role::Role;
use crate::formats::words::{ANY, Meaning};

/// An argument or an answer, with the role of the part that it came from.
pub(super) type Content<'a> = (Option<Data<'a>>, Role);

/// Whether an operation has an answer and no argument.
fn is_read(function: Function) -> bool {
    matches!(function, Function::Read | Function::Dequeue | Function::HashGetAll)
}

/// Whether an operation has an argument and no answer.
fn is_write(function: Function) -> bool {
    matches!(function, Function::Write | Function::Append | Function::Enqueue)
}

/// Whether the output of a record repeats its argument.
pub(super) fn is_echo(record: &Record<'_>) -> bool {
    let output = record.get(Role::Output).filter(|output| **output != Data::Nil);
    output.is_some() && [Role::Value, Role::Input].iter().any(|role| record.get(*role) == output)
}

impl RecordReader {
    /// Unpacks the maps that hold a request, and finds the name of the operation if it is in `type` or
    /// `kind`.
    pub(super) fn unpack_request(&mut self, record: &mut Record<'_>) {
        const NAMING: [Role; 2] = [Role::Function, Role::Kind];
        const CONTENT: [Role; 5] = [Role::Function, Role::Value, Role::Key, Role::Expected, Role::New];
        self.find_name_in_labels(record);
        for outer in [Role::Function, Role::Command, Role::Input, Role::Value] {
            let is_named = outer != Role::Function && record.has(Role::Function);
            let names = &mut self.names;
            let holds_request = if is_named {
                // Once the operation has its name, only the input may still be a map around the argument.
                outer == Role::Input && record.has_inside(outer, &CONTENT, names)
            } else {
                record.has_inside(outer, &NAMING, names) || record.has_inside(outer, &CONTENT, names)
            };
            if holds_request {
                let role_of_value = if outer == Role::Value { Role::Value } else { Role::Input };
                record.unpack(outer, role_of_value, names);
                self.find_name_in_labels(record);
            }
        }
    }

    /// Removes a `type` that names an operation from the labels, and uses it as the name unless there is one.
    fn find_name_in_labels(&self, record: &mut Record<'_>) {
        let is_name = |word: &str| EventKind::of_name(word).is_none() && self.words.function(word).is_some();
        let position = record.labels.iter().position(|label| {
            label.field.role == Some(Role::Kind)
                && self.words.chosen(&label.data.word()).is_none()
                && is_name(&label.data.word())
        });
        let Some(position) = position else { return };
        let is_named = is_name(&record.word(Role::Function));
        let label = record.labels.remove(position);
        if !is_named {
            // A field such as `action` may hold the type of the event instead.
            if let Some(other) = record.slot(Role::Function).replace(label)
                && Meaning::of(&other.data.word()).is_some()
            {
                record.labels.push(other);
            }
        }
    }

    /// Unpacks an output that is a map. If the output says how the operation ended, turns it into a label.
    pub(super) fn unpack_response(&mut self, record: &mut Record<'_>, function: Function) {
        const CONTENT: [Role; 8] = [
            Role::Kind,
            Role::Value,
            Role::Output,
            Role::Found,
            Role::Outcome,
            Role::Error,
            Role::Unknown,
            Role::Swapped,
        ];
        // If nothing else can hold the answer of a read, the field `read` does.
        if is_read(function) && !record.has(Role::Output) && !record.has(Role::Value) {
            *record.slot(Role::Output) = record.slot(Role::ReadMode).take();
        }
        let may_be_value = function == Function::HashGetAll || (is_read(function) && self.habits.writes_maps);
        if !may_be_value && record.has_inside(Role::Output, &CONTENT, &mut self.names) {
            self.habits.packs_answers |= is_read(function);
            record.unpack(Role::Output, Role::Output, &mut self.names);
        } else if self.habits.packs_answers || record.holds_chosen(Role::Output, &self.names) {
            record.unpack(Role::Output, Role::Output, &mut self.names);
        }
        if function == Function::CompareAndSet || (is_write(function) && !self.habits.writes_maps) {
            // The model can't use a map as the answer to these operations, but one of its fields may report a
            // failure.
            record.ignore_inside_answer(&mut self.names);
        }
        if self.is_output_an_outcome(record, function)
            && let Some(output) = record.slot(Role::Output).take()
        {
            if Meaning::of(&output.data.word()) == Some(Meaning::Ok) {
                self.habits.confirming_outputs[function as usize].get_or_insert(output.field);
            }
            record.labels.push(output);
        }
    }

    /// Whether the output says how the operation ended, instead of being its answer.
    fn is_output_an_outcome(&mut self, record: &Record<'_>, function: Function) -> bool {
        let Some(output) = record.part(Role::Output) else { return false };
        let word = output.data.word();
        if matches!(output.data, Data::Nil | Data::List(_)) || word.is_empty() {
            return false;
        }
        if function.answers_with_flag() && self.words.chosen_flag(&word).is_some() {
            return false;
        }
        match self.words.chosen(&word) {
            // The output of a successful read is its answer if a client wrote that word, unless another field
            // holds the answer.
            Some(Meaning::Ok) if is_read(function) => {
                return record.is_filled(Role::Value) || !self.written.contains(&word);
            }
            Some(_) => return true,
            None => {}
        }
        if function.answers_with_flag() && output.data.quoted_flag().is_some() {
            return false;
        }
        if self.habits.has_outcome_in_output && is_read(function) {
            return true;
        }
        if matches!(output.data, Data::Integer(_)) || is_echo(record) {
            return false;
        }
        if is_read(function) || function == Function::HashGet {
            self.is_outcome_of_read(record, function, &word)
        } else if matches!(output.data, Data::Boolean(_)) {
            is_write(function) || (function == Function::Delete && self.habits.has_outcome_in_output)
        } else {
            self.is_outcome_of_update(output, function, &word)
        }
    }

    /// Whether `word`, the output of a read, is an outcome rather than the value that was read.
    fn is_outcome_of_read(&mut self, record: &Record<'_>, function: Function, word: &str) -> bool {
        let has_value = record.is_filled(Role::Value) && is_read(function);
        if self.names.is_chosen(Role::Output) || (self.habits.writes_outcome_words && !has_value) {
            return false;
        }
        match Meaning::of(word) {
            Some(Meaning::Ok | Meaning::Return) => {
                self.habits.has_outcome_in_output |= has_value;
                record.has(Role::Value)
            }
            Some(Meaning::Invoke) | None => false,
            Some(_) if self.words.is_text(word) => false,
            Some(Meaning::Absent) => {
                self.doubt(Doubt::NilWord(word.to_owned()));
                true
            }
            Some(_) => true,
        }
    }

    /// Whether `word`, the text in the output of any other operation, is an outcome.
    fn is_outcome_of_update(&mut self, output: &Part<'_>, function: Function, word: &str) -> bool {
        let is_number = word.parse::<u16>().is_ok();
        let meaning = if is_number { None } else { Meaning::of_status(word) };
        self.habits.confirms_writes |= meaning == Some(Meaning::Ok);
        // A write may also return the previous value.
        if meaning.is_none() && self.written.contains(word) {
            return false;
        }
        let is_outcome = self.habits.has_outcome_in_output
            || self.words.chosen(ANY).is_some()
            || (meaning.is_some() && (self.habits.confirms_writes || !self.habits.writes_outcome_words));
        let is_unused = output.data.is_placeholder()
            && self.habits.confirming_outputs[function as usize].is_none()
            && (is_write(function) || function == Function::Delete);
        let is_http_success = matches!(word, "200" | "201" | "204");
        if !is_outcome && meaning.is_none() && !is_unused && !is_http_success {
            self.doubt_word(output.field, word, EventKind::Ok);
        }
        is_outcome
    }

    /// Finds the outcome of an operation whose labels say nothing. A status code in its output may mean that
    /// it was refused, and so may an empty output if other operations are confirmed there.
    pub(super) fn outcome_by_output(&mut self, record: &Record<'_>, function: Function) -> Meaning {
        let may_be_refused =
            is_write(function) || matches!(function, Function::CompareAndSet | Function::Acquire);
        if !may_be_refused || is_echo(record) {
            return Meaning::Return;
        }
        let word = record.word(Role::Output);
        let is_answer = function.answers_with_flag() && self.words.chosen_flag(&word).is_some();
        if is_answer {
            return Meaning::Return;
        }
        let confirming = &mut self.habits.confirming_outputs[function as usize];
        let doubted = match record.part(Role::Output).map(|output| (output.field, word.parse::<i64>())) {
            // A count of 1, or an HTTP success.
            Some((field, Ok(1 | 200 | 201 | 204))) => {
                confirming.get_or_insert(field);
                None
            }
            Some((field, Ok(..0))) => Some(field),
            // A count of 0, or an HTTP error.
            Some((_, Ok(0 | 400..600))) => *confirming,
            _ if word.is_empty() => *confirming,
            _ => None,
        };
        let Some(field) = doubted else { return Meaning::Return };
        if let Some(chosen) = self.words.chosen(&word).or(self.words.chosen(ANY)) {
            return chosen;
        }
        self.doubt_word(field, &word, EventKind::Ok);
        Meaning::Return
    }

    /// Takes the argument of an operation out of the record.
    pub(super) fn argument<'a>(&mut self, record: &mut Record<'a>, function: Function) -> Content<'a> {
        if self.has_commands == Some(true) {
            return record.take_json(Role::Command);
        }
        let (argument, role) = self.take_argument(record, function);
        let remembers_written =
            self.is_learning || self.names.has_seen(Role::Output) || self.names.has_seen(Role::Expected);
        if remembers_written
            && (is_write(function) || function == Function::CompareAndSet)
            && let Some(argument) = &argument
        {
            self.written.add(argument);
        }
        (argument, role)
    }

    fn take_argument<'a>(&mut self, record: &mut Record<'a>, function: Function) -> Content<'a> {
        let roles = match self.has_whole_operations {
            Some(true) => [Role::Input, Role::Value, Role::New],
            _ => [Role::Value, Role::Input, Role::New],
        };
        // Prefer a real value to a placeholder, and that to an empty field.
        let filled = roles.into_iter().filter(|role| record.is_filled(*role));
        let filled = filled.min_by_key(|role| record.get(*role).is_some_and(Data::is_placeholder));
        let role = filled.or(roles.into_iter().find(|role| record.has(*role))).unwrap_or(Role::Value);
        let has_pair = matches!(record.get(role), Some(Data::List(_)));
        if function == Function::CompareAndSet && !has_pair && self.names.has_seen(Role::Expected) {
            let new = record.either(Role::New, role);
            let values = [Role::Expected, new].map(|role| record.take(role).unwrap_or(Data::Nil));
            return (Some(Data::List(values.into())), new);
        }
        let argument = record.take(role);
        if is_write(function)
            && let Some(written) = &argument
        {
            self.habits.writes_maps |= written.fields().is_some_and(|mut fields| fields.next().is_some());
            self.habits.writes_outcome_words |= matches!(written, Data::Text(_) | Data::Boolean(_))
                && self.names.has_seen(Role::Output)
                && Meaning::of(&written.word()).is_some();
        }
        (self.with_pair(argument, function), role)
    }

    /// The answer of an operation that took effect.
    pub(super) fn answer<'a>(&mut self, record: &mut Record<'a>, function: Function) -> Content<'a> {
        let is_whole_operation = self.has_whole_operations == Some(true);
        let found = record.get(Role::Found).and_then(Data::to_flag);
        let output = record.get(Role::Output);
        let is_in_output = match function {
            Function::Read | Function::Dequeue | Function::HashGet if found == Some(false) => {
                return (Some(Data::Nil), Role::Found);
            }
            Function::Contains if found.is_some() => return (found.map(Data::Boolean), Role::Found),
            Function::CompareAndSet if self.names.has_seen(Role::Swapped) => {
                let is_swapped = record.get(Role::Swapped).and_then(Data::to_flag) == Some(true);
                return (Some(Data::Boolean(is_swapped)), Role::Swapped);
            }
            Function::CompareAndSet if self.names.has_seen(Role::Expected) => {
                if let Some(output) = output
                    && !output.word().is_empty()
                {
                    return (Some(output.clone()), Role::Output);
                }
                // The end may repeat the new value. Any other text is its answer.
                let is_answer = |value: &Data<'_>| {
                    matches!(value, Data::Boolean(_))
                        || (value.is_other_text_than_ok() && self.written.lacks(&value.word()))
                };
                return match record.get(Role::Value) {
                    Some(value) if !is_whole_operation && is_answer(value) => {
                        (Some(value.clone()), Role::Value)
                    }
                    _ => (None, Role::Output),
                };
            }
            _ if is_read(function) => return self.answer_of_read(record),
            // These have both an argument and an answer, so one field cannot hold both.
            Function::HashGet | Function::Contains => {
                output.is_some() || (is_whole_operation && !record.has(Role::Input))
            }
            _ if !record.has(Role::Value) => true,
            Function::Transaction => output.is_some_and(Data::is_transaction),
            _ if is_whole_operation => output.is_some(),
            Function::CompareAndSet | Function::Acquire | Function::Release => {
                output.is_some_and(|output| *output != Data::Nil)
            }
            _ => matches!(output, Some(Data::Boolean(_))),
        };
        let role = if is_in_output { Role::Output } else { Role::Value };
        let answer = if is_whole_operation { record.get(role).cloned() } else { record.take(role) };
        (self.with_pair(answer, function), role)
    }

    fn answer_of_read<'a>(&mut self, record: &mut Record<'a>) -> Content<'a> {
        let habits = &mut self.habits;
        let is_whole_operation = self.has_whole_operations == Some(true);
        let has_answer = |role, other| {
            let is_unused = record.get(role).is_some_and(Data::is_placeholder) && record.is_filled(other);
            record.is_filled(role) && !is_unused
        };
        habits.answers_in_value |= has_answer(Role::Value, Role::Output);
        habits.answers_in_output |= has_answer(Role::Output, Role::Value);
        let role = match (habits.answers_in_value, habits.answers_in_output) {
            _ if self.names.is_chosen(Role::Output) && self.names.has_seen(Role::Output) => Role::Output,
            (true, false) => Role::Value,
            (false, true) => Role::Output,
            _ if is_whole_operation || record.get(Role::Value) == Some(&Data::Nil) => {
                record.either(Role::Output, Role::Value)
            }
            _ => record.either(Role::Value, Role::Output),
        };
        let other = if role == Role::Value { Role::Output } else { Role::Value };
        // Many programs leave out a field that is empty.
        let file_has_found = self.names.has_seen(Role::Found);
        let shows_omissions = habits.answers_in_value
            || habits.answers_in_output
            || (file_has_found && !record.has(Role::Found));
        let has_optional_fields =
            is_whole_operation || habits.packs_answers || record.has(other) || file_has_found;
        let may_be_omitted = self.format != Format::Csv && shows_omissions && has_optional_fields;
        if let Some(part) = record.part(other)
            && has_answer(other, role)
            && record.get(role) != Some(&part.data)
            && !self.names.is_chosen(Role::Output)
        {
            self.doubt(Doubt::Answer { field: self.names.name(part.field).to_owned(), role: other });
        }
        let is_other_zero = record.get(other) == Some(&Data::Integer(0));
        let answer = if is_whole_operation { record.get(role).cloned() } else { record.take(role) };
        if answer.is_none() && may_be_omitted {
            let omitted = if is_other_zero { Data::Integer(0) } else { Data::Nil };
            return (Some(omitted), role);
        }
        (answer, role)
    }

    /// In a table, splits a cell that holds both values of a compare-and-set or an `hset`.
    pub(super) fn with_pair<'a>(&self, value: Option<Data<'a>>, function: Function) -> Option<Data<'a>> {
        match (self.format, function) {
            (Format::Csv, Function::CompareAndSet | Function::HashSet) => value.map(pair),
            _ => value,
        }
    }
}
