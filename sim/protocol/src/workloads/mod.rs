//! The operations of workloads. `docs/workloads.md` is the guide.
//!
//! The released enum `Command` has a variant for each row. It is in the engine, because a trait implementation there relies on that.

pub mod values;
mod access;
mod operations;

pub use access::Access;
pub use operations::{AnswerKind, Kind, OPERATIONS, Operation, OperationType};
