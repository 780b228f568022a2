//! Collects the rows of the workloads into one table.

use super::promises::Workload;
use super::row::{Operation, OperationType, WorkloadRow};
use super::{counter, lock, log, queue, register, transactions};

impl Workload {
    /// All workloads.
    pub const ALL: [Self; 6] =
        [Self::Register, Self::Counter, Self::Transactions, Self::Log, Self::Queue, Self::Lock];

    /// Returns what other code needs to know about the workload.
    pub const fn row(self) -> &'static WorkloadRow {
        match self {
            Self::Register => &register::ROW,
            Self::Counter => &counter::ROW,
            Self::Transactions => &transactions::ROW,
            Self::Log => &log::ROW,
            Self::Queue => &queue::ROW,
            Self::Lock => &lock::ROW,
        }
    }

    /// Returns the workload's name in files and on the command line.
    pub const fn name(self) -> &'static str {
        self.row().name
    }

    /// Returns the operations that its clients send to a server.
    pub fn operations(self) -> impl Iterator<Item = &'static Operation> {
        self.row().operations.iter()
    }
}

impl OperationType {
    /// Returns what other code needs to know about the operation.
    pub fn row(self) -> &'static Operation {
        &OPERATIONS[self as usize]
    }
}

/// All operations, in the order of their workloads.
pub static OPERATIONS: &[Operation] = &all_operations::<17>();

/// Joins the rows at compile time, so that an [`OperationType`] is an index.
const fn all_operations<const COUNT: usize>() -> [Operation; COUNT] {
    let mut all = [register::ROW.operations[0]; COUNT];
    let mut next = 0;
    let mut workloads = Workload::ALL.as_slice();
    while let [workload, later_workloads @ ..] = workloads {
        let mut operations = workload.row().operations;
        while let [operation, later_operations @ ..] = operations {
            assert!(next < COUNT, "raise the count in `OPERATIONS`");
            assert!(
                operation.operation_type as usize == next,
                "keep `OperationType` in the order of the rows"
            );
            all[next] = *operation;
            next += 1;
            operations = later_operations;
        }
        workloads = later_workloads;
    }
    assert!(next == COUNT, "lower the count in `OPERATIONS`");
    all
}
