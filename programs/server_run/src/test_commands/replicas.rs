//! Follows which replicas of a service the suite reaches. A pass says nothing about a replica that took no part in it.

use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_sets::{NodeSet, members, only};

/// With this many passes per replica, random balancing misses a replica in about 2 % of the runs.
const PASSES_PER_REPLICA: u32 = 4;

/// If this many passes in a row reach the same replicas, nothing seems to spread the requests.
const STICKY_PASSES: u32 = 5;

#[derive(Debug, Default)]
pub(super) struct Replicas {
    /// The name and the nodes of each service that has several replicas.
    services: Vec<(&'static str, NodeSet)>,
    /// The nodes that have received data since the suite last began.
    current: NodeSet,
    /// The replicas that have received data during any execution of the suite.
    ever: NodeSet,
    /// The nodes that took part in a failed execution, and in no passing one since.
    doubted: NodeSet,
    /// The nodes that took part in a passing attempt after the faults.
    verified: NodeSet,
    /// The nodes of the last passing attempt.
    last_passed: NodeSet,
    /// How many passing attempts in a row have reached exactly those nodes.
    repetitions: u32,
}

impl Replicas {
    pub(super) fn of(nodes: impl Iterator<Item = (&'static str, NodeId)>) -> Self {
        let mut services = Vec::<(&'static str, NodeSet)>::new();
        for (name, node) in nodes {
            match services.iter_mut().find(|(known, _)| *known == name) {
                Some((_, nodes)) => *nodes |= only(node),
                None => services.push((name, only(node))),
            }
        }
        services.retain(|(_, nodes)| 1 < nodes.count_ones());
        Self { services, ..Self::default() }
    }

    /// The number of nodes of the largest service.
    pub(super) fn most(&self) -> u32 {
        self.services.iter().map(|(_, nodes)| nodes.count_ones()).max().unwrap_or(1)
    }

    pub(super) fn on_begin(&mut self) {
        self.current = 0;
    }

    pub(super) fn on_data(&mut self, receiver: NodeId) {
        self.current |= only(receiver);
    }

    pub(super) fn on_end(&mut self, has_passed: bool, is_attempt: bool) {
        let reached = self.current & self.all();
        self.ever |= reached;
        if !has_passed {
            self.doubted |= reached;
            self.verified &= !reached;
            self.repetitions = 0;
            return;
        }
        self.doubted &= !reached;
        if is_attempt {
            self.verified |= reached;
            self.repetitions = if reached == self.last_passed { self.repetitions + 1 } else { 1 };
            self.last_passed = reached;
        }
    }

    /// Demands a pass of every replica, in the services that the suite has reached so far.
    pub(super) fn doubt_all(&mut self) {
        self.doubted |= self.in_use().map(|(_, nodes)| nodes).sum::<NodeSet>();
    }

    /// Whether another attempt should try to reach a doubted replica, after a `streak` of passes.
    pub(super) fn need_attempt(&self, streak: u32) -> bool {
        self.doubted != 0 && streak < PASSES_PER_REPLICA * self.most() && self.repetitions < STICKY_PASSES
    }

    /// The services that the suite uses, and of which some replica took part in no passing attempt.
    pub(super) fn partly_verified(&self) -> impl Iterator<Item = &'static str> {
        self.in_use().filter(|(_, nodes)| nodes & !self.verified != 0).map(|(name, _)| name)
    }

    /// The replicas that took part in a failed execution, and in no passing one since.
    pub(super) fn doubted(&self) -> NodeSet {
        self.doubted
    }

    /// The replicas that the next attempt should reach: the doubted ones, and then those that a fault has `disturbed`.
    pub(super) fn worth_reaching(&self, disturbed: NodeSet) -> impl Iterator<Item = NodeId> {
        members(self.doubted).chain(members(disturbed & self.all() & !self.doubted & !self.verified))
    }

    fn all(&self) -> NodeSet {
        self.services.iter().map(|(_, nodes)| nodes).sum()
    }

    fn in_use(&self) -> impl Iterator<Item = (&'static str, NodeSet)> {
        self.services.iter().copied().filter(|(_, nodes)| nodes & self.ever != 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The passing attempts that follow a failure at the first of three replicas, if they reach these replicas in turn.
    fn passes(order: &[u64]) -> (u32, bool) {
        let mut replicas = Replicas::of((1..=3).map(|node| ("api", NodeId::new(node))));
        let run = |replicas: &mut Replicas, node: u64, has_passed: bool| {
            replicas.on_begin();
            replicas.on_data(NodeId::new(node));
            replicas.on_end(has_passed, has_passed);
        };
        run(&mut replicas, 1, false);
        let last = (1..).zip(order.iter().cycle()).find(|(streak, node)| {
            run(&mut replicas, **node, true);
            !replicas.need_attempt(*streak)
        });
        (last.unwrap().0, replicas.partly_verified().next().is_some())
    }

    #[test]
    fn attempts_go_on_until_they_reach_the_replica_of_a_failure() {
        assert_eq!(passes(&[1]), (1, true));
        assert_eq!(passes(&[2, 3, 1]), (3, false));
        assert_eq!(passes(&[2]), (STICKY_PASSES, true));
        assert_eq!(passes(&[2, 3]), (3 * PASSES_PER_REPLICA, true));
    }
}
