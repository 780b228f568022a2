//! Episodes in the life of a cluster: ordinary traffic, and the changes after which an old message means something different.
//!
//! An episode begins and ends with a leader that reaches all nodes, so episodes can follow each other in any order.

use super::draw::Odds::{self, AllButOneIn, OneIn};
use super::draw::Weighted;
use super::moves::Activity;
use super::schedule::{Impairment, Messages, millis};
use super::script::{SETTLE_TIME, Script};
use super::traffic::MAIN_KEY;
use crate::scenarios::SystemDescription;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::interface::replica::MessageKind;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

// Any episode.
const REQUESTS_IN_TRAFFIC: RangeInclusive<u64> = 2..=8;
const OVERLAP_NEXT_EPISODE: Odds = OneIn(5);
const DISTURBANCES: Weighted<Disturbance> =
    &[(Disturbance::Impairment, 1), (Disturbance::HeldKind, 1), (Disturbance::Nothing, 2)];
const RELEASED_PERCENT: u64 = 80;
const ACTIVITY_AFTER_EPISODE: Odds = OneIn(3);

// Changes of leader.
const CHOOSE_VICTIM_AS_FOLLOWER: Odds = OneIn(2);
const WAIT_FOR_LEASES: Odds = AllButOneIn(3);
const WRITE_BEFORE_HANDOVER: Odds = OneIn(2);
const HAND_OVER_BY_TRANSFER: Odds = AllButOneIn(4);
const RESTART_FOLLOWERS_WITH_LEADER: Odds = OneIn(3);
const RETURN_WITH_STALE_TAIL: Odds = OneIn(2);

// A leader that is cut off.
const EXTRA_STALE_WRITES: Weighted<u64> = &[(0, 2), (4, 1), (10, 1)];
const COMPACT_BEFORE_LEADER_RETURNS: Odds = OneIn(2);
const REQUESTS_TO_CUT_OFF_LEADER: Weighted<Activity> = &[
    (Activity::Write, 3),
    (Activity::Read, 1),
    (Activity::ChangeMembership, 3),
    (Activity::Snapshot, 2),
    (Activity::Transfer, 1),
];
const LEADER_KEEPS_MINORITY: Odds = AllButOneIn(4);
const MINORITY_INCLUDES_VICTIM: Odds = OneIn(2);

// Changes of the membership.
const CHANGES_BEFORE_COMPACTION: Weighted<u64> = &[(0, 4), (1, 2), (2, 1)];
const LEAVER_MISSES_CHANGE: Odds = OneIn(3);
const DEMOTE_INSTEAD_OF_REMOVE: Odds = OneIn(3);
const LEAVE_BEFORE_JOIN: Odds = OneIn(4);
const COMPACT_BEFORE_JOIN: Odds = OneIn(2);

// Waits.
const SLOW_DISK_DURING_CATCH_UP: Odds = OneIn(6);
const SLOW_SYNC_MILLIS: RangeInclusive<u64> = 5..=100;
const CONTINUE_DURING_CATCH_UP: Odds = OneIn(3);
const CONTINUE_DURING_CHANGE: Odds = OneIn(4);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Episode {
    /// Clients write and read, and nothing else happens.
    Traffic,
    /// The leader restarts, and is elected again.
    LeaderRestarts,
    /// Another node leads for a while, and then the first one leads again.
    LeaderReturns,
    /// Another node takes over, by a transfer if the system supports one.
    Handover,
    /// A transfer begins, but its target is out of reach.
    FailedTransfer,
    /// The leader is cut off, accepts requests that it cannot commit, and returns as a follower.
    StaleTail,
    FollowerRestarts,
    /// A follower misses entries, which the others compact before it returns.
    Compaction,
    /// The leader or a follower loses its vote.
    VoterLeaves,
    /// A spare, a learner or a former member gets a vote.
    VoterJoins,
}

impl Episode {
    const ALL: [Self; 10] = [
        Self::Traffic,
        Self::LeaderRestarts,
        Self::LeaderReturns,
        Self::Handover,
        Self::FailedTransfer,
        Self::StaleTail,
        Self::FollowerRestarts,
        Self::Compaction,
        Self::VoterLeaves,
        Self::VoterJoins,
    ];

    pub(crate) fn all_for(system: &SystemDescription) -> Vec<Self> {
        let is_supported = |episode: &Self| match episode {
            Self::LeaderRestarts | Self::FollowerRestarts => system.supports(FaultKind::Crash),
            Self::VoterLeaves | Self::VoterJoins => system.supports(FaultKind::ChangeMembership),
            Self::FailedTransfer => system.has(Feature::LeadershipTransfer),
            // Without snapshots, the follower catches up from the log.
            Self::Traffic | Self::LeaderReturns | Self::Handover | Self::StaleTail | Self::Compaction => true,
        };
        Self::ALL.into_iter().filter(is_supported).collect()
    }
}

