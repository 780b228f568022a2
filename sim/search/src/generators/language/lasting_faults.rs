//! Faults that last until the end of the run, and that a cluster must tolerate. A cluster that stands still
//! as long as a fault lasts recovers in every other run, where faults are short.

use super::absences::Absence;
use super::draw::Draw;
use super::schedule::Impairment;
use super::script::Script;
use crate::base::capabilities::Feature;
use crate::base::time::Span;
use crate::scenarios::model::{Action, Cluster, Distribution};
use crate::scenarios::scalar::Target;

/// The time without a change after which a cluster that stands still is noticed, in longest election timeouts.
const NOTICED_AFTER: u64 = 20;

/// A fault of a minority of the voters.
#[derive(Clone, Copy)]
pub(crate) enum LastingFault {
    HangingDisks,
    /// Only for a cluster without learners.
    SingleLink,
    MinorityDown,
    PartialPartition,
}

impl Script<'_> {
    /// The time after which a cluster that stands still is noticed, plus a `margin` in longest election timeouts.
    pub(crate) fn time_to_notice(&self, margin: u64) -> Span {
        Span((NOTICED_AFTER + margin) * self.scenario.cluster.election_timeout_max.0)
    }

    /// Begins a fault of any minority. Returns its first action; `None` for a partial partition that spares all links.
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
        actions.into_iter().for_each(|action| self.schedule.act(action));
        first
    }

    /// A fault of a minority, which mostly hits the leader and spares the victim.
    pub(crate) fn lasting_fault_of_leader(&mut self) {
        let mut others = self.voters.clone();
        let mut minority = Vec::new();
        others.retain(|node| *node != self.victim);
        for number in 0..(self.voters.len().max(1) - 1) / 2 {
            let leader = others.iter().position(|node| *node == self.leader);
            let any = self.draw.below(others.len() as u64) as usize;
            minority.push(
                others.swap_remove(leader.filter(|_| 0 < number || !self.draw.one_in(5)).unwrap_or(any)),
            );
        }
        let Some(&first) = minority.first().filter(|_| self.system.has(Feature::MinorityDown)) else {
            return;
        };
        if self.varies(5) {
            minority[1..].iter().for_each(|node| self.schedule.impair(&[Impairment::Down(*node)]));
            let peer = self.draw.any_of(&[others.first().copied().unwrap_or(self.victim), self.victim]);
            return self.keep_one_link(first, peer);
        }
        match self.draw.below(10) {
            0 => {}
            1..5 => minority.iter().for_each(|node| self.schedule.impair(&[Impairment::Down(*node)])),
            5 | 6 => minority.iter().for_each(|node| self.schedule.impair(&[Impairment::StallDisk(*node)])),
            7 => {
                self.schedule.act(Action::TransferLeadership(Target::Node(first)));
                self.schedule.impair(&[Impairment::Down(first)]);
            }
            _ => _ = self.lasting_fault(LastingFault::PartialPartition),
        }
    }

    /// Of the voters, a node reaches only `peer`, and perhaps in one direction only. Its links to learners stay.
    fn keep_one_link(&mut self, node: u64, peer: u64) {
        let lost = self.voters.iter().filter(|voter| ![node, peer].contains(voter));
        let and = lost.copied().map(Target::Node).collect();
        self.schedule.act(Action::Sever { between: vec![Target::Node(node)], and });
        if self.draw.one_in(2) {
            let [from, to] =
                self.draw.any_of(&[[node, peer], [peer, node]]).map(|end| vec![Target::Node(end)]);
            self.schedule.act(Action::Cut { from, to });
        }
    }

    /// A fault of the leader or of an absent follower, which begins about when that returns.
    pub(crate) fn lasting_fault_around_return(
        &mut self,
        Absence { node, until, catch_up_time, .. }: Absence,
    ) {
        self.schedule.at(until - self.draw.between(1, catch_up_time));
        match self.draw.below(4) {
            0 | 1 => self
                .schedule
                .act(Action::SlowDisk { node, sync: Distribution::Constant(self.scenario.duration) }),
            2 => {
                self.schedule.wait(Span::millis(self.draw.below(catch_up_time)));
                self.schedule.act(Action::Crash(vec![Target::Leader]));
            }
            _ => {
                self.schedule.act(Action::TransferLeadership(node));
                self.schedule.at(until).act(Action::Crash(vec![node]));
            }
        }
    }
}

impl Draw {
    /// A majority whose members reach each other. Each other voter has lost its links to a random part of the cluster,
    /// some of them in one direction only.
    fn partial_partition(&mut self, voters: &[u64]) -> Vec<Action> {
        let mut others = voters.to_vec();
        let majority: Vec<u64> = (0..voters.len() / 2 + 1)
            .map(|_| others.swap_remove(self.below(others.len() as u64) as usize))
            .collect();
        let mut actions = Vec::new();
        for (place, node) in others.iter().enumerate() {
            let node = vec![Target::Node(*node)];
            for peer in majority.iter().chain(&others[..place]) {
                let peer = vec![Target::Node(*peer)];
                match self.below(8) {
                    0..3 => {}
                    3 => actions.push(Action::Cut { from: node.clone(), to: peer }),
                    4 => actions.push(Action::Cut { from: peer, to: node.clone() }),
                    _ => actions.push(Action::Sever { between: node.clone(), and: peer }),
                }
            }
        }
        actions
    }

    /// A minority whose disks hang: writes do not become durable any more.
    fn hanging_disks(&mut self, cluster: &Cluster, voters: &[u64]) -> Vec<Action> {
        let mut healthy = voters.to_vec();
        let count = self.between(1, (voters.len() as u64 - 1) / 2);
        let sync = Distribution::Constant(Span(1_000 * cluster.election_timeout_max.0));
        let mut hang = || {
            let node = Target::Node(healthy.swap_remove(self.below(healthy.len() as u64) as usize));
            Action::SlowDisk { node, sync: sync.clone() }
        };
        (0..count).map(|_| hang()).collect()
    }
}

/// The largest minority loses all its links but one, between the first node and the last.
fn single_link(nodes: u64) -> Vec<Action> {
    let first = Action::Sever { between: vec![Target::Node(1)], and: (2..nodes).map(Target::Node).collect() };
    let others = (2..=(nodes - 1) / 2).map(|node| Action::Isolate(Target::Node(node)));
    std::iter::once(first).chain(others).collect()
}
