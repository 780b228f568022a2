//! Connects an eventually consistent system to its checkers, by giving them the nodes' values and the clients' history.

use super::{Answer, ClientEvent, Judge, WorldView};
use crate::base::cluster::node_role::NodeRoles;
use crate::base::declarations::declaration::Declaration;
use crate::base::excuse::Excuse;
use crate::base::property::{Property, Sentence, Unchecked, Violation};
use crate::base::time::Time;
use crate::checking::convergent::{
    ConvergentHistory, Replicas, SessionGuarantees, Text, difference, unequal,
};
use crate::engine::host::{Host, position};
use crate::engine::specification::TextForm;
use crate::interface::replica::guarantees::{CommandAndAnswer, Guarantees};
use crate::interface::replica::{Replica, ReplicaType};
use seaworthy_core::types::NodeId;
use std::collections::VecDeque;
use xxhash_rust::xxh3::xxh3_64;

/// The number of crashed replicas that are kept, to tell which crash has lost an update.
const CRASHES_KEPT: usize = 64;

type Operation<'a, R> = CommandAndAnswer<'a, <R as Replica>::Application>;

/// The checkers of the guarantees other than linearizability.
pub(super) struct Convergence<R: Replica> {
    history: ConvergentHistory<R::Application>,
    states: States<R>,
}

/// What the checkers need to know about the nodes, in addition to their hosts.
struct States<R: Replica> {
    guarantees: Guarantees<R>,
    roles: NodeRoles,
    /// The replicas as they were when they crashed, oldest first.
    crashed: VecDeque<CrashedReplica<R>>,
}

struct CrashedReplica<R> {
    node: NodeId,
    at: Time,
    replica: R,
}

impl<R: Replica> Convergence<R> {
    /// Returns `None` if the system promises only linearizability.
    pub(super) fn new(
        replica_type: &ReplicaType<R>,
        declaration: &Declaration,
        text: &TextForm<R::Application>,
    ) -> Option<Box<Self>> {
        if !(declaration.converges || declaration.read_your_writes || declaration.monotonic_reads) {
            return None;
        }
        let is_checked = |property| declaration.checks(property);
        let mut guarantees = (replica_type.guarantees)();
        if !is_checked(Property::NO_LOST_UPDATES) {
            guarantees.update_id = None;
        }
        let sessions = SessionGuarantees::new(
            guarantees.read_your_writes.filter(|_| is_checked(Property::READ_YOUR_WRITES)),
            guarantees.monotonic_reads.filter(|_| is_checked(Property::MONOTONIC_READS)),
        );
        Some(Box::new(Self {
            history: ConvergentHistory::new(Text { command: text.command, answer: text.answer }, sessions),
            states: States { guarantees, roles: declaration.roles, crashed: VecDeque::new() },
        }))
    }
}

impl<R: Replica> Judge<R> {
    /// Checks what a client has learned against what it was promised.
    pub(super) fn check_guarantees(
        &mut self,
        run: &WorldView<'_, R>,
        event: &ClientEvent<R::Application>,
    ) -> Result<(), Violation> {
        if !self.is_checking() || self.has_lost_needed_data {
            return Ok(());
        }
        let Some(convergence) = &mut self.convergence else { return Ok(()) };
        convergence.history.on_client(event, &Nodes { hosts: run.hosts, states: &convergence.states })
    }

    /// Keeps the replica of a node that goes down, so that a report can say which crash lost an update.
    pub(crate) fn keep_crashed_replica(&mut self, node: NodeId, at: Time, replica: Option<R>) {
        let Some(convergence) = &mut self.convergence else { return };
        let States { roles, crashed, .. } = &mut convergence.states;
        let Some(replica) = replica else { return };
        if !roles.of(node).has_state {
            return;
        }
        if crashed.len() == CRASHES_KEPT {
            crashed.pop_front();
        }
        crashed.push_back(CrashedReplica { node, at, replica });
    }

    pub(super) fn have_values_converged(&self, run: &WorldView<'_, R>) -> bool {
        let Some((history, nodes)) = self.history_and_nodes(run) else { return true };
        history.has_converged(&nodes, &run.declaration.unchecked)
    }

    /// Whether the values have converged even by the properties that are switched off.
    pub(super) fn have_values_converged_by_all_rules(&self, run: &WorldView<'_, R>) -> bool {
        let Some((history, nodes)) = self.history_and_nodes(run) else { return true };
        history.has_converged(&nodes, &Unchecked::default())
    }

    pub(super) fn check_convergence(&self, run: &WorldView<'_, R>) -> Result<(), Violation> {
        let Some((history, nodes)) = self.history_and_nodes(run) else { return Ok(()) };
        history.check_convergence(&nodes, &run.declaration.unchecked)
    }

