//! The actions that a timeline can schedule: faults, repairs, an operator's requests and client operations.
//!
//! This file declares the [`Action`] enum, whose order and comments are part of the scenario format. The table at its end
//! leads from each variant to its [`Description`], in the file of its family. The description says what the action is for,
//! how its fields are validated and retargeted, which repair ends it, and how it reads in a report. Only its effect on a
//! run is elsewhere.

mod description;
mod facts;
mod fields;
mod messages;
mod notation;
mod retargeting;
mod waits;

mod links;
mod network;
mod connections;
mod crashes;
mod crash_points;
mod pauses;
mod disks;
mod file_faults;
mod clocks;
mod interrupted_starts;
mod interrupted_exchanges;
mod operator;
mod upgrades;
mod load;
mod ordering;

pub use crash_points::{CRASH_POINTS, CrashPoint};
pub use facts::{OngoingFault, Purpose};
pub use fields::Field;
pub use file_faults::FileFault;
pub use interrupted_exchanges::ExchangeFault;
pub use interrupted_starts::StartFault;
pub use load::ReadModeName;
pub use messages::Messages;
pub use waits::{NodeSituation, Wait};

use super::distribution::Distribution;
use crate::base::time::Span;
use crate::scenarios::scalar::{Ppm, Target};
use description::Description;
use serde::{Deserialize, Serialize};

