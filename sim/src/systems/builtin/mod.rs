//! The Raft of `seaworthy-core` as a system under test.

pub mod raft_replica;
pub mod bug_catalogue;
