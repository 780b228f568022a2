//! The hosts of the clients and of the operator. Each runs a replica of its own, from its first use on.

use crate::ServerRun;
use crate::event::ServerEvent;
use crate::server::ServerEffects;
use seaworthy_core::Application;
use seaworthy_core::state_machine::{Operation, Request};
use seaworthy_core::types::{Instant, NodeId, Token};
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::history::ClientId;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::host::{PendingRequest, Timer, position};
use seaworthy_engine::engine::trace::TraceEvent;
use seaworthy_engine::engine::world::{Start, Stop};
use seaworthy_engine::interface::replica::{Effects, Input, Replica};
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent};

/// The host of one client. Only network faults reach it, and its clock is always right.
pub(crate) struct ClientHost<R: Replica> {
    /// `None` until its start has returned.
    replica: Option<R>,
    pub(super) inbox: Vec<HostEvent>,
    timer: Timer,
    /// The node that the host last heard from, or was told to ask. The host's facts and trace lines are attributed to
    /// that node.
    pub(crate) peer: NodeId,
    /// The requests that still await a reply, each with the node that was asked.
    requests: SortedMap<Token, (NodeId, PendingRequest)>,
}

impl<R: Replica> ClientHost<R> {
    pub(crate) fn has_open_update(&self) -> bool {
        self.requests.values().any(|(_, request)| request.is_write)
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Lets the host of a client perform a request at `node`.
    #[inline(never)]
    pub(crate) fn perform(
        &mut self,
        client: ClientId,
        node: NodeId,
        token: Token,
        request: Request<<R::Application as Application>::Command>,
    ) -> Result<(), Stop> {
        let host = HostId::of_client(client.0);
        self.point_client_at(host, node)?;
        let is_write =
            !matches!(&request.operation, Operation::Command(command) if R::Application::is_read(command));
        let pending = PendingRequest { client, id: (request.session, request.sequence), is_write };
        self.client_host(host).requests.insert(token, (node, pending));
        self.note_host(node, |_| TraceEvent::Asked(host));
        let perform = self.world.nodes.program.perform;
        self.step_client(host, |replica, now, effects| perform(replica, now, node, token, request, effects))
    }

    /// Lets the operator's host do something at `node`.
    pub(crate) fn tell_operator(&mut self, node: NodeId, event: HostEvent) -> Result<(), Stop> {
        self.point_client_at(HostId::OPERATOR, node)?;
        self.tell(HostId::OPERATOR, event);
        Ok(())
    }

    fn client_host(&mut self, host: HostId) -> &mut ClientHost<R> {
        self.servers().clients.get_mut(&host).expect("it has been used")
    }

    /// Notes the node that a host asks, and starts the host if this is its first use.
    fn point_client_at(&mut self, host: HostId, peer: NodeId) -> Result<(), Stop> {
        if let Some(known) = self.servers().clients.get_mut(&host) {
            known.peer = peer;
            return Ok(());
        }
        let inbox = Vec::new();
        let timer = Timer::default();
        let requests = SortedMap::new();
        self.servers().clients.insert(host, ClientHost { replica: None, inbox, timer, peer, requests });
        let stream = Stream::ClientLink(host.client().expect("it is no node"));
        let seed = self.world.random.word(stream) ^ (host.number() << 32);
        self.run_client(host, |server, now| {
            let found = server.host_start(host, seed, now);
            let id = NodeId::new(host.number());
            let version = server.version_of_clients();
            let replica =
                server.world.start_replica(Start { id, seed, version, local: now, attachment: Some(&found) });
            server.client_host(host).replica = Some(replica);
        })
    }

    pub(crate) fn wake_client_host(&mut self, host: HostId) -> Result<(), Stop> {
        let events = std::mem::take(&mut self.client_host(host).inbox);
        let on_host_events = self.world.nodes.program.on_host_events;
        self.step_client(host, |replica, now, effects| on_host_events(replica, now, events, effects))
    }

    pub(crate) fn on_client_timer(&mut self, host: HostId, timer_id: u32) -> Result<(), Stop> {
        let now = Instant(self.world.now.0);
        let client = self.client_host(host);
        if !client.timer.fire(timer_id) {
            return Ok(());
        }
        if client.replica.as_ref().is_some_and(|replica| now < replica.deadline()) {
            self.arm_client_timer(host);
            return Ok(());
        }
        self.step_client(host, |replica, now, effects| {
            replica.step(now, Input::Timeout, effects);
        })
    }

    fn step_client(
        &mut self,
        host: HostId,
        step: impl FnOnce(&mut R, Instant, &mut Effects<R>),
    ) -> Result<(), Stop> {
        self.run_client(host, |server, now| {
            let client = server.world.nodes.clients.get_mut(&host);
            let replica = client.and_then(|client| client.replica.as_mut()).expect("it has started");
            step(replica, now, &mut server.world.effects);
        })
    }

    /// Lets the program of a client `run`, and carries out its effects.
    fn run_client(&mut self, host: HostId, run: impl FnOnce(&mut Self, Instant)) -> Result<(), Stop> {
        self.world.observers.steps += 1;
        let now = self.world.now;
        let peer = self.client_host(host).peer;
        let points = &mut self.world.effects.fault_points;
        // While the client runs, switch the fault points off, and keep its questions to them from counting for a node.
        let had_ended = std::mem::replace(&mut points.ended, true);
        points.node = NodeId::new(HostId::OPERATOR.number());
        run(self, Instant(now.0));
        self.world.effects.fault_points.ended = had_ended;
        self.world.effects.fault_points.node = peer;
        // The client's notes are about single operations. They become log lines, so that they don't hide the notes of
        // the nodes.
        let mut calls = Vec::from_iter(self.world.effects.logged.drain(..).map(|line| Call::Print { line }));
        calls.append(&mut ServerEffects::of(&mut self.world.effects).calls);
        self.observe_marks_and_firings();
        self.world.observe_diagnostics(position(peer))?;
        let stating_client = if host == HostId::OPERATOR { None } else { host.client() };
        self.world.take_stated_facts(position(peer), stating_client)?;
        self.carry_out(host, peer, calls)?;
        for (token, result) in std::mem::take(&mut self.world.effects.replies) {
            let Some((from, request)) = self.client_host(host).requests.remove(&token) else { continue };
            if result.is_ok() {
                self.note_for_survey(from, |_| SurveyEventKind::Answer { is_update: request.is_write });
            }
            if request.is_write && result.is_ok() {
                self.world.answered_last_write = Some(from);
            }
            let client = request.client;
            let writes = request.is_write.then_some(request.id);
            self.world.queue.schedule(now, Event::Reply { client, from, token, writes, result });
        }
        self.arm_client_timer(host);
        Ok(())
    }

    fn arm_client_timer(&mut self, host: HostId) {
        let now = self.world.now;
        let client = self.client_host(host);
        let deadline =
            client.replica.as_ref().map(R::deadline).filter(|deadline| *deadline != Instant::NEVER);
        let Some(due) = deadline.map(|deadline| Time(deadline.0).max(now)) else { return };
        if let Some(timer_id) = client.timer.arm(due) {
            self.world.queue.schedule_for_nodes(due, ServerEvent::ClientTimeout { host, timer_id });
        }
    }

    /// The version that the clients and the operator run. An old client must work with both versions, but a new one may
    /// need features that only a new node has.
    fn version_of_clients(&self) -> Version {
        if self.world.has_old_version { Version::Old } else { Version::New }
    }
}
