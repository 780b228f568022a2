//! An input for a Raft and its outputs, in the form in which the checks read them.

use crate::process::line::quote_exchange;
use crate::process::output::{Output, Record};
use crate::process::shared_fields::{EntryJson, NodeCount};
use seaworthy_core::types::EntryId;
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind};
use seaworthy_process::connection::Exchange;
use serde_json::Value;

pub(super) struct Step {
    pub(super) node: u64,
    pub(super) now: u64,
    pub(super) input: Value,
    /// The outputs for this input. There is at least one.
    pub(super) outputs: Vec<Output>,
    pub(super) sent: Vec<MessageFacts>,
    pub(super) lines: Exchange,
}

impl Step {
    /// Parses one input and its output line. The error says why the output is not valid.
    pub(super) fn new(lines: Exchange, nodes: NodeCount) -> Result<Self, String> {
        let input: Value = serde_json::from_str(&lines.input).map_err(|error| error.to_string())?;
        let line = lines.output.as_deref().unwrap_or_default();
        let outputs = Output::parse_all(&lines.input, line).map_err(|violation| violation.detail)?;
        let messages = outputs.iter().flat_map(|output| &output.sends);
        let sent: Result<_, _> = messages.map(|message| message.fields.facts(lines.node, nodes)).collect();
        let sent = sent.map_err(|mistake| mistake + &quote_exchange(&lines.input, line))?;
        let now = input["now"].as_u64().expect("each input for a node has the time");
        Ok(Self { node: lines.node.get(), now, input, outputs, sent, lines })
    }

    /// Whether the input has this type.
    pub(super) fn is(&self, kind: &str) -> bool {
        self.input["type"] == kind
    }

    /// The last output, which shows the node's state after the step.
    pub(super) fn state(&self) -> &Output {
        self.outputs.last().expect("a valid line has an output")
    }

    pub(super) fn records(&self) -> impl Iterator<Item = &Record> {
        self.outputs.iter().flat_map(|output| &output.writes)
    }

    pub(super) fn appended(&self) -> impl Iterator<Item = (EntryId, &EntryJson)> {
        let appends = self.records().filter_map(|record| match record {
            Record::Append { index, entries } => Some((index.0..).zip(entries)),
            _ => None,
        });
        appends.flatten().map(|(index, entry)| (EntryId::new(entry.term.0, index), entry))
    }

    /// The first request for a vote or a pre-vote.
    pub(super) fn vote_request(&self) -> Option<&MessageFacts> {
        self.sent
            .iter()
            .find(|message| matches!(message.kind, MessageKind::RequestVote | MessageKind::PreVote))
    }

    /// A text about this step, followed by its input and its output.
    pub(super) fn with_lines(&self, text: &str) -> String {
        text.to_owned() + &quote_exchange(&self.lines.input, self.lines.output.as_deref().unwrap_or_default())
    }

    /// Fails with a message about what was `expected` in this step, unless the condition `holds`.
    pub(super) fn expect(&self, holds: bool, expected: &str) -> Result<(), String> {
        if holds { Ok(()) } else { Err(self.with_lines(&format!("expected {expected}"))) }
    }
}
