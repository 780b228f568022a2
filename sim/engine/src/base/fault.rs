//! The tables of faults.
//!
//! [`Fault`] lists the faults that a nemesis injects at random, by their names in scenario files. [`FaultKind`] lists
//! what reports count. A fault is counted when it takes effect: the crash of a node that is already down does not
//! count. So a fault that a scenario enables and that was never counted has tested nothing, and a sweep lists such
//! faults.
//!
//! The name of a fault in scenario files, the JSON Schema, validation and the coverage of sweeps all follow from its row. The
//! rows before `added:` are also those of the [`frozen`] enums, which are released. `CONTRIBUTING.md` in the repository says how to
//! add a fault.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The released forms of the types of this module.
pub mod frozen {
    pub use super::frozen_faults::{FAULTS, Fault};
    pub use super::frozen_kinds::{FAULT_KINDS, FaultKind};

    /// The properties of a fault, which are the columns of its table.
    #[derive(Clone, Copy, Debug)]
    pub struct FaultProperties {
        /// The smallest cluster in which the fault has an effect.
        pub min_nodes: u64,
        /// Whether it needs disks with files.
        pub needs_files: bool,
        /// How often the swarm draws it, relative to others. Faults that reveal rare bugs have higher weights. Faults of
        /// files are all equally likely.
        pub swarm_weight: u32,
        /// The kinds under which reports count it, without those of the actions that end it.
        pub counted_as: &'static [FaultKind],
    }
}

/// The columns of the table, as in [`frozen::FaultProperties`].
#[derive(Clone, Copy, Debug)]
pub struct FaultProperties {
    pub min_nodes: u64,
    pub needs_files: bool,
    pub swarm_weight: u32,
    pub(crate) counted_as: &'static [FaultKind],
}

/// Declares the conversions between an enum without data and its frozen form.
macro_rules! conversions {
    ($name:ident: $($variant:ident)*) => {
        impl $name {
            pub(crate) const fn of_frozen(frozen: frozen::$name) -> Self {
                match frozen {
                    $(frozen::$name::$variant => Self::$variant,)*
                }
            }

            /// `None` for an added row.
            pub(crate) const fn frozen(self) -> Option<frozen::$name> {
                match self {
                    $(Self::$variant => Some(frozen::$name::$variant),)*
                    _ => None,
                }
            }
        }
    };
}

