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

/// The syntax of a file, its first chunk, and whether its last event ends with that.
pub(super) type Start<'a> = (&'a Syntax, (&'a str, bool));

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
    /// The reader for a file that starts with this text, and the length of its title.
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
        Ok((Self { syntax, records, has_usual_names }, layout.title))
    }

    /// Adds the first events of some files to a sample, and learns their habits. The very first event does not tell: many
    /// programs write `0` before `0.25`.
    pub(super) fn prepared(mut self, starts: &[Start<'_>], earlier: Sample) -> (Self, Sample) {
        loop {
            let mut ahead = self.clone();
            let mut sample = earlier;
            ahead.records.is_learning = true;
            ahead.records.clock.ranges = [None; 2];
            for &(syntax, (text, ends)) in starts {
                let (mut at, mut events) = (0, 0);
                ahead.syntax = syntax.clone();
                while events < SAMPLE_EVENTS
                    && let Ok(length) = ahead.read_any(&text[at..], ends, &mut |event| {
                        sample.add(event);
                        events += 1;
                        Ok(())
                    })
                {
                    at += length;
                }
            }
            if let Some(setting) = ahead.records.timeouts.setting() {
                self.records.names.dismiss(ahead.records.names.name(setting));
                continue;
            }
            if ahead.records.has_operations == Some(false) {
                sample.jepsen = ahead.records.jepsen;
            }
            sample.has_command_events =
                (ahead.records.has_commands, ahead.records.has_operations) == (Some(true), Some(false));
            sample.has_whole_operations = ahead.records.has_operations == Some(true);
            sample.converts_times = ahead.records.clock.converts;
            sample.has_unset_times = ahead.records.has_unset_times;
            self.records.written = ahead.records.written;
            self.records.has_operations = ahead.records.has_operations;
            self.has_usual_names &= ahead.records.has_operations != Some(true)
                && ahead.records.has_commands != Some(true)
                && !ahead.records.habits.has_nameless_ends;
            self.records.names = ahead.records.names;
            let has_same_units = self.records.clock.converts == ahead.records.clock.converts;
            self.records.clock = ahead.records.clock;
            self.records.nil_cell = ahead.records.nil_cell;
            self.has_usual_names &= !self.records.clock.converts;
            let has_same_habits =
                std::mem::replace(&mut self.records.habits, ahead.records.habits) == ahead.records.habits;
            // The first fraction changes the unit, and then the times before it are others.
            if std::mem::replace(&mut self.records.times, ahead.records.times) == ahead.records.times
                && has_same_habits
                && has_same_units
            {
                return (self, sample);
            }
        }
    }

    /// What is between the cells of a table, or else between other fields.
    pub(super) fn separator(&self) -> u8 {
        if let Syntax::Table(table) = &self.syntax { table.cells.separator } else { b',' }
    }

    /// Passes the events of a text to `visit`, up to one that is not complete or wrong. Returns their length.
    pub(super) fn read_chunk(
        &mut self,
        (text, ends): (&str, bool),
        conventions: &mut Conventions,
        visit: &mut Visit<'_>,
    ) -> (usize, Stop) {
        let mut at = 0;
        loop {
            let mut event = Event::blank();
            let length = match self.read_usual(&text[at..], &mut event) {
                Some(length) => conventions.pass(&mut event, visit).map(|()| length).map_err(Stop::from),
                None => self.read_any(&text[at..], ends, &mut |event| conventions.pass(event, visit)),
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
        let times = self.records.times;
        match &self.syntax {
            _ if !self.has_usual_names => None,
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

    /// Reads up to one record in any spelling, and returns the number of bytes that it has. Not every line has one.
    pub(super) fn read_any(&mut self, text: &str, ends: bool, visit: &mut Visit<'_>) -> Result<usize, Stop> {
        match &mut self.syntax {
            Syntax::Document(reader) => reader.next(&mut self.records, (text, ends), visit),
            Syntax::Table(reader) => reader.next(&mut self.records, (text, ends), visit),
            Syntax::JepsenLog(reader) => reader.next(&self.records.words, (text, ends), visit),
        }
    }
}
