//! Remembers which disk faults had happened when each operation ended.
//!
//! Some wrong answers are only reported much later, once it is clear which rule they break. A disk fault in between did not cause
//! them, so it must not appear in their report or their id.

use seaworthy_engine::base::history::{HistoryEvent, OperationId};
use seaworthy_engine::base::property::DiskFault;

#[derive(Default)]
pub(crate) struct EarlyAnswers {
    /// The most severe disk fault before each operation ended, by the operation's number.
    faults: Vec<Option<DiskFault>>,
}

impl EarlyAnswers {
    /// Notes the end of an operation. `fault` is the most severe disk fault so far.
    pub(crate) fn on_client<C, A>(&mut self, event: &HistoryEvent<C, A>, fault: Option<DiskFault>) {
        if let HistoryEvent::Completed { operation, .. } = event {
            let number = operation.0 as usize;
            self.faults.resize(self.faults.len().max(number + 1), None);
            self.faults[number] = fault;
        }
    }

    /// The most severe disk fault before the last of these operations ended.
    pub(crate) fn disk_fault_before(&self, operations: &[OperationId]) -> Option<DiskFault> {
        operations.iter().filter_map(|operation| *self.faults.get(operation.0 as usize)?).min()
    }
}
