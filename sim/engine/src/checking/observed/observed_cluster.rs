//! The record of the run that all checkers share: for each node an outline of its memory and its disk, and for the
//! cluster the committed log, the leaders and the snapshots. Only this file updates it; checkers only read it.

use super::hash_chain::{Gap, HashChain, Link};
use super::heard::Heard;
use super::nodes_by_term::NodesByTerm;
use super::observed_committed_log::CommittedLog;
use super::observed_configurations::MembershipHistory;
use super::observed_environment::ObservedEnvironment;
use super::observed_snapshots::ObservedSnapshots;
use super::recent_configurations::RecentConfigurations;
use super::view_summary::ViewSummary;
use crate::base::cluster::quorums::MAX_NODES;
use crate::base::collections::shared_sort::SharedSort;
use crate::base::declarations::design::DeclaredDesign;
use crate::base::observation::{HardStateFact, LogFacts, SnapshotFact, View};
use crate::base::property::Unchecked;
use crate::base::time::Time;
use seaworthy_core::membership::Membership;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use std::sync::Arc;

pub(crate) use super::observed_node::ObservedNode;
pub(crate) use crate::base::cluster::node_sets::position;

const NODE_NUMBER_MAX: usize = 1024;

/// The cluster as the facts describe it.
#[derive(Clone, Debug)]
pub(crate) struct ObservedCluster {
    /// Node n is at position n - 1.
    nodes: Vec<ObservedNode>,
    /// Every entry that was committed.
    pub(crate) committed_log: CommittedLog,
    /// The snapshots that a node may still start from or receive.
    pub(crate) snapshots: ObservedSnapshots,
    /// The leader of each term since the start of the run, except terms that no node can enter any more.
    pub(crate) leaders: NodesByTerm,
    /// Whether leaders report their followers' progress. This is `None` until a leader with peers has committed an entry.
    pub(crate) shows_followers: Option<bool>,
    /// For each number of voters, the fewest votes with which a leader was elected; `u8::MAX` before the first election.
    pub(super) fewest_votes: [u8; MAX_NODES as usize + 1],
    /// The terms of the entries with which the run started, ascending.
    initial_terms: Vec<Term>,
    pub(crate) heard: Heard,
    pub(super) recent_configurations: RecentConfigurations,
    pub(crate) environment: ObservedEnvironment,
    pub(crate) unchecked: Unchecked,
    pub(crate) design: DeclaredDesign,
}

/// The durable state from which a node starts.
#[derive(Clone, Copy, Debug)]
pub(crate) struct BootState<'a> {
    pub(crate) hard_state: HardStateFact,
    pub(crate) snapshot: Option<SnapshotFact<'a>>,
    pub(crate) log: &'a LogFacts,
    /// The entry before the first of the log.
    pub(crate) base: Link,
}

impl ObservedCluster {
    pub(crate) fn new(nodes: &[NodeId], membership: &Membership) -> Self {
        let count = nodes.iter().map(|node| position(*node) + 1).max().unwrap_or(0);
        assert!(count <= NODE_NUMBER_MAX, "nodes are numbered densely from 1");
        let observed_nodes =
            (1..=count as u64).map(|number| ObservedNode::new(NodeId::new(number), count, membership));
        Self {
            nodes: observed_nodes.collect(),
            committed_log: CommittedLog::new(membership),
            snapshots: ObservedSnapshots::default(),
            leaders: NodesByTerm::default(),
            shows_followers: None,
            fewest_votes: [u8::MAX; _],
            initial_terms: Vec::new(),
            heard: Heard::default(),
            recent_configurations: RecentConfigurations::default(),
            environment: ObservedEnvironment::new(nodes.len()),
            unchecked: Unchecked::default(),
            design: DeclaredDesign::default(),
        }
    }

    /// The record of `node`, which must be one of those given at the start.
    #[inline]
    pub(crate) fn node(&self, node: NodeId) -> &ObservedNode {
        &self.nodes[position(node)]
    }

