//! Runs a system in another process that is not a Raft. Such a system answers its clients itself, and its disk holds
//! JSON values by key.

mod output;
mod exit;
mod fatal_panic;
mod wrapped_exception;
mod replica;

pub use output::NodeOutput;
pub use replica::AnyReplica;
