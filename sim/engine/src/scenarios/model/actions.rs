//! The table of actions. The rows before `added:` are also the variants of the [`frozen::Action`], which is released.

use super::{CrashPoint, Distribution, ExchangeFault, FileFault, ReadModeName, StartFault};
use crate::base::time::Span;
use crate::scenarios::scalar::{Ppm, Target};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The variable `$name`, where a repetition needs to mention the type of its value.
macro_rules! value {
    ($type:ty, $name:ident) => {
        $name
    };
}

/// Declares both forms of [`Action`], and the conversions between them.
macro_rules! actions {
    (
        frozen: $(
            $(#[$about:meta])* $action:ident $(($single:ty))? $({ $($(#[$detail:meta])* $field:ident: $type:ty,)* })?,
        )*;
        added: $($added:tt)*
    ) => {
        actions!(declare: $($(#[$about])* $action $(($single))? $({ $($(#[$detail])* $field: $type,)* })?,)* $($added)*);

        pub(super) mod frozen {
            use super::*;

            actions!(declare: $($(#[$about])* $action $(($single))? $({ $($(#[$detail])* $field: $type,)* })?,)*);
        }

        impl Action {
            pub(crate) fn of_frozen(frozen: &frozen::Action) -> Self {
                match frozen.clone() {
                    $(frozen::Action::$action $((value!($single, single)))? $({ $($field),* })? => {
                        Self::$action $((value!($single, single)))? $({ $($field),* })?
                    })*
                }
            }

            /// `None` for an added row.
            pub(crate) fn frozen(&self) -> Option<frozen::Action> {
                match self.clone() {
                    $(Self::$action $((value!($single, single)))? $({ $($field),* })? => {
                        Some(frozen::Action::$action $((value!($single, single)))? $({ $($field),* })?)
                    })*
                    _ => None,
                }
            }
        }
    };
    (declare: $($variants:tt)*) => {
        /// A fault, a repair, an operator's request or a client's operation. Roles such as `"leader"` are resolved when it
        /// happens.
        #[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields, rename_all = "snake_case")]
        pub enum Action {
            $($variants)*
        }
    };
}

actions! {
    frozen:
    /// Cuts all links between nodes of different groups. Nodes that are in no group form a further group.
    Partition {
        /// The groups.
        groups: Vec<Vec<Target>>,
    },
    /// Cuts links in one direction. The TCP connections of a server stall in both, because acknowledgements are lost too.
    Cut {
        /// The nodes whose messages are lost.
        from: Vec<Target>,
        /// The nodes that no longer receive them.
        to: Vec<Target>,
    },
    /// Cuts links in both directions, and leaves all others: a partial partition.
    Sever {
        /// The nodes on one side.
        between: Vec<Target>,
        /// The nodes on the other side.
        and: Vec<Target>,
    },
    /// Cuts all links of a node.
    Isolate(Target),
    /// Holds back all messages from and to a node, including those in flight, until `unclog`.
    Clog(Target),
    /// Delivers all messages that were held back, in the order in which they were sent.
    Unclog {},
    /// Restores all links.
    Heal {},
    /// Stops nodes at once. Writes that are not durable may be lost, at random.
    Crash(Vec<Target>),
    /// Stops a node in the middle of its next step, when some of its effects have been carried out.
    CrashMidStep(Target),
    /// Stops a node at its next disk operation of the given kind, while it runs or while it starts.
    CrashAt {
        /// The node.
        node: Target,
        /// The point at which it stops.
        point: CrashPoint,
    },
    /// Like `crash_at`, but kills only the process, as `kill -9` does. The next start still sees all that was written, but a
    /// later crash can undo the changes that were not synced.
    KillAt {
        /// The node.
        node: Target,
        /// The point at which its process is killed.
        point: CrashPoint,
    },
    /// Makes the next sync of a node fail, which stops the node.
    FailSync(Target),
    /// Fills the disk of a node. The next write fails and stops the node, which cannot restart until `free_disk`.
    FillDisk(Target),
    /// Frees space on the disk of a node.
    FreeDisk(Target),
    /// Stops a node, damages a file of its durable data, and restarts it: it flips a bit, zeroes a sector, cuts the end of the
    /// file, or deletes it. If recovery needs the damaged data, it refuses the disk, and the node stays down.
    CorruptDisk(Target),
    /// Starts nodes that are down.
    Restart(Vec<Target>),
    /// Freezes a node: its messages and timers wait until `resume`.
    Pause(Target),
    /// Resumes a node that was paused.
    Resume(Target),
    /// Makes the election timeout of a node elapse at once. If a system without Raft state ignores this, the node's clock
    /// jumps forward until its timer expires, unless the system does not support `clock_jump` or the scenario has leases.
    Campaign(Target),
    /// Sets the clock of a node forward. At a server, this also moves the monotonic clock, which Linux never does.
    JumpClock {
        /// The node.
        node: Target,
        /// How far the clock jumps.
        by: Span,
    },
    /// Changes how long the syncs of a node take. The disk hangs if that is longer than the run.
    SlowDisk {
        /// The node.
        node: Target,
        /// How long a sync takes from now on.
        sync: Distribution,
    },
    /// Changes the probability that a message between nodes is lost.
    Loss(Ppm),
    /// Changes the probability that a message between nodes arrives twice.
    Duplicate(Ppm),
    /// Changes the latency of messages between nodes.
    Latency(Distribution),
    /// An operator changes the membership, and retries until the change is complete. New voters are learners until they
    /// have caught up (thesis §4.2.1).
    ChangeMembership {
        /// Nodes that become voters.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        add: Vec<Target>,
        /// Nodes that become learners.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        learn: Vec<Target>,
        /// Nodes that are removed.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        remove: Vec<Target>,
        /// If given, the whole change is requested once, from this node, without a retry.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
    },
    /// The leader transfers its leadership to a node (thesis §3.10).
    TransferLeadership(Target),
    /// The leader steps down.
    StepDown {},
    /// A node takes a snapshot.
    TakeSnapshot(Target),
    /// Stops a node, erases its disk, and restarts it under its old number.
    Wipe(Target),
    /// Copies the durable data on the disk of a node.
    BackUp(Target),
    /// Stops a node, replaces its disk by the last copy if there is one, and restarts it under its old number: it has
    /// forgotten the votes and entries that it has acknowledged since.
    RestoreBackup(Target),
    /// A client issues one operation.
    Invoke {
        /// The number of the client, from 1. Clients of the workload cannot be used.
        #[schemars(range(min = 1, max = 200))]
        client: u32,
        /// The command, as at the prompt: `SET k v`. For another application, its command as JSON.
        #[serde(with = "crate::scenarios::json_text")]
        #[schemars(schema_with = "crate::scenarios::json_text::schema")]
        command: String,
        /// The node that is asked first; by default the presumed leader.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
        /// Whether the client keeps asking that node, even if the node names another leader.
        #[serde(default)]
        stay: bool,
        /// The read mode, if the command only reads; by default `leader`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        read: Option<ReadModeName>,
    },
    /// Pauses a node, and resumes the same node later. Also written `{ "pause": "leader", "for": "1s" }`.
    PauseFor {
        /// The node.
        node: Target,
        /// How long it stays paused, at most until the end of `duration`.
        #[serde(rename = "for")]
        duration: Span,
    },
    ;
    added:
    /// Kills the processes of nodes, as `kill -9` does: written data stays, and their connections are reset. `restart` starts
    /// them again. Only for a server.
    Kill(Vec<Target>),
    /// Sends `SIGTERM` to a node, which stops in an orderly way. `restart` starts it again. Only for a server.
    Stop(Target),
    /// Resets all connections of a node. Only for a server.
    ResetConnections(Target),
    /// Cuts the links between the host of a client and some nodes, until `heal`. Only for a server.
    CutClient {
        /// The number of the client, from 1: one of the workload, or one that the timeline uses.
        #[schemars(range(min = 1, max = 200))]
        client: u32,
        /// The nodes that it no longer reaches.
        from: Vec<Target>,
    },
    /// An operator gives a command to a node. Only for a server.
    Operate {
        /// The name of an operator command that the server declares.
        command: String,
        /// The node.
        node: Target,
    },
    /// Restarts nodes as the new version, with their disks. A server that still runs gets `SIGTERM` first, and any other node crashes.
    Upgrade(Vec<Target>),
    /// The same as the old version. Only for a system that declares `downgrades`.
    Downgrade(Vec<Target>),
    /// Sets the wall clock of a host forward, and leaves its monotonic clock. Only for a server.
    WallClockForward {
        /// The node.
        node: Target,
        /// How far the clock is set.
        by: Span,
    },
    /// Sets the wall clock of a host back, and leaves its monotonic clock. Only for a server.
    WallClockBack {
        /// The node.
        node: Target,
        /// How far the clock is set.
        by: Span,
    },
    /// Lets a fault wait for a file operation of a node, until its process ends. On a node that is down, it waits for the next
    /// start. Only for a server.
    FileFault {
        /// The node.
        node: Target,
        /// What happens at the operation.
        fault: FileFault,
        /// The number of the operation, from 1. Each kind of operation counts once per file, and a write twice: before it and in
        /// its middle. Of the files whose paths differ only in words with digits, three count.
        #[schemars(range(min = 1))]
        nth: u32,
        /// Counts every repetition of an operation too, and goes on counting after a restart.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        counts_all: bool,
        /// Counts only the start of a sync whose file has got a larger size that is not durable, as from `ftruncate` or `fallocate`.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        after_growth: bool,
    },
    /// The next sync of a running node hangs, and then succeeds. Syncs that begin meanwhile wait for it. Only for a server.
    HangSync {
        /// The node.
        node: Target,
        /// How long it hangs, at most until `slow_disk`, or the end of the process or of all faults.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Cuts the power of a node at a write, which its file keeps only up to a boundary between two sectors of 512 bytes. It waits like
    /// a `file_fault`, and replaces one. Only for a server.
    TearWrite {
        /// The node.
        node: Target,
        /// The number of the write, from 1, among those that change bytes on both sides of a boundary. Only the first of each file counts.
        #[schemars(range(min = 1))]
        nth: u32,
        /// Counts the later ones of a file too, and goes on counting after a restart.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        counts_all: bool,
    },
    /// Slows down the TCP connections between a node and other nodes, so that a fault can break a transfer off. Only for a server.
    LimitBandwidth {
        /// The node.
        node: Target,
        /// What each connection carries in each direction.
        #[schemars(range(min = 1_000, max = 1_000_000_000))]
        bytes_per_second: u64,
        /// How long the limit lasts, at most until the next one of the node, or the end of all faults.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Resets one connection between a node and other nodes, and leaves the rest. Only for a server.
    ResetConnection {
        /// The node.
        node: Target,
        /// The nodes that its other end may have.
        peers: Vec<Target>,
        /// The number of the connection, from 1 for the oldest. After the newest, the count goes on with the oldest. By default it is the
        /// connection with the most bytes on their way, and the seed chooses among equal ones.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[schemars(range(min = 1))]
        nth: Option<u32>,
    },
    /// Starts a test command, as soon as the setup and the rules of its kind allow that. Only for a system file.
    Test {
        /// The name of its file, after that of its template and a slash if it has one.
        command: String,
        /// The node. By default it is the first that has the command.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
    },
    /// Lets a fault wait for a system call of the next start of a node. Only for a system file.
    InterruptStart {
        /// The node.
        node: Target,
        /// What happens after the call.
        fault: StartFault,
        /// The number of the call, from 1, among those of the command `start` that use a path or a descriptor in `/data`.
        #[schemars(range(min = 1))]
        nth: u32,
        /// Counts all other system calls of that command too.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        counts_all: bool,
        /// The time from the fault until the node is resumed, or started again.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Lets a fault wait for a request over TCP from one node to another, or for its reply. Only for a system file.
    InterruptExchange {
        /// The nodes that may have opened the connection.
        callers: Vec<Target>,
        /// The nodes that may have accepted it.
        callees: Vec<Target>,
        /// What happens to the exchange.
        fault: ExchangeFault,
        /// Only a request counts that has all these words in its first 256 bytes.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        request: String,
        /// The same for the request before it on its connection.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        previous: String,
        /// Words that the request must contain anywhere in its first 16 KiB. For PostgreSQL and Redis, they are looked up in the
        /// statements that the request executes or commits, so they also match a prepared statement. It needs a system file with roles.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        text: String,
        /// Only a reply counts whose first packet has at least so many bytes. It does not apply to `lose_request`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        min_reply_bytes: Option<u32>,
        /// The number of the exchange, from 1, among those that count.
        #[schemars(range(min = 1))]
        nth: u32,
        /// How long the reply is held back, or the caller stays down. A reset takes no time.
        #[serde(rename = "for")]
        duration: Span,
    },
}
