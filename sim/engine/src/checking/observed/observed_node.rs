//! The record of one node: an outline of its memory and its disk.

use super::hash_chain::HashChain;
use super::nodes_by_term::NodesByTerm;
use super::observed_configurations::MembershipHistory;
use super::observed_state::ObservedState;
use super::view_summary::ViewSummary;
use crate::base::cluster::node_sets::position;
use crate::base::observation::{HardStateFact, View, knows_of_removal};
use seaworthy_core::membership::Membership;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use std::sync::Arc;

/// One node as the facts describe it.
#[derive(Clone, Debug)]
pub(crate) struct ObservedNode {
    pub(crate) id: NodeId,
    /// Whether the node is running.
    pub(crate) up: bool,
    /// The node's visible state after its latest step.
    pub(crate) last_view: ViewSummary,
    /// The configuration in force after its latest step.
    pub(crate) membership: Arc<Membership>,
    /// The match indices of its current term as leader; that of follower n is at position n - 1.
    pub(super) matched: Vec<LogIndex>,
    /// How many followers it had after its latest step.
    follower_count: usize,
    /// The node's in-memory log.
    pub(crate) log: HashChain,
    /// The configurations in that log.
    pub(crate) configurations: MembershipHistory,
    /// Whether `configurations` may have changed since it was last compared with the configuration in the node's view.
    pub(crate) reconfigured: bool,
    /// The lowest index that was appended since its latest step.
    pub(crate) appended_from: Option<LogIndex>,
    /// Whether a snapshot has replaced its whole log since its latest step.
    pub(crate) log_was_replaced: bool,
    /// The last entries of the logs that received snapshots have replaced since it last appended or started. A node may go on using
    /// such a log until it loads the snapshot.
    pub(crate) replaced_ends: Vec<EntryId>,
    /// Whether the node has taken no step since it started.
    pub(crate) is_starting: bool,
    /// The progress of its state machine.
    pub(crate) state: ObservedState,
    /// The last entry of its latest snapshot, durable or not.
    pub(crate) snapshot: Option<EntryId>,
    /// Whether `snapshot` came from the node's disk or from another node, so that it may be ahead of the node's state.
    pub(crate) snapshot_is_copy: bool,
    /// The term and vote that it wrote last, durable or not.
    pub(crate) written_hard_state: HardStateFact,
    /// The term and vote on the node's disk.
    pub(crate) disk_hard_state: HardStateFact,
    /// Whether that vote was already on the disk before its term was, as in a store with separate keys for the two.
    pub(crate) disk_vote_is_left_over: bool,
    /// The log on the node's disk.
    pub(crate) disk_log: HashChain,
    /// The index before the first entry of its durable log.
    pub(crate) disk_base: LogIndex,
    /// The last entry of its durable snapshot; `None` on a blank disk.
    pub(crate) disk_snapshot: Option<EntryId>,
    /// The durable log that it lost with its disk. It still counts towards quorums: the node must not vote or
    /// acknowledge any more, so it cannot help to replace these entries.
    pub(super) lost_log: HashChain,
    /// The durable term when the disk was lost. The leader of an earlier term may still receive acknowledgements of
    /// entries that had been overwritten by then.
    pub(super) lost_term: Term,
    /// Whether the node lost its disk as a voter, and hasn't rejoined as a non-voter since.
    pub(crate) lost_disk_as_voter: bool,
    pub(crate) has_ever_lost_disk: bool,
    /// The term that it has just won, until it takes a further step or sends a message as leader.
    pub(crate) unused_leadership: Option<Term>,
    /// The terms that it has won with nothing but its own vote, as long as that vote is not durable.
    pub(crate) provisional_terms: Vec<Term>,
    /// The candidate that got its vote in each term, except terms in which no node can be elected any more.
    pub(super) votes: NodesByTerm,
}

impl ObservedNode {
    pub(super) fn new(id: NodeId, count: usize, membership: &Membership) -> Self {
        Self {
            id,
            up: false,
            last_view: ViewSummary::booted(HardStateFact::default(), &HashChain::new()),
            membership: Arc::new(membership.clone()),
            matched: vec![LogIndex::ZERO; count],
            follower_count: 0,
            log: HashChain::new(),
            configurations: MembershipHistory::after(LogIndex::ZERO, membership.clone()),
            reconfigured: false,
            appended_from: None,
            log_was_replaced: false,
            replaced_ends: Vec::new(),
            is_starting: false,
            state: ObservedState::default(),
            snapshot: None,
            snapshot_is_copy: false,
            written_hard_state: HardStateFact::default(),
            disk_hard_state: HardStateFact::default(),
            disk_vote_is_left_over: false,
            disk_log: HashChain::new(),
            disk_base: LogIndex::ZERO,
            disk_snapshot: None,
            lost_log: HashChain::new(),
            lost_term: Term::ZERO,
            lost_disk_as_voter: false,
            has_ever_lost_disk: false,
            unused_leadership: None,
            provisional_terms: Vec::new(),
            votes: NodesByTerm::default(),
        }
    }

