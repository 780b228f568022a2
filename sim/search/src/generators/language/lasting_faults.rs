//! Faults that last until the end of the run, and that a cluster must tolerate. Short faults can't show a cluster that stalls for
//! as long as a fault lasts, because it recovers when the fault ends.

use super::absences::Absence;
use super::draw::Odds::{self, AllButOneIn, OneIn};
use super::draw::{Draw, Weighted};
use super::schedule::Impairment;
use super::script::Script;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, Cluster, Distribution};
use seaworthy_engine::scenarios::scalar::Target;

/// How long a stalled cluster must stay unchanged until the checkers detect it, in longest election timeouts.
const TIMEOUTS_TO_DETECT_STALL: u64 = 20;

/// How long a sync takes on a disk that hangs, in longest election timeouts.
const HANGING_SYNC_TIMEOUTS: u64 = 1_000;

// A fault that targets the leader.
const HIT_LEADER_FIRST: Odds = AllButOneIn(5);
const KEEP_ONE_LINK: Odds = OneIn(5);
const LAST_LINK_IS_ONE_WAY: Odds = OneIn(2);
const LEADER_FAULTS: Weighted<LeaderFault> = &[
    (LeaderFault::Nothing, 1),
    (LeaderFault::Down, 4),
    (LeaderFault::StalledDisks, 2),
    (LeaderFault::DownDuringTransfer, 1),
    (LeaderFault::PartialPartition, 2),
];

const FAULTS_AT_RETURN: Weighted<FaultAtReturn> = &[
    (FaultAtReturn::FollowerDiskHangs, 2),
    (FaultAtReturn::LeaderCrashes, 1),
    (FaultAtReturn::FollowerCrashesDuringTransfer, 1),
];

const LINK_STATES: Weighted<LinkState> = &[
    (LinkState::Intact, 3),
    (LinkState::CutToPeer, 1),
    (LinkState::CutFromPeer, 1),
    (LinkState::Severed, 3),
];

/// A fault of a minority of the voters.
#[derive(Clone, Copy)]
pub(crate) enum LastingFault {
    HangingDisks,
    /// The minority keeps a single link to the majority. This only suits a cluster without learners.
    SingleLink,
    MinorityDown,
    PartialPartition,
}

/// What happens to the minority that usually includes the leader.
#[derive(Clone, Copy)]
enum LeaderFault {
    Nothing,
    Down,
    StalledDisks,
    /// The leadership is transferred to a node that goes down.
    DownDuringTransfer,
    PartialPartition,
}

/// What happens around the time at which an absent follower returns.
#[derive(Clone, Copy)]
enum FaultAtReturn {
    FollowerDiskHangs,
    LeaderCrashes,
    FollowerCrashesDuringTransfer,
}

/// The state of the link between a node of the minority and one of its peers.
#[derive(Clone, Copy)]
enum LinkState {
    Intact,
    CutToPeer,
    CutFromPeer,
    Severed,
}

