//! What the world counts in a run, for its report and its expectations.

use crate::base::fault::FaultKind;
use crate::base::property::DiskFault;
use crate::base::service::Tries;
use crate::base::sorted_map::SortedMap;
use crate::base::time::Span;
use crate::engine::report::{MessageCounts, OperationCounts, SdkUse};
use seaworthy_core::types::NodeId;

#[derive(Debug, Default)]
pub(crate) struct Counts {
    pub(crate) messages: MessageCounts,
    pub(crate) operations: OperationCounts,
    pub(crate) elections: u64,
    pub(crate) sdk: Option<Box<SdkUse>>,
    /// The most that one `file_fault` has counted.
    pub(crate) file_operations: u32,
    pub(crate) faults: SortedMap<FaultKind, u64>,
    /// The faults that were aimed at particular nodes, counted per node.
    pub(crate) faults_of_nodes: SortedMap<(NodeId, FaultKind), u64>,
    /// Whether the time of the faults has ended before the first answer, for which they were waiting.
    pub(crate) has_started_late: bool,
    pub(crate) has_started_test: bool,
    /// Whether the first assertion was checked before the faults had ended; `None` before it.
    pub(crate) has_asserted_in_time: Option<bool>,
    /// How long each Linux program took to start.
    pub(crate) start_times: SortedMap<NodeId, Span>,
    pub(crate) operator_commands: SortedMap<String, Tries>,
    /// The exit code of the latest `check` of each property on each node; `None` if it timed out.
    pub(crate) last_checks: SortedMap<(NodeId, String), Option<i32>>,
}

impl Counts {
    /// Counts a fault that took effect.
    pub(crate) fn fault(&mut self, kind: FaultKind) {
        *self.faults.get_or_default(kind) += 1;
    }

    pub(crate) fn gravest_disk_fault(&self) -> Option<DiskFault> {
        DiskFault::gravest(&|kind| self.faults.contains_key(kind))
    }

    /// Counts a fault that was aimed at these nodes.
    pub(crate) fn fault_at(&mut self, nodes: &[NodeId], kind: FaultKind) {
        self.fault(kind);
        nodes.iter().for_each(|node| *self.faults_of_nodes.get_or_default((*node, kind)) += 1);
    }
}
