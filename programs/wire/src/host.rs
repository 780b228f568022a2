//! The calls and events between a *server* and its host. A server uses sockets and files instead of messages and
//! records. The user documentation is in `seaworthy_sim::host`.

pub mod machine;
#[doc(hidden)]
pub mod sdk;
pub mod shared_extents;
#[doc(hidden)]
pub mod shared_volumes;

use super::process_end::ProcessReport;
use super::test_commands::{TestOrder, TestReport};
use machine::{FileAttributes, MachineChange, MachineStart};
use seaworthy_shared_types::{HostId, MemberStep, host_with_number};
use serde::{Deserialize, Deserializer, Serialize};
use shared_extents::SharedExtent;
use std::collections::BTreeMap;

/// The number of the root directory.
pub const ROOT: u64 = 1;

/// How many bytes a writer may send before the reader has consumed any.
pub const WINDOW: u64 = 256 << 10;

/// The most bytes that one non-blocking send accepts when the `short_write` host fault is enabled.
pub const SEND_BUFFER: usize = 32 << 10;

/// The state of the host when a program starts. The program keeps its own copy of the files, and serves reads from it.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default = "blank_start")]
#[non_exhaustive]
pub struct HostStart {
    /// The host.
    #[serde(skip)]
    pub id: HostId,
    /// Whether the disk contains only the root directory.
    pub is_blank: bool,
    /// Whether the run is recorded, so that the lines that the program prints are shown.
    pub keeps_log: bool,
    /// The disk's capacity in bytes, which the program must enforce.
    pub disk_size: u64,
    /// The limit on the data written to the files, and on the data in one step's calls. A program that exceeds it must
    /// report [`Call::Unsupported`].
    pub max_data: u64,
    /// A limit like `max_data`, on everything that the program prints until it next restarts, whether or not the log is kept.
    pub max_log: u64,
    /// Whether the disk is full. See [`HostEvent::Disk`].
    pub is_full: bool,
    /// How many bytes a writer may send before the reader has consumed any.
    pub window: u64,
    /// The number for the next [`Call::Create`].
    pub next_file: u64,
    /// Every file and directory that is reachable from the root directory, which is number 1.
    pub files: Vec<StoredFile>,
    /// The names of the scenario's `host_faults`, from revision 2 on.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "leaked_names")]
    pub faults: Vec<&'static str>,
    /// How far the wall clock is ahead, as in [`HostEvent::WallClock`].
    #[serde(skip_serializing_if = "is_zero")]
    pub wall_offset: i64,
    /// With the `time_wait` host fault, each `port` that an earlier process's closed connection still holds, and the
    /// microseconds `left`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lingering: Vec<LingeringPort>,
    /// The hosts of all nodes, including the ones that aren't members.
    #[serde(skip)]
    pub nodes: Vec<HostId>,
    /// The members as the operator knows them, with a node that is joining. Empty unless the server changes its members.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<HostId>,
    /// Whether the operator added this node, as opposed to it being a founder.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub joins: bool,
    /// Only for a node, from revision 4 on.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub machine: Option<MachineStart>,
    /// See [`HostEvent::Absent`].
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub absent: Vec<HostId>,
    /// The `settings` of the scenario, which only a system file declares.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[doc(hidden)]
    pub settings: BTreeMap<String, String>,
    /// Whether the run has had a fault.
    #[serde(skip)]
    #[doc(hidden)]
    pub is_after_fault: bool,
}

/// Returns a [`HostStart`] whose fields are all empty or zero. Other crates cannot construct one directly.
pub fn blank_start() -> HostStart {
    HostStart {
        id: host_with_number(0),
        is_blank: false,
        keeps_log: false,
        disk_size: 0,
        max_data: 0,
        max_log: 0,
        is_full: false,
        window: 0,
        next_file: 0,
        files: Vec::new(),
        faults: Vec::new(),
        wall_offset: 0,
        lingering: Vec::new(),
        nodes: Vec::new(),
        members: Vec::new(),
        joins: false,
        machine: None,
        absent: Vec::new(),
        settings: BTreeMap::new(),
        is_after_fault: false,
    }
}

