//! Operators, who request changes of the membership and repeat them until they are done, also after a new election.

pub(super) mod after_faults;
pub(super) mod unwritten_changes;

use super::{Nodes, Phase, Stop, World};
use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::Feature;
use crate::base::fault::FaultKind;
use crate::base::observation::knows_of_removal;
use crate::engine::event::Event;
use crate::engine::host::{Host, position};
use crate::engine::judging::patience;
use crate::engine::network::Owner;
use crate::engine::trace::Record;
use crate::interface::replica::Replica;
use crate::scenarios::model::{Action, Scenario};
use crate::scenarios::scalar::Target;
use after_faults::RecoveryCheck;
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::raft::Instruction;
use seaworthy_core::types::{LogIndex, NodeId, Token};
use std::collections::BTreeSet;
use unwritten_changes::UnwrittenChanges;

#[cfg(test)]
mod tests;

/// The membership changes that operators work on.
///
/// Invariant: each owner has at most one goal. A new one replaces it.
pub(super) struct Operators {
    pub(super) recovery_check: RecoveryCheck,
    /// Every configuration that a node has written, with its index. Both this and `unwritten_changes` are only kept if
    /// the scenario asks for a surviving quorum, which must be one in every configuration that may still take effect.
    pub(super) written_configurations: Vec<(LogIndex, Membership)>,
    pub(super) unwritten_changes: UnwrittenChanges,
    goals: Vec<MembershipGoal>,
    /// Whether a goal was dropped or replaced before it was reached.
    has_given_up: bool,
    /// The number of goals so far, which numbers them.
    goal_count: u64,
    /// The number of instructions so far, which gives each its token.
    instructions: u64,
    /// The nodes whose removal was requested, if that is final.
    removed: BTreeSet<NodeId>,
    /// How often an action asked to add a node that was shut down permanently, which operators do not do.
    pub(super) dead_nodes_left_out: u64,
}

/// A membership that an operator wants to reach.
#[derive(Clone, Debug)]
pub(super) struct MembershipGoal {
    number: u64,
    owner: Owner,
    add: Vec<NodeId>,
    learn: Vec<NodeId>,
    remove: Vec<NodeId>,
}

impl MembershipGoal {
    pub(super) fn new(owner: Owner, add: Vec<NodeId>, learn: Vec<NodeId>, remove: Vec<NodeId>) -> Self {
        Self { number: 0, owner, add, learn, remove }
    }

    /// The action of a timeline that sets this goal.
    pub(super) fn action(&self) -> Action {
        let [add, learn, remove] = [&self.add, &self.learn, &self.remove]
            .map(|nodes| nodes.iter().copied().map(Target::from).collect());
        Action::ChangeMembership { add, learn, remove, node: None }
    }

    /// All changes that are missing from `membership`.
    fn changes(&self, membership: &Membership) -> Vec<Change> {
        let voters = &membership.voters.incoming;
        let learns =
            |node: &NodeId| membership.learners.contains(node) || membership.learners_next.contains(node);
        let add = self.add.iter().filter(|node| !voters.contains(**node)).map(|node| Change::AddVoter(*node));
        let learn = self.learn.iter().filter(|node| !learns(node)).map(|node| Change::AddLearner(*node));
        let remove = self.remove.iter().filter(|node| membership.contains(**node));
        add.chain(learn).chain(remove.map(|node| Change::Remove(*node))).collect()
    }

    /// The next changes to request. A new voter is a learner first (thesis §4.2.1).
    fn next(&self, membership: &Membership) -> Vec<Change> {
        let non_members = self.add.iter().filter(|node| !membership.contains(**node));
        let learners: Vec<_> = non_members.map(|node| Change::AddLearner(*node)).collect();
        if learners.is_empty() { self.changes(membership) } else { learners }
    }
}

