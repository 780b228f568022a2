//! Explains why a node fails after a restart, by saying what happened to its files when it went down. It names only
//! faults that the control runs have shown to be necessary.

use super::diagnosis::Diagnosis;
use super::exit_loops::ExitLoop;
use super::lines::{ending, file_call, is_loss_of_disk, is_lossy_crash, is_power_loss, time};
use super::lost_files::telling_losses;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_engine::engine::trace::{HostFaultEvent, Record, Recording, TraceEvent, TraceLine};
use seaworthy_search::output::explanation::summary::rounded;
use seaworthy_server_run::recording::{Needs, ServerRecording};
use std::collections::BTreeMap;
use std::ops::Range;

/// The most losses that are named.
const NAMED_MAX: usize = 3;

struct FailedNode<'a> {
    node: NodeId,
    /// The trace up to the node's first failure.
    trace: &'a [TraceLine],
    failed_at: Time,
}

/// The opening sentences for such a failure, or `None` if no fault explains it.
pub(super) fn diagnosis(
    found: &FoundViolation,
    recording: &Recording,
    trace: &[TraceLine],
    loops: &[ExitLoop],
) -> Option<Diagnosis<'static>> {
    let FailedNode { node, trace, failed_at } = failed_node(found, trace, loops)?;
    let own = |line: &usize| trace[*line].node == Some(node);
    let is_start = |line: &usize| matches!(trace[*line].record, Some(Record::Booted { .. }));
    let mut starts = (0..trace.len()).rev().filter(own).filter(is_start);
    let start = starts.next()?;
    let previous_start = starts.next()?;
    let previous_life = Vec::from_iter((previous_start..start).rev().filter(own));
    let mut diagnosis = Diagnosis::default();
    let needs = &ServerRecording::of(recording).needs;
    let mut faults = faults_of_files(trace, &previous_life, needs, &found.detail);
    let has_lost_writes = faults.iter().any(|(line, _)| is_lossy_crash(trace, *line));
    // Whether the failure needs the end of the previous process.
    let needs_end = match needs {
        Needs::NoFault => false,
        Needs::Faults(needed) => (trace[previous_start].at..=trace[start].at).contains(&needed.last),
        Needs::Unknown | Needs::RandomFaults { .. } => failed_at == trace[start].at,
    };
    // If the process's end harmed no file, it explains nothing about a node that has served clients since.
    if faults.is_empty() && needs_end && !has_served(recording, trace, node, start) {
        faults.extend(last_call(trace, &previous_life, node, &mut diagnosis.lines));
    }
    let old_failed_sync = failed_sync_of_earlier_process(trace, node, previous_start..start)
        .filter(|(line, _)| needs.fault_at(trace[*line].at));
    if faults.is_empty() && old_failed_sync.is_none() {
        return None;
    }
    diagnosis.sentences.push(match failed_at - trace[start].at {
        Span::ZERO => format!("{node} failed while restarting."),
        time => format!("{node} failed {} after restarting.", rounded(time)),
    });
    for (position, (line, what)) in faults.into_iter().enumerate() {
        let when = if position == 0 { "Before that start, at" } else { "At" };
        diagnosis.sentences.push(format!("{when} {}, {what}.", time(&trace[line])));
        diagnosis.lines.push(line);
    }
    if let Some((line, what)) = old_failed_sync {
        diagnosis.sentences.push(format!("Earlier, at {}, {what}.", time(&trace[line])));
        diagnosis
            .sentences
            .push("Data from a failed sync can stay readable until the power fails, and then vanish.".into());
        diagnosis.lines.push(line);
    }
    if has_lost_writes && !recording.services.is_empty() {
        let advice =
            "If its files are only a cache, add `lost_writes` to the `unsupported_faults` of its role.";
        diagnosis.sentences.push(advice.into());
    }
    Some(diagnosis)
}

/// The node that is stuck in a loop of exits, or else the one that panicked.
fn failed_node<'a>(
    found: &FoundViolation,
    trace: &'a [TraceLine],
    loops: &[ExitLoop],
) -> Option<FailedNode<'a>> {
    let is_cause = |node: NodeId| match found.property {
        Property::NoPanic => found.node == Some(node),
        property => property == Property::Liveness,
    };
    let lasting = loops.iter().filter(|exit_loop| exit_loop.lasts && is_cause(exit_loop.node));
    if let Some(earliest) = lasting.min_by_key(|exit_loop| exit_loop.first) {
        let first_exit = earliest.first;
        return Some(FailedNode {
            node: earliest.node,
            trace: &trace[..first_exit],
            failed_at: trace[first_exit].at,
        });
    }
    if found.property != Property::NoPanic {
        return None;
    }
    Some(FailedNode { node: found.node?, trace, failed_at: found.at })
}

