//! Reads the last line of a file whose recorder may have been killed.
//!
//! A line of a table or a log can look complete even though its end is missing: `12` may be the start of
//! `123`. And if we skip a line because it is clearly cut off, its operation may be the write that explains a
//! read.

use super::conventions::Conventions;
use super::event::Visit;
use super::missing_end::{LostOperation, Missing};
use super::notation::Stop;
use super::reader::{Reader, Syntax};

/// How many bytes of a line that is cut off are searched for its operation.
const SEARCHED_MAX: usize = 4_096;

impl Reader {
    /// Reads a last line that has no line break. If the conventions distrust it, only its certain parts are
    /// used.
    pub(super) fn read_last_line(
        &mut self,
        line: &str,
        conventions: &mut Conventions,
        visit: &mut Visit<'_>,
    ) -> (usize, Stop) {
        let missing = match &mut self.syntax {
            Syntax::Table(table) => table.missing_from(line, &self.records),
            Syntax::JepsenLog(_) => Missing::EndOfValue,
            Syntax::Document(_) => Missing::Nothing,
        };
        let distrusts = conventions.distrusts_last_line;
        let is_left_out = match missing {
            Missing::Nothing | Missing::DigitsOfEnd => false,
            Missing::EndOfValue => distrusts && self.has_event(line) == Some(true),
            Missing::Cells => self.has_event(line).is_none_or(|has_event| distrusts && has_event),
        };
        if is_left_out {
            return (0, Stop::Incomplete);
        }
        let mut has_event = false;
        let result = self.read_chunk(line, true, conventions, &mut |event| {
            has_event = true;
            if distrusts && missing == Missing::DigitsOfEnd && event.kind.is_end() {
                // The end may be arbitrarily late. `u64::MAX` itself would mean that the operation never
                // ended.
                event.time = event.time.map(|_| u64::MAX - 1);
            }
            visit(event)
        });
        conventions.observed.may_be_cut_off |= has_event && missing != Missing::Nothing;
        result
    }

    /// Whether the line contains an event, or `None` if it cannot be read.
    fn has_event(&self, line: &str) -> Option<bool> {
        let mut has_event = false;
        let result = self.clone().read_any(line, true, &mut |_| {
            has_event = true;
            Ok(())
        });
        result.ok().map(|_| has_event)
    }

    /// Finds out what a truncated line still says about its operation, by reading as many whole fields as
    /// possible.
    pub(super) fn lost_operation(&self, line: &str) -> LostOperation {
        let (separators, closing) = match self.syntax {
            Syntax::Document(_) => ([',', ' '], "}"),
            _ => ([char::from(self.separator()); 2], "\n"),
        };
        let mut reader = self.clone();
        reader.records.is_reading_truncated_line = true;
        let line = &line[..line.floor_char_boundary(SEARCHED_MAX)];
        // Cut the line at ever earlier separators, until it can be read as a record.
        for (end, _) in line.rmatch_indices(separators) {
            let closed_line = [&line[..end], closing].concat();
            _ = reader.read_any(&closed_line, true, &mut |_| Ok(()));
            if let Some(lost) = reader.records.lost {
                return lost;
            }
        }
        LostOperation::default()
    }
}
