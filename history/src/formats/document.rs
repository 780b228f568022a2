//! Histories in EDN, as Jepsen, Knossos and Porcupine's tests write them, and in JSON.
//!
//! The events are maps: `{:process 3, :type :ok, :f :read, :value 7}` or `{"process": 3, "type": "ok", "f": "read",
//! "value": 7}`. They may be in one list, or one after another.

use super::Format;
use super::event::Visit;
use super::mistake::Mistake;
use super::notation::{Notation, Stop};
use super::record::{Record, RecordReader};

/// Reads the events of a file.
#[derive(Clone, Debug, Default)]
pub(super) struct DocumentReader {
    /// Whether the events are in a list, which has not ended.
    is_in_list: bool,
}

impl DocumentReader {
    /// Reads the first event of the text, which is the rest of the file if `ends`, or a bracket around the events.
    /// Returns the number of bytes that were read.
    pub(super) fn next(
        &mut self,
        records: &mut RecordReader,
        (text, ends): (&str, bool),
        visit: &mut Visit<'_>,
    ) -> Result<usize, Stop> {
        let is_json = records.format == Format::Json;
        let mut notation = Notation::new(text, is_json, ends);
        let first = match notation.peek_behind_tag() {
            // A comment, or spaces.
            Err(Stop::Incomplete) if ends && !text.is_empty() && notation.at == text.len() => {
                return Ok(text.len());
            }
            first => first?,
        };
        match first {
            b'{' => {}
            b'[' | b'(' if !self.is_in_list => {
                self.is_in_list = true;
                return Ok(notation.at + 1);
            }
            b']' | b')' if self.is_in_list => {
                self.is_in_list = false;
                return Ok(notation.at + 1);
            }
            // Files that are joined keep their byte order marks.
            _ if notation.skip("\u{feff}") => return Ok(notation.at),
            b'#' | b'/' if is_json => {
                let length = text[notation.at..].find('\n').map(|length| notation.at + length);
                return length.or(ends.then_some(text.len())).ok_or(Stop::Incomplete);
            }
            _ => {
                let example = match is_json {
                    true => r#"{"process": 3, "type": "invoke", "f": "read"}"#,
                    false => "{:process 3, :type :invoke, :f :read}",
                };
                let help = format!("write each event as a map, such as {example}");
                return Err(Mistake::new(notation.at as u32, "this is not an event", help).into());
            }
        }
        let mut record = Record::default();
        record.start = notation.at as u32;
        notation.open()?;
        while !notation.closes(b'}')? {
            let role = records.names.meet(&notation.name()?);
            notation.peek()?;
            let (at, data) = (notation.at as u32, notation.value()?);
            if let Some(role) = role {
                record.set(role, data, at);
            }
        }
        records.read(&mut record, visit)?;
        Ok(notation.at)
    }
}
