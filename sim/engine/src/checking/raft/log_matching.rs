//! Log Matching (Raft §5.3): if two logs contain an entry with the same index and term, the logs are identical up to
//! that entry.
//!
//! This is checked for all pairs of logs that ever existed, not only for those of one moment: the first log with an
//! entry sets its hash, which covers all entries before it, and all other logs must have the same hash there. Two rules
//! from which the property follows are checked too: only the leader of a term creates entries of that term, and the
//! terms in a log never decrease.

use crate::base::observation::View;
use crate::base::property::{About, Violation, rule};
use crate::checking::observed::hash_chain::{Gap, HashChain};
use crate::checking::observed::node_and_membership_text::NodeAtTerm;
use crate::checking::observed::observed_cluster::ObservedCluster;
use crate::checking::observed::per_index::PerIndex;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// The link to no entry.
const END_OF_LIST: u32 = 0;

/// Every entry that was ever in a log, except those that no log contains any more. The entries of one index form a
/// linked list.
#[derive(Clone, Debug)]
pub(crate) struct LogMatching {
    /// For each index, the position in `known` of the head of its list, plus one. An empty list is [`END_OF_LIST`].
    heads: PerIndex<u32>,
    known: Vec<KnownEntry>,
}

/// An entry as it was when first observed.
#[derive(Clone, Copy, Debug)]
struct KnownEntry {
    term: Term,
    /// A hash of the entry and all entries before it.
    hash: u64,
    /// The first node that had it in its log.
    holder: NodeId,
    /// The next entry in the list of this index, as in `heads`.
    next: u32,
}

impl LogMatching {
    pub(crate) fn new() -> Self {
        Self { heads: PerIndex::new(LogIndex(1)), known: Vec::new() }
    }

    /// The run starts with this log. Its entries need no leader that created them, but must match those of other logs.
    pub(crate) fn on_initial(&mut self, observed: &ObservedCluster, node: NodeId) -> Result<(), Violation> {
        self.check_entries(observed, node, LogIndex(1), |_| true)
    }

    /// A node has taken a step in which its log changed. Only the appended entries are checked.
    pub(crate) fn on_step(&mut self, observed: &ObservedCluster, view: &View) -> Result<(), Violation> {
        let node = observed.node(view.node);
        let log = &node.log;
        if log.tip().term > view.term {
            let me = NodeAtTerm(view.node, view.term);
            let detail = format!("{me} has {} in its log, an entry of a later term than its own", log.last())
                .about(&[&me, &log.last()]);
            observed.unchecked.report(rule::NO_LATER_TERM, view.node, detail)?;
        }
        let Some(first) = node.appended_from else { return Ok(()) };
        let leading_term = observed.leading_term(view);
        self.check_entries(observed, view.node, first, |term| leading_term == Some(term))
    }

    /// Checks a log from `first` on. `may_create` returns whether the node may create entries of a term.
    fn check_entries(
        &mut self,
        observed: &ObservedCluster,
        node: NodeId,
        first: LogIndex,
        may_create: impl Fn(Term) -> bool,
    ) -> Result<(), Violation> {
        let log = &observed.node(node).log;
        let mut previous_term = log.get(first.previous()).expect("logs have no gaps").term;
        for index in (first.max(self.heads.base()).0..=log.end().0).map(LogIndex) {
            let link = log.get(index).expect("within the log");
            let id = EntryId { term: link.term, index };
            if link.term < previous_term {
                let detail = format!(
                    "{node} has {id} in its log, but the entry before it is from term {previous_term}"
                )
                .about(&[&id]);
                observed.unchecked.report(rule::TERMS_ASCEND, node, detail)?;
            }
            previous_term = link.term;
            match self.find(id) {
                Some(known) if known.hash == link.hash => {}
                Some(known) => {
                    let holder = known.holder;
                    let detail = format!(
                        "{node} has {id} in its log, but {holder} had {id} with other content, \
                         or after other entries"
                    )
                    .about(&[&id, &holder]);
                    observed.unchecked.report(rule::SAME_PREFIX, node, detail)?;
                }
                None if may_create(link.term) => self.insert(id, link.hash, node),
                None => {
                    let detail = format!(
                        "{node} created {id}, which was in no other log, but is not leader of term {}",
                        link.term
                    )
                    .about(&[&id]);
                    observed.unchecked.report(rule::CREATED_BY_LEADER, node, detail)?;
                    self.insert(id, link.hash, node);
                }
            }
        }
        Ok(())
    }

    fn find(&self, id: EntryId) -> Option<KnownEntry> {
        let mut next = *self.heads.get(id.index)?;
        while next != END_OF_LIST {
            let known = self.known[next as usize - 1];
            if known.term == id.term {
                return Some(known);
            }
            next = known.next;
        }
        None
    }

    fn insert(&mut self, id: EntryId, hash: u64, holder: NodeId) {
        let Some(head) = self.heads.get_or_extend(id.index) else { return };
        self.known.push(KnownEntry { term: id.term, hash, holder, next: *head });
        *head = u32::try_from(self.known.len()).expect("logs hold fewer than 2^32 entries");
    }

    /// Forgets the entries before `floor`.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        self.heads.forget_before(floor);
        // Rebuild the remaining lists, which frees the entries of the forgotten ones.
        self.retain(&|_| true);
    }

    /// A crash has undone the election of `term` before its leader sent anything. The entries that are not on its `disk` exist
    /// nowhere, so the next leader of that term may create others in their place.
    pub(crate) fn forget_lost_entries(&mut self, term: Term, disk: &HashChain) {
        self.retain(&|id| id.term != term || disk.id(id.index) == Some(id));
    }

    /// Builds the lists again, with only the entries for which `kept` returns true.
    fn retain(&mut self, kept: &dyn Fn(EntryId) -> bool) {
        let all = std::mem::take(&mut self.known);
        let indexes = (self.heads.base().0..).map(LogIndex);
        for (head, index) in self.heads.iter_mut().zip(indexes) {
            let mut next = std::mem::replace(head, END_OF_LIST);
            while next != END_OF_LIST {
                let known = all[next as usize - 1];
                next = known.next;
                if kept(EntryId { term: known.term, index }) {
                    self.known.push(KnownEntry { next: *head, ..known });
                    *head = u32::try_from(self.known.len()).expect("there are no more than before");
                }
            }
        }
    }

    /// The number of items kept.
    pub(crate) fn len(&self) -> usize {
        self.heads.len() + self.known.len()
    }
}

/// The violation for an append that does not continue the node's log.
pub(crate) fn gap(node: NodeId, gap: Gap) -> Violation {
    rule::LOG_WITHOUT_GAP.violation(node, format!("{node} {gap}").about(&[&gap]))
}
