//! The traits and types that users implement: a replica or a Raft library, and their own properties.

pub mod replica;
pub mod raft_library;
mod faults;
pub mod custom_property;
