//! Reads histories that are tables (RFC 4180), such as `process,type,operation,value,time`.
//!
//! A header may name other columns, in any order. It also determines the separator: a comma, a semicolon, a
//! tab or a bar. A compare-and-set has two values, as in `1 2`. A list or a map needs no quotes, even if it
//! contains commas.

use super::event::{EventKind, Function, Visit};
use super::missing_end::Missing;
use super::mistake::Mistake;
use super::names::{Field, Names};
use super::notation::{Notation, Stop};
use super::parsed_value::Data;
use super::record::{Record, RecordReader};
use super::role::Role;
use super::words::Meaning;
use csv_core::{ReadFieldResult, ReaderBuilder};
use memchr::{memchr2, memchr3};
use std::borrow::Cow;

/// The bytes that can separate two cells.
pub(super) const SEPARATORS: [u8; 4] = *b",;\t|";

/// Reads the rows of a table.
#[derive(Clone, Debug)]
pub(super) struct TableReader {
    /// The role of each column, or `None` for a column that is ignored.
    pub(super) columns: Vec<Option<Role>>,
    /// The columns, together with their names. This is empty before the first row.
    fields: Vec<Field>,
    pub(super) cells: CellReader,
    has_header: bool,
    /// Whether a later header uses different names, which may imply different units.
    pub(super) has_other_header: bool,
    keeps_spaces: bool,
    /// Whether a key or a value had spaces around it.
    pub(super) has_spaces: bool,
}

impl TableReader {
    /// Creates a reader that assumes the default columns until it finds a header.
    pub(super) fn new(separator: u8, keeps_spaces: bool) -> Self {
        let columns = [Role::Process, Role::Kind, Role::Function, Role::Value, Role::Time].map(Some).to_vec();
        Self {
            columns,
            fields: Vec::new(),
            cells: CellReader::new(separator),
            has_header: false,
            has_other_header: false,
            keeps_spaces,
            has_spaces: false,
        }
    }

    /// Reads the first row of `text`, and returns its length. `is_final_text` says whether the file ends with `text`.
    pub(super) fn next(
        &mut self,
        records: &mut RecordReader,
        text: &str,
        is_final_text: bool,
        visit: &mut Visit<'_>,
    ) -> Result<usize, Stop> {
        // Concatenated files keep their byte order marks.
        if text.starts_with('\u{feff}') {
            return Ok('\u{feff}'.len_utf8());
        }
        let line = match memchr2(b'\n', b'\r', text.as_bytes()) {
            Some(length) => &text[..length],
            None if is_final_text && !text.is_empty() => text,
            None => return Err(Stop::Incomplete),
        };
        let row = self.cells.row(text, is_final_text);
        let cells = row.as_deref().unwrap_or_default();
        let matches_columns = self.matches_columns(cells, records);
        let is_first = self.fields.is_empty();
        // The first line is always tried as a header, because one such as `call,return,op` also looks like a
        // row.
        let may_be_header = (is_first || !matches_columns) && !has_integer(cells);
        if may_be_header && self.adopt_header(line, &mut records.names) {
            return Ok(after_line_end(text, line.len()));
        }
        if !matches_columns && is_empty_or_comment(line, cells) {
            return Ok(after_line_end(text, line.len()));
        }
        let cells = row?;
        let end = cells.last().map_or(0, |cell| cell.end);
        self.reject_extra_cells(&cells)?;
        let mut record = Record::default();
        record.absent_at = end as u32;
        if self.fields.is_empty() {
            let named = ["process", "type", "operation", "value", "time"].into_iter().zip(&self.columns);
            self.fields =
                named.map(|(name, role)| Field { role: *role, ..records.names.observe(name) }).collect();
        }
        for (field, cell) in self.fields.iter().zip(&cells) {
            let is_content = matches!(
                field.role,
                Some(Role::Key | Role::Value | Role::Input | Role::Output | Role::Expected | Role::New)
            );
            let word = cell.text.trim_ascii();
            self.has_spaces |= is_content && !cell.is_quoted && word.len() < cell.text.len();
            let keeps_spaces = is_content && (cell.is_quoted || self.keeps_spaces);
            let data = match cell.data(keeps_spaces) {
                Data::Nil if is_content && records.words.is_text(word) => Data::Text(word.into()),
                data => data,
            };
            if is_content && data == Data::Nil && !word.is_empty() {
                records.nil_cell.get_or_insert_with(|| word.to_owned());
            }
            record.add(*field, data, cell.at as u32, &mut records.names);
        }
        records.read(&mut record, visit)?;
        Ok(after_line_end(text, end))
    }

    /// What could be missing from a last row that has no line break.
    pub(super) fn missing_from(&mut self, line: &str, records: &RecordReader) -> Missing {
        let cells = self.cells.whole_row(line).unwrap_or_default();
        // Without a header, a row need not have all columns, so we can't tell whether this one lacks some.
        let is_short = self.has_header && cells.len() < self.columns.len();
        if is_short {
            return Missing::Cells;
        }
        let Some(last) = cells.last() else { return Missing::Cells };
        if last.is_quoted || matches!(last.trimmed_data(), Data::List(_)) {
            return Missing::Nothing;
        }
        let word = last.text.trim_ascii();
        let is_known_outcome = !word.is_empty() && records.words.chosen(word).or(Meaning::of(word)).is_some();
        Missing::after(self.columns.get(cells.len() - 1).copied().flatten(), is_known_outcome)
    }

