//! The staged pattern: impair a node or a link; act; change the leader; write at the new one and read at the old one; release
//! what was held; act and write again.
//!
//! So messages and unsynced writes of one leadership take effect in the next, at a moment at which a client looks.

use super::moves::{Impairment, Messages, SYNC, Schedule};
use crate::base::capabilities::{Capabilities, Feature};
use crate::base::time::Span;
use crate::interface::replica::MessageKind;
use crate::scenario::Scenario;
use crate::scenario::model::{
    Action, Cluster, Disks, Distribution, InitialDisk, Liveness, Network, ReadModeName,
};
use crate::scenario::scalar::Target;
use crate::search::swarm::{Generator, describe};

pub(crate) const NAME: &str = "staged";

/// The number of these scenarios that a sweep or a search runs for each scenario of the swarm.
pub(crate) const PER_SWARM_SEED: u64 = 7;

/// The time that a message takes.
const LATENCY: Span = Span::millis(5);

/// Enough for an election or a write: three round trips with their syncs.
const ROUNDS: Span = Span::millis(35);

/// All nodes are alike at first, so a fixed number leaves out no schedule.
const FIRST_LEADER: u64 = 1;

/// The scenario of `seed`, named `staged-<seed>`.
pub(crate) fn generate(seed: u64, system: &Capabilities) -> Scenario {
    let mut draw = Generator::seeded(seed);
    let nodes = draw.of(&[(2, 1), (3, 5), (4, 3), (5, 2)]);
    // With the longer timeout, the leader mostly changes when the schedule says so.
    let timeout = Span::millis(draw.of(&[(100, 1), (600, 1)]));
    let mut cluster = draw.cluster_for(system, nodes, timeout);
    if system.has(Feature::InitialLogs) && cluster.learners.is_empty() && draw.one_in(3) {
        cluster.initial = electable_first(draw.diverged_logs(&cluster));
    }
    let learner = cluster.learners.first().copied().filter(|_| draw.one_in(2));
    let victim = learner.unwrap_or_else(|| draw.between(2, cluster.nodes));
    let network = Network {
        latency: Distribution::Constant(LATENCY),
        client_latency: Distribution::Constant(Span::millis(1)),
        fifo: system.assumes_ordered_links || draw.one_in(2),
        ..Network::default()
    };
    let surviving_quorum = system.has(Feature::MinorityDown) && draw.one_in(3);
    let schedule = Schedule::new(system);
    let stages = Stages { draw, system, cluster: &cluster, schedule, leader: FIRST_LEADER, victim };
    let (timeline, rules, duration) = stages.run().finish();
    // Messages that were held arrive for as long as they were held.
    let within = Span(duration.0 + 80 * timeout.0 + Span::seconds(8).0);
    let scenario = Scenario {
        duration,
        network,
        disk: Disks { sync: Distribution::Constant(SYNC), files: false, ..Disks::default() },
        cluster,
        timeline,
        rules,
        liveness: Liveness { check: true, within, surviving_quorum, recovery_check: false },
        ..Scenario::named(&format!("{NAME}-{seed}"), "")
    };
    Scenario { claim: format!("All properties hold with {}.", describe(&scenario)), ..scenario }
}

/// The same disks, of which the first leader has the most recent log and term.
fn electable_first(mut disks: Vec<InitialDisk>) -> Vec<InitialDisk> {
    let term = disks.iter().map(|disk| disk.term).max();
    let best = (0..disks.len()).max_by_key(|place| (disks[*place].log.last(), disks[*place].log.len()));
    if let (Some(best), Some(term)) = (best, term) {
        disks.swap(0, best);
        disks[0].term = term;
    }
    disks.into_iter().zip(1..).map(|(disk, node)| InitialDisk { node, ..disk }).collect()
}

struct Stages<'a> {
    draw: Generator,
    system: &'a Capabilities,
    cluster: &'a Cluster,
    schedule: Schedule<'a>,
    /// The node that is meant to lead.
    leader: u64,
    /// The follower or learner at which most moves aim.
    victim: u64,
}

