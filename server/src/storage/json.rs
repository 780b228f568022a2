//! A storage for learning and debugging, which keeps the whole state in one readable JSON file.

use super::directory::Directory;
use super::{Storage, StorageError, check_format, create_empty};
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{HardState, Record};
use seaworthy_core::journal::Identity;
use seaworthy_core::kv::Command;
use seaworthy_core::kv::state_machine::{Operation, Request};
use seaworthy_core::log::Log;
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{Entry, Payload};
use seaworthy_core::snapshot::Snapshot;
use seaworthy_core::types::{Bytes, EntryId, NodeId, SessionId, Term};
use serde::{Deserialize, Serialize};
use std::num::NonZeroU64;
use std::path::Path;

const STATE: &str = "state.json";
/// An empty file that says that the directory belongs to a server, so that the loss of the state is noticed.
const CREATED: &str = "state.json.created";
/// The version of the file format. Since version 2, a request to open a session may have an origin.
const FORMAT: u32 = 2;

/// The state of a server in `state.json`, with the commands of its log as text.
///
/// Each batch writes a new file and replaces the old one atomically, so that the cost grows with the log. The file has
/// no checksums. Use it for learning and debugging, and [`FileStorage`](super::FileStorage) for everything else.
#[derive(Debug)]
pub struct JsonStorage {
    directory: Directory,
    identity: Identity,
    state: DurableState,
}

impl JsonStorage {
    /// Creates the data directory of a new server, which starts from `state`.
    ///
    /// # Errors
    /// The directory already belongs to a server, or it cannot be created or written to.
    pub fn create(path: &Path, identity: Identity, state: DurableState) -> Result<(), StorageError> {
        let directory = create_empty(path)?;
        let files = Self { directory, identity, state };
        files.write()?;
        files.mark_as_created()
    }

    /// Opens the data directory of an existing server.
    ///
    /// # Errors
    /// The directory does not exist, is in use by another process, or can be written by other users.
    pub fn open(path: &Path, identity: Identity) -> Result<Self, StorageError> {
        Ok(Self { directory: Directory::open(path)?, identity, state: DurableState::default() })
    }

    fn mark_as_created(&self) -> Result<(), StorageError> {
        self.directory.create_file(CREATED)?;
        self.directory.sync()
    }

    fn write(&self) -> Result<(), StorageError> {
        self.directory.replace_file(STATE, State::of(self.identity, &self.state).text().as_bytes())
    }

    fn read(&self, text: &str) -> Result<DurableState, String> {
        // Check the version first: the other fields of a later version may differ.
        let versioned: Versioned = serde_json::from_str(text).map_err(|error| error.to_string())?;
        if !(1..=FORMAT).contains(&versioned.format) {
            return Err(format!(
                "the file has format {}, and this version of Seaworthy reads formats up to {FORMAT}",
                versioned.format
            ));
        }
        let state: State = serde_json::from_str(text).map_err(|error| error.to_string())?;
        let cluster = const_hex::encode(self.identity.cluster.to_be_bytes());
        let node = self.identity.node;
        if state.cluster != cluster {
            return Err(format!("belongs to cluster {}, not to {cluster}", state.cluster));
        }
        if state.node != node {
            return Err(format!("belongs to {}, not to {node}", state.node));
        }
        let durable = state.durable()?;
        durable.validate().map_err(|error| error.to_string())?;
        Ok(durable)
    }
}

impl Storage for JsonStorage {
    fn recover(&mut self) -> Result<DurableState, StorageError> {
        check_format(&self.directory, is_state)?;
        let file = self.directory.read(|name| name == STATE)?.pop();
        let bytes = file
            .map(|(_, bytes)| bytes)
            .ok_or("the file is missing, with all data of this server".to_owned());
        let text = bytes.and_then(|bytes| String::from_utf8(bytes).map_err(|error| error.to_string()));
        let durable = text.and_then(|text| self.read(&text));
        self.state = durable
            .map_err(|reason| StorageError::Unreadable { path: self.directory.join(STATE), reason })?;
        self.mark_as_created()?;
        Ok(self.state.clone())
    }

    fn persist(&mut self, batch: Vec<Record>) -> Result<(), StorageError> {
        batch.into_iter().for_each(|record| self.state.persist(record));
        self.write()
    }
}

/// Whether a file of this name holds the state of a server.
pub(super) fn is_state(name: &str) -> bool {
    name == STATE || name == CREATED
}

