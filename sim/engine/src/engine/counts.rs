//! What the world counts in a run, for its report and its expectations.

use crate::base::collections::sorted_map::SortedMap;
use crate::base::fault::FaultKind;
use crate::base::history::{Completion, HistoryEvent};
use crate::base::property::DiskFault;
use crate::engine::report::{MessageCounts, OperationCounts};
use seaworthy_core::types::NodeId;

#[derive(Debug, Default)]
pub struct Counts {
    pub messages: MessageCounts,
    pub operations: OperationCounts,
    pub(crate) elections: u64,
    pub faults: SortedMap<FaultKind, u64>,
    /// The faults that were aimed at particular nodes, counted per node.
    pub faults_of_nodes: SortedMap<(NodeId, FaultKind), u64>,
}

impl Counts {
    /// Counts a fault that took effect.
    pub fn fault(&mut self, kind: FaultKind) {
        *self.faults.get_or_default(kind) += 1;
    }

    pub fn gravest_disk_fault(&self) -> Option<DiskFault> {
        DiskFault::gravest(&|kind| self.faults.contains_key(kind))
    }

    /// Counts a fault that was aimed at these nodes.
    pub fn fault_at(&mut self, nodes: &[NodeId], kind: FaultKind) {
        self.fault(kind);
        for node in nodes {
            *self.faults_of_nodes.get_or_default((*node, kind)) += 1;
        }
    }
}

impl OperationCounts {
    /// Counts an operation if this event ends it.
    #[doc(hidden)]
    pub fn count<C, A>(&mut self, event: &HistoryEvent<C, A>) {
        match event {
            HistoryEvent::Invoked { .. } => {}
            HistoryEvent::Completed { completion: Completion::Ok(_), .. } => self.ok += 1,
            HistoryEvent::Completed { completion: Completion::Failed, .. } => self.fail += 1,
            HistoryEvent::Completed { completion: Completion::Unknown, .. } => self.info += 1,
        }
    }
}
