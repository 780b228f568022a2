//! Collects the original text and place of events, so that a report can quote them.

use super::event::{Event, EventKind};
use memchr::memchr_iter;
use seaworthy_history::formats::{Place, Quotation};
use seaworthy_history::safe_text::{is_unprintable, shortened};
use std::collections::BTreeMap;

/// The maximum number of characters to quote from a record, and from a time.
const TEXT_MAX: usize = 300;
const TIME_MAX: usize = 40;

/// Collects the quotations of some operations while a history is read.
#[derive(Clone, Debug, Default)]
pub(super) struct Quoter {
    /// The start and the end of each wanted operation, by its index.
    pub(super) quotations: BTreeMap<usize, Vec<Quotation>>,
    /// The wanted operation that each client has open.
    open: BTreeMap<usize, usize>,
    /// The wanted events of the current record.
    pending: Vec<PendingEvent>,
}

#[derive(Clone, Debug)]
struct PendingEvent {
    operation: usize,
    /// Where the event begins in the text of the record.
    at: usize,
    time_at: Option<usize>,
}

impl Quoter {
    pub(super) fn new(operations: impl IntoIterator<Item = usize>) -> Self {
        let quotations = operations.into_iter().map(|operation| (operation, Vec::new())).collect();
        Self { quotations, ..Self::default() }
    }

    /// Notes an event if its operation is wanted. If the event is a call, `next_index` is the index of its operation.
    pub(super) fn note(&mut self, event: &Event<'_>, client: usize, next_index: usize) {
        let ended = self.open.remove(&client);
        let operation = if event.kind == EventKind::Invoke {
            if !self.quotations.contains_key(&next_index) {
                return;
            }
            self.open.insert(client, next_index);
            next_index
        } else {
            let Some(ended) = ended else { return };
            ended
        };
        self.pending.push(PendingEvent {
            operation,
            at: event.places.process.min(event.places.function) as usize,
            time_at: event.time.map(|_| event.places.time as usize),
        });
    }

    /// Rewrites the time of each end as `START + DURATION`, for a file that records durations.
    pub(super) fn add_starts_to_durations(&mut self) {
        for events in self.quotations.values_mut() {
            if let [Quotation { time: Some(start), .. }, Quotation { time: Some(duration), .. }] =
                &mut events[..]
            {
                *duration = format!("{start} + {duration}");
            }
        }
    }

    /// Quotes the record of the events that were noted last. Its text begins on this line.
    pub(super) fn end_record(&mut self, record: &[u8], file: &str, line: u64) {
        for PendingEvent { operation, at, time_at } in self.pending.drain(..) {
            let record_text = String::from_utf8_lossy(record);
            // The text of a map in a list begins with the comma after the previous map.
            let without_comma = record_text.trim_start_matches([',', ' ', '\t', '\r', '\n']);
            let event_text =
                if without_comma.starts_with('{') { without_comma } else { record_text.trim_start() };
            let at = at.max(record_text.len() - event_text.len());
            let line = line + memchr_iter(b'\n', record.get(..at).unwrap_or_default()).count() as u64;
            let lines = Vec::from_iter(event_text.trim_end().lines().map(str::trim));
            self.quotations.entry(operation).or_default().push(Quotation {
                place: Place { file: file.to_owned(), line },
                text: printable(&lines.join(" "), TEXT_MAX),
                time: time_at.and_then(|at| time_text(&record_text, at)),
            });
        }
    }
}

/// The time that begins at this position of a record.
fn time_text(record: &str, at: usize) -> Option<String> {
    let (before, rest) = record.split_at_checked(at)?;
    let rest = rest.trim_start_matches(' ');
    // If the fields aren't separated by commas, a comma may be a decimal mark.
    let has_other_separator = before.trim_end().ends_with([';', '|']) || before.ends_with('\t');
    let time = match rest.strip_prefix('"') {
        Some(quoted) => quoted.split('"').next()?,
        None => {
            let is_end = |c: char| ";|\t\r\n\"}]".contains(c) || (c == ',' && !has_other_separator);
            rest.split(is_end).next()?.split(" :").next()?
        }
    };
    Some(printable(time.trim(), TIME_MAX)).filter(|time| !time.is_empty())
}

fn printable(text: &str, length: usize) -> String {
    shortened(text, length).replace(|c| c != '\t' && is_unprintable(c), "\u{fffd}")
}
