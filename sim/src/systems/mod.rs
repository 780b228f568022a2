//! Systems under test that come with the simulator: our Raft, and any program in another process.

pub(crate) mod builtin;
#[cfg(feature = "process")]
pub mod process;
