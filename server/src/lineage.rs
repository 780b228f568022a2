//! Tells a cluster from a byte-for-byte copy of it, once both have run on their own.
//!
//! A copy has the same [`Roster`](crate::roster::Roster), and even uses the same terms, so Raft would take its entries for
//! those of the original. Each leader therefore draws a random id for its term, and servers pass on all ids that they know
//! before they send any other message. Two lineages have *forked* if:
//!
//! 1. they have different ids for one term, because a term has only one leader (Raft §5.2); or
//! 2. a leader has committed an entry of its own term in one, and the other knows a later term but not that one. Every later
//!    leader has that entry (Raft §5.4), and received the id before it.

use seaworthy_core::types::Term;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How many terms a server remembers.
const TERMS_MAX: usize = 1_024;

/// The terms of a cluster's leaders, as far as one server or client knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Lineage {
    /// The random id of each term.
    pub(crate) terms: BTreeMap<u64, u64>,
    /// The latest of these terms whose leader is known to have committed an entry of its own, or 0.
    pub(crate) committed: u64,
    /// Up to this term, ids may be missing. They were forgotten, or the entries came from a version that passes on no ids.
    pub(crate) incomplete_until: u64,
}

/// How far a server has come as the leader of a term.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leadership {
    /// The term that the server leads.
    pub term: Term,
    /// Whether it has committed an entry of this term.
    pub has_committed: bool,
}

impl Lineage {
    /// The lineage for data that a version without lineages wrote, up to this term.
    pub(crate) fn unknown_until(term: Term) -> Self {
        Self { incomplete_until: term.0, ..Self::default() }
    }

    /// What a leader adds to its lineage. Merging keeps the id that the term already has.
    pub(crate) fn of_leader(leadership: Leadership, id: u64) -> Self {
        let term = leadership.term.0;
        let committed = if leadership.has_committed { term } else { 0 };
        Self { terms: [(term, id)].into(), committed, incomplete_until: 0 }
    }

    pub(crate) fn latest_term(&self) -> Term {
        Term(self.terms.last_key_value().map_or(0, |(term, _)| *term))
    }

    pub(crate) fn has_forked_from(&self, other: &Self) -> bool {
        let differs = |(term, id): (&u64, &u64)| other.terms.get(term).is_some_and(|theirs| theirs != id);
        self.terms.iter().any(differs) || self.skips(other.committed) || other.skips(self.committed)
    }

    /// Whether this lineage knows a later term, but lacks `term` although it should have its id.
    fn skips(&self, term: u64) -> bool {
        self.incomplete_until < term && term < self.latest_term().0 && !self.terms.contains_key(&term)
    }

    pub(crate) fn merged(&self, other: &Self) -> Self {
        let mut terms = other.terms.clone();
        terms.extend(&self.terms);
        let committed = self.committed.max(other.committed);
        let incomplete_until = self.incomplete_until.max(other.incomplete_until);
        Self { terms, committed, incomplete_until }.latest(TERMS_MAX)
    }

    /// A copy that keeps only the latest `count` terms.
    pub(crate) fn latest(&self, count: usize) -> Self {
        let mut newest_first = self.terms.iter().rev().map(|(term, id)| (*term, *id));
        let terms = newest_first.by_ref().take(count).collect();
        let forgotten = newest_first.next().map_or(0, |(term, _)| term);
        Self { terms, committed: self.committed, incomplete_until: self.incomplete_until.max(forgotten) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn led(lineage: &Lineage, term: u64, id: u64, has_committed: bool) -> Lineage {
        lineage.merged(&Lineage::of_leader(Leadership { term: Term(term), has_committed }, id))
    }

    #[test]
    fn only_lineages_that_one_cluster_cannot_have_count_as_forked() {
        let copied = led(&Lineage::default(), 1, 10, true);
        let original = led(&copied, 2, 20, true);
        let after_older_version = copied.merged(&Lineage::unknown_until(Term(2)));
        for (case, other, has_forked) in [
            ("behind", copied.clone(), false),
            ("ahead", led(&original, 3, 30, true), false),
            ("ahead, and has forgotten the term", led(&original, 3, 30, true).latest(1), false),
            ("got the entries from an older version", led(&after_older_version, 3, 30, true), false),
            ("another leader of the same term", led(&copied, 2, 21, false), true),
            ("a later leader without the committed term", led(&copied, 3, 31, false), true),
        ] {
            assert_eq!(original.has_forked_from(&other), has_forked, "{case}");
            assert_eq!(other.has_forked_from(&original), has_forked, "{case}");
        }
        let deposed_at_once = led(&copied, 2, 20, false);
        assert!(!deposed_at_once.has_forked_from(&led(&copied, 3, 30, true)));
    }

    #[test]
    fn a_term_keeps_its_id_and_only_the_latest_terms_are_kept() {
        let lineage =
            (1..=TERMS_MAX as u64 + 2).fold(Lineage::default(), |all, term| led(&all, term, term, false));
        assert_eq!((lineage.terms.len(), lineage.incomplete_until), (TERMS_MAX, 2));
        assert_eq!(led(&lineage, 5, 99, true).terms[&5], 5);
    }
}
