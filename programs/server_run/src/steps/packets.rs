//! Sends the packets of streams, and datagrams, through the network.

use super::calls::mistake;
use crate::ServerRun;
use crate::connections::packet::{Packet, Payload, SEGMENT, TEXT_MAX};
use crate::connections::{Alarm, Output};
use crate::event::ServerEvent;
use crate::requests::wording::{readable, readable_with_headers};
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::network::LossCause;
use seaworthy_engine::engine::trace::{Record, TraceEvent};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent, SEND_BUFFER};

/// How many bytes of a packet are shown in its line of the trace.
const SHOWN_BYTES: usize = 256;

/// How many bytes of a packet are kept, so that an application's page can show their text.
const WHOLE_BYTES: usize = 16 << 10;

/// With the host fault `split_read`, one in this many long writes stays whole.
const WHOLE_WRITE_ODDS: u64 = 4;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Carries out a call on a socket.
    pub(crate) fn socket_call(&mut self, host: HostId, mut call: Call) -> Result<(), Stop> {
        if let Call::Connect { to, .. } | Call::Datagram { to, .. } | Call::RefuseDatagram { to, .. } = call
            && (to == host || to.number() == 0)
        {
            return Err(mistake(host, "`to` must be another host; loopback stays inside the program".into()));
        }
        if let Call::Send { data, .. } | Call::Datagram { data, .. } = &call {
            self.world.observers.trace.note_bytes(data);
        }
        if let Some(node) = host.node() {
            self.show_call_to_tests(node, &call);
            self.world.nodes.machines[position(node)].process.note_socket_call(&call, self.world.now);
            let is_datagram = matches!(call, Call::Datagram { to, .. } if to.node().is_some());
            self.note_for_survey(node, |_| SurveyEventKind::SocketCall { is_datagram });
            if matches!(call, Call::Listen { .. }) {
                self.note_for_survey(node, |_| SurveyEventKind::Listens);
                self.measure_start(node);
            }
        }
        self.follow_socket_call(host, &call);
        let send_after_cut = match call {
            Call::Datagram { to, port, from_port, data } => {
                let from = (host, from_port);
                let to = (to, port);
                let bytes = data.len();
                return self.send_packet(Packet {
                    from,
                    to,
                    kind: "Datagram",
                    bytes,
                    payload: Payload::Datagram(data),
                });
            }
            Call::RefuseDatagram { to, port, from_port } => {
                return self.refuse_datagram((host, from_port), (to, port));
            }
            Call::Send { stream, ref mut data } => {
                self.split_write(data).map(|data| Call::Send { stream, data })
            }
            _ => None,
        };
        let now = self.world.now;
        for call in [call].into_iter().chain(send_after_cut) {
            self.servers().streams.call(now, host, call).map_err(|text| mistake(host, text))?;
        }
        self.follow_streams()
    }

    /// With the host fault `split_read`, cuts three in four long writes at a segment boundary. Returns the part after
    /// the cut.
    fn split_write(&mut self, data: &mut Vec<u8>) -> Option<Vec<u8>> {
        self.world.count_fault_if(
            FaultKind::ShortWrite,
            SEND_BUFFER <= data.len() && self.has_host_fault(HostFault::ShortWrite),
        );
        let boundaries = data.len().saturating_sub(1) / SEGMENT;
        if boundaries == 0 || !self.has_host_fault(HostFault::SplitRead) {
            return None;
        }
        let stays_whole = self.world.random.below(Stream::Swarm, WHOLE_WRITE_ODDS) == 0;
        if stays_whole {
            return None;
        }
        self.world.counts.fault(FaultKind::SplitRead);
        let segments_before_cut = self.world.random.between(Stream::Swarm, 1, boundaries as u64) as usize;
        Some(data.split_off(SEGMENT * segments_before_cut))
    }

    fn refuse_datagram(&mut self, from: (HostId, u16), to: (HostId, u16)) -> Result<(), Stop> {
        if !self.has_host_fault(HostFault::RefusedDatagram) {
            return Ok(());
        }
        self.world.counts.fault(FaultKind::RefusedDatagram);
        self.send_packet(Packet { from, to, kind: "Unreachable", bytes: 0, payload: Payload::Refusal })
    }

    pub(crate) fn wake_stream(&mut self, alarm: Alarm) -> Result<(), Stop> {
        let now = self.world.now;
        let (host, peer) = self.servers().streams.hosts_of(alarm);
        let is_reachable = self.has_power(peer) && !self.is_cut(host, peer) && !self.is_cut(peer, host);
        self.servers().streams.wake(now, alarm, is_reachable);
        self.follow_streams()
    }

    /// Carries out the pending outputs of the streams.
    pub(crate) fn follow_streams(&mut self) -> Result<(), Stop> {
        while let Some(output) = self.servers().streams.outputs.pop_front() {
            match output {
                Output::Send(packet) => self.send_packet(packet)?,
                Output::Tell(host, event) => self.tell(host, event),
                Output::Count(fault) => self.world.counts.fault(fault.kind()),
                Output::Wake(at, alarm) => {
                    self.world.queue.schedule_for_nodes(at.max(self.world.now), ServerEvent::Alarm(alarm));
                }
            }
        }
        Ok(())
    }

    /// Hands a packet to the network, which loses it or schedules its arrival.
    fn send_packet(&mut self, packet: Packet) -> Result<(), Stop> {
        let now = self.world.now;
        let (to, _) = packet.to;
        if !self.exists(to) {
            self.servers().streams.lose(now, &packet);
            return Ok(());
        }
        let has_arrived = false;
        self.follow_packet(&packet, has_arrived);
        // Only a packet between two nodes has facts.
        let Some(facts) = packet.facts() else {
            self.send_client_packet(packet);
            return Ok(());
        };
        let route = self.world.route(now, &facts)?;
        let arrival = match route.arrival {
            Ok(arrival) => arrival,
            Err(cause) => {
                self.lose_packet(&packet, cause);
                return Ok(());
            }
        };
        let text = self.world.options.record.then(|| self.packet_text(&packet));
        let copy = route.second_arrival.map(|again| (again, packet.clone()));
        let arrival = self.schedule_arrival(packet, arrival);
        self.world.observers.note(Record::Sent { message: facts, arrival });
        if let Some(text) = &text {
            self.world.observers.trace.add_message_text(text);
        }
        if let Some((again, packet)) = copy {
            self.world.note_duplicate(facts, again);
            self.world.queue.schedule_for_nodes(again, ServerEvent::Arrival(packet));
        }
        Ok(())
    }

    /// Sends a packet from or to a client.
    fn send_client_packet(&mut self, packet: Packet) {
        let (from, _) = packet.from;
        let (to, _) = packet.to;
        let client = from.client().or(to.client()).expect("one end is no node");
        if let Some(arrival) = self.world.network.route_client(self.world.now, client, self.world.random) {
            self.schedule_arrival(packet, arrival);
        } else {
            self.world.counts.fault(FaultKind::ClientDrop);
            self.lose_packet(&packet, LossCause::Random);
        }
    }

    /// Returns the time of arrival, which may be later than `earliest` to keep a stream's packets in order.
    fn schedule_arrival(&mut self, packet: Packet, earliest: Time) -> Time {
        self.show_departure_to_waits(&packet);
        let arrival = self.servers().streams.in_order(&packet, earliest);
        self.world.queue.schedule_for_nodes(arrival, ServerEvent::Arrival(packet));
        arrival
    }

    /// Handles a packet that reaches its destination. A clogged link holds it back, and a cut link, a host without
    /// power or an interrupted exchange loses it.
    pub(crate) fn receive_packet(&mut self, packet: Packet) -> Result<(), Stop> {
        let now = self.world.now;
        let (from, from_port) = packet.from;
        let (to, port) = packet.to;
        let facts = packet.facts();
        if let Some(facts) = facts {
            if self.world.network.is_clogged(facts.from, facts.to) {
                self.servers().clogged.push(packet);
                return Ok(());
            }
            self.world.network.arrived(facts.from, facts.to);
        }
        if self.is_cut(from, to) || !self.has_power(to) {
            let cause = if self.has_power(to) { LossCause::Cut } else { LossCause::Down };
            self.lose_packet(&packet, cause);
            return self.follow_streams();
        }
        if self.interrupts_exchange(&packet)? {
            self.world.counts.messages.dropped += 1;
            self.note_packet(
                &packet,
                facts.map(|message| Record::Lost { message, cause: LossCause::Cut }),
                None,
            );
            return Ok(());
        }
        if let Some(facts) = facts {
            self.world.counts.messages.delivered += 1;
            if self.world.observers.judge.scenario_use.watches_kinds {
                self.world.observers.judge.scenario_use.note_delivered(facts.kind);
            }
        }
        self.note_packet(&packet, facts.map(|message| Record::Delivered { message }), None);
        let has_arrived = true;
        self.follow_packet(&packet, has_arrived);
        self.show_arrival(&packet);
        self.show_arrival_to_suite(&packet);
        self.show_arrival_to_waits(&packet);
        if let (Some(node), Some(client)) = (from.node(), self.servers().clients.get_mut(&to)) {
            client.peer = node;
        }
        match packet.payload {
            Payload::Datagram(_) if to.node().is_some_and(|node| !self.world.is_up(node)) => {
                return self.refuse_datagram(packet.to, packet.from);
            }
            Payload::Datagram(data) => {
                self.tell(to, HostEvent::Datagram { port, from, from_port, data });
                return Ok(());
            }
            Payload::Refusal if self.servers().hides_refusals => return Ok(()),
            Payload::Refusal => {
                self.tell(to, HostEvent::DatagramRefused { port, to: from, to_port: from_port });
                return Ok(());
            }
            Payload::Items { .. } | Payload::Reset { .. } => self.servers().streams.arrive(now, &packet),
        }
        // If the way back is cut, the sender gets no acknowledgement, and so takes the packet for lost.
        if self.is_cut(to, from) {
            self.servers().streams.lose(now, &packet);
        }
        self.follow_streams()
    }

    fn lose_packet(&mut self, packet: &Packet, cause: LossCause) {
        let now = self.world.now;
        let record = packet.facts().map(|message| Record::Lost { message, cause });
        self.world.counts.messages.dropped += u64::from(record.is_some());
        self.note_packet(packet, record, Some(cause.name()));
        self.servers().streams.lose(now, packet);
    }

    /// Adds a packet to the trace. Only a packet between nodes has a `record`. A client's packet gets a line at its
    /// node instead, which shows the cause of any `loss`.
    fn note_packet(&mut self, packet: &Packet, record: Option<Record>, loss: Option<&'static str>) {
        let (from, _) = packet.from;
        let (to, _) = packet.to;
        if let Some(record) = record {
            self.world.observers.note(record);
            if self.world.options.record {
                let text = self.packet_text(packet);
                self.world.observers.trace.add_message_text(&text);
                let whole_text = self.whole_text(packet);
                self.world.observers.trace.value_bytes += whole_text.as_ref().map_or(0, String::len);
                self.world.observers.trace.set_event(TraceEvent::Packet { content: text, whole_text });
            }
        } else if let Some(node) = from.node().or(to.node()) {
            let is_to_client = from.node().is_some();
            let client = if is_to_client { to } else { from };
            let kind = packet.kind;
            self.note_host(node, |server| TraceEvent::ClientPacket {
                client,
                is_to_client,
                kind,
                content: server.packet_text(packet),
                loss,
            });
        }
    }

    fn packet_text(&mut self, packet: &Packet) -> String {
        packet.text(&self.servers().streams.data_of(packet, SHOWN_BYTES))
    }

    /// The longer text of a packet, or `None` if its line in the trace already shows all of it.
    fn whole_text(&mut self, packet: &Packet) -> Option<String> {
        if !self.world.declaration.has_services() {
            return None;
        }
        let data = self.servers().streams.data_of(packet, WHOLE_BYTES + 1);
        let text = readable_with_headers(&data, WHOLE_BYTES);
        let text_in_trace = readable(&data[..data.len().min(SHOWN_BYTES)], TEXT_MAX);
        (text != text_in_trace).then_some(text)
    }

    /// Delivers the packets that were held back. A packet whose link is still clogged is held again.
    pub(crate) fn release_clogged_packets(&mut self) {
        for packet in std::mem::take(&mut self.servers().clogged) {
            self.world.queue.schedule_for_nodes(self.world.now, ServerEvent::Arrival(packet));
        }
    }

    fn is_cut(&mut self, from: HostId, to: HostId) -> bool {
        match (from.node(), to.node()) {
            (Some(one), Some(other)) => {
                self.exists(from) && self.exists(to) && self.world.network.is_cut(one, other)
            }
            _ => {
                let ends = (from.max(to), from.min(to));
                self.servers().client_cuts.iter().any(|&(_, higher, lower)| (higher, lower) == ends)
            }
        }
    }

    fn exists(&mut self, host: HostId) -> bool {
        match host.node() {
            Some(node) => position(node) < self.world.hosts.len(),
            None => self.servers().clients.contains_key(&host),
        }
    }

    fn has_power(&mut self, host: HostId) -> bool {
        self.exists(host) && host.node().is_none_or(|node| self.world.hosts[position(node)].has_power)
    }

    fn show_departure_to_waits(&mut self, packet: &Packet) {
        let (from, _) = packet.from;
        let (to, _) = packet.to;
        if 0 < packet.bytes
            && let Some(waits) = &mut self.world.waits
            && let Some(sender) = from.node()
        {
            waits.situations.on_data(self.world.now, position(sender), to.node().map(position), packet.bytes);
        }
    }

    fn show_arrival_to_waits(&mut self, packet: &Packet) {
        let (from, _) = packet.from;
        let (to, _) = packet.to;
        let (Some(waits), Some(node)) = (&mut self.world.waits, to.node()) else { return };
        if packet.bytes == 0 {
            return;
        }
        let client = self.world.nodes.clients.get(&from);
        if from == HostId::OPERATOR {
            waits.situations.on_command(self.world.now, position(node));
        } else if client.is_some_and(|client| client.has_open_update()) {
            waits.situations.on_update(position(node));
        }
    }
}
