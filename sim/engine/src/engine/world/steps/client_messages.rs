//! Messages between clients and nodes, and the effects of clients.

use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::history::{ClientId, Completion, HistoryEvent};
use crate::checking::Observation;
use crate::engine::event::Event;
use crate::engine::host::{PendingRequest, position};
use crate::engine::trace::{Detail, Record};
use crate::engine::workload::{ClientEffect, Delays};
use crate::engine::world::Phase;
use crate::interface::replica::{Replica, ReplyOf};
use seaworthy_core::state_machine::Outcome;
use seaworthy_core::types::{NodeId, SessionId, Token};

impl<R: Replica> World<'_, R> {
    pub(crate) fn wake_client(&mut self, client: ClientId) -> Result<(), Stop> {
        self.clients.wake(self.now, client, self.random, &mut self.client_effects);
        // Wakes without effect are no steps. All others are, so that the step limit also ends runs in which only
        // clients act.
        self.observers.steps += u64::from(!self.client_effects.is_empty());
        self.apply_client_effects()
    }

    /// Delivers a reply to its client.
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
        if let (Some(waits), Some(_)) = (&mut self.waits, answer) {
            waits.situations.on_answer(position(from), writes.is_some());
        }
        self.observers.judge.operations.on_reply(token, from, now, answer);
        self.clients.reply(now, client, from, token, result, self.random, &mut self.client_effects);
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

    /// Tells the judge of the takes without an answer that can get no message any more.
    #[cold]
    fn expire_takes(&mut self) {
        let (now, soon) = (self.now, self.now + self.scenario.cluster.heartbeat_interval);
        let is_any = self.are_requests_held_up()
            || self.hosts.iter().any(|host| host.process.syncs.iter().any(|sync| soon < sync.due))
            || self.servers.as_ref().is_some_and(|servers| {
                !servers.clogged.is_empty()
                    || !servers.client_cuts.is_empty()
                    || servers.streams.is_data_delayed(soon)
            });
        let running = self.hosts.iter().filter(|host| host.replica.is_some());
        let oldest_process = running.map(|host| host.process.started_at).min().unwrap_or(now);
        for take in self.clients.expire_takes(now, Delays { is_any, oldest_process }) {
            self.observers.judge.operations.on_expired(take);
        }
    }

    /// Tells the judge how wrong the clocks of a server are, since they end its leases.
    pub(crate) fn show_clocks(&mut self) {
        for host in &self.hosts {
            let ahead = host.clock.read(self.now).0.wrapping_sub(self.now.0).cast_signed();
            for ahead in [ahead, ahead.saturating_add(host.wall_offset.saturating_mul(1_000))] {
                self.observers.judge.operations.on_clock(ahead);
            }
        }
    }

    /// Carries out the effects of clients.
    pub(crate) fn apply_client_effects(&mut self) -> Result<(), Stop> {
        let mut effects = std::mem::take(&mut self.client_effects);
        let done = effects.drain(..).try_for_each(|effect| self.apply_client_effect(effect));
        self.client_effects = effects;
        done
    }

    fn apply_client_effect(&mut self, effect: ClientEffect<R::Application>) -> Result<(), Stop> {
        let now = self.now;
        match effect {
            ClientEffect::Send { client, to: node, token, request, mode } => {
                assert!(
                    position(node) < self.hosts.len(),
                    "a client sent a request to {node}, which does not exist"
                );
                self.observers.judge.operations.on_sent(client, token, &request);
                self.observers.note_detail(|| Detail::RequestSent(client, token));
                // The client of a server sends its request itself, from its own host.
                let arrival = match self.servers.is_some() {
                    true => Some(now),
                    false => self.network.route_client(now, client.0, self.random),
                };
                match arrival {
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
                if let HistoryEvent::Completed { completion, .. } = &event {
                    let counts = &mut self.counts.operations;
                    match completion {
                        Completion::Ok(_) => counts.ok += 1,
                        Completion::Failed => counts.fail += 1,
                        Completion::Unknown => counts.info += 1,
                    }
                }
                if self.servers.is_some() && self.clients.need_early_final_reads() {
                    if self.phase == Phase::Faults {
                        self.queue.schedule(now, Event::DurationElapsed);
                    }
                    // The runs of other servers keep their fingerprints.
                    if self.declaration.has_machine() {
                        self.clients.drop_waiting_operations();
                    }
                }
                if self.is_in_shared_start() {
                    self.end_shared_start_if_due();
                }
                self.observers.record_client_event(&event);
                if self.servers.is_some() {
                    if let HistoryEvent::Invoked { command, .. } = &event
                        && self.declaration.has_machine()
                    {
                        let command = self.observers.command_text(command);
                        self.servers().values.add_those_of(&command);
                    }
                    self.show_clocks();
                    self.follow_recoveries();
                }
                let (judge, run) = self.judge();
                judge.on_client(&run, &event)?;
                if Self::MAY_BE_SERVER && self.servers.is_some() && self.clients.have_lost_takes() {
                    self.expire_takes();
                }
                Ok(())
            }
            ClientEffect::KeyRetired(key) => {
                self.observers.judge.operations.on_retired(&key);
                Ok(())
            }
        }
    }
}
