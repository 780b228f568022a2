//! Turns the text of one file into events, whatever its format.

use super::conventions::{Conventions, Sample};
use super::csv::TableReader;
use super::document::DocumentReader;
use super::event::{Event, Visit};
use super::jepsen_log::LogReader;
use super::mistake::ReadError;
use super::notation::Stop;
use super::options::ReadOptions;
use super::recognition::{Layout, recognise};
use super::record::RecordReader;
use super::{Format, usual_spelling};

/// The beginning of a file, from which a reader learns its habits.
#[derive(Clone, Copy)]
pub(super) struct Start<'a> {
    pub(super) syntax: &'a Syntax,
    /// The file's first chunk.
    pub(super) text: &'a str,
    /// Whether the file ends with that chunk.
    pub(super) is_final_text: bool,
}

/// The number of events that decide what holds for all events of a file, such as the unit of their times.
const SAMPLE_EVENTS: usize = 1_000;

#[derive(Clone)]
pub(super) struct Reader {
    pub(super) syntax: Syntax,
    pub(super) records: RecordReader,
    /// Whether [`usual_spelling`] applies.
    pub(super) has_usual_names: bool,
}

#[derive(Clone)]
pub(super) enum Syntax {
    Document(DocumentReader),
    JepsenLog(LogReader),
    Table(TableReader),
}

impl Reader {
    /// Creates the reader for a file that starts with this text. Also returns the length of the file's title.
    pub(super) fn new(text: &str, options: &ReadOptions) -> Result<(Self, usize), ReadError> {
        let found = recognise(text, &mut RecordReader::new(Format::Csv, options));
        let layout = match (found, options.format) {
            (Some(layout), format) if format.is_none_or(|format| format == layout.format) => layout,
            (_, Some(format)) => Layout::of(format),
            // An empty file has no operations in any format.
            _ if text.trim_ascii().is_empty() => Layout::of(Format::Csv),
            _ => return Err(ReadError::UnknownFormat),
        };
        let syntax = match layout.format {
            Format::Edn | Format::Json => Syntax::Document(DocumentReader::new(layout.has_envelope)),
            Format::JepsenLog => Syntax::JepsenLog(LogReader::new(options.has_failed_cas_compared)),
            Format::Csv => Syntax::Table(TableReader::new(layout.separator, options.keeps_spaces)),
        };
        let records = RecordReader::new(layout.format, options);
        let has_usual_names = options.columns.is_empty()
            && options.values.is_empty()
            && records.words.is_empty()
            && !layout.has_envelope;
        Ok((Self { syntax, records, has_usual_names }, layout.title_length))
    }

