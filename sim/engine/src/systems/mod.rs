//! The replicas that come with the simulator: our Raft, and a proxy for any program that runs in another process.
//!
//! Generic code is compiled in the crate that instantiates it, so each replica provides a non-generic function that
//! runs its worlds from this crate.

pub mod builtin;
pub mod replicas;