impl Operators {
    pub(super) fn new(scenario: &Scenario) -> Self {
        let liveness = &scenario.liveness;
        Self {
            recovery_check: RecoveryCheck::new(liveness.recovery_check && !liveness.surviving_quorum),
            written_configurations: Vec::new(),
            unwritten_changes: UnwrittenChanges::default(),
            goals: Vec::new(),
            has_given_up: false,
            goal_count: 0,
            instructions: 0,
            removed: BTreeSet::new(),
            dead_nodes_left_out: 0,
        }
    }

    /// Whether there are no goals.
    pub(super) fn are_idle(&self) -> bool {
        self.goals.is_empty()
    }

    /// Drops all goals.
    pub(super) fn clear_goals(&mut self) {
        self.has_given_up |= !self.goals.is_empty();
        self.goals.clear();
    }

    /// Whether any goal of the run was not reached.
    pub(super) fn have_open_change(&self) -> bool {
        self.has_given_up || !self.are_idle()
    }
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Applies an action of an operator.
    pub(super) fn apply_operator_action(&mut self, owner: Owner, action: &Action) -> Result<(), Stop> {
        match action {
            Action::ChangeMembership { add, learn, remove, node } => {
                let [add, learn, remove] =
                    [add, learn, remove].map(|targets| self.resolve_targets(owner, targets));
                let [add, learn] = [add, learn].map(|nodes| self.without_dead_nodes(nodes));
                let goal = MembershipGoal::new(owner, add, learn, remove);
                match node {
                    None => {
                        self.counts.fault(FaultKind::ChangeMembership);
                        self.set_goal(goal)?;
                    }
                    Some(target) => {
                        for node in self.resolve_target(owner, *target) {
                            let sent = self.request_changes_once(node, &goal);
                            self.count_fault_if(FaultKind::ChangeMembership, sent);
                        }
                    }
                }
            }
            Action::TransferLeadership(target) => {
                if let Some(&to) = self.resolve_target(owner, *target).first() {
                    self.instruct_leader(FaultKind::TransferLeadership, Instruction::TransferLeadership(to));
                }
            }
            Action::StepDown {} => self.instruct_leader(FaultKind::StepDown, Instruction::StepDown),
            Action::TakeSnapshot(target) => {
                for node in self.resolve_target(owner, *target) {
                    if self.is_up(node) {
                        self.counts.fault(FaultKind::TakeSnapshot);
                        self.instruct(node, Instruction::TakeSnapshot);
                    }
                }
            }
            _ => unreachable!("the caller passes only these actions"),
        }
        Ok(())
    }

    /// Leaves out the nodes that are shut down permanently. As members, they would count towards quorums but never answer.
    fn without_dead_nodes(&mut self, mut nodes: Vec<NodeId>) -> Vec<NodeId> {
        let dead = nodes.extract_if(.., |node| self.hosts[position(*node)].shut_down);
        self.operators.dead_nodes_left_out += dead.count() as u64;
        nodes
    }

    /// Sets the goal of an owner, and begins to work on it.
    pub(super) fn set_goal(&mut self, goal: MembershipGoal) -> Result<(), Stop> {
        self.operators.goal_count += 1;
        let number = self.operators.goal_count;
        let replaced = self.operators.goals.extract_if(.., |other| other.owner == goal.owner).count();
        self.operators.has_given_up |= 0 < replaced;
        self.operators.goals.push(MembershipGoal { number, ..goal });
        self.wake_operator(number)
    }

    /// Whether operators have stopped for the rest of the run: only a minimal quorum is left, which must keep its
    /// configuration.
    pub(super) fn operators_have_stopped(&self) -> bool {
        self.phase == Phase::Healed && self.scenario.liveness.surviving_quorum
    }

