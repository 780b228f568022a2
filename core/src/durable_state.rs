//! A node's durable state, which is the result of applying all its writes in order. A node needs nothing else to
//! restart.

use crate::effect::{HardState, Record};
use crate::log::Log;
use crate::membership::{Membership, MembershipError};
use crate::snapshot::Snapshot;
use crate::types::{Bytes, EntryId, Term};
use core::fmt;

/// The durable state of one node (Raft Figure 2, persistent state).
#[derive(Clone, Debug, PartialEq, Eq, Default)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct DurableState {
    /// Term and vote.
    pub hard_state: HardState,
    /// The latest snapshot. A disk without one is *blank*, which means that its node either never belonged to a cluster
    /// or lost its state. The disk alone can't tell you which.
    pub snapshot: Option<Snapshot>,
    /// The log, which continues the snapshot.
    pub log: Log,
}

impl DurableState {
    /// Creates a founding member's initial disk. It holds a snapshot of the empty log, with the initial members and the
    /// state machine's initial state, `data`. All founding members must start with the same snapshot.
    pub fn founding(membership: Membership, data: Bytes) -> Self {
        let snapshot = Snapshot { last: EntryId::ZERO, membership, data: data.into() };
        Self { snapshot: Some(snapshot), ..Self::default() }
    }

    /// Applies one record of the write queue.
    ///
    /// # Panics
    /// If an append would leave a gap in the log, which only a reordered queue can cause.
    pub fn persist(&mut self, record: Record) {
        match record {
            Record::HardState(hard_state) => self.hard_state = hard_state,
            Record::Append(entries) => {
                self.log.truncate(entries.first().expect("an append is never empty").id.index);
                entries.into_iter().for_each(|entry| self.log.push(entry));
            }
            Record::Snapshot { snapshot, compacted } => {
                self.log.continue_from_snapshot(snapshot.last, compacted);
                self.snapshot = Some(*snapshot);
            }
        }
    }

    /// Checks that a node could have written this state.
    ///
    /// # Errors
    /// Returns the first inconsistency.
    pub fn validate(&self) -> Result<(), DurableStateError> {
        let covered = self.snapshot.as_ref().map_or(EntryId::ZERO, |snapshot| snapshot.last);
        if !self.log.contains(covered) {
            return Err(DurableStateError::SnapshotNotInLog { snapshot: covered, log: self.log.base() });
        }
        if self.snapshot.is_none() && !self.log.entries().is_empty() {
            return Err(DurableStateError::Blank { last: self.log.last() });
        }
        if let Some(snapshot) = &self.snapshot {
            snapshot.membership.validate().map_err(DurableStateError::Membership)?;
        }
        let term = self.hard_state.term;
        let last = self.log.last();
        if term < last.term { Err(DurableStateError::Term { term, last }) } else { Ok(()) }
    }
}

/// Why a durable state is refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DurableStateError {
    /// The log does not hold the last entry of the snapshot.
    SnapshotNotInLog {
        /// The snapshot's last entry.
        snapshot: EntryId,
        /// The entry before the log's first.
        log: EntryId,
    },
    /// There are entries but no snapshot before them.
    Blank {
        /// The last entry of the log.
        last: EntryId,
    },
    /// The snapshot's configuration is invalid.
    Membership(MembershipError),
    /// The log holds an entry of a later term than the node's.
    Term {
        /// The durable term.
        term: Term,
        /// The last entry of the log.
        last: EntryId,
    },
}

impl fmt::Display for DurableStateError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::SnapshotNotInLog { snapshot, log } => {
                write!(f, "the snapshot ends with entry {snapshot}, which is not in the log after {log}")
            }
            Self::Blank { last } => {
                write!(f, "the log ends with entry {last}, but there is no snapshot before it")
            }
            Self::Membership(error) => write!(f, "the snapshot's configuration is invalid: {error}"),
            Self::Term { term, last } => {
                write!(f, "the log ends with entry {last}, but the node's term is only {term}")
            }
        }
    }
}

impl core::error::Error for DurableStateError {}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::{Entry, Payload};
    use crate::types::{LogIndex, NodeId};
    use alloc::boxed::Box;
    use alloc::string::ToString;
    use alloc::vec;

    fn entry(term: u64, index: u64) -> Entry {
        Entry { id: EntryId::new(term, index), payload: Payload::Noop }
    }

    fn founding() -> DurableState {
        DurableState::founding(Membership::new([NodeId::new(1)]), Bytes::default())
    }

    fn snapshot(term: u64, index: u64, compacted: u64) -> Record {
        let snapshot = Snapshot { last: EntryId::new(term, index), ..founding().snapshot.expect("founding") };
        Record::Snapshot { snapshot: Box::new(snapshot), compacted: LogIndex(compacted) }
    }

    fn holding(terms: &[u64]) -> DurableState {
        let mut durable = founding();
        durable.hard_state.term = Term(9);
        let entries = terms.iter().zip(1..).map(|(term, index)| entry(*term, index)).collect();
        durable.persist(Record::Append(entries));
        durable
    }

    #[test]
    fn a_snapshot_keeps_the_entries_after_it_if_the_log_holds_its_last() {
        let mut durable = holding(&[1, 1, 2, 2]);
        durable.persist(snapshot(1, 2, 1));
        assert_eq!((durable.log.base(), durable.log.last()), (EntryId::new(1, 1), EntryId::new(2, 4)));
        assert_eq!(durable.validate(), Ok(()));
    }

    #[test]
    fn a_snapshot_of_another_history_replaces_the_whole_log() {
        let mut durable = holding(&[1, 1, 2, 2]);
        durable.persist(snapshot(3, 3, 1));
        assert_eq!((durable.log.base(), durable.log.last()), (EntryId::new(3, 3), EntryId::new(3, 3)));
        let mut short = holding(&[1]);
        short.persist(snapshot(3, 3, 3));
        assert_eq!(short.log, Log::after(EntryId::new(3, 3)));
    }

    #[test]
    fn an_impossible_state_is_refused_with_a_reason() {
        let why = |durable: DurableState| durable.validate().expect_err("the state is invalid").to_string();
        let mut apart = holding(&[1, 1]);
        apart.persist(snapshot(1, 2, 2));
        apart.snapshot = founding().snapshot;
        assert_eq!(why(apart), "the snapshot ends with entry 0@0, which is not in the log after 2@1");
        let unfounded = DurableState { snapshot: None, ..holding(&[1]) };
        assert_eq!(why(unfounded), "the log ends with entry 1@1, but there is no snapshot before it");
        let mut early = holding(&[1, 2]);
        early.hard_state.term = Term(1);
        assert_eq!(why(early), "the log ends with entry 2@2, but the node's term is only 1");
        assert_eq!(DurableState::default().validate(), Ok(()));
        assert_eq!(DurableState { log: Log::new(vec![]), ..founding() }.validate(), Ok(()));
    }
}
