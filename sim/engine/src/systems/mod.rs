//! The replicas that come with the simulator: our Raft, and any program in another process.
//!
//! Generic code is compiled in the crate that chooses its types. So each has a function without type parameters that runs its worlds.

pub mod builtin;
#[cfg(feature = "process")]
pub mod process;
pub mod replicas;
