//! What the operator of a server does while clients work and faults strike: commands that a fault interrupts or that come again and again, and changes of the members.

use super::START;
use super::episodes::Strike;
use super::faults::Move;
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::scenarios::MAX_NODES;
use crate::scenarios::model::Action;
use crate::scenarios::random_operations::COLD_KEY;
use crate::scenarios::scalar::{Target, targets};
use crate::search::generators::language::script::Script;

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

impl Script<'_> {
    /// A command such as a compaction takes several steps, and often treats the newest update as a special case. So a node goes down
    /// soon after it, again and again, and is asked for its data before the next command can hide the damage.
    pub(super) fn interrupted_commands(&mut self, strike: Strike) {
        let tenth = self.election_timeouts(1) / 10;
        self.schedule.now = self.election_timeouts(START);
        // So the keys that are deleted later are old by then.
        (0..5).for_each(|_| self.schedule.write_cold_as(0, Target::Any));
        let end = self.schedule.end.unwrap_or(self.election_timeouts(START + 2));
        while self.schedule.now.0 + self.election_timeouts(1).0 < end.0 {
            self.schedule.write_cold_as(0, Target::Any);
            self.schedule.wait(tenth);
            if !self.draw.one_in(3) {
                self.schedule.ask_as(0, format!("DEL {COLD_KEY}"), Target::Any);
            }
            self.schedule.wait(tenth / 3);
            let node = Target::Node(self.any_node());
            let command = self.any_operator_command().expect("the system has one");
            self.schedule.act(Action::Operate { command, node });
            let delay = Span::micros(tenth.0 / 1_000 * self.draw.any_magnitude(6) / 32);
            self.schedule.wait(delay);
            self.schedule.act(strike.action(node, Span::ZERO));
            self.schedule.act(Action::Restart(vec![node]));
            self.schedule.wait(Span(tenth.0 * self.draw.between(3, 6)));
            (0..4).for_each(|_| self.schedule.read_as(1, node));
            self.schedule.wait(tenth);
        }
    }

    /// A command that runs beside clients shows its races only if it runs often.
    pub(super) fn busy_operator(&mut self) {
        if !self.system.supports(FaultKind::Operate) || !self.draw.one_in(3) {
            return;
        }
        let Some(command) = self.any_operator_command() else { return };
        let longest = Span(self.election_timeouts(1).0 / self.draw.any_of(&[1, 2, 4]));
        self.schedule.now = self.election_timeouts(1);
        while self.schedule.now < self.scenario.duration {
            let pause = self.any_span(longest / 10, longest);
            self.schedule.wait(pause);
            self.schedule.act(Action::Operate { command: command.clone(), node: Target::Any });
        }
    }

    pub(super) fn changes_of_members(&mut self, moves: &[Move]) {
        let system = &self.system.declaration;
        // Beside a node whose disk is damaged or blank, a removal may take away the quorum or the last copy.
        let has_lost_disk =
            !self.scenario.liveness.check || system.survives_lost_disk() && moves.contains(&Move::LostDisk);
        if self.can_change_members() && !has_lost_disk && self.draw.one_in(4) {
            self.change_members();
        }
    }

    pub(super) fn can_change_members(&self) -> bool {
        self.system.declaration.changes_members() && self.system.supports(FaultKind::ChangeMembership)
    }

    /// A few changes, often of the same node. The cluster has at most one node more than the largest size that the server declares.
    pub(super) fn change_members(&mut self) {
        let system = &self.system.declaration;
        let founders = self.scenario.cluster.nodes;
        let most = system.design.cluster_sizes.iter().max().map_or(MAX_NODES, |size| size + 1);
        let most = most.min(founders + SPARES_MAX).min(MAX_NODES);
        let (mut members, mut node) = (Vec::from_iter(1..=founders), self.any_node());
        self.schedule.now = self.any_span(self.election_timeouts(START), self.election_timeouts(START + 2));
        for _ in 0..self.draw.between(1, 4) {
            let size = members.len() as u64;
            // Of two members, the one that stays may forget the removal in a crash, and then lacks a quorum.
            let can_shrink = u32::from(system.capabilities.min_voters.max(2) < size);
            let can_lose = u32::from(2 < size && system.supports(FaultKind::Wipe));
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
                    self.schedule.act(change(&[node], &[]));
                }
                Change::Shrink => {
                    members.retain(|other| *other != node);
                    self.schedule.act(change(&[], &[node]));
                }
                Change::Rejoin => {
                    self.schedule.act(change(&[], &[node]));
                    self.schedule.act(change(&[node], &[]));
                }
                // A server that survives it restarts on the blank disk, which only one node of a run may do.
                Change::LostDisk if system.survives_lost_disk() => {}
                Change::LostDisk => self.schedule.act(Action::Wipe(Target::Node(node))),
            }
            let pause = self.any_span(self.election_timeouts(1), self.election_timeouts(4));
            self.schedule.wait(pause);
        }
    }
}

fn change(add: &[u64], remove: &[u64]) -> Action {
    let [add, remove] = [add, remove].map(targets);
    Action::ChangeMembership { add, learn: Vec::new(), remove, node: None }
}
