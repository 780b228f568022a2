//! Reads histories that other tests have recorded.
//!
//! Every [`Format`] records events, each of which is the start or the end of an operation. [`Events`] streams them from
//! a file of any size, [`Recorded`] interprets them for a model, and [`read_history`] pairs them up into operations.
//!
//! | format | example event |
//! |---|---|
//! | [EDN](Format::Edn) | `{:process 3, :type :ok, :f :read, :value 7}` |
//! | [JSON](Format::Json) | `{"process": 3, "type": "ok", "f": "read", "value": 7}` |
//! | [Jepsen's log](Format::JepsenLog) | `INFO  jepsen.util - 3  :ok  :read  7` |
//! | [CSV](Format::Csv) | `3,ok,read,7,1250` |

mod parsed_value;
mod event;
mod mistake;
mod options;
mod words;
mod value_words;
mod rounding;
mod unit;
mod date;
mod role;
mod names;
mod time;
mod find_byte;
mod notation;
mod jepsen_signs;
mod missing_end;
mod record;
mod envelope;
mod document;
mod jepsen_log;
mod csv;
mod usual_spelling;
mod recognition;
mod origins;
mod quotation;
mod conventions;
mod input;
mod reader;
mod last_line;
mod joining;
mod model_commands;
mod model_mistakes;
mod same_time;
mod operations_from_events;
mod workload_commands;

pub(crate) use conventions::{Conventions, Doubt, Observed};
pub(crate) use date::Zone;
pub use event::{Event, EventKind, Function, Places, Process};
pub use mistake::{FormatError, Mistake, ReadError};
pub use model_commands::Recorded;
pub(crate) use model_commands::{key_of, require_key};
pub(crate) use names::KnownField;
pub use operations_from_events::{History, Interpreter, read_history};
pub(crate) use operations_from_events::{Static, read_history_in_batches, read_whole_history};
pub use options::ReadOptions;
pub(crate) use origins::Origins;
pub use parsed_value::Data;
pub use role::Role;
pub(crate) use rounding::Intervals;
pub use rounding::Rounding;
pub use seaworthy_history::formats::{EncodingError, Place, Quotation};
pub use unit::Unit;
pub(crate) use value_words::ValueUse;
pub use words::ValueMeaning;
pub(crate) use words::{ANY, is_error_text, means_no_value};
pub(crate) use workload_commands::WorkloadCommands;

use conventions::Sample;
pub(crate) use event::Visit;
use input::Input;
use memchr::memchr;
use notation::Stop;
use quotation::Quoter;
use reader::{Reader, Start, Syntax};
use std::collections::BTreeMap;
use std::io::Read;

/// How the events of a history are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// EDN maps, as written by Jepsen, Knossos and Porcupine's tests. A register read that returned nil is treated as
    /// having an unknown answer.
    Edn,
    /// JSON objects, usually one per line. This is the format that `seaworthy` writes.
    Json,
    /// Lines from a Jepsen log. Reads of nil are treated as in EDN.
    JepsenLog,
    /// A table with commas, semicolons, tabs or bars.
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
    /// There is one source, unless several files are joined.
    sources: Vec<Source<R>>,
    format: Format,
    conventions: Conventions,
    cut_off: Option<Box<FormatError>>,
}

/// One file.
struct Source<R> {
    /// The file's name, which is empty unless several files are joined.
    name: String,
    input: Input<R>,
    reader: Reader,
    /// Whether nothing has been read yet.
    is_at_start: bool,
}

/// [`Events`] without the type of its reader.
pub(crate) trait EventSource {
    /// See [`Events::read`]. Returns [`Events::cut_off`].
    fn read_all(&mut self, visit: &mut Visit<'_>) -> Result<Option<Box<FormatError>>, ReadError>;
    fn conventions(&self) -> &Conventions;
    /// Converts the time of an event to nanoseconds. Returns `None` if the file states no unit.
    fn nanoseconds(&self, time: u64) -> Option<u64>;
}

impl<R: Read> EventSource for Events<R> {
    fn read_all(&mut self, visit: &mut Visit<'_>) -> Result<Option<Box<FormatError>>, ReadError> {
        self.read(visit).map(|()| self.cut_off.clone())
    }

    fn conventions(&self) -> &Conventions {
        &self.conventions
    }

