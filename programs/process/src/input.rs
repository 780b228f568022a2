//! The lines that a process reads.

use super::shared_fields::{Data, EntryJson, MembershipJson};
use seaworthy_core::config::Config;
use seaworthy_core::membership::Change;
use seaworthy_core::types::{EntryId, Instant, NodeId};
use seaworthy_engine::interface::replica::Boot;
use seaworthy_engine::interface::replica::disk_content::Disk;
use seaworthy_wire::host::HostEvent;
use serde::Serialize;
use serde_json::Value;
use serde_json::value::RawValue;
use std::time::Duration;

pub const HELLO: &str = r#"{"type":"hello","protocol":1}"#;
pub const RESET: &str = r#"{"type":"reset"}"#;
pub(super) const FLUSH: &str = r#"{"type":"flush"}"#;

/// Nanoseconds in the protocol's unit of time.
pub const MICROSECOND: u64 = 1_000;

/// An input for a node.
#[derive(Serialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub(super) enum NodeInput<'a> {
    Start(Box<Start<'a>>),
    Timeout,
    /// `message` is JSON.
    #[serde(skip)]
    Message {
        from: u64,
        message: &'a str,
    },
    Propose {
        data: Data,
    },
    Request {
        token: u64,
        client: u64,
        sequence: u64,
        command: &'a RawValue,
        /// For a server: the node that the client asks.
        #[serde(skip_serializing_if = "Option::is_none")]
        to: Option<u64>,
    },
    Events {
        events: &'a [HostEvent],
    },
    Campaign,
    Persisted {
        count: u64,
    },
    Read {
        id: Data,
    },
    Snapshot {
        index: u64,
        term: u64,
        data: Data,
        compacted: u64,
        membership: MembershipJson,
    },
    Transfer {
        to: u64,
    },
    StepDown,
    ChangeMembership {
        changes: Vec<ChangeJson>,
    },
}

impl NodeInput<'_> {
    /// Appends its JSON. The frequent inputs do without serde, which would search each key for characters to escape.
    pub(super) fn write(&self, line: &mut Vec<u8>, node: NodeId, now: Instant) {
        append_field(line, r#"{"node":"#, node.get());
        append_field(line, r#","now":"#, now.0 / MICROSECOND);
        match self {
            Self::Message { from, message } => {
                append_field(line, r#","type":"message","from":"#, *from);
                line.extend_from_slice(br#","message":"#);
                line.extend_from_slice(message.as_bytes());
            }
            Self::Timeout => line.extend_from_slice(br#","type":"timeout""#),
            Self::Persisted { count } => append_field(line, r#","type":"persisted","count":"#, *count),
            _ => {
                return continue_object(line, |line| {
                    serde_json::to_writer(line, self).expect("all keys are strings")
                });
            }
        }
        line.push(b'}');
    }
}

/// An input as a JSON object: its text, or a function that appends it, so that it can go into a batch without a copy.
pub trait InputLine {
    fn append_to(&self, buffer: &mut Vec<u8>);

    fn text(&self) -> String {
        let mut line = Vec::with_capacity(256);
        self.append_to(&mut line);
        String::from_utf8(line).expect("JSON is text")
    }
}

impl InputLine for str {
    fn append_to(&self, buffer: &mut Vec<u8>) {
        buffer.extend_from_slice(self.as_bytes());
    }
}

impl<F: Fn(&mut Vec<u8>)> InputLine for F {
    fn append_to(&self, buffer: &mut Vec<u8>) {
        self(buffer);
    }
}

/// Appends an input with the number of its run, as a line.
pub fn append_to_batch(batch: &mut Vec<u8>, run: u64, input: &(impl InputLine + ?Sized)) {
    append_field(batch, r#"{"run":"#, run);
    continue_object(batch, |batch| input.append_to(batch));
    batch.push(b'\n');
}

/// Ends an open object with the fields of the one that `append` writes.
fn continue_object(line: &mut Vec<u8>, append: impl FnOnce(&mut Vec<u8>)) {
    let brace = line.len();
    append(line);
    line[brace] = b',';
}

#[inline]
fn append_field(line: &mut Vec<u8>, key: &str, mut value: u64) {
    line.extend_from_slice(key.as_bytes());
    let start = line.len();
    while 10 <= value {
        line.push(b'0' + (value % 10) as u8);
        value /= 10;
    }
    line.push(b'0' + value as u8);
    line[start..].reverse();
}

#[derive(Serialize)]
pub(super) struct Start<'a> {
    seed: u32,
    bugs: &'a [String],
    settings: Settings,
    membership: MembershipJson,
    term: u64,
    vote: Option<u64>,
    commit: u64,
    snapshot: SnapshotJson,
    base: Position,
    log: Vec<EntryJson>,
    other: &'a Value,
}

impl<'a> Start<'a> {
    pub(super) fn new(boot: &Boot<'a>, disk: &Disk, other: &'a Value) -> Self {
        let (config, hard_state) = (boot.config, disk.hard_state());
        let snapshot = disk.snapshot().expect("a running node has a snapshot");
        Self {
            seed: seed(config),
            bugs: boot.injected,
            settings: Settings::of(config),
            membership: (&snapshot.membership).into(),
            term: hard_state.term.0,
            vote: hard_state.vote.map(NodeId::get),
            commit: hard_state.commit.0,
            snapshot: SnapshotJson { last: snapshot.last.into(), data: Data(snapshot.data.clone()) },
            base: disk.base().into(),
            log: disk
                .entries(disk.base().index.next(), disk.last().index.next())
                .iter()
                .map(Into::into)
                .collect(),
            other,
        }
    }
}

#[derive(Serialize)]
pub(super) struct Settings {
    heartbeat_interval: u64,
    election_timeout_min: u64,
    election_timeout_max: u64,
    max_batch_entries: usize,
    max_inflight_messages: usize,
    max_chunk_bytes: usize,
    pre_vote: bool,
    check_quorum: bool,
}

impl Settings {
    pub(super) fn of(config: &Config) -> Self {
        let micros = |duration: Duration| duration.as_micros().max(1) as u64;
        Self {
            heartbeat_interval: micros(config.heartbeat_interval),
            election_timeout_min: micros(config.election_timeout_min),
            election_timeout_max: micros(config.election_timeout_max)
                .max(micros(config.election_timeout_min) + 1),
            max_batch_entries: config.max_batch_entries,
            max_inflight_messages: config.max_inflight_messages,
            max_chunk_bytes: config.max_chunk_bytes,
            pre_vote: config.pre_vote,
            check_quorum: config.check_quorum,
        }
    }
}

/// The seed of a node. It is hashed, so that all 64 bits count.
pub(super) fn seed(config: &Config) -> u32 {
    xxhash_rust::xxh3::xxh3_64(&config.seed.to_le_bytes()) as u32
}

#[derive(Serialize)]
struct SnapshotJson {
    #[serde(flatten)]
    last: Position,
    data: Data,
}

#[derive(Serialize)]
struct Position {
    index: u64,
    term: u64,
}

impl From<EntryId> for Position {
    fn from(id: EntryId) -> Self {
        Self { index: id.index.0, term: id.term.0 }
    }
}

#[derive(Serialize)]
pub(super) struct ChangeJson {
    node: u64,
    becomes: &'static str,
}

impl From<&Change> for ChangeJson {
    fn from(change: &Change) -> Self {
        let (node, becomes) = match change {
            Change::AddVoter(node) => (node, "voter"),
            Change::AddLearner(node) => (node, "learner"),
            Change::Remove(node) => (node, "removed"),
        };
        Self { node: node.get(), becomes }
    }
}