/// What goes wrong during an episode.
#[derive(Clone, Copy)]
enum Disturbance {
    Impairment,
    /// The messages of one kind are held.
    HeldKind,
    Nothing,
}

impl Script<'_> {
    pub(crate) fn episode(&mut self, episode: Episode) {
        let start = self.schedule.now;
        match episode {
            Episode::Traffic => return self.traffic(REQUESTS_IN_TRAFFIC),
            Episode::LeaderRestarts => self.leader_restarts(),
            Episode::LeaderReturns => self.leader_returns(),
            Episode::Handover => {
                let next = self.any_follower();
                self.hand_over(next);
            }
            Episode::FailedTransfer => self.failed_transfer(),
            Episode::StaleTail => self.stale_tail(),
            Episode::FollowerRestarts => self.follower_restarts(),
            Episode::Compaction => self.compaction(),
            Episode::VoterLeaves => self.voter_leaves(),
            Episode::VoterJoins => self.voter_joins(),
        }
        if self.draw.happens(OVERLAP_NEXT_EPISODE) {
            // The next episode begins before this one has settled, for example before a new leader's first commit.
            let overlap = Span::millis(self.draw.below(millis(SETTLE_TIME)));
            self.schedule.rewind(overlap.min(self.schedule.now - start));
        } else {
            self.traffic(0..=3);
        }
    }

    /// Plays a random episode, often while one of the `kinds` of messages is held, or a link or a disk is impaired.
    pub(crate) fn any_episode(&mut self, kinds: &[MessageKind]) {
        match self.draw.of(DISTURBANCES) {
            Disturbance::Impairment => self.impair_at_random(),
            Disturbance::HeldKind if !kinds.is_empty() => {
                let kind = Some(self.draw.any_of(kinds));
                let to = self.draw.any_of(&[None, Some(self.leader), Some(self.victim)]);
                let messages = Messages { from: None, to, kind, within: None };
                self.schedule
                    .impair_with_first_supported(&[Impairment::Hold(messages), Impairment::Drop(messages)]);
            }
            Disturbance::HeldKind | Disturbance::Nothing => {}
        }
        let episode = self.draw.any_of(&Episode::all_for(self.system));
        self.episode(episode);
        self.release_percent(RELEASED_PERCENT);
        if self.draw.happens(ACTIVITY_AFTER_EPISODE) {
            self.random_activities(1..=1);
        }
    }

    /// Draws a voter that does not lead, which is often the victim.
    pub(super) fn any_follower(&mut self) -> u64 {
        if self.voters.contains(&self.victim) && self.draw.happens(CHOOSE_VICTIM_AS_FOLLOWER) {
            self.victim
        } else {
            self.any_bystander()
        }
    }

    /// Elects `next` while the leader is out of reach.
    pub(super) fn replace_leader(&mut self, next: u64) {
        // Mostly wait for the leases to expire, because a correct system refuses the election until then.
        if self.uses_leases() && self.draw.happens(WAIT_FOR_LEASES) {
            self.wait_for_leases();
            self.wait_for_election(next);
        } else if self.followers_ignore_campaigns() {
            self.force_election(next);
        } else {
            self.wait_for_election(next);
        }
    }

    /// Waits until all leases have expired, because no node votes while a lease that it may have granted is running.
    fn wait_for_leases(&mut self) {
        if self.uses_leases() {
            self.schedule.wait(self.timeouts(1));
        }
    }

    /// Makes `next` the leader, mostly by a transfer if the system supports one.
    pub(super) fn hand_over(&mut self, next: u64) {
        if self.draw.happens(WRITE_BEFORE_HANDOVER) {
            // The followers may not learn that this write is committed.
            self.write_key(MAIN_KEY, self.leader);
            self.wait_up_to_hops(5);
        }
        let transfers = self.system.has(Feature::LeadershipTransfer);
        if transfers && (self.followers_ignore_campaigns() || self.draw.happens(HAND_OVER_BY_TRANSFER)) {
            self.elect_reliably(next);
        } else {
            self.replace_leader(next);
        }
    }

    fn leader_restarts(&mut self) {
        // The followers must restart too if they would otherwise remember the leader, and ignore its campaign.
        let restarts_all =
            self.followers_ignore_campaigns() || self.draw.happens(RESTART_FOLLOWERS_WITH_LEADER);
        self.restart(if restarts_all { Target::All } else { Target::Node(self.leader) });
        self.wait_for_leases();
        self.wait_up_to_hops(1);
        self.campaign(self.leader);
        self.schedule.wait(SETTLE_TIME);
    }

    fn leader_returns(&mut self) {
        let first = self.leader;
        let victim = self.victim;
        if self.draw.happens(RETURN_WITH_STALE_TAIL) {
            self.stale_tail();
            self.wait_for_catch_up();
        } else {
            let next = self.any_follower();
            self.hand_over(next);
        }
        self.traffic(0..=2);
        self.hand_over(first);
        self.victim = victim;
    }

    /// The episode ends before the transfer can time out.
    fn failed_transfer(&mut self) {
        let length = self.draw.any_of(&[SETTLE_TIME, self.timeouts(1)]);
        let links =
            [Messages::of_link(self.leader, self.victim), Messages::of_link(self.victim, self.leader)];
        let link = self.draw.any_of(&links);
        self.schedule.impair_for(&[Impairment::Drop(link)], length + SETTLE_TIME * 2);
        self.commit_writes(1..=1);
        self.schedule.act(Action::TransferLeadership(Target::Node(self.victim)));
        self.wait_up_to_hops(2);
    }

    fn stale_tail(&mut self) {
        let old = self.leader;
        let minority = self.cut_off_leader();
        self.ask_cut_off_leader();
        // Further writes may make the old leader's log longer than everything that the next leader commits and compacts.
        for _ in 0..self.draw.count_of(EXTRA_STALE_WRITES) {
            self.schedule.write_other_key(Target::Node(old));
        }
        self.wait_up_to_hops(2);
        self.elect_outside(&minority);
        self.commit_writes(0..=3);
        if self.draw.happens(COMPACT_BEFORE_LEADER_RETURNS) {
            self.compact();
        }
        let last_of_minority = minority[minority.len() - 1];
        self.victim = self.draw.of(&[(old, 2), (last_of_minority, 1)]);
        self.release_all_impairments();
        self.wait_for_catch_up();
    }

    /// Clients and operators ask a leader that is cut off.
    pub(super) fn ask_cut_off_leader(&mut self) {
        let voters = self.voters.clone();
        for _ in 0..self.draw.count(1..=4) {
            match self.draw.of(REQUESTS_TO_CUT_OFF_LEADER) {
                Activity::ChangeMembership => self.ask_once_to_change_a_vote(),
                Activity::Snapshot => self.schedule.act(Action::TakeSnapshot(Target::All)),
                activity => self.perform(activity),
            }
            self.wait_up_to_hops(3);
        }
        // Forget the changes of the membership that were asked for, because a minority cannot commit them.
        self.voters = voters;
    }

    /// Separates the leader from the majority. It often keeps the nodes without a vote, and as many voters as it can without
    /// having a quorum. Returns the nodes on its side.
    pub(super) fn cut_off_leader(&mut self) -> Vec<u64> {
        let all = Vec::from_iter(1..=self.scenario.cluster.servers());
        let mut side = vec![self.leader];
        if self.draw.happens(LEADER_KEEPS_MINORITY) {
            let largest_minority = self.voters.len().saturating_sub(1) / 2;
            // The leader takes one place in the minority itself.
            let mut places_for_voters = largest_minority.saturating_sub(1);
            let first_choice = self.draw.happens(MINORITY_INCLUDES_VICTIM).then_some(self.victim);
            for node in first_choice.into_iter().chain(all.iter().copied()) {
                if side.contains(&node) {
                    continue;
                }
                if !self.voters.contains(&node) {
                    side.push(node);
                } else if 0 < places_for_voters {
                    places_for_voters -= 1;
                    side.push(node);
                }
            }
        }
        if side.len() == 1 {
            self.schedule.cut_off(&side);
            return side;
        }
        for other in all.into_iter().filter(|node| !side.contains(node)) {
            for node in side.iter().copied() {
                self.schedule.impair(Impairment::Drop(Messages::of_link(node, other)));
                self.schedule.impair(Impairment::Drop(Messages::of_link(other, node)));
            }
        }
        side
    }

    /// Elects a voter that is not in the `minority`, often the victim.
    pub(super) fn elect_outside(&mut self, minority: &[u64]) {
        let outside = self.voters.iter().filter(|node| !minority.contains(node));
        let weighted = Vec::from_iter(outside.map(|node| (*node, if *node == self.victim { 2 } else { 1 })));
        if !weighted.is_empty() {
            let next = self.draw.of(&weighted);
            self.replace_leader(next);
        }
    }

    fn follower_restarts(&mut self) {
        self.wait_up_to_hops(2);
        self.schedule.impair(Impairment::Down(self.victim));
        self.commit_writes(0..=2);
        self.release_all_impairments();
        self.wait_for_catch_up();
    }

    fn compaction(&mut self) {
        self.schedule.cut_off(&[self.victim]);
        self.commit_writes(1..=3);
        for _ in 0..self.draw.count_of(CHANGES_BEFORE_COMPACTION) {
            self.ask_once_to_change_a_vote();
            self.wait_for_change();
        }
        self.compact();
        self.commit_writes(0..=1);
        self.release_all_impairments();
        self.wait_for_catch_up();
    }

    fn voter_leaves(&mut self) {
        let bystander = self.any_bystander();
        let node = self.draw.of(&[(self.leader, 1), (self.victim, 2), (bystander, 1)]);
        let remaining = self.voters.len().saturating_sub(1) as u64;
        let may_shrink = 2 <= remaining && self.system.declaration.supports_voters(remaining);
        if !self.voters.contains(&node) || !may_shrink {
            return;
        }
        self.voters.retain(|voter| *voter != node);
        if node != self.leader && self.draw.happens(LEAVER_MISSES_CHANGE) {
            // The node goes on believing that it has a vote.
            self.schedule.impair_for(&[Impairment::Drop(Messages::to(node))], SETTLE_TIME * 2);
        }
        let leaver = vec![Target::Node(node)];
        let asked = Some(Target::Leader);
        let change = if self.system.has(Feature::Learners) && self.draw.happens(DEMOTE_INSTEAD_OF_REMOVE) {
            Action::ChangeMembership { add: vec![], learn: leaver, remove: vec![], node: asked }
        } else {
            Action::ChangeMembership { add: vec![], learn: vec![], remove: leaver, node: asked }
        };
        self.schedule.act(change);
        self.wait_for_change();
        if node == self.leader {
            let next = self.any_follower();
            self.replace_leader(next);
            self.victim = node;
        }
    }

    fn voter_joins(&mut self) {
        let all_nodes_vote = self.voters.len() as u64 == self.scenario.cluster.servers();
        if all_nodes_vote || self.draw.happens(LEAVE_BEFORE_JOIN) {
            self.voter_leaves();
            self.commit_writes(0..=2);
        }
        let nodes = 1..=self.scenario.cluster.servers();
        let newcomers = Vec::from_iter(nodes.filter(|node| !self.voters.contains(node)));
        if newcomers.is_empty() || !self.system.declaration.supports_voters(self.voters.len() as u64 + 1) {
            return;
        }
        if self.draw.happens(COMPACT_BEFORE_JOIN) {
            self.compact();
        }
        let node = self.draw.any_of(&newcomers);
        let newcomer = vec![Target::Node(node)];
        let asked = Some(Target::Leader);
        if self.system.has(Feature::Learners) && !self.scenario.cluster.learners.contains(&node) {
            // The node catches up as a learner first.
            let learn = newcomer.clone();
            self.schedule.act(Action::ChangeMembership { add: vec![], learn, remove: vec![], node: asked });
            self.schedule.wait(self.heartbeat_round());
        }
        self.schedule.act(Action::ChangeMembership {
            add: newcomer,
            learn: vec![],
            remove: vec![],
            node: asked,
        });
        self.voters.push(node);
        if node != self.leader {
            self.victim = node;
        }
        self.wait_for_change();
    }

    fn compact(&mut self) {
        let node = self.draw.any_of(&[Target::Leader, Target::All]);
        self.schedule.act(Action::TakeSnapshot(node));
        self.schedule.wait(SETTLE_TIME / 2);
    }

    /// Usually waits until the victim has caught up, but sometimes lets the next episode begin before that.
    fn wait_for_catch_up(&mut self) {
        if self.draw.happens(SLOW_DISK_DURING_CATCH_UP) {
            // What the node receives now is still on its way to the disk during the next episode.
            let sync = Span::millis(self.draw.in_range(SLOW_SYNC_MILLIS));
            self.schedule.impair_for(&[Impairment::SlowDisk(self.victim, sync)], self.timeouts(1));
        }
        if self.draw.happens(CONTINUE_DURING_CATCH_UP) {
            let heartbeat = self.scenario.cluster.heartbeat_interval;
            let heartbeat_micros = heartbeat.0 / 1_000;
            self.schedule.wait(Span::micros(self.draw.below(heartbeat_micros + 1)));
            self.wait_up_to_hops(3);
        } else {
            self.schedule.wait(self.heartbeat_round() + SETTLE_TIME);
        }
    }

    /// Usually waits until a change of the membership is committed.
    fn wait_for_change(&mut self) {
        if self.draw.happens(CONTINUE_DURING_CHANGE) {
            self.wait_up_to_hops(2)
        } else {
            self.schedule.wait(SETTLE_TIME)
        }
    }
}
