//! What the operator of a server does: commands, changes of the members, and setting a clock.

use super::ServerRun;
use super::survey_results::Occasion;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, FileFault};
use seaworthy_engine::scenarios::scalar::{Target, targets};

/// The most nodes that join a cluster besides its founders.
const SPARES_MAX: u64 = 2;

#[derive(Clone, Copy)]
enum Change {
    Grow,
    Shrink,
    /// A node leaves, and joins again with a blank disk.
    Rejoin,
    LostDisk,
}

impl ServerRun<'_> {
    /// The position of one of the operator's commands; `None` if the system has none.
    pub(crate) fn any_command(&mut self) -> Option<usize> {
        let count = self.system.declaration.operator_commands().len() as u64;
        self.system.supports(FaultKind::Operate).then(|| self.draw.below(count) as usize)
    }

    /// Gives a command as an operator would. One that works on files is maintenance, and goes to one of the nodes after the other.
    /// Any other, such as a failover, goes to only one of them.
    pub(crate) fn give_command(&mut self, position: usize, nodes: &[Target]) {
        let command = &self.system.declaration.operator_commands()[position];
        let is_maintenance = self.counted(FileFault::Crash, Occasion::Command(position)) != Some(0);
        let mut nodes = self.shuffled(nodes.to_vec());
        nodes.truncate(if is_maintenance { usize::MAX } else { 1 });
        for (number, node) in nodes.into_iter().enumerate() {
            self.wait(if number == 0 { Span::ZERO } else { self.election_timeouts(1) / 4 });
            self.act(Action::Operate { command: command.clone(), node });
        }
    }

    pub(crate) fn give_any_command(&mut self, nodes: &[Target]) {
        if let Some(position) = self.any_command() {
            self.give_command(position, nodes);
        }
    }

    /// From a correction that is shorter than most leases to a wrong time zone.
    pub(crate) fn set_wall_clock(&mut self, node: Target) {
        let most =
            self.draw.any_of(&[self.election_timeouts(1), self.election_timeouts(10), Span::seconds(3_600)]);
        let by = self.any_span(most / 10, most);
        let is_forward = self.draw.one_in(3);
        self.act(if is_forward {
            Action::WallClockForward { node, by }
        } else {
            Action::WallClockBack { node, by }
        });
    }

    /// Beside a node whose disk is damaged or blank, a removal may take away the quorum or the last copy.
    pub(crate) fn can_change_members(&self) -> bool {
        let has_lost_disk =
            self.schedule.faults_and_repairs().any(|event| matches!(event.action, Action::Wipe(_)));
        self.system.declaration.changes_members()
            && self.system.supports(FaultKind::ChangeMembership)
            && self.scenario.liveness.check
            && !has_lost_disk
    }

    pub(crate) fn can_lose_disk(&self) -> bool {
        let is_supported = self.system.declaration.server.is_some() && self.system.supports(FaultKind::Wipe);
        is_supported && self.tolerates_disk_loss() && !self.has_changed_members()
    }

    pub(crate) fn has_changed_members(&self) -> bool {
        self.schedule
            .faults_and_repairs()
            .any(|event| matches!(event.action, Action::ChangeMembership { .. }))
    }

    /// A few changes, often of the same node. The cluster has at most one node more than the largest size that the server declares.
    pub(crate) fn change_members(&mut self) {
        let system = &self.system.declaration;
        let founders = self.scenario.cluster.nodes;
        let most = system.design.cluster_sizes.iter().max().map_or(MAX_NODES, |size| size + 1);
        let most = most.min(founders + SPARES_MAX).min(MAX_NODES);
        let (mut members, mut node) = (Vec::from_iter(1..=founders), self.draw.between(1, founders));
        self.wait_between(Span::ZERO, self.election_timeouts(2));
        for _ in 0..self.draw.between(1, 4) {
            let size = members.len() as u64;
            // Of two members, the one that stays may forget the removal in a crash, and then lacks a quorum.
            let can_shrink = u32::from(system.capabilities.min_voters.max(2) < size);
            // A server that survives a lost disk restarts on the blank one, and changes no member.
            let can_lose =
                u32::from(2 < size && system.supports(FaultKind::Wipe) && !system.survives_lost_disk());
            let changes = [
                (Change::Grow, 3 * u32::from(size < most)),
                (Change::Shrink, 2 * can_shrink),
                (Change::Rejoin, 2 * can_shrink),
                (Change::LostDisk, 2 * can_lose),
            ];
            if changes.iter().all(|(_, weight)| *weight == 0) {
                return;
            }
            if !members.contains(&node) || self.draw.one_in(2) {
                node = self.draw.any_of(&members);
            }
            match self.draw.of(&changes) {
                Change::Grow => {
                    node = (1..).find(|free| !members.contains(free)).expect("a cluster is finite");
                    self.scenario.cluster.spares =
                        self.scenario.cluster.spares.max(node.saturating_sub(founders));
                    members.push(node);
                    self.act(change(&[node], &[]));
                }
                Change::Shrink => {
                    members.retain(|other| *other != node);
                    self.act(change(&[], &[node]));
                }
                Change::Rejoin => {
                    self.act(change(&[], &[node]));
                    self.act(change(&[node], &[]));
                }
                Change::LostDisk => self.act(Action::Wipe(Target::Node(node))),
            }
            self.wait_between(self.election_timeouts(1), self.election_timeouts(4));
        }
    }
}

fn change(add: &[u64], remove: &[u64]) -> Action {
    let [add, remove] = [add, remove].map(targets);
    Action::ChangeMembership { add, learn: Vec::new(), remove, node: None }
}
