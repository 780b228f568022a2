//! Extracts how the nodes' states change over time, as the system describes them. The viewer shows the state at its
//! cursor.

use seaworthy_engine::engine::trace::{Detail, Recording};
use serde::Serialize;

/// A node's state in memory or on disk, from trace line `line` on.
#[derive(Clone, Debug, Serialize)]
pub(super) struct StateChange {
    node: u64,
    line: usize,
    /// Whether this describes the durable state, rather than the running node's.
    is_disk: bool,
    /// `None` if it is unknown.
    text: Option<String>,
}

/// Lists all state changes, or none if the system never describes its state.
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
                if state.disk_text.is_some() {
                    let text = state.disk_text.clone();
                    changes.push(StateChange { node: node.get(), line: line_before, is_disk: true, text });
                }
                let Some(text) = &state.state_text else { continue };
                (node, line_before, false, Some(text.clone()))
            }
            _ => continue,
        };
        changes.push(StateChange { node: node.get(), line, is_disk, text });
    }
    if changes.iter().all(|change| change.text.is_none()) { Vec::new() } else { changes }
}