    fn nanoseconds(&self, time: u64) -> Option<u64> {
        self.sources[0].reader.records.nanoseconds(time)
    }
}

impl<R: Read> Events<R> {
    /// Starts reading a file, and detects its format unless you specify one.
    ///
    /// # Errors
    /// Fails if the file can't be read, or its format isn't recognised.
    pub fn new(reader: R, format: Option<Format>) -> Result<Self, ReadError> {
        Self::with_options(reader, &ReadOptions { format, ..ReadOptions::default() })
    }

    /// Like [`new`](Self::new), but lets you override the default conventions.
    ///
    /// # Errors
    /// Fails if the file can't be read, or its format isn't recognised.
    pub fn with_options(reader: R, options: &ReadOptions) -> Result<Self, ReadError> {
        let mut source = Source::new(reader, options)?;
        let (reader, sample) = source.reader.clone().prepared(&[source.start()], Sample::default());
        let format = reader.records.format;
        source.reader = reader;
        let conventions = Conventions::new(format, options, sample);
        Ok(Self { sources: vec![source], format, conventions, cut_off: None })
    }

    /// The format of the file.
    pub fn format(&self) -> Format {
        self.format
    }

    /// What the events so far have revealed about the files.
    pub(crate) fn observed(&self) -> Observed {
        let mut observed = self.conventions.observed.clone();
        observed.names = self.sources[0].reader.records.names.clone();
        for Source { reader: Reader { syntax, records, .. }, .. } in &self.sources {
            observed.has_spaces |= matches!(syntax, Syntax::Table(table) if table.has_spaces);
            observed.names.absorb(&records.names);
            observed.has_whole_operations |= records.has_whole_operations == Some(true);
            observed.zones.extend(records.clock.zones.iter().cloned());
            observed.has_several_units |=
                1 < records.clock.converted_units.len() && records.end_role() != Role::Duration;
            if self.conventions.writes_nil && observed.written_nil_cell.is_none() {
                observed.written_nil_cell.clone_from(&records.nil_cell);
            }
            for doubt in records.doubts.iter().cloned().chain(records.doubt_about_units()) {
                if !observed.doubts.contains(&doubt) {
                    observed.doubts.push(doubt);
                }
            }
        }
        observed
    }

    /// The earliest and the latest time, in a form that can be compared with those of other files.
    pub(crate) fn comparable_times(&self) -> Option<[u128; 2]> {
        let (first, last) = self.conventions.observed.times?;
        Some([first, last].map(|time| self.sources[0].reader.records.comparable_time(time)))
    }

    /// See [`Conventions::origins`].
    pub(crate) fn take_origins(&mut self) -> Option<Origins> {
        self.conventions.origins.take()
    }

    /// Reads all events, and returns the original text of the operations with these indices.
    pub(crate) fn quote(
        mut self,
        operations: impl IntoIterator<Item = usize>,
    ) -> Result<BTreeMap<usize, Vec<Quotation>>, ReadError> {
        self.conventions.origins.get_or_insert_default().quoter = Quoter::new(operations);
        self.read(&mut |_| Ok(()))?;
        let mut quoter = self.take_origins().map(|origins| origins.quoter).unwrap_or_default();
        let mut readers = self.sources.iter().map(|source| &source.reader.records);
        if readers
            .all(|records| records.has_whole_operations == Some(true) && records.end_role() == Role::Duration)
        {
            quoter.add_starts_to_durations();
        }
        Ok(quoter.quotations)
    }

    /// Whether [`find`](Self::find) sees all events.
    pub(crate) fn is_in_memory(&self) -> bool {
        self.sources.iter().all(|source| source.input.is_complete)
    }

    /// Whether the events are ordered by their times, if they have any.
    pub(crate) fn uses_times(&self) -> bool {
        self.conventions.uses_times
    }

    /// Describes the final event if the file ends in the middle of it, as happens when the writer is killed. That event is skipped.
    pub fn cut_off(&self) -> Option<&FormatError> {
        self.cut_off.as_deref()
    }

