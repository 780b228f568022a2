//! An operator's changes of the members' roles, and the requests that clients make meanwhile.

use super::draw::Odds::{self, AllButOneIn};
use super::script::Script;
use seaworthy_engine::base::declarations::capabilities::Feature;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::scenarios::model::{Action, ReadModeName};
use seaworthy_engine::scenarios::scalar::Target;
use std::ops::RangeInclusive;

const ROLES_CHANGED_AT_ONCE: RangeInclusive<u64> = 1..=2;
const DEMOTE_INSTEAD_OF_REMOVE: Odds = AllButOneIn(3);
const CONCURRENT_REQUESTS: RangeInclusive<u64> = 2..=5;

pub(super) fn is_operator_request(action: &Action) -> bool {
    use Action::*;
    matches!(action, ChangeMembership { .. } | TransferLeadership(_) | StepDown {} | TakeSnapshot(_))
}

impl Script<'_> {
    /// Asks a node once to promote a learner, or to demote or remove a voter. It may ask for two of these changes at once, which
    /// needs a joint configuration.
    pub(crate) fn change_roles(&mut self, asked: Target) {
        if !self.system.supports(FaultKind::ChangeMembership) {
            return;
        }
        let declaration = &self.system.declaration;
        let mut add = Vec::new();
        let mut learn = Vec::new();
        let mut remove = Vec::new();
        let mut unchanged = Vec::from_iter(1..=self.scenario.cluster.nodes);
        for _ in 0..self.draw.in_range(ROLES_CHANGED_AT_ONCE).min(self.scenario.cluster.nodes) {
            // The leader and the nodes without a vote are the more interesting ones to change.
            let weight = |node: u64| if node == self.leader || !self.voters.contains(&node) { 3 } else { 1 };
            let node = self.draw.of(&Vec::from_iter(unchanged.iter().map(|&node| (node, weight(node)))));
            unchanged.retain(|other| *other != node);
            let is_voter = self.voters.contains(&node);
            let voters = self.voters.len() as u64;
            if !is_voter && declaration.supports_voters(voters + 1) {
                self.voters.push(node);
                add.push(Target::Node(node));
            } else if is_voter && 1 < voters && declaration.supports_voters(voters - 1) {
                self.voters.retain(|voter| *voter != node);
                if self.system.has(Feature::Learners) && self.draw.happens(DEMOTE_INSTEAD_OF_REMOVE) {
                    learn.push(Target::Node(node));
                } else {
                    remove.push(Target::Node(node));
                }
            }
        }
        let changes_nothing = add.is_empty() && learn.is_empty() && remove.is_empty();
        if !changes_nothing {
            self.schedule.act(Action::ChangeMembership { add, learn, remove, node: Some(asked) });
        }
    }

    /// During the next few round trips, clients read at these nodes, and usually one of them writes. The schedule's time does not
    /// advance, so the requests overlap the next move.
    pub(crate) fn add_concurrent_requests(&mut self, nodes: &[Target]) {
        let now = self.schedule.now;
        let count = self.draw.in_range(CONCURRENT_REQUESTS);
        // This is the number of the request that writes. If it equals `count`, all requests read.
        let writer = self.draw.below(count + 1);
        let has_leases = self.uses_leases();
        for number in 0..count {
            let node = self.draw.any_of(nodes);
            if number == writer {
                self.schedule.write_as_regular_client(node);
            } else {
                let modes = [
                    (ReadModeName::Leader, 2),
                    (ReadModeName::Follower, 1),
                    (ReadModeName::Lease, if has_leases { 6 } else { 0 }),
                ];
                self.schedule.read(node, self.draw.of(&modes));
            }
            self.wait_up_to_hops(3);
        }
        self.schedule.now = now;
    }

    /// Operators check that the recovered cluster obeys them, if the system supports all their requests and all nodes survive.
    pub(crate) fn enable_recovery_check(&mut self) {
        let needs = [Feature::MembershipChanges, Feature::LeadershipTransfer, Feature::StepDown];
        let supports_requests = needs.iter().all(|feature| self.system.has(*feature));
        let all_nodes_survive = !self.wanted.surviving_quorum;
        self.scenario.liveness.recovery_check = all_nodes_survive && supports_requests;
    }

    /// Clients wait so long for each reply that a request which a node has lost is noticed.
    pub(crate) fn make_clients_patient(&mut self) {
        let timeout = self.time_to_detect_stall();
        let workload = self.workload();
        workload.attempt_timeout = timeout;
        workload.operation_timeout = timeout;
    }
}
