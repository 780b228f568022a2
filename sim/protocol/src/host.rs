//! The host of a *server*: a program with sockets and files instead of messages and records.
//! The documentation for users is at `seaworthy_sim::host`.

pub mod machine;
#[doc(hidden)]
pub mod sdk;
pub mod shared_extents;
#[doc(hidden)]
pub mod shared_volumes;

pub use super::host_id::{HostId, HostIdExt, host_with_number};
use super::process_end::ProcessReport;
use super::test_commands::{TestOrder, TestReport};
use machine::{FileAttributes, MachineChange, MachineStart};
use serde::{Deserialize, Deserializer, Serialize};
use shared_extents::SharedExtent;
use std::collections::BTreeMap;

/// The number of the root directory.
pub const ROOT: u64 = 1;

/// The bytes that a writer may send before the reader has consumed any.
pub const WINDOW: u64 = 256 << 10;

/// With the host fault `short_write`, the most bytes that one send takes from a writer that does not block.
pub const SEND_BUFFER: usize = 32 << 10;

/// What a program finds when it starts. It keeps its own copy of the files, and answers reads from that.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default = "blank_start")]
#[non_exhaustive]
pub struct HostStart {
    /// The host.
    #[serde(skip)]
    pub id: HostId,
    /// Whether the disk has nothing but the root directory.
    pub is_blank: bool,
    /// Whether the run is recorded, so that the lines of [`Call::Print`] are shown.
    pub keeps_log: bool,
    /// The bytes that the files may take. The program enforces it.
    pub disk_size: u64,
    /// The most written bytes in the files, and the most in the calls of one step. Beyond it, the program calls
    /// [`Call::Unsupported`].
    pub max_data: u64,
    /// The same for all that this start prints, whether or not the log is kept.
    pub max_log: u64,
    /// See [`HostEvent::Disk`].
    pub is_full: bool,
    /// [`WINDOW`].
    pub window: u64,
    /// The number for the next [`Call::Create`].
    pub next_file: u64,
    /// All files and directories that have a name, from [`ROOT`] on.
    pub files: Vec<StoredFile>,
    /// The names of the scenario's `host_faults`, from revision 2 on.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "leaked_names")]
    pub faults: Vec<&'static str>,
    /// See [`HostEvent::WallClock`].
    #[serde(skip_serializing_if = "is_zero")]
    pub wall_offset: i64,
    /// With the host fault `time_wait`: the ports that closed connections of earlier processes still hold.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lingering: Vec<LingeringPort>,
    /// The hosts of all nodes, also of those that are no members.
    #[serde(skip)]
    pub nodes: Vec<HostId>,
    /// The members as the operator knows them, with a node that is joining. Empty unless the server changes its members.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub members: Vec<HostId>,
    /// Whether the operator has added this node, so that it is no founder.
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

/// A start whose fields are all empty or zero. Other crates cannot construct one.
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

/// A process reads only one start.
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
    /// The microseconds until it is free.
    pub left: u64,
}

#[doc(hidden)]
#[easy_ext::ext(LingeringPortExt)]
pub impl LingeringPort {
    fn new(port: u16, left: u64) -> Self {
        LingeringPort { port, left }
    }
}

