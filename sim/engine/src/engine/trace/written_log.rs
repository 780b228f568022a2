//! Rebuilds a node's log from its recorded writes, so that an explanation can show the log at any step.

use crate::base::observation::HardStateFact;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex};
use std::fmt;

/// A write to the disk of a node.
#[derive(Clone, Debug)]
pub enum Write {
    HardState(HardStateFact),
    /// The log from `first` on is replaced by `entries`.
    Entries {
        first: LogIndex,
        entries: Vec<EntryId>,
        memberships: Vec<(EntryId, Membership)>,
    },
    /// A snapshot up to this entry.
    Snapshot(EntryId),
}

/// A snapshot and the entries after it.
#[derive(Clone, Debug, Default)]
pub struct WrittenLog {
    /// The last entry that the snapshot replaces.
    pub snapshot: EntryId,
    pub entries: Vec<EntryId>,
}

impl WrittenLog {
    pub fn new(snapshot: EntryId, entries: &[EntryId]) -> Self {
        Self { snapshot, entries: entries.iter().copied().filter(|id| snapshot.index < id.index).collect() }
    }

    pub fn last(&self) -> EntryId {
        self.entries.last().copied().unwrap_or(self.snapshot)
    }

    /// Carries out a write. Returns the entries that it deletes, without those that a snapshot stands for.
    pub fn apply(&mut self, write: &Write) -> Vec<EntryId> {
        match write {
            Write::HardState(_) => Vec::new(),
            Write::Entries { first, entries, .. } => {
                let removed = self.entries.split_off(self.entries.partition_point(|id| id.index < *first));
                self.entries.extend(entries.iter().filter(|id| self.snapshot.index < id.index));
                removed
            }
            Write::Snapshot(last) => {
                let covered = self.entries.partition_point(|id| id.index <= last.index);
                let log_continues_snapshot =
                    self.snapshot == *last || self.entries[..covered].last() == Some(last);
                self.snapshot = *last;
                if !log_continues_snapshot {
                    return std::mem::take(&mut self.entries);
                }
                self.entries.drain(..covered);
                Vec::new()
            }
        }
    }
}

impl fmt::Display for WrittenLog {
    /// Writes, for example, `[snapshot 4@1] 5..7@2 8@4`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.snapshot, self.entries.as_slice()) {
            (EntryId::ZERO, []) => f.write_str("empty"),
            (EntryId::ZERO, entries) => f.write_str(&entries_text(entries)),
            (snapshot, []) => write!(f, "[snapshot {snapshot}]"),
            (snapshot, entries) => write!(f, "[snapshot {snapshot}] {}", entries_text(entries)),
        }
    }
}

/// Formats entries by term, as in `5..7@2 8@4`. If there are many terms, only the first and the last few are shown.
pub fn entries_text(entries: &[EntryId]) -> String {
    const LAST_TERMS: usize = 3;
    let text = |run: &[EntryId]| match run {
        [first, .., last] => format!("{}..{last}", first.index),
        _ => run[0].to_string(),
    };
    let runs = entries.chunk_by(|one, next| one.term == next.term && one.index.next() == next.index);
    let mut runs: Vec<String> = runs.map(text).collect();
    // The `…` must stand for at least two terms after the first.
    if LAST_TERMS + 2 < runs.len() {
        runs.splice(1..runs.len() - LAST_TERMS, ["…".to_owned()]);
    }
    runs.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_write_deletes_the_entries_that_conflict_with_it() {
        let id = |index, term| EntryId::new(term, index);
        let mut log = WrittenLog::new(id(1, 1), &[id(1, 1), id(2, 1), id(3, 2), id(4, 2)]);
        assert_eq!(log.to_string(), "[snapshot 1@1] 2@1 3..4@2");
        let append = Write::Entries { first: LogIndex(4), entries: vec![id(4, 3)], memberships: Vec::new() };
        assert_eq!(log.apply(&append), [id(4, 2)]);
        assert_eq!(log.apply(&Write::Snapshot(id(2, 1))), []);
        assert_eq!(log.to_string(), "[snapshot 2@1] 3@2 4@3");
        assert_eq!(log.apply(&Write::Snapshot(id(3, 4))), [id(3, 2), id(4, 3)]);
        assert_eq!(log.to_string(), "[snapshot 3@4]");
    }
}
