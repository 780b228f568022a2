//! The system that comes with the simulator, which is our own Raft, and the trait that lets it run like any other.
//!
//! Generic code is compiled in the crate that instantiates it. The built-in system therefore has a non-generic function
//! that runs it, so that its code is compiled only once, in this crate.

pub mod builtin;
pub mod replicas;
