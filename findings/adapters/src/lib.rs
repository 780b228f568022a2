#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

pub mod no_raft;
pub mod raft_rs;
pub mod omni_paxos;
pub mod open_raft;

pub use no_raft::NoRaft;
pub use omni_paxos::OmniPaxos;
pub use open_raft::OpenRaft;
pub use raft_rs::{RaftRs04, RaftRs07};
