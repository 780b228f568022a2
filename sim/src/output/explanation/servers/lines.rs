//! What the lines in the trace of a server say about its faults and files.

use crate::base::shared_sort::tree_of;
use crate::engine::trace::{Description, Record, TraceLine, TraceLineExt};
use seaworthy_core::types::NodeId;
use std::collections::BTreeSet;

pub(super) fn nodes_in(trace: &[TraceLine]) -> BTreeSet<NodeId> {
    tree_of(trace.iter().filter_map(|line| line.node))
}

pub(super) fn is_of_kind(line: &TraceLine, wanted: Description) -> bool {
    line.description().is_some_and(|(kind, _)| kind == wanted)
}

/// The lines about what the power loss at this line has destroyed.
pub(super) fn losses(trace: &[TraceLine], crash: usize) -> impl Iterator<Item = usize> + Clone {
    (crash + 1..trace.len()).take_while(|line| is_of_kind(&trace[*line], Description::Loss))
}

/// Whether a line is a power loss that has destroyed something.
pub(super) fn is_lossy_crash(trace: &[TraceLine], line: usize) -> bool {
    is_power_loss(&trace[line]) && losses(trace, line).next().is_some()
}

pub(super) fn is_power_loss(line: &TraceLine) -> bool {
    let is_fault = line.record.is_some() || is_of_kind(line, Description::Fault);
    is_fault && line.text.ends_with("power loss")
}

pub(super) fn ends_process(line: &TraceLine, node: NodeId) -> bool {
    line.node == Some(node) && matches!(line.record, Some(Record::Crashed { .. }))
}

/// `power loss`, of the line `n1 crashed: power loss`.
pub(super) fn remark(line: &TraceLine) -> &str {
    line.text.split_once(": ").map_or(&line.text, |(_, remark)| remark)
}

/// `3.900s`
pub(super) fn time(line: &TraceLine) -> String {
    format!("{}.{:03}s", line.at.0 / 1_000_000_000, line.at.0 / 1_000_000 % 1_000)
}
