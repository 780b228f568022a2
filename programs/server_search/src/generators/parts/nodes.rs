//! Selects the nodes that faults can target, and says which losses the cluster tolerates.

use super::ScenarioBuilder;
use seaworthy_engine::base::cluster::quorums::Quorum;
use seaworthy_engine::scenarios::scalar::Target;

impl ScenarioBuilder<'_> {
    pub(crate) fn all_nodes(&self) -> Vec<Target> {
        self.nodes_but(&[])
    }

    pub(crate) fn nodes_but(&self, excluded: &[Target]) -> Vec<Target> {
        (1..=self.scenario.cluster.nodes).map(Target::Node).filter(|node| !excluded.contains(node)).collect()
    }

    pub(crate) fn any_node(&mut self) -> Target {
        Target::Node(self.draw.between(1, self.scenario.cluster.nodes))
    }

    /// The only node in this run whose disk may be lost or damaged. The other nodes thus keep everything that it
    /// acknowledged.
    pub(crate) fn node_with_bad_disk(&self) -> Target {
        Target::Node(1 + self.seed % self.scenario.cluster.nodes)
    }

    pub(crate) fn shuffled(&mut self, mut nodes: Vec<Target>) -> Vec<Target> {
        for last in 1..nodes.len() {
            nodes.swap(last, self.draw.between(0, last as u64) as usize);
        }
        nodes
    }

    /// The nodes of each role. A cluster without roles is one service.
    pub(crate) fn services(&self) -> Vec<Vec<Target>> {
        let roles = self.system.declaration.roles.with_numbers(self.scenario.cluster.nodes);
        let services = Vec::from_iter(roles.map(|(_, numbers)| numbers.map(Target::Node).collect()));
        if services.is_empty() { vec![self.all_nodes()] } else { services }
    }

    pub(crate) fn service_of(&self, node: Target) -> Vec<Target> {
        self.services().into_iter().find(|service| service.contains(&node)).unwrap_or_default()
    }

    /// The nodes of the largest service, which probably keep the same data.
    pub(crate) fn replicas(&self) -> Vec<Target> {
        self.services().into_iter().max_by_key(Vec::len).expect("a cluster has a service")
    }

    pub(crate) fn has_test_commands_at(&self, node: Target) -> bool {
        let mut commands = self.survey.start.suite.iter().flat_map(|ready| &ready.suite.commands);
        commands.any(|command| command.nodes.iter().any(|number| Target::Node(*number) == node))
    }

    /// Whether nodes talk to each other.
    pub(crate) fn has_peers(&self) -> bool {
        1 < self.scenario.cluster.nodes && !self.survey.start.lacks_packets
    }

    /// Whether the remaining nodes form a quorum when one node is gone, and hold everything that it acknowledged.
    pub(crate) fn tolerates_node_loss(&self) -> bool {
        let system = &self.system.declaration;
        let nodes = self.scenario.cluster.nodes as usize;
        let quorums = &system.design.quorums;
        let is_one_consistent_group =
            !system.converges && !system.lacks_guarantee && system.roles.0.is_empty();
        is_one_consistent_group
            && 1 < quorums.size(Quorum::Commit, nodes)
            && quorums.size(Quorum::Both, nodes) < nodes
    }

    /// Whether a correct server can hide the loss of one disk. A convergent node acknowledges an update alone, so it
    /// can do so only if no check tracks single updates. That holds when the system runs in another process.
    pub(crate) fn tolerates_disk_loss(&self) -> bool {
        let system = &self.system.declaration;
        let nodes = self.scenario.cluster.nodes as usize;
        match system.converges {
            true => 1 < nodes && !system.is_linked,
            false => 1 < system.design.quorums.size(Quorum::Commit, nodes),
        }
    }
}
