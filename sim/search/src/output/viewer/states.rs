//! The states of the nodes over time in the words of their system, which the page shows at its cursor.

use seaworthy_engine::engine::trace::{Detail, Recording};
use serde::Serialize;

/// A part of the state of a node from `line` on.
#[derive(Clone, Debug, Serialize)]
pub(super) struct StateChange {
    node: u64,
    line: usize,
    /// Whether this describes the durable state, rather than the running node's.
    is_disk: bool,
    /// `None` if it is unknown.
    text: Option<String>,
}

pub(super) fn state_changes(recording: &Recording) -> Vec<StateChange> {
    let mut changes = Vec::new();
    for placed in &recording.details {
        let line_before = placed.lines_before.saturating_sub(1);
        let (node, line, is_disk, text) = match &placed.detail {
            Detail::StateText(node, text) => (node, line_before, false, Some(text.clone())),
            // The line that reports a sync follows its detail.
            Detail::Disk { node, is_write: true, text, .. } => {
                (node, placed.lines_before, true, text.clone())
            }
            Detail::Disk { node, text, .. } => (node, line_before, true, text.clone()),
            Detail::SoFar(node, state) => {
                let text = state.disk_text.clone();
                changes.extend(text.is_some().then_some(StateChange {
                    node: node.get(),
                    line: line_before,
                    is_disk: true,
                    text,
                }));
                let Some(text) = &state.state_text else { continue };
                (node, line_before, false, Some(text.clone()))
            }
            _ => continue,
        };
        changes.push(StateChange { node: node.get(), line, is_disk, text });
    }
    if changes.iter().all(|change| change.text.is_none()) { Vec::new() } else { changes }
}
