//! Looks up the operations that a failure is about in a server's history, and locates them in its trace.

use seaworthy_core::kv;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::history::{ClientId, Completion, HistoryEvent, OperationId};
use seaworthy_engine::base::workloads::{Command, answer_words, command_words};
use seaworthy_engine::engine::trace::{DataFlow, Recording, TraceEvent};
use seaworthy_server_run::data_flow::long_values::{CommandValues, values_of_answer};
use seaworthy_shared_types::HostId;
use std::collections::BTreeSet;

/// An operation of the history.
pub(super) struct Operation {
    pub(super) id: OperationId,
    pub(super) client: ClientId,
    /// The command in words.
    pub(super) command: String,
    /// The answer in words, or `None` unless the operation succeeded.
    pub(super) answer: Option<String>,
    pub(super) is_update: bool,
    /// Whether the answer is the value of a single key.
    pub(super) reads_register: bool,
    /// Whether the operation takes a message from a queue.
    pub(super) is_take: bool,
    /// The values that the operation stores, and those in its answer. Only values that identify one update are
    /// included.
    pub(super) sent: Vec<u64>,
    pub(super) returned: Vec<u64>,
    /// The trace lines of the operation's beginning and end.
    pub(super) began: usize,
    pub(super) ended: Option<usize>,
    /// The first line after the answer left the node, or else the operation's last line. Much may happen while an
    /// answer travels.
    pub(super) answer_left: Option<usize>,
    /// The trace line and the node of the last attempt.
    pub(super) asked: Option<(usize, NodeId)>,
    /// The node that served the operation. A client may turn to a different node than the one that it was given.
    pub(super) node: Option<NodeId>,
}

impl Operation {
    /// The trace line and the node of the answer, if there was one.
    pub(super) fn answered(&self) -> Option<(usize, NodeId)> {
        self.answer.as_ref().and(self.ended).zip(self.node)
    }
}

/// The `wanted` operations in that order, as far as the recording has them.
pub(super) fn operations(recording: &Recording, wanted: &[OperationId]) -> Vec<Operation> {
    let trace = &recording.trace;
    let ambiguous = ambiguous_values(recording);
    let unique = |mut values: Vec<u64>| {
        values.retain(|value| !ambiguous.contains(value));
        values
    };
    // The lines of clients correspond to the events of the history, in the same order.
    let lines = (0..trace.len()).filter(|line| trace[*line].node.is_none() && trace[*line].record.is_none());
    // Each operation comes with the text of its command.
    let mut found: Vec<(Operation, &str)> = Vec::new();
    for (line, event) in lines.zip(&recording.history) {
        match event {
            HistoryEvent::Invoked { operation, client, command, .. } if wanted.contains(operation) => {
                let operation = Operation {
                    id: *operation,
                    client: *client,
                    command: command_words(&command.text),
                    answer: None,
                    is_update: is_update(&command.text),
                    reads_register: reads_register(&command.text),
                    is_take: matches!(serde_json::from_str(&command.text), Ok(Command::Take { .. })),
                    sent: unique(CommandValues::of(command).stored),
                    returned: Vec::new(),
                    began: line,
                    ended: None,
                    answer_left: None,
                    asked: None,
                    node: None,
                };
                found.push((operation, &command.text));
            }
            HistoryEvent::Completed { operation, completion, .. } => {
                let Some((own, command)) = found.iter_mut().find(|(own, _)| own.id == *operation) else {
                    continue;
                };
                own.asked = last_attempt(recording, own, line);
                let sender = last_sender(recording, own, line);
                own.node = sender.or(own.asked).map(|(_, node)| node);
                own.answer_left = match sender {
                    Some((sent, _)) if !is_of_subscription(command) => Some(sent + 1),
                    _ => Some(line),
                };
                own.ended = Some(line);
                if let Completion::Ok(answer) = completion {
                    own.answer = Some(answer_words(command, answer));
                    own.returned = unique(values_of_answer(command, answer));
                }
            }
            HistoryEvent::Invoked { .. } => {}
        }
    }
    for (open, _) in found.iter_mut().filter(|(own, _)| own.ended.is_none()) {
        open.asked = last_attempt(recording, open, trace.len());
    }
    let mut ordered = Vec::new();
    for id in wanted {
        if let Some(position) = found.iter().position(|(operation, _)| operation.id == *id) {
            let (operation, _) = found.swap_remove(position);
            ordered.push(operation);
        }
    }
    ordered
}

/// The line and the node of the last attempt before the line `end`.
fn last_attempt(recording: &Recording, operation: &Operation, end: usize) -> Option<(usize, NodeId)> {
    let attempt = TraceEvent::Asked(HostId::of_client(operation.client.0));
    let line = (operation.began..end).rfind(|line| recording.trace[*line].event() == Some(&attempt))?;
    Some((line, recording.trace[line].node?))
}

/// The values that don't identify one update, because several operations store them or because they are also a key.
fn ambiguous_values(recording: &Recording) -> BTreeSet<u64> {
    let mut seen = BTreeSet::new();
    let mut ambiguous = BTreeSet::new();
    for event in &recording.history {
        let HistoryEvent::Invoked { command, .. } = event else { continue };
        let CommandValues { stored, keys } = CommandValues::of(command);
        for value in stored {
            let is_new = seen.insert(value);
            if !is_new {
                ambiguous.insert(value);
            }
        }
        ambiguous.extend(keys.iter().filter_map(|key| key.parse::<u64>().ok()));
    }
    ambiguous
}

/// The line and the node of the last data that was sent to the client during the last attempt, which ends at the line `end`.
fn last_sender(recording: &Recording, operation: &Operation, end: usize) -> Option<(usize, NodeId)> {
    let (began, _) = operation.asked?;
    let client = HostId::of_client(operation.client.0);
    let senders = recording.flows(end).filter_map(|(line, flow)| match *flow {
        DataFlow::Packet { from, to, has_arrived: false, .. } if began <= line && to == client => {
            Some((line, from.node()?))
        }
        _ => None,
    });
    senders.last()
}

/// Whether the command reads from a subscription, whose entries may have arrived long before the operation.
fn is_of_subscription(command: &str) -> bool {
    matches!(serde_json::from_str(command), Ok(Command::Subscribe { .. } | Command::Receive { .. }))
}

fn reads_register(command: &str) -> bool {
    matches!(serde_json::from_str(command), Ok(Command::Read { .. }))
        || matches!(kv::Command::parse(command), Ok(kv::Command::Get { .. }))
}

/// Whether a command changes data. This is false for the commands of an unknown application.
fn is_update(command: &str) -> bool {
    match serde_json::from_str::<Command>(command) {
        Ok(known) => !known.is_read() && known.kind().is_some(),
        Err(_) => kv::Command::parse(command).is_ok_and(|known| !known.is_read()),
    }
}
