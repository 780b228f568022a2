//! Draws faults that last until the end of the run: partial partitions, and disks that hang. A cluster that stands still
//! as long as a fault lasts recovers in every other run, where faults are short.

use super::draw::Draw;
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::{Action, Cluster, Distribution, TimelineEvent};
use crate::scenario::scalar::Target;

/// The time without a change after which a cluster that stands still is noticed, in longest election timeouts.
pub(crate) const NOTICED_AFTER: u64 = 20;

impl Draw {
    /// Replaces the faults of some scenarios by one lasting fault, if the run is long enough to judge the cluster under
    /// it. These draws follow all others, so that the rest of the scenario of a seed stays the same.
    pub(crate) fn add_lasting_fault(&mut self, scenario: &mut Scenario) {
        let cluster = &scenario.cluster;
        let room = scenario.duration.0.saturating_sub(NOTICED_AFTER * cluster.election_timeout_max.0);
        let voters: Vec<u64> = (1..=cluster.nodes).filter(|node| !cluster.learners.contains(node)).collect();
        // Without CheckQuorum no cluster is expected to make progress under such a fault.
        if !cluster.check_quorum || voters.len() < 3 || room == 0 || !self.one_in(4) {
            return;
        }
        let at = Span::millis(self.below(room / 1_000_000 + 1));
        let actions = if self.one_in(3) {
            self.hanging_disks(cluster, &voters)
        } else {
            self.partial_partition(&voters)
        };
        scenario.timeline = actions.into_iter().map(|action| TimelineEvent { at, action }).collect();
        scenario.nemesis.clear();
        scenario.rules.clear();
        scenario.network.capacity = None;
        if let Some(workload) = &mut scenario.workload {
            workload.stop = None;
        }
    }

    /// One fault of a minority of the cluster, which has no learners.
    pub(crate) fn lasting_fault(&mut self, cluster: &Cluster) -> Vec<Action> {
        let voters: Vec<u64> = (1..=cluster.nodes).collect();
        match self.below(9) {
            0..3 => self.hanging_disks(cluster, &voters),
            3..6 => single_link(cluster.nodes),
            6 => vec![Action::Crash(vec![Target::AMinority])],
            _ => self.partial_partition(&voters),
        }
    }

    /// A majority whose members reach each other. Each other voter has lost its links to a random part of the cluster,
    /// some of them in one direction only.
    pub(crate) fn partial_partition(&mut self, voters: &[u64]) -> Vec<Action> {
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
    pub(crate) fn hanging_disks(&mut self, cluster: &Cluster, voters: &[u64]) -> Vec<Action> {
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
