//! Election progress (Raft §5.2, thesis §4.1): a majority of the committed configuration elects a leader. This needs
//! neither requests nor CheckQuorum, and a member that still uses an older configuration is no excuse: it must vote.
//!
//! A **group** is a set of nodes that respond, and exchange no message with any other. A violation needs all of this to be
//! true:
//!
//! - For many election timeouts no lasting or transient fault has touched the group, none of its nodes has led, and none of their
//!   logs has changed.
//! - Its hosts and links are so fast that an election usually ends before another one begins (Raft §5.6).
//! - One of its nodes **can win**: it may campaign, and the members of the group whose logs are not newer are a quorum of
//!   its own configuration and of the committed one. Nodes that are blank or have lost their disks do not count.
//! - Without PreVote, all nodes of the group know that node as a voter. One that does not raises its term without telling
//!   it, so that most of its requests come in a term that is over.

use super::ProgressSettings;
use crate::base::cluster::node_sets::{NodeSet, is_quorum, members, only, those_of};
use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::Activation;
use crate::base::excuse::{Attempts, Excuse};
use crate::base::health::{Health, LastFault, LinkGrade};
use crate::base::observation::View;
use crate::base::property::{About, Property, Violation};
use crate::base::time::{Span, Time};
use crate::checking::observed::node_and_membership_text::{Voters, name_nodes};
use crate::checking::observed::observed_cluster::{ObservedCluster, ObservedNode, position};
use seaworthy_core::role::Role;
use seaworthy_core::types::NodeId;

/// For how many election timeouts a group may be without a leader.
const LEADERLESS_TIMEOUTS: u64 = 20;

/// Replaces `LEADERLESS_TIMEOUTS` once one of the group's hosts has been slow, because a node may stretch its timeouts to match
/// the disk latency that it measured.
const TIMEOUTS_AFTER_SLOW_HOST: u64 = 30;

/// Tracks how long each node has been without a leader.
#[derive(Clone, Debug)]
pub(super) struct ElectionProgress {
    settings: ProgressSettings,
    /// For each node, when it last led, or its log or its applied index changed.
    active_at: Vec<Time>,
    /// When to look at the groups again.
    next_check: Time,
    pub(super) attempts: Attempts,
}

impl ElectionProgress {
    pub(super) fn new(nodes: usize, settings: ProgressSettings) -> Self {
        Self {
            settings,
            active_at: vec![Time::ZERO; nodes],
            next_check: Time::ZERO,
            attempts: Attempts::default(),
        }
    }

    #[inline]
    pub(super) fn on_step(
        &mut self,
        observed: &ObservedCluster,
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
        if at < Time::ZERO + self.settings.timeouts(LEADERLESS_TIMEOUTS) {
            self.attempts.count(at, Err(Excuse::ShortRun));
            return Ok(());
        }
        let mut candidates = members(observed.environment.health.responding);
        candidates.try_for_each(|node| self.check(observed, node, at, activation))
    }

    /// Checks that `candidate` cannot win, or that its group has had a leader lately.
    fn check(
        &mut self,
        observed: &ObservedCluster,
        candidate: NodeId,
        at: Time,
        activation: Activation,
    ) -> Result<(), Violation> {
        let shortest_limit = self.settings.timeouts(LEADERLESS_TIMEOUTS);
        if at < self.active_at[position(candidate)] + shortest_limit && !self.attempts.are_needed() {
            return Ok(());
        }
        let health = &observed.environment.health;
        let node = observed.node(candidate);
        let group = group_of(health, candidate);
        let time_limit = if health.were_slow & group == 0 {
            shortest_limit
        } else {
            self.settings.timeouts(TIMEOUTS_AFTER_SLOW_HOST)
        };
        let fault = health.last_event(group).max(LastFault::change(health.last_change_around(group)));
        let voters = fault
            .is_over_for(time_limit, at)
            .and_then(|()| self.allows_election(observed, group, candidate))
            .and_then(|()| voters_for(observed, node, group, activation).ok_or(Excuse::NoQuorum));
        if observed.committed_log.configurations.latest_membership().voters.contains(candidate) {
            self.attempts.count(at, voters.map(drop));
        }
        let since = members(group).map(|node| self.active_at[position(node)]).fold(fault.until, Time::max);
        let has_led_lately =
            at < since + time_limit || members(group).any(|node| observed.node(node).leads());
        let Ok(voters) = voters else { return Ok(()) };
        if has_led_lately {
            return Ok(());
        }
        let removal =
            if node.membership.voters.contains(candidate) { "" } else { ", whose removal is not committed," };
        let committed = &observed.committed_log.configurations.latest_membership().voters;
        let majority = name_nodes(members(voters).filter(|voter| committed.contains(*voter)));
        let detail = format!(
            "{majority} are a majority of the committed configuration ({}) and reach each other, and {candidate}{removal} could \
             win with its log up to {}; but they have had no leader for {}",
            Voters(committed),
            node.last_view.last,
            at - since,
        ).about(&[&majority, &committed, &candidate, &node.last_view.last]);
        Err(Violation::new(Property::ELECTION_PROGRESS, detail))
    }

    /// Whether the rivals of `candidate` tell it their terms, and a campaign usually ends before one of them begins its own.
    fn allows_election(
        &self,
        observed: &ObservedCluster,
        group: NodeSet,
        candidate: NodeId,
    ) -> Result<(), Excuse> {
        let rivals = those_of(group, |node| node != candidate && !observed.node(node).is_blank());
        let tells_its_term = |rival| observed.node(rival).membership.voters.contains(candidate);
        if !self.settings.pre_vote && !members(rivals).all(tells_its_term) {
            return Err(Excuse::MembershipChange);
        }
        let round_trip_per_rival =
            Span(observed.environment.health.round_trip(group).0 * u64::from(rivals.count_ones()));
        let is_fast =
            round_trip_per_rival <= self.settings.shortest_timeout.min(self.settings.timeout_spread);
        if is_fast { Ok(()) } else { Err(Excuse::Settings) }
    }
}

/// The nodes that respond, and from which or to which a message can get from `first`, directly or through others.
fn group_of(health: &Health, first: NodeId) -> NodeSet {
    let is_linked = |one, other| health.link(one, other).max(health.link(other, one)) != LinkGrade::Blocked;
    let mut group = only(first);
    loop {
        let more =
            those_of(health.responding & !group, |node| members(group).any(|known| is_linked(node, known)));
        if more == 0 {
            return group;
        }
        group |= more;
    }
}

/// The nodes of `group` that must vote for `candidate`; `None` if it cannot win with them.
fn voters_for(
    observed: &ObservedCluster,
    candidate: &ObservedNode,
    group: NodeSet,
    activation: Activation,
) -> Option<NodeSet> {
    let (committed_at, committed) = observed.committed_log.configurations.latest();
    let own = &*candidate.membership;
    // A node whose removal is not committed may have the only log that can win (thesis §4.2.2).
    let is_being_removed =
        activation == Activation::WhenAppended && committed_at < candidate.configurations.latest_index();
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