    /// Adds the first events of some files to a sample, and learns their habits. It rereads them until
    /// nothing new is learned. The very first event is not enough, because many programs write `0` before
    /// they write `0.25`, for example.
    pub(super) fn prepared(mut self, starts: &[Start<'_>], earlier: Sample) -> (Self, Sample) {
        loop {
            let mut sample = earlier;
            let learned = self.read_ahead(starts, &mut sample);
            // A field that holds a timeout setting says nothing about outcomes, so read again without it.
            if let Some(setting) = learned.timeouts.setting() {
                self.records.names.dismiss(learned.names.name(setting));
                continue;
            }
            let has_single_events = learned.has_whole_operations == Some(false);
            if has_single_events {
                sample.jepsen = learned.jepsen;
            }
            sample.has_command_events = learned.has_commands == Some(true) && has_single_events;
            sample.has_whole_operations = learned.has_whole_operations == Some(true);
            sample.converts_times = learned.clock.converts;
            sample.has_unset_times = learned.has_unset_times;

            let has_same_units = self.records.clock.converts == learned.clock.converts;
            let has_same_habits = self.records.habits == learned.habits;
            // The first fraction changes the unit, and with it the values of the earlier times.
            let has_same_scale = self.records.times == learned.times;
            self.adopt(learned);
            if has_same_scale && has_same_habits && has_same_units {
                return (self, sample);
            }
        }
    }

    /// Lets a copy of this reader add the first events of each file to `sample`. Returns what the copy has learned.
    fn read_ahead(&self, starts: &[Start<'_>], sample: &mut Sample) -> RecordReader {
        let mut ahead = self.clone();
        ahead.records.is_learning = true;
        ahead.records.clock.ranges = [None; 2];
        for &Start { syntax, text, is_final_text } in starts {
            let mut at = 0;
            let mut events = 0;
            ahead.syntax = syntax.clone();
            while events < SAMPLE_EVENTS {
                let result = ahead.read_any(&text[at..], is_final_text, &mut |event| {
                    sample.add(event);
                    events += 1;
                    Ok(())
                });
                let Ok(length) = result else { break };
                at += length;
            }
        }
        ahead.records
    }

    /// Takes over what was learned by reading ahead.
    fn adopt(&mut self, learned: RecordReader) {
        let needs_general_reader = learned.has_whole_operations == Some(true)
            || learned.has_commands == Some(true)
            || learned.habits.has_nameless_ends
            || learned.clock.converts;
        self.has_usual_names &= !needs_general_reader;
        self.records.written = learned.written;
        self.records.has_whole_operations = learned.has_whole_operations;
        self.records.names = learned.names;
        self.records.clock = learned.clock;
        self.records.nil_cell = learned.nil_cell;
        self.records.habits = learned.habits;
        self.records.times = learned.times;
    }

    /// The separator of a table's cells, or a comma for other formats.
    pub(super) fn separator(&self) -> u8 {
        if let Syntax::Table(table) = &self.syntax { table.cells.separator } else { b',' }
    }

    /// Passes the events in `text` to `visit`, and stops at the first that is incomplete or wrong. Returns
    /// the number of bytes read.
    pub(super) fn read_chunk(
        &mut self,
        text: &str,
        is_final_text: bool,
        conventions: &mut Conventions,
        visit: &mut Visit<'_>,
    ) -> (usize, Stop) {
        let mut at = 0;
        loop {
            let mut event = Event::blank();
            let length = match self.read_usual(&text[at..], &mut event) {
                Some(length) => conventions.pass(&mut event, visit).map(|()| length).map_err(Stop::from),
                None => {
                    self.read_any(&text[at..], is_final_text, &mut |event| conventions.pass(event, visit))
                }
            };
            let length = match length {
                Ok(length) => length,
                Err(stop) => return (at, stop),
            };
            if let Some(origins) = &mut conventions.origins {
                origins.advance(&text.as_bytes()[at..at + length]);
            }
            at += length;
        }
    }

    /// Fills in a blank event and returns its length, if the text starts with one in its usual spelling.
    #[inline(always)]
    pub(super) fn read_usual<'a>(&self, text: &'a str, event: &mut Event<'a>) -> Option<usize> {
        if !self.has_usual_names {
            return None;
        }
        let times = self.records.times;
        match &self.syntax {
            Syntax::Document(_) if self.records.format == Format::Json => {
                usual_spelling::map::<true>(text, times, event)
            }
            Syntax::Document(_) => usual_spelling::map::<false>(text, times, event),
            Syntax::JepsenLog(log) if log.has_prefixes => usual_spelling::log_line(text, event),
            Syntax::Table(table) if table.cells.separator == b',' && !table.has_other_header => {
                usual_spelling::row(text, table, times, event)
            }
            Syntax::JepsenLog(_) | Syntax::Table(_) => None,
        }
    }

    /// Reads at most one record in any spelling, and returns the number of bytes consumed. Not every line
    /// holds a record.
    pub(super) fn read_any(
        &mut self,
        text: &str,
        is_final_text: bool,
        visit: &mut Visit<'_>,
    ) -> Result<usize, Stop> {
        match &mut self.syntax {
            Syntax::Document(reader) => reader.next(&mut self.records, text, is_final_text, visit),
            Syntax::Table(reader) => reader.next(&mut self.records, text, is_final_text, visit),
            Syntax::JepsenLog(reader) => reader.next(&self.records.words, text, is_final_text, visit),
        }
    }
}
