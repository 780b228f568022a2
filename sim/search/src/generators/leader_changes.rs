//! One leader after the other, in rounds of equal length. Each has a bare quorum of its own, with which it campaigns, takes a
//! write and answers a read. Most proofs of consensus protocols are about such runs, as that of Raft's Figure 8.
//!
//! Two quorums may share a single node, so that all depends on what this node has kept. And because all rounds have the same
//! layout, a message that is whole rounds late arrives just when its receiver waits for one of its kind.
//!
//! A scenario has only a few kinds of [`RoundFault`], but those in many rounds: most bugs need two or three kinds at once, and
//! are hidden by the others.

use super::language::draw::Odds::{Never, OneIn};
use super::language::schedule::{Impairment, Messages};
use super::language::script::{FIRST_LEADER, LATENCY, Script};
use super::language::settings::Setting::*;
use crate::base::capabilities::Feature;
use crate::base::quorums;
use crate::base::time::Span;
use crate::scenarios::model::{Action, ReadModeName};
use crate::scenarios::scalar::Target;

#[derive(Clone, Copy, PartialEq, Eq)]
enum RoundFault {
    /// A member's writes do not become durable in this round, and are lost at its end.
    Forgetting,
    /// A member's writes become durable only in the next round.
    LateWrites,
    Restart,
    /// One link is slower than the others for a while.
    SlowLink,
    /// What the other nodes send, or would receive, arrives in a later round.
    LateOutsiders,
    /// What the leader sends or receives arrives again in a later round.
    Repetition,
    /// The leader loses its quorum in the middle of the round.
    Interruption,
    /// The leader is elected by other nodes than those that get its write.
    OtherVoters,
    /// A node outside the quorum campaigns at the same time.
    Rival,
    /// Clients ask a node outside the quorum, which may have led before.
    StaleLeader,
    /// Several writes are under way at once.
    Pipelining,
    /// Clients read at one node before, during and after the write.
    Reads,
    Snapshot,
}

const FAULTS: [(RoundFault, u32); 13] = [
    (RoundFault::Forgetting, 6),
    (RoundFault::LateWrites, 2),
    (RoundFault::Restart, 4),
    (RoundFault::SlowLink, 3),
    (RoundFault::LateOutsiders, 4),
    (RoundFault::Repetition, 3),
    (RoundFault::Interruption, 5),
    (RoundFault::OtherVoters, 2),
    (RoundFault::Rival, 2),
    (RoundFault::StaleLeader, 2),
    (RoundFault::Pipelining, 2),
    (RoundFault::Reads, 2),
    (RoundFault::Snapshot, 2),
];

/// The times of a round, in milliseconds from its start. It begins with the election.
#[derive(Clone, Copy)]
pub(crate) struct Layout {
    write: u64,
    read: u64,
    end: u64,
}

/// The write of a new client takes two round trips, and a read one.
pub(crate) const BY_CAMPAIGN: Layout = Layout { write: 36, read: 66, end: 84 };
/// For systems that notice a failure only by their timeouts, which pass before the write.
const BY_TIMEOUT: Layout = Layout { write: 166, read: 196, end: 214 };

struct Quorum {
    leader: u64,
    /// The quorum's members, other than the leader.
    partners: Vec<u64>,
    outsiders: Vec<u64>,
}

struct Round {
    start: Span,
    layout: Layout,
    quorum: Quorum,
    previous_leader: u64,
    /// A member that also belongs to the next quorum.
    shared: u64,
    /// The number of rounds after this one.
    left: u64,
    faults: Vec<RoundFault>,
}

/// One in so many runs have [short-lived leaders](super::short_lived_leaders) instead. With the two shares of this generator,
/// these are about equally many runs for a Raft and for any other system.
const SHORT_LIVED_IN_RAFT: u64 = 4;
const SHORT_LIVED_IN_OTHERS: u64 = 20;