    /// Checks the progress of a goal, requests the next changes, and schedules the next check.
    pub(super) fn wake_operator(&mut self, number: u64) -> Result<(), Stop> {
        if self.operators_have_stopped() {
            return Ok(());
        }
        let Some(place) = self.operators.goals.iter().position(|goal| goal.number == number) else {
            return Ok(());
        };
        self.observers.steps += 1;
        let leader = self.status().leader();
        if let Some(leader) = leader {
            let view = &self.hosts[position(leader)].view;
            let goal = &self.operators.goals[place];
            let settled = view.membership_index <= view.commit && !view.membership.is_joint();
            let has_learners = self.declaration.capabilities.has(Feature::Learners);
            let changes =
                if has_learners { goal.next(&view.membership) } else { goal.changes(&view.membership) };
            let may_request = self.may_request_changes(&view.membership, &changes);
            if changes.is_empty() && settled {
                let mut goal = self.operators.goals.swap_remove(place);
                self.observers.judge.note_change();
                // Spare a server that another request has added again, by an entry that has not taken effect yet.
                if let Some(written) = self.last_written_membership(leader) {
                    goal.remove.retain(|node| !written.contains(*node));
                }
                return self.decommission(&goal.remove);
            }
            if settled && may_request {
                self.instruct(leader, Instruction::ChangeMembership(changes));
            }
        }
        let again = self.now + self.scenario.cluster.election_timeout_min;
        self.queue.schedule(again, Event::OperatorWake { number });
        Ok(())
    }

    /// Sends all changes of a goal to one node, once, if an operator may request them there. Returns whether it did.
    fn request_changes_once(&mut self, node: NodeId, goal: &MembershipGoal) -> bool {
        let host = &self.hosts[position(node)];
        let changes = goal.changes(&host.view.membership);
        let sends = host.replica.is_some() && self.may_request_changes(&host.view.membership, &changes);
        if sends {
            self.instruct(node, Instruction::ChangeMembership(changes));
        }
        sends
    }

    /// Whether an operator may request the whole goal in a cluster with `membership`.
    pub(super) fn may_request_goal(&self, goal: &MembershipGoal, membership: &Membership) -> bool {
        self.may_request_changes(membership, &goal.changes(membership))
    }

    /// Whether there are changes, the system supports their result, and the usable voters are a quorum of it. Operators know
    /// which servers lost their disks, and do not let the cluster depend on them.
    pub(super) fn may_request_changes(&self, membership: &Membership, changes: &[Change]) -> bool {
        // Check for dead nodes again, because a request can wait at a paused node while the server that it adds is shut down.
        let adds_dead_node = |change: &Change| match change {
            Change::AddVoter(node) | Change::AddLearner(node) => self.hosts[position(*node)].shut_down,
            Change::Remove(_) => false,
        };
        if changes.is_empty() || changes.iter().any(adds_dead_node) {
            return false;
        }
        // Allow an invalid change. The node must refuse it, which is worth testing.
        let Ok(next) = membership.change(changes) else { return true };
        let voters = &next.voters.incoming;
        let usable = |node: &&NodeId| !self.hosts[position(**node)].is_unusable();
        let quorum = self.declaration.design.quorums.size(Quorum::Both, voters.voters().len());
        quorum <= voters.voters().iter().filter(usable).count()
            && self.supports_result_of(membership, changes)
    }

    /// Whether the system works with the members that result from changes, unless the node must refuse them.
    fn supports_result_of(&self, membership: &Membership, changes: &[Change]) -> bool {
        let Ok(next) = membership.change(changes) else { return true };
        let joins = |node: &NodeId| next.contains(*node) && !membership.contains(*node);
        let brings_back_removed_node = self.operators.removed.iter().any(joins);
        self.declaration.supports_membership(&next) && !brings_back_removed_node
    }

    fn instruct_leader(&mut self, kind: FaultKind, instruction: Instruction) {
        if self.send_to_leader(instruction) {
            self.counts.fault(kind);
        }
    }

