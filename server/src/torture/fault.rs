//! The faults that `torture` can inject into three servers.

use crate::processes::LinkState;
use seaworthy_core::types::NodeId;
use std::str::FromStr;
use std::time::Duration;

/// The fault of one round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fault {
    /// Kills the leader.
    KillLeader,
    /// Kills a random server.
    KillOne,
    /// Kills two random servers, so that there is no quorum.
    KillTwo,
    /// Kills all servers at once.
    KillAll,
    /// Stops the leader's process and resumes it later, as a long pause of a virtual machine does.
    FreezeLeader,
    /// Disconnects the leader from both followers. They must elect another leader.
    IsolateLeader,
    /// Disconnects a follower. It must not raise its term meanwhile, since it would depose the leader when it returns.
    IsolateFollower,
    /// Blocks everything that the leader sends, but nothing that it receives.
    MuteLeader,
    /// Disconnects the leader from one follower, while both reach the other one.
    CutLink,
    /// Delays all messages between servers.
    SlowNetwork,
    /// Cuts the power of a random server: its disk loses everything that was not synced.
    CutPower,
    /// Cuts the power of all servers at once.
    CutAllPower,
    /// Makes every operation on the leader's disk fail. The leader must stop by itself.
    BreakDisk,
    /// Fills the leader's disk. The leader must stop by itself, and recover once there is space again.
    FillDisk,
    /// Sends more requests than the cluster can serve, for a while. It must refuse the excess, use little memory, and
    /// serve again as soon as the overload ends.
    Overload,
}

impl Fault {
    /// Faults of processes and the network, which every machine supports.
    pub const PROCESSES: [Self; 10] = [
        Self::KillLeader,
        Self::IsolateLeader,
        Self::KillOne,
        Self::MuteLeader,
        Self::KillTwo,
        Self::CutLink,
        Self::KillAll,
        Self::SlowNetwork,
        Self::FreezeLeader,
        Self::IsolateFollower,
    ];

    /// Faults of power and disks, which require root: each server needs a disk of its own.
    pub const DISKS: [Self; 4] = [Self::CutPower, Self::BreakDisk, Self::CutAllPower, Self::FillDisk];

    fn all() -> impl Iterator<Item = Self> {
        Self::PROCESSES.into_iter().chain(Self::DISKS).chain([Self::Overload])
    }

    /// The name on the command line, such as `kill-leader`.
    pub fn name(self) -> &'static str {
        match self {
            Self::KillLeader => "kill-leader",
            Self::KillOne => "kill-one",
            Self::KillTwo => "kill-two",
            Self::KillAll => "kill-all",
            Self::FreezeLeader => "freeze-leader",
            Self::IsolateLeader => "isolate-leader",
            Self::IsolateFollower => "isolate-follower",
            Self::MuteLeader => "mute-leader",
            Self::CutLink => "cut-link",
            Self::SlowNetwork => "slow-network",
            Self::CutPower => "cut-power",
            Self::CutAllPower => "cut-all-power",
            Self::BreakDisk => "break-disk",
            Self::FillDisk => "fill-disk",
            Self::Overload => "overload",
        }
    }

    /// The state of the connection from one server to another during this fault. `follower` is the follower that the
    /// fault affects.
    pub(super) fn link_state(self, from: NodeId, to: NodeId, leader: NodeId, follower: NodeId) -> LinkState {
        let touches = |node| from == node || to == node;
        let cut = match self {
            Self::IsolateLeader => touches(leader),
            Self::IsolateFollower => touches(follower),
            Self::MuteLeader => from == leader,
            Self::CutLink => touches(leader) && touches(follower),
            Self::SlowNetwork => return LinkState::Slow(Duration::from_millis(10)),
            _ => false,
        };
        if cut { LinkState::Cut } else { LinkState::Healthy }
    }
}

impl FromStr for Fault {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let names = || Self::all().map(Self::name).collect::<Vec<_>>().join(", ");
        let found = Self::all().find(|fault| fault.name() == text);
        found.ok_or_else(|| format!("there is no such fault; the faults are {}", names()))
    }
}
