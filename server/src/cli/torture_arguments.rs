//! The options of `torture`.

use crate::torture::{Fault, NetworkKind};
use clap::{Args, ValueEnum};
use seaworthy_core::raft::ReadMode;

#[derive(Debug, Args)]
pub(super) struct Torture {
    /// Number of rounds; each round injects one fault
    #[arg(long, default_value_t = 100, value_name = "N")]
    pub(super) rounds: u32,
    /// Number of clients
    #[arg(long, default_value_t = 8, value_parser = clap::value_parser!(u32).range(1..=64), value_name = "N")]
    pub(super) clients: u32,
    /// Number of operations that must succeed between two faults
    #[arg(long, default_value_t = 200, value_name = "N")]
    pub(super) operations: u64,
    /// Faults to inject, cycling through them in order: kill-leader, kill-one, kill-two, kill-all, freeze-leader, isolate-leader,
    /// isolate-follower, mute-leader, cut-link, slow-network, cut-power, cut-all-power, break-disk, fill-disk, overload [default:
    /// every fault that this machine supports except overload, which is slow]
    #[arg(long, value_delimiter = ',', value_name = "FAULT")]
    pub(super) faults: Vec<Fault>,
    /// How clients read
    #[arg(long, default_value = "leader")]
    pub(super) reads: Reads,
    /// The network between the servers
    #[arg(long, default_value = "proxies")]
    pub(super) network: Network,
    /// Use the servers' default timeouts, instead of a 150 ms election timeout and a 50 ms heartbeat
    #[arg(long)]
    pub(super) default_timeouts: bool,
    /// Number of extra clients during the overload fault
    #[arg(long, default_value_t = 512, value_parser = clap::value_parser!(u32).range(1..=4096), value_name = "N")]
    pub(super) overload_clients: u32,
    /// How long the overload fault lasts
    #[arg(long, default_value_t = 60_000, value_parser = clap::value_parser!(u64).range(100..=86_400_000), value_name = "MS")]
    pub(super) overload_duration: u64,
}

/// The network between the servers of `torture`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Network {
    /// TCP proxies on loopback, which can block and delay connections
    Proxies,
    /// A Linux kernel network, which can drop packets; requires root
    Kernel,
}

impl From<Network> for NetworkKind {
    fn from(network: Network) -> Self {
        match network {
            Network::Proxies => Self::Proxies,
            Network::Kernel => Self::Kernel,
        }
    }
}

/// How the clients of `torture` read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Reads {
    /// From the leader
    Leader,
    /// From any server, which checks with the leader first
    Follower,
    /// From any server, without checking with the others; this is a control experiment that must report a violation
    Stale,
}

impl From<Reads> for ReadMode {
    fn from(reads: Reads) -> Self {
        match reads {
            Reads::Leader => Self::Leader,
            Reads::Follower => Self::Follower,
            Reads::Stale => Self::Stale,
        }
    }
}
