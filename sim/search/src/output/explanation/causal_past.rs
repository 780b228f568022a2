//! Computes the causal past of a violation: every event in the trace that could have caused it.
//!
//! An event happened before another one if it came earlier at the same node or client, or sent the message that arrived
//! there (Lamport 1978).

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::ClientId;
use seaworthy_engine::engine::report::{FoundViolation, RunReport};
use seaworthy_engine::engine::trace::arrows::sending_lines;
use seaworthy_engine::engine::trace::{Record, Recording, TraceEvent, TraceLine};

/// Counts the events that led to the violation: received messages, timeouts, requests, instructions, crashes and
/// restarts. This corresponds to a model checker's depth.
pub(crate) fn causal_depth(report: &RunReport, recording: &Recording) -> u64 {
    let past = CausalPast::of(report.violation.as_ref(), &report.evidence().subjects.nodes, recording);
    let counts = |line: &TraceLine| match line.record {
        Some(
            Record::Delivered { .. }
            | Record::Timeout { .. }
            | Record::Campaign { .. }
            | Record::RequestDelivered { .. }
            | Record::Instructed { .. }
            | Record::Crashed { .. }
            | Record::Wiped { .. },
        ) => true,
        // The first start of a node does not count.
        Some(Record::Booted { .. }) => line.at.0 > 0,
        _ => false,
    };
    let inside = recording.trace.iter().zip(&past.inside);
    inside.filter(|(line, inside)| **inside && counts(line)).count() as u64
}

/// The lines of a trace that are in a causal past.
pub(super) struct CausalPast {
    /// For each line, whether it is in the causal past.
    pub(super) inside: Vec<bool>,
}

impl CausalPast {
    /// The causal past of all events at the nodes that a violation names, or at every node if it names none.
    pub(super) fn of(found: Option<&FoundViolation>, nodes: &[NodeId], recording: &Recording) -> Self {
        let trace = &recording.trace;
        let mut nodes = nodes.to_vec();
        if nodes.is_empty() {
            nodes.extend(trace.iter().filter_map(|line| line.node));
        }
        let all_clients = found.is_some_and(|found| found.node.is_none());
        Self::walk_back(nodes.into_iter().map(|node| (node, trace.len())).collect(), all_clients, recording)
    }

    /// The causal past of the given trace line of each node.
    pub(super) fn up_to(last_lines: SortedMap<NodeId, usize>, recording: &Recording) -> Self {
        let all_clients = false;
        Self::walk_back(last_lines, all_clients, recording)
    }

    /// `nodes` holds the last line of each node that is in the past. With `all_clients`, the past also covers everything
    /// that clients saw.
    fn walk_back(mut nodes: SortedMap<NodeId, usize>, all_clients: bool, recording: &Recording) -> Self {
        // For each client, the last of its lines that is in the causal past.
        let mut clients: SortedMap<ClientId, usize> = SortedMap::new();
        let extend_past = |nodes: &mut SortedMap<NodeId, usize>, node, line| {
            let reached = nodes.get_or_insert_with(node, || line);
            *reached = (*reached).max(line);
        };
        // Walk the trace backwards. Each delivery inside the past extends the past to its sender.
        let sending_lines = sending_lines(&recording.trace);
        let mut inside = vec![false; recording.trace.len()];
        for (number, line) in recording.trace.iter().enumerate().rev() {
            let is_reached = |last_line: Option<&usize>| last_line.is_some_and(|last| number <= *last);
            let Some(record) = line.record else {
                inside[number] = match line.event() {
                    Some(TraceEvent::Operation(client)) => all_clients || is_reached(clients.get(client)),
                    None
                    | Some(TraceEvent::Mark(_) | TraceEvent::Statement { .. } | TraceEvent::Firing(_)) => {
                        true
                    }
                    Some(_) => is_reached(line.node.and_then(|node| nodes.get(&node))),
                };
                continue;
            };
            inside[number] = match record.node() {
                None => true,
                Some(node) => is_reached(nodes.get(&node)),
            };
            match record {
                Record::RequestDelivered { client, .. } if inside[number] => {
                    clients.get_or_insert_with(client, || number);
                }
                Record::ReplyDelivered { client, node } => {
                    inside[number] = all_clients || is_reached(clients.get(&client));
                    if inside[number] {
                        extend_past(&mut nodes, node, number);
                    }
                }
                Record::Delivered { message } if inside[number] => {
                    if let Some(sent) = sending_lines[number] {
                        extend_past(&mut nodes, message.from, sent);
                    }
                }
                _ => {}
            }
        }
        Self { inside }
    }
}