    /// Sends an instruction to the leader. Returns false if there is no leader.
    pub(super) fn send_to_leader(&mut self, instruction: Instruction) -> bool {
        let Some(leader) = self.status().leader() else { return false };
        self.instruct(leader, instruction);
        true
    }

    /// Sends an instruction to a node, which receives it at once.
    fn instruct(&mut self, node: NodeId, instruction: Instruction) {
        self.observers.touch(node);
        if let Instruction::ChangeMembership(changes) = &instruction
            && self.declaration.design.removal_is_final
        {
            for change in changes {
                if let Change::Remove(removed) = change {
                    self.operators.removed.insert(*removed);
                }
            }
        }
        self.operators.instructions += 1;
        // These tokens count down, so that they never meet those of clients. Operators ignore the reply and check the
        // cluster instead.
        let token = Token(u64::MAX - self.operators.instructions);
        self.queue.schedule(self.now, Event::Instruct { node, token, instruction });
    }

    /// Shuts down removed servers if they could disturb the others: without PreVote and CheckQuorum a server that does
    /// not know of its removal never stops campaigning (thesis §4.2.3).
    fn decommission(&mut self, nodes: &[NodeId]) -> Result<(), Stop> {
        let cluster = &self.scenario.cluster;
        let system = &self.declaration.capabilities;
        let ignores_settings =
            system.shows_raft_state() && !system.has(Feature::PreVote) && !system.has(Feature::CheckQuorum);
        if cluster.pre_vote && cluster.check_quorum && !ignores_settings {
            return Ok(());
        }
        nodes.iter().try_for_each(|node| self.shut_down(*node))
    }

    /// Shuts down a removed server that [`Self::decommission`] has not reached, if it keeps the others from settling and
    /// cannot know better (thesis §4.2.3): it still campaigns, and no leader since its removal has reached it. Returns
    /// whether there was one.
    pub(super) fn decommission_disruptive_server(&mut self) -> Result<bool, Stop> {
        let cluster = &self.scenario.cluster;
        let system = &self.declaration.capabilities;
        if cluster.uses_pre_vote(system) || cluster.uses_check_quorum(system) {
            return Ok(false);
        }
        let running = || self.hosts.iter().filter(|host| host.replica.is_some());
        let furthest = running().map(|host| &host.view).max_by_key(|view| view.commit);
        let Some(furthest) = furthest.filter(|view| view.membership_index <= view.commit) else {
            return Ok(false);
        };
        let election_patience = patience(&self.scenario).election;
        let disrupts = |Host { view, campaigned_at, .. }: &&Host<R>| {
            let knows = knows_of_removal(view.node, (view.membership_index, &view.membership), view.applied);
            if furthest.membership.contains(view.node) || knows {
                return false;
            }
            let still_campaigns = campaigned_at.is_some_and(|at| self.now <= at + election_patience);
            let has_missed_leader = view.last.term < furthest.last.term;
            still_campaigns && has_missed_leader
        };
        let Some(node) = running().find(disrupts).map(|host| host.id) else { return Ok(false) };
        self.shut_down(node)?;
        Ok(true)
    }

    /// Stops a server permanently.
    pub(super) fn shut_down(&mut self, node: NodeId) -> Result<(), Stop> {
        let place = position(node);
        if self.hosts[place].shut_down {
            return Ok(());
        }
        self.mark_shut_down(node);
        self.observers.note(Record::ShutDown { node });
        self.stop_host(place)
    }

    /// Marks a server as permanently down.
    pub(super) fn mark_shut_down(&mut self, node: NodeId) {
        self.hosts[position(node)].shut_down = true;
        self.clients.note_dead_node(node);
        self.drop_from_goals(node);
    }

    /// Removes an unusable server from all goals that would add it.
    pub(super) fn drop_from_goals(&mut self, node: NodeId) {
        for goal in &mut self.operators.goals {
            goal.add.retain(|other| *other != node);
            goal.learn.retain(|other| *other != node);
        }
    }
}
