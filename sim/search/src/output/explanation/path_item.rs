//! The way of a value through packets and files, as the page draws it.

use serde::Serialize;

/// One part of that way.
#[derive(Clone, Debug, Serialize)]
pub struct PathItem {
    pub at: u64,
    /// The position in the trace.
    pub line: usize,
    pub value: String,
    pub text: String,
    #[serde(flatten)]
    pub part: Part,
}

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Part {
    Packet {
        from: String,
        to: String,
        sent: u64,
    },
    /// From its time to `until`, it is not synced.
    Write {
        node: String,
        file: String,
        until: Option<u64>,
        end: Option<&'static str>,
        /// Whether the bytes contain the value. If not, an operation such as `add c 2` stands in for it.
        is_value: bool,
    },
    Loss {
        node: String,
        file: String,
    },
    Answer {
        node: Option<String>,
        client: String,
        is_wrong: bool,
    },
}
