//! Describes the state of a node's machine that the simulator keeps between two starts of its program, from protocol
//! revision 4 on.

use super::shared_volumes::{FileLock, VolumeUse};
use super::{Call, StoredFile};
use seaworthy_shared_types::HostId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;

/// The address of the host with this number: `10.0.0.N` for a node, and `10.0.1.N` for a client.
pub fn address_of(host: u64) -> Ipv4Addr {
    const NODES: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 0);
    const CLIENTS: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 0);
    match host.checked_sub(HostId::OPERATOR.number()) {
        Some(client) => Ipv4Addr::from_bits(CLIENTS.to_bits() + client as u32),
        None => Ipv4Addr::from_bits(NODES.to_bits() + host as u32),
    }
}

/// The address of a host that has not chosen one. If another host has taken its usual address, it moves to 10.1.x.x,
/// 10.2.x.x and so on.
pub fn free_address_of(host: u64, chosen: &[Ipv4Addr]) -> Ipv4Addr {
    let mut addresses = (0..).map(|subnet| Ipv4Addr::from_bits(address_of(host).to_bits() + (subnet << 16)));
    addresses.find(|address| !chosen.contains(address)).expect("there are more subnets than nodes")
}

/// The machine on which the program of a node starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct MachineStart {
    /// A seed that stays the same until the node gets a blank disk.
    pub seed: u64,
    /// A seed that stays the same until the next power loss.
    pub boot_seed: u64,
    /// The `now` of the first start after the last power loss, if there was one.
    pub rebooted_at: Option<u64>,
    /// The id from the last [`MachineChange::ProcessId`] since the machine booted.
    pub last_process_id: Option<i32>,
    /// The files of each file system in memory, as [`MachineChange::InMemory`] has left them.
    pub memory: BTreeMap<String, Vec<StoredFile>>,
    /// The system call after which the step ends with [`MachineChange::MadeAwaitedCall`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub awaited_call: Option<AwaitedCall>,
    /// See [`HostEvent::FailRead`](super::HostEvent::FailRead).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failing_read: Option<u32>,
    /// Every [`MachineChange::Origin`] since the disk was blank, including those of deleted files.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub origins: BTreeMap<String, u64>,
    /// Whether any start has reported [`MachineChange::RanPostStart`] since the disk was blank.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_run_post_start: bool,
    /// The [shared volumes](super::shared_volumes) that the node mounts, by their names.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub volumes: BTreeMap<String, VolumeStart>,
}

/// A shared volume, as a program finds it when it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VolumeStart {
    /// Every file that is reachable from the volume's hidden directory.
    pub files: Vec<StoredFile>,
    /// The number for the next [`Call::Create`].
    pub next_file: u64,
    /// See [`MachineStart::origins`].
    pub origins: BTreeMap<String, u64>,
    /// The other nodes' locks on the volume.
    pub locks: Vec<FileLock>,
    /// See [`VolumeUse::Watch`].
    pub is_watched: bool,
}

/// Identifies one of a server's system calls by its position, counting from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum AwaitedCall {
    /// All calls count.
    Any(u32),
    /// Only calls that use a path or a descriptor on the disk count.
    OnDisk(u32),
}

/// What `stat` shows of a file besides its kind, permissions and size. The simulator only stores it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FileAttributes {
    /// The file's `st_ino`.
    pub inode: u64,
    /// When the file was accessed, modified, changed and created, in nanoseconds since 1970.
    pub times: [i64; 4],
    /// The file's user and group, on a host that has several users.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub owner: Option<[u32; 2]>,
    /// Whether the file's contents still come from its [`MachineChange::Origin`], rather than from the disk.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_bytes_of_origin: bool,
}

/// The content of a [`Call::Machine`]. No fault targets such a change, and the trace has no line for it.
#[allow(missing_docs)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum MachineChange {
    /// A new process or thread received this id.
    ProcessId(i32),
    /// The attributes of a file on the disk, or in the in-memory file system at `mount`. They are sent before the call
    /// that changes them, even if that call creates the file, and are durable at once.
    Attributes {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        mount: Option<String>,
        file: u64,
        attributes: FileAttributes,
    },
    /// A change to the in-memory file system at `mount`, which begins with only a root directory. New files have higher
    /// numbers than the files at the start.
    InMemory { mount: String, call: Box<Call> },
    /// A call that adds something which counts as having always been on the disk, such as a file of an image. It is
    /// durable at once.
    Preexisting(Box<Call>),
    /// This file on the disk replaces a read-only one, such as a file of an image. The simulator only stores the path.
    Origin { file: u64, path: String },
    /// Programs see this file or directory of the disk at this path. Reports use it.
    Mounted { file: u64, path: String },
    /// A notice about this file of a shared volume, or about the whole volume.
    Shared { file: u64, news: VolumeUse },
    /// At the end of this step, the clock of a host with shared volumes is this many microseconds ahead of the
    /// simulator's. A host that receives the step's changes catches up, so that it sees none of them early.
    Ahead(u64),
    /// The program encountered the named host fault, which the host carries out itself.
    MetFault(String),
    /// Another open file received the error of a failed sync.
    SyncErrorReported,
    /// A call in this step found less disk space than it needs.
    MetFullDisk,
    /// See [`MachineStart::awaited_call`].
    MadeAwaitedCall,
    /// A name lookup failed because every node with that name is absent. It counts as a failed connection.
    FailedLookup,
    /// All of the role's `post_start` commands have succeeded.
    RanPostStart,
    /// The node ends with the usual exit code for its stop signal, which is not SIGTERM.
    EndedByStopSignal,
    /// The writes up to the next [`EndOfStores`](Self::EndOfStores) are pages that programs have changed through shared mappings. The
    /// order of those stores is unknown, so no fault may come between the writes.
    StartOfStores,
    /// See [`StartOfStores`](Self::StartOfStores).
    EndOfStores,
    /// The server set a timer or timeout of this many seconds. Among similar lengths, only a longer one is reported
    /// again.
    LongTimer(u64),
    /// A read hit a block that the disk cannot read. If `is_short`, it returned the bytes before `offset`.
    FailedRead { file: u64, offset: u64, is_short: bool },
    /// A program reads this file of a disk for the first time since its node has started.
    FirstRead { file: u64 },
}

impl MachineChange {
    /// The file on a disk or shared volume that the change is about.
    pub fn file(&self) -> Option<u64> {
        match self {
            Self::Attributes { mount: None, file, .. }
            | Self::Origin { file, .. }
            | Self::Shared { file, .. } => Some(*file),
            Self::Preexisting(call) => file_of(call),
            _ => None,
        }
    }
}

/// The file that a call changes or syncs, or the directory in which it changes a name.
pub fn file_of(call: &Call) -> Option<u64> {
    match call {
        Call::Create { directory, .. }
        | Call::Link { directory, .. }
        | Call::Rename { directory, .. }
        | Call::Remove { directory, .. } => Some(*directory),
        Call::Write { file, .. }
        | Call::Resize { file, .. }
        | Call::SetMode { file, .. }
        | Call::Sync { file, .. }
        | Call::SyncData { file, .. } => Some(*file),
        _ => None,
    }
}
