//! Shows the steps of an application's programs to the [`Requests`](crate::requests::Requests).

use crate::ServerRun;
use crate::connections::Streams;
use crate::requests::{FileCall, Party};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::rule;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::HostId;
use seaworthy_shared_types::server_counts::ExchangeCounts;
use seaworthy_wire::host::{Call, HostEvent};

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Shows the events that a node is about to handle.
    pub(crate) fn follow_events(&mut self, node: NodeId, events: &[HostEvent]) {
        if !self.world.declaration.has_services() {
            return;
        }
        let servers = &mut self.world.nodes;
        for event in events {
            if let HostEvent::Accepted { stream, .. } = event {
                servers.requests.on_accept(node.into(), *stream, Streams::accepted_connection(*stream));
            }
            servers
                .requests
                .on_event(self.world.now, node.into(), event, &|link| servers.exchanges.latest_on(link));
        }
    }

    /// Announces the sends of a node's step, before its calls are carried out.
    pub(crate) fn announce_sends(&mut self, node: NodeId, calls: &[Call]) {
        if !self.world.declaration.has_services() {
            return;
        }
        if self.world.nodes.requests.is_calm() && !calls.is_empty() && self.has_struck() {
            let servers = self.servers();
            servers.requests.end_calm(servers.tests.are_running());
        }
        let servers = &mut self.world.nodes;
        let streams = calls.iter().filter_map(|call| match call {
            Call::Send { stream, .. } => Some(*stream),
            _ => None,
        });
        servers.requests.expect_sends(node.into(), streams);
    }

    /// Shows a call on a socket, before the call is carried out.
    pub(crate) fn follow_socket_call(&mut self, host: HostId, call: &Call) {
        if !self.world.declaration.has_services() {
            return;
        }
        let now = self.world.now;
        match call {
            Call::Connect { stream, to, port, .. } => {
                let ends = [self.party(host), self.party(*to)];
                let servers = self.servers();
                servers.requests.on_connect(now, servers.streams.next_connection(), *stream, ends, *port);
            }
            Call::Send { stream, data } => {
                let is_exposed = self.is_exposed_to_interruptions(host, *stream);
                self.servers().requests.on_send(now, host, *stream, data, is_exposed);
            }
            Call::Close { stream } | Call::Reset { stream } => {
                self.servers().requests.on_close(now, host, *stream)
            }
            _ => {}
        }
    }

    /// Shows that a node is about to change, sync or first read `file`. Files count as effects only for work that tests
    /// cause.
    pub(crate) fn show_file_call_to_requests(&mut self, node: NodeId, file: u64, call: &Call) {
        if !self.world.declaration.has_services() || !self.world.nodes.tests.are_used() {
            return;
        }
        if matches!(call, Call::Install) {
            return self.note_for_survey(node, |_| SurveyEventKind::Installed);
        }
        let party = self.party(node.into());
        let volume = self.volume_with(position(node), file);
        // This gives a volume the paths that the node sees.
        self.files_with(position(node), file);
        let servers = &mut self.world.nodes;
        let volume = volume.map(|volume| &servers.volumes[volume]);
        let files = volume.map_or(&servers.machines[position(node)].files, |volume| &volume.files);
        let volume = volume.map(|it| it.name);
        let call = FileCall { now: self.world.now, party, volume, files, call, owner: None };
        if servers.requests.on_file_call(call) {
            self.note_for_survey(node, |_| SurveyEventKind::Stored);
        }
    }

    pub(crate) fn show_end_to_requests(&mut self, node: NodeId) {
        if self.world.declaration.has_services() {
            let party = self.party(node.into());
            self.world.nodes.requests.on_end_of(self.world.now, party);
        }
    }

    /// Whether a fault has hit the application. A fault that still waits for its moment does not count.
    fn has_struck(&self) -> bool {
        !self.world.holds_faults_back() && self.has_had_fault()
    }

    fn party(&mut self, host: HostId) -> Party {
        let node = host.node().filter(|node| position(*node) < self.world.hosts.len());
        let node = node.filter(|node| !self.servers().tests.are_at((*node).into()));
        Party { host, service: node.map(|node| self.world.declaration.roles.of(node).name.into()) }
    }

    /// Whether a sweep is expected to interrupt the exchanges on this stream. A written scenario tests only what it names.
    fn is_exposed_to_interruptions(&mut self, host: HostId, stream: u64) -> bool {
        let ends = [Some(host), self.servers().streams.peer(host, stream)];
        let allows = |node: NodeId| !self.world.is_exempt(node, FaultKind::InterruptExchange);
        self.world.scenario.shared_start.is_some()
            && !self.world.scenario.is_shrunk()
            && self.may_interrupt_exchanges()
            && self.world.declaration.supports(FaultKind::InterruptExchange)
            && ends.into_iter().all(|end| end.and_then(HostId::node).is_some_and(allows))
    }

    pub(crate) fn exchange_counts(&self) -> ExchangeCounts {
        let mut counts = self.world.nodes.requests.counts.clone();
        if self.world.declaration.unchecked.excuses(rule::HALF_DONE_REQUEST) {
            counts.forget_unchecked_writes();
        }
        counts
    }
}
