//! Histories as tables: `process,type,operation,value,time`.
//!
//! A first line with names of columns may change their order, leave some out, and add `key` and `position`. A text with a
//! comma or a quote is written in double quotes, as usual. A compare-and-set has two values: `1 2`.

use super::data::Data;
use super::event::{Event, EventKind, Function, Places, Process, Visit};
use super::mistake::Mistake;
use super::notation::{Notation, Stop, on_one_line};
use super::time::TimeUnit;
use memchr::memchr;
use std::borrow::Cow;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Column {
    Process,
    Kind,
    Function,
    Key,
    Value,
    Time,
    Position,
    Other,
}

/// Reads the lines of a table.
#[derive(Clone, Debug)]
pub(super) struct TableReader {
    columns: Vec<Column>,
    times: TimeUnit,
}

impl TableReader {
    pub(super) fn new() -> Self {
        let columns = [Column::Process, Column::Kind, Column::Function, Column::Value, Column::Time];
        Self { columns: columns.to_vec(), times: TimeUnit::default() }
    }

    /// Reads a line. It may also have the names of the columns.
    pub(super) fn read(&mut self, line: &str, visit: &mut Visit<'_>) -> Result<(), Stop> {
        if line.is_empty() {
            return Ok(());
        }
        let mut places = Places::default();
        let (mut process, mut kind, mut function) = (Process::Number(0), "", "");
        let (mut key, mut value, mut time, mut position) = (None, None, None, None);
        let mut at = 0;
        for column in &self.columns {
            if line.len() < at {
                break;
            }
            let place = at as u32;
            let end = match column {
                Column::Key | Column::Value | Column::Time => {
                    let (field, end) = field(line, at)?;
                    let present = (at < end).then_some(field);
                    match column {
                        Column::Key => (key, places.key) = (present, place),
                        // Programs write nothing for a value that does not exist.
                        Column::Value => (value, places.value) = (Some(present.unwrap_or(Data::Nil)), place),
                        _ => (time, places.time) = (present, place),
                    }
                    end
                }
                _ => {
                    let end = word_end(line, at);
                    let name = trimmed(&line[at..end]);
                    match column {
                        Column::Process => {
                            (process, places.process) = (Process::parse(Cow::Borrowed(name)), place);
                        }
                        Column::Kind => (kind, places.kind) = (name, place),
                        Column::Function => (function, places.function) = (name, place),
                        Column::Position => position = name.parse().ok(),
                        _ => {}
                    }
                    end
                }
            };
            at = end + 1;
        }
        if process.is_nemesis() {
            return Ok(());
        }
        if process == Process::Name(Cow::Borrowed("")) {
            let help = "write the number or name of the client";
            return Err(Mistake::new(places.process, "the process is missing", help).into());
        }
        let kind = match EventKind::parse(kind, places.kind) {
            Ok(kind) => kind,
            Err(mistake) => {
                self.columns = header(line).ok_or(mistake)?;
                return Ok(());
            }
        };
        let function = Function::parse(function, places.function)?;
        if matches!(function, Function::CompareAndSet | Function::HashSet) {
            value = value.map(pair);
        }
        let time = time.map(|time| self.times.read(&time, places.time)).transpose()?;
        Ok(visit(&mut Event { process, kind, function, key, value, time, position, places })?)
    }
}

/// Whether this line names the columns.
pub(super) fn is_header(line: &str) -> bool {
    header(line).is_some()
}

/// The columns, if this line names them.
fn header(line: &str) -> Option<Vec<Column>> {
    let column = |name: &str| match name.trim_matches([' ', '"']) {
        "process" => Column::Process,
        "type" => Column::Kind,
        "operation" | "f" => Column::Function,
        "key" => Column::Key,
        "value" => Column::Value,
        "time" => Column::Time,
        "position" | "revision" => Column::Position,
        _ => Column::Other,
    };
    let columns: Vec<Column> = line.split(',').map(column).collect();
    let required = [Column::Process, Column::Kind, Column::Function];
    required.iter().all(|column| columns.contains(column)).then_some(columns)
}

/// The field that starts at `at`, and the position after it.
fn field(line: &str, at: usize) -> Result<(Data<'_>, usize), Stop> {
    let rest = &line[at..];
    match rest.as_bytes().first() {
        Some(b'"') => quoted(line, at),
        Some(b'[') => {
            let mut notation = Notation::new(line, false, true);
            notation.at = at;
            let list = notation.value().map_err(|stop| on_one_line(stop, line))?;
            Ok((list, notation.at))
        }
        _ => {
            let end = word_end(line, at);
            Ok((Data::of_word(line[at..end].trim_ascii()), end))
        }
    }
}

/// The position of the next comma, or the end of the line. Fields are short: a loop is faster than a search by blocks.
fn word_end(line: &str, at: usize) -> usize {
    let length = line.as_bytes()[at..].iter().position(|byte| *byte == b',');
    length.map_or(line.len(), |length| at + length)
}

/// The word without spaces and quotes around it.
fn trimmed(word: &str) -> &str {
    match word.as_bytes() {
        [b' ' | b'"', ..] | [.., b' ' | b'"'] => word.trim_matches([' ', '"']),
        _ => word,
    }
}

/// The text in quotes that starts at `at`, in which two quotes stand for one.
fn quoted(line: &str, at: usize) -> Result<(Data<'_>, usize), Stop> {
    let bytes = line.as_bytes();
    let mut end = at + 1;
    let mut has_quotes = false;
    loop {
        end += memchr(b'"', &bytes[end..]).ok_or_else(|| on_one_line(Stop::Incomplete, line))?;
        if bytes.get(end + 1) != Some(&b'"') {
            break;
        }
        has_quotes = true;
        end += 2;
    }
    let text = &line[at + 1..end];
    let text = if has_quotes { Cow::Owned(text.replace("\"\"", "\"")) } else { Cow::Borrowed(text) };
    if !matches!(bytes.get(end + 1), None | Some(b',')) {
        return Err(
            Mistake::new(end as u32 + 1, "a comma is missing here", "write a quote in a text twice").into()
        );
    }
    Ok((Data::Text(text), end + 1))
}

/// The two values of a compare-and-set, which may be one text: `1 2`.
fn pair(value: Data<'_>) -> Data<'_> {
    match value {
        Data::Text(Cow::Borrowed(text)) => match text.split_once(' ') {
            Some((from, to)) => Data::List(vec![Data::of_word(from), Data::of_word(to)]),
            None => value,
        },
        _ => value,
    }
}
