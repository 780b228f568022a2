//! Turns the messages, writes and states of a system into text for trace lines, shortening the long ones.

use super::Record;
use super::bracketed_text::Outline;
use super::shortened::{Width, shortened, shortened_outline};
use crate::base::execution::catch_panic::catch_panic;
use crate::base::text::short_text::{debug_up_to, entry_count, ordinal};
use crate::interface::replica::MessageName;
use seaworthy_core::types::{NodeId, Term};
use seaworthy_log_parsers::printable;
use std::fmt::Debug;

/// How many characters a value may take in a line.
pub const VALUE_WIDTH: usize = 200;

/// How many bytes of a value are always formatted, and how many at most.
const FORMATTED_MIN: usize = 2 << 10;
const FORMATTED_MAX: usize = 1 << 20;

/// The budget for bytes beyond `FORMATTED_MIN`. All values of a run share it, so that large messages can't slow down the
/// recording.
const SHARED_BYTES: usize = 32 << 20;

/// Where a value appears. It is compared with the one before it at the same place.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// The sender, the receiver and the kind.
    Message(NodeId, NodeId, MessageName),
    Write(NodeId),
    State(NodeId),
    Disk(NodeId),
}

/// The values of a run so far.
#[derive(Clone, Debug, Default)]
pub(crate) struct Values {
    /// The last long value at each place.
    previous: Vec<(Place, Outline)>,
    shared_bytes_used: usize,
    /// Whether nothing is shortened.
    pub(crate) are_whole: bool,
}

impl Values {
    /// The `Debug` form of a value, cut off if it is very long.
    pub(crate) fn format(&mut self, value: &dyn Debug) -> String {
        let limit = (FORMATTED_MIN + SHARED_BYTES.saturating_sub(self.shared_bytes_used)).min(FORMATTED_MAX);
        let limit = if self.are_whole { usize::MAX } else { limit };
        let text = guarded(&|| Some(debug_up_to(&value, limit))).unwrap_or_default();
        self.shared_bytes_used += text.len().saturating_sub(FORMATTED_MIN);
        text
    }

    /// Shortens a value for a line, keeping visible how it differs from the previous value at the same place.
    pub(crate) fn shorten(&mut self, place: Place, text: &str) -> String {
        if text.len() <= VALUE_WIDTH || self.are_whole {
            return self.shorten_beside(text, &[]);
        }
        let position = self.previous.iter().position(|(other, _)| *other == place);
        let previous =
            position.map(|position| self.previous.swap_remove(position)).map(|(_, outline)| outline);
        let outline = Outline::of(text);
        let line = shortened_outline(&outline, previous.as_slice(), Width::of(VALUE_WIDTH));
        self.previous.push((place, outline));
        line
    }

    /// Shortens a value that is shown next to `others`, keeping their differences visible.
    pub(crate) fn shorten_beside(&self, text: &str, others: &[&str]) -> String {
        if self.are_whole {
            printable(text, usize::MAX)
        } else {
            shortened(text, others, Width::of(VALUE_WIDTH))
        }
    }
}

/// Asks the system for a description, and catches any panic. Only recorded runs do this, so a panic must not end the run.
pub(crate) fn guarded(text: &dyn Fn() -> Option<String>) -> Option<String> {
    catch_panic(text).unwrap_or_else(|panic| Some(format!("(its description panics: {panic})")))
}

/// The line of a record, for a system without Raft's terms and log.
pub(super) fn record_text(record: &Record) -> String {
    match *record {
        Record::Booted { node, .. } => format!("{node} booted"),
        Record::Campaign { node } => format!("{node} told to time out"),
        Record::Applied { node, id, .. } => format!("{node} applied its {} entry", ordinal(id.index.0)),
        Record::Committed { node, commit, .. } => {
            format!("{node} committed {} in all", entry_count(commit.0))
        }
        Record::Became { node, term: Term::ZERO, role } => format!("{node} ⇨ {}", role.name()),
        // This form leaves out the term 0 of a sender.
        _ => format!("{record:#}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::execution::work_counter::work_of;

    #[test]
    fn a_long_value_is_read_once() {
        let mut values = Values::default();
        let place = Place::Write(NodeId::new(1));
        let log = |length| format!("{{\"log\":[{}]}}", "{\"key\":\"a\",\"value\":[1,2]},".repeat(length));
        values.shorten(place, &log(500));
        assert_eq!(work_of(|| _ = values.shorten(place, &log(510))), 1);
    }
}
