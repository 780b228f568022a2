//! Applies actions on links: cuts, held messages, loss, duplicates and latency.

use super::{Nodes, World};
use crate::base::fault::FaultKind;
use crate::engine::network::Owner;
use crate::engine::trace::Record;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Cuts or restores links, or holds messages back.
    pub(super) fn apply_link_action(&mut self, owner: Owner, action: &Action) {
        self.observers.judge.note_change_of_links();
        let kind = action.fault_kind();
        match action {
            Action::Partition { groups } => self.partition(owner, kind, groups),
            Action::Cut { from, to } => {
                let from = self.resolve_targets(owner, from);
                let to = self.resolve_targets(owner, to);
                let is_new = self.cut(owner, kind, &from, &to);
                self.count_fault_at_if(&[from, to].concat(), FaultKind::Cut, is_new);
            }
            Action::Sever { between, and } => {
                let between = self.resolve_targets(owner, between);
                let and = self.resolve_targets(owner, and);
                let is_new = self.cut_both_ways(owner, kind, &between, &and);
                self.count_fault_at_if(&[between, and].concat(), FaultKind::Sever, is_new);
            }
            Action::Isolate(target) => {
                for node in self.resolve_target(owner, *target) {
                    let others = self.all_nodes_except(&[node]);
                    let is_new = self.cut_both_ways(owner, kind, &[node], &others);
                    self.count_fault_at_if(&[node], FaultKind::Isolate, is_new);
                }
            }
            Action::Clog(target) => {
                for node in self.resolve_target(owner, *target) {
                    let is_new = self.network.clog(owner, node);
                    self.note(Record::Clogged { node });
                    self.count_fault_at_if(&[node], FaultKind::Clog, is_new);
                }
            }
            Action::Unclog {} => {
                self.network.unclog(owner);
                self.note(Record::Unclogged);
                self.release_clogged();
            }
            Action::Heal {} => self.heal_links(owner, 0),
            _ => unreachable!("the caller passes only these actions"),
        }
    }

    /// Ends the cuts of `owner`. `other_links` is how many links the caller has already restored outside the nodes' network.
    pub fn heal_links(&mut self, owner: Owner, other_links: u64) {
        self.observers.judge.note_change_of_links();
        let links = self.network.heal(owner) + other_links;
        self.note(Record::LinksHealed { links, owner });
        self.count_fault_if(FaultKind::Heal, links > 0);
    }

    /// Changes loss, duplicates or latency of the whole network.
    pub(super) fn change_network(&mut self, action: &Action) {
        self.observers.judge.note_change_of_links();
        match action {
            Action::Loss(loss) => {
                self.network.set_loss(*loss);
                self.note(Record::LossChanged { ppm: loss.get() });
                self.count_fault_if(FaultKind::Loss, *loss != self.scenario.network.loss);
            }
            Action::Duplicate(duplicate) => {
                self.network.set_duplicate(*duplicate);
                self.note(Record::DuplicateChanged { ppm: duplicate.get() });
                self.count_fault_if(FaultKind::Duplication, *duplicate != self.scenario.network.duplicate);
            }
            Action::Latency(latency) => {
                self.network.set_latency(latency);
                self.note(Record::LatencyChanged);
                self.count_fault_if(FaultKind::Latency, *latency != self.scenario.network.latency);
            }
            _ => unreachable!("the caller passes only these actions"),
        }
    }

    fn partition(&mut self, owner: Owner, kind: Option<FaultKind>, groups: &[Vec<Target>]) {
        let mut assigned = Vec::new();
        let mut sides: Vec<Vec<NodeId>> = Vec::new();
        for group in groups {
            let mut side = self.resolve_targets(owner, group);
            // Two roles may stand for the same node, which then belongs to the first of its groups.
            side.retain(|node| !assigned.contains(node));
            assigned.extend_from_slice(&side);
            sides.push(side);
        }
        sides.push(self.all_nodes_except(&assigned));
        let mut is_new = false;
        for (number, side) in sides.iter().enumerate() {
            for other in &sides[number + 1..] {
                is_new |= self.cut_both_ways(owner, kind, side, other);
            }
        }
        self.count_fault_at_if(&assigned, FaultKind::Partition, is_new);
    }

    /// Whether `action` is a partition, and the timeline has cut a link inside one of its groups before.
    pub(super) fn leaves_group_divided(&self, action: &Action) -> bool {
        let nodes = || self.hosts.iter().map(|host| host.id);
        let is_divided = |from: NodeId, to: NodeId| {
            action.groups_together(from, to) && self.network.has_cut(Owner::Timeline, from, to)
        };
        matches!(action, Action::Partition { .. })
            && nodes().any(|from| nodes().any(|to| is_divided(from, to)))
    }

    /// Like `cut`, in both directions.
    fn cut_both_ways(
        &mut self,
        owner: Owner,
        kind: Option<FaultKind>,
        one: &[NodeId],
        other: &[NodeId],
    ) -> bool {
        let is_new_forward = self.cut(owner, kind, one, other);
        let is_new_backward = self.cut(owner, kind, other, one);
        is_new_forward || is_new_backward
    }

    /// Cuts all links from some nodes to others. Returns whether `owner` had not cut one of them yet.
    fn cut(
        &mut self,
        owner: Owner,
        kind: Option<FaultKind>,
        senders: &[NodeId],
        receivers: &[NodeId],
    ) -> bool {
        let mut is_any_new = false;
        for from in senders {
            for to in receivers {
                let is_exempt =
                    kind.is_some_and(|kind| self.is_exempt(*from, kind) || self.is_exempt(*to, kind));
                if !is_exempt && self.network.cut(owner, *from, *to) {
                    self.note(Record::Cut { from: *from, to: *to, owner });
                    is_any_new = true;
                }
            }
        }
        is_any_new
    }

    /// Delivers all held messages now, in order. Those of links that are still clogged are held again.
    pub(super) fn release_clogged(&mut self) {
        for delivery in std::mem::take(&mut self.faults.clogged) {
            self.queue.schedule(self.now, delivery);
        }
    }
}
