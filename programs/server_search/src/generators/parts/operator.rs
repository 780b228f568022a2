//! Schedules what a server's operator does: giving commands, changing the members, and setting a clock.

use super::ScenarioBuilder;
use super::survey_results::IoTrigger;
use seaworthy_engine::base::cluster::quorums::MAX_NODES;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::scenarios::model::{Action, FileFault};
use seaworthy_engine::scenarios::scalar::Target;

// The relative frequencies of the changes of membership.
const GROW_WEIGHT: u32 = 3;
const SHRINK_WEIGHT: u32 = 2;
const REJOIN_WEIGHT: u32 = 2;
const LOST_DISK_WEIGHT: u32 = 2;
/// One change in this many draws its node afresh. The others reuse the previous change's node.
const NEW_NODE_ODDS: u64 = 2;
/// One change of a wall clock in this many sets it forward.
const FORWARD_ODDS: u64 = 3;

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

impl ScenarioBuilder<'_> {
    /// Draws the index of one of the operator's commands. Returns `None` if the system has none.
    pub(crate) fn any_command(&mut self) -> Option<usize> {
        let count = self.system.declaration.operator_commands().len() as u64;
        self.system.supports(FaultKind::Operate).then(|| self.draw.below(count) as usize)
    }

    /// Gives a command as an operator would. A command that works on files is maintenance, and goes to each of `nodes`
    /// in turn. Any other command, such as a failover, goes to only one of them.
    pub(crate) fn give_command(&mut self, position: usize, nodes: &[Target]) {
        let command = &self.system.declaration.operator_commands()[position];
        let is_maintenance =
            self.counted_operations(FileFault::Crash, IoTrigger::Command(position)) != Some(0);
        let mut nodes = self.shuffled(nodes.to_vec());
        if !is_maintenance {
            nodes.truncate(1);
        }
        for (number, node) in nodes.into_iter().enumerate() {
            if 0 < number {
                self.wait(self.election_timeouts(1) / 4);
            }
            self.act(Action::Operate { command: command.clone(), node });
        }
    }

    pub(crate) fn give_any_command(&mut self, nodes: &[Target]) {
        if let Some(position) = self.any_command() {
            self.give_command(position, nodes);
        }
    }

    /// Sets a node's wall clock. The jump ranges from a correction shorter than most leases to a wrong time zone.
    pub(crate) fn set_wall_clock(&mut self, node: Target) {
        let most =
            self.draw.any_of(&[self.election_timeouts(1), self.election_timeouts(10), Span::seconds(3_600)]);
        let by = self.any_span(most / 10, most);
        let is_forward = self.draw.one_in(FORWARD_ODDS);
        self.act(if is_forward {
            Action::WallClockForward { node, by }
        } else {
            Action::WallClockBack { node, by }
        });
    }

    /// Whether the run may change members. After a disk was lost, a removal could take away the quorum or the last copy
    /// of some data.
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

    /// Makes a few changes of membership, often to the same node. The cluster grows to at most one node more than the
    /// largest size that the server declares.
    pub(crate) fn change_members(&mut self) {
        let system = &self.system.declaration;
        let founders = self.scenario.cluster.nodes;
        let beyond_declared = system.design.cluster_sizes.iter().max().map_or(MAX_NODES, |size| size + 1);
        let size_max = beyond_declared.min(founders + SPARES_MAX).min(MAX_NODES);
        let mut members = Vec::from_iter(1..=founders);
        let mut node = self.draw.between(1, founders);
        self.wait_between(Span::ZERO, self.election_timeouts(2));
        for _ in 0..self.draw.between(1, 4) {
            let size = members.len() as u64;
            // If one of two members is removed, the other may forget that in a crash, and then lacks a quorum.
            let can_shrink = system.capabilities.min_voters.max(2) < size;
            // A server that survives a lost disk restarts on the blank one, and changes no member.
            let can_lose_disk = 2 < size && system.supports(FaultKind::Wipe) && !system.survives_lost_disk();
            let weight_if = |is_possible, weight| if is_possible { weight } else { 0 };
            let changes = [
                (Change::Grow, weight_if(size < size_max, GROW_WEIGHT)),
                (Change::Shrink, weight_if(can_shrink, SHRINK_WEIGHT)),
                (Change::Rejoin, weight_if(can_shrink, REJOIN_WEIGHT)),
                (Change::LostDisk, weight_if(can_lose_disk, LOST_DISK_WEIGHT)),
            ];
            if changes.iter().all(|(_, weight)| *weight == 0) {
                return;
            }
            if !members.contains(&node) || self.draw.one_in(NEW_NODE_ODDS) {
                node = self.draw.any_of(&members);
            }
            match self.draw.of(&changes) {
                Change::Grow => {
                    node = (1..).find(|free| !members.contains(free)).expect("a cluster is finite");
                    self.scenario.cluster.spares =
                        self.scenario.cluster.spares.max(node.saturating_sub(founders));
                    members.push(node);
                    self.act(addition_of(node));
                }
                Change::Shrink => {
                    members.retain(|other| *other != node);
                    self.act(removal_of(node));
                }
                Change::Rejoin => {
                    self.act(removal_of(node));
                    self.act(addition_of(node));
                }
                Change::LostDisk => self.act(Action::Wipe(Target::Node(node))),
            }
            self.wait_between(self.election_timeouts(1), self.election_timeouts(4));
        }
    }
}

fn addition_of(node: u64) -> Action {
    Action::ChangeMembership {
        add: vec![Target::Node(node)],
        learn: Vec::new(),
        remove: Vec::new(),
        node: None,
    }
}

fn removal_of(node: u64) -> Action {
    Action::ChangeMembership {
        add: Vec::new(),
        learn: Vec::new(),
        remove: vec![Target::Node(node)],
        node: None,
    }
}
