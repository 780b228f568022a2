//! Simulates TCP connections that behave like Linux's.
//!
//! What an end sends stays in its queue until it has arrived, and a packet only names a range of that queue. There are
//! no acknowledgements: the sender is told directly about a loss, waits as TCP would, and then retransmits all that is
//! left in one packet.

pub(crate) mod packet;
pub(crate) mod arrivals;
pub(crate) mod backlog;
pub(crate) mod bandwidth;
pub(crate) mod exchanges;
mod retransmission;
mod resets;
mod delayed_data;
mod keep_alive;
mod time_wait;

use keep_alive::KeepAlive;
use packet::{EndId, ITEM_BYTES, Packet, Payload};
use seaworthy_engine::base::collections::sorted_map::SortedSet;
use seaworthy_engine::base::fault::host_fault::HostFault;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent, StreamError};
use std::collections::{BTreeMap, VecDeque};

#[cfg(test)]
mod tests;

/// With `split_read`, the least time between two packets of data, so that a reader can wake in between.
const PACKET_GAP: Span = Span::micros(10);

/// The longest timeout that a program can set: a day, which is longer than any run.
const TIMEOUT_MAX_MICROS: u64 = 86_400_000_000;

/// All connections of a run.
#[derive(Debug, Default)]
pub(crate) struct Streams {
    /// The host faults that the scenario enables.
    faults: Vec<HostFault>,
    ends: Vec<End>,
    /// The ends that programs have open, by their host and their stream number on that host.
    open: BTreeMap<(HostId, u64), EndId>,
    listeners: SortedSet<(HostId, u16)>,
    limits: BTreeMap<HostId, bandwidth::Limit>,
    /// The ends whose data a fault has held back.
    held: Vec<EndId>,
    /// What the caller has to do next, in order.
    pub(crate) outputs: VecDeque<Output>,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Output {
    Send(Packet),
    Tell(HostId, HostEvent),
    /// Call [`Streams::wake`] at this time.
    Wake(Time, Alarm),
    /// A fault has had an effect.
    Count(HostFault),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Alarm {
    Retry(EndId),
    KeepAlive(EndId),
    /// The bandwidth limit allows the next packet.
    Turn(EndId),
}

#[derive(Debug)]
struct End {
    host: HostId,
    port: u16,
    stream: u64,
    state: State,
    /// What this end has sent but its peer hasn't received. `delivered` counts the items before these.
    queue: VecDeque<Item>,
    delivered: u64,
    /// The items that follow the queue, and are waiting for bandwidth.
    waiting: VecDeque<Item>,
    has_shut_down: bool,
    /// The state of retransmission, or `None` while packets get through.
    stall: Option<Stall>,
    /// No later packet from this end arrives before this time.
    last_arrival: Time,
    heard_at: Time,
    keep_alive: KeepAlive,
    /// The socket's `TCP_USER_TIMEOUT`, or 0 for none.
    user_timeout: Span,
    /// If this end was the first to close, it keeps its port until this time.
    lingers_until: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The request to connect has not arrived here.
    Unborn,
    Connecting,
    Open,
    /// The program has closed it. The host still sends what is left.
    Closed,
    /// The host has forgotten the connection.
    Gone,
}

#[derive(Debug)]
enum Item {
    Connect,
    Accept,
    Data(Vec<u8>),
    Window(u64),
    Close,
}

impl Item {
    fn data(&self) -> &[u8] {
        if let Self::Data(data) = self { data } else { &[] }
    }

    fn bytes(&self) -> usize {
        self.data().len()
    }
}

#[derive(Clone, Copy, Debug)]
struct Stall {
    since: Time,
    retries: u32,
    is_retry_scheduled: bool,
}

impl Streams {
    pub(crate) fn new(faults: &[HostFault]) -> Self {
        Self { faults: faults.to_vec(), ..Self::default() }
    }

    /// Carries out a call that concerns streams. The error says why it makes no sense.
    pub(crate) fn call(&mut self, now: Time, host: HostId, call: Call) -> Result<(), String> {
        let stream = match call {
            Call::Listen { port } => {
                self.listeners.insert((host, port));
                return Ok(());
            }
            Call::StopListening { port } => {
                self.listeners.remove(&(host, port));
                return Ok(());
            }
            Call::Connect { stream, to, port, from_port } => {
                return self.connect(now, (host, from_port), stream, (to, port));
            }
            Call::Send { stream, .. }
            | Call::Consume { stream, .. }
            | Call::Shutdown { stream }
            | Call::Close { stream }
            | Call::Reset { stream }
            | Call::SetTimeouts { stream, .. }
            | Call::SetProbes { stream, .. } => stream,
            _ => unreachable!("the caller passes only these calls"),
        };
        let Some(&id) = self.open.get(&(host, stream)) else { return Ok(()) };
        let end = &mut self.ends[id.0];
        let span = |micros: u64| Span::micros(micros.min(TIMEOUT_MAX_MICROS));
        match call {
            Call::Send { .. } if end.state != State::Open || end.has_shut_down => {
                return Err(format!("stream {stream} is not open for sending"));
            }
            Call::Send { data, .. } => self.send_in_turn(now, id, Item::Data(data)),
            Call::Consume { bytes, .. } => self.send(id, Item::Window(bytes)),
            Call::Shutdown { .. } => self.shut_down(now, id),
            Call::Close { .. } => self.close(now, id),
            Call::SetTimeouts { keep_alive, user_timeout, .. } => {
                end.keep_alive.idle = span(keep_alive);
                end.user_timeout = span(user_timeout);
                self.await_keep_alive(id, now);
            }
            Call::SetProbes { interval, count, .. } => {
                end.keep_alive.interval = span(interval.max(1));
                end.keep_alive.count = count.max(1);
            }
            _ => self.reset(id),
        }
        Ok(())
    }

    /// The first `count` bytes of a packet that have not been delivered yet.
    pub(crate) fn data_of(&self, packet: &Packet, count: usize) -> Vec<u8> {
        let mut data = Vec::new();
        let mut add = |part: &[u8]| data.extend_from_slice(&part[..part.len().min(count - data.len())]);
        match packet.payload {
            Payload::Items { sender, first, end } => {
                let End { queue, delivered, .. } = &self.ends[sender.0];
                let [first, end] =
                    [first, end].map(|item| queue.len().min(item.saturating_sub(*delivered) as usize));
                queue.range(first..end).for_each(|item| add(item.data()));
            }
            Payload::Datagram(ref whole) => add(whole),
            Payload::Reset { .. } | Payload::Refusal => {}
        }
        data
    }

    /// The memory that all connections take.
    pub(crate) fn held_bytes(&self) -> usize {
        let items = self.ends.iter().flat_map(End::undelivered);
        self.ends.len() * ITEM_BYTES + items.map(|item| ITEM_BYTES + item.bytes()).sum::<usize>()
    }

    fn connect(
        &mut self,
        now: Time,
        from: (HostId, u16),
        stream: u64,
        to: (HostId, u16),
    ) -> Result<(), String> {
        let id = EndId(self.ends.len());
        if stream.is_multiple_of(2) || self.open.insert((from.0, stream), id).is_some() {
            return Err(format!("`connect` needs a new, odd number for its stream, not {stream}"));
        }
        self.ends.push(End::new(now, from, stream, State::Connecting));
        // Programs choose odd numbers, so an accepted stream gets an even one.
        let accepted_stream = id.0 as u64 + 2;
        self.ends.push(End::new(now, to, accepted_stream, State::Unborn));
        self.send(id, Item::Connect);
        Ok(())
    }

    fn send(&mut self, id: EndId, item: Item) {
        let end = &mut self.ends[id.0];
        let first = end.delivered + end.queue.len() as u64;
        end.queue.push_back(item);
        if end.stall.is_none() {
            self.send_from(id, first);
        }
    }

    /// Sends the queue from this item on, in one packet.
    fn send_from(&mut self, id: EndId, first: u64) {
        let end = &self.ends[id.0];
        let items = end.queue.range((first - end.delivered) as usize..);
        let bytes = items.clone().map(Item::bytes).sum();
        let kind = match items.clone().next() {
            Some(Item::Connect) => "Connect",
            Some(Item::Accept) => "Accept",
            _ if 0 < bytes => "Data",
            Some(Item::Close) => "Close",
            _ => "Window",
        };
        self.emit(id, kind, bytes, Payload::Items { sender: id, first, end: first + items.len() as u64 });
    }

    fn emit(&mut self, id: EndId, kind: &'static str, bytes: usize, payload: Payload) {
        let [from, to] = [id, id.peer()].map(|id| (self.ends[id.0].host, self.ends[id.0].port));
        self.outputs.push_back(Output::Send(Packet { from, to, kind, bytes, payload }));
    }

    fn shut_down(&mut self, now: Time, id: EndId) {
        if !self.ends[id.0].has_shut_down {
            self.ends[id.0].has_shut_down = true;
            self.begin_time_wait(now, id);
            self.send_in_turn(now, id, Item::Close);
        }
    }

    fn close(&mut self, now: Time, id: EndId) {
        if self.ends[id.0].state == State::Connecting {
            return self.forget(id, State::Gone);
        }
        self.shut_down(now, id);
        self.forget(id, State::Closed);
    }

    fn reset(&mut self, id: EndId) {
        self.forget(id, State::Gone);
        self.emit(id, "Reset", 0, Payload::Reset { sender: id });
    }

    fn forget(&mut self, id: EndId, state: State) {
        let end = &mut self.ends[id.0];
        if end.is_open() {
            self.open.remove(&(end.host, end.stream));
        }
        end.state = state;
    }

    fn fail(&mut self, id: EndId, error: StreamError) {
        self.tell(id, |stream| HostEvent::Failed { stream, error });
        self.forget(id, State::Gone);
    }

    fn tell(&mut self, id: EndId, event: impl FnOnce(u64) -> HostEvent) {
        let end = &self.ends[id.0];
        if end.is_open() {
            self.outputs.push_back(Output::Tell(end.host, event(end.stream)));
        }
    }

    /// When a packet really arrives, if the network would deliver it `at` that time. It overtakes no earlier packet.
    pub(crate) fn in_order(&mut self, packet: &Packet, at: Time) -> Time {
        let Some(sender) = packet.sender() else { return at };
        let has_gap = 0 < packet.bytes && self.faults.contains(&HostFault::SplitRead);
        let last = &mut self.ends[sender.0].last_arrival;
        *last = at.max(if has_gap { *last + PACKET_GAP } else { *last });
        *last
    }

    /// Delivers a packet of a connection to a host that has power.
    pub(crate) fn arrive(&mut self, now: Time, packet: &Packet) {
        match packet.payload {
            Payload::Items { sender, first, end } => self.deliver(now, sender, first, end),
            Payload::Reset { sender } => self.take_reset(sender.peer()),
            Payload::Datagram(_) | Payload::Refusal => unreachable!("it belongs to no connection"),
        }
    }

    /// Hands the items from `first` up to `end` of the sender's queue to its peer, unless they were delivered before.
    fn deliver(&mut self, now: Time, sender: EndId, first: u64, end: u64) {
        let id = sender.peer();
        // If an earlier packet is missing, its retransmission will bring these items too.
        if self.ends[sender.0].delivered < first {
            return;
        }
        self.ends[id.0].note_sign_of_life(now);
        while self.ends[sender.0].delivered < end {
            if self.refuses(id) {
                // The sender tries again if the reset is lost.
                self.stall(now, sender);
                return self.reset(id);
            }
            self.ends[sender.0].delivered += 1;
            let item = self.ends[sender.0].queue.pop_front().expect("a packet names items of the queue");
            self.receive(now, id, item);
        }
        let from = &mut self.ends[sender.0];
        from.note_sign_of_life(now);
        let has_recovered = from.stall.take_if(|stall| !stall.is_retry_scheduled).is_some();
        if has_recovered && !from.queue.is_empty() && from.state != State::Gone {
            self.send_from(sender, self.ends[sender.0].delivered);
        }
    }

    /// Whether an end answers the next item of its peer with a reset.
    fn refuses(&self, id: EndId) -> bool {
        let end = &self.ends[id.0];
        match end.state {
            State::Unborn => !self.listeners.contains(&(end.host, end.port)),
            State::Connecting | State::Open => false,
            State::Closed => matches!(self.ends[id.peer().0].queue.front(), Some(Item::Data(_))),
            State::Gone => true,
        }
    }

    fn receive(&mut self, now: Time, id: EndId, item: Item) {
        match item {
            Item::Connect => {
                let from = self.ends[id.peer().0].host;
                let from_port = self.ends[id.peer().0].port;
                let end = &mut self.ends[id.0];
                let port = end.port;
                end.state = State::Open;
                self.open.insert((end.host, end.stream), id);
                self.send(id, Item::Accept);
                self.tell(id, |stream| HostEvent::Accepted { stream, port, from, from_port });
            }
            Item::Accept => {
                self.ends[id.0].state = State::Open;
                self.await_keep_alive(id, now);
                self.tell(id, |stream| HostEvent::Connected { stream });
            }
            Item::Data(data) => self.tell(id, |stream| HostEvent::Received { stream, data }),
            Item::Window(bytes) => self.tell(id, |stream| HostEvent::Writable { stream, bytes }),
            Item::Close => self.tell(id, |stream| HostEvent::Ended { stream }),
        }
    }

    pub(crate) fn is_listening(&self, host: HostId) -> bool {
        self.listeners.iter().any(|(other, _)| *other == host)
    }

    /// The host at the other end of a stream that is open at `host`.
    pub(crate) fn peer(&self, host: HostId, stream: u64) -> Option<HostId> {
        self.open.get(&(host, stream)).map(|id| self.ends[id.peer().0].host)
    }

    /// The host of the end that an alarm is for, and the host of its peer.
    pub(crate) fn hosts_of(&self, alarm: Alarm) -> (HostId, HostId) {
        let (Alarm::Retry(id) | Alarm::KeepAlive(id) | Alarm::Turn(id)) = alarm;
        (self.ends[id.0].host, self.ends[id.peer().0].host)
    }

    /// Handles an alarm. `is_reachable` says whether the peer has power and no link between the two is cut.
    pub(crate) fn wake(&mut self, now: Time, alarm: Alarm, is_reachable: bool) {
        match alarm {
            Alarm::Retry(id) => self.retry(now, id, is_reachable),
            Alarm::KeepAlive(id) => self.keep_alive(now, id, is_reachable),
            Alarm::Turn(id) => self.send_waiting(now, id),
        }
    }

    /// Closes the sockets of a process that has ended. `resets` decides for each whether it is reset instead, as Linux
    /// does if it has unread data.
    pub(crate) fn end_process(&mut self, now: Time, host: HostId, mut resets: impl FnMut() -> bool) {
        self.listeners.retain(|(other, _)| *other != host);
        for id in self.open_at(host) {
            if self.ends[id.0].state == State::Open && resets() {
                self.reset(id)
            } else {
                self.close(now, id)
            }
        }
    }

    /// Makes a host forget its connections without telling their peers, for which they stay half open.
    pub(crate) fn lose_power(&mut self, host: HostId) {
        self.listeners.retain(|(other, _)| *other != host);
        self.open.retain(|(other, _), _| *other != host);
        for end in self.ends.iter_mut().filter(|end| end.host == host && end.state != State::Unborn) {
            end.state = State::Gone;
        }
    }

    fn open_at(&self, host: HostId) -> Vec<EndId> {
        self.open.range((host, 0)..=(host, u64::MAX)).map(|(_, id)| *id).collect()
    }
}

impl End {
    fn new(now: Time, (host, port): (HostId, u16), stream: u64, state: State) -> Self {
        Self {
            host,
            port,
            stream,
            state,
            queue: VecDeque::new(),
            delivered: 0,
            waiting: VecDeque::new(),
            has_shut_down: false,
            stall: None,
            last_arrival: now,
            heard_at: now,
            keep_alive: KeepAlive::default(),
            user_timeout: Span::ZERO,
            lingers_until: Time::ZERO,
        }
    }

    /// Notes that a packet or an acknowledgement from the peer has arrived.
    fn note_sign_of_life(&mut self, now: Time) {
        self.heard_at = now;
        self.keep_alive.unanswered = 0;
    }

    fn undelivered(&self) -> impl Iterator<Item = &Item> {
        self.queue.iter().chain(&self.waiting)
    }

    /// Whether the program still holds this end of the connection.
    fn is_open(&self) -> bool {
        matches!(self.state, State::Connecting | State::Open)
    }
}
