//! Reads histories that tests have recorded.
//!
//! Each [`Format`] has events: an operation starts, and later it ends. [`Events`] reads them from a file of any size.
//! [`Recorded`] says what they mean for a model, and [`read_history`] collects the operations.
//!
//! | format | an event |
//! |---|---|
//! | [EDN](Format::Edn) | `{:process 3, :type :ok, :f :read, :value 7}` |
//! | [JSON](Format::Json) | `{"process": 3, "type": "ok", "f": "read", "value": 7}` |
//! | [Jepsen's log](Format::JepsenLog) | `INFO  jepsen.util - 3  :ok  :read  7` |
//! | [CSV](Format::Csv) | `3,ok,read,7,1250` |

mod parsed_value;
mod event;
mod mistake;
mod time;
mod find_byte;
mod notation;
mod document;
mod jepsen_log;
mod csv;
mod usual_spelling;
mod input;
mod model_commands;
mod operations_from_events;

pub use event::{Event, EventKind, Function, Places, Process};
pub use mistake::{FormatError, Mistake, ReadError};
pub use model_commands::Recorded;
pub(crate) use operations_from_events::read_history_in_batches;
pub use operations_from_events::{History, read_history};
pub use parsed_value::Data;

use csv::TableReader;
use document::DocumentReader;
use event::Visit;
use input::Input;
use memchr::memchr;
use notation::Stop;
use std::io::Read;

/// How the events of a history are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Maps in EDN, as Jepsen, Knossos and the tests of Porcupine write them. A failed operation did not take effect, and
    /// a read that returned nil is one whose answer is not known.
    Edn,
    /// Maps in JSON, usually one per line. `seaworthy` writes its histories so.
    Json,
    /// Lines of a log of Jepsen. A compare-and-set that failed found another value.
    JepsenLog,
    /// A table with commas or semicolons.
    Csv,
}

impl Format {
    /// The name of the format in lower case, as a user writes it.
    pub fn name(self) -> &'static str {
        match self {
            Self::Edn => "edn",
            Self::Json => "json",
            Self::JepsenLog => "jepsen-log",
            Self::Csv => "csv",
        }
    }
}

/// Reads the events of a file in one pass. It keeps at most a few megabytes of it in memory.
pub struct Events<R> {
    input: Input<R>,
    format: Format,
    reader: Reader,
    /// Whether nothing was read.
    is_at_start: bool,
    cut_off: Option<Box<FormatError>>,
}

/// The number of events that decide whether the times of a file have fractions.
const TIME_UNIT_EVENTS: usize = 1_000;

#[derive(Clone)]
enum Reader {
    Document(DocumentReader),
    JepsenLog,
    Table(TableReader),
}

impl<R: Read> Events<R> {
    /// Starts to read a file. The format is recognised if it is not given.
    ///
    /// # Errors
    /// If the file cannot be read, or its format is not recognised.
    pub fn new(reader: R, format: Option<Format>) -> Result<Self, ReadError> {
        let input = Input::new(reader)?;
        let format = match format.or_else(|| recognise(input.text())) {
            Some(format) => format,
            // An empty file has no operations in any format.
            None if input.text().trim_ascii().is_empty() => Format::Csv,
            None => return Err(ReadError::UnknownFormat),
        };
        let mut reader = match format {
            Format::Edn => Reader::Document(DocumentReader::new(false)),
            Format::Json => Reader::Document(DocumentReader::new(true)),
            Format::JepsenLog => Reader::JepsenLog,
            Format::Csv => Reader::Table(TableReader::new()),
        };
        reader.find_time_unit(input.text(), input.is_complete);
        Ok(Self { input, format, reader, is_at_start: true, cut_off: None })
    }

    /// The format of the file.
    pub fn format(&self) -> Format {
        self.format
    }

    /// The last event, if the file ends within it. It was left out. This happens if the program that wrote the file was
    /// killed.
    pub fn cut_off(&self) -> Option<&FormatError> {
        self.cut_off.as_deref()
    }

