#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

pub mod ticks;
pub mod raft_rs;
pub mod omni_paxos;

pub use omni_paxos::OmniPaxos;
pub use raft_rs::{RaftRs04, RaftRs07};
