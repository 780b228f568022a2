//! Histories as tables: `process,type,operation,value,time`.
//!
//! A first line with names of columns may change their order, leave some out, and add `key` and `position`. A text with a
//! comma or a quote is written in double quotes, as usual. A compare-and-set has two values: `1 2`. If the names of
//! the columns have semicolons between them, as some spreadsheets write, so have the cells.

use super::event::{Event, EventKind, Function, Places, Process, Visit, parse_position};
use super::mistake::Mistake;
use super::notation::{Notation, Stop, on_one_line};
use super::parsed_value::Data;
use super::time::TimeUnit;
use memchr::memchr;
use std::borrow::Cow;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Column {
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
    pub(super) columns: Vec<Column>,
    /// The byte between two cells: a comma or a semicolon.
    separator: u8,
    pub(super) times: TimeUnit,
}

impl TableReader {
    pub(super) fn new() -> Self {
        let columns = [Column::Process, Column::Kind, Column::Function, Column::Value, Column::Time];
        Self { columns: columns.to_vec(), separator: b',', times: TimeUnit::default() }
    }

    /// Reads a line. It may also have the names of the columns.
    pub(super) fn read(&mut self, line: &str, visit: &mut Visit<'_>) -> Result<(), Stop> {
        if line.is_empty() {
            return Ok(());
        }
        let mut spans = [(ABSENT, ABSENT); Column::Other as usize + 1];
        let mut at = 0;
        for column in &self.columns {
            if line.len() < at {
                break;
            }
            let end = cell_end(line, at, *column, self.separator)?;
            spans[*column as usize] = (at as u32, end as u32);
            at = end + 1;
        }
        let cell = |column: Column| Cell::new(line, spans[column as usize]);
        let (process, kind, function) = (cell(Column::Process), cell(Column::Kind), cell(Column::Function));
        let (key, value, time) = (cell(Column::Key), cell(Column::Value), cell(Column::Time));
        let position = cell(Column::Position);
        let places = Places {
            process: process.at,
            kind: kind.at,
            function: function.at,
            key: key.at,
            value: value.at,
            time: time.at,
        };
        let process = Process::parse(Cow::Borrowed(process.word()));
        if process.is_nemesis() {
            return Ok(());
        }
        if matches!(&process, Process::Name(name) if name.is_empty()) {
            // Spreadsheets write empty rows so.
            if line.bytes().all(|byte| byte == self.separator) {
                return Ok(());
            }
            let help = "write the number or name of the client";
            return Err(Mistake::new(places.process, "the process is missing", help).into());
        }
        let kind = match EventKind::parse(kind.word(), places.kind) {
            Ok(kind) => kind,
            Err(mistake) => {
                (self.columns, self.separator) = header(line).ok_or(mistake)?;
                return Ok(());
            }
        };
        let function = Function::parse(function.word(), places.function)?;
        let key = if key.word().is_empty() { None } else { Some(key.data()?) };
        let value = match function {
            _ if !value.is_present => None,
            Function::CompareAndSet | Function::HashSet => Some(pair(value.data()?)),
            _ => Some(value.data()?),
        };
        let time = match time.word() {
            "" => None,
            word => Some(self.times.read(&Data::of_word(word), places.time)?),
        };
        let position = parse_position(position.word(), position.at)?;
        Ok(visit(&mut Event {
            process,
            kind,
            function,
            key,
            value,
            is_nil_unknown: false,
            time,
            position,
            places,
        })?)
    }
}

/// Whether this line names the columns.
pub(super) fn is_header(line: &str) -> bool {
    header(line).is_some()
}

/// The columns and their separator, if this line names them.
fn header(line: &str) -> Option<(Vec<Column>, u8)> {
    let column = |name: &str| match &*name.trim_matches([' ', '"']).to_ascii_lowercase() {
        "process" => Column::Process,
        "type" => Column::Kind,
        "operation" | "f" => Column::Function,
        "key" => Column::Key,
        "value" => Column::Value,
        "time" => Column::Time,
        "position" | "revision" => Column::Position,
        _ => Column::Other,
    };
    let required = [Column::Process, Column::Kind, Column::Function];
    b",;".iter().find_map(|separator| {
        let columns: Vec<Column> = line.split(char::from(*separator)).map(column).collect();
        required.iter().all(|column| columns.contains(column)).then_some((columns, *separator))
    })
}