    /// The first result of `find` for an event in the first megabyte of the file. The events remain to be read.
    pub fn find<T>(&self, mut find: impl FnMut(&Event<'_>) -> Option<T>) -> Option<T> {
        let mut reader = self.reader.clone();
        let mut rest = self.input.text();
        let mut found = None;
        while found.is_none() {
            let length = reader.next(rest, self.input.is_complete, &mut |event| {
                found = find(event);
                Ok(())
            });
            rest = &rest[length.ok()?..];
        }
        found
    }

    /// Passes all events to `visit`, in the order of the file.
    ///
    /// # Errors
    /// If the file cannot be read, or an event is wrong. `visit` can return a mistake, too.
    pub fn read(
        &mut self,
        visit: &mut dyn FnMut(&mut Event<'_>) -> Result<(), Mistake>,
    ) -> Result<(), ReadError> {
        loop {
            let stop = self.read_chunk(visit);
            let is_last = self.input.is_complete;
            let rest = self.input.rest().trim_ascii_start();
            // A mistake comes from the end of the file only if it is in the last field.
            let reaches_end = match (&stop, self.input.invalid()) {
                (Stop::Mistake(mistake), _) => {
                    // A map without its closing bracket is never complete, but a line without a newline can be.
                    let can_be_cut = mistake.can_be_cut || matches!(self.reader, Reader::Document(_));
                    can_be_cut && self.input.is_in_last_field(mistake.at as usize)
                }
                (Stop::Incomplete, invalid) => invalid.is_none_or(|at| self.input.is_in_last_field(at)),
            };
            let mistake = match (stop, self.input.invalid()) {
                (Stop::Mistake(mistake), _) => *mistake,
                (Stop::Incomplete, Some(at)) => {
                    let help = "write other bytes as hexadecimal digits or in base64";
                    Mistake::new(at as u32, "this is not valid UTF-8", help)
                }
                (Stop::Incomplete, None) if is_last && rest.is_empty() => return Ok(()),
                (Stop::Incomplete, None) if !is_last && !self.input.is_too_long() => {
                    self.input.fill()?;
                    continue;
                }
                (Stop::Incomplete, None) => {
                    let start = self.input.rest().len() - rest.len();
                    Mistake::new(start as u32, "this event does not end", "close its bracket or quote")
                }
            };
            let error = Box::new(self.input.error(mistake));
            if is_last && reaches_end && !self.is_at_start && memchr(b'\n', rest).is_none() {
                self.cut_off = Some(error);
                return Ok(());
            }
            return Err(ReadError::Format(error));
        }
    }

    /// Passes the events in memory to `visit`, up to one that is not complete or wrong.
    fn read_chunk(&mut self, visit: &mut Visit<'_>) -> Stop {
        let (text, ends) = (self.input.text(), self.input.is_complete);
        let mut at = 0;
        let stop = loop {
            match self.reader.next(&text[at..], ends, visit) {
                Ok(length) => at += length,
                Err(stop) => break stop,
            }
        };
        self.is_at_start &= at == 0;
        self.input.skip(at);
        stop
    }
}

impl Reader {
    /// Looks at the first events of a file. The very first one does not tell: many programs write `0` before `0.25`.
    fn find_time_unit(&mut self, text: &str, ends: bool) {
        let mut ahead = self.clone();
        (0..TIME_UNIT_EVENTS)
            .try_fold(0, |at, _| Some(at + ahead.next(&text[at..], ends, &mut |_| Ok(())).ok()?));
        match (self, ahead) {
            (Self::Document(reader), Self::Document(ahead)) => reader.times = ahead.times,
            (Self::Table(reader), Self::Table(ahead)) => reader.times = ahead.times,
            _ => {}
        }
    }

    /// Reads up to one event, and returns the number of bytes that it has. Not every line has one.
    #[inline(always)]
    fn next(&mut self, text: &str, ends: bool, visit: &mut Visit<'_>) -> Result<usize, Stop> {
        let mut event = Event::blank();
        let Some(length) = self.read_usual(text, &mut event) else { return self.read_any(text, ends, visit) };
        visit(&mut event)?;
        Ok(length)
    }

    /// Fills in a blank event and returns its length, if the text starts with one in its usual spelling.
    #[inline(always)]
    fn read_usual<'a>(&self, text: &'a str, event: &mut Event<'a>) -> Option<usize> {
        match self {
            Self::Document(reader) if reader.is_json => {
                usual_spelling::map::<true>(text, reader.times, event)
            }
            Self::Document(reader) => usual_spelling::map::<false>(text, reader.times, event),
            Self::JepsenLog => usual_spelling::log_line(text, event),
            Self::Table(reader) => usual_spelling::row(text, reader, event),
        }
    }

    /// Like [`next`](Self::next), for any spelling.
    fn read_any(&mut self, text: &str, ends: bool, visit: &mut Visit<'_>) -> Result<usize, Stop> {
        if let Self::Document(reader) = self {
            return reader.next(text, ends, visit);
        }
        let (line, length) = match memchr(b'\n', text.as_bytes()) {
            Some(length) => (&text[..length], length + 1),
            None if ends && !text.is_empty() => (text, text.len()),
            None => return Err(Stop::Incomplete),
        };
        let line = line.strip_suffix('\r').unwrap_or(line);
        match self {
            Self::Table(reader) => reader.read(line, visit)?,
            _ => jepsen_log::read(line, visit)?,
        }
        Ok(length)
    }
}

/// The format of a file that starts with this text.
fn recognise(text: &str) -> Option<Format> {
    let mut rest = text.trim_ascii_start();
    while rest.starts_with(';') {
        rest = rest[rest.find('\n')?..].trim_ascii_start();
    }
    if rest.starts_with(['{', '[', '(', '#']) {
        let start = &rest[..rest.floor_char_boundary(4_096)];
        if !start.contains("process") {
            return None;
        }
        // JSON has quotes around the names of fields.
        let map = rest.split_once('{').map(|(_, map)| map.trim_ascii_start());
        let is_json = map.is_some_and(|map| map.starts_with('"'));
        return Some(if is_json { Format::Json } else { Format::Edn });
    }
    if rest.lines().next().is_some_and(csv::is_header) {
        return Some(Format::Csv);
    }
    // A log may begin with other lines.
    let mut lines = rest.lines().take(1_000);
    lines.find_map(|line| match line {
        _ if line.contains(":invoke") => Some(Format::JepsenLog),
        _ if line.contains(",invoke,") => Some(Format::Csv),
        _ => None,
    })
}
