//! Where an operation is written in its file, so that a report can quote it.

/// A line of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Place {
    /// The name of the file; empty unless several files are joined.
    pub file: String,
    /// The line, from 1.
    pub line: u64,
}

/// The start or the end of an operation, as it is written in its file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Quotation {
    /// The line of the event.
    pub place: Place,
    /// The event's record on a single line, shortened if it is long.
    pub text: String,
    /// The event's time, or `None` if events aren't ordered by time. An end that is recorded as a duration is shown as
    /// `START + DURATION`.
    pub time: Option<String>,
}