    pub(super) fn was_guarantee_judged(
        &self,
        run: &WorldView<'_, R>,
        property: Property,
    ) -> Result<(), Excuse> {
        let Some((history, nodes)) = self.history_and_nodes(run) else { return Err(Excuse::NoOccasion) };
        history.was_judged(property, &nodes)
    }

    /// Describes two values that differ. Returns `None` if all values are equal, or the system is not convergent.
    pub(super) fn difference_of_values(&self, run: &WorldView<'_, R>) -> Option<Sentence> {
        let (_, nodes) = self.history_and_nodes(run)?;
        Some(difference(&nodes, unequal(&nodes, &nodes.running())?))
    }

    /// For each running node of a convergent system, a hash that is equal for equal values.
    pub(crate) fn hashes_of_values(&self, run: &WorldView<'_, R>) -> Vec<(NodeId, u64)> {
        let Some(convergence) = &self.convergence else { return Vec::new() };
        let nodes = Nodes { hosts: run.hosts, states: &convergence.states };
        let running = nodes.running();
        let hash = |node: &NodeId| {
            // Hash the text of the first node with an equal value, because equal values may differ as text.
            let first = running.iter().find(|first| nodes.are_equal([**first, *node])).unwrap_or(node);
            (*node, xxh3_64(nodes.value_text(*first).as_bytes()))
        };
        running.iter().map(hash).collect()
    }

    /// What the convergence checkers work on. `None` if the system is not convergent, or the run is not checked.
    fn history_and_nodes<'a>(
        &'a self,
        run: &WorldView<'a, R>,
    ) -> Option<(&'a ConvergentHistory<R::Application>, Nodes<'a, R>)> {
        if !self.is_checking() {
            return None;
        }
        let Convergence { history, states } = self.convergence.as_deref()?;
        Some((history, Nodes { hosts: run.hosts, states }))
    }
}

/// The nodes of a run, as the convergence checkers see them.
struct Nodes<'a, R: Replica> {
    hosts: &'a [Host<R>],
    states: &'a States<R>,
}

impl<R: Replica> Nodes<'_, R> {
    /// The hosts that hold a copy of the state. A linearizable system has none, because it shows no state.
    fn with_state(&self) -> impl Iterator<Item = &Host<R>> {
        let States { guarantees, roles, .. } = self.states;
        self.hosts.iter().filter(|host| guarantees.state.is_some() && roles.of(host.id).has_state)
    }

    fn replica(&self, node: NodeId) -> &R {
        self.hosts[position(node)].replica.as_ref().expect("only running nodes are looked at")
    }

    fn has_update(&self, replica: &R, (update, answer): Operation<'_, R>) -> bool {
        self.states.guarantees.state.as_ref().is_some_and(|state| (state.contains)(replica, update, answer))
    }
}

impl<R: Replica> Replicas<R::Application> for Nodes<'_, R> {
    fn running(&self) -> Vec<NodeId> {
        // Spares and removed members get no updates.
        let running = || self.with_state().filter(|host| host.replica.is_some());
        let newest = running().max_by_key(|host| host.view.membership_index);
        let is_member = |node: &NodeId| newest.is_some_and(|newest| newest.view.membership.contains(*node));
        running().map(|host| host.id).filter(is_member).collect()
    }

    fn is_any_down(&self) -> bool {
        self.with_state().any(|host| host.replica.is_none())
    }

    fn contains(&self, node: NodeId, update: Operation<'_, R>) -> bool {
        self.has_update(self.replica(node), update)
    }

    fn can_follow(&self, answer: &Answer<R>) -> bool {
        self.states.guarantees.state.as_ref().is_none_or(|state| (state.can_follow)(answer))
    }

    fn shows_value(&self, node: NodeId) -> bool {
        self.states.guarantees.state.as_ref().is_some_and(|state| (state.shows_value)(self.replica(node)))
    }

    fn are_equal(&self, nodes: [NodeId; 2]) -> bool {
        let state = self.states.guarantees.state.as_ref();
        state.is_none_or(|state| (state.are_equal)(nodes.map(|node| self.replica(node))))
    }

    fn value_text(&self, node: NodeId) -> String {
        self.states.guarantees.state.as_ref().map_or(String::new(), |state| (state.text)(self.replica(node)))
    }

    fn last_crashed_with(&self, update: Operation<'_, R>) -> Option<(NodeId, Time)> {
        let found =
            self.states.crashed.iter().rev().find(|crashed| self.has_update(&crashed.replica, update));
        found.map(|crashed| (crashed.node, crashed.at))
    }

    fn update_id(&self, update: Operation<'_, R>) -> Option<String> {
        self.states.guarantees.update_id.as_ref()?(update)
    }
}
