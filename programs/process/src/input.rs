//! Builds the JSON lines that the simulator sends to a process.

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
    /// Creates the node from its disk. A crash isn't announced: the node receives nothing until the next `start` replaces
    /// it.
    Start(Box<Start<'a>>),
    /// The node's `deadline` has passed. Set a later one, or omit it to cancel the timer.
    Timeout,
    /// Delivers a message's JSON, exactly as the node `from` sent it. Messages can be lost, delayed, reordered and
    /// duplicated. That includes the messages that a node sends to itself, although a partition never blocks those.
    #[serde(skip)]
    Message { from: u64, message: &'a str },
    /// A client's request reaches a Raft's leader. Append it in this output, or drop it for good, unless you declare
    /// `late_proposals`. The simulator applies committed entries and answers the client.
    Propose { data: Data },
    /// Delivers a command to a system other than Raft. Each client runs one operation at a time, and `sequence` numbers them
    /// from 1. A retry has a new `token`, but the same `client` and `sequence`, and an old request can arrive after a newer
    /// one. Only a server's input includes `to`.
    Request {
        token: u64,
        client: u64,
        sequence: u64,
        command: &'a RawValue,
        /// For a server: the node that the client asks.
        #[serde(skip_serializing_if = "Option::is_none")]
        to: Option<u64>,
    },
    /// Tells a server what has happened on its host.
    Events { events: &'a [HostEvent] },
    /// Act as if the election timeout had expired. Scenarios use this to choose which node campaigns, and when. A leader
    /// never receives it.
    Campaign,
    /// The first `count` records that the node has written since its start are now durable.
    Persisted { count: u64 },
    /// Confirm a read without appending an entry (thesis §6.4), by listing it in `reads` now or later. A leader can receive
    /// this before its first commit of the term, unless you declare `no_early_reads`. To refuse the read, never confirm it.
    /// The client then retries after an election timeout, even if the leader changes earlier.
    Read { id: Data },
    /// `data` is the state that results from all applied entries. Write it as a `snapshot` record, now or later, and send it
    /// to any follower that needs it. The follower installs it by writing the same kind of record.
    Snapshot { index: u64, term: u64, data: Data, compacted: u64, membership: MembershipJson },
    /// The operator asks the leader to transfer its leadership.
    Transfer { to: u64 },
    /// The operator asks the leader to step down.
    StepDown,
    /// The operator asks the leader to change the membership. In each change, `becomes` is `"voter"`, `"learner"` or
    /// `"removed"`. The leader may do only part of it, or nothing, because the operator keeps asking until an output shows
    /// the result. Every configuration on the way needs `min_voters` voters.
    ChangeMembership { changes: Vec<ChangeJson> },
}

impl NodeInput<'_> {
    /// Appends the input's JSON to `line`. Frequent inputs bypass serde, which would search each key for characters to
    /// escape.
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

/// An input as a JSON object. It is either text, or a function that appends the text, which lets it enter a batch
/// without a copy.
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

/// Completes an open JSON object with the fields of the object that `append` writes, by replacing that one's opening
/// brace with a comma.
fn continue_object(line: &mut Vec<u8>, append: impl FnOnce(&mut Vec<u8>)) {
    let brace = line.len();
    append(line);
    line[brace] = b',';
}

/// Appends `key`, followed by `value` in decimal.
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
    /// The node's only source of randomness: a number below 2^32 that changes with each start.
    seed: u32,
    /// The deliberate bugs that the scenario enables.
    bugs: &'a [String],
    /// The scenario's settings.
    settings: Settings,
    /// The members as of the snapshot. A node that is added later starts with the founding members.
    membership: MembershipJson,
    /// The term from the last durable `term` record.
    term: u64,
    /// The vote from that record, or `None`.
    vote: Option<u64>,
    /// The commit index from that record, but at least the snapshot's index.
    commit: u64,
    /// The last durable snapshot. Initially, it is a snapshot of the empty log.
    snapshot: SnapshotJson,
    /// The entry just before `log`. Without snapshots, `log` begins at index 1.
    base: Position,
    /// The durable entries.
    log: Vec<EntryJson>,
    /// The `value` of the last durable `other` record.
    other: &'a Value,
}

impl<'a> Start<'a> {
    pub(super) fn new(boot: &Boot<'a>, disk: &Disk, other: &'a Value) -> Self {
        let config = boot.config;
        let hard_state = disk.hard_state();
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
    /// The time between a leader's heartbeats.
    heartbeat_interval: u64,
    /// The shortest election timeout.
    election_timeout_min: u64,
    /// The longest election timeout.
    election_timeout_max: u64,
    /// The most entries in one message. Obey it, because some bugs only appear with small batches (Raft, Figure 8).
    max_batch_entries: usize,
    /// The most unacknowledged appends per follower. You can ignore it.
    max_inflight_messages: usize,
    /// The most snapshot bytes in one message. You can ignore it.
    max_chunk_bytes: usize,
    /// Whether to hold a pre-vote before an election.
    pre_vote: bool,
    /// Whether a leader steps down when it no longer hears from a quorum.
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