/// The position of a cell that a line lacks.
const ABSENT: u32 = u32::MAX;

/// The text between two commas, as it is written.
#[derive(Clone, Copy)]
struct Cell<'a> {
    text: &'a str,
    at: u32,
    /// Whether the line has this column.
    is_present: bool,
}

impl<'a> Cell<'a> {
    /// A cell that the line lacks is an empty one at its end.
    #[inline(always)]
    fn new(line: &'a str, (at, end): (u32, u32)) -> Self {
        match at {
            ABSENT => Self { text: "", at: line.len() as u32, is_present: false },
            _ => Self { text: &line[at as usize..end as usize], at, is_present: true },
        }
    }

    /// The text without spaces and quotes around it.
    #[inline(always)]
    fn word(&self) -> &'a str {
        match self.text.as_bytes() {
            [b' ' | b'"', ..] | [.., b' '] => self.text.trim_matches([' ', '"']),
            _ => self.text,
        }
    }

    /// The value. Programs write nothing for one that does not exist.
    #[inline(always)]
    fn data(&self) -> Result<Data<'a>, Stop> {
        let text = self.text.trim_ascii();
        match text.as_bytes() {
            [] | b"\"\"" => Ok(Data::Nil),
            [b'[', ..] => list(text)
                .ok_or_else(|| Mistake::new(self.at, "this is not a list", "write a list as [1 2]").into()),
            [b'"', .., b'"'] => Ok(unquoted(&text[1..text.len() - 1])),
            _ => Ok(Data::of_word(text)),
        }
    }
}

/// The value for the text between quotes. They do not make it a text: some programs put every cell in quotes, and all do so
/// for a list with commas.
fn unquoted(text: &str) -> Data<'_> {
    if text.contains('"') {
        let text = text.replace("\"\"", "\"");
        return list(&text).map(Data::into_owned).unwrap_or(Data::Text(Cow::Owned(text)));
    }
    list(text).unwrap_or_else(|| Data::of_word(text))
}

/// The list, if this text is one.
fn list(text: &str) -> Option<Data<'_>> {
    let mut notation = Notation::new(text, false, true);
    text.starts_with('[').then(|| notation.value().ok())?.filter(|_| notation.at == text.len())
}

/// The end of the cell that starts at `at`. Commas in quotes, and in the list of a value, do not end it.
#[inline]
fn cell_end(line: &str, at: usize, column: Column, separator: u8) -> Result<usize, Stop> {
    let bytes = line.as_bytes();
    let mut end = at;
    match bytes.get(at) {
        Some(b'"') => {
            // Two quotes stand for one.
            while bytes.get(end) == Some(&b'"') {
                end +=
                    2 + memchr(b'"', &bytes[end + 1..]).ok_or_else(|| on_one_line(Stop::Incomplete, line))?;
            }
            // The names in the first line decide the separator, so it is not known there yet.
            if bytes.get(end).is_some_and(|byte| *byte != separator) && !is_header(line) {
                return Err(Mistake::new(
                    end as u32,
                    "a comma is missing here",
                    "write a quote in a text twice",
                )
                .into());
            }
        }
        Some(b'[') if column == Column::Value => {
            let mut notation = Notation::new(line, false, true);
            notation.at = at;
            notation.value().map_err(|stop| on_one_line(stop, line))?;
            end = notation.at;
        }
        _ => {}
    }
    Ok(end + bytes[end..].iter().position(|byte| *byte == separator).unwrap_or(bytes.len() - end))
}

/// The two values of a compare-and-set, which may be one text: `1 2`.
pub(super) fn pair(value: Data<'_>) -> Data<'_> {
    match value {
        Data::Text(Cow::Borrowed(text)) => match text.split_once(' ') {
            Some((from, to)) => Data::List(vec![Data::of_word(from), Data::of_word(to)]),
            None => value,
        },
        _ => value,
    }
}
