//! The committed log of the cluster: the entries that must never be lost, with the leader that committed each.

use super::hash_chain::{HashChain, Link};
use super::observed_configurations::MembershipHistory;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// Every committed entry, copied from the log of the leader that committed it. It only grows, except that entries which
/// no log contains any more are forgotten.
#[derive(Clone, Debug)]
pub(crate) struct CommittedLog {
    chain: HashChain,
    /// Which leader committed which entries. The ranges ascend both by term and by index.
    ranges: Vec<CommittedRange>,
    /// The committed configurations.
    pub(crate) configurations: MembershipHistory,
    /// The configuration whose quorums committed the last entry.
    pub(crate) committed_by: Membership,
}

/// Consecutive entries that were committed by the leader of one term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CommittedRange {
    /// The term of the leader, which may be later than those of the entries.
    pub(crate) term: Term,
    /// The leader of that term.
    pub(crate) leader: NodeId,
    /// The last index of the range.
    end: LogIndex,
}

impl CommittedLog {
    /// A log without entries, in which the configuration of the start is committed.
    pub(crate) fn new(membership: &Membership) -> Self {
        Self {
            chain: HashChain::new(),
            ranges: Vec::new(),
            configurations: MembershipHistory::after(LogIndex::ZERO, membership.clone()),
            committed_by: membership.clone(),
        }
    }

    /// The first index that is not forgotten.
    pub(crate) fn base(&self) -> LogIndex {
        self.chain.base()
    }

    /// The last committed index.
    pub(crate) fn end(&self) -> LogIndex {
        self.chain.end()
    }

    /// The last committed entry.
    pub(crate) fn last(&self) -> EntryId {
        self.chain.last()
    }

    /// The number of items kept.
    pub(crate) fn len(&self) -> usize {
        self.chain.len() + self.ranges.len() + self.configurations.len()
    }

    /// The entries that the latest committing leader has committed.
    pub(crate) fn last_range(&self) -> Option<CommittedRange> {
        self.ranges.last().copied()
    }

    /// The link at an index, if it is committed and not forgotten.
    pub(crate) fn get(&self, index: LogIndex) -> Option<Link> {
        self.chain.get(index)
    }

    /// The entry at an index, if it is committed and not forgotten.
    pub(crate) fn id(&self, index: LogIndex) -> Option<EntryId> {
        self.chain.id(index)
    }

    /// The last index that was committed in a term before `term`; [`LogIndex::ZERO`] also if that is forgotten.
    #[inline]
    pub(crate) fn end_before(&self, term: Term) -> LogIndex {
        let ranges = self.ranges.partition_point(|range| range.term < term);
        ranges.checked_sub(1).map_or(LogIndex::ZERO, |last| self.ranges[last].end)
    }

    /// The range that committed `index`, which is not forgotten.
    pub(crate) fn range(&self, index: LogIndex) -> CommittedRange {
        self.ranges[self.ranges.partition_point(|range| range.end < index)]
    }

    /// Whether `log` holds the committed entries up to `end`. If `end` is forgotten, only the length is compared.
    pub(crate) fn is_held_by(&self, log: &HashChain, end: LogIndex) -> bool {
        self.get(end).map_or(end <= log.end(), |link| log.holds(end, link.hash))
    }

    /// The first committed entry up to `end` that `log` does not hold, among those that are not forgotten.
    pub(crate) fn first_missing(&self, log: &HashChain, end: LogIndex) -> Option<EntryId> {
        let first = self.base().next().0;
        let missing = (first..=end.0).map(LogIndex).find(|index| !self.is_held_by(log, *index));
        missing.and_then(|index| self.id(index))
    }

    /// `leader` of `term` has committed its log up to `end`, by the quorums of `membership`.
    pub(crate) fn extend(
        &mut self,
        log: &HashChain,
        end: LogIndex,
        (leader, term): (NodeId, Term),
        membership: &Membership,
    ) {
        self.chain.extend_from(log, end);
        match self.ranges.last_mut() {
            Some(range) if range.term == term => range.end = end,
            _ => self.ranges.push(CommittedRange { term, leader, end }),
        }
        if self.committed_by != *membership {
            self.committed_by.clone_from(membership);
        }
    }

    /// Forgets the entries before `floor`, which must be committed.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        self.chain.forget_before(floor);
        self.ranges.retain(|range| floor <= range.end);
        self.configurations.forget_before(floor);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::observation::EntryFact;

    #[test]
    fn the_entries_committed_before_a_term_are_a_prefix() {
        let mut log = HashChain::new();
        let entries: Vec<_> =
            (1..=9).map(|index| EntryFact { id: EntryId::new(1, index), payload: index, bytes: 0 }).collect();
        log.replace(&entries).unwrap();
        let membership = Membership::new([NodeId::new(1)]);
        let mut committed_log = CommittedLog::new(&membership);
        assert_eq!(committed_log.end_before(Term(9)), LogIndex(0));
        committed_log.extend(&log, LogIndex(3), (NodeId::new(1), Term(2)), &membership);
        committed_log.extend(&log, LogIndex(4), (NodeId::new(1), Term(2)), &membership);
        committed_log.extend(&log, LogIndex(9), (NodeId::new(3), Term(5)), &membership);
        let ends: Vec<_> = (2..=6).map(|term| committed_log.end_before(Term(term)).0).collect();
        assert_eq!(ends, [0, 4, 4, 4, 9]);
        assert_eq!(committed_log.range(LogIndex(4)).leader, NodeId::new(1));
        assert_eq!(committed_log.range(LogIndex(5)).leader, NodeId::new(3));
        assert_eq!(committed_log.first_missing(&log, LogIndex(9)), None);

        committed_log.forget_before(LogIndex(5));
        assert_eq!(
            (committed_log.base(), committed_log.range(LogIndex(5)).leader),
            (LogIndex(5), NodeId::new(3))
        );
        assert_eq!(
            (committed_log.end_before(Term(3)), committed_log.end_before(Term(6))),
            (LogIndex(0), LogIndex(9))
        );
        assert!(committed_log.is_held_by(&log, LogIndex(4)) && committed_log.is_held_by(&log, LogIndex(9)));
        assert!(!committed_log.is_held_by(&HashChain::new(), LogIndex(4)), "a blank log holds nothing");
        assert_eq!(committed_log.first_missing(&HashChain::new(), LogIndex(9)), Some(EntryId::new(1, 6)));
    }
}