    /// All nodes, ascending.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = &ObservedNode> {
        self.nodes.iter()
    }

    /// Whether the logs with which the run started contain entries of `term`.
    pub(crate) fn is_initial_term(&self, term: Term) -> bool {
        self.initial_terms.binary_search(&term).is_ok()
    }

    /// Whether the step that led to `view` made the node a leader.
    pub(crate) fn becomes_leader(&self, view: &View) -> bool {
        let before = &self.node(view.node).last_view;
        view.role == Role::Leader && (before.role != Role::Leader || before.term != view.term)
    }

    /// The term in which the node may advance the commit index as a leader in the step that led to `view`: the term
    /// that it leads, or led until this step.
    pub(crate) fn leading_term(&self, view: &View) -> Option<Term> {
        let before = &self.node(view.node).last_view;
        if view.role == Role::Leader {
            Some(view.term)
        } else if before.role == Role::Leader {
            Some(before.term)
        } else {
            None
        }
    }

    /// Whether `term` already has a leader, and the vote is for that node or for none. Such a vote cannot elect a second leader.
    pub(crate) fn yields_to_leader(&self, term: Term, vote: Option<NodeId>) -> bool {
        self.leaders.of(term).is_some_and(|leader| vote.is_none_or(|vote| vote == leader))
    }

    /// Notes that a node has sent a message as leader, so that its election has had an effect.
    pub(crate) fn use_leadership(&mut self, node: NodeId) {
        self.node_mut(node).unused_leadership = None;
    }

    fn node_mut(&mut self, node: NodeId) -> &mut ObservedNode {
        &mut self.nodes[position(node)]
    }

    /// The link of the entry `last` if it is committed, so that the log of `node` may start after it. Every entry from
    /// the forgotten part of the log counts as committed.
    pub(crate) fn committed_base(&self, node: NodeId, last: EntryId) -> Option<Link> {
        if last == EntryId::ZERO {
            return Some(Link::ROOT);
        }
        let index = last.index;
        let link = if index < self.committed_log.base() {
            let known = self.node(node).disk_log.get(index);
            let known = known.or_else(|| self.snapshots.at(index).map(|known| known.link));
            known.unwrap_or(Link { term: last.term, hash: 0, bytes: 0 })
        } else {
            self.committed_log.get(index)?
        };
        (link.term == last.term).then_some(link)
    }

    /// Records the terms of a log with which the run starts.
    pub(crate) fn record_initial_terms(&mut self, log: &LogFacts) {
        self.initial_terms.extend(log.entries.iter().map(|entry| entry.id.term));
        self.initial_terms.sort_shared();
        self.initial_terms.dedup();
    }

    /// A node started from this state.
    pub(crate) fn boot(&mut self, node: NodeId, start: &BootState<'_>) -> Result<(), Gap> {
        let BootState { hard_state, snapshot, log, base } = *start;
        let observed = self.node_mut(node);
        observed.disk_log = HashChain::after(log.base.index, base);
        if !log.entries.is_empty() {
            observed.disk_log.replace(&log.entries)?;
        }
        observed.store_hard_state(hard_state);
        observed.written_hard_state = hard_state;
        observed.disk_base = log.base.index;
        observed.disk_snapshot = snapshot.map(|snapshot| snapshot.last);
        observed.log.copy_from(&observed.disk_log);
        observed.up = true;
        observed.is_starting = true;
        observed.appended_from = None;
        observed.log_was_replaced = false;
        observed.replaced_ends.clear();
        observed.snapshot = observed.disk_snapshot;
        observed.snapshot_is_copy = true;
        observed.state.restart();
        if let Some(snapshot) = snapshot {
            let covered = snapshot.last.index;
            let replaces_log = true;
            observed.state.on_snapshot(covered, replaces_log);
            observed.configurations = MembershipHistory::after(covered, snapshot.membership.clone());
            let later = log.memberships.partition_point(|(id, _)| id.index <= covered);
            observed.configurations.replace(covered.next(), &log.memberships[later..]);
        }
        observed.reconfigured = true;
        observed.last_view = ViewSummary::booted(hard_state, &observed.log);
        Ok(())
    }

    /// A node has started. Forgets the elections that it had won by a vote that the crash has lost, and returns their terms.
    pub(crate) fn undo_provisional_elections(&mut self, node: NodeId) -> Vec<Term> {
        let terms = std::mem::take(&mut self.node_mut(node).provisional_terms);
        if !terms.is_empty() {
            self.leaders.retain(|term, leader| leader != node || !terms.contains(&term));
        }
        terms
    }

    /// Prepares the record for the checks of a step. In its first step, a node uses the configuration from its disk, and not the one
    /// from before the crash. `membership_safety` checks that the node's view agrees with that disk.
    pub(crate) fn begin_step(&mut self, view: &View) {
        self.expect_applied(view.node, view.applied);
        let observed = self.node_mut(view.node);
        if std::mem::take(&mut observed.is_starting) {
            observed.membership = Arc::clone(&view.membership);
        }
    }

    /// A node reports that its state machine is at `index`. Records a skip to that index, if a snapshot or a restart explains one.
    #[inline]
    pub(crate) fn expect_applied(&mut self, node: NodeId, index: LogIndex) {
        if self.node(node).state.applied != index {
            self.skip_to(node, index);
        }
    }

    #[cold]
    fn skip_to(&mut self, node: NodeId, index: LogIndex) {
        let observed = &mut self.nodes[position(node)];
        if index <= self.committed_log.end() && self.committed_log.is_held_by(&observed.log, index) {
            observed.state.skip_to(index, observed.is_starting);
        }
    }

    /// Whether a snapshot up to `last` replaces the whole log of `node`, rather than the beginning of it.
    pub(crate) fn replaces_log(&self, node: NodeId, last: EntryId) -> bool {
        let node = self.node(node);
        node.is_blank() || node.log.id(last.index) != Some(last)
    }

    /// A node replaces the beginning of its log with a snapshot. If it replaces the whole log, the new log starts after `link`.
    pub(crate) fn write_snapshot(&mut self, node: NodeId, snapshot: &SnapshotFact<'_>, link: Link) {
        let index = snapshot.last.index;
        let replaces_log = self.replaces_log(node, snapshot.last);
        let is_copy = replaces_log || self.snapshots.at(index).is_some();
        let observed = self.node_mut(node);
        if replaces_log {
            if !observed.is_loading_snapshot() {
                observed.replaced_ends.clear();
            }
            observed.replaced_ends.push(observed.log.last());
            observed.log = HashChain::after(index, link);
            observed.configurations = MembershipHistory::after(index, snapshot.membership.clone());
            observed.reconfigured = true;
            observed.log_was_replaced = true;
            observed.appended_from = None;
        }
        observed.state.on_snapshot(index, replaces_log);
        observed.snapshot = Some(snapshot.last);
        observed.snapshot_is_copy = is_copy;
        self.snapshots.insert(node, snapshot, link);
    }

    /// A snapshot became durable. Returns whether it replaced the whole log on disk.
    pub(crate) fn persist_snapshot(
        &mut self,
        node: NodeId,
        last: EntryId,
        compacted: LogIndex,
        link: Link,
    ) -> bool {
        let is_voter = self.committed_log.configurations.latest_membership().voters.contains(node);
        let observed = self.node_mut(node);
        let replaces_log = observed.disk_log.id(last.index) != Some(last);
        if replaces_log {
            observed.disk_log = HashChain::after(last.index, link);
        }
        observed.disk_base = if replaces_log { last.index } else { observed.disk_base.max(compacted) };
        observed.disk_snapshot = Some(last);
        if !is_voter {
            // The node has rejoined without a vote, so a lost disk no longer counts against it.
            observed.lost_disk_as_voter = false;
        }
        replaces_log
    }

    pub(crate) fn crash(&mut self, node: NodeId) {
        self.recent_configurations.end_use(&self.nodes[position(node)], &self.heard, self.environment.now);
        let observed = self.node_mut(node);
        observed.up = false;
        observed.appended_from = None;
        observed.log_was_replaced = false;
    }

    /// A stopped node has lost its disk. Its earlier votes and acknowledgements stay valid.
    pub(crate) fn wipe(&mut self, node: NodeId) {
        let observed = self.node_mut(node);
        assert!(!observed.up, "{node} lost its disk while it ran");
        let disk = std::mem::replace(&mut observed.disk_log, HashChain::new());
        // Of several lost disks, remember the one with the longest log.
        if observed.lost_log.end() <= disk.end() {
            observed.lost_log = disk;
        }
        observed.lost_term = observed.durable_term();
        observed.disk_hard_state = HardStateFact::default();
        observed.disk_base = LogIndex::ZERO;
        observed.disk_snapshot = None;
        observed.lost_disk_as_voter = true;
        observed.has_ever_lost_disk = true;
    }

    pub(crate) fn append(&mut self, node: NodeId, log: &LogFacts) -> Result<(), Gap> {
        // Ignore a truncation behind the end of the log, because it removes nothing.
        if log.entries.is_empty() && self.node(node).log.end() < log.first_index() {
            return Ok(());
        }
        if !log.memberships.is_empty() {
            self.environment.reconfigured_at = self.environment.now;
        }
        let observed = self.node_mut(node);
        observed.log.append(log, observed.snapshot)?;
        observed.replaced_ends.clear();
        let first = log.first_index();
        observed.reconfigured |= observed.configurations.replace(first, &log.memberships);
        observed.appended_from = Some(observed.appended_from.map_or(first, |earlier| earlier.min(first)));
        Ok(())
    }

    pub(crate) fn apply(&mut self, node: NodeId, index: LogIndex) {
        self.node_mut(node).state.applied = index;
    }

    pub(crate) fn write_hard_state(&mut self, node: NodeId, hard_state: HardStateFact) {
        self.node_mut(node).written_hard_state = hard_state;
    }

    pub(crate) fn persist_hard_state(&mut self, node: NodeId, hard_state: HardStateFact) {
        self.node_mut(node).store_hard_state(hard_state);
    }

    pub(crate) fn persist_append(&mut self, node: NodeId, log: &LogFacts) -> Result<(), Gap> {
        let observed = self.node_mut(node);
        observed.disk_log.append(log, observed.disk_snapshot)
    }

    /// `voter` granted its vote in `term` to `candidate`. A grant is kept while the voter could vote again in that
    /// term, or the candidate could win it.
    pub(crate) fn record_vote(&mut self, voter: NodeId, term: Term, candidate: NodeId) {
        let mut votes = std::mem::take(&mut self.node_mut(voter).votes);
        votes.insert(term, candidate);
        if votes.is_due_for_pruning() {
            let durable = |node| self.node(node).disk_hard_state.term;
            votes.retain(|term, candidate| durable(voter).min(durable(candidate)) <= term);
        }
        self.node_mut(voter).votes = votes;
    }

    /// The index up to which all disks have compacted their logs. Blank disks do not count.
    pub(crate) fn compacted_everywhere(&self) -> LogIndex {
        let disks = self.nodes.iter().filter(|node| node.disk_snapshot.is_some());
        disks.map(|node| node.disk_base).min().unwrap_or(LogIndex::ZERO)
    }

    /// Forgets the entries before `floor`.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        self.committed_log.forget_before(floor);
        for node in &mut self.nodes {
            for chain in [&mut node.log, &mut node.disk_log, &mut node.lost_log] {
                chain.forget_before(floor);
            }
            node.configurations.forget_before(floor);
        }
    }

    /// Records the leader of `term`. It is kept while a node could still become leader of that term; a blank node
    /// cannot.
    fn record_leader(&mut self, term: Term, leader: NodeId) {
        self.update_fewest_votes(term, leader);
        self.leaders.insert(term, leader);
        if self.leaders.is_due_for_pruning() {
            let disks = self.nodes.iter().filter(|node| node.disk_snapshot.is_some());
            let lowest = disks.map(|node| node.disk_hard_state.term).min().unwrap_or(Term::ZERO);
            self.leaders.retain(|term, _| lowest <= term);
        }
    }

    /// Counts the votes that have elected `leader`, in each half of its configuration.
    fn update_fewest_votes(&mut self, term: Term, leader: NodeId) {
        let voters = &self.nodes[position(leader)].membership.voters;
        let has_voted = |voter: NodeId| {
            voter == leader
                || self.nodes.get(position(voter)).is_some_and(|node| node.vote_in(term) == Some(leader))
        };
        for half in [voters.incoming.voters(), voters.outgoing.voters()] {
            let votes = half.iter().filter(|voter| has_voted(**voter)).count() as u8;
            if let Some(fewest) = self.fewest_votes.get_mut(half.len()) {
                *fewest = votes.min(*fewest);
            }
        }
    }

    /// Whether `node` is missing from the committed configuration, or from the latest leader's, which may not be committed yet.
    fn is_left_out(&self, node: NodeId) -> bool {
        !self.committed_log.configurations.latest_membership().contains(node)
            || self.leaders.latest().is_some_and(|(_, leader)| !self.node(leader).membership.contains(node))
    }

    /// Records a step. All indices in `view` were checked against the log before.
    pub(crate) fn step(&mut self, view: &View, at: Time) {
        self.environment.now = at;
        self.recent_configurations.on_step(&self.nodes[position(view.node)], view, &self.heard, at);
        if self.node(view.node).appended_from.is_some() {
            self.environment.on_append(view.node);
        }
        if view.role == Role::Candidate
            && self.is_left_out(view.node)
            && !self.node(view.node).knows_of_its_removal()
        {
            self.environment.removed_campaigned_at = at;
        }
        if view.role == Role::Leader {
            self.environment.led_at = at;
        }
        let is_new_leader = self.becomes_leader(view);
        if is_new_leader {
            self.record_leader(view.term, view.node);
            if self.wins_provisionally(view) {
                self.node_mut(view.node).provisional_terms.push(view.term);
            }
        }
        if view.commit > self.committed_log.end() {
            self.commit(view);
        }
        self.node_mut(view.node).record_view(view, is_new_leader);
    }

    /// Records the entries that the step to `view` has committed. Usually, the configuration from before the step decided on them.
    fn commit(&mut self, view: &View) {
        let term = self.leading_term(view).expect("only a leader commits new entries");
        let has_peers = || view.role == Role::Leader && view.membership.nodes().any(|node| node != view.node);
        if self.shows_followers != Some(true) && has_peers() {
            self.shows_followers = Some(!view.followers.is_empty());
        }
        let node = &self.nodes[position(view.node)];
        let first = self.committed_log.end().next();
        let by_new_configuration = self.decides_alone(view) || self.commits_by_new_configuration(view);
        let membership = if by_new_configuration {
            &*view.membership
        } else if let Some((_, previous)) = node.configurations.previous()
            && self.commits_by_old_configuration(view)
        {
            previous
        } else {
            &*node.membership
        };
        self.committed_log.extend(&node.log, view.commit, (view.node, term), membership);
        let appended = node.configurations.since(first);
        let committed = appended.partition_point(|(index, _)| *index <= view.commit);
        if committed > 0 {
            self.committed_log.configurations.extend(&appended[..committed]);
            let voters = &self.committed_log.configurations.latest_membership().voters;
            for node in &mut self.nodes {
                let has_rejoined_without_vote = node.disk_snapshot.is_some() && !voters.contains(node.id);
                if has_rejoined_without_vote {
                    node.lost_disk_as_voter = false;
                }
            }
        }
    }
}
