//! Small queries on the lines of a server's trace, about its faults and files.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::collections::shared_sort::tree_of;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::{
    Ending, FileCall, HostFaultEvent, Loss, Record, Recording, TraceEvent, TraceLine,
};
use std::collections::BTreeSet;
use std::ops::Range;

/// The trace up to the failure. A run may continue after a crash of the server, but the rest does not explain that
/// crash.
pub(super) fn lines_until_failure<'a>(report: &RunReport, recording: &'a Recording) -> &'a [TraceLine] {
    let earlier_step = report.violation.as_ref().map(|found| found.step).filter(|step| *step < report.steps);
    let end = recording.trace.iter().position(|line| earlier_step.is_some_and(|step| step < line.step));
    &recording.trace[..end.unwrap_or(recording.trace.len())]
}

pub(super) fn nodes_in(trace: &[TraceLine]) -> BTreeSet<NodeId> {
    tree_of(trace.iter().filter_map(|line| line.node))
}

/// The changes that the power loss at the line `crash` undid, each with its own line.
pub(super) fn losses(trace: &[TraceLine], crash: usize) -> impl Iterator<Item = (usize, &Loss)> + Clone {
    (crash + 1..trace.len()).map_while(|line| match trace[line].event() {
        Some(TraceEvent::Loss(loss)) => Some((line, loss)),
        _ => None,
    })
}

/// Whether a line is a power loss that has destroyed something.
pub(super) fn is_lossy_crash(trace: &[TraceLine], line: usize) -> bool {
    is_power_loss(&trace[line]) && losses(trace, line).next().is_some()
}

/// The power losses among `lines` that destroyed something on `node`. The latest comes first.
pub(super) fn lossy_crashes(
    trace: &[TraceLine],
    node: NodeId,
    lines: Range<usize>,
) -> impl Iterator<Item = usize> {
    lines.rev().filter(move |line| trace[*line].node == Some(node) && is_lossy_crash(trace, *line))
}

/// Whether a node's disk is replaced or erased at this line.
pub(super) fn is_loss_of_disk(line: &TraceLine) -> bool {
    matches!(line.record, Some(Record::Wiped { .. }))
        || matches!(line.event(), Some(TraceEvent::Fault(HostFaultEvent::DiskLost | HostFaultEvent::Removed)))
}

pub(super) fn is_power_loss(line: &TraceLine) -> bool {
    matches!(line.event(), Some(TraceEvent::Ended(Ending::PowerLoss)))
}

/// How the process of `node` ended, if this line records its end.
pub(super) fn ending(line: &TraceLine, node: NodeId) -> Option<&Ending> {
    match line.event() {
        Some(TraceEvent::Ended(ending)) if line.node == Some(node) && line.record.is_some() => Some(ending),
        _ => None,
    }
}

pub(super) fn ends_process(line: &TraceLine, node: NodeId) -> bool {
    ending(line, node).is_some()
}

pub(super) fn file_call(line: &TraceLine) -> Option<&FileCall> {
    if let Some(TraceEvent::File(call)) = line.event() { Some(call) } else { None }
}

/// Whether a line is a call on a file, or the end of a sync that has succeeded.
pub(super) fn is_of_files(line: &TraceLine) -> bool {
    matches!(line.event(), Some(TraceEvent::File(_) | TraceEvent::Synced(_)))
}

/// Formats the time of a line, such as `3.900s`.
pub(super) fn time(line: &TraceLine) -> String {
    seconds(line.at)
}

pub(super) fn seconds(at: Time) -> String {
    format!("{}.{:03}s", at.0 / 1_000_000_000, at.0 / 1_000_000 % 1_000)
}
