//! Finds earlier disk faults in the trace. Their damage stays in the files, so it can destroy a much later update.

use super::lines::{file_call, losses, lossy_crashes};
use super::trail::Trail;
use seaworthy_core::types::NodeId;
use seaworthy_engine::engine::trace::{FileCall, HostFaultEvent, Record, TraceEvent, TraceLine};

/// The most lines about what one power loss has destroyed.
const LOSSES_MAX: usize = 2;

/// The trace lines of a node's last full disk, failed sync, failed read and disk damage before the line `end`.
pub(super) fn last_before(trace: &[TraceLine], node: NodeId, end: usize) -> Vec<usize> {
    let kinds: [fn(&TraceLine) -> bool; 4] = [
        |line| matches!(line.record, Some(Record::DiskSpaceChanged { full: true, .. })),
        |line| matches!(line.event(), Some(TraceEvent::Fault(HostFaultEvent::SyncFails(_)))),
        |line| matches!(line.event(), Some(TraceEvent::Fault(HostFaultEvent::ReadFails { .. }))),
        |line| matches!(line.event(), Some(TraceEvent::Damage(_))),
    ];
    let last = |is_wanted: &fn(&TraceLine) -> bool| {
        trace[..end].iter().rposition(|line| line.node == Some(node) && is_wanted(line))
    };
    kinds.iter().filter_map(last).collect()
}

/// If a node destroyed the update by its own file call, finds the last power loss that had damaged that file before.
/// Returns the lines of the power loss and of its losses.
pub(super) fn earlier_power_loss(trace: &[TraceLine], trail: &Trail, node: NodeId) -> Option<Vec<usize>> {
    let copy = trail.loss_at(node)?;
    file_call(&trace[copy.gone?])?;
    lossy_crashes(trace, node, 0..copy.written).find_map(|crash| {
        let own = losses(trace, crash).filter(|(_, loss)| loss.paths().any(|path| path == copy.path));
        let lines = Vec::from_iter(own.map(|(line, _)| line).take(LOSSES_MAX));
        (!lines.is_empty()).then(|| [vec![crash], lines].concat())
    })
}

/// If a disk becomes full at the line `start`, returns the lines at which a write is first cut short and at which the
/// disk has room again.
pub(super) fn course_of_full_disk(trace: &[TraceLine], start: usize) -> Vec<usize> {
    let Some(Record::DiskSpaceChanged { node, full: true }) = trace[start].record else { return Vec::new() };
    let later = || (start..trace.len()).filter(|line| trace[*line].node == Some(node));
    let end = later()
        .find(|line| matches!(trace[*line].record, Some(Record::DiskSpaceChanged { full: false, .. })));
    let is_short = |line: &usize| match file_call(&trace[*line]) {
        Some(FileCall::Write { length, whole_length, .. }) => length < whole_length,
        _ => false,
    };
    later().take_while(|line| Some(*line) != end).find(is_short).into_iter().chain(end).collect()
}
