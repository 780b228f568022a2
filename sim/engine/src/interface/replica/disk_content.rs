//! Ready-made disk records and durable state for adapting a Raft library.

use super::{Boot, InitialState, WriteFacts};
use crate::base::observation::{EntryFact, HardStateFact, LogFacts, SnapshotFact};
use seaworthy_core::kv::state_machine::StateMachine;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{Bytes, EntryId, LogIndex, NodeId, Term};
use xxhash_rust::xxh3::xxh3_64;

/// An entry of the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Term and index.
    pub id: EntryId,
    /// A client's request, or a membership change in the library's own encoding. Empty for a no-op entry.
    pub data: Bytes,
    /// The new configuration, if this entry is a membership change.
    pub membership: Option<Box<Membership>>,
}

impl Entry {
    /// An entry with a client's request, or a no-op if `data` is empty.
    pub fn new(id: EntryId, data: &[u8]) -> Self {
        Self { id, data: Bytes::new(data), membership: None }
    }

    /// An entry that changes the configuration to `membership`.
    pub fn configuration(id: EntryId, membership: Membership) -> Self {
        let data = format!("{membership:?}").as_str().into();
        Self { id, data, membership: Some(Box::new(membership)) }
    }
}

/// Term, vote and commit index.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct HardState {
    /// The current term.
    pub term: Term,
    /// The node that this node voted for in the current term, if any.
    pub vote: Option<NodeId>,
    /// The commit index. It can lag behind, because it is only written along with other changes.
    pub commit: LogIndex,
}

/// The state of the application after all entries up to `last`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Snapshot {
    /// The last entry that the snapshot covers.
    pub last: EntryId,
    /// The members of the cluster.
    pub membership: Membership,
    /// The encoded state machine.
    pub data: Bytes,
}

/// A record that is written to disk atomically.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Stores a new term, vote and commit index.
    HardState(HardState),
    /// Appends entries, replacing any existing ones from the first entry's index onwards. The list is never empty.
    Append(Vec<Entry>),
    /// Removes the entries after an index, if there are any.
    Truncate {
        /// The last entry to keep.
        after: LogIndex,
    },
    /// Replaces the log up to `compacted` with a snapshot. If the log doesn't contain the snapshot's last entry, the
    /// whole log is discarded.
    Snapshot {
        /// The new snapshot.
        snapshot: Snapshot,
        /// The last entry that is removed from the log.
        compacted: LogIndex,
    },
}

/// The contents of a node's disk. A running node can also use this type to track everything that it has written,
/// whether or not it is durable yet.
///
/// - The entries follow `base` without gaps.
/// - The snapshot's last entry is either in the log, or is `base`.
/// - A founding member always has a snapshot, which initially covers the empty log. A blank disk has none.
#[derive(Clone, Debug, Default)]
pub struct Disk {
    hard_state: HardState,
    snapshot: Option<Snapshot>,
    base: EntryId,
    entries: Vec<Entry>,
}

impl Disk {
    /// Creates the disk of a founding member.
    pub fn founding(initial: &InitialState) -> Self {
        let HardStateFact { term, vote } = initial.hard_state;
        let entries = (1..).zip(&initial.log).map(|(index, term)| Entry {
            id: EntryId::new(term.0, index),
            data: Bytes::default(),
            membership: None,
        });
        let data = StateMachine::new(initial.limits).encode();
        let snapshot = Snapshot { last: EntryId::ZERO, membership: initial.membership.clone(), data };
        Self {
            hard_state: HardState { term, vote, commit: LogIndex::ZERO },
            snapshot: Some(snapshot),
            base: EntryId::ZERO,
            entries: entries.collect(),
        }
    }

    /// If the disk is blank, gives it the founders' snapshot, so that a node that joins later has a configuration to
    /// apply the log's changes to. Returns the record that makes the same change to the simulated disk.
    pub fn name_founders_if_blank(&mut self, boot: &Boot<'_>) -> Option<Write> {
        if self.snapshot.is_some() {
            return None;
        }
        let membership = boot.founders.clone();
        *self = Self::founding(&InitialState { membership, limits: boot.limits, ..InitialState::default() });
        Some(Write::Snapshot { snapshot: self.snapshot.clone()?, compacted: LogIndex::ZERO })
    }

    /// Applies a record.
    pub fn write(&mut self, write: Write) {
        match write {
            Write::HardState(hard_state) => self.hard_state = hard_state,
            Write::Append(entries) => {
                self.entries.truncate(self.position(entries[0].id.index));
                self.entries.extend(entries);
            }
            Write::Truncate { after } if self.last().index <= after => {}
            Write::Truncate { after } => self.entries.truncate(self.position(after.next())),
            Write::Snapshot { snapshot, compacted } => {
                if self.term(snapshot.last.index) == Some(snapshot.last.term) {
                    let term = self.term(compacted).expect("only existing entries are compacted");
                    self.entries.drain(..self.position(compacted.next()));
                    self.base = EntryId { term, index: compacted };
                } else {
                    self.entries.clear();
                    self.base = snapshot.last;
                }
                self.snapshot = Some(snapshot);
            }
        }
    }