pub(super) fn write(script: &mut Script<'_>) {
    let odds = if script.system.shows_raft_state() { SHORT_LIVED_IN_RAFT } else { SHORT_LIVED_IN_OTHERS };
    if script.draw.is_extreme(odds) {
        return super::short_lived_leaders::write(script);
    }
    let by_timeout = !script.system.shows_raft_state() && script.draw.one_in(5);
    let (layout, timeout, heartbeat) = match by_timeout {
        true => (BY_TIMEOUT, 60, 20),
        false => (BY_CAMPAIGN, 600, script.draw.of(&[(BY_CAMPAIGN.end / 2, 1), (2 * BY_CAMPAIGN.end, 2)])),
    };
    let nodes = script.draw.of(&[(3, 16), (4, 1), (5, 2)]);
    script.cluster_of(nodes, timeout);
    // Voters that hear a leader would ignore the campaigns.
    script.choose(&[CheckQuorum(Never), Leases(Never)]);
    script.choose(&[Learner(Never), PreVote(OneIn(6)), HeartbeatMillis(&[(heartbeat, 1)])]);
    script.prepare_moves();
    let count = script.draw.count(3, 6);
    script.rounds(FIRST_LEADER, count, layout);
}

impl Script<'_> {
    /// Some rounds, of which `first` leads the first.
    pub(crate) fn rounds(&mut self, first: u64, count: u64, layout: Layout) {
        let is_possible = |fault| fault != RoundFault::Snapshot || self.system.has(Feature::Snapshots);
        let weights = FAULTS.map(|(fault, weight)| (fault, weight * u32::from(is_possible(fault))));
        let faults = Vec::from_iter((0..self.draw.between(2, 4)).map(|_| self.draw.of(&weights)));
        // In some protocols, only the next node can lead.
        let (in_turn, reads) = (self.draw.one_in(5), self.draw.one_in(2));
        let mut quorum = self.quorum_of(first, None);
        for left in (0..count).rev() {
            let next_leader =
                if in_turn { quorum.leader % self.scenario.cluster.nodes + 1 } else { self.any_node() };
            let next = self.quorum_of(next_leader, Some(&quorum));
            let shared = quorum.partners.iter().copied().find(|node| !next.outsiders.contains(node));
            let shared = shared.unwrap_or(quorum.leader);
            let mut faults = faults.clone();
            faults.retain(|_| self.draw.one_in(2));
            let (start, previous_leader) = (self.schedule.now, self.leader);
            self.round(&Round { start, layout, quorum, previous_leader, shared, left, faults }, reads);
            quorum = next;
        }
    }

    /// Mostly a bare majority, which has as little in common with the `previous` one as possible.
    fn quorum_of(&mut self, leader: u64, previous: Option<&Quorum>) -> Quorum {
        let mut partners = Vec::new();
        for node in self.voters.iter().filter(|node| **node != leader) {
            partners.insert(self.draw.below(partners.len() as u64 + 1) as usize, *node);
        }
        if let Some(previous) = previous.filter(|_| !self.draw.one_in(4)) {
            let (new, old): (Vec<_>, Vec<_>) =
                partners.iter().partition(|node| previous.outsiders.contains(node));
            partners = [new, old].concat();
        }
        let size = self.system.declaration.design.quorums.size(quorums::Quorum::Both, self.voters.len());
        let (bare, all) = (size - 1, partners.len());
        let count = self.draw.of(&[(bare, 13), (all, 2), (bare.saturating_sub(1), 1)]).min(all);
        Quorum { leader, outsiders: partners.split_off(count), partners }
    }

    fn round(&mut self, round: &Round, reads: bool) {
        let Round { layout, quorum, .. } = round;
        self.make_leader(quorum.leader);
        self.victim = quorum.partners.first().copied().unwrap_or(self.victim);
        if round.faults.contains(&RoundFault::OtherVoters) {
            let voters = self.quorum_of(quorum.leader, Some(quorum));
            // Without a leader, the first round trip of each write takes the place of the election.
            let is_leaderless = !self.system.shows_raft_state() && self.varies(2);
            let elected = if is_leaderless { layout.write + 9 } else { layout.write / 3 };
            self.exclude(round, &voters.outsiders, elected);
            self.go_to(round, elected);
        }
        self.exclude(round, &quorum.outsiders, layout.end);
        if round.start == Span::ZERO || round.previous_leader != quorum.leader || self.draw.one_in(2) {
            self.go_to(round, 1);
            self.campaign(quorum.leader);
        }
        if !self.draw.one_in(4) {
            self.go_to(round, layout.write);
            self.schedule.append(Target::Node(quorum.leader));
        }
        if reads && !self.draw.one_in(4) {
            self.go_to(round, layout.read);
            self.schedule.read(Target::Node(quorum.leader), ReadModeName::Leader);
        }
        round.faults.iter().for_each(|fault| self.fault(round, *fault));
        self.go_to(round, layout.end - 1);
        self.release(100);
    }

    fn go_to(&mut self, round: &Round, millis: u64) {
        self.schedule.now = Span(round.start.0 + Span::millis(millis).0);
    }

    /// Until this time of the round, no message of these nodes arrives. Mostly they get none either.
    fn exclude(&mut self, round: &Round, nodes: &[u64], until: u64) {
        let are_late = round.faults.contains(&RoundFault::LateOutsiders);
        for &node in nodes {
            let listens = self.draw.one_in(if are_late { 2 } else { 6 });
            if listens && until == round.layout.end && self.draw.one_in(2) {
                // It gets an entry, but not that it is committed.
                let (now, deaf) =
                    (self.schedule.now, self.draw.between(round.layout.write, round.layout.read));
                self.go_to(round, deaf);
                self.schedule.impair(&[Impairment::Drop(Messages::to(node))]);
                self.schedule.now = now;
            }
            let directions = [Messages::from(node), Messages::to(node)];
            for &messages in &directions[..if listens { 1 } else { 2 }] {
                let rest = self.time_until(round, until);
                if are_late && !self.draw.one_in(4) {
                    self.postpone(round, Messages { within: Some(rest), ..messages }, Impairment::Hold);
                } else {
                    self.schedule
                        .impair_for(&[Impairment::Drop(messages), Impairment::Separate(node, node)], rest);
                }
            }
        }
    }

    fn time_until(&self, round: &Round, millis: u64) -> Span {
        Span(round.start.0 + Span::millis(millis).0 - self.schedule.now.0)
    }

    /// Messages arrive in a later round, at their usual time or just before the real ones.
    fn postpone(&mut self, round: &Round, messages: Messages, impairment: fn(Messages) -> Impairment) {
        let messages = Messages {
            within: messages.within.or(Some(self.time_until(round, round.layout.end))),
            ..messages
        };
        let rounds = self.draw.between(1, round.left.max(1));
        let delay = Span::millis(rounds * round.layout.end + self.draw.any_of(&[0, 2, 5]));
        self.schedule.impair_for(&[impairment(messages), Impairment::Hold(messages)], delay);
    }

    fn fault(&mut self, round: &Round, fault: RoundFault) {
        let Round { layout, quorum: Quorum { outsiders, .. }, previous_leader, shared, .. } = round;
        let (leader, partner) = (self.leader, self.victim);
        let outsider = outsiders.iter().find(|node| *node == previous_leader).or(outsiders.first()).copied();
        let any_time = self.draw.between(2, layout.read);
        self.go_to(round, 0);
        match (fault, outsider) {
            (RoundFault::Forgetting, _) => {
                let millis = self.draw.any_of(&[0, any_time / 4, any_time, layout.write - 1]);
                self.go_to(round, millis);
                let node = self.draw.of(&[(*shared, 4), (leader, 1), (partner, 1)]);
                self.schedule.impair(&[Impairment::LoseWrites(node)]);
            }
            (RoundFault::LateWrites, _) if 0 < round.left => {
                self.go_to(round, layout.write - 1);
                let length = Span::millis(layout.end - layout.write + any_time);
                self.schedule.impair_for(&[Impairment::StallDisk(*shared)], length);
            }
            (RoundFault::SlowLink, _) => {
                let other = self.draw.any_of(&[partner, outsider.unwrap_or(partner)]);
                let millis = self.draw.any_of(&[0, any_time, layout.write - 1]);
                self.go_to(round, millis);
                self.slow_link(other);
            }
            (RoundFault::Reads, _) => {
                let node = Target::Node(self.any_node());
                for millis in [any_time, layout.write, layout.read] {
                    self.go_to(round, millis);
                    self.schedule.read(node, ReadModeName::Follower);
                }
            }
            (RoundFault::Restart, _) => {
                let [leader, partner, previous] = [leader, partner, *previous_leader].map(Target::Node);
                let node = self.draw.any_of(&[leader, partner, previous, Target::All]);
                self.restart(node);
            }
            (RoundFault::Repetition, _) => {
                let messages = self.draw.any_of(&[Messages::to(leader), Messages::from(leader)]);
                self.postpone(round, messages, Impairment::Repeat);
            }
            (RoundFault::Interruption, _) => {
                let millis = self.draw.any_of(&[any_time / 4 + 2, any_time, layout.write - 1]);
                self.go_to(round, millis);
                self.interrupt_leader(round);
            }
            (RoundFault::Rival, Some(rival)) => self.rival(round, rival, partner),
            (RoundFault::StaleLeader, Some(node)) => {
                self.go_to(round, layout.write);
                (0..self.draw.count_of(&[(0, 2), (1, 2), (10, 1)]))
                    .for_each(|_| self.schedule.write_other_key(Target::Node(node)));
                self.go_to(round, layout.read);
                self.schedule.read(Target::Node(node), ReadModeName::Leader);
            }
            (RoundFault::Pipelining, _) => {
                for _ in 0..self.draw.between(1, 3) {
                    let millis = self.draw.between(layout.write - 10, layout.read);
                    self.go_to(round, millis);
                    self.schedule.append(Target::Node(leader));
                }
            }
            (RoundFault::Snapshot, _) => {
                let millis = self.draw.any_of(&[any_time, layout.read]);
                self.go_to(round, millis);
                let node = self.draw.any_of(&[Target::Node(leader), Target::Node(partner), Target::All]);
                self.schedule.act(Action::TakeSnapshot(node));
            }
            (RoundFault::LateOutsiders | RoundFault::OtherVoters | RoundFault::LateWrites, _) | (_, None) => {
            }
        }
    }

    /// For some round trips, one direction between the leader and `other` is slow.
    fn slow_link(&mut self, other: u64) {
        let (from, to) = self.draw.any_of(&[(self.leader, other), (other, self.leader)]);
        let within = Some(Span(self.draw.between(1, 4) * 2 * LATENCY.0));
        let messages = Messages { within, ..Messages::of_link(from, to) };
        self.schedule.impair_for(&[Impairment::Hold(messages)], Span(self.draw.between(2, 8) * LATENCY.0));
    }

    /// For the rest of the round, the leader reaches or hears no node.
    fn interrupt_leader(&mut self, round: &Round) {
        let leader = self.leader;
        let messages = self.draw.of(&[(Messages::from(leader), 2), (Messages::to(leader), 1)]);
        if self.draw.one_in(2) {
            self.postpone(round, messages, Impairment::Hold);
        } else {
            self.schedule.impair(&[Impairment::Drop(messages), Impairment::Separate(leader, leader)]);
        }
    }

    /// The `voter` hears the rival too, a little later, and both candidates get a write.
    fn rival(&mut self, round: &Round, rival: u64, voter: u64) {
        let late = Span(self.draw.between(1, 5) * LATENCY.0);
        let within = Some(self.time_until(round, round.layout.end));
        for (from, to, delay) in [(rival, voter, late), (voter, rival, LATENCY)] {
            let messages = Messages { within, ..Messages::of_link(from, to) };
            self.schedule.impair_for(&[Impairment::Hold(messages)], delay);
        }
        self.go_to(round, 1);
        self.schedule.act(Action::Campaign(Target::Node(rival)));
        self.go_to(round, round.layout.write);
        self.schedule.append(Target::Node(rival));
    }
}
