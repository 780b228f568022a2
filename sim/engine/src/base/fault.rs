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
        /// Whether the fault requires disks with files.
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
        /// A kind of fault that the nemesis injects at random.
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
    /// Cuts the link between a voter and the leader. The voter later campaigns just as another fault hits the leader or another
    /// voter.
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
    /// Kills a random node's process at a random kind of disk operation, once while it is running and again while it is starting
    /// up. The host often also crashes during the start that follows a kill.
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
    added:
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
    /// Links are cut in one direction. TCP connections stall in both directions.
    Cut = "cut",
    /// The links between two sets of nodes are cut while all others stay up, which creates a partial partition.
    Sever = "sever",
    /// All of a node's links are cut.
    Isolate = "isolate",
    /// All messages to and from a node are held back, and delivered later.
    Clog = "clog",
    /// Cut links are restored.
    Heal = "heal",
    /// A node loses power. Its unsynced writes may be lost.
    Crash = "crash",
    /// A node loses power partway through a step, after only some of the step's writes and messages have gone out.
    CrashMidStep = "crash_mid_step",
    /// A node loses power at a chosen disk operation.
    CrashAt = "crash_at",
    /// A node's process is killed at a chosen disk operation. Its unsynced writes survive.
    KillAt = "kill_at",
    /// A power loss destroys unsynced writes.
    LostWrites = "lost_writes",
    /// Only part of a write survives a power loss.
    TornWrite = "torn_write",
    /// A power loss undoes the creation, renaming or deletion of a file.
    LostName = "lost_name",
    /// A node that is down starts again.
    Restart = "restart",
    /// A node is frozen, and later resumes. Its messages and timers wait.
    Pause = "pause",
    /// A node's syncs take longer.
    SlowDisk = "slow_disk",
    /// A sync fails with an I/O error.
    FailSync = "fail_sync",
    /// A disk is full, so writes that need more space fail.
    FillDisk = "fill_disk",
    /// Durable data is damaged: a bit is flipped, a sector is zeroed, or a file is truncated or deleted.
    CorruptDisk = "corrupt_disk",
    /// A node refuses to start from its damaged disk, and stays down.
    RefusedDisk = "refused_disk",
    /// A node's clock jumps forward. On a server's host, the monotonic clock jumps too.
    ClockJump = "clock_jump",
    /// A node's election timeout expires immediately.
    Campaign = "campaign",
    /// The operator adds or removes a member.
    ChangeMembership = "change_membership",
    /// The operator tells the leader to hand over to another node.
    TransferLeadership = "transfer_leadership",
    /// The operator tells the leader to step down.
    StepDown = "step_down",
    /// The operator tells a node to take a snapshot.
    TakeSnapshot = "take_snapshot",
    /// A node's disk is erased.
    Wipe = "wipe",
    /// A node's disk is replaced with an older copy.
    RestoreBackup = "restore_backup",
    /// The probability of message loss changes during the run.
    Loss = "loss",
    /// The probability of message duplication changes during the run.
    Duplication = "duplication",
    /// Message latency changes during the run.
    Latency = "latency",
    /// A message between nodes is lost at random.
    Drop = "drop",
    /// A message between nodes arrives twice. For servers, this applies only to UDP.
    Duplicate = "duplicate",
    /// A message between nodes is lost because its link is full.
    Overflow = "overflow",
    /// A message between a client and a node is lost at random.
    ClientDrop = "client_drop",
    /// One of the scenario's rules drops, delays or duplicates a message.
    Rule = "rule",
    ;
    added:
    /// A node's process is killed, as with `kill -9`. Its unsynced writes survive.
    Kill = "kill",
    /// A node receives SIGTERM.
    Stop = "stop",
    /// All of a node's TCP connections are reset.
    ResetConnections = "reset_connections",
    /// A client is cut off from some or all nodes.
    CutClient = "cut_client",
    /// The operator runs one of the server's operator commands.
    Operate = "operate",
    /// A node restarts on the new version.
    Upgrade = "upgrade",
    /// A node restarts on the old version.
    Downgrade = "downgrade",
    /// A host's wall clock moves forward.
    WallClockForward = "wall_clock_forward",
    /// A host's wall clock moves back.
    WallClockBack = "wall_clock_back",
    /// A host's clocks run too fast or too slow.
    ClockDrift = "clock_drift",
    /// A file was renamed over another, and the new name survived a power loss, but the data did not.
    RenameBeforeData = "rename_before_data",
    /// A sync did not make earlier changes to file names durable.
    SyncWithoutNames = "sync_without_names",
    /// A sync of a range did not make the file's other pages durable.
    RangeSync = "range_sync",
    /// A power loss left a file ending in zeros.
    ZeroTail = "zero_tail",
    /// A write to a stream was sent in two parts.
    SplitRead = "split_read",
    /// A write to a stream filled the socket's buffer.
    ShortWrite = "short_write",
    /// A closed connection is still holding its port.
    TimeWait = "time_wait",
    /// A datagram was refused.
    RefusedDatagram = "refused_datagram",
    /// A keep-alive probe went unanswered.
    KeepAliveProbes = "keep_alive_probes",
    /// A process handled events before its overdue timers.
    LateTimers = "late_timers",
    /// A program started on a machine that preserves process ids and file times.
    RealMachine = "real_machine",
    /// A program started with in-memory files that an earlier program left behind.
    Leftovers = "leftovers",
    /// A host's monotonic clock was reset.
    UptimeReset = "uptime_reset",
    /// A program started on a host with its own uptime and its own order of directory entries.
    DistinctHosts = "distinct_hosts",
    /// A writer filled a TCP connection's small buffer.
    SmallBuffers = "small_buffers",
    /// A file's timestamp was rounded down.
    CoarseFileTimes = "coarse_file_times",
    /// A new file reused the inode number of a deleted one.
    ReusedInodes = "reused_inodes",
    /// A sync hangs for a given time, and then succeeds.
    HangSync = "hang_sync",
    /// A node loses power during a write, which survives only up to a sector boundary.
    TearWrite = "tear_write",
    /// The TCP connections between a node and its peers are throttled.
    LimitBandwidth = "limit_bandwidth",
    /// One TCP connection between two nodes is reset.
    ResetConnection = "reset_connection",
    /// A node is stopped, killed or paused, or loses power, at a chosen system call while it starts up.
    InterruptStart = "interrupt_start",
    /// A sync did not make other files' earlier names durable, or a power loss undid a name that ext4 would have kept.
    UnorderedNames = "unordered_names",
    /// A DNS answer left out a node that is not running.
    ContainerDns = "container_dns",
    /// A chosen request between two nodes is interrupted: the request is lost, its reply is lost or late, or the caller is killed
    /// before the reply arrives.
    InterruptExchange = "interrupt_exchange",
}

impl FaultKind {
    /// Whether this fault needs a process with its own sockets, and so applies only to servers.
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
