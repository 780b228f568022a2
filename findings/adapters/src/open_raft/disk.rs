//! The content of a disk in the library's types, and its description for the checkers.

use super::types::{Entry, LogId, Members, NO_NODE, Snapshot, Vote, entry_id, membership};
use openraft::{EntryPayload, LogIdOptionExt};
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use seaworthy_sim::observation::{EntryFact, HardStateFact, LogFacts, SnapshotFact};
use seaworthy_sim::replica::{InitialState, WriteFacts};
use std::rc::Rc;
use xxhash_rust::xxh3::xxh3_64;

/// The content of a disk. Also used for the writes of a running node, durable or not.
#[derive(Clone, Default)]
pub struct Disk {
    pub(super) vote: Option<Vote>,
    /// Term and vote in the sense of Raft. The library overwrites its vote with the leader that it follows.
    pub(super) hard_state: HardStateFact,
    /// The configuration of entry 0; `None` if the node never had that entry.
    founders: Option<Membership>,
    pub(super) snapshot: Option<Rc<StoredSnapshot>>,
    /// The entry before `entries`; `None` if they begin at index 0.
    pub(super) purged: Option<LogId>,
    pub(super) entries: Vec<Entry>,
}

/// One atomic write.
#[derive(Clone)]
pub enum Record {
    Vote(Vote, HardStateFact),
    /// Entry 0, which the checkers see as a snapshot of the empty log.
    Founders(Entry, Membership),
    /// Later entries. Never empty.
    Append(Vec<Entry>),
    Truncate {
        after: LogIndex,
    },
    /// Stores a snapshot, and removes the entries up to `purged`.
    Snapshot {
        snapshot: Rc<StoredSnapshot>,
        purged: Option<LogId>,
    },
}

/// A snapshot, with what the checkers see of it.
pub struct StoredSnapshot {
    pub(super) content: Snapshot,
    membership: Membership,
    hash: u64,
}

impl Disk {
    /// The disk that `Raft::initialize` leaves, with the scenario's initial log and vote.
    pub(super) fn founding(initial: &InitialState) -> Self {
        let voters = initial.membership.voters.incoming.voters().iter().map(|node| node.get()).collect();
        let members = Members::new_with_defaults(vec![voters], initial.membership.nodes().map(NodeId::get));
        let entry = |term, index, payload| Entry { log_id: LogId::new_term_index(term, index), payload };
        let founding_entry = entry(0, 0, EntryPayload::Membership(members));
        let mut entries = vec![founding_entry];
        for (index, term) in (1..).zip(&initial.log) {
            entries.push(entry(term.0, index, EntryPayload::Blank));
        }
        let hard_state = initial.hard_state;
        let vote = (Term::ZERO < hard_state.term)
            .then(|| Vote::new(hard_state.term.0, hard_state.vote.map_or(NO_NODE, NodeId::get)));
        Self { vote, hard_state, founders: Some(initial.membership.clone()), entries, ..Self::default() }
    }

    pub(super) fn write(&mut self, record: Record) {
        match record {
            Record::Vote(vote, hard_state) => {
                self.vote = Some(vote);
                self.hard_state = hard_state;
            }
            Record::Founders(entry, founders) => {
                self.entries = vec![entry];
                self.founders = Some(founders);
            }
            Record::Append(entries) => {
                assert_eq!(
                    entries[0].log_id.index,
                    self.last().next_index(),
                    "an append leaves a hole in the log"
                );
                self.entries.extend(entries);
            }
            Record::Truncate { after } => self.entries.truncate(self.position(after.0 + 1)),
            Record::Snapshot { snapshot, purged } => {
                let purged_count = purged.map_or(0, |purged| self.position(purged.index + 1));
                self.entries.drain(..purged_count);
                self.purged = purged;
                self.snapshot = Some(snapshot);
            }
        }
    }

    /// The last stored entry, or else the last purged one.
    pub(super) fn last(&self) -> Option<LogId> {
        self.entries.last().map(|entry| entry.log_id).or(self.purged)
    }

    /// The number of stored entries before `index`.
    pub(super) fn position(&self, index: u64) -> usize {
        self.entries.partition_point(|entry| entry.log_id.index < index)
    }

    /// Whether an entry is in the log, or is the one before it.
    pub(super) fn contains(&self, id: LogId) -> bool {
        self.purged == Some(id)
            || self.entries.get(self.position(id.index)).is_some_and(|entry| entry.log_id == id)
    }

    /// The last entry that the snapshot covers.
    pub(super) fn snapshot_end(&self) -> Option<LogId> {
        self.snapshot.as_ref()?.content.meta.last_log_id
    }

    /// The log and the entry before it. A log that a snapshot has replaced counts as empty even before it is purged.
    pub(super) fn valid_log(&self) -> (Option<LogId>, &[Entry]) {
        match self.snapshot_end() {
            Some(end) if !self.contains(end) => (Some(end), &[]),
            _ => (self.purged, &self.entries),
        }
    }

    pub(super) fn describe(&self, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'_>>) {
        let (base, entries) = self.valid_log();
        log.base = entry_id(base);
        describe_entries(entries, log);
        (self.hard_state, self.describe_snapshot())
    }

    pub(super) fn describe_snapshot(&self) -> Option<SnapshotFact<'_>> {
        self.snapshot
            .as_deref()
            .map(StoredSnapshot::describe)
            .or(self.founders.as_ref().map(describe_founders))
    }
}

impl Record {
    pub(super) fn describe(&self, log: &mut LogFacts) -> WriteFacts<'_> {
        match self {
            Self::Vote(_, hard_state) => WriteFacts::HardState(*hard_state),
            Self::Founders(_, founders) => {
                WriteFacts::Snapshot { snapshot: describe_founders(founders), compacted: LogIndex::ZERO }
            }
            Self::Append(entries) => {
                describe_entries(entries, log);
                WriteFacts::Append
            }
            Self::Truncate { after } => WriteFacts::Truncate { after: *after },
            Self::Snapshot { snapshot, purged } => {
                WriteFacts::Snapshot { snapshot: snapshot.describe(), compacted: entry_id(*purged).index }
            }
        }
    }
}

impl StoredSnapshot {
    pub(super) fn new(content: Snapshot) -> Rc<Self> {
        let membership = membership(content.meta.last_membership.membership());
        Rc::new(Self { membership, hash: xxh3_64(&content.snapshot), content })
    }

    fn describe(&self) -> SnapshotFact<'_> {
        SnapshotFact {
            last: entry_id(self.content.meta.last_log_id),
            membership: &self.membership,
            data: self.hash,
        }
    }
}

fn describe_founders(membership: &Membership) -> SnapshotFact<'_> {
    SnapshotFact { last: EntryId::ZERO, membership, data: 0 }
}

/// Skips entry 0, which the checkers see as a snapshot.
fn describe_entries(entries: &[Entry], log: &mut LogFacts) {
    for entry in entries.iter().filter(|entry| 0 < entry.log_id.index) {
        let id = entry_id(entry.log_id);
        let payload = match &entry.payload {
            EntryPayload::Blank => 0,
            EntryPayload::Normal(request) => xxh3_64(&request.0),
            EntryPayload::Membership(members) => {
                log.memberships.push((id, membership(members)));
                xxh3_64(members.to_string().as_bytes())
            }
        };
        log.entries.push(EntryFact { id, payload, bytes: 0 });
    }
}
