//! Explains why a node fails after a restart, by saying what happened to its files when it went down. It names only
//! faults that the control runs have shown to be necessary.

use super::diagnosis::Diagnosis;
use super::exit_loops::ExitLoop;
use super::lines::{ending, file_call, is_loss_of_disk, is_lossy_crash, is_power_loss, time};
use super::lost_files::telling_losses;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::history::{Completion, HistoryEvent};
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::FoundViolation;
use seaworthy_engine::engine::trace::{HostFaultEvent, Record, Recording, TraceEvent, TraceLine};
use seaworthy_search::output::explanation::summary::rounded;
use seaworthy_server_run::recording::{Needs, ServerRecording};
use std::collections::BTreeMap;
use std::ops::Range;

/// The most losses that are named.
const NAMED_MAX: usize = 3;

/// The opening sentences for such a failure, or `None` if no fault explains it.
pub(super) fn diagnosis(
    found: &FoundViolation,
    recording: &Recording,
    trace: &[TraceLine],
    loops: &[ExitLoop],
) -> Option<Diagnosis<'static>> {
    let is_cause = |node: NodeId| match found.property {
        Property::NoPanic => found.node == Some(node),
        property => property == Property::Liveness,
    };
    let lasting = loops.iter().filter(|each| each.lasts && is_cause(each.node));
    let (node, trace, failed_at) = match lasting.min_by_key(|each| each.first) {
        Some(first) => (first.node, &trace[..first.first], trace[first.first].at),
        None => (found.node.filter(|_| found.property == Property::NoPanic)?, trace, found.at),
    };
    let own = |line: &usize| trace[*line].node == Some(node);
    let is_start = |line: &usize| matches!(trace[*line].record, Some(Record::Booted { .. }));
    let mut starts = (0..trace.len()).rev().filter(own).filter(is_start);
    let start = starts.next()?;
    let earlier = starts.next()?;
    let before = Vec::from_iter((earlier..start).rev().filter(own));
    let mut diagnosis = Diagnosis::default();
    let needs = &ServerRecording::of(recording).needs;
    let mut faults = faults_of_files(trace, &before, needs, &found.detail);
    let has_lost_writes = faults.iter().any(|(line, _)| is_lossy_crash(trace, *line));
    let needs_end = match needs {
        Needs::NoFault => false,
        Needs::Faults(needed) => (trace[earlier].at..=trace[start].at).contains(&needed.last),
        Needs::Unknown | Needs::RandomFaults { .. } => failed_at == trace[start].at,
    };
    // If the process's end harmed no file, it explains nothing about a node that has served clients since.
    if faults.is_empty() && needs_end && !has_served(recording, trace, node, start) {
        faults.extend(last_call(trace, &before, node, &mut diagnosis.lines));
    }
    let old_failed_sync = failed_sync_of_earlier_process(trace, node, earlier..start)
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
        let lost = Vec::from_iter(telling_losses(trace, *crash, failure).iter().map(|it| it.1.to_string()));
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
    life.filter(is_own).find(|line| is_power_loss(&trace[*line]))?;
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
    let mut asks_node = BTreeMap::new();
    let mut history = recording.history.iter();
    trace.iter().enumerate().any(|(position, line)| match line.event() {
        Some(TraceEvent::Asked(client)) => {
            asks_node.insert(client.client(), start < position && line.node == Some(node));
            false
        }
        Some(TraceEvent::Operation(client)) => {
            let has_succeeded =
                matches!(history.next(), Some(HistoryEvent::Completed { completion: Completion::Ok(_), .. }));
            asks_node.remove(&Some(client.0)) == Some(true) && has_succeeded
        }
        _ => false,
    })
}
