//! Shows the steps of an application's programs to the [`Requests`](crate::requests::Requests).

use crate::ServerRun;
use crate::checking::ServerJudge;
use crate::connections::Streams;
use crate::requests::Party;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::rule;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::report::ExchangeCounts;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_terms::HostId;
use seaworthy_wire::host::{Call, HostEvent};

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Comes before the step in which a node handles these events.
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

    /// Comes before the calls of a node's step are carried out.
    pub(crate) fn announce_sends(&mut self, node: NodeId, calls: &[Call]) {
        if !self.world.declaration.has_services() {
            return;
        }
        let servers = &mut self.world.nodes;
        let streams = calls.iter().filter_map(|call| match call {
            Call::Send { stream, .. } => Some(*stream),
            _ => None,
        });
        servers.requests.expect_sends(node.into(), streams);
    }

    /// Comes before a call about a socket is carried out.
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

    /// Reports the requests that the run has left half done. Only its end shows whether one was completed later.
    pub(crate) fn check_half_done_requests(&mut self) -> Result<(), Stop> {
        for request in self.world.nodes.requests.half_done(self.world.now) {
            let (judge, run) = self.judge();
            judge.common.suspect(&run, ServerJudge::half_done_request(&run, &request))?;
        }
        Ok(())
    }

    pub(crate) fn exchange_counts(&self) -> ExchangeCounts {
        let mut counts = self.world.nodes.requests.counts.clone();
        if self.world.declaration.unchecked.excuses(rule::HALF_DONE_REQUEST) {
            counts.forget_unchecked_writes();
        }
        counts
    }
}