impl Script<'_> {
    /// The time after which a stalled cluster is detected.
    pub(crate) fn time_to_detect_stall(&self) -> Span {
        self.time_to_detect_stall_plus_timeouts(0)
    }

    /// Like [`Self::time_to_detect_stall`], with a `margin` in longest election timeouts.
    pub(crate) fn time_to_detect_stall_plus_timeouts(&self, margin: u64) -> Span {
        self.scenario.cluster.election_timeout_max * (TIMEOUTS_TO_DETECT_STALL + margin)
    }

    /// Begins a fault of any minority, and returns its first action. There is none if the cluster has no minority, or if a partial
    /// partition happens to spare all links.
    pub(crate) fn lasting_fault(&mut self, fault: LastingFault) -> Option<Action> {
        let actions = match fault {
            // Two voters have no minority.
            _ if self.voters.len() < 3 => Vec::new(),
            LastingFault::HangingDisks => self.draw.hanging_disks(&self.scenario.cluster, &self.voters),
            LastingFault::SingleLink => single_link(self.scenario.cluster.nodes),
            LastingFault::MinorityDown => vec![Action::Crash(vec![Target::AMinority])],
            LastingFault::PartialPartition => self.draw.partial_partition(&self.voters),
        };
        let first = actions.first().cloned();
        for action in actions {
            self.schedule.act(action);
        }
        first
    }

    /// Begins a fault of the largest minority, which mostly includes the leader and never the victim.
    pub(crate) fn lasting_fault_of_leader(&mut self) {
        let mut others = self.voters.clone();
        others.retain(|node| *node != self.victim);
        let mut minority = Vec::new();
        let largest_minority = self.voters.len().saturating_sub(1) / 2;
        for _ in 0..largest_minority {
            let random_position = self.draw.below(others.len() as u64) as usize;
            // The leader is mostly the first member of the minority, and otherwise the second.
            let position = match others.iter().position(|node| *node == self.leader) {
                Some(of_leader) if !minority.is_empty() || self.draw.happens(HIT_LEADER_FIRST) => of_leader,
                _ => random_position,
            };
            minority.push(others.swap_remove(position));
        }
        if minority.is_empty() || !self.system.has(Feature::MinorityDown) {
            return;
        }
        let first = minority[0];
        if self.chooses_variation(KEEP_ONE_LINK) {
            self.impair_each(&minority[1..], Impairment::Down);
            let healthy_voter = others.first().copied().unwrap_or(self.victim);
            let peer = self.draw.any_of(&[healthy_voter, self.victim]);
            return self.keep_one_link(first, peer);
        }
        match self.draw.of(LEADER_FAULTS) {
            LeaderFault::Nothing => {}
            LeaderFault::Down => self.impair_each(&minority, Impairment::Down),
            LeaderFault::StalledDisks => self.impair_each(&minority, Impairment::StallDisk),
            LeaderFault::DownDuringTransfer => {
                self.schedule.act(Action::TransferLeadership(Target::Node(first)));
                self.schedule.impair(Impairment::Down(first));
            }
            LeaderFault::PartialPartition => {
                self.lasting_fault(LastingFault::PartialPartition);
            }
        }
    }

    fn impair_each(&mut self, nodes: &[u64], impairment: fn(u64) -> Impairment) {
        for &node in nodes {
            self.schedule.impair(impairment(node));
        }
    }

    /// `node` loses its links to all voters but `peer`, and that link may work in only one direction. Its links to learners stay.
    fn keep_one_link(&mut self, node: u64, peer: u64) {
        let lost = self.voters.iter().filter(|voter| ![node, peer].contains(voter));
        let lost = lost.copied().map(Target::Node).collect();
        self.schedule.act(Action::Sever { between: vec![Target::Node(node)], and: lost });
        if self.draw.happens(LAST_LINK_IS_ONE_WAY) {
            let (from, to) = self.draw.any_of(&[(node, peer), (peer, node)]);
            self.schedule.act(Action::Cut { from: vec![Target::Node(from)], to: vec![Target::Node(to)] });
        }
    }

    /// Begins a fault of the leader or of an absent follower, at about the time when the follower returns.
    pub(crate) fn lasting_fault_around_return(&mut self, absence: Absence) {
        let Absence { node, until, catch_up_time, .. } = absence;
        self.schedule.at(until - self.draw.between(1, catch_up_time));
        match self.draw.of(FAULTS_AT_RETURN) {
            FaultAtReturn::FollowerDiskHangs => {
                let sync = Distribution::Constant(self.scenario.duration);
                self.schedule.act(Action::SlowDisk { node, sync });
            }
            FaultAtReturn::LeaderCrashes => {
                self.schedule.wait(Span::millis(self.draw.below(catch_up_time)));
                self.schedule.act(Action::Crash(vec![Target::Leader]));
            }
            FaultAtReturn::FollowerCrashesDuringTransfer => {
                self.schedule.act(Action::TransferLeadership(node));
                self.schedule.at(until).act(Action::Crash(vec![node]));
            }
        }
    }
}

impl Draw {
    /// Removes a random node from `nodes`, and returns it.
    fn take_any(&mut self, nodes: &mut Vec<u64>) -> u64 {
        nodes.swap_remove(self.below(nodes.len() as u64) as usize)
    }

    /// The members of a majority still reach each other. Each other voter loses its links to a random part of the cluster, some
    /// of them in one direction only.
    fn partial_partition(&mut self, voters: &[u64]) -> Vec<Action> {
        let mut minority = voters.to_vec();
        let mut majority = Vec::new();
        while majority.len() <= voters.len() / 2 {
            majority.push(self.take_any(&mut minority));
        }
        let mut actions = Vec::new();
        for (position, node) in minority.iter().enumerate() {
            let node = vec![Target::Node(*node)];
            // A link within the minority is drawn only once, by the later of its two nodes.
            for peer in majority.iter().chain(&minority[..position]) {
                let peer = vec![Target::Node(*peer)];
                match self.of(LINK_STATES) {
                    LinkState::Intact => {}
                    LinkState::CutToPeer => actions.push(Action::Cut { from: node.clone(), to: peer }),
                    LinkState::CutFromPeer => actions.push(Action::Cut { from: peer, to: node.clone() }),
                    LinkState::Severed => actions.push(Action::Sever { between: node.clone(), and: peer }),
                }
            }
        }
        actions
    }

    /// The disks of a minority hang, so that their writes no longer become durable.
    fn hanging_disks(&mut self, cluster: &Cluster, voters: &[u64]) -> Vec<Action> {
        let mut healthy = voters.to_vec();
        let sync = Distribution::Constant(cluster.election_timeout_max * HANGING_SYNC_TIMEOUTS);
        let mut actions = Vec::new();
        let largest_minority = (voters.len() as u64 - 1) / 2;
        for _ in 0..self.between(1, largest_minority) {
            let node = Target::Node(self.take_any(&mut healthy));
            actions.push(Action::SlowDisk { node, sync: sync.clone() });
        }
        actions
    }
}

/// The largest minority loses all its links but one, between the first node and the last.
fn single_link(nodes: u64) -> Vec<Action> {
    let first = Action::Sever { between: vec![Target::Node(1)], and: (2..nodes).map(Target::Node).collect() };
    let others = (2..=(nodes - 1) / 2).map(|node| Action::Isolate(Target::Node(node)));
    std::iter::once(first).chain(others).collect()
}
