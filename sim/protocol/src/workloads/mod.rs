//! The table of workload operations. See `docs/workloads.md` for a guide.
//!
//! The `Command` enum has a variant for each row. It is defined in the engine, because a trait implementation
//! there requires that.

pub mod values;
mod access;
mod operations;

pub use access::Access;
pub use operations::{AnswerKind, Kind, OPERATIONS, Operation, OperationType};
