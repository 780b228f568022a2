//! The lines of the protocol of servers, as `docs/server-protocol.md` describes them. Times are microseconds.

use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// Any input, without the fields of `start`, `request` and `copy`.
#[derive(Debug, Deserialize)]
pub(crate) struct Input {
    #[serde(rename = "type")]
    pub(crate) kind: InputKind,
    #[serde(default)]
    pub(crate) now: u64,
    #[serde(default)]
    pub(crate) events: Vec<Event>,
    /// The fault points that fire.
    #[serde(default)]
    pub(crate) fires: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum InputKind {
    Hello,
    Start,
    Request,
    Copy,
    #[serde(other)]
    Other,
}

/// The first input of a host.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Start {
    /// The number of the host.
    pub(crate) node: u64,
    pub(crate) now: u64,
    pub(crate) seed: u64,
    pub(crate) bugs: Vec<String>,
    /// The fault points that fire.
    pub(crate) fires: Vec<String>,
    pub(crate) settings: Value,
    pub(crate) nodes: Vec<u64>,
    pub(crate) role: String,
    pub(crate) roles: Value,
    pub(crate) host: HostStart,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct HostStart {
    pub(crate) is_blank: bool,
    pub(crate) keeps_log: bool,
    pub(crate) disk_size: u64,
    pub(crate) max_data: u64,
    pub(crate) max_log: u64,
    pub(crate) is_full: bool,
    pub(crate) window: u64,
    pub(crate) next_file: u64,
    pub(crate) files: Vec<StoredFile>,
    /// The names of the host faults that are on.
    pub(crate) faults: Vec<String>,
    pub(crate) wall_offset: i64,
    pub(crate) lingering: Vec<LingeringPort>,
    pub(crate) members: Vec<u64>,
    /// Whether this node is no founder of the cluster.
    pub(crate) joins: bool,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct StoredFile {
    pub(crate) file: u64,
    pub(crate) kind: FileKind,
    pub(crate) mode: u32,
    pub(crate) size: u64,
    pub(crate) extents: Vec<Extent>,
    pub(crate) entries: BTreeMap<String, u64>,
}

#[derive(Debug, Deserialize)]
pub(crate) struct Extent {
    pub(crate) offset: u64,
    #[serde(with = "base64_text")]
    pub(crate) data: Vec<u8>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FileKind {
    #[default]
    File,
    Directory,
    Symlink,
}

#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct LingeringPort {
    pub(crate) port: u16,
    pub(crate) left: u64,
}

/// An operation for the host of a client.
#[derive(Debug, Deserialize)]
pub(crate) struct Request {
    pub(crate) token: u64,
    pub(crate) client: u64,
    pub(crate) sequence: u64,
    pub(crate) command: Value,
    pub(crate) to: u64,
}

/// The paths of the pipes that a copy of the host gets, and its process group.
#[derive(Debug, Deserialize)]
pub(crate) struct CopyRequest {
    pub(crate) stdin: String,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
    pub(crate) group: u32,
}

/// One step of a join or a removal, for the host of the operator.
#[derive(Debug, Deserialize)]
pub(crate) struct MemberChange {
    pub(crate) id: u64,
    /// `add`, `promote` or `remove`.
    pub(crate) step: String,
    pub(crate) node: u64,
    /// The member to ask.
    pub(crate) to: u64,
    /// Without `node`.
    pub(crate) members: Vec<u64>,
}

#[derive(Debug, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(crate) enum Event {
    Accepted {
        stream: u64,
        port: u16,
        from: u64,
        from_port: u16,
    },
    Connected {
        stream: u64,
    },
    Received {
        stream: u64,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    Ended {
        stream: u64,
    },
    Failed {
        stream: u64,
        error: StreamError,
    },
    Writable {
        stream: u64,
        bytes: u64,
    },
    Datagram {
        port: u16,
        from: u64,
        from_port: u16,
        #[serde(with = "base64_text")]
        data: Vec<u8>,
    },
    DatagramRefused {
        port: u16,
        to: u64,
        to_port: u16,
    },
    Synced {
        id: u64,
        #[serde(default)]
        failed: bool,
    },
    Disk {
        is_full: bool,
    },
    Terminate,
    Operate {
        command: String,
        to: u64,
    },
    ChangeMembers(MemberChange),
    AfterFaults {
        to: u64,
    },
    WallClock {
        offset: i64,
    },
    LateTimers,
    Reseed {
        seed: u64,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum StreamError {
    Refused,
    Reset,
    TimedOut,
}

#[derive(Debug, Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(crate) enum Call<'a> {
    Listen {
        port: u16,
    },
    StopListening {
        port: u16,
    },
    Connect {
        stream: u64,
        to: u64,
        port: u16,
        from_port: u16,
    },
    Send {
        stream: u64,
        #[serde(with = "base64_text")]
        data: &'a [u8],
    },
    Consume {
        stream: u64,
        bytes: u64,
    },
    Shutdown {
        stream: u64,
    },
    Close {
        stream: u64,
    },
    Reset {
        stream: u64,
    },
    SetTimeouts {
        stream: u64,
        keep_alive: u64,
        user_timeout: u64,
    },
    SetProbes {
        stream: u64,
        interval: u64,
        count: u32,
    },
    Datagram {
        to: u64,
        port: u16,
        from_port: u16,
        #[serde(with = "base64_text")]
        data: &'a [u8],
    },
    RefuseDatagram {
        to: u64,
        port: u16,
        from_port: u16,
    },
    Create {
        directory: u64,
        name: &'a str,
        file: u64,
        kind: FileKind,
        mode: u32,
    },
    Link {
        directory: u64,
        name: &'a str,
        file: u64,
    },
    Rename {
        directory: u64,
        name: &'a str,
        to_directory: u64,
        to_name: &'a str,
    },
    Remove {
        directory: u64,
        name: &'a str,
    },
    Write {
        file: u64,
        offset: u64,
        #[serde(with = "base64_text")]
        data: &'a [u8],
    },
    Resize {
        file: u64,
        size: u64,
    },
    SetMode {
        file: u64,
        mode: u32,
    },
    Sync {
        file: u64,
        id: u64,
    },
    SyncData {
        file: u64,
        id: u64,
        offset: u64,
        length: u64,
    },
    Install,
    Assert {
        name: &'a str,
        holds: bool,
        #[serde(skip_serializing_if = "Option::is_none")]
        text: Option<&'a str>,
    },
    MembersChanged {
        id: u64,
        done: bool,
    },
    AfterFaultsDone {
        node: u64,
    },
    Operated {
        command: &'a str,
        done: bool,
    },
}

/// A process of a node that may have failed. The simulator decides that.
#[derive(Debug, Serialize)]
pub(crate) struct Failure {
    pub(crate) kind: FailureKind,
    pub(crate) program: String,
    /// As a shell reports it.
    pub(crate) code: i32,
    /// What has happened, and below it the stack. Empty for a plain exit.
    pub(crate) text: String,
    /// Its last writes to stdout and stderr.
    pub(crate) printed: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FailureKind {
    /// An exit code other than 0.
    Exit,
    /// A signal with which a program ends itself on purpose.
    Abort,
    /// A memory fault, or another instruction that has failed.
    Crash,
}

mod base64_text {
    use base64::Engine;
    use base64::engine::general_purpose::STANDARD;
    use serde::de::Error;
    use serde::{Deserialize, Deserializer, Serializer};

    pub(super) fn serialize<S: Serializer>(data: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(data))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        STANDARD.decode(String::deserialize(deserializer)?).map_err(D::Error::custom)
    }
}
