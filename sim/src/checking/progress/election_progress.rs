//! Election progress (Raft §5.2, thesis §4.1): a majority of the committed configuration elects a leader. This needs
//! neither requests nor CheckQuorum, and a member that still uses an older configuration is no excuse: it must vote.
//!
//! A **group** is a set of nodes that respond, and exchange no message with any other. It is accused if all of this is
//! true:
//!
//! - For many election timeouts no fault has begun or ended, no node of the group has led, and none of their logs has
//!   changed.
//! - Its hosts and links are reliable, and so fast that an election usually ends before another one begins (Raft §5.6).
//! - One of its nodes **can win**: it may campaign, and the members of the group whose logs are not newer are a quorum of
//!   its own configuration and of the committed one. Nodes that are blank or have lost their disks do not count.
//! - Without PreVote, all nodes of the group know that node as a voter. One that does not raises its term without telling
//!   it, so that most of its requests come in a term that is over.

use super::{ProgressSettings, Reliability};
use crate::base::capabilities::Activation;
use crate::base::node_sets::{Nodes, is_quorum, members, only, those_of};
use crate::base::observation::View;
use crate::base::property::{Property, Violation};
use crate::base::quorums::Quorum;
use crate::base::time::Time;
use crate::checking::observed::node_and_membership_text::{Voters, list_nodes};
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode, position};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;

/// For how many election timeouts a group may be without a leader.
const TIMEOUTS: u64 = 20;

/// The same once a host has been slow: a node may stretch its timeouts to suit the disk that it has measured.
const TIMEOUTS_AFTER_SLOW_HOST: u64 = 30;

/// Since when nodes have been without a leader.
#[derive(Clone, Debug)]
pub(super) struct ElectionProgress {
    settings: ProgressSettings,
    /// For how many election timeouts a group may be without a leader in this run.
    timeouts: u64,
    /// For each node, when it last led, or its log or its applied index changed.
    active_at: Vec<Time>,
    /// When to look at the groups again.
    next_check: Time,
}

impl ElectionProgress {
    pub(super) fn new(nodes: usize, settings: ProgressSettings) -> Self {
        Self { settings, timeouts: TIMEOUTS, active_at: vec![Time::ZERO; nodes], next_check: Time::ZERO }
    }

    pub(super) fn on_reliability(&mut self, reliability: &Reliability) {
        if reliability.hosts != reliability.responding {
            self.timeouts = TIMEOUTS_AFTER_SLOW_HOST;
        }
    }

    #[inline]
    pub(super) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        reliability: &Reliability,
        view: &View,
        at: Time,
        activation: Activation,
    ) -> Result<(), Violation> {
        let before = &observed.node(view.node).last_view;
        if view.role == Role::Leader
            || before.role == Role::Leader
            || (view.last, view.applied) != (before.last, before.applied)
        {
            self.active_at[position(view.node)] = at;
        }
        if at < self.next_check {
            return Ok(());
        }
        self.next_check = at + self.settings.timeout;
        members(reliability.hosts)
            .try_for_each(|node| self.check(observed, reliability, node, at, activation))
    }

    /// Checks that `candidate` cannot win, or that its group has had a leader lately.
    fn check(
        &self,
        observed: &ObservedCluster,
        reliability: &Reliability,
        candidate: NodeId,
        at: Time,
        activation: Activation,
    ) -> Result<(), Violation> {
        let patience = self.settings.timeouts(self.timeouts);
        let unchanged_since = observed.environment.unchanged_since;
        if at < unchanged_since.max(self.active_at[position(candidate)]) + patience {
            return Ok(());
        }
        let group = group_of(observed, reliability, candidate);
        let since =
            members(group).map(|node| self.active_at[position(node)]).fold(unchanged_since, Time::max);
        let rivals = those_of(group, |node| node != candidate && !observed.node(node).is_blank());
        let tells_its_term = |rival| observed.node(rival).membership.voters.contains(candidate);
        if at < since + patience
            || !self.settings.pre_vote && !members(rivals).all(tells_its_term)
            || members(group).any(|node| observed.node(node).leads())
            || !reliability.covers(group)
            || !self.is_fast_enough(reliability, rivals.count_ones())
        {
            return Ok(());
        }
        let node = observed.node(candidate);
        let Some(voters) = voters_for(observed, node, group, activation) else { return Ok(()) };
        let removal =
            if node.membership.voters.contains(candidate) { "" } else { ", whose removal is not committed," };
        let committed = &observed.committed_log.configurations.latest().1.voters;
        let detail = format!(
            "{} are a majority of the committed configuration ({}) and reach each other, and {candidate}{removal} could \
             win with its log up to {}; but they have had no leader for {}",
            list_nodes(members(voters).filter(|voter| committed.contains(*voter))),
            Voters(committed),
            node.last_view.last,
            at - since,
        );
        Err(Violation::new(Property::ELECTION_PROGRESS, detail))
    }

    /// Whether a campaign usually ends before one of so many other nodes begins its own.
    fn is_fast_enough(&self, reliability: &Reliability, rivals: u32) -> bool {
        let campaign = 2 * (reliability.latency.0 + reliability.sync.0);
        campaign * u64::from(rivals) <= self.settings.shortest_timeout.min(self.settings.timeout_spread).0
    }
}

/// The nodes that respond, and from which or to which a message can get from `first`, directly or through others.
fn group_of(observed: &ObservedCluster, reliability: &Reliability, first: NodeId) -> Nodes {
    let hears = |node: NodeId| observed.environment.latest.hosts[position(node)].hears_eventually;
    let mut group = only(first);
    loop {
        let heard = members(group).fold(group, |heard, node| heard | hears(node));
        let larger =
            those_of(reliability.responding, |node| heard & only(node) != 0 || hears(node) & group != 0);
        if larger == group {
            return group;
        }
        group = larger;
    }
}

/// The nodes of `group` that must vote for `candidate`; `None` if it cannot win with them.
fn voters_for(
    observed: &ObservedCluster,
    candidate: &ObservedNode,
    group: Nodes,
    activation: Activation,
) -> Option<Nodes> {
    let (committed_at, committed) = observed.committed_log.configurations.latest();
    let own = &*candidate.membership;
    // It may have the only log that can win (thesis §4.2.2).
    let is_being_removed =
        activation == Activation::WhenAppended && committed_at < candidate.configurations.latest().0;
    let may_campaign =
        committed.voters.contains(candidate.id) && (own.voters.contains(candidate.id) || is_being_removed);
    let voters = those_of(group, |voter| {
        let voter = observed.node(voter);
        committed.contains(voter.id)
            && !voter.is_blank()
            && !voter.has_ever_lost_disk
            && voter.last_view.last <= candidate.last_view.last
    });
    let can_win = may_campaign
        && voters & only(candidate.id) != 0
        && is_quorum(&observed.design.quorums, Quorum::Election, committed, voters)
        && is_quorum(&observed.design.quorums, Quorum::Election, own, voters);
    can_win.then_some(voters)
}
