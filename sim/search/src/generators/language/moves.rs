//! The moves that follow one another. Each draws its details, aims at the leader or the victim of a
//! [`Script`], and does what the system supports.

use super::schedule::{Impairment, Messages, SYNC};
use super::script::{LATENCY, ROUNDS, Script};
use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenarios::model::{Action, ReadModeName};
use crate::scenarios::scalar::Target;

/// What clients and operators do, and restarts.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Act {
    Write,
    Read,
    Snapshot,
    ChangeMembership,
    Transfer,
    Campaign,
    Restart,
}

impl Script<'_> {
    /// Impairs one to three of: what the victim hears, what the leader hears, whom the leader reaches, and a disk.
    pub(crate) fn impair(&mut self) {
        let mut kinds = vec![(0, 4), (1, 4), (2, 2), (3, 3)];
        for _ in 0..self.draw.of(&[(1, 4), (2, 3), (3, 1)]) {
            let kind = self.draw.of(&kinds);
            kinds.retain(|(other, _)| *other != kind);
            match kind {
                0 => self.impair_victim(),
                1 => self.impair_replies(),
                2 => self.limit_reach(),
                _ => {
                    let node = self.draw.of(&[(self.victim, 3), (self.leader, 1)]);
                    self.impair_disk(node);
                }
            }
        }
    }

    /// The victim gets the leader's messages late, twice or not at all.
    pub(crate) fn impair_victim(&mut self) {
        use MessageKind::*;
        let victim = self.victim;
        match self.draw.below(8) {
            0 => self.schedule.impair(&[Impairment::Down(victim)]),
            1 => self.schedule.impair(&[Impairment::Separate(victim, victim)]),
            _ => {
                let messages = self.some_of(
                    Messages::of_link(self.leader, victim),
                    &[AppendEntries, InstallSnapshot, RequestVote, TimeoutNow],
                );
                self.impair_messages(messages, victim);
            }
        }
    }

    /// The leader gets the messages of the victim, or of all nodes, late, twice or not at all.
    pub(crate) fn impair_replies(&mut self) {
        use MessageKind::*;
        let all = self.draw.any_of(&[Messages::of_link(self.victim, self.leader), Messages::to(self.leader)]);
        let messages = self.some_of(all, &[AppendReply, AppendReply, VoteReply, RequestVote]);
        self.impair_messages(messages, self.victim);
    }

    /// Drops, holds or repeats messages from or to `node`.
    pub(crate) fn impair_messages(&mut self, messages: Messages, node: u64) {
        if self.draw.one_in(3) {
            self.schedule.impair(&[Impairment::Drop(messages), Impairment::Separate(node, node)]);
        } else {
            self.delay(messages, node);
        }
    }

    /// Holds or repeats messages. If the system supports neither, all messages of `node` wait.
    pub(crate) fn delay(&mut self, messages: Messages, node: u64) {
        use Impairment::*;
        let choices =
            [Repeat(messages), Hold(messages), Hold(Messages { kind: None, ..messages }), Clog(node)];
        self.schedule.impair(&choices[usize::from(!self.draw.one_in(3))..]);
    }

    /// What the leader sends reaches the victim or no node.
    pub(crate) fn limit_reach(&mut self) {
        let reached = self.draw.of(&[(self.victim, 3), (self.leader, 1)]);
        self.reach_only(reached);
    }

    pub(crate) fn reach_only(&mut self, reached: u64) {
        for to in (1..=self.scenario.cluster.servers()).filter(|node| ![self.leader, reached].contains(node))
        {
            let messages = Messages::of_link(self.leader, to);
            self.schedule.impair(&[Impairment::Drop(messages), Impairment::Hold(messages)]);
        }
    }

    /// The writes of a node take some round trips, become durable only at the release, or are lost in a crash then.
    pub(crate) fn impair_disk(&mut self, node: u64) {
        let slow = Impairment::SlowDisk(node, Span::millis(self.draw.count(5, 60)));
        let choices = [Impairment::LoseWrites(node), Impairment::StallDisk(node), slow];
        self.schedule.impair(&choices[self.draw.below(3) as usize..]);
    }

    /// Perhaps only those messages of one of the `kinds`, or only the first ones.
    fn some_of(&mut self, messages: Messages, kinds: &[MessageKind]) -> Messages {
        let kind = (self.system.shows_raft_state() && self.draw.one_in(4)).then(|| self.draw.any_of(kinds));
        let within = self.draw.any_of(&[Some(ROUNDS), Some(self.heartbeat()), None, None]);
        Messages { kind, within: within.filter(|_| kind.is_none()), ..messages }
    }

    /// Ends each impairment with a probability of `percent`.
    pub(crate) fn release(&mut self, percent: u64) {
        self.schedule.release(&mut |_| self.draw.below(100) < percent);
    }

    pub(crate) fn any_act(&mut self) -> Act {
        let if_has = |feature, weight| if self.system.has(feature) { weight } else { 0 };
        self.draw.of(&[
            (Act::Write, 8),
            (Act::Read, 3),
            (Act::Snapshot, if_has(Feature::Snapshots, 6)),
            (Act::ChangeMembership, if_has(Feature::MembershipChanges, 2)),
            (Act::Transfer, if_has(Feature::LeadershipTransfer, 2)),
            (Act::Campaign, 1),
            (Act::Restart, 2),
        ])
    }

    /// Some acts, of which the next often begins before the last has had its effect.
    pub(crate) fn acts(&mut self, least: u64, most: u64) {
        for _ in 0..self.draw.count(least, most) {
            let act = self.any_act();
            self.act(act);
            match self.draw.below(6) {
                0 | 1 => self.wait_up_to(2),
                2..5 => self.schedule.wait(ROUNDS),
                _ => self.schedule.wait(self.heartbeat()),
            }
        }
    }

    pub(crate) fn act(&mut self, act: Act) {
        let [leader, victim, any] = [self.leader, self.victim, self.any_node()].map(Target::Node);
        match act {
            Act::Write => self.write(),
            Act::Read => {
                let node = self.draw.any_of(&[leader, victim, victim, any]);
                // No client writes the second key.
                let key = self.draw.of(&[("a0", 3), ("a", 1)]);
                let mode = self.draw.of(&[(ReadModeName::Follower, 3), (ReadModeName::Stale, 1)]);
                self.schedule.read_key(key, node, mode);
            }
            Act::Snapshot => {
                let node = self.draw.any_of(&[leader, victim, Target::All]);
                self.schedule.act(Action::TakeSnapshot(node));
            }
            Act::ChangeMembership => {
                let once = self.draw.one_in(2);
                self.change_membership(once);
            }
            Act::Transfer => self.schedule.act(Action::TransferLeadership(victim)),
            Act::Campaign => self.schedule.act(Action::Campaign(victim)),
            Act::Restart => {
                let node = self.draw.any_of(&[leader, victim, any, Target::All]);
                self.restart(node);
            }
        }
    }

    /// One or two clients write at the leader.
    pub(crate) fn write(&mut self) {
        for _ in 0..self.draw.of(&[(1, 3), (2, 1)]) {
            let leader = Target::Node(self.leader);
            if self.draw.one_in(3) { self.schedule.write_as(0, leader) } else { self.schedule.write(leader) }
        }
    }

    pub(crate) fn restart(&mut self, node: Target) {
        self.schedule.act(Action::Crash(vec![node]));
        self.schedule.act(Action::Restart(vec![node]));
    }

    /// Gives a vote to a node that has none, or takes one away: with one request to the leader, or with retries.
    pub(crate) fn change_membership(&mut self, once: bool) {
        self.change_one_vote(once.then_some(Target::Node(self.leader)));
    }

    /// The same with one request to the `asked` node, or with retries if there is none.
    pub(crate) fn change_one_vote(&mut self, asked: Option<Target>) {
        let cluster = &self.scenario.cluster;
        let newcomers = cluster.learners.iter().copied().chain(cluster.nodes + 1..=cluster.servers());
        let (declaration, voters) = (&self.system.declaration, self.voters.len() as u64);
        let may_grow = declaration.supports_voters(voters + 1);
        let newcomer = newcomers.into_iter().find(|node| may_grow && !self.voters.contains(node));
        let may_shrink = 0 < voters && declaration.supports_voters(voters - 1);
        let (mut add, mut learn, mut remove) = (Vec::new(), Vec::new(), Vec::new());
        match newcomer {
            Some(node) if !may_shrink || !self.draw.one_in(5) => {
                self.voters.push(node);
                add.push(Target::Node(node));
            }
            _ if may_shrink => {
                let leads = self.voters.contains(&self.leader) && self.draw.one_in(2);
                let node = if leads {
                    self.leader
                } else if self.draw.one_in(6) {
                    self.victim
                } else {
                    self.bystander()
                };
                self.voters.retain(|voter| *voter != node);
                let stays = self.system.has(Feature::Learners) && self.draw.one_in(6);
                if stays { &mut learn } else { &mut remove }.push(Target::Node(node));
            }
            _ => return,
        }
        self.schedule.act(Action::ChangeMembership { add, learn, remove, node: asked });
    }

    /// Tries to make `next` the leader, with or without the knowledge of the old one.
    pub(crate) fn change_leader(&mut self, next: u64) {
        match self.draw.below(6) {
            _ if next == self.leader => {}
            0 | 1 => self.elect(next),
            2 => {
                let old = self.leader;
                self.schedule.impair(&[self.draw.any_of(&[Impairment::Down(old), Impairment::Pause(old)])]);
                self.wait_for_election(next);
            }
            _ => self.depose(next),
        }
    }

    /// Tries to make `next` the leader, by a transfer or a campaign.
    pub(crate) fn elect(&mut self, next: u64) {
        if self.system.has(Feature::LeadershipTransfer) && self.draw.one_in(self.campaign_odds() + 1) {
            self.schedule.act(Action::TransferLeadership(Target::Node(next)));
            self.schedule.wait(Span(LATENCY.0 + SYNC.0));
        }
        self.campaign(next);
        self.make_leader(next);
        self.schedule.wait(Span(5 * LATENCY.0));
    }

    /// As [`Self::elect`], but in the way that works most often, for a plot whose next moves depend on the result.
    pub(crate) fn appoint(&mut self, next: u64) {
        if self.system.has(Feature::LeadershipTransfer) {
            self.schedule.act(Action::TransferLeadership(Target::Node(next)));
            self.make_leader(next);
            self.schedule.wait(ROUNDS);
        } else {
            self.overthrow(next);
        }
    }

    /// `next` campaigns while the leader is alive, and no other node remembers that leader.
    pub(crate) fn overthrow(&mut self, next: u64) {
        self.restart_all_but(&[next, self.leader]);
        self.schedule.act(Action::Campaign(Target::Node(next)));
        self.make_leader(next);
        self.schedule.wait(ROUNDS);
    }

    /// After a restart, no voter knows a leader to which it could be loyal.
    pub(crate) fn restart_all_but(&mut self, spared: &[u64]) {
        for other in (1..=self.scenario.cluster.nodes).filter(|other| !spared.contains(other)) {
            self.restart(Target::Node(other));
        }
    }

    /// Tries to make `next` the leader so that the old one does not learn of it. That one may still reach the victim.
    pub(crate) fn depose(&mut self, next: u64) {
        let old = self.leader;
        let transfers =
            self.system.has(Feature::LeadershipTransfer) && self.draw.one_in(self.campaign_odds() + 1);
        if transfers {
            self.schedule.act(Action::TransferLeadership(Target::Node(next)));
            self.schedule.wait(Span(LATENCY.0 + SYNC.0 / 2));
        }
        let is_spared = self.victim != next && (3 < self.voters.len() || !self.voters.contains(&self.victim));
        let separate = Impairment::Separate(old, if is_spared { self.victim } else { old });
        let choices = [Impairment::Drop(Messages::to(old)), separate, Impairment::Pause(old)];
        self.schedule.impair(&choices[usize::from(self.draw.one_in(if is_spared { 2 } else { 5 }))..]);
        if transfers {
            self.make_leader(next);
            self.schedule.wait(ROUNDS);
        } else {
            self.wait_for_election(next);
        }
    }

    /// How many campaigns there are for each transfer. Voters that hear a leader may ignore a campaign.
    fn campaign_odds(&self) -> u64 {
        u64::from(!self.scenario.cluster.uses_check_quorum(&self.system.declaration.capabilities))
    }

    /// The leader is out of reach, and `next` campaigns. A system that is not Raft may choose its leader itself, when its
    /// timeouts have passed.
    pub(crate) fn wait_for_election(&mut self, next: u64) {
        if self.draw.one_in(if self.system.shows_raft_state() { 8 } else { 3 }) {
            if self.leader != next {
                self.schedule.impair(&[Impairment::Drop(Messages::from(self.leader))]);
            }
            self.wait_one_of(&[self.timeouts(1), self.timeouts(2), self.timeouts(3)]);
        }
        self.campaign(next);
        self.make_leader(next);
        self.wait_one_of(&[Span(5 * LATENCY.0), ROUNDS]);
    }

    /// A node campaigns, often twice: its first attempt may only tell it how far behind it is.
    pub(crate) fn campaign(&mut self, node: u64) {
        if self.draw.one_in(3) {
            let spared = [node, self.leader, self.draw.any_of(&[node, self.victim])];
            self.restart_all_but(&spared);
        }
        self.schedule.act(Action::Campaign(Target::Node(node)));
        if self.draw.one_in(2) {
            self.schedule.wait(Span(3 * LATENCY.0));
            self.schedule.act(Action::Campaign(Target::Node(node)));
        }
    }

    /// The voters that a bare majority with the leader and the victim leaves out, and its other members.
    pub(crate) fn outsiders_and_partners(&self) -> (Vec<u64>, Vec<u64>) {
        let mut outsiders = self.voters.clone();
        outsiders.retain(|node| ![self.leader, self.victim].contains(node));
        let minority = (self.voters.len().max(1) - 1) / 2;
        let partners = outsiders.split_off(minority.min(outsiders.len()));
        (outsiders, partners)
    }

    /// Notes that `next` is meant to lead from here on.
    pub(crate) fn make_leader(&mut self, next: u64) {
        if self.victim == next {
            self.victim = self.leader;
        }
        self.leader = next;
    }

    /// Writes at the leader, and then reads at the `old` one and at the victim. The writer may move to the old one.
    pub(crate) fn probe(&mut self, old: u64) {
        let writer = self.schedule.next_client();
        self.schedule.write_as(writer, Target::Node(self.leader));
        self.schedule.wait(ROUNDS);
        let has_leases = self.scenario.cluster.lease_drift.is_some();
        let mode =
            if has_leases && !self.draw.one_in(3) { ReadModeName::Lease } else { ReadModeName::Leader };
        self.schedule.read(Target::Node(old), mode);
        if self.draw.one_in(2) {
            self.schedule.read(Target::Node(self.victim), ReadModeName::Follower);
        }
        if self.varies(5) {
            self.schedule.write_as(writer, Target::Node(old));
        }
        self.schedule.wait(Span(3 * LATENCY.0 / 2));
    }

    /// Releases nearly everything, acts, and perhaps changes the leader once more.
    pub(crate) fn recover(&mut self) {
        self.release(90);
        if self.draw.one_in(2) {
            self.schedule.wait_for_released();
        }
        self.wait_one_of(&[Span::ZERO, ROUNDS, self.heartbeat()]);
        self.acts(0, 1);
        if self.draw.one_in(4) {
            // What the victim has kept or lost decides the next recovery.
            let next = if self.draw.one_in(2) { self.victim } else { self.bystander() };
            self.change_leader(next);
        }
    }
}
