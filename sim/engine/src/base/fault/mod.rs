//! The tables of faults.
//!
//! [`Fault`] lists the faults that a nemesis injects at random, by their names in scenario files. [`FaultKind`] lists
//! what reports count. A fault is counted when it takes effect: the crash of a node that is already down does not
//! count. So a fault that a scenario enables and that was never counted has tested nothing, and a sweep lists such
//! faults.
//!
//! The name of a fault in scenario files, the JSON Schema, validation and the coverage of sweeps all follow from its row.
//! `CONTRIBUTING.md` in the repository says how to add a fault.

mod kinds;
pub mod host_fault;
pub mod counted_faults;
pub mod fault_counts;

pub use kinds::facts::CountedAs;
pub(crate) use kinds::facts::{MACHINE_REVISION, ProtocolNeeds, Scope, ServerNeeds};
pub use kinds::{FAULT_KINDS, FaultKind};

use serde::{Deserialize, Serialize};

/// The columns of the table of faults.
#[derive(Clone, Copy, Debug)]
pub struct FaultProperties {
    /// The smallest cluster in which the fault has an effect.
    pub min_nodes: u64,
    /// Whether the fault requires disks with files.
    pub needs_files: bool,
    /// How often the swarm draws it, relative to others. Faults that reveal rare bugs have higher weights. File
    /// faults are all equally likely.
    pub swarm_weight: u32,
    /// The kinds under which reports count it. The actions that end it are left out.
    pub(crate) counted_as: &'static [FaultKind],
}