    /// Returns the first result that `find` produces for the events in the file's first megabyte, without consuming them.
    pub fn find<T>(&self, mut find: impl FnMut(&Event<'_>) -> Option<T>) -> Option<T> {
        let mut conventions = self.conventions.clone();
        conventions.origins = None;
        self.sources.iter().find_map(|source| {
            let mut found = None;
            let (text, is_final_text) = source.input.chunk();
            source.reader.clone().read_chunk(text, is_final_text, &mut conventions, &mut |event| {
                found = find(event);
                // Only a mistake stops the reader, so return an empty one, which is never shown.
                if found.is_some() { Err(Mistake::new(0, "", "")) } else { Ok(()) }
            });
            found
        })
    }

    /// Passes every event to `visit`, in file order.
    ///
    /// # Errors
    /// Fails if the file can't be read, an event is invalid, or `visit` returns a mistake.
    pub fn read(
        &mut self,
        visit: &mut dyn FnMut(&mut Event<'_>) -> Result<(), Mistake>,
    ) -> Result<(), ReadError> {
        for source in &mut self.sources {
            if let Some(origins) = &mut self.conventions.origins {
                origins.begin(&source.name, source.input.line());
            }
            match (source.read(&mut self.conventions, visit)?, &mut self.conventions.origins) {
                (Some(cut_off), Some(origins)) if origins.is_joined => origins.add_cut_off(cut_off.line),
                (cut_off, _) => self.cut_off = cut_off,
            }
        }
        Ok(())
    }
}

impl<R: Read> Source<R> {
    /// Recognises the format. The reader is not yet [prepared](Reader::prepared).
    fn new(reader: R, options: &ReadOptions) -> Result<Self, ReadError> {
        let mut input = Input::new(reader)?;
        let (reader, title_length) = Reader::new(input.text(), options)?;
        input.skip(title_length);
        Ok(Self { name: String::new(), input, reader, is_at_start: true })
    }

    fn start(&self) -> Start<'_> {
        let (text, is_final_text) = self.input.chunk();
        Start { syntax: &self.reader.syntax, text, is_final_text }
    }

    /// Passes all events to `visit`. If the file ends in the middle of the last one, returns the error for
    /// that event.
    fn read(
        &mut self,
        conventions: &mut Conventions,
        visit: &mut Visit<'_>,
    ) -> Result<Option<Box<FormatError>>, ReadError> {
        loop {
            let stop = self.read_chunk(conventions, visit);
            let is_last_chunk = self.input.is_complete;
            let rest = self.input.rest().trim_ascii_start();
            let is_in_last_field = |at| self.input.is_in_last_field(at, self.reader.separator());
            // A mistake can be due to truncation only if it is in the last field.
            let reaches_end = match &stop {
                Stop::Mistake(mistake) => {
                    // A map without its closing bracket is never complete, but a line without a newline can be.
                    let may_be_truncated =
                        mistake.may_be_truncated || matches!(self.reader.syntax, Syntax::Document(_));
                    may_be_truncated && is_in_last_field(mistake.at as usize)
                }
                Stop::Incomplete => true,
            };
            let start = (self.input.rest().len() - rest.len()) as u32;
            let mistake = match stop {
                Stop::Mistake(mistake) => *mistake,
                Stop::Incomplete if is_last_chunk && rest.is_empty() => return Ok(None),
                Stop::Incomplete if self.input.is_too_long() => {
                    let help = "close its bracket or quote; for a large value, record only its hash";
                    let mistake = Mistake::new(start, "this event is longer than the limit of 32 MiB", help);
                    return Err(ReadError::Format(Box::new(self.input.error(mistake))));
                }
                Stop::Incomplete if !is_last_chunk => {
                    self.input.fill()?;
                    continue;
                }
                Stop::Incomplete => {
                    Mistake::new(start, "this event does not end", "close its bracket or quote")
                }
            };
            let error = Box::new(self.input.error(mistake));
            let is_on_last_line = is_last_chunk && memchr(b'\n', rest).is_none();
            // Forgive a last event that is cut off, unless it is all that the file has.
            if is_on_last_line && reaches_end && !self.is_at_start {
                conventions.observed.lost.push(self.reader.lost_operation(self.input.text()));
                return Ok(Some(error));
            }
            return Err(ReadError::Format(error));
        }
    }

    /// Passes the events that are in memory to `visit`, and stops at the first that is incomplete or wrong.
    fn read_chunk(&mut self, conventions: &mut Conventions, visit: &mut Visit<'_>) -> Stop {
        let (text, is_final_text) = self.input.chunk();
        // Read as if the file continued, which leaves a last line without a line break to `read_last_line`.
        let (mut length, mut stop) = self.reader.read_chunk(text, false, conventions, visit);
        if is_final_text && matches!(stop, Stop::Incomplete) {
            let (rest, last_stop) = self.reader.read_last_line(&text[length..], conventions, visit);
            length += rest;
            stop = last_stop;
        }
        self.is_at_start &= length == 0;
        self.input.skip(length);
        stop
    }
}