    /// Whether these cells are a data row, even if the line starts like a comment. That is so if some cell
    /// matches its column.
    fn matches_columns(&self, cells: &[Cell<'_>], records: &RecordReader) -> bool {
        self.columns.iter().zip(cells).any(|(role, cell)| {
            let word = cell.text.trim_ascii();
            let has_all_columns = self.columns.len() <= cells.len();
            match role {
                Some(Role::Kind) if EventKind::of_name(word).is_some() => true,
                Some(Role::Kind | Role::Function) => {
                    2 < cells.len()
                        && records.words.function(word).is_some_and(|function| function != Function::Command)
                }
                Some(Role::Time | Role::Start | Role::End) => {
                    has_all_columns && word.starts_with(|first: char| first.is_ascii_digit())
                }
                _ => false,
            }
        })
    }

    /// Rejects a row with more cells than columns, because that shows that we assume the wrong columns.
    fn reject_extra_cells(&self, cells: &[Cell<'_>]) -> Result<(), Mistake> {
        // A stray separator is harmless in a last column that is ignored or holds the text of an error.
        if matches!(self.columns.last(), Some(None | Some(Role::Error | Role::Ignored))) {
            return Ok(());
        }
        let mut extra = cells.iter().skip(self.columns.len());
        let Some(cell) = extra.find(|cell| !cell.text.trim_ascii().is_empty()) else { return Ok(()) };
        let help = if self.has_header {
            "name each column in the header, and put double quotes around text that contains the separator"
        } else {
            "write a header that names the columns, such as `process,type,operation,key,value,time`"
        };
        Err(Mistake::new(cell.at as u32, "the row has more cells than there are columns", help))
    }

    /// If this line is a header, adopts its columns and its separator, and returns true.
    fn adopt_header(&mut self, line: &str, names: &mut Names) -> bool {
        let Some((separator, titles)) = header(line, names) else { return false };
        let fields: Vec<Field> = titles.iter().map(|title| names.observe(title)).collect();
        self.has_other_header |= self.has_header && fields != self.fields;
        self.fields = fields;
        // If a column is repeated, only the first one keeps its role.
        for index in 0..self.fields.len() {
            if self.fields[..index].contains(&self.fields[index]) {
                self.fields[index].role = None;
            }
        }
        self.columns = self.fields.iter().map(|field| field.role).collect();
        self.cells = CellReader::new(separator);
        self.has_header = true;
        true
    }
}

/// The separator and the names of the columns, if this line is a header.
pub(super) fn header(line: &str, names: &Names) -> Option<(u8, Vec<String>)> {
    SEPARATORS.into_iter().filter(|separator| line.as_bytes().contains(separator)).find_map(|separator| {
        let cells = CellReader::new(separator).whole_row(line).ok()?;
        let has = |role| cells.iter().any(|cell| names.role(&cell.text).is_some_and(|found| found.0 == role));
        let has_events = has(Role::Process) && (has(Role::Kind) || has(Role::Outcome));
        let has_value = has(Role::Value) || has(Role::Input);
        let has_operation = has(Role::Function) || has(Role::Command) || (has(Role::Kind) && has_value);
        // The times aren't required here. If only their names are unusual, the first row gets an error that
        // says how to name them.
        let has_start_and_end = has(Role::Start) && (has(Role::End) || has(Role::Duration));
        let is_header =
            has_operation && (has_events || has_start_and_end || (has(Role::Process) && has_value));
        is_header.then(|| (separator, cells.into_iter().map(|cell| cell.text.into_owned()).collect()))
    })
}

fn has_integer(cells: &[Cell<'_>]) -> bool {
    cells.iter().any(|cell| matches!(cell.trimmed_data(), Data::Integer(_)))
}

fn is_empty_or_comment(line: &str, cells: &[Cell<'_>]) -> bool {
    // Spreadsheets write an empty row as a line of separators.
    let is_empty = line.bytes().all(|byte| byte == b' ' || SEPARATORS.contains(&byte));
    is_empty
        || line.starts_with("# ")
        || line.starts_with("//")
        || (line.starts_with('#') && !has_integer(cells))
}

/// The position after the line end at `at`.
fn after_line_end(text: &str, at: usize) -> usize {
    text.len().min(at + if text[at..].starts_with("\r\n") { 2 } else { 1 })
}

/// The text between two separators.
struct Cell<'a> {
    /// The content, without its quotes.
    text: Cow<'a, str>,
    at: usize,
    end: usize,
    is_quoted: bool,
}

impl<'a> Cell<'a> {
    fn trimmed_data(&self) -> Data<'a> {
        self.data(false)
    }

    /// Parses the cell's value. Quotes do not make it a text, because some programs quote every cell.
    fn data(&self, keeps_spaces: bool) -> Data<'a> {
        fn parse(text: &str, keeps_spaces: bool) -> Data<'_> {
            let text = if keeps_spaces { text } else { text.trim_ascii() };
            match collection(text) {
                Some((data, length)) if length == text.len() => data,
                // Programs leave the cell empty for a value that does not exist.
                _ if text.is_empty() => Data::Nil,
                _ => Data::of_word(text),
            }
        }
        match &self.text {
            Cow::Borrowed(text) => parse(text, keeps_spaces),
            Cow::Owned(text) => parse(text, keeps_spaces).into_owned(),
        }
    }
}

