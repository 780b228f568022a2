//! A log as a chain of hashes. The hash at an index covers that entry and all entries before it, so two prefixes are
//! equal if one pair of integers is.

use super::per_index::PerIndex;
use crate::base::observation::{EntryFact, LogFacts};
use crate::base::property::{Subject, Subjects};
use seaworthy_core::types::{EntryId, LogIndex, Term};
use std::fmt;

/// One entry of a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Link {
    /// The entry's term.
    pub(crate) term: Term,
    /// A hash of the entry and all entries before it.
    pub(crate) hash: u64,
    /// The running total of the entries' bytes. It may start from any value, so only differences within one chain have
    /// a meaning.
    pub(crate) bytes: u64,
}

impl Link {
    /// The link before the first entry of every log.
    pub(crate) const ROOT: Self = Self { term: Term::ZERO, hash: 0x9e37_79b9_7f4a_7c15, bytes: 0 };

    /// The link of `entry` after this one.
    fn after(self, entry: &EntryFact) -> Self {
        let term = entry.id.term;
        // The constants are the default secret of wyhash.
        let content = fold(self.hash ^ 0xa076_1d64_78bd_642f, entry.payload ^ 0xe703_7ed1_a0b4_28db);
        let hash = fold(content ^ 0x8ebc_6af0_9c88_c6e3, term.0 ^ 0x5899_65cc_7537_4cc3);
        Self { term, hash, bytes: self.bytes + entry.bytes }
    }
}

/// Multiplies and folds both halves together (the mixing step of wyhash): a few cycles, and each bit of either
/// operand changes every bit of the result.
fn fold(a: u64, b: u64) -> u64 {
    let product = u128::from(a) * u128::from(b);
    (product as u64) ^ ((product >> 64) as u64)
}

/// A log as hashes, one per entry.
///
/// The entries before its base are forgotten. They were committed, so every log that starts there had the same ones.
#[derive(Clone, Debug)]
pub(crate) struct HashChain {
    /// This is never empty, because the first link stands for the entry before the log's first.
    links: PerIndex<Link>,
}

/// Entries that do not continue the log that they were appended to, or a truncation that reaches into its snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Gap {
    /// The entry before the first of the log.
    pub(crate) base: EntryId,
    /// The last entry of the log.
    pub(crate) after: EntryId,
    /// The entry that does not continue it. For a truncation, only the index is set, to the first one that it removes.
    pub(crate) next: EntryId,
    pub(crate) is_truncation: bool,
}

impl Subject for Gap {
    fn add_to(&self, subjects: &mut Subjects) {
        let Self { base, after, next, is_truncation } = self;
        if *is_truncation {
            subjects.add(&[base]);
        } else {
            subjects.add(&[next, if base.index < next.index { after } else { base }]);
        }
    }
}

impl fmt::Display for Gap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { base, after, next, is_truncation } = self;
        if *is_truncation {
            let kept = next.index.previous();
            write!(f, "truncated its log after index {kept}, but its snapshot covers the log up to {base}")
        } else if base.index < next.index {
            write!(f, "appended {next} to a log that ends at {after}")
        } else {
            write!(f, "appended {next} to a log that starts after {base}, which is committed")
        }
    }
}

impl HashChain {
    /// The empty log.
    pub(crate) fn new() -> Self {
        Self::after(LogIndex::ZERO, Link::ROOT)
    }

    /// A log without entries that starts after the one at `index`.
    pub(crate) fn after(index: LogIndex, link: Link) -> Self {
        let mut links = PerIndex::new(index);
        links.push(link);
        Self { links }
    }

    /// The index before the first entry.
    pub(crate) fn base(&self) -> LogIndex {
        self.links.base()
    }

    /// The index of the last entry.
    #[inline]
    pub(crate) fn end(&self) -> LogIndex {
        self.links.next().previous()
    }

    /// The number of links kept.
    pub(crate) fn len(&self) -> usize {
        self.links.len()
    }

    /// The last entry; [`EntryId::ZERO`] if there is none.
    #[inline]
    pub(crate) fn last(&self) -> EntryId {
        EntryId { term: self.tip().term, index: self.end() }
    }

    /// The last link.
    #[inline]
    pub(crate) fn tip(&self) -> Link {
        *self.links.last().expect("the base is never truncated")
    }

    /// The link at `index`; `None` behind the end and for forgotten entries.
    #[inline]
    pub(crate) fn get(&self, index: LogIndex) -> Option<Link> {
        self.links.get(index).copied()
    }

    /// The entry at `index`; `None` behind the end and for forgotten entries.
    pub(crate) fn id(&self, index: LogIndex) -> Option<EntryId> {
        self.get(index).map(|link| EntryId { term: link.term, index })
    }

    /// The bytes of the entries after `base` up to `end`; `None` if either is behind the end or forgotten.
    #[inline]
    pub(crate) fn bytes(&self, base: LogIndex, end: LogIndex) -> Option<u64> {
        self.get(end)?.bytes.checked_sub(self.get(base)?.bytes)
    }

    /// Whether the log up to `index` has this hash. Always true for a forgotten index: those entries were committed, so
    /// every log held the same.
    #[inline]
    pub(crate) fn holds(&self, index: LogIndex, hash: u64) -> bool {
        self.get(index).map_or(index < self.base(), |link| link.hash == hash)
    }

