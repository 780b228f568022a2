//! Finds entries that a node used or received, but never wrote to disk.
//!
//! Checkers and reports know a log only from its writes. If a node changes its log only in memory, they seem to contradict
//! what its author sees in a debugger, unless the report says so.

use super::steps::{Effect, Step, Steps};
use seaworthy_core::types::{EntryId, LogIndex, NodeId};
use seaworthy_engine::engine::trace::{Write, WrittenLog};
use seaworthy_engine::interface::replica::MessageKind;

const REMARK: &str = "The logs in this report are reconstructed from each node's writes.";

/// A sentence about the first unwritten entry in the step that violates a property.
pub(super) fn note(run: &Steps, violating: usize) -> Option<String> {
    // Claiming that an entry was never written requires Raft's logs and the whole run.
    if run.has_system_text || run.recording.omitted.until.is_some() {
        return None;
    }
    let step = &run.steps[violating];
    let node = step.node?;
    let log = &run.nodes.get(&node)?.log;
    let is_unwritten =
        |id: &EntryId| log.snapshot.index < id.index && !run.steps.iter().any(|step| stores(step, node, *id));
    let applied = step.effects.iter().filter_map(|effect| match effect {
        Effect::Applied { id, .. } => Some(*id),
        _ => None,
    });
    if let Some(id) = applied.chain(step.after.map(|view| view.last)).find(is_unwritten) {
        return Some(format!("{node} holds {id} in memory, but never wrote it. {REMARK}"));
    }
    let replaces = |id: &EntryId| entry_at(log, id.index).is_some() && is_unwritten(id);
    let id = received_entries(run, violating, log)?.into_iter().find(replaces)?;
    let old = entry_at(log, id.index)?;
    Some(format!(
        "{node} received {id} to replace {old}, but never wrote it, so it can hold {id} only in memory. {REMARK}"
    ))
}

/// Whether `node` writes an entry in this step, or reads it from its disk.
fn stores(step: &Step, node: NodeId, id: EntryId) -> bool {
    let loads = |effect: &Effect| matches!(effect, Effect::Loaded(log) if log.entries.contains(&id));
    step.is_at(node) && (step.appends(|written| *written == id) || step.effects.iter().any(loads))
}

/// The entries that arrive in a step, if a follower with this `log` must accept them (Raft Figure 2).
fn received_entries(run: &Steps, position: usize, log: &WrittenLog) -> Option<Vec<EntryId>> {
    let step = &run.steps[position];
    let message = step.received().filter(|message| message.kind == MessageKind::AppendEntries)?;
    if message.term < step.before?.term || entry_at(log, message.about.index) != Some(message.about) {
        return None;
    }
    let senders_log = log_after(&run.steps[..=step.cause?], message.from);
    let carried = message.about.index.next()..=LogIndex(message.about.index.0 + u64::from(message.entries));
    Some(senders_log.entries.into_iter().filter(|id| carried.contains(&id.index)).collect())
}

/// The log that a node has written in these steps.
fn log_after(steps: &[Step], node: NodeId) -> WrittenLog {
    let mut log = WrittenLog::default();
    for effect in steps.iter().filter(|step| step.is_at(node)).flat_map(|step| &step.effects) {
        match effect {
            Effect::Loaded(loaded) => log.clone_from(loaded),
            // Ignore snapshots, because the entries that one covers may still be sent.
            Effect::Wrote { write: write @ Write::Entries { .. }, .. } => {
                log.apply(write);
            }
            _ => {}
        }
    }
    log
}

fn entry_at(log: &WrittenLog, index: LogIndex) -> Option<EntryId> {
    [&log.snapshot].into_iter().chain(&log.entries).copied().find(|id| id.index == index)
}