/// The field that all versions of the format have.
#[derive(Deserialize)]
struct Versioned {
    format: u32,
}

/// The content of `state.json`.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct State {
    format: u32,
    cluster: String,
    node: NodeId,
    term: Term,
    vote: Option<NodeId>,
    snapshot: Option<SnapshotText>,
    /// The last entry before the log.
    after: EntryId,
    log: Vec<EntryText>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct SnapshotText {
    last: EntryId,
    membership: Membership,
    data: String,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct EntryText {
    id: EntryId,
    holds: PayloadText,
}

/// The payload of an entry, as readable as possible. Each payload has exactly one form, and is restored byte for byte.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
enum PayloadText {
    Noop,
    Membership(Membership),
    /// A request to open a session.
    Register {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        origin: Option<NonZeroU64>,
        sequence: u64,
    },
    /// A request to run a command.
    Command {
        session: SessionId,
        sequence: u64,
        line: String,
    },
    /// Any other data, in hexadecimal.
    Bytes(String),
}

impl State {
    fn of(identity: Identity, durable: &DurableState) -> Self {
        let snapshot = durable.snapshot.as_ref().map(|snapshot| SnapshotText {
            last: snapshot.last,
            membership: snapshot.membership.clone(),
            data: const_hex::encode(
                snapshot.data.read().expect("without snapshot files, snapshots are in memory"),
            ),
        });
        let entry = |entry: &Entry| EntryText { id: entry.id, holds: PayloadText::of(&entry.payload) };
        Self {
            format: FORMAT,
            cluster: const_hex::encode(identity.cluster.to_be_bytes()),
            node: identity.node,
            term: durable.hard_state.term,
            vote: durable.hard_state.vote,
            snapshot,
            after: durable.log.base(),
            log: durable.log.entries().iter().map(entry).collect(),
        }
    }

    fn text(&self) -> String {
        let mut text = serde_json::to_string_pretty(self).expect("the state has only strings and numbers");
        text.push('\n');
        text
    }

    fn durable(self) -> Result<DurableState, String> {
        let snapshot = self.snapshot.map(|snapshot| {
            let data = unhex(&snapshot.data)?.into();
            Ok::<_, String>(Snapshot { last: snapshot.last, membership: snapshot.membership, data })
        });
        let mut log = Log::after(self.after);
        for EntryText { id, holds } in self.log {
            let last = log.last();
            if last.index.next() != id.index || id.term < last.term {
                return Err(format!("the entry {id} does not follow {last}"));
            }
            log.push(Entry { id, payload: holds.payload()? });
        }
        let hard_state = HardState { term: self.term, vote: self.vote };
        Ok(DurableState { hard_state, snapshot: snapshot.transpose()?, log })
    }
}

impl PayloadText {
    fn of(payload: &Payload) -> Self {
        match payload {
            Payload::Noop => Self::Noop,
            Payload::Membership(membership) => Self::Membership((**membership).clone()),
            Payload::Data(data) => match Request::decode(data) {
                Some(Request { session, sequence, operation: Operation::Register }) => {
                    Self::Register { origin: NonZeroU64::new(session.0), sequence }
                }
                Some(Request { session, sequence, operation: Operation::Command(command) })
                    if Command::parse(&command.to_string()).as_ref() == Ok(&command) =>
                {
                    Self::Command { session, sequence, line: command.to_string() }
                }
                _ => Self::Bytes(const_hex::encode(&data[..])),
            },
        }
    }

    fn payload(self) -> Result<Payload, String> {
        let request = match self {
            Self::Noop => return Ok(Payload::Noop),
            Self::Membership(membership) => {
                membership.validate().map_err(|error| error.to_string())?;
                return Ok(Payload::Membership(Box::new(membership)));
            }
            Self::Bytes(text) => return Ok(Payload::Data(unhex(&text)?)),
            Self::Register { origin, sequence } => {
                let session = SessionId(origin.map_or(0, NonZeroU64::get));
                Request { session, sequence, operation: Operation::Register }
            }
            Self::Command { session, sequence, line } => {
                let command = Command::parse(&line).map_err(|error| format!("{line}: {error}"))?;
                Request { session, sequence, operation: Operation::Command(command) }
            }
        };
        Ok(Payload::Data(request.encode()))
    }
}

fn unhex(text: &str) -> Result<Bytes, String> {
    let bytes = const_hex::decode(text).ok();
    bytes.map(Bytes::from).ok_or_else(|| "binary data must consist of pairs of hexadecimal digits".to_owned())
}