/// A file, a directory or a symbolic link.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct StoredFile {
    /// Its number.
    pub file: u64,
    /// Its kind.
    pub kind: FileKind,
    /// Its permissions.
    pub mode: u32,
    /// Its length in bytes.
    #[serde(default)]
    pub size: u64,
    /// Its bytes, ascending. All others are zeros.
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
#[easy_ext::ext(StoredFileExt)]
pub impl StoredFile {
    fn empty(file: u64, kind: FileKind, mode: u32) -> StoredFile {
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
    /// The position of the first one.
    pub offset: u64,
    /// The bytes.
    #[serde(with = "base64_text")]
    pub data: Vec<u8>,
}

#[doc(hidden)]
#[easy_ext::ext(ExtentExt)]
pub impl Extent {
    fn new(offset: u64, data: Vec<u8>) -> Self {
        Extent { offset, data }
    }
}

/// What a name stands for.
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

/// What a program does on its host. A call that names a stream which has failed does nothing.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[non_exhaustive]
pub enum Call {
    /// Without a listener, a connection is refused.
    Listen { port: u16 },
    /// Connections that were accepted stay open.
    StopListening { port: u16 },
    /// Opens a stream to another host, under a new, odd number.
    Connect { stream: u64, to: HostId, port: u16, from_port: u16 },
    /// The program must wait while it has sent [`WINDOW`] bytes more than [`HostEvent::Writable`] has reported.
    Send {
        stream: u64,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// The program has read so many more bytes. It reports them when they reach a quarter of [`WINDOW`].
    Consume { stream: u64, bytes: u64 },
    /// The program sends no more, but still reads.
    Shutdown { stream: u64 },
    /// The same, and data that arrives later resets the connection. No further event names the stream.
    Close { stream: u64 },
    /// As `Close`, but the peer sees a reset.
    Reset { stream: u64 },
    /// The idle time before a probe, and how long data may stay undelivered. In microseconds; 0 for Linux's defaults.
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
    /// Numbers count up from [`HostStart::next_file`].
    Create {
        directory: u64,
        name: String,
        file: u64,
        #[serde(default)]
        kind: FileKind,
        mode: u32,
    },
    /// Gives a file a further name.
    Link { directory: u64, name: String, file: u64 },
    /// It replaces what has the new name.
    Rename { directory: u64, name: String, to_directory: u64, to_name: String },
    /// Removes a name.
    Remove { directory: u64, name: String },
    /// The file grows if the data ends beyond it.
    Write {
        file: u64,
        offset: u64,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// The next [`Call::Write`] has only a part of a call of the program for `length` bytes. It changes only the trace.
    PartOfWrite { length: u64 },
    /// Cuts a file, or appends zeros.
    Resize { file: u64, size: u64 },
    /// Changes the permissions.
    SetMode { file: u64, mode: u32 },
    /// Begins a sync of a file or a directory; of everything for the file 0. [`HostEvent::Synced`] ends it.
    Sync { file: u64, id: u64 },
    /// All so far is durable at once, as if an administrator had put it there.
    Install,
    /// A line of the program's own log.
    #[serde(skip)]
    Print { line: String },
    /// A hash of what the program has done within its host. It goes into the run's fingerprint, and has no other effect.
    #[serde(skip)]
    Fingerprint { hash: u64 },
    /// The process ends. Without a signal, a fault of its disk or a supervisor, that violates `no_panic`, with `text` as the cause.
    #[serde(skip)]
    Exit { text: String },
    /// The program needs something that cannot be simulated. The run ends undecided.
    #[serde(skip)]
    Unsupported { text: String },
    /// The SDK has made a mistake of its own. No call of the step counts, and the run ends like a panic of the simulator.
    #[serde(skip)]
    InternalError { text: String },
    /// As `Exit`, but the program has not chosen to end, so that a supervisor is no excuse. Nothing is one if `text` is
    /// the message of a crash, such as an index out of range.
    #[serde(skip)]
    Panic { text: String },
    /// As `Sync`, for `fdatasync`, `msync` and a write with `O_DSYNC`. The `length` 0 means up to the end of the file.
    SyncData {
        file: u64,
        id: u64,
        #[serde(default)]
        offset: u64,
        #[serde(default)]
        length: u64,
    },
    /// With the host fault `refused_datagram`: a datagram from `port` of the host `to` has found no socket at `from_port`.
    RefuseDatagram { to: HostId, port: u16, from_port: u16 },
    /// With the host fault `keep_alive_probes`: the microseconds between two probes, and how many may stay unanswered.
    SetProbes { stream: u64, interval: u64, count: u32 },
    /// The program has reached an assertion. Unless that `holds`, the run violates the custom property of this name.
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
    /// The command of a [`HostEvent::AfterFaults`] has succeeded for this node.
    AfterFaultsDone { node: HostId },
    /// The `command` of a [`HostEvent::Operate`] has ended, and is `done` if it has succeeded. A sweep warns of one that never is.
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
}

/// What happens to a program on its host.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
#[non_exhaustive]
pub enum HostEvent {
    /// Another host has connected. The number of the stream is even.
    Accepted { stream: u64, port: u16, from: HostId, from_port: u16 },
    /// A [`Call::Connect`] has succeeded.
    Connected { stream: u64 },
    /// The next bytes of a stream.
    Received {
        stream: u64,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// The peer sends no more.
    Ended { stream: u64 },
    /// The stream is gone.
    Failed { stream: u64, error: StreamError },
    /// The peer has consumed so many more bytes.
    Writable { stream: u64, bytes: u64 },
    /// It comes whether or not the program has bound the port.
    Datagram {
        port: u16,
        from: HostId,
        from_port: u16,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    /// A [`Call::Sync`] has ended. If it has failed, its writes can still be read, but never become durable.
    Synced {
        id: u64,
        #[serde(default)]
        failed: bool,
    },
    /// While the disk is full, the program must fail each call that needs more space.
    Disk { is_full: bool },
    /// The signal SIGTERM.
    Terminate,
    /// Only at [`HostId::OPERATOR`]: carry out this command at the node `to`.
    Operate { command: String, to: HostId },
    /// The wall clock is so many microseconds ahead of the monotonic one, from the beginning of this step on.
    WallClock { offset: i64 },
    /// A datagram from `port` has found no socket. Only a socket that is connected to that address gets an error.
    DatagramRefused { port: u16, to: HostId, to_port: u16 },
    /// No overdue timer may fire in this step, which is the first after a pause.
    LateTimers,
    /// The shared start of the run has ended, and the host's random numbers come from this seed. Only for a process that
    /// declares `copies`.
    Reseed { seed: u64 },
    /// Only at [`HostId::OPERATOR`]: ask the member `to` for a step of `node`. `members` are all others. The step is repeated until
    /// [`Call::MembersChanged`] says that it is done.
    ChangeMembers { id: u64, step: MemberStep, node: HostId, to: HostId, members: Vec<HostId> },
    /// Only at [`HostId::OPERATOR`], of a process that declares `after_faults`: the faults have ended, so do what the node `to` needs.
    /// Try until it succeeds, and then call [`Call::AfterFaultsDone`].
    AfterFaults { to: HostId },
    /// From revision 4 on, after a pause: these streams have events that have arrived, and come in the next steps. It replaces
    /// the last such list.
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
    /// A call of another node about a [shared volume](shared_volumes). It comes before any further step.
    #[doc(hidden)]
    Volume { node: u64, call: Box<Call> },
}

/// A part of a change of the members. Each must be safe to repeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MemberStep {
    /// Announces a node, which then starts with a blank disk.
    Add,
    /// Makes it a full member.
    Promote,
    /// Removes a node, which is then killed.
    Remove,
}

#[doc(hidden)]
#[easy_ext::ext(MemberStepExt)]
pub impl MemberStep {
    fn name(self) -> &'static str {
        match self {
            MemberStep::Add => "add",
            MemberStep::Promote => "promote",
            MemberStep::Remove => "remove",
        }
    }
}

/// Why a stream is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum StreamError {
    /// Nothing listens at the port.
    Refused,
    /// The peer has reset it, or does not know it.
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