/// Declares both forms of [`Fault`] from its table. A row may leave out the columns that have their default.
macro_rules! faults {
    (frozen: $($(#[$about:meta])* $fault:ident $row:tt,)* ; added: $($added:tt)*) => {
        faults!(declare: $($(#[$about])* $fault $row,)* $($added)*);
        conversions!(Fault: $($fault)*);

        mod frozen_faults {
            use super::frozen::{FaultKind, FaultProperties};
            use super::{Deserialize, JsonSchema, Serialize};

            faults!(declare: $($(#[$about])* $fault $row,)*);

            /// All faults, in the order of the table.
            pub const FAULTS: &[Fault] = &[$(Fault::$fault),*];
        }

        /// The faults that the swarm draws from. One more would change the scenario of each seed.
        pub const SWARM_FAULTS: &[Fault] = &[$(Fault::$fault),*];
    };
    (declare: $($(#[$about:meta])* $fault:ident { $($column:ident: $value:expr),* },)*) => {
        /// A kind of fault that happens at random.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
        #[serde(rename_all = "snake_case")]
        pub enum Fault {
            $($(#[$about])* $fault,)*
        }

        impl Fault {
            /// The row of this fault.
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
    frozen:
    /// Splits the nodes into two random groups.
    Partition { min_nodes: 2, counted_as: &[FaultKind::Partition] },
    /// Cuts all links of the leader.
    IsolateLeader { min_nodes: 2, counted_as: &[FaultKind::Isolate] },
    /// Cuts all links of a random node.
    IsolateAny { min_nodes: 2, counted_as: &[FaultKind::Isolate] },
    /// Cuts random links in one direction.
    OneWay { min_nodes: 2, counted_as: &[FaultKind::Cut] },
    /// Cuts the link between two nodes, which other nodes can still reach.
    Sever { min_nodes: 3, swarm_weight: 2, counted_as: &[FaultKind::Sever] },
    /// Splits the nodes into two halves, and leaves one node connected to both.
    Bridge { min_nodes: 3, counted_as: &[FaultKind::Sever] },
    /// Cuts the link between a voter and the leader. Later the voter campaigns, at the moment at which another fault
    /// hits the leader or another voter.
    RivalCampaign { min_nodes: 3, swarm_weight: 4, counted_as: &[FaultKind::Sever, FaultKind::Campaign] },
    /// Holds back all messages of a random node for a while.
    Clog { min_nodes: 2, counted_as: &[FaultKind::Clog] },
    /// Crashes a random node.
    Crash { counted_as: &[FaultKind::Crash] },
    /// Crashes the leader.
    CrashLeader { counted_as: &[FaultKind::Crash] },
    /// Crashes a random node in the middle of a step, when some of its effects have been carried out.
    CrashMidStep { counted_as: &[FaultKind::CrashMidStep] },
    /// Crashes a majority.
    CrashMajority { counted_as: &[FaultKind::Crash] },
    /// Crashes all nodes.
    CrashAll { counted_as: &[FaultKind::Crash] },
    /// Freezes a random node.
    Pause { counted_as: &[FaultKind::Pause] },
    /// Freezes the leader.
    PauseLeader { counted_as: &[FaultKind::Pause] },
    /// Slows down the disk of a random node.
    SlowDisk { counted_as: &[FaultKind::SlowDisk] },
    /// Slows down the disk of the leader.
    SlowLeaderDisk { counted_as: &[FaultKind::SlowDisk] },
    /// Loses many messages.
    LossBurst { min_nodes: 2, counted_as: &[FaultKind::Loss] },
    /// Delivers many messages twice, some of them late.
    DuplicateBurst { min_nodes: 2, counted_as: &[FaultKind::Duplication] },
    /// Delays all messages.
    LatencyBurst { min_nodes: 2, counted_as: &[FaultKind::Latency] },
    /// Delays a few messages for so long that messages of later terms overtake them.
    Stragglers { min_nodes: 2, swarm_weight: 2, counted_as: &[FaultKind::Latency] },
    /// Sets the clock of a random node forward.
    JumpClock { counted_as: &[FaultKind::ClockJump] },
    /// Makes the election timeout of a random node elapse at once.
    Campaign { counted_as: &[FaultKind::Campaign] },
    /// Adds, removes, replaces, promotes or demotes members.
    Reconfigure { min_nodes: 2, swarm_weight: 2, counted_as: &[FaultKind::ChangeMembership] },
    /// Requests a membership change from a leader, possibly a deposed one, and at once cuts all of its links but one.
    ReconfigureAndIsolate {
        min_nodes: 2,
        swarm_weight: 2,
        counted_as: &[FaultKind::ChangeMembership, FaultKind::Sever]
    },
    /// Transfers the leadership to a random node.
    TransferLeadership { min_nodes: 2, swarm_weight: 2, counted_as: &[FaultKind::TransferLeadership] },
    /// The leader steps down.
    StepDown { counted_as: &[FaultKind::StepDown] },
    /// A random node takes a snapshot.
    TakeSnapshot { counted_as: &[FaultKind::TakeSnapshot] },
    /// Erases the disk of a voter. An operator replaces the voter by a spare node.
    Wipe { min_nodes: 3, counted_as: &[FaultKind::Wipe, FaultKind::ChangeMembership] },
    /// Crashes a random node at a random kind of disk operation, while it runs or while it starts.
    CrashAt { needs_files: true, counted_as: &[FaultKind::CrashAt] },
    /// Kills the process of a random node at a random kind of disk operation, while it runs and again while it starts.
    /// Its host often crashes during the start after a kill.
    KillAt { needs_files: true, counted_as: &[FaultKind::KillAt] },
    /// Makes the next sync of a random node fail, which stops the node.
    FailSync { needs_files: true, counted_as: &[FaultKind::FailSync] },
    /// Fills the disk of a random node for a while.
    FillDisk { needs_files: true, counted_as: &[FaultKind::FillDisk] },
    /// Damages, cuts or deletes a file on the disk of a voter. An operator replaces the voter by a spare node.
    CorruptDisk {
        min_nodes: 3,
        needs_files: true,
        counted_as: &[FaultKind::CorruptDisk, FaultKind::ChangeMembership]
    },
    ;
    added:
    /// Kills the process of a random node of a server, as `kill -9` does.
    Kill { counted_as: &[FaultKind::Kill] },
    /// Kills the process of the leader of a server.
    KillLeader { counted_as: &[FaultKind::Kill] },
    /// Kills the processes of all nodes of a server.
    KillAll { counted_as: &[FaultKind::Kill] },
    /// Stops a random node of a server in an orderly way, by `SIGTERM`.
    Stop { counted_as: &[FaultKind::Stop] },
    /// Resets all connections of a random node of a server.
    ResetConnections { counted_as: &[FaultKind::ResetConnections] },
    /// Cuts a random client of the workload off from some or all nodes of a server.
    CutClient { counted_as: &[FaultKind::CutClient] },
    /// Gives a random operator command that the server declares to a random node.
    Operate { counted_as: &[FaultKind::Operate] },
}

/// Declares both forms of [`FaultKind`] from its table of variants and names.
macro_rules! fault_kinds {
    (frozen: $($(#[doc = $about:literal])+ $kind:ident = $name:literal,)* ; added: $($added:tt)*) => {
        fault_kinds!(declare: $($(#[doc = $about])+ $kind = $name,)* $($added)*);
        fault_kinds!(describe: $($(#[doc = $about])+ $kind = $name,)* $($added)*);
        conversions!(FaultKind: $($kind)*);

        mod frozen_kinds {
            fault_kinds!(declare: $($(#[doc = $about])+ $kind = $name,)*);
        }
    };
    (describe: $($(#[doc = $about:literal])+ $kind:ident = $name:literal,)*) => {
        impl FaultKind {
            /// The comment of its row, for `docs/faults.md`.
            pub fn description(self) -> &'static str {
                match self {
                    $(Self::$kind => concat!($($about),+).trim_start(),)*
                }
            }
        }
    };
    (declare: $($(#[$about:meta])* $kind:ident = $name:literal,)*) => {
        /// A kind of fault or repair, as reports count it.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum FaultKind {
            $($(#[$about])* $kind,)*
        }

        /// All kinds, in the order of the table.
        pub const FAULT_KINDS: &[FaultKind] = &[$(FaultKind::$kind),*];

        impl FaultKind {
            /// The name in reports. It must not change its meaning.
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }
        }
    };
}

fault_kinds! {
    frozen:
    /// The nodes are split into groups that cannot reach each other.
    Partition = "partition",
    /// Links are cut in one direction. TCP connections stall in both.
    Cut = "cut",
    /// The links between two sets of nodes are cut, and all others stay: a partial partition.
    Sever = "sever",
    /// All links of a node are cut.
    Isolate = "isolate",
    /// All messages from and to a node are held back, and delivered later.
    Clog = "clog",
    /// Cut links are restored.
    Heal = "heal",
    /// A node loses power. Its unsynced writes may be lost.
    Crash = "crash",
    /// A node loses power in the middle of a step, when only some of its writes and messages have happened.
    CrashMidStep = "crash_mid_step",
    /// A node loses power at a chosen disk operation.
    CrashAt = "crash_at",
    /// The process of a node is killed at a chosen disk operation. Its unsynced writes stay.
    KillAt = "kill_at",
    /// A power loss destroys unsynced writes.
    LostWrites = "lost_writes",
    /// A power loss keeps only a part of a write.
    TornWrite = "torn_write",
    /// A power loss undoes the creation, renaming or deletion of a file.
    LostName = "lost_name",
    /// A node that is down starts again.
    Restart = "restart",
    /// A node is frozen, and later resumes. Its messages and timers wait.
    Pause = "pause",
    /// The syncs of a node take longer.
    SlowDisk = "slow_disk",
    /// A sync fails with an I/O error.
    FailSync = "fail_sync",
    /// A disk is full, so writes that need more space fail.
    FillDisk = "fill_disk",
    /// Durable data is damaged: a bit is flipped, a sector is zeroed, or a file is truncated or deleted.
    CorruptDisk = "corrupt_disk",
    /// A node refuses to start from its damaged disk, and stays down.
    RefusedDisk = "refused_disk",
    /// The clock of a node jumps forward. On a server's host, the monotonic clock jumps too.
    ClockJump = "clock_jump",
    /// The election timeout of a node elapses at once.
    Campaign = "campaign",
    /// The operator adds or removes a member.
    ChangeMembership = "change_membership",
    /// The operator tells the leader to hand over to another node.
    TransferLeadership = "transfer_leadership",
    /// The operator tells the leader to step down.
    StepDown = "step_down",
    /// The operator tells a node to take a snapshot.
    TakeSnapshot = "take_snapshot",
    /// The disk of a node is erased.
    Wipe = "wipe",
    /// The disk of a node is replaced by an older copy.
    RestoreBackup = "restore_backup",
    /// The probability of message loss changes during the run.
    Loss = "loss",
    /// The probability of duplicated messages changes during the run.
    Duplication = "duplication",
    /// The latency of messages changes during the run.
    Latency = "latency",
    /// A message between nodes is lost at random.
    Drop = "drop",
    /// A message between nodes arrives twice. For a server, that applies only to UDP.
    Duplicate = "duplicate",
    /// A message between nodes is lost because its link is full.
    Overflow = "overflow",
    /// A message between a client and a node is lost at random.
    ClientDrop = "client_drop",
    /// A message rule of the scenario drops, delays or duplicates a message.
    Rule = "rule",
    ;
    added:
    /// The process of a node is killed, as by `kill -9`. Its unsynced writes stay.
    Kill = "kill",
    /// A node gets SIGTERM.
    Stop = "stop",
    /// All TCP connections of a node are reset.
    ResetConnections = "reset_connections",
    /// A client is cut off from some or all nodes.
    CutClient = "cut_client",
    /// The operator runs one of the server's operator commands.
    Operate = "operate",
    /// A node restarts as the new version.
    Upgrade = "upgrade",
    /// A node restarts as the old version.
    Downgrade = "downgrade",
    /// The wall clock of a host is set forward.
    WallClockForward = "wall_clock_forward",
    /// The wall clock of a host is set back.
    WallClockBack = "wall_clock_back",
    /// The clocks of a host run too fast or too slow.
    ClockDrift = "clock_drift",
    /// A power loss has kept the renaming of a file over another, but not its data.
    RenameBeforeData = "rename_before_data",
    /// A sync has left earlier changes of names undurable.
    SyncWithoutNames = "sync_without_names",
    /// A sync of a range has left other pages of its file undurable.
    RangeSync = "range_sync",
    /// A power loss has left a file with a tail of zeros.
    ZeroTail = "zero_tail",
    /// A write to a stream was sent in two parts.
    SplitRead = "split_read",
    /// A write to a stream has filled the buffer of its socket.
    ShortWrite = "short_write",
    /// A connection was closed, and keeps its port for a while.
    TimeWait = "time_wait",
    /// A datagram was refused.
    RefusedDatagram = "refused_datagram",
    /// A keep-alive probe got no answer.
    KeepAliveProbes = "keep_alive_probes",
    /// A process has handled events before its overdue timers.
    LateTimers = "late_timers",
    /// A program has started on a machine that keeps process ids and the times of files.
    RealMachine = "real_machine",
    /// A program has started with the files in memory that an earlier one has left.
    Leftovers = "leftovers",
    /// The monotonic clock of a host has started again.
    UptimeReset = "uptime_reset",
    /// A program has started on a host with an uptime and an order of listings of its own.
    DistinctHosts = "distinct_hosts",
    /// A writer has filled the small buffer of a TCP connection.
    SmallBuffers = "small_buffers",
    /// The time of a file was rounded down.
    CoarseFileTimes = "coarse_file_times",
    /// A new file has got the inode number of a removed one.
    ReusedInodes = "reused_inodes",
    /// A sync hangs for a given time, and then succeeds.
    HangSync = "hang_sync",
    /// A node loses power during a write, which survives only up to a sector boundary.
    TearWrite = "tear_write",
    /// The TCP connections between a node and its peers get a low bandwidth.
    LimitBandwidth = "limit_bandwidth",
    /// One TCP connection between two nodes is reset.
    ResetConnection = "reset_connection",
    /// A node is stopped, killed or paused, or loses power, at a chosen system call of its start.
    InterruptStart = "interrupt_start",
    /// A sync has left earlier names of other files undurable, or a power loss has undone a name that ext4 would have kept.
    UnorderedNames = "unordered_names",
    /// The answer to a lookup has lacked a node that does not run.
    ContainerDns = "container_dns",
    /// A chosen request between two nodes is lost, or its reply is lost or late, or its caller is killed before the reply.
    InterruptExchange = "interrupt_exchange",
}

impl FaultKind {
    /// Whether it needs a process with sockets of its own, which only a server has.
    pub const fn needs_server(self) -> bool {
        matches!(self, Self::Kill | Self::Stop | Self::ResetConnections | Self::CutClient | Self::Operate)
            || matches!(
                self,
                Self::HangSync
                    | Self::TearWrite
                    | Self::LimitBandwidth
                    | Self::ResetConnection
                    | Self::InterruptStart
                    | Self::InterruptExchange
            )
            || self.first_revision().is_some()
    }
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
