//! Reads histories in JSON, and in EDN as Jepsen, Knossos and Porcupine's tests write them.
//!
//! The events are maps: `{:process 3, :type :ok, :f :read, :value 7}` or `{"process": 3, "type": "ok", "f": "read",
//! "value": 7}`. They may be in one list, or one after another. The list may be in an [`Envelope`].

use super::Format;
use super::envelope::Envelope;
use super::event::Visit;
use super::mistake::Mistake;
use super::notation::{Notation, Stop};
use super::record::{Record, RecordReader};

/// Reads the events of a file.
#[derive(Clone, Debug)]
pub(super) struct DocumentReader {
    /// Whether the reader is inside a list of events.
    is_in_list: bool,
    envelope: Option<Envelope>,
}

impl DocumentReader {
    pub(super) fn new(has_envelope: bool) -> Self {
        Self { is_in_list: false, envelope: has_envelope.then(Envelope::default) }
    }

    /// Reads the first event of `text`, or a bracket around the events, and returns the number of bytes read.
    /// `is_final_text` says whether the file ends with `text`.
    pub(super) fn next(
        &mut self,
        records: &mut RecordReader,
        text: &str,
        is_final_text: bool,
        visit: &mut Visit<'_>,
    ) -> Result<usize, Stop> {
        let is_json = records.format == Format::Json;
        let mut notation = Notation::new(text, is_json, is_final_text);
        let first = match notation.peek_after_tag() {
            // Only a comment or whitespace is left.
            Err(Stop::Incomplete) if is_final_text && !text.is_empty() && notation.at == text.len() => {
                return Ok(text.len());
            }
            first => first?,
        };
        if let Some(envelope) = &mut self.envelope
            && !self.is_in_list
            && !matches!(first, b'#' | b'/')
        {
            self.is_in_list = envelope.advance(&mut notation, records)?;
            return Ok(notation.at);
        }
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
            // Concatenated files keep their byte order marks.
            _ if notation.skip("\u{feff}") => return Ok(notation.at),
            // We allow comment lines in JSON.
            b'#' | b'/' if is_json => {
                return match text[notation.at..].find('\n') {
                    Some(length) => Ok(notation.at + length),
                    None if is_final_text => Ok(text.len()),
                    None => Err(Stop::Incomplete),
                };
            }
            _ => {
                let example = if is_json {
                    r#"{"process": 3, "type": "invoke", "f": "read"}"#
                } else {
                    "{:process 3, :type :invoke, :f :read}"
                };
                let help = format!("write each event as a map, such as {example}");
                return Err(Mistake::new(notation.at as u32, "this is not an event", help).into());
            }
        }
        let mut record = Record::default();
        record.start = notation.at as u32;
        record.absent_at = record.start;
        notation.open()?;
        while !notation.closes(b'}')? {
            let name = notation.name()?;
            let field = records.names.observe(&name);
            notation.peek()?;
            let at = notation.at as u32;
            let data = notation.value()?;
            records.jepsen.add_field(&name, &data);
            record.add(field, data, at, &mut records.names);
        }
        records.jepsen.end_map();
        for (field, data) in self.envelope.iter().flat_map(Envelope::shared) {
            record.add(*field, data.clone(), record.start, &mut records.names);
        }
        records.read(&mut record, visit)?;
        Ok(notation.at)
    }
}
