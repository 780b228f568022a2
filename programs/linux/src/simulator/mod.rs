//! The host's connection to the simulator, and the work that happens between two steps.

pub(crate) mod connection;
pub(crate) mod protocol;
pub(crate) mod output;
pub(crate) mod checkpoints;
mod awaited_call;
