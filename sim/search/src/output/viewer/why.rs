//! Converts the explanation of a failure into data for the viewer.

use crate::output::explanation::{Explanation, LEAD, PathItem, ShownStep, with_names};
use seaworthy_engine::engine::trace::{Note, Recording, TraceEvent, TraceLine};
use seaworthy_history::FailedOrder;
use serde::Serialize;

/// What the viewer's *why* button shows: the same notes and steps as the terminal's report.
#[derive(Debug, Serialize)]
pub(super) struct Why {
    /// The opening sentences, which say what happened to a server's data.
    lead: Vec<String>,
    path: Vec<PathItem>,
    notes: Vec<String>,
    steps: Vec<WhyStep>,
}

/// See [`ShownStep`].
#[derive(Debug, Serialize)]
struct WhyStep {
    at: u64,
    number: u64,
    node: Option<u64>,
    is_fact: bool,
    text: String,
    message: Option<String>,
    line: usize,
    lines: Vec<usize>,
    /// `"stall"` or `"other"`, for a note of a server.
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<&'static str>,
    /// What a server's client prints or states, worded for that client's lane.
    #[serde(skip_serializing_if = "Option::is_none")]
    client_text: Option<String>,
}

/// A [`FailedOrder`] that names its operations by their positions on the page.
#[derive(Debug, Serialize)]
pub(super) struct Order {
    has_earlier: bool,
    placed: Vec<usize>,
    failing: usize,
    instead: String,
}

impl Why {
    pub(super) fn new(
        Explanation { statement, mut notes, steps, .. }: Explanation,
        path: Vec<PathItem>,
        recording: &Recording,
    ) -> Self {
        let lead = Vec::from_iter(
            notes.extract_if(.., |note| note.starts_with(LEAD)).map(|note| note[LEAD.len()..].to_owned()),
        );
        let step = |ShownStep { at, number, node, is_fact, text, message, line, lines, .. }| {
            let first_line = lines.first().map(|line| &recording.trace[*line]);
            let note = first_line.and_then(kind_of_note);
            let client_text = first_line.and_then(|line| text_at_client(line, recording));
            let node = node.map(|node| node.get());
            WhyStep { at: at.0, number, node, is_fact, text, message, line, lines, note, client_text }
        };
        Self {
            lead,
            path,
            notes: statement.into_iter().chain(notes).collect(),
            steps: steps.into_iter().map(step).collect(),
        }
    }
}

fn kind_of_note(line: &TraceLine) -> Option<&'static str> {
    match line.event()? {
        TraceEvent::Note(Note::StallBegins { .. }) => Some("stall"),
        TraceEvent::Note(_) => Some("other"),
        _ => None,
    }
}

fn text_at_client(line: &TraceLine, recording: &Recording) -> Option<String> {
    let node = with_names(&line.node?.to_string(), &recording.services);
    match line.event()? {
        TraceEvent::ClientPrint { client, text } => Some(format!("{client} (at {node}) prints: {text}")),
        TraceEvent::Statement { client: Some(client), key, value } => {
            Some(format!("c{client} (at {node}) states: {key} is {value}"))
        }
        _ => None,
    }
}

impl From<FailedOrder> for Order {
    fn from(FailedOrder { has_earlier, placed, failing, instead }: FailedOrder) -> Self {
        Self { has_earlier, placed, failing, instead }
    }
}
