//! Measures the time that clients waste on nodes that stay down for good. That time doesn't show that the cluster is stuck,
//! so it is added to the recovery deadline.

use super::Client;
use crate::base::cluster::node_sets::only;
use crate::base::time::{Span, Time};
use crate::engine::workload::{ClientEffect, Clients, MIN_PAUSE, Shared};
use seaworthy_core::Application;
use seaworthy_core::types::NodeId;

impl<A: Application> Clients<A> {
    /// Notes that a node stays down for the rest of the run.
    pub(crate) fn note_dead_node(&mut self, node: NodeId) {
        self.shared.dead |= only(node);
    }

    /// From now on, clients ask no node that stays down. Returns the longest time that a client with an open operation has
    /// waited at such nodes since [`Clients::stop`]; `None` if none has, or if no other node takes requests.
    pub(crate) fn leave_dead_nodes(&mut self, now: Time, effects: &mut Vec<ClientEffect<A>>) -> Option<Span> {
        self.clients.values_mut().for_each(|client| client.count_time_at_dead_nodes(now, &self.shared));
        let waiting = self.clients.values().filter(|client| 0 < client.unfinished());
        let lost_time = waiting
            .map(|client| client.time_at_dead_nodes)
            .max()
            .filter(|lost_time| Span::ZERO < *lost_time)?;
        let living = self.shared.living_nodes();
        if living.is_empty() {
            return None;
        }
        self.shared.nodes = living;
        for client in self.clients.values_mut() {
            client.leave_dead_nodes(now, &self.shared, effects);
        }
        Some(lost_time)
    }
}

impl<A: Application> Client<A> {
    /// Adds the time since the last call to `time_at_dead_nodes`, if the client was waiting for a dead node.
    pub(super) fn count_time_at_dead_nodes(&mut self, now: Time, shared: &Shared<A>) {
        let asks_dead_node =
            self.stopped && self.open.as_ref().is_some_and(|open| shared.is_dead(open.target));
        if let Some(since) = self.at_dead_node_since {
            self.time_at_dead_nodes = Span(self.time_at_dead_nodes.0 + (now - since).0);
        }
        self.at_dead_node_since = asks_dead_node.then_some(now);
    }

    /// Switches to another node at once if the client is asking a dead one. `shared.nodes` must contain only living nodes.
    fn leave_dead_nodes(&mut self, now: Time, shared: &Shared<A>, effects: &mut Vec<ClientEffect<A>>) {
        self.unanswered_probes = 0;
        self.time_at_dead_nodes = Span::ZERO;
        self.at_dead_node_since = None;
        self.contact = self.contact.filter(|node| !shared.is_dead(*node));
        if let Some(open) = self.open.as_mut().filter(|open| shared.is_dead(open.target)) {
            open.target = shared.next_node(open.target);
            self.sleep(now + MIN_PAUSE, effects);
        }
    }
}

impl<A: Application> Shared<A> {
    pub(super) fn is_dead(&self, node: NodeId) -> bool {
        self.dead & only(node) != 0
    }

    pub(super) fn living_nodes(&self) -> Vec<NodeId> {
        self.nodes.iter().copied().filter(|node| !self.is_dead(*node)).collect()
    }
}
