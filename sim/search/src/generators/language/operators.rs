//! Changes of the members' roles, and the clients that act while an operator does.

use super::script::Script;
use crate::base::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::scenarios::model::{Action, ReadModeName};
use crate::scenarios::scalar::Target;

pub(super) fn is_operator_request(action: &Action) -> bool {
    use Action::*;
    matches!(action, ChangeMembership { .. } | TransferLeadership(_) | StepDown {} | TakeSnapshot(_))
}

impl Script<'_> {
    /// Asks a node once to promote a learner, to demote or remove a voter, or for two of these, which need a joint
    /// configuration.
    pub(crate) fn change_roles(&mut self, asked: Target) {
        if !self.system.supports(FaultKind::ChangeMembership) {
            return;
        }
        let (mut add, mut learn, mut remove) = (Vec::new(), Vec::new(), Vec::new());
        let mut unchanged = Vec::from_iter(1..=self.scenario.cluster.nodes);
        for _ in 0..self.draw.between(1, 2).min(self.scenario.cluster.nodes) {
            let weight =
                |node: &u64| (*node, if self.voters.contains(node) && *node != self.leader { 1 } else { 3 });
            let node = self.draw.of(&Vec::from_iter(unchanged.iter().map(weight)));
            unchanged.retain(|other| *other != node);
            let (declaration, voters) = (&self.system.declaration, self.voters.len() as u64);
            if !self.voters.contains(&node) && declaration.supports_voters(voters + 1) {
                self.voters.push(node);
                add.push(Target::Node(node));
            } else if self.voters.contains(&node) && 1 < voters && declaration.supports_voters(voters - 1) {
                self.voters.retain(|voter| *voter != node);
                let stays = self.system.has(Feature::Learners) && !self.draw.one_in(3);
                if stays { &mut learn } else { &mut remove }.push(Target::Node(node));
            }
        }
        if add.len() + learn.len() + remove.len() != 0 {
            self.schedule.act(Action::ChangeMembership { add, learn, remove, node: Some(asked) });
        }
    }

    /// From now on, and for a few round trips, clients read at these nodes, and one writes. The time of the schedule stays.
    pub(crate) fn clients_at_this_moment(&mut self, nodes: &[Target]) {
        let (now, count) = (self.schedule.now, self.draw.between(2, 5));
        let (writer, has_leases) = (self.draw.below(count + 1), self.scenario.cluster.lease_drift.is_some());
        for number in 0..count {
            let node = self.draw.any_of(nodes);
            if number == writer {
                self.schedule.write_as(0, node);
            } else {
                let modes = [
                    (ReadModeName::Leader, 2),
                    (ReadModeName::Follower, 1),
                    (ReadModeName::Lease, 6 * u32::from(has_leases)),
                ];
                self.schedule.read(node, self.draw.of(&modes));
            }
            self.wait_up_to(3);
        }
        self.schedule.now = now;
    }

    /// Operators check that the recovered cluster obeys them, if the system supports all their requests.
    pub(crate) fn check_recovery(&mut self) {
        let needs = [Feature::MembershipChanges, Feature::LeadershipTransfer, Feature::StepDown];
        // The check also needs more nodes than a quorum.
        self.scenario.liveness.recovery_check =
            !self.wanted.surviving_quorum && needs.iter().all(|feature| self.system.has(*feature));
    }

    /// Clients wait so long for each reply that a request which a node has lost is noticed.
    pub(crate) fn make_clients_patient(&mut self) {
        let timeout = self.time_to_notice(0);
        (self.workload().attempt_timeout, self.workload().operation_timeout) = (timeout, timeout);
    }
}