/// A fault, a repair, an operator request or a client operation. Roles such as `"leader"` are resolved when the action
/// runs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "snake_case")]
pub enum Action {
    /// Splits the nodes into groups that cannot reach each other. Any nodes that you leave out form one more group. Links that are
    /// already cut stay cut, so to replace an earlier partition, `heal` first.
    Partition {
        /// The nodes in each group.
        groups: Vec<Vec<Target>>,
    },
    /// Cuts links in one direction. A server's TCP connections stall in both directions, because the acknowledgements are lost
    /// too.
    Cut {
        /// The nodes whose messages are lost.
        from: Vec<Target>,
        /// The nodes that no longer receive them.
        to: Vec<Target>,
    },
    /// Creates a partial partition: cuts the links between two sets of nodes in both directions, and leaves all other links
    /// intact.
    Sever {
        /// The nodes on one side.
        between: Vec<Target>,
        /// The nodes on the other side.
        and: Vec<Target>,
    },
    /// Cuts all of a node's links.
    Isolate(Target),
    /// Holds back all messages to and from a node, including any in flight, until `unclog`.
    Clog(Target),
    /// Delivers all held-back messages in the order they were sent.
    Unclog {},
    /// Restores all links.
    Heal {},
    /// Cuts the power to nodes. Writes that are not yet durable may be lost at random.
    Crash(Vec<Target>),
    /// Crashes a node partway through its next step, after only some of the step's effects have happened.
    CrashMidStep(Target),
    /// Crashes a node at its next disk operation of the given kind, whether it is running or starting up.
    CrashAt {
        /// The target node.
        node: Target,
        /// The point at which the node crashes.
        point: CrashPoint,
    },
    /// Like `crash_at`, but kills only the process, as `kill -9` does. The restarted process still sees everything that was
    /// written, but a later crash can undo unsynced changes.
    KillAt {
        /// The target node.
        node: Target,
        /// The point at which the process is killed.
        point: CrashPoint,
    },
    /// Makes a node's next sync fail, which stops the node.
    FailSync(Target),
    /// Fills a node's disk. The next write fails and stops the node, which cannot restart until `free_disk`.
    FillDisk(Target),
    /// Frees up space on a node's disk.
    FreeDisk(Target),
    /// Stops a node, damages one of its durable files, and restarts it. The damage is a flipped bit, a zeroed sector, a truncated
    /// file or a deleted file. If the node needs the damaged data to recover, it refuses to start and stays down.
    CorruptDisk(Target),
    /// Starts nodes that are down.
    Restart(Vec<Target>),
    /// Freezes a node. Its messages and timers wait until `resume`.
    Pause(Target),
    /// Resumes a paused node.
    Resume(Target),
    /// Makes a node's election timeout expire immediately. A system that exposes no Raft state may ignore this request. Seaworthy
    /// then moves the node's clock forward until its timer fires. It leaves the clock alone if the system does not support
    /// `clock_jump`, or if the scenario uses leases.
    Campaign(Target),
    /// Moves a node's clock forward. On a server, this also moves the monotonic clock, which never happens on real Linux.
    JumpClock {
        /// The target node.
        node: Target,
        /// How far the clock jumps.
        by: Span,
    },
    /// Changes how long a node's syncs take. To make the disk hang, choose a time that is longer than the run.
    SlowDisk {
        /// The target node.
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
    /// An operator changes the membership, retrying until the change completes. New voters join as learners until they catch up
    /// (thesis §4.2.1).
    ChangeMembership {
        /// The nodes to add as voters.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        add: Vec<Target>,
        /// The nodes to add as learners.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        learn: Vec<Target>,
        /// The nodes to remove.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        remove: Vec<Target>,
        /// If set, the whole change is sent to this node once, and is not retried.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
    },
    /// Asks the leader to transfer leadership to a node (thesis §3.10).
    TransferLeadership(Target),
    /// Asks the leader to step down.
    StepDown {},
    /// Asks a node to take a snapshot.
    TakeSnapshot(Target),
    /// Stops a node, erases its disk, and restarts it with the same number.
    Wipe(Target),
    /// Backs up the durable data on a node's disk.
    BackUp(Target),
    /// Stops a node, restores its latest backup if there is one, and restarts it with the same number. The node forgets any votes
    /// and entries that it acknowledged after the backup, so even a correct Raft can then violate `durability.lost_disk`.
    RestoreBackup(Target),
    /// Makes a client issue one operation.
    Invoke {
        /// The client's number, starting at 1. It must not be one of the workload's clients.
        #[cfg_attr(test, schemars(range(min = 1, max = 200)))]
        client: u32,
        /// The command as you would type it at the prompt, such as `SET k v`. For your own application, give the command as JSON.
        #[serde(with = "crate::scenarios::json_text")]
        #[cfg_attr(test, schemars(schema_with = "crate::scenarios::json_text::schema"))]
        command: String,
        /// The node to try first. The default is the node that the client believes is the leader.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
        /// Whether the client keeps trying that node, even if the node redirects it to another leader.
        #[serde(default)]
        stay: bool,
        /// The read mode for a read-only command. The default is `leader`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        read: Option<ReadModeName>,
    },
    /// Pauses a node, and resumes the same node later. You can also write this as `{ "pause": "leader", "for": "1s" }`.
    PauseFor {
        /// The target node.
        node: Target,
        /// How long the node stays paused. It resumes at the end of `duration` at the latest.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Kills the nodes' processes, as `kill -9` does. Written data survives, and connections are reset. Use `restart` to start the
    /// nodes again. Servers only.
    Kill(Vec<Target>),
    /// Sends `SIGTERM` to a node, so that it shuts down gracefully. Use `restart` to start it again. Servers only.
    Stop(Target),
    /// Resets all of a node's connections. Servers only.
    ResetConnections(Target),
    /// Cuts a client's host off from some nodes until `heal`. Servers only.
    CutClient {
        /// The client's number, starting at 1. It can be a workload client, or a client that the timeline uses.
        #[cfg_attr(test, schemars(range(min = 1, max = 200)))]
        client: u32,
        /// The nodes that the client can no longer reach.
        from: Vec<Target>,
    },
    /// Runs an operator command against a node. Servers only.
    Operate {
        /// The name of an operator command that the server declares.
        command: String,
        /// The node to run the command against.
        node: Target,
    },
    /// Restarts nodes on the new version, keeping their disks. A running server receives `SIGTERM` first, while any other kind of
    /// node crashes.
    Upgrade(Vec<Target>),
    /// Like `upgrade`, but restarts the nodes on the old version. The system must declare `downgrades`.
    Downgrade(Vec<Target>),
    /// Moves a host's wall clock forward, without changing its monotonic clock. Servers only.
    WallClockForward {
        /// The target node.
        node: Target,
        /// How far to move the clock.
        by: Span,
    },
    /// Moves a host's wall clock back, without changing its monotonic clock. Servers only.
    WallClockBack {
        /// The target node.
        node: Target,
        /// How far to move the clock.
        by: Span,
    },
    /// Arms a fault that triggers at one of a node's file operations. The fault stays armed until the process ends. If the node is
    /// down, the fault applies to its next start. Servers only.
    FileFault {
        /// The target node.
        node: Target,
        /// The fault to inject at that operation.
        fault: FileFault,
        /// Which operation triggers the fault, counting from 1. Unless you set `counts_all`, only the first operation of each
        /// kind on each file counts. A write counts twice: once just before it starts, and once halfway through. Files whose
        /// paths differ only in words that contain digits, such as `1.log` and `2.log`, form a series. For each kind of
        /// operation, only the first three files of a series count.
        #[cfg_attr(test, schemars(range(min = 1)))]
        nth: u32,
        /// Whether `nth` counts every operation, instead of only the first one of each kind on each file. The count then also
        /// continues after a restart.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        counts_all: bool,
        /// Whether `nth` counts only syncs of a file that has grown, for example through `ftruncate` or `fallocate`, and whose
        /// new size is not yet durable. The fault then triggers as the sync begins.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        after_growth: bool,
    },
    /// Makes a running node's next sync hang, and then succeed. Any syncs that start in the meantime wait for it. Servers only.
    HangSync {
        /// The target node.
        node: Target,
        /// How long the sync hangs. The hang ends early at the next `slow_disk` action, when the process ends, or when all faults
        /// are healed.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Cuts a node's power during a write, so that the file keeps the write only up to a 512-byte sector boundary. Like a
    /// `file_fault`, this fault is armed now and triggers later. It replaces any `file_fault` that is already armed on the node.
    /// Servers only.
    TearWrite {
        /// The target node.
        node: Target,
        /// Which write to tear, counting from 1. Only writes that change bytes on both sides of a sector boundary count, and only
        /// the first such write to each file.
        #[cfg_attr(test, schemars(range(min = 1)))]
        nth: u32,
        /// Whether to count later writes to the same file too, and to keep counting after a restart.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        counts_all: bool,
    },
    /// Slows down the TCP connections between a node and the other nodes, so that another fault can interrupt a transfer. Servers
    /// only.
    LimitBandwidth {
        /// The target node.
        node: Target,
        /// The bandwidth of each connection, in each direction.
        #[cfg_attr(test, schemars(range(min = 1_000, max = 1_000_000_000)))]
        bytes_per_second: u64,
        /// How long the limit lasts. It ends early if the node is given a new limit, or when the faults end.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Resets a single connection between a node and its peers, and leaves the others open. Servers only.
    ResetConnection {
        /// The target node.
        node: Target,
        /// The nodes that may be at the other end of the connection.
        peers: Vec<Target>,
        /// Which connection to reset, counting from 1 for the oldest, and wrapping around after the newest. The default is the
        /// connection with the most bytes in flight, and the seed breaks ties.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        #[cfg_attr(test, schemars(range(min = 1)))]
        nth: Option<u32>,
    },
    /// Starts a test command. The command waits until the setup is complete, and until the scheduling rules for its kind, such as
    /// `serial_driver_`, allow it to run. System files only.
    Test {
        /// The command's file name, prefixed with its template's name and a slash if it belongs to a template.
        command: String,
        /// The node to run the command on. The default is the first node that provides the command.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        node: Option<Target>,
    },
    /// Arms a fault that triggers at a system call while a node is next starting up. System files only.
    InterruptStart {
        /// The target node.
        node: Target,
        /// The fault to inject after that call.
        fault: StartFault,
        /// Which call triggers the fault, counting from 1. Only calls from the `start` command that use a path or a descriptor in
        /// `/data` count.
        #[cfg_attr(test, schemars(range(min = 1)))]
        nth: u32,
        /// Whether `nth` also counts the `start` command's system calls that do not involve `/data`.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        counts_all: bool,
        /// How long after the fault the node is resumed or restarted.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Arms a fault that triggers at a TCP request from one node to another, or at its reply. System files only.
    InterruptExchange {
        /// The nodes whose outgoing connections can match.
        callers: Vec<Target>,
        /// The nodes whose incoming connections can match.
        callees: Vec<Target>,
        /// The fault to inject into the exchange.
        fault: ExchangeFault,
        /// Matches only requests that contain all of these words in their first 256 bytes.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        request: String,
        /// Like `request`, but applies to the previous request on the same connection.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        previous: String,
        /// Matches only requests that contain these words anywhere in their first 16 KiB. For PostgreSQL and Redis, Seaworthy
        /// searches the statements that the request executes or commits, so prepared statements match too. The `text` field
        /// requires a system file with `roles`.
        #[serde(default, skip_serializing_if = "String::is_empty")]
        text: String,
        /// Matches only replies whose first packet contains at least this many bytes. This does not apply to `lose_request`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        min_reply_bytes: Option<u32>,
        /// Which of the matching exchanges to interrupt, counting from 1.
        #[cfg_attr(test, schemars(range(min = 1)))]
        nth: u32,
        /// How long the reply is delayed, or how long after the fault the caller is restarted. With `hang`, a caller that has enabled
        /// keep-alive sends its next probe after this time at the latest. A reset is instant.
        #[serde(rename = "for")]
        duration: Span,
    },
    /// Suspends the timeline until some node is in a given situation, such as lagging behind. You can name that node, so that
    /// later actions can target it. Later events, expectations and the end of `duration` are all postponed by the length of the
    /// wait.
    WaitUntil(Box<Wait>),
    /// Holds the selected messages, including any in flight, until `release`, `deliver` or the end of the faults. On an ordered
    /// link, later messages wait behind them. A held message survives a later cut of its link. Not for servers.
    Hold(Box<Messages>),
    /// Stops holding the selected messages, and delivers those that were held. `{}` ends all holds. Not for servers.
    Release(Box<Messages>),
    /// Delivers the selected messages now, oldest first, whether they are held or in flight. Any hold stays in force. On an ordered
    /// link, the messages ahead of them arrive first. Not for servers.
    Deliver(Box<Messages>),
    /// Like `deliver`, but delivers copies, so the messages can arrive again later. Not for servers.
    DeliverCopy(Box<Messages>),
    /// Loses the selected messages that are held or in flight now. To lose messages that are sent later, use `rules`. Not for
    /// servers.
    Drop(Box<Messages>),
    /// Keeps a node's syncs from finishing, including one in progress, until `release_syncs` or until the node goes down. If it
    /// crashes, it loses all the writes that were waiting. Not for servers.
    HoldSyncs(Target),
    /// Stops holding a node's syncs, and finishes the one that was waiting. Not for servers.
    ReleaseSyncs(Target),
    /// Finishes a node's current sync now. If its syncs are held, the next one waits again. Not for servers.
    FinishSync(Target),
    /// Moves a node's clock forward until its timer makes it send or write something, but by at most one election timeout. For a
    /// follower that is an election, and for a leader a heartbeat. Not for servers.
    FireTimer(Target),
}

impl Action {
    /// The messages that the action selects, if any.
    #[doc(hidden)]
    pub fn messages(&self) -> Option<&Messages> {
        match self {
            Self::Hold(messages)
            | Self::Release(messages)
            | Self::Deliver(messages)
            | Self::DeliverCopy(messages)
            | Self::Drop(messages) => Some(messages),
            _ => None,
        }
    }

    fn description(&self) -> &'static Description {
        match self {
            Self::Partition { .. } => &links::PARTITION,
            Self::Cut { .. } => &links::CUT,
            Self::Sever { .. } => &links::SEVER,
            Self::Isolate(_) => &links::ISOLATE,
            Self::Clog(_) => &links::CLOG,
            Self::Unclog {} => &links::UNCLOG,
            Self::Heal {} => &links::HEAL,
            Self::Crash(_) => &crashes::CRASH,
            Self::CrashMidStep(_) => &crashes::CRASH_MID_STEP,
            Self::CrashAt { .. } => &crash_points::CRASH_AT,
            Self::KillAt { .. } => &crash_points::KILL_AT,
            Self::FailSync(_) => &disks::FAIL_SYNC,
            Self::FillDisk(_) => &disks::FILL_DISK,
            Self::FreeDisk(_) => &disks::FREE_DISK,
            Self::CorruptDisk(_) => &disks::CORRUPT_DISK,
            Self::Restart(_) => &crashes::RESTART,
            Self::Pause(_) => &pauses::PAUSE,
            Self::Resume(_) => &pauses::RESUME,
            Self::Campaign(_) => &operator::CAMPAIGN,
            Self::JumpClock { .. } => &clocks::JUMP_CLOCK,
            Self::SlowDisk { .. } => &disks::SLOW_DISK,
            Self::Loss(_) => &network::LOSS,
            Self::Duplicate(_) => &network::DUPLICATE,
            Self::Latency(_) => &network::LATENCY,
            Self::ChangeMembership { .. } => &operator::CHANGE_MEMBERSHIP,
            Self::TransferLeadership(_) => &operator::TRANSFER_LEADERSHIP,
            Self::StepDown {} => &operator::STEP_DOWN,
            Self::TakeSnapshot(_) => &operator::TAKE_SNAPSHOT,
            Self::Wipe(_) => &disks::WIPE,
            Self::BackUp(_) => &disks::BACK_UP,
            Self::RestoreBackup(_) => &disks::RESTORE_BACKUP,
            Self::Invoke { .. } => &load::INVOKE,
            Self::PauseFor { .. } => &pauses::PAUSE_FOR,
            Self::Kill(_) => &crashes::KILL,
            Self::Stop(_) => &crashes::STOP,
            Self::ResetConnections(_) => &connections::RESET_CONNECTIONS,
            Self::CutClient { .. } => &links::CUT_CLIENT,
            Self::Operate { .. } => &operator::OPERATE,
            Self::Upgrade(_) => &upgrades::UPGRADE,
            Self::Downgrade(_) => &upgrades::DOWNGRADE,
            Self::WallClockForward { .. } => &clocks::WALL_CLOCK_FORWARD,
            Self::WallClockBack { .. } => &clocks::WALL_CLOCK_BACK,
            Self::FileFault { .. } => &file_faults::FILE_FAULT,
            Self::HangSync { .. } => &disks::HANG_SYNC,
            Self::TearWrite { .. } => &file_faults::TEAR_WRITE,
            Self::LimitBandwidth { .. } => &connections::LIMIT_BANDWIDTH,
            Self::ResetConnection { .. } => &connections::RESET_CONNECTION,
            Self::Test { .. } => &load::TEST,
            Self::InterruptStart { .. } => &interrupted_starts::INTERRUPT_START,
            Self::InterruptExchange { .. } => &interrupted_exchanges::INTERRUPT_EXCHANGE,
            Self::WaitUntil(_) => &load::WAIT_UNTIL,
            Self::Hold(_) => &ordering::HOLD,
            Self::Release(_) => &ordering::RELEASE,
            Self::Deliver(_) => &ordering::DELIVER,
            Self::DeliverCopy(_) => &ordering::DELIVER_COPY,
            Self::Drop(_) => &ordering::DROP,
            Self::HoldSyncs(_) => &ordering::HOLD_SYNCS,
            Self::ReleaseSyncs(_) => &ordering::RELEASE_SYNCS,
            Self::FinishSync(_) => &ordering::FINISH_SYNC,
            Self::FireTimer(_) => &ordering::FIRE_TIMER,
        }
    }
}