/// Deserializes names as `&'static str` by leaking them. That is harmless, because a process reads only one start.
fn leaked_names<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<&'static str>, D::Error> {
    Ok(Vec::<String>::deserialize(deserializer)?.into_iter().map(|name| &*name.leak()).collect())
}

fn is_zero(number: &i64) -> bool {
    *number == 0
}

/// A port that only a socket with `SO_REUSEADDR` can bind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct LingeringPort {
    /// The port.
    pub port: u16,
    /// The number of microseconds until the port is free.
    pub left: u64,
}

#[doc(hidden)]
impl LingeringPort {
    pub fn new(port: u16, left: u64) -> Self {
        LingeringPort { port, left }
    }
}

/// A file, a directory or a symbolic link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StoredFile {
    /// The number that identifies the file, like an inode.
    pub file: u64,
    /// `file`, `directory` or `symlink`.
    pub kind: FileKind,
    /// The permission bits.
    pub mode: u32,
    /// The length in bytes.
    #[serde(default)]
    pub size: u64,
    /// The file's `data`, in pieces that are sorted by `offset`. Any gaps read as zeros.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub extents: Vec<Extent>,
    /// In place of `extents`, for a process that declares them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub shared_extents: Vec<SharedExtent>,
    /// The names in a directory.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub entries: BTreeMap<String, u64>,
    /// The last ones that the program has reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub attributes: Option<FileAttributes>,
}

#[doc(hidden)]
impl StoredFile {
    pub fn empty(file: u64, kind: FileKind, mode: u32) -> StoredFile {
        StoredFile {
            file,
            kind,
            mode,
            size: 0,
            extents: Vec::new(),
            shared_extents: Vec::new(),
            entries: BTreeMap::new(),
            attributes: None,
        }
    }
}

/// Consecutive bytes of a file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Extent {
    /// The offset of the first byte within the file.
    pub offset: u64,
    /// The bytes.
    #[serde(with = "base64_text")]
    pub data: Vec<u8>,
}

#[doc(hidden)]
impl Extent {
    pub fn new(offset: u64, data: Vec<u8>) -> Self {
        Extent { offset, data }
    }
}

/// The type of a file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum FileKind {
    /// A regular file.
    #[default]
    File,
    /// A directory.
    Directory,
    /// A symbolic link, whose content is its target.
    Symlink,
}