    /// Like [`HashChain::replace`], but never replaces entries that `snapshot` covers. Without entries it only
    /// truncates, which changes nothing behind the end.
    ///
    /// # Errors
    /// The first entry that does not continue the log.
    pub(crate) fn append(&mut self, log: &LogFacts, snapshot: Option<EntryId>) -> Result<(), Gap> {
        let next = match log.entries.first() {
            Some(entry) => entry.id,
            None => EntryId { index: log.first_index(), ..log.base },
        };
        let is_truncation = log.entries.is_empty();
        if let Some(base) = snapshot
            && next.index <= base.index
        {
            return Err(Gap { base, after: self.last(), next, is_truncation });
        }
        if !is_truncation {
            return self.replace(&log.entries);
        }
        if next.index <= self.base() {
            return Err(Gap { is_truncation, ..self.gap(next) });
        }
        if next.index <= self.end() {
            self.links.truncate(next.index);
        }
        Ok(())
    }

    /// Truncates the log before `entries[0]` and appends `entries`.
    ///
    /// # Errors
    /// The first entry that does not continue the log. The entries before it were appended.
    pub(crate) fn replace(&mut self, entries: &[EntryFact]) -> Result<(), Gap> {
        assert!(!entries.is_empty(), "an append brings at least one entry");
        let first = entries[0].id;
        if first.index <= self.base() || self.links.next() < first.index {
            return Err(self.gap(first));
        }
        self.links.truncate(first.index);
        let mut tip = self.tip();
        for entry in entries {
            if entry.id.index != self.links.next() {
                return Err(self.gap(entry.id));
            }
            tip = tip.after(entry);
            self.links.push(tip);
        }
        Ok(())
    }

    /// Appends the entries of another log after the end of this one, up to `end`.
    pub(crate) fn extend_from(&mut self, other: &Self, end: LogIndex) {
        self.links.extend_from(&other.links, end);
    }

    /// Becomes equal to `other`, reusing its own allocation.
    pub(crate) fn copy_from(&mut self, other: &Self) {
        self.links.copy_from(&other.links);
    }

    /// Forgets the links before `index`, unless none would be left.
    pub(crate) fn forget_before(&mut self, index: LogIndex) {
        if index <= self.end() {
            self.links.forget_before(index);
        }
    }

    fn gap(&self, next: EntryId) -> Gap {
        let base = self.id(self.base()).expect("the base is never truncated");
        Gap { base, after: self.last(), next, is_truncation: false }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(term: u64, index: u64, payload: u64) -> EntryFact {
        EntryFact { id: EntryId::new(term, index), payload, bytes: 10 }
    }

    #[test]
    fn a_hash_covers_the_whole_prefix() {
        let mut one = HashChain::new();
        let mut other = HashChain::new();
        one.replace(&[entry(1, 1, 7), entry(1, 2, 8)]).unwrap();
        other.replace(&[entry(1, 1, 9), entry(1, 2, 8)]).unwrap();
        assert_ne!(one.tip(), other.tip(), "equal entries after unequal ones");
        other.replace(&[entry(1, 1, 7), entry(1, 2, 8)]).unwrap();
        assert_eq!(one.tip(), other.tip());
        other.replace(&[entry(2, 2, 8)]).unwrap();
        assert_ne!(one.tip(), other.tip(), "the term is part of an entry");
    }

    #[test]
    fn entries_that_leave_a_gap_are_refused() {
        let mut chain = HashChain::new();
        chain.replace(&[entry(1, 1, 0)]).unwrap();
        let gap = chain.replace(&[entry(1, 3, 0)]).unwrap_err();
        assert_eq!(gap.to_string(), "appended 3@1 to a log that ends at 1@1");
        assert!(chain.replace(&[entry(1, 2, 0), entry(1, 4, 0)]).is_err());
        assert!(chain.replace(&[entry(0, 0, 0)]).is_err(), "nothing comes before index 1");
    }

    #[test]
    fn a_log_compares_equal_after_it_has_forgotten_its_beginning() {
        let mut whole = HashChain::new();
        let entries: Vec<_> = (1..=9).map(|index| entry(1, index, index)).collect();
        whole.replace(&entries).unwrap();
        let mut rest = whole.clone();
        rest.forget_before(LogIndex(4));
        assert_eq!((rest.base(), rest.len(), rest.tip()), (LogIndex(4), 6, whole.tip()));
        for index in (0..=9).map(LogIndex) {
            assert!(rest.holds(index, whole.get(index).unwrap().hash), "{index}");
        }
        assert!(!rest.holds(LogIndex(4), 0) && !rest.holds(LogIndex(10), 0));
        rest.forget_before(LogIndex(10));
        assert_eq!(rest.base(), LogIndex(4), "the end stays");
        let gap = rest.replace(&[entry(2, 4, 0)]).unwrap_err();
        assert_eq!(gap.to_string(), "appended 4@2 to a log that starts after 4@1, which is committed");
        rest.replace(&entries[4..]).unwrap();
        assert_eq!(rest.tip(), whole.tip());
    }
}