impl<'a> Stages<'a> {
    fn run(mut self) -> Schedule<'a> {
        self.schedule.wait(Span::millis(1));
        if self.system.shows_raft_state() {
            self.schedule.act(Action::Campaign(Target::Node(FIRST_LEADER)));
        }
        // The first impairment hits the election, the first entry, or a settled cluster.
        self.wait_one_of(&[Span::millis(1), Span(4 * LATENCY.0), Span(2 * ROUNDS.0), Span(2 * ROUNDS.0)]);
        self.impair();
        for _ in 0..self.draw.between(1, 4) {
            if self.draw.one_in(5) {
                self.impair()
            } else {
                self.act()
            }
            self.release(10);
        }
        if !self.draw.one_in(3) {
            self.change_and_probe();
        }
        if self.draw.one_in(4) {
            // Long enough for timeouts and retries.
            self.wait_one_of(&[self.timeouts(3), self.timeouts(5)]);
            self.schedule.write(Target::Leader);
            self.schedule.wait(ROUNDS);
        }
        self.release(85);
        self.wait_one_of(&[ROUNDS, Span(self.timeouts(1).0 / 2)]);
        for _ in 0..self.draw.below(3) {
            self.act();
        }
        if self.draw.one_in(4) {
            // What the victim has kept or lost decides the next recovery.
            let next = if self.draw.one_in(2) { self.victim } else { self.bystander() };
            self.change_leader(next);
        }
        self.schedule.write(Target::Leader);
        self.schedule.wait(Span(4 * LATENCY.0));
        self.schedule
    }

    fn change_and_probe(&mut self) {
        let old = self.leader;
        let next = if self.draw.one_in(4) { self.victim } else { self.bystander() };
        self.change_leader(next);
        self.schedule.write(Target::Node(self.leader));
        self.schedule.wait(ROUNDS);
        self.release(10);
        if self.draw.one_in(4) {
            self.change_leader(old);
        }
        self.schedule.read(Target::Node(old), ReadModeName::Leader);
        self.schedule.wait(Span(3 * LATENCY.0 / 2));
    }

    fn impair(&mut self) {
        let (leader, victim) = (self.leader, self.victim);
        let node = self.draw.of(&[(victim, 2), (leader, 1)]);
        let messages = self.messages();
        match self.draw.below(16) {
            0..3 => self.impair_by(&[Impairment::Drop(messages), Impairment::Separate(victim, victim)]),
            3..7 => self.impair_by(&[Impairment::Hold(messages), Impairment::Clog(victim)]),
            7 | 8 => self.impair_by(&[
                Impairment::Repeat(messages),
                Impairment::Hold(messages),
                Impairment::Clog(victim),
            ]),
            9 | 10 => self.impair_by(&[Impairment::StallDisk(node)]),
            11 | 12 => self.impair_by(&[Impairment::LoseWrites(node)]),
            13 => self.impair_by(&[Impairment::Down(victim)]),
            _ => {
                // What the leader sends reaches at most the victim.
                let reached = self.draw.of(&[(victim, 1), (leader, 1)]);
                for to in (1..=self.cluster.nodes).filter(|node| ![leader, reached].contains(node)) {
                    self.schedule.impair(Impairment::Drop(Messages::of_link(leader, to)));
                }
            }
        }
        self.wait_one_of(&[Span::ZERO, Span::millis(1), ROUNDS]);
    }

    /// Begins the first of these that the system supports.
    fn impair_by(&mut self, choices: &[Impairment]) {
        choices.iter().find(|impairment| self.schedule.impair(**impairment));
    }

    /// Messages between the leader and a follower, which mostly is the victim.
    fn messages(&mut self) -> Messages {
        use MessageKind::*;
        let (link, kinds) = if self.draw.one_in(2) {
            ((self.leader, self.victim), [AppendEntries, InstallSnapshot, RequestVote])
        } else {
            let from = if self.draw.one_in(3) { self.bystander() } else { self.victim };
            ((from, self.leader), [AppendReply, ReadIndex, RequestVote])
        };
        let kind = (self.system.shows_raft_state() && self.draw.one_in(3)).then(|| self.any_of(&kinds));
        let within = self.any_of(&[Some(ROUNDS), Some(Span(self.timeouts(1).0 / 2)), None]);
        Messages { kind, within, ..Messages::of_link(link.0, link.1) }
    }

    /// A request of a client or an operator, or a restart.
    fn act(&mut self) {
        let [leader, victim, any] =
            [self.leader, self.victim, self.draw.between(1, self.cluster.nodes)].map(Target::Node);
        let if_has = |feature, weight| if self.system.has(feature) { weight } else { 0 };
        let weights = [
            8,
            2,
            if_has(Feature::Snapshots, 6),
            if_has(Feature::MembershipChanges, 4),
            if_has(Feature::LeadershipTransfer, 1),
            2,
        ];
        match self.draw.of(&Vec::from_iter(weights.into_iter().enumerate())) {
            0 => self.schedule.write(leader),
            1 => self.schedule.read(any, ReadModeName::Follower),
            2 => {
                let node = self.any_of(&[leader, leader, victim, victim, any]);
                self.schedule.act(Action::TakeSnapshot(node));
            }
            3 => self.change_membership(leader, any),
            4 => self.schedule.act(Action::TransferLeadership(victim)),
            _ => {
                let node = self.any_of(&[leader, victim, any]);
                self.schedule.act(Action::Crash(vec![node]));
                self.schedule.act(Action::Restart(vec![node]));
            }
        }
        self.wait_one_of(&[
            Span::millis(1),
            Span(LATENCY.0 + SYNC.0),
            ROUNDS,
            ROUNDS,
            Span(self.timeouts(1).0 / 3),
        ]);
    }

    /// Promotes the learner or removes a voter: with one request to the leader, or with retries.
    fn change_membership(&mut self, leader: Target, any: Target) {
        let promoted = self.cluster.learners.first().filter(|_| !self.draw.one_in(3));
        let (add, remove) = match promoted {
            Some(learner) => (vec![Target::Node(*learner)], Vec::new()),
            None => (Vec::new(), vec![self.any_of(&[leader, any])]),
        };
        let node = self.any_of(&[Some(leader), None]);
        self.schedule.act(Action::ChangeMembership { add, learn: Vec::new(), remove, node });
    }

    /// Tries to make `next` the leader, often so that the old one does not learn of it.
    fn change_leader(&mut self, next: u64) {
        let (old, rival) = (self.leader, Target::Node(next));
        if old == next {
            return;
        }
        let transfers = self.system.has(Feature::LeadershipTransfer) && self.draw.one_in(2);
        let deaf = Impairment::Drop(Messages { from: None, ..Messages::of_link(old, old) });
        let companion = if self.victim == next || self.cluster.nodes < 4 { old } else { self.victim };
        let choices =
            [Impairment::Down(old), Impairment::Pause(old), Impairment::Separate(old, companion), deaf, deaf];
        let blinding = self.any_of(&choices);
        if !self.system.shows_raft_state() {
            // Such a system need not obey `campaign`, and chooses its next leader itself.
            self.impair_by(&[blinding, Impairment::Separate(old, old), Impairment::Down(old)]);
            self.wait_one_of(&[self.timeouts(1), self.timeouts(2), self.timeouts(3)]);
        } else {
            if transfers {
                self.schedule.act(Action::TransferLeadership(rival));
                self.schedule.wait(Span(LATENCY.0 + SYNC.0 / 2));
            }
            if !self.draw.one_in(3) {
                self.schedule.impair(blinding);
            }
            if !transfers {
                self.schedule.act(Action::Campaign(rival));
            } else if self.draw.one_in(3) {
                let other = self.draw.between(1, self.cluster.nodes);
                self.schedule.act(Action::Campaign(Target::Node(other)));
            }
        }
        self.leader = next;
        if self.victim == next {
            self.victim = old;
        }
        self.wait_one_of(&[Span(6 * LATENCY.0), Span(9 * LATENCY.0)]);
    }

    /// Ends each impairment with a probability of `percent`.
    fn release(&mut self, percent: u64) {
        self.schedule.release(|| self.draw.below(100) < percent);
    }

    /// A node that is neither the leader nor the victim; the victim if there is none.
    fn bystander(&mut self) -> u64 {
        let others = Vec::from_iter(
            (1..=self.cluster.nodes).filter(|node| ![self.leader, self.victim].contains(node)),
        );
        if others.is_empty() { self.victim } else { self.any_of(&others) }
    }

    fn timeouts(&self, count: u64) -> Span {
        Span(count * self.cluster.election_timeout_min.0)
    }

    fn wait_one_of(&mut self, spans: &[Span]) {
        let span = self.any_of(spans);
        self.schedule.wait(span);
    }

    fn any_of<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.draw.below(values.len() as u64) as usize]
    }
}
