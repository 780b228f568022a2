//! One leader follows another, in rounds of equal length. Each has a bare quorum of its own, with which it wins an election, commits
//! a write and answers a read. Most proofs of consensus protocols are about such runs, for example Raft's Figure 8.
//!
//! Two quorums may share a single node, so that everything depends on what this node has kept. And because all rounds have the same
//! layout, a message that is whole rounds late arrives just when its receiver waits for one of its kind.
//!
//! A scenario has only a few kinds of [`RoundFault`], but those in many rounds: most bugs need two or three kinds at once, and
//! are hidden by the others.

use super::language::draw::Odds::{self, AllButOneIn, Never, OneIn};
use super::language::draw::{Weighted, only};
use super::language::schedule::{Impairment, Messages};
use super::language::script::{FIRST_LEADER, LATENCY, Script};
use super::language::settings::Setting::*;
use seaworthy_engine::base::cluster::quorums;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, ReadModeName};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

/// The run has [short-lived leaders](super::short_lived_leaders) instead. This generator's share is smaller for a Raft, so
/// the two odds give about equally many such runs.
const SHORT_LIVED_IN_RAFT: Odds = OneIn(4);
const SHORT_LIVED_IN_OTHERS: Odds = OneIn(20);

// The cluster. With the short timeout, the nodes elect their leaders themselves.
const ELECT_BY_TIMEOUT: Odds = OneIn(5);
const SHORT_TIMEOUT: Span = Span::millis(60);
const HEARTBEAT_MILLIS_WITH_SHORT_TIMEOUT: u64 = 20;
const LONG_TIMEOUT: Span = Span::millis(600);
const HEARTBEAT_MILLIS: Weighted<u64> = &[(BY_CAMPAIGN.end / 2, 1), (2 * BY_CAMPAIGN.end, 2)];
const NODES: Weighted<u64> = &[(3, 16), (4, 1), (5, 2)];

