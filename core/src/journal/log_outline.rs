//! What the writer remembers of the log instead of its entries: which entry belongs to which term, and which segments
//! hold entries that are still needed.

use crate::log::Log;
use crate::message::Entry;
use crate::types::{EntryId, LogIndex, Term};
use alloc::collections::VecDeque;
use alloc::vec::Vec;

/// The identities of the entries of a [`Log`], without the entries.
///
/// - `terms` begins with the base, and then has the first entry of each later term: both fields ascend.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct LogOutline {
    terms: Vec<EntryId>,
    last: LogIndex,
}

impl LogOutline {
    pub(super) fn of(log: &Log) -> Self {
        let mut outline = Self::after(log.base());
        outline.append(log.entries());
        outline
    }

    fn after(base: EntryId) -> Self {
        Self { terms: [base].into(), last: base.index }
    }

    /// The entry just before the first.
    pub(super) fn base(&self) -> EntryId {
        self.terms[0]
    }

    /// The last entry.
    pub(super) fn last(&self) -> EntryId {
        EntryId { term: self.last_term(), index: self.last }
    }

    /// The entry at `index`, which may be the base. `None` if `index` is outside.
    pub(super) fn get(&self, index: LogIndex) -> Option<EntryId> {
        let terms = self.terms.partition_point(|first| first.index <= index);
        let term = self.terms[..terms].last()?.term;
        (index <= self.last).then_some(EntryId { term, index })
    }

    /// Replaces everything from the first of these entries on by them.
    ///
    /// # Panics
    /// If that would leave a gap.
    pub(super) fn append(&mut self, entries: &[Entry]) {
        let Some(first) = entries.first().map(|entry| entry.id.index) else { return };
        let follows = self.base().index < first && first <= self.last.next();
        assert!(follows, "the log has no gaps, and compacted entries are never replaced");
        let kept = self.terms.partition_point(|id| id.index < first);
        self.terms.truncate(kept);
        for entry in entries {
            if self.last_term() < entry.id.term {
                self.terms.push(entry.id);
            }
            self.last = entry.id.index;
        }
    }

    /// As [`Log::continue_from_snapshot`].
    pub(super) fn continue_from_snapshot(&mut self, last: EntryId, compacted: LogIndex) {
        if self.get(last.index) != Some(last) {
            *self = Self::after(last);
        } else if let Some(base) = self.get(compacted) {
            let gone = self.terms.partition_point(|first| first.index <= compacted);
            self.terms.splice(..gone, [base]);
        }
    }

    fn last_term(&self) -> Term {
        self.terms.last().expect("the base is always there").term
    }
}

/// The segments before the one that is being written, ascending. Each has a number, and the last entry of the log that
/// is in it or in an earlier one. These ends ascend, too.
#[derive(Clone, Debug, Default)]
pub(super) struct OlderSegments(VecDeque<(u64, LogIndex)>);

impl OlderSegments {
    pub(super) fn push(&mut self, number: u64, end: LogIndex) {
        self.0.push_back((number, end));
    }

    /// All entries after `end` are replaced by those of later segments.
    pub(super) fn cut(&mut self, end: LogIndex) {
        self.0.iter_mut().rev().take_while(|segment| end < segment.1).for_each(|segment| segment.1 = end);
    }

    /// Removes the first segment if all its entries are gone from the log, whose first one follows `base`.
    pub(super) fn pop_unneeded(&mut self, base: LogIndex) -> Option<u64> {
        self.0.pop_front_if(|segment| segment.1 <= base).map(|segment| segment.0)
    }

    /// The first segment that is needed.
    pub(super) fn oldest(&self) -> Option<u64> {
        self.0.front().map(|segment| segment.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::message::Payload;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn the_outline_has_the_entries_of_the_log(
            steps in prop::collection::vec((any::<bool>(), 0..6u64, 0..6u64, 0..3u64), 0..20),
        ) {
            let mut log = Log::default();
            let mut term = 1;
            let mut outline = LogOutline::of(&log);
            for (is_append, cut, count, newer) in steps {
                term += newer;
                let last = log.last().index.0;
                if is_append {
                    let first = last + 1 - cut.min(log.entries().len() as u64);
                    let entry = |index| Entry { id: EntryId::new(term, index), payload: Payload::Noop };
                    let entries: Vec<_> = (first..first + count).map(entry).collect();
                    outline.append(&entries);
                    if count != 0 {
                        log.truncate(LogIndex(first));
                        entries.into_iter().for_each(|entry| log.push(entry));
                    }
                } else {
                    let covered = LogIndex((last + newer).saturating_sub(cut).max(log.base().index.0));
                    let id = log.term(covered).map_or(EntryId::new(term, covered.0), |term| EntryId { term, index: covered });
                    let compacted = LogIndex(covered.0.saturating_sub(count));
                    log.continue_from_snapshot(id, compacted);
                    outline.continue_from_snapshot(id, compacted);
                }
                prop_assert_eq!(&outline, &LogOutline::of(&log));
                for index in (0..last + 9).map(LogIndex) {
                    prop_assert_eq!(outline.get(index).map(|id| id.term), log.term(index));
                }
            }
        }
    }
}
