//! Descriptions of the systems that come with the simulator: our Raft, and any program that runs in another process.

pub(crate) mod builtin;
#[cfg(feature = "process")]
pub(crate) mod process;
