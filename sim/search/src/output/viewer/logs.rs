//! Extracts how each node's log, commit index and applied index change over time. The viewer replays these changes up
//! to its cursor.

use seaworthy_core::types::{EntryId, NodeId};
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::engine::trace::{Detail, Record, Recording, Write, WrittenLog};
use serde::Serialize;

/// A change to a node's log, which takes effect at trace line `line`.
#[derive(Clone, Debug, Serialize)]
pub(super) struct LogChange {
    node: u64,
    line: usize,
    /// Index and term of the last entry that the snapshot replaces.
    snapshot: (u64, u64),
    /// The index at which the log ends now.
    last: u64,
    /// The terms of the new entries, which end at `last`.
    terms: Vec<u64>,
}

/// The commit index and the applied index of a node from `line` on.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Progress {
    node: u64,
    line: usize,
    commit: u64,
    applied: u64,
}

pub(super) fn log_changes(recording: &Recording) -> Vec<LogChange> {
    let mut logs: SortedMap<NodeId, WrittenLog> = SortedMap::new();
    let mut changes = Vec::new();
    for placed in &recording.details {
        let (node, new): (_, &[EntryId]) = match &placed.detail {
            Detail::Booted { node, snapshot, entries } => {
                logs.insert(*node, WrittenLog::new(*snapshot, entries));
                (node, entries)
            }
            Detail::SoFar(node, state) => {
                logs.insert(*node, state.log.clone());
                (node, &state.log.entries)
            }
            Detail::Wrote(node, write @ (Write::Entries { .. } | Write::Snapshot(_))) => {
                logs.get_or_default(*node).apply(write);
                (node, if let Write::Entries { entries, .. } = write { entries } else { &[] })
            }
            _ => continue,
        };
        let log = &logs[node];
        changes.push(LogChange {
            node: node.get(),
            line: placed.lines_before.saturating_sub(1),
            snapshot: (log.snapshot.index.0, log.snapshot.term.0),
            last: log.last().index.0,
            terms: new.iter().filter(|id| log.snapshot.index < id.index).map(|id| id.term.0).collect(),
        });
    }
    changes
}

pub(super) fn progress(recording: &Recording) -> Vec<Progress> {
    let mut latest = SortedMap::new();
    let mut changes = Vec::new();
    for placed in &recording.details {
        let view = match &placed.detail {
            Detail::State(view) => Some(view),
            Detail::SoFar(_, state) => state.view.as_ref(),
            _ => None,
        };
        let Some(view) = view else { continue };
        let node = view.node.get();
        let commit = view.commit.0;
        let applied = view.applied.0;
        let previous = latest.insert(node, (commit, applied));
        if previous != Some((commit, applied)) {
            changes.push(Progress { node, line: placed.lines_before.saturating_sub(1), commit, applied });
        }
    }
    // A violation ends its step before the node's state is recorded, so only the trace says what that step applied.
    let last_step = recording.trace.iter().rfind(|line| line.record.is_some()).map(|line| line.step);
    for (line, traced) in recording.trace.iter().enumerate().filter(|(_, line)| Some(line.step) == last_step)
    {
        let Some(Record::Applied { node, id, .. }) = traced.record else { continue };
        let node = node.get();
        let applied = id.index.0;
        let (commit, applied_before) = latest.get(&node).copied().unwrap_or_default();
        if applied_before < applied {
            changes.push(Progress { node, line, commit: commit.max(applied), applied });
        }
    }
    changes
}
