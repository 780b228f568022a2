//! Episodes in the life of a cluster: ordinary traffic, and the changes after which an old message means something different.
//!
//! An episode begins and ends with a leader that reaches all nodes, so episodes can follow each other in any order.

use super::moves::Act;
use super::schedule::{Impairment, Messages, millis};
use super::script::{ROUNDS, Script};
use crate::base::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::SystemDescription;
use crate::scenarios::model::{Action, ReadModeName};
use crate::scenarios::scalar::Target;

/// The clients of an episode use the keys `a0` to `a2`. With more than one key, some values are old enough to be in a snapshot.
pub(super) const KEYS: u64 = 3;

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

impl Script<'_> {
    pub(crate) fn episode(&mut self, episode: Episode) {
        let start = self.schedule.now;
        match episode {
            Episode::Traffic => return self.traffic(2, 8),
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
        if self.draw.one_in(5) {
            // The next episode begins before this one has settled, for example before a new leader's first commit.
            let saved = Span::millis(self.draw.below(millis(ROUNDS)));
            self.schedule.hurry(saved.min(Span(self.schedule.now.0 - start.0)));
        } else {
            self.traffic(0, 3);
        }
    }

    /// Any episode, often while one of the `kinds` of messages stalls, or a link or a disk is impaired.
    pub(crate) fn any_episode(&mut self, kinds: &[MessageKind]) {
        match self.draw.below(4) {
            0 => self.impair(),
            1 if !kinds.is_empty() => {
                let kind = Some(self.draw.any_of(kinds));
                let to = self.draw.any_of(&[None, Some(self.leader), Some(self.victim)]);
                let messages = Messages { from: None, to, kind, within: None };
                self.schedule.impair(&[Impairment::Hold(messages), Impairment::Drop(messages)]);
            }
            _ => {}
        }
        let episode = self.draw.any_of(&Episode::all_for(self.system));
        self.episode(episode);
        self.release(80);
        if self.draw.one_in(3) {
            self.acts(1, 1);
        }
    }

    /// Clients write at the leader, and read there and at the victim. Some of their requests overlap.
    pub(crate) fn traffic(&mut self, least: u64, most: u64) {
        // Systems number their requests. A late reply is only mistaken for another if there were many of its kind.
        let favourite = self.draw.below(3);
        for _ in 0..self.draw.count(least, most) {
            let key = self.draw.below(2 * KEYS).saturating_sub(KEYS);
            match if self.draw.one_in(2) { favourite } else { self.draw.below(3) } {
                0 => self.write_key(key, self.leader),
                1 => self.read_key(key, self.leader),
                _ => self.read_key(key, self.victim),
            }
            self.wait_one_of(&[Span::millis(2), Span(ROUNDS.0 / 2), ROUNDS]);
        }
    }

    pub(super) fn write_key(&mut self, key: u64, node: u64) {
        let command = format!("SET a{key} v{}", self.schedule.next_client());
        self.schedule.ask(command, Target::Node(node));
    }

    /// A follower may answer the read itself, if the system lets it.
    pub(super) fn read_key(&mut self, key: u64, node: u64) {
        let has_leases = self.scenario.cluster.lease_drift.is_some();
        let mode = self.draw.of(&[
            (ReadModeName::Leader, u32::from(node == self.leader)),
            (ReadModeName::Follower, 1),
            (ReadModeName::Lease, 4 * u32::from(has_leases)),
        ]);
        let is_supported = mode != ReadModeName::Follower || self.system.has(Feature::FollowerReads);
        let mode = if is_supported { mode } else { ReadModeName::Leader };
        self.schedule.read_key(&format!("a{key}"), Target::Node(node), mode);
    }

    /// The victim, if it has a vote, or another voter that does not lead.
    pub(super) fn any_follower(&mut self) -> u64 {
        if self.voters.contains(&self.victim) && self.draw.one_in(2) { self.victim } else { self.bystander() }
    }

    /// Elects `next` while the leader is out of reach.
    pub(super) fn replace_leader(&mut self, next: u64) {
        // Without the wait, a correct system refuses the election.
        if self.scenario.cluster.lease_drift.is_some() && !self.draw.one_in(3) {
            self.wait_for_leases();
            self.wait_for_election(next);
        } else if self.has_loyal_followers() {
            self.overthrow(next);
        } else {
            self.wait_for_election(next);
        }
    }

    fn has_loyal_followers(&self) -> bool {
        self.scenario.cluster.uses_check_quorum(&self.system.declaration.capabilities)
    }

    /// No node votes while a lease that it may have granted is running.
    fn wait_for_leases(&mut self) {
        if self.scenario.cluster.lease_drift.is_some() {
            self.schedule.wait(self.timeouts(1));
        }
    }

    pub(super) fn hand_over(&mut self, next: u64) {
        if self.draw.one_in(2) {
            // The followers may not learn that this write is committed.
            self.write_key(0, self.leader);
            self.wait_up_to(5);
        }
        let transfers = self.system.has(Feature::LeadershipTransfer);
        if transfers && (self.has_loyal_followers() || !self.draw.one_in(4)) {
            self.appoint(next);
        } else {
            self.replace_leader(next);
        }
    }

    fn leader_restarts(&mut self) {
        // A follower that remembers the leader may ignore its campaign.
        let restarts_all = self.has_loyal_followers() || self.draw.one_in(3);
        self.restart(if restarts_all { Target::All } else { Target::Node(self.leader) });
        self.wait_for_leases();
        self.wait_up_to(1);
        self.campaign(self.leader);
        self.schedule.wait(ROUNDS);
    }

    fn leader_returns(&mut self) {
        let first = self.leader;
        let victim = self.victim;
        if self.draw.one_in(2) {
            self.stale_tail();
            self.wait_for_catch_up();
        } else {
            let next = self.any_follower();
            self.hand_over(next);
        }
        self.traffic(0, 2);
        self.hand_over(first);
        self.victim = victim;
    }

    /// The episode ends before the transfer can time out.
    fn failed_transfer(&mut self) {
        let length = self.draw.any_of(&[ROUNDS, self.timeouts(1)]);
        let links =
            [Messages::of_link(self.leader, self.victim), Messages::of_link(self.victim, self.leader)];
        let link = self.draw.any_of(&links);
        self.schedule.impair_for(&[Impairment::Drop(link)], Span(length.0 + 2 * ROUNDS.0));
        self.writes(1, 1);
        self.schedule.act(Action::TransferLeadership(Target::Node(self.victim)));
        self.wait_up_to(2);
    }

    fn stale_tail(&mut self) {
        let old = self.leader;
        let minority = self.cut_off_leader();
        self.futile_requests();
        // The tail may reach beyond everything that the next leader commits and compacts.
        for _ in 0..self.draw.count_of(&[(0, 2), (4, 1), (10, 1)]) {
            self.schedule.write_other_key(Target::Node(old));
        }
        self.wait_up_to(2);
        self.elect_outside(&minority);
        self.writes(0, 3);
        if self.draw.one_in(2) {
            self.compact();
        }
        self.victim = self.draw.of(&[(old, 2), (minority[minority.len() - 1], 1)]);
        self.release(100);
        self.wait_for_catch_up();
    }

    /// Clients and operators ask a leader that is cut off.
    pub(super) fn futile_requests(&mut self) {
        let voters = self.voters.clone();
        for _ in 0..self.draw.count(1, 4) {
            match self.draw.of(&[
                (Act::Write, 3),
                (Act::Read, 1),
                (Act::ChangeMembership, 3),
                (Act::Snapshot, 2),
                (Act::Transfer, 1),
            ]) {
                Act::ChangeMembership => self.change_membership(true),
                Act::Snapshot => self.schedule.act(Action::TakeSnapshot(Target::All)),
                act => self.act(act),
            }
            self.wait_up_to(3);
        }
        // A minority cannot commit a change of the membership.
        self.voters = voters;
    }

    /// Separates the leader from the majority. It often keeps the nodes without a vote, and as many voters as it can without
    /// having a quorum. Returns its side.
    pub(super) fn cut_off_leader(&mut self) -> Vec<u64> {
        let all = Vec::from_iter(1..=self.scenario.cluster.servers());
        let mut side = vec![self.leader];
        if !self.draw.one_in(4) {
            let mut room = (self.voters.len().saturating_sub(1) / 2).saturating_sub(1);
            let victim = self.draw.one_in(2).then_some(self.victim);
            for node in victim.into_iter().chain(all.iter().copied()) {
                let is_voter = self.voters.contains(&node);
                if !side.contains(&node) && (!is_voter || 0 < room) {
                    room -= usize::from(is_voter);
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
                self.schedule.impair(&[Impairment::Drop(Messages::of_link(node, other))]);
                self.schedule.impair(&[Impairment::Drop(Messages::of_link(other, node))]);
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
        self.wait_up_to(2);
        self.schedule.impair(&[Impairment::Down(self.victim)]);
        self.writes(0, 2);
        self.release(100);
        self.wait_for_catch_up();
    }

    fn compaction(&mut self) {
        self.schedule.cut_off(&[self.victim]);
        self.writes(1, 3);
        for _ in 0..self.draw.count_of(&[(0, 4), (1, 2), (2, 1)]) {
            self.change_membership(true);
            self.wait_for_change();
        }
        self.compact();
        self.writes(0, 1);
        self.release(100);
        self.wait_for_catch_up();
    }

    fn voter_leaves(&mut self) {
        let bystander = self.bystander();
        let node = self.draw.of(&[(self.leader, 1), (self.victim, 2), (bystander, 1)]);
        let remaining = self.voters.len().saturating_sub(1) as u64;
        if !self.voters.contains(&node)
            || remaining < 2
            || !self.system.declaration.supports_voters(remaining)
        {
            return;
        }
        self.voters.retain(|voter| *voter != node);
        if node != self.leader && self.draw.one_in(3) {
            // The node goes on believing that it has a vote.
            self.schedule.impair_for(&[Impairment::Drop(Messages::to(node))], Span(2 * ROUNDS.0));
        }
        let (mut learn, mut remove) = (Vec::new(), Vec::new());
        let stays = self.system.has(Feature::Learners) && self.draw.one_in(3);
        if stays { &mut learn } else { &mut remove }.push(Target::Node(node));
        let asked = Some(Target::Leader);
        self.schedule.act(Action::ChangeMembership { add: Vec::new(), learn, remove, node: asked });
        self.wait_for_change();
        if node == self.leader {
            let next = self.any_follower();
            self.replace_leader(next);
            self.victim = node;
        }
    }

    fn voter_joins(&mut self) {
        if self.voters.len() as u64 == self.scenario.cluster.servers() || self.draw.one_in(4) {
            self.voter_leaves();
            self.writes(0, 2);
        }
        let nodes = 1..=self.scenario.cluster.servers();
        let newcomers = Vec::from_iter(nodes.filter(|node| !self.voters.contains(node)));
        if newcomers.is_empty() || !self.system.declaration.supports_voters(self.voters.len() as u64 + 1) {
            return;
        }
        if self.draw.one_in(2) {
            self.compact();
        }
        let node = self.draw.any_of(&newcomers);
        let newcomer = vec![Target::Node(node)];
        let asked = Some(Target::Leader);
        if self.system.has(Feature::Learners) && !self.scenario.cluster.learners.contains(&node) {
            let (add, learn, remove) = (Vec::new(), newcomer.clone(), Vec::new());
            self.schedule.act(Action::ChangeMembership { add, learn, remove, node: asked });
            self.schedule.wait(self.heartbeat());
        }
        let (learn, remove) = (Vec::new(), Vec::new());
        self.schedule.act(Action::ChangeMembership { add: newcomer, learn, remove, node: asked });
        self.voters.push(node);
        if node != self.leader {
            self.victim = node;
        }
        self.wait_for_change();
    }

    /// The leader commits writes one after the other.
    pub(crate) fn writes(&mut self, least: u64, most: u64) {
        for _ in 0..self.draw.count(least, most) {
            let key = self.draw.below(KEYS);
            self.write_key(key, self.leader);
            self.schedule.wait(ROUNDS);
        }
    }

    fn compact(&mut self) {
        let node = self.draw.any_of(&[Target::Leader, Target::All]);
        self.schedule.act(Action::TakeSnapshot(node));
        self.schedule.wait(Span(ROUNDS.0 / 2));
    }

    /// Usually long enough, but sometimes the next episode begins while the node is still catching up.
    fn wait_for_catch_up(&mut self) {
        if self.draw.one_in(6) {
            // What the node receives now is still on its way to the disk during the next episode.
            let sync = Span::millis(self.draw.between(5, 100));
            self.schedule.impair_for(&[Impairment::SlowDisk(self.victim, sync)], self.timeouts(1));
        }
        if self.draw.one_in(3) {
            let heartbeat = self.scenario.cluster.heartbeat_interval;
            self.schedule.wait(Span::micros(self.draw.below(heartbeat.0 / 1_000 + 1)));
            self.wait_up_to(3);
        } else {
            self.schedule.wait(Span(self.heartbeat().0 + ROUNDS.0));
        }
    }

    /// Usually long enough to commit a change of the membership.
    fn wait_for_change(&mut self) {
        if self.draw.one_in(4) { self.wait_up_to(2) } else { self.schedule.wait(ROUNDS) }
    }
}