/// A request that a program makes to its host. Calls on a stream that has failed are ignored.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Call {
    /// Accepts connections on a port. Connections to a port without a listener are refused.
    Listen { port: u16 },
    /// Stops accepting connections on a port. Existing connections stay open.
    StopListening { port: u16 },
    /// Opens a stream to another host. `stream` must be a new, odd number.
    Connect { stream: u64, to: HostId, port: u16, from_port: u16 },
    /// Sends data on a stream. The program must wait once it is [`WINDOW`] bytes ahead of what [`HostEvent::Writable`] has reported.
    Send {
        stream: u64,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// Reports that the program has read this many more bytes. Make this call whenever they add up to a quarter of [`WINDOW`].
    Consume { stream: u64, bytes: u64 },
    /// Closes the sending side of a stream. The program can still read from it.
    Shutdown { stream: u64 },
    /// Closes a stream, which receives no more events. Data that arrives later resets the connection.
    Close { stream: u64 },
    /// Like [`Call::Close`], but the peer sees a reset.
    Reset { stream: u64 },
    /// Sets the idle time before a keep-alive probe, and how long data may stay undelivered. Both are in microseconds,
    /// and 0 selects Linux's default.
    SetTimeouts {
        stream: u64,
        #[serde(default)]
        keep_alive: u64,
        #[serde(default)]
        user_timeout: u64,
    },
    /// Sends a datagram to another host.
    Datagram {
        to: HostId,
        port: u16,
        from_port: u16,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// Creates a file, directory or symbolic link. File numbers count up from [`HostStart::next_file`].
    Create {
        directory: u64,
        name: String,
        file: u64,
        #[serde(default)]
        kind: FileKind,
        mode: u32,
    },
    /// Adds a hard link to a file.
    Link { directory: u64, name: String, file: u64 },
    /// Renames a file, replacing anything that already has the new name.
    Rename { directory: u64, name: String, to_directory: u64, to_name: String },
    /// Removes a name.
    Remove { directory: u64, name: String },
    /// Writes to a file, extending it if necessary.
    Write {
        file: u64,
        offset: u64,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// Notes that the next [`Call::Write`] is only part of a write of `length` bytes by the program. This affects only the trace.
    PartOfWrite { length: u64 },
    /// Truncates a file, or extends it with zeros.
    Resize { file: u64, size: u64 },
    /// Changes the permissions.
    SetMode { file: u64, mode: u32 },
    /// Starts syncing a file or directory, or everything if `file` is 0. [`HostEvent::Synced`] reports when it has finished.
    Sync { file: u64, id: u64 },
    /// Makes everything written so far durable immediately, as if an administrator had installed it.
    Install,
    /// A line of the program's own log.
    #[serde(skip)]
    Print { line: String },
    /// A hash of what the program has done within its host. It goes into the run's fingerprint, and has no other effect.
    #[serde(skip)]
    Fingerprint { hash: u64 },
    /// Ends the process. Unless a signal, a disk fault or a supervisor excuses it, this violates `no_panic` with `text` as the cause.
    #[serde(skip)]
    Exit { text: String },
    /// The program needs something that cannot be simulated. The run ends undecided.
    #[serde(skip)]
    Unsupported { text: String },
    /// Reports a bug in the SDK itself. The step's other calls are discarded, and the run ends as if the simulator had panicked.
    #[serde(skip)]
    InternalError { text: String },
    /// Like `Exit`, but for an unintended end, which a supervisor doesn't excuse. If `text` is a crash message, such as
    /// an index out of range, nothing excuses it.
    #[serde(skip)]
    Panic { text: String },
    /// Like [`Call::Sync`], for `fdatasync`, `msync` and writes with `O_DSYNC`. A `length` of 0 means up to the end of the
    /// file.
    SyncData {
        file: u64,
        id: u64,
        #[serde(default)]
        offset: u64,
        #[serde(default)]
        length: u64,
    },
    /// Reports that a datagram from `port` on the host `to` found no socket at `from_port`. Used with the
    /// `refused_datagram` host fault.
    RefuseDatagram { to: HostId, port: u16, from_port: u16 },
    /// Sets the microseconds between keep-alive probes, and how many may go unanswered. Used with the `keep_alive_probes` host fault.
    SetProbes { stream: u64, interval: u64, count: u32 },
    /// Reports an assertion. If `holds` is false, the run violates a custom property with this name.
    Assert {
        name: String,
        holds: bool,
        #[serde(default, skip_serializing_if = "String::is_empty")]
        text: String,
    },
    /// What a Linux program has said through an SDK of Antithesis.
    #[doc(hidden)]
    Sdk { notice: sdk::SdkNotice },
    /// The result of the [`HostEvent::ChangeMembers`] with this `id`.
    MembersChanged { id: u64, done: bool },
    /// Reports that the work for [`HostEvent::AfterFaults`] has succeeded on this node.
    AfterFaultsDone { node: HostId },
    /// Reports that the `command` from [`HostEvent::Operate`] has finished, and whether it succeeded. A sweep warns about
    /// any command that never succeeds.
    Operated { command: String, done: bool },
    #[doc(hidden)]
    #[serde(skip)]
    Report(ProcessReport),
    /// From revision 4 on: a change that the next start of a node can find, or a fault that the program has met.
    #[doc(hidden)]
    Machine { change: MachineChange },
    /// Only from the host of a system file.
    #[doc(hidden)]
    Test { report: TestReport },
    /// Only from the host of a system file with `forbidden_lines`: a node that has logged nothing has written words to a
    /// file that `log_files` doesn't match.
    #[doc(hidden)]
    TextInOtherFile,
}

/// An event that a program receives from its host.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[non_exhaustive]
pub enum HostEvent {
    /// Another host has connected. Accepted streams have even numbers.
    Accepted { stream: u64, port: u16, from: HostId, from_port: u16 },
    /// A [`Call::Connect`] has succeeded.
    Connected { stream: u64 },
    /// The next bytes of a stream.
    Received {
        stream: u64,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// The peer has finished sending.
    Ended { stream: u64 },
    /// The stream has failed, and can no longer be used. In JSON, `error` is `refused`, `reset` or `timed_out`.
    Failed { stream: u64, error: StreamError },
    /// The peer has consumed this many more bytes.
    Writable { stream: u64, bytes: u64 },
    /// A datagram has arrived. This event is delivered even if the program hasn't bound the port.
    Datagram {
        port: u16,
        from: HostId,
        from_port: u16,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// A [`Call::Sync`] has finished. If it failed, its writes can still be read, but will never become durable.
    Synced {
        id: u64,
        #[serde(default)]
        failed: bool,
    },
    /// The disk has filled up, or has space again. While it is full, the program must fail any call that needs more space.
    Disk { is_full: bool },
    /// The process has received SIGTERM.
    Terminate,
    /// Asks the operator's host ([`HostId::OPERATOR`]) to run this command against the node `to`.
    Operate { command: String, to: HostId },
    /// From the start of this step, the wall clock is `offset` microseconds ahead of the monotonic clock.
    WallClock { offset: i64 },
    /// A datagram sent from `port` found no socket. Only a socket that is connected to that address should get an error.
    DatagramRefused { port: u16, to: HostId, to_port: u16 },
    /// This is the first step after a pause, and overdue timers must not fire in it.
    LateTimers,
    /// The run's shared start has ended, and the host must now take its random numbers from this seed. This is only
    /// sent to a process that declares `copies`.
    Reseed { seed: u64 },
    /// Asks the operator's host ([`HostId::OPERATOR`]) to have the member `to` perform one step of a membership change
    /// for `node`. `members` lists all the other members. The event repeats until [`Call::MembersChanged`] reports
    /// success.
    ChangeMembers { id: u64, step: MemberStep, node: HostId, to: HostId, members: Vec<HostId> },
    /// Tells the operator's host ([`HostId::OPERATOR`]) that the faults have ended, so it should do whatever the node
    /// `to` needs. Retry until that succeeds, and then call [`Call::AfterFaultsDone`]. This is only sent to a process
    /// that declares `after_faults`.
    AfterFaults { to: HostId },
    /// Lists the streams whose events arrived during a pause, and will be delivered in the next steps. This replaces
    /// any earlier list. Sent from revision 4 onwards.
    Withheld { streams: Vec<u64> },
    /// Only for a node that has reported test commands.
    #[doc(hidden)]
    Test { order: TestOrder },
    /// With the host fault `container_dns`: the names of these nodes do not resolve. It replaces the last such list.
    #[doc(hidden)]
    Absent { nodes: Vec<HostId> },
    /// The name server puts each of these nodes first in one of its next answers, in this order. It replaces the last such list.
    #[doc(hidden)]
    Preferred { nodes: Vec<HostId> },
    /// From now on, the `leads` command of a system file runs rarely, unless [`HostEvent::PollLeader`] asks for it.
    #[doc(hidden)]
    PollLeaderRarely,
    /// An action will soon need to know whether the node leads.
    #[doc(hidden)]
    PollLeader,
    /// A call of another node about a [shared volume](shared_volumes). It comes before any further step.
    #[doc(hidden)]
    Volume { node: u64, call: Box<Call> },
    /// With the host fault `interrupted_calls`: a pause has ended. It comes before the events that arrived meanwhile. Sent from
    /// revision 5 onwards.
    Continued,
    /// The `nth` read of a file from now on must fail, counting from 1. This replaces the last such event, and `None` only cancels
    /// it. Sent from revision 5 onwards.
    FailRead { nth: Option<u32> },
}

/// Why a stream failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StreamError {
    /// Nothing listens at the port.
    Refused,
    /// The peer reset the connection, or doesn't recognize it.
    Reset,
    /// The peer cannot be reached.
    TimedOut,
}

pub(crate) mod base64_text {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(data: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(data))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        STANDARD
            .decode(String::deserialize(deserializer)?)
            .map_err(|_| D::Error::custom("`data` is not Base64"))
    }
}