/// Parses the JSON or EDN list, set or map at the start of `text`, and returns it with its length.
fn collection(text: &str) -> Option<(Data<'_>, usize)> {
    if !text.starts_with(['[', '{']) && !text.starts_with("#{") {
        return None;
    }
    [true, false].into_iter().find_map(|is_json| {
        let mut notation = Notation::new(text, is_json, true);
        Some((notation.value().ok()?, notation.at))
    })
}

/// Splits rows into cells.
#[derive(Debug)]
pub(super) struct CellReader {
    pub(super) separator: u8,
    /// The parser for quoted cells. It is slow to build, so that waits until the first such cell.
    quoted: Option<Box<csv_core::Reader>>,
}

impl Clone for CellReader {
    fn clone(&self) -> Self {
        Self::new(self.separator)
    }
}

impl CellReader {
    fn new(separator: u8) -> Self {
        Self { separator, quoted: None }
    }

    /// Splits a line that is known to be complete.
    fn whole_row<'a>(&mut self, line: &'a str) -> Result<Vec<Cell<'a>>, Stop> {
        self.row(line, true)
    }

    /// Splits the first row of `text`.
    fn row<'a>(&mut self, text: &'a str, is_final_text: bool) -> Result<Vec<Cell<'a>>, Stop> {
        let mut cells = Vec::with_capacity(8);
        let mut at = 0;
        loop {
            let cell = self.cell(text, at)?;
            let next = text.as_bytes().get(cell.end);
            at = cell.end + 1;
            cells.push(cell);
            match next {
                Some(byte) if *byte == self.separator => {}
                None if !is_final_text => return Err(Stop::Incomplete),
                _ => return Ok(cells),
            }
        }
    }

    fn cell<'a>(&mut self, text: &'a str, at: usize) -> Result<Cell<'a>, Stop> {
        let bytes = text.as_bytes();
        let start = text.len() - text[at..].trim_start_matches(' ').len();
        // Separators inside a list or a map don't end the cell, so the search begins after it.
        let mut search_start = start;
        match bytes.get(start) {
            Some(b'"') => return self.quoted_cell(text, at, start),
            Some(b'[' | b'{' | b'#') => {
                let line_end =
                    memchr2(b'\n', b'\r', &bytes[start..]).map_or(text.len(), |length| start + length);
                search_start += collection(&text[start..line_end]).map_or(0, |(_, length)| length);
            }
            _ => {}
        }
        let length = memchr3(self.separator, b'\n', b'\r', &bytes[search_start..]);
        let end = length.map_or(text.len(), |length| search_start + length);
        Ok(Cell { text: Cow::Borrowed(&text[at..end]), at, end, is_quoted: false })
    }

    /// Reads the cell at `at`, whose opening quote is at `start`.
    fn quoted_cell<'a>(&mut self, text: &'a str, at: usize, start: usize) -> Result<Cell<'a>, Stop> {
        let build = || Box::new(ReaderBuilder::new().delimiter(self.separator).build());
        let reader = self.quoted.get_or_insert_with(build);
        reader.reset();
        let mut content = Vec::new();
        let mut buffer = [0; 256];
        let mut end = start;
        while end < text.len() {
            let (result, read, written) = reader.read_field(&text.as_bytes()[end..], &mut buffer);
            content.extend_from_slice(&buffer[..written]);
            end += read;
            if matches!(result, ReadFieldResult::Field { .. }) {
                // The parser has also consumed the separator or the line end.
                end -= 1;
                break;
            }
        }
        // `csv_core` accepts text after the closing quote, and a quote that is never closed. We reject both.
        let written = text[start..end].trim_end_matches(' ');
        let is_closed = written.matches('"').count().is_multiple_of(2);
        if !is_closed && end == text.len() {
            return Err(Stop::Incomplete);
        }
        if !is_closed || !written.ends_with('"') {
            let after = start + written.rfind('"').map_or(0, |quote| quote + 1);
            return Err(Mistake::new(
                after as u32,
                "a comma is missing here",
                "to put a quote inside quoted text, write it twice",
            )
            .into());
        }
        let spaces_after_quote = end - start - written.len();
        content.truncate(content.len() - spaces_after_quote);
        let content = String::from_utf8(content).expect("only quotes are removed");
        Ok(Cell { text: Cow::Owned(content), at, end, is_quoted: true })
    }
}
