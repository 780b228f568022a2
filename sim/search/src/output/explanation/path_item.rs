//! Describes the path that a value took through packets and files, for the HTML page to draw.

use serde::Serialize;

/// One event on a value's path.
#[derive(Clone, Debug, Serialize)]
pub struct PathItem {
    /// The time, in nanoseconds since the start of the run.
    pub at: u64,
    /// The position in the trace.
    pub line: usize,
    pub value: String,
    pub text: String,
    #[serde(flatten)]
    pub part: Part,
}

/// What happened to the value.
#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Part {
    /// The value travelled in a network packet.
    Packet { from: String, to: String, sent: u64 },
    /// The value was written to a file, and stayed unsynced from the item's time to `until`.
    Write {
        node: String,
        file: String,
        until: Option<u64>,
        end: Option<&'static str>,
        /// Whether the bytes contain the value. If not, an operation such as `add c 2` stands in for it.
        is_value: bool,
    },
    /// The value was lost from a file.
    Loss { node: String, file: String },
    /// A client received an answer about the value.
    Answer { node: Option<String>, client: String, is_wrong: bool },
}