    /// Returns the term, vote and commit index. If the snapshot is newer than the stored commit index, the commit index
    /// is raised to match.
    pub fn hard_state(&self) -> HardState {
        let covered = self.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last.index);
        let commit = self.hard_state.commit.max(covered);
        HardState { commit, ..self.hard_state }
    }

    /// Term, vote and commit index exactly as they were written. Start a library from these if it is meant to cope with a commit
    /// index that lags behind its snapshot.
    pub fn written_hard_state(&self) -> HardState {
        self.hard_state
    }

    /// Returns the snapshot, or `None` if the disk is blank.
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.snapshot.as_ref()
    }

    /// Returns the id of the entry just before the start of the log.
    pub fn base(&self) -> EntryId {
        self.base
    }

    /// The last entry of the log, or its base if it is empty.
    pub fn last(&self) -> EntryId {
        self.entries.last().map_or(self.base, |entry| entry.id)
    }

    /// The number of entries in the log.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether the log has no entries.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Returns the term of an entry or of the base, or `None` if the entry has been compacted or doesn't exist.
    pub fn term(&self, index: LogIndex) -> Option<Term> {
        if index == self.base.index {
            return Some(self.base.term);
        }
        self.entry(index).map(|entry| entry.id.term)
    }

    /// Returns all entries of the log.
    pub fn log(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the entry at `index`, or `None` if it has been compacted or doesn't exist.
    pub fn entry(&self, index: LogIndex) -> Option<&Entry> {
        self.entries.get(self.position(index)).filter(|entry| entry.id.index == index)
    }

    /// Returns the entries in `low..high`, all of which must be in the log.
    pub fn entries(&self, low: LogIndex, high: LogIndex) -> &[Entry] {
        &self.entries[self.position(low)..self.position(high)]
    }

    /// Returns the configuration in effect just before `index`, which must come after the snapshot.
    pub fn membership_before(&self, index: LogIndex) -> Option<&Membership> {
        let before = &self.entries[..self.position(index)];
        let changed = before.iter().rev().find_map(|entry| entry.membership.as_deref());
        changed.or(self.snapshot.as_ref().map(|snapshot| &snapshot.membership))
    }

    /// Returns the index of the last configuration change in the log, or 0 if there is none.
    pub fn last_configuration(&self) -> LogIndex {
        self.entries
            .iter()
            .rfind(|entry| entry.membership.is_some())
            .map_or(LogIndex::ZERO, |entry| entry.id.index)
    }

    fn position(&self, index: LogIndex) -> usize {
        usize::try_from(index.0.saturating_sub(self.base.index.0 + 1)).expect("a log fits into memory")
    }

    /// Describes the content for the checkers.
    pub fn describe<'a>(&'a self, log: &mut LogFacts) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        log.base = self.base;
        describe_entries(&self.entries, log);
        (hard_state_fact(self.hard_state), self.snapshot.as_ref().map(snapshot_fact))
    }
}

impl Write {
    /// Describes the record for the checkers.
    pub fn describe<'a>(&'a self, log: &mut LogFacts) -> WriteFacts<'a> {
        match self {
            Self::HardState(hard_state) => WriteFacts::HardState(hard_state_fact(*hard_state)),
            Self::Append(entries) => {
                describe_entries(entries, log);
                WriteFacts::Append
            }
            Self::Truncate { after } => WriteFacts::Truncate { after: *after },
            Self::Snapshot { snapshot, compacted } => {
                WriteFacts::Snapshot { snapshot: snapshot_fact(snapshot), compacted: *compacted }
            }
        }
    }
}

/// Describes entries. `payload` is a hash, 0 for no-op entries. `bytes` is 0, so that limits in bytes
/// are not checked.
fn describe_entries(entries: &[Entry], log: &mut LogFacts) {
    for entry in entries {
        let payload = if entry.data.is_empty() { 0 } else { xxh3_64(&entry.data) };
        log.entries.push(EntryFact { id: entry.id, payload, bytes: 0 });
        if let Some(membership) = entry.membership.as_deref() {
            log.memberships.push((entry.id, membership.clone()));
        }
    }
}

fn hard_state_fact(hard_state: HardState) -> HardStateFact {
    HardStateFact { term: hard_state.term, vote: hard_state.vote }
}

fn snapshot_fact(snapshot: &Snapshot) -> SnapshotFact<'_> {
    SnapshotFact { last: snapshot.last, membership: &snapshot.membership, data: xxh3_64(&snapshot.data) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_does_not_raise_the_written_commit_index() {
        let snapshot =
            Snapshot { last: EntryId::new(1, 5), membership: Membership::default(), data: Bytes::default() };
        let mut disk = Disk::default();
        disk.write(Write::Snapshot { snapshot, compacted: LogIndex(5) });
        assert_eq!(
            [disk.hard_state().commit, disk.written_hard_state().commit],
            [LogIndex(5), LogIndex::ZERO]
        );
    }
}
