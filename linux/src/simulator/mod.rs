//! What the host and the simulator say to each other, and what happens between two steps.

pub(crate) mod connection;
pub(crate) mod protocol;
pub(crate) mod output;
pub(crate) mod checkpoints;
mod awaited_call;