/// Describes the faults that harmed a node's files at these `lines`, which are in reverse order. Each clause comes with
/// its line.
fn faults_of_files(
    trace: &[TraceLine],
    lines: &[usize],
    needs: &Needs,
    failure: &str,
) -> Vec<(usize, String)> {
    let needed = || lines.iter().copied().filter(|line| needs.fault_at(trace[*line].at));
    let damage = needed().find_map(|line| match trace[line].event()? {
        TraceEvent::Damage(damage) => Some((line, format!("its disk was damaged ({damage})"))),
        _ => None,
    });
    let failed_sync = needed().rev().find_map(|line| failed_sync(trace, line));
    // Damaging a disk includes a power loss, which need not be mentioned separately.
    let is_cause = |line: &&usize| {
        damage.is_none() && is_lossy_crash(trace, **line) && needs.losses_at(trace[**line].at)
    };
    let power_loss = lines.iter().find(is_cause).map(|crash| {
        let lost =
            Vec::from_iter(telling_losses(trace, *crash, failure).iter().map(|(_, loss)| loss.to_string()));
        let more = if NAMED_MAX < lost.len() { ", and more" } else { "" };
        let named = lost[..lost.len().min(NAMED_MAX)].join("; ");
        (*crash, format!("a power loss undid what it had not synced: {named}{more}"))
    });
    [failed_sync, power_loss, damage].into_iter().flatten().collect()
}

fn failed_sync(trace: &[TraceLine], line: usize) -> Option<(usize, String)> {
    let TraceEvent::Fault(HostFaultEvent::SyncFails(target)) = trace[line].event()? else { return None };
    Some((line, format!("its sync of {target} failed")))
}

/// Finds an earlier failed sync whose data survived restarts in the page cache, until the process at the lines `life`
/// lost power.
fn failed_sync_of_earlier_process(
    trace: &[TraceLine],
    node: NodeId,
    life: Range<usize>,
) -> Option<(usize, String)> {
    let is_own = |line: &usize| trace[*line].node == Some(node);
    let older = (0..life.start).rev().filter(is_own);
    let has_lost_power = life.filter(is_own).any(|line| is_power_loss(&trace[line]));
    if !has_lost_power {
        return None;
    }
    let keeps_cache = |line: &usize| !is_power_loss(&trace[*line]) && !is_loss_of_disk(&trace[*line]);
    older.take_while(keeps_cache).find_map(|line| failed_sync(trace, line))
}

/// Describes how the process at these `lines` ended, and its last file operation. The lines are in reverse order. That
/// operation's line is added to `shown`.
fn last_call(
    trace: &[TraceLine],
    lines: &[usize],
    node: NodeId,
    shown: &mut Vec<usize>,
) -> Option<(usize, String)> {
    let (end, ending) = lines.iter().find_map(|line| Some((*line, ending(&trace[*line], node)?)))?;
    let (call, last) =
        lines.iter().filter(|line| **line < end).find_map(|line| match trace[*line].event()? {
            TraceEvent::Synced(target) => Some((*line, format!("the sync of {target} ends"))),
            _ => Some((*line, file_call(&trace[*line])?.to_string())),
        })?;
    // A crash point says where in a call the process has ended.
    let point = lines.iter().find_map(|line| match trace[*line].record? {
        Record::DiskFailed { failure, .. } => Some(failure.to_string()),
        _ => None,
    });
    shown.push(call);
    let how = point.unwrap_or_else(|| ending.to_string());
    Some((end, format!("its process ended ({how}). Its last file operation: {last}")))
}

/// Whether `node` has successfully answered an operation since the line `start`.
fn has_served(recording: &Recording, trace: &[TraceLine], node: NodeId, start: usize) -> bool {
    // For each client, whether its current attempt went to the node after that start.
    let mut asks_node = BTreeMap::new();
    // Each `Operation` line of the trace stands for the next event of the history.
    let mut history = recording.history.iter();
    for (position, line) in trace.iter().enumerate() {
        match line.event() {
            Some(TraceEvent::Asked(client)) => {
                asks_node.insert(client.client(), start < position && line.node == Some(node));
            }
            Some(TraceEvent::Operation(client)) => {
                let has_succeeded = matches!(
                    history.next(),
                    Some(HistoryEvent::Completed { completion: Completion::Ok(_), .. })
                );
                let has_asked_node = asks_node.remove(&Some(client.0)) == Some(true);
                if has_asked_node && has_succeeded {
                    return true;
                }
            }
            _ => {}
        }
    }
    false
}
