//! Follows the connections that faults have broken, because they can explain why a test fails although the application is correct.

use crate::ServerRun;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::position;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent, StreamError};
use std::collections::BTreeMap;

/// A peer that closes a connection this soon after sending data has simply finished its answer.
const CLOSING_TIME: Span = Span::millis(100);

#[derive(Debug, Default)]
pub(super) struct DeadConnections {
    /// The open connections, keyed by node and stream.
    open: BTreeMap<(NodeId, u64), Connection>,
    /// How many outgoing connections each program has lost and not yet replaced, keyed by node and incarnation.
    unreplaced: BTreeMap<(NodeId, u64), u32>,
    /// When a program last used or lost a broken connection, or failed to connect to a node that was not back yet.
    last_met: Option<Time>,
}

#[derive(Debug)]
struct Connection {
    opened_at: Time,
    received_at: Time,
    peer: HostId,
    is_dead: bool,
}

impl DeadConnections {
    pub(super) fn were_met_since(&self, time: Time) -> bool {
        Some(time) <= self.last_met
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Whether a service has yet to replace a broken connection. Its pool may then fail a request without using the network.
    pub(crate) fn lacks_connection(&self, tester: NodeId) -> bool {
        let mut unreplaced = self.world.nodes.tests.connections.unreplaced.iter();
        unreplaced.any(|(program, count)| {
            program.0 != tester && 0 < *count && *program == self.program_at(program.0)
        })
    }

    pub(crate) fn show_call_to_connections(&mut self, node: NodeId, call: &Call) {
        let now = self.world.now;
        let connections = &mut self.tests().connections;
        let is_dead = match *call {
            Call::Connect { stream, to, .. } => {
                connections.open.insert((node, stream), Connection::new(now, to));
                false
            }
            Call::Send { stream, .. } => connections.open.get(&(node, stream)).is_some_and(|it| it.is_dead),
            Call::Close { stream } | Call::Reset { stream } => {
                connections.open.remove(&(node, stream)).is_some_and(|it| it.is_dead)
            }
            _ => false,
        };
        if is_dead {
            connections.last_met = Some(now);
        }
    }

    pub(crate) fn show_event_to_connections(&mut self, node: NodeId, event: &HostEvent) {
        let now = self.world.now;
        let program = self.program_at(node);
        let connections = &mut self.tests().connections;
        match *event {
            HostEvent::Accepted { stream, from, .. } => {
                _ = connections.open.insert((node, stream), Connection::new(now, from))
            }
            HostEvent::Connected { .. } => {
                _ = connections.unreplaced.entry(program).and_modify(|count| *count = count.saturating_sub(1))
            }
            HostEvent::Received { stream, .. } => {
                _ = connections.open.entry((node, stream)).and_modify(|it| it.received_at = now)
            }
            HostEvent::Ended { stream } => self.on_end_of_connection(node, stream, None),
            HostEvent::Failed { stream, error } => self.on_end_of_connection(node, stream, Some(error)),
            _ => {}
        }
    }

    /// Handles the end of a connection: the peer has closed it, or it has failed with an `error`.
    fn on_end_of_connection(&mut self, node: NodeId, stream: u64, error: Option<StreamError>) {
        let now = self.world.now;
        let Some(&Connection { opened_at, received_at, peer, is_dead }) =
            self.tests().connections.open.get(&(node, stream))
        else {
            return;
        };
        let Some(peer_node) = peer.node().filter(|peer| position(*peer) < self.world.hosts.len()) else {
            return;
        };
        let (judge, run) = self.judge();
        let has_met_fault = opened_at < judge.common.undisturbed_since(&run);
        let is_broken = match error {
            Some(StreamError::Refused) => {
                1 < self.world.hosts[position(peer_node)].incarnation
                    && !self.servers().streams.is_listening(peer)
            }
            _ => has_met_fault,
        };
        if !is_broken || !self.has_had_fault() {
            return;
        }
        let is_usual_end = error.is_none() && now < received_at + CLOSING_TIME && self.world.is_up(peer_node);
        let is_outgoing = !stream.is_multiple_of(2);
        let is_lost = !is_dead && !is_usual_end && is_outgoing && error != Some(StreamError::Refused);
        let program = self.program_at(node);
        let connections = &mut self.tests().connections;
        connections.last_met = Some(now);
        connections.open.entry((node, stream)).and_modify(|it| it.is_dead = true);
        *connections.unreplaced.entry(program).or_default() += u32::from(is_lost);
    }

    fn program_at(&self, node: NodeId) -> (NodeId, u64) {
        (node, self.world.hosts[position(node)].incarnation.into())
    }
}

impl Connection {
    fn new(now: Time, peer: HostId) -> Self {
        Self { opened_at: now, received_at: Time::ZERO, peer, is_dead: false }
    }
}