    /// Makes `view` the node's latest view, and resets what is tracked from one step to the next.
    #[inline]
    pub(super) fn record_view(&mut self, view: &View, is_new_leader: bool) {
        if is_new_leader {
            self.unused_leadership = Some(view.term);
        } else if self.leads() {
            self.unused_leadership = None;
        }
        let has_new_membership = self.membership != view.membership;
        // Reset the match indices if the followers may have changed: one that was removed and added again starts at 0.
        if is_new_leader || has_new_membership || self.follower_count != view.followers.len() {
            self.matched.fill(LogIndex::ZERO);
            self.follower_count = view.followers.len();
        }
        for follower in &view.followers {
            self.matched[position(follower.node)] = follower.matched;
        }
        // Even an equal configuration is taken over, so that the next comparison only has to compare pointers.
        if !Arc::ptr_eq(&self.membership, &view.membership) {
            self.membership = Arc::clone(&view.membership);
        }
        // This step has compared the configuration in the view with the log. But that comparison is still due if the node is
        // blank, or if it shows a snapshot's configuration only once it has loaded it.
        self.reconfigured = self.reconfigured && (self.is_blank() || self.is_loading_snapshot());
        let earlier_leader = if self.last_view.term == view.term { self.last_view.leader } else { None };
        self.last_view = ViewSummary {
            role: view.role,
            term: view.term,
            vote: view.vote,
            leader: view.leader.or(earlier_leader),
            commit: view.commit,
            applied: view.applied,
            last: view.last,
            last_hash: self.log.tip().hash,
            snapshot: view.snapshot,
            lease_until: view.lease_until,
            uncommitted_bytes: view.usage.uncommitted_bytes.unwrap_or(0),
        };
        self.appended_from = None;
        self.log_was_replaced = false;
        self.state.restored_from = None;
    }

    /// Records a new durable term and vote.
    pub(super) fn store_hard_state(&mut self, new: HardStateFact) {
        let old = std::mem::replace(&mut self.disk_hard_state, new);
        self.disk_vote_is_left_over =
            new.vote == old.vote && (old.term < new.term || self.disk_vote_is_left_over);
        let is_own_vote = new.vote == Some(self.id);
        // An election stays provisional until the disk has the node's own vote in that term, or a later term.
        self.provisional_terms.retain(|term| new.term < *term || (new.term == *term && !is_own_vote));
    }

    /// Whether the node has neither a snapshot nor a log, because it hasn't joined a cluster yet or has lost its disk.
    #[inline]
    pub(crate) fn is_blank(&self) -> bool {
        self.snapshot.is_none() && self.log.end() == LogIndex::ZERO
    }

    /// Whether the node has stored a snapshot that covers `index`, and that it didn't take itself.
    pub(crate) fn has_copy_up_to(&self, index: LogIndex) -> bool {
        self.snapshot_is_copy && self.snapshot.is_some_and(|last| index <= last.index)
    }

    /// Whether the node has stored a snapshot that its state hasn't reached yet.
    pub(crate) fn is_loading_snapshot(&self) -> bool {
        self.has_copy_up_to(self.state.applied.next())
    }

    /// If `view` still shows a log that a stored snapshot has replaced, because the node has yet to load that snapshot, returns the
    /// view with the written log. A leader may not do that, because it would append to the wrong log.
    #[inline]
    pub(crate) fn with_written_log(&self, view: &View) -> Option<View> {
        let shows_replaced_log = self.replaced_ends.contains(&view.last) && self.is_loading_snapshot();
        if !shows_replaced_log || view.role == Role::Leader {
            return None;
        }
        let mut written = view.clone();
        written.last = self.log.last();
        // Drop the node's count of entries, because it belongs to the replaced log.
        written.usage.log_entries = None;
        Some(written)
    }

    /// Whether a leader whose snapshot ends with this entry may have to send that snapshot to the node.
    pub(crate) fn may_need_snapshot(&self, leader_snapshot: Option<EntryId>) -> bool {
        self.is_blank() || leader_snapshot.is_some_and(|last| self.last_view.commit < last.index)
    }

    /// Whether the node lost its disk after it had taken part in the cluster. Leaders may have reset their progress for
    /// it.
    pub(crate) fn has_lost_disk(&self) -> bool {
        Term::ZERO < self.lost_term
    }

    /// The highest term that was ever durable on the node, also on a disk that it lost.
    pub(crate) fn durable_term(&self) -> Term {
        self.disk_hard_state.term.max(self.lost_term)
    }

    /// Whether the node's disk, or the disk that it lost, holds the log up to `index` with this hash.
    pub(crate) fn has_held(&self, index: LogIndex, hash: u64) -> bool {
        self.disk_log.holds(index, hash) || self.lost_log.holds(index, hash)
    }

    /// The number of items in the parts of this record that grow with the log and the terms.
    pub(crate) fn len(&self) -> usize {
        let chains = [&self.log, &self.disk_log, &self.lost_log];
        chains.map(HashChain::len).iter().sum::<usize>() + self.configurations.len() + self.votes.len()
    }

    /// Whether the last configuration in the node's log excludes it, and it has applied that configuration.
    pub(crate) fn knows_of_its_removal(&self) -> bool {
        let (index, latest) = self.configurations.latest();
        LogIndex::ZERO < index && knows_of_removal(self.id, (index, latest), self.last_view.applied)
    }

    /// Whether the node is running and is a leader.
    #[inline]
    pub(crate) fn leads(&self) -> bool {
        self.up && self.last_view.role == Role::Leader
    }

    /// Whether entries of its log were replaced since the latest step.
    #[inline]
    pub(crate) fn has_replaced_entries(&self) -> bool {
        self.log_was_replaced || self.appended_from.is_some_and(|first| first <= self.last_view.last.index)
    }

    /// The candidate that got its vote in `term`.
    pub(crate) fn vote_in(&self, term: Term) -> Option<NodeId> {
        self.votes.of(term)
    }

    /// The node's match index for `follower` after its latest step, in its current term as leader.
    #[inline]
    pub(crate) fn matched(&self, follower: NodeId) -> LogIndex {
        self.matched[position(follower)]
    }
}