/// Declares [`Fault`] from its table. A row may leave out the columns that have their default.
macro_rules! faults {
    (in_swarm: $($(#[$about:meta])* $fault:ident $row:tt,)* ; others: $($others:tt)*) => {
        faults!(declare: $($(#[$about])* $fault $row,)* $($others)*);

        /// The faults that the swarm draws from. Adding one would change the scenario of every seed.
        pub const SWARM_FAULTS: &[Fault] = &[$(Fault::$fault),*];
    };
    (declare: $($(#[$about:meta])* $fault:ident { $($column:ident: $value:expr),* },)*) => {
        /// A kind of fault that the nemesis injects at random.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[cfg_attr(test, derive(schemars::JsonSchema))]
        #[serde(rename_all = "snake_case")]
        pub enum Fault {
            $($(#[$about])* $fault,)*
        }

        impl Fault {
            /// The row of this fault.
            #[doc(hidden)]
            pub const fn properties(self) -> FaultProperties {
                const DEFAULT: FaultProperties =
                    FaultProperties { min_nodes: 1, needs_files: false, swarm_weight: 1, counted_as: &[] };
                match self {
                    $(Self::$fault => FaultProperties { $($column: $value,)* ..DEFAULT },)*
                }
            }
        }
    };
}

faults! {
    in_swarm:
    /// Splits the nodes into two random groups.
    Partition { min_nodes: 2, counted_as: &[FaultKind::Partition] },
    /// Cuts all of the leader's links.
    IsolateLeader { min_nodes: 2, counted_as: &[FaultKind::Isolate] },
    /// Cuts all of a random node's links.
    IsolateAny { min_nodes: 2, counted_as: &[FaultKind::Isolate] },
    /// Cuts random links in one direction.
    OneWay { min_nodes: 2, counted_as: &[FaultKind::Cut] },
    /// Cuts the link between two nodes, while the other nodes can still reach both.
    Sever { min_nodes: 3, swarm_weight: 2, counted_as: &[FaultKind::Sever] },
    /// Splits the nodes into two halves, and leaves one node connected to both.
    Bridge { min_nodes: 3, counted_as: &[FaultKind::Sever] },
    /// Cuts the link between a voter and the leader. That voter later starts an election, at the same moment as a second fault
    /// hits the leader or another voter.
    RivalCampaign { min_nodes: 3, swarm_weight: 4, counted_as: &[FaultKind::Sever, FaultKind::Campaign] },
    /// Holds back all of a random node's messages for a while.
    Clog { min_nodes: 2, counted_as: &[FaultKind::Clog] },
    /// Crashes a random node.
    Crash { counted_as: &[FaultKind::Crash] },
    /// Crashes the leader.
    CrashLeader { counted_as: &[FaultKind::Crash] },
    /// Crashes a random node partway through a step, after only some of the step's effects have happened.
    CrashMidStep { counted_as: &[FaultKind::CrashMidStep] },
    /// Crashes a majority of the nodes.
    CrashMajority { counted_as: &[FaultKind::Crash] },
    /// Crashes all nodes.
    CrashAll { counted_as: &[FaultKind::Crash] },
    /// Freezes a random node.
    Pause { counted_as: &[FaultKind::Pause] },
    /// Freezes the leader.
    PauseLeader { counted_as: &[FaultKind::Pause] },
    /// Slows down a random node's disk.
    SlowDisk { counted_as: &[FaultKind::SlowDisk] },
    /// Slows down the leader's disk.
    SlowLeaderDisk { counted_as: &[FaultKind::SlowDisk] },
    /// Drops many messages.
    LossBurst { min_nodes: 2, counted_as: &[FaultKind::Loss] },
    /// Delivers many messages twice, some of them late.
    DuplicateBurst { min_nodes: 2, counted_as: &[FaultKind::Duplication] },
    /// Delays all messages.
    LatencyBurst { min_nodes: 2, counted_as: &[FaultKind::Latency] },
    /// Delays a few messages long enough for messages from later terms to overtake them.
    Stragglers { min_nodes: 2, swarm_weight: 2, counted_as: &[FaultKind::Latency] },
    /// Moves a random node's clock forward.
    JumpClock { counted_as: &[FaultKind::ClockJump] },
    /// Makes a random node's election timeout expire immediately.
    Campaign { counted_as: &[FaultKind::Campaign] },
    /// Adds, removes, replaces, promotes or demotes members.
    Reconfigure { min_nodes: 2, swarm_weight: 2, counted_as: &[FaultKind::ChangeMembership] },
    /// Sends a membership change to a leader, which may already be deposed, and immediately cuts all but one of its links.
    ReconfigureAndIsolate {
        min_nodes: 2,
        swarm_weight: 2,
        counted_as: &[FaultKind::ChangeMembership, FaultKind::Sever]
    },
    /// Transfers leadership to a random node.
    TransferLeadership { min_nodes: 2, swarm_weight: 2, counted_as: &[FaultKind::TransferLeadership] },
    /// Asks the leader to step down.
    StepDown { counted_as: &[FaultKind::StepDown] },
    /// Asks a random node to take a snapshot.
    TakeSnapshot { counted_as: &[FaultKind::TakeSnapshot] },
    /// Erases a voter's disk. An operator then replaces the voter with a spare node.
    Wipe { min_nodes: 3, counted_as: &[FaultKind::Wipe, FaultKind::ChangeMembership] },
    /// Crashes a random node at a random kind of disk operation, whether it is running or starting up.
    CrashAt { needs_files: true, counted_as: &[FaultKind::CrashAt] },
    /// Kills a random node's process at a random kind of disk operation, and then again during up to twelve of its restarts.
    /// While the node is restarting after a kill, its host often loses power too.
    KillAt { needs_files: true, counted_as: &[FaultKind::KillAt] },
    /// Makes a random node's next sync fail, which stops the node.
    FailSync { needs_files: true, counted_as: &[FaultKind::FailSync] },
    /// Fills a random node's disk for a while.
    FillDisk { needs_files: true, counted_as: &[FaultKind::FillDisk] },
    /// Damages, truncates or deletes a file on a voter's disk. An operator then replaces the voter with a spare node.
    CorruptDisk {
        min_nodes: 3,
        needs_files: true,
        counted_as: &[FaultKind::CorruptDisk, FaultKind::ChangeMembership]
    },
    ;
    others:
    /// Kills a random node's process, as `kill -9` does. Servers only.
    Kill { counted_as: &[FaultKind::Kill] },
    /// Kills the leader's process. Servers only.
    KillLeader { counted_as: &[FaultKind::Kill] },
    /// Kills the processes of all nodes. Servers only.
    KillAll { counted_as: &[FaultKind::Kill] },
    /// Shuts down a random node gracefully with `SIGTERM`. Servers only.
    Stop { counted_as: &[FaultKind::Stop] },
    /// Resets all of a random node's connections. Servers only.
    ResetConnections { counted_as: &[FaultKind::ResetConnections] },
    /// Cuts a random workload client off from some or all nodes. Servers only.
    CutClient { counted_as: &[FaultKind::CutClient] },
    /// Runs one of the server's operator commands, chosen at random, against a random node.
    Operate { counted_as: &[FaultKind::Operate] },
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn every_kind_has_its_own_name() {
        let names: BTreeSet<&str> = FAULT_KINDS.iter().map(|kind| kind.name()).collect();
        assert_eq!(names.len(), FAULT_KINDS.len());
    }

    #[test]
    fn every_fault_is_counted() {
        for fault in SWARM_FAULTS {
            assert!(!fault.properties().counted_as.is_empty(), "{fault:?}");
        }
    }
}
