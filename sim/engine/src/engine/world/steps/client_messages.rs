//! Carries requests and replies between clients and nodes, and carries out the clients' other effects.

use super::{Nodes, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::history::ClientId;
use crate::checking::Observation;
use crate::engine::event::Event;
use crate::engine::host::{PendingRequest, position};
use crate::engine::trace::{Detail, Record};
use crate::engine::workload::ClientEffect;
use crate::interface::replica::{Replica, ReplyOf};
use seaworthy_core::Application;
use seaworthy_core::state_machine::{Outcome, Request};
use seaworthy_core::types::{NodeId, SessionId, Token};

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub(crate) fn wake_client(&mut self, client: ClientId) -> Result<(), Stop> {
        self.clients.wake(self.now, client, self.random, &mut self.buffers.client_effects);
        // A wake counts as a step if it has any effect, so that the step limit also ends runs in which only
        // clients act.
        if !self.buffers.client_effects.is_empty() {
            self.observers.steps += 1;
        }
        self.apply_client_effects()
    }

    /// Delivers a reply to its client. `writes` has the session and the sequence number of the request, unless it is a read.
    pub(crate) fn deliver_reply(
        &mut self,
        client: ClientId,
        from: NodeId,
        token: Token,
        writes: Option<(SessionId, u64)>,
        result: &ReplyOf<R>,
    ) -> Result<(), Stop> {
        self.observers.steps += 1;
        let now = self.now;
        self.observers.note(Record::ReplyDelivered { client, node: from });
        self.observers.note_detail(|| Detail::ReplyArrived(token));
        if let (Some((session, sequence)), Ok(Outcome::Answer(_))) = (writes, result) {
            self.observers.observe(&Observation::Acknowledged { session, sequence })?;
        }
        let answer = if let Ok(Outcome::Answer(answer)) = result { Some(answer) } else { None };
        if answer.is_some()
            && let Some(waits) = &mut self.waits
        {
            waits.situations.on_answer(position(from), writes.is_some());
        }
        self.observers.judge.operations.on_reply(token, from, now, answer);
        self.clients.reply(now, client, from, token, result, self.random, &mut self.buffers.client_effects);
        self.apply_client_effects()
    }

    /// Sends a node's reply to the client, unless the node has replied to the request before.
    pub(super) fn send_reply(&mut self, node: usize, token: Token, result: ReplyOf<R>) {
        let host = &mut self.hosts[node];
        let from = host.id;
        let Some(PendingRequest { client, id, is_write }) = host.pending_requests.remove(&token) else {
            return;
        };
        let writes = is_write.then_some(id);
        if !self.replica_type.shows_raft_state() && is_write && result.is_ok() {
            self.answered_last_write = Some(from);
        }
        let sent = self.now.max(host.busy_until);
        match self.network.route_client(sent, client.0, self.random) {
            Some(arrival) => {
                self.queue.schedule(arrival, Event::Reply { client, from, token, writes, result });
            }
            None => self.lose_client_message(client, from),
        }
    }

    /// Records the loss of a message between a client and a node.
    fn lose_client_message(&mut self, client: ClientId, node: NodeId) {
        self.counts.fault(FaultKind::ClientDrop);
        self.observers.note(Record::CallLost { client, node });
    }

    /// Carries out the effects of clients.
    pub fn apply_client_effects(&mut self) -> Result<(), Stop> {
        let mut effects = std::mem::take(&mut self.buffers.client_effects);
        let result = effects.drain(..).try_for_each(|effect| N::on_client(self, effect));
        self.buffers.client_effects = effects;
        result
    }

    /// Sends a request through the network, or does anything else that a client asks for.
    pub fn apply_client_effect(&mut self, effect: ClientEffect<R::Application>) -> Result<(), Stop> {
        let now = self.now;
        match effect {
            ClientEffect::Send { client, to: node, token, request, mode } => {
                self.observe_request(client, node, token, &request);
                match self.network.route_client(now, client.0, self.random) {
                    Some(arrival) => {
                        self.queue.schedule(arrival, Event::Request { node, client, token, request, mode });
                    }
                    None => self.lose_client_message(client, node),
                }
                Ok(())
            }
            ClientEffect::Wake { client, at } => {
                self.queue.schedule(at.max(now), Event::ClientWake { client });
                Ok(())
            }
            ClientEffect::History(event) => {
                self.counts.operations.count(&event);
                self.observers.record_client_event(&event);
                let (judge, run) = self.judge();
                judge.on_client(&run, &event)
            }
            ClientEffect::KeyRetired(key) => {
                self.observers.judge.operations.on_retired(&key);
                Ok(())
            }
        }
    }

    /// Notes that a client sends a request.
    #[inline(always)]
    pub fn observe_request(
        &mut self,
        client: ClientId,
        node: NodeId,
        token: Token,
        request: &Request<<R::Application as Application>::Command>,
    ) {
        assert!(position(node) < self.hosts.len(), "a client sent a request to {node}, which does not exist");
        self.observers.judge.operations.on_sent(client, token, request);
        self.observers.note_detail(|| Detail::RequestSent(client, token));
    }
}