// The whole run.
const ROUND_COUNTS: RangeInclusive<u64> = 3..=6;
const LEADERS_TAKE_TURNS: Odds = OneIn(5);
const READS_IN_RUN: Odds = OneIn(2);
const FAULTS_PER_RUN: RangeInclusive<u64> = 2..=4;
const FAULTS: Weighted<RoundFault> = &[
    (RoundFault::LostWrites, 6),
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

// Each round.
const EACH_FAULT_IN_ROUND: Odds = OneIn(2);
const SMALLEST_OVERLAP: Odds = AllButOneIn(4);
const TREAT_AS_LEADERLESS: Odds = OneIn(2);
const SAME_LEADER_CAMPAIGNS_AGAIN: Odds = OneIn(2);
const WRITE_IN_ROUND: Odds = AllButOneIn(4);
const READ_IN_ROUND: Odds = AllButOneIn(4);

// The nodes outside the quorum.
const OUTSIDER_LISTENS: Odds = OneIn(6);
const LATE_OUTSIDER_LISTENS: Odds = OneIn(2);
const LISTENER_MISSES_COMMIT: Odds = OneIn(2);
const POSTPONE_OUTSIDER_MESSAGES: Odds = AllButOneIn(4);

// Single faults.
const POSTPONE_INTERRUPTED_MESSAGES: Odds = OneIn(2);
const WRITES_AT_STALE_LEADER: Weighted<u64> = &[(0, 2), (1, 2), (10, 1)];
const PIPELINED_WRITES: RangeInclusive<u64> = 1..=3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum RoundFault {
    /// A member's writes do not become durable in this round, and are lost at its end.
    LostWrites,
    /// A member's writes become durable only in the next round.
    LateWrites,
    Restart,
    /// One link is slower than the others for a while.
    SlowLink,
    /// The messages from and to the nodes outside the quorum arrive in a later round.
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

/// The times of a round, in milliseconds from its start. It begins with the election.
#[derive(Clone, Copy)]
pub(crate) struct Layout {
    write: u64,
    read: u64,
    end: u64,
}

// The times that all layouts share, in milliseconds.
const START_OF_ROUND: u64 = 0;
const CAMPAIGN_TIME: u64 = 1;
/// How long after its start a write's first round trip counts as over.
const FIRST_ROUND_TRIP: u64 = 9;
/// How long before the round's own write the pipelined ones may begin.
const PIPELINING_HEAD_START: u64 = 10;
/// What is added to a delay of whole rounds.
const EXTRA_DELAYS: [u64; 3] = [0, 2, 5];

impl Layout {
    fn just_before_write(self) -> u64 {
        self.write - 1
    }
}

/// The layout for leaders that are told to campaign. A new client's write takes two round trips, and a read takes one.
pub(crate) const BY_CAMPAIGN: Layout = Layout { write: 36, read: 66, end: 84 };
/// The layout for systems that notice a failure only by their timeouts, which expire before the write.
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
    /// A member of this quorum that also belongs to the next one.
    shared: u64,
    rounds_left: u64,
    faults: Vec<RoundFault>,
}

pub(super) fn write(script: &mut Script<'_>) {
    let odds = if script.system.shows_raft_state() { SHORT_LIVED_IN_RAFT } else { SHORT_LIVED_IN_OTHERS };
    if script.draw.chooses_extreme(odds) {
        return super::short_lived_leaders::write(script);
    }
    let by_timeout = !script.system.shows_raft_state() && script.draw.happens(ELECT_BY_TIMEOUT);
    let layout = if by_timeout { BY_TIMEOUT } else { BY_CAMPAIGN };
    let timeout = if by_timeout { SHORT_TIMEOUT } else { LONG_TIMEOUT };
    let heartbeat =
        if by_timeout { HEARTBEAT_MILLIS_WITH_SHORT_TIMEOUT } else { script.draw.of(HEARTBEAT_MILLIS) };
    let nodes = script.draw.of(NODES);
    script.cluster_of(nodes, timeout);
    // Voters that hear a leader would ignore the campaigns.
    script.choose(&[CheckQuorum(Never), Leases(Never)]);
    script.choose(&[Learner(Never), PreVote(OneIn(6)), HeartbeatMillis(&only(heartbeat))]);
    script.choose_victim_and_speeds();
    let count = script.draw.count(ROUND_COUNTS);
    script.rounds(FIRST_LEADER, count, layout);
}

impl Script<'_> {
    /// Adds `count` rounds. The node `first` leads the first of them.
    pub(crate) fn rounds(&mut self, first: u64, count: u64, layout: Layout) {
        let mut possible = FAULTS.to_vec();
        possible.retain(|(fault, _)| *fault != RoundFault::Snapshot || self.system.has(Feature::Snapshots));
        let mut faults_of_run = Vec::new();
        for _ in 0..self.draw.in_range(FAULTS_PER_RUN) {
            faults_of_run.push(self.draw.of(&possible));
        }
        // In some protocols, only the next node can lead.
        let in_turn = self.draw.happens(LEADERS_TAKE_TURNS);
        let has_reads = self.draw.happens(READS_IN_RUN);
        let mut quorum = self.quorum_of(first, None);
        for rounds_left in (0..count).rev() {
            let next_leader =
                if in_turn { quorum.leader % self.scenario.cluster.nodes + 1 } else { self.any_node() };
            let next = self.quorum_of(next_leader, Some(&quorum));
            let shared = quorum.partners.iter().copied().find(|node| !next.outsiders.contains(node));
            let mut faults = faults_of_run.clone();
            faults.retain(|_| self.draw.happens(EACH_FAULT_IN_ROUND));
            let round = Round {
                start: self.schedule.now,
                layout,
                previous_leader: self.leader,
                shared: shared.unwrap_or(quorum.leader),
                quorum,
                rounds_left,
                faults,
            };
            self.round(&round, has_reads);
            quorum = next;
        }
    }

    /// Draws a quorum for `leader`. It is mostly a bare majority that has as little in common with the `previous` one as possible.
    fn quorum_of(&mut self, leader: u64, previous: Option<&Quorum>) -> Quorum {
        // Shuffle the other voters. Those at the front will be the leader's partners.
        let mut partners = Vec::new();
        for node in self.voters.iter().filter(|node| **node != leader) {
            partners.insert(self.draw.below(partners.len() as u64 + 1) as usize, *node);
        }
        if let Some(previous) = previous
            && self.draw.happens(SMALLEST_OVERLAP)
        {
            let (former_outsiders, former_members): (Vec<_>, Vec<_>) =
                partners.iter().partition(|node| previous.outsiders.contains(node));
            partners = [former_outsiders, former_members].concat();
        }
        let size = self.system.declaration.design.quorums.size(quorums::Quorum::Both, self.voters.len());
        let just_enough = size - 1;
        let too_few = just_enough.saturating_sub(1);
        let all = partners.len();
        let count = self.draw.of(&[(just_enough, 13), (all, 2), (too_few, 1)]).min(all);
        let outsiders = partners.split_off(count);
        Quorum { leader, partners, outsiders }
    }

    fn round(&mut self, round: &Round, has_reads: bool) {
        let Round { layout, quorum, .. } = round;
        self.assume_leader_is(quorum.leader);
        self.victim = quorum.partners.first().copied().unwrap_or(self.victim);
        if round.faults.contains(&RoundFault::OtherVoters) {
            let voters = self.quorum_of(quorum.leader, Some(quorum));
            // Without a leader, the first round trip of each write takes the place of the election.
            let is_leaderless =
                !self.system.shows_raft_state() && self.chooses_variation(TREAT_AS_LEADERLESS);
            let end_of_election =
                if is_leaderless { layout.write + FIRST_ROUND_TRIP } else { layout.write / 3 };
            self.silence_outsiders(round, &voters.outsiders, end_of_election);
            self.set_time_in_round(round, end_of_election);
        }
        self.silence_outsiders(round, &quorum.outsiders, layout.end);
        let needs_election = round.start == Span::ZERO || round.previous_leader != quorum.leader;
        if needs_election || self.draw.happens(SAME_LEADER_CAMPAIGNS_AGAIN) {
            self.set_time_in_round(round, CAMPAIGN_TIME);
            self.campaign(quorum.leader);
        }
        if self.draw.happens(WRITE_IN_ROUND) {
            self.set_time_in_round(round, layout.write);
            self.schedule.append(Target::Node(quorum.leader));
        }
        if has_reads && self.draw.happens(READ_IN_ROUND) {
            self.set_time_in_round(round, layout.read);
            self.schedule.read(Target::Node(quorum.leader), ReadModeName::Leader);
        }
        for &fault in &round.faults {
            self.add_round_fault(round, fault);
        }
        // The release takes a millisecond, and so ends with the round.
        self.set_time_in_round(round, layout.end - 1);
        self.release_all_impairments();
    }

    /// Moves the schedule forward or back to this time of the round.
    fn set_time_in_round(&mut self, round: &Round, millis: u64) {
        self.schedule.now = round.start + Span::millis(millis);
    }

    fn set_time_to_any_of(&mut self, round: &Round, times: &[u64]) {
        let millis = self.draw.any_of(times);
        self.set_time_in_round(round, millis);
    }

    /// Until this time of the round, no message from these nodes arrives. Mostly they receive none either.
    fn silence_outsiders(&mut self, round: &Round, nodes: &[u64], until: u64) {
        let are_late = round.faults.contains(&RoundFault::LateOutsiders);
        for &node in nodes {
            let listens = self.draw.happens(if are_late { LATE_OUTSIDER_LISTENS } else { OUTSIDER_LISTENS });
            let lasts_whole_round = until == round.layout.end;
            if listens && lasts_whole_round && self.draw.happens(LISTENER_MISSES_COMMIT) {
                // The node receives an entry, but doesn't learn that it is committed.
                let now = self.schedule.now;
                let deaf_from = self.draw.between(round.layout.write, round.layout.read);
                self.set_time_in_round(round, deaf_from);
                self.schedule.impair(Impairment::Drop(Messages::to(node)));
                self.schedule.now = now;
            }
            let mut directions = vec![Messages::from(node)];
            if !listens {
                directions.push(Messages::to(node));
            }
            for messages in directions {
                let rest = self.time_until(round, until);
                if are_late && self.draw.happens(POSTPONE_OUTSIDER_MESSAGES) {
                    self.postpone_to_later_round(
                        round,
                        Messages { within: Some(rest), ..messages },
                        Impairment::Hold,
                    );
                } else {
                    self.schedule
                        .impair_for(&[Impairment::Drop(messages), Impairment::isolation_of(node)], rest);
                }
            }
        }
    }

    fn time_until(&self, round: &Round, millis: u64) -> Span {
        round.start + Span::millis(millis) - self.schedule.now
    }

    /// Messages arrive in a later round, at their usual time or just before the real ones.
    fn postpone_to_later_round(
        &mut self,
        round: &Round,
        messages: Messages,
        impairment: fn(Messages) -> Impairment,
    ) {
        let rest_of_round = self.time_until(round, round.layout.end);
        let messages = Messages { within: Some(messages.within.unwrap_or(rest_of_round)), ..messages };
        let rounds = self.draw.between(1, round.rounds_left.max(1));
        let delay = Span::millis(rounds * round.layout.end + self.draw.any_of(&EXTRA_DELAYS));
        self.schedule.impair_for(&[impairment(messages), Impairment::Hold(messages)], delay);
    }

    fn add_round_fault(&mut self, round: &Round, fault: RoundFault) {
        let Round { layout, quorum: Quorum { outsiders, .. }, previous_leader, shared, .. } = round;
        let leader = self.leader;
        let partner = self.victim;
        // The previous leader is the most interesting outsider.
        let outsider = if outsiders.contains(previous_leader) {
            Some(*previous_leader)
        } else {
            outsiders.first().copied()
        };
        let any_time = self.draw.between(2, layout.read);
        let early_time = any_time / 4;
        self.set_time_in_round(round, START_OF_ROUND);
        match (fault, outsider) {
            (RoundFault::LostWrites, _) => {
                self.set_time_to_any_of(
                    round,
                    &[START_OF_ROUND, early_time, any_time, layout.just_before_write()],
                );
                let node = self.draw.of(&[(*shared, 4), (leader, 1), (partner, 1)]);
                self.schedule.impair(Impairment::LoseWrites(node));
            }
            (RoundFault::LateWrites, _) if 0 < round.rounds_left => {
                self.set_time_in_round(round, layout.just_before_write());
                let length = Span::millis(layout.end - layout.write + any_time);
                self.schedule.impair_for(&[Impairment::StallDisk(*shared)], length);
            }
            (RoundFault::SlowLink, _) => {
                let other = self.draw.any_of(&[partner, outsider.unwrap_or(partner)]);
                self.set_time_to_any_of(round, &[START_OF_ROUND, any_time, layout.just_before_write()]);
                self.slow_link(other);
            }
            (RoundFault::Reads, _) => {
                let node = Target::Node(self.any_node());
                for millis in [any_time, layout.write, layout.read] {
                    self.set_time_in_round(round, millis);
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
                self.postpone_to_later_round(round, messages, Impairment::Repeat);
            }
            (RoundFault::Interruption, _) => {
                let after_campaign = early_time + 2;
                self.set_time_to_any_of(round, &[after_campaign, any_time, layout.just_before_write()]);
                self.interrupt_leader(round);
            }
            (RoundFault::Rival, Some(rival)) => self.add_rival(round, rival, partner),
            (RoundFault::StaleLeader, Some(node)) => {
                self.set_time_in_round(round, layout.write);
                for _ in 0..self.draw.count_of(WRITES_AT_STALE_LEADER) {
                    self.schedule.write_other_key(Target::Node(node));
                }
                self.set_time_in_round(round, layout.read);
                self.schedule.read(Target::Node(node), ReadModeName::Leader);
            }
            (RoundFault::Pipelining, _) => {
                for _ in 0..self.draw.in_range(PIPELINED_WRITES) {
                    let millis = self.draw.between(layout.write - PIPELINING_HEAD_START, layout.read);
                    self.set_time_in_round(round, millis);
                    self.schedule.append(Target::Node(leader));
                }
            }
            (RoundFault::Snapshot, _) => {
                self.set_time_to_any_of(round, &[any_time, layout.read]);
                let node = self.draw.any_of(&[Target::Node(leader), Target::Node(partner), Target::All]);
                self.schedule.act(Action::TakeSnapshot(node));
            }
            // `round` and `silence_outsiders` have already added these.
            (RoundFault::LateOutsiders | RoundFault::OtherVoters, _) => {}
            // These need a later round, or a node outside the quorum.
            (RoundFault::LateWrites, _) | (RoundFault::Rival | RoundFault::StaleLeader, None) => {}
        }
    }

    /// For some round trips, one direction between the leader and `other` is slow.
    fn slow_link(&mut self, other: u64) {
        let (from, to) = self.draw.any_of(&[(self.leader, other), (other, self.leader)]);
        let round_trips = self.draw.between(1, 4);
        let messages = Messages { within: Some(LATENCY * 2 * round_trips), ..Messages::of_link(from, to) };
        let delay = LATENCY * self.draw.between(2, 8);
        self.schedule.impair_for(&[Impairment::Hold(messages)], delay);
    }

    /// For the rest of the round, the leader reaches or hears no node.
    fn interrupt_leader(&mut self, round: &Round) {
        let leader = self.leader;
        let messages = self.draw.of(&[(Messages::from(leader), 2), (Messages::to(leader), 1)]);
        if self.draw.happens(POSTPONE_INTERRUPTED_MESSAGES) {
            self.postpone_to_later_round(round, messages, Impairment::Hold);
        } else {
            self.schedule
                .impair_with_first_supported(&[Impairment::Drop(messages), Impairment::isolation_of(leader)]);
        }
    }

    /// `rival` campaigns too, and the `voter` hears it a little later than the leader. Both candidates get a write.
    fn add_rival(&mut self, round: &Round, rival: u64, voter: u64) {
        let late = LATENCY * self.draw.between(1, 5);
        let within = Some(self.time_until(round, round.layout.end));
        for (from, to, delay) in [(rival, voter, late), (voter, rival, LATENCY)] {
            let messages = Messages { within, ..Messages::of_link(from, to) };
            self.schedule.impair_for(&[Impairment::Hold(messages)], delay);
        }
        self.set_time_in_round(round, CAMPAIGN_TIME);
        self.schedule.act(Action::Campaign(Target::Node(rival)));
        self.set_time_in_round(round, round.layout.write);
        self.schedule.append(Target::Node(rival));
    }
}
