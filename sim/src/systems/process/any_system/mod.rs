//! A process that is no Raft. It answers the clients itself, and its disk holds JSON values by key.

mod output;
mod server;
mod replica;

pub(super) use output::NodeOutput;
pub(super) use replica::AnyReplica;
pub(super) use server::ServerJson;
