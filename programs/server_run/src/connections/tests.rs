//! Tests the model of TCP with one client and one server.

use super::*;
use proptest::prelude::*;
use seaworthy_engine::engine::event_queue::Queue;
use seaworthy_shared_types::host_with_number;
use seaworthy_wire::host::LingeringPort;

const CLIENT: HostId = host_with_number(1);
const SERVER: HostId = host_with_number(2);

/// The streams at the two ends of the first connection.
const OPENED: u64 = 1;
const ACCEPTED: u64 = 2;

/// Two hosts and the network between them.
#[derive(Default)]
struct Pair {
    streams: Streams,
    now: Time,
    /// The packets on their way, and the alarms that are set.
    queue: Queue<Result<Packet, Alarm>>,
    is_cut: bool,
    /// The delay of each of the next packets, in milliseconds. A delay of 0 loses the packet. Later packets take 1 ms.
    delays: VecDeque<u64>,
    events: Vec<(Time, HostId, HostEvent)>,
}

impl Pair {
    fn connected() -> Self {
        Self::with_faults(&[])
    }

    fn with_faults(faults: &[HostFault]) -> Self {
        let mut pair = Self { streams: Streams::new(faults), ..Self::default() };
        pair.call(SERVER, Call::Listen { port: 80 });
        pair.connect();
        pair.run(Span::seconds(1));
        let accepted = HostEvent::Accepted { stream: ACCEPTED, port: 80, from: CLIENT, from_port: 9 };
        assert_eq!(pair.take(), [(SERVER, accepted), (CLIENT, HostEvent::Connected { stream: OPENED })]);
        pair
    }

    fn connect(&mut self) {
        self.call(CLIENT, Call::Connect { stream: OPENED, to: SERVER, port: 80, from_port: 9 });
    }

    fn call(&mut self, host: HostId, call: Call) {
        self.streams.call(self.now, host, call).expect("the call is valid");
        self.follow();
    }

    fn send(&mut self, data: &[u8]) {
        self.call(CLIENT, Call::Send { stream: OPENED, data: data.to_vec() });
    }

    /// Carries out the pending outputs of the streams.
    fn follow(&mut self) {
        while let Some(output) = self.streams.outputs.pop_front() {
            match output {
                Output::Send(packet) => match self.delays.pop_front().unwrap_or(1) {
                    delay if delay == 0 || self.is_cut => self.streams.lose(self.now, &packet),
                    delay => {
                        let at = self.streams.in_order(&packet, self.now + Span::millis(delay));
                        self.queue.schedule(at, Ok(packet));
                    }
                },
                Output::Tell(host, event) => self.events.push((self.now, host, event)),
                Output::Count(_) => {}
                Output::Wake(at, alarm) => self.queue.schedule(at, Err(alarm)),
            }
        }
    }

    fn run(&mut self, span: Span) {
        let end = self.now + span;
        self.follow();
        while self.queue.next_event_at().is_some_and(|at| at <= end) {
            let (at, event) = self.queue.pop().expect("there is one");
            self.now = at;
            match event {
                Ok(packet) => self.streams.arrive(at, &packet),
                Err(alarm) => self.streams.wake(at, alarm, !self.is_cut),
            }
            self.follow();
        }
        self.now = end;
    }

    /// Takes the events that the hosts have got so far.
    fn take(&mut self) -> Vec<(HostId, HostEvent)> {
        self.events.drain(..).map(|(_, host, event)| (host, event)).collect()
    }

    /// Runs until the client's stream fails. Returns the whole seconds that this took, and the error.
    fn failure(&mut self) -> (u64, StreamError) {
        let since = self.now;
        self.run(Span::seconds(2_000));
        match self.events[..] {
            [.., (at, CLIENT, HostEvent::Failed { stream: OPENED, error })] => {
                ((at - since).0 / 1_000_000_000, error)
            }
            _ => panic!("it does not fail: {:?}", self.events),
        }
    }
}

proptest! {
    #[test]
    fn every_byte_arrives_once_and_in_order_and_then_the_end(
        delays in prop::collection::vec(prop_oneof![Just(0u64), 1..400u64], 0..14),
        writes in prop::collection::vec((prop::collection::vec(any::<u8>(), 1..5), 0..300u64), 0..20),
    ) {
        let mut pair = Pair::connected();
        pair.delays = delays.into();
        for (data, pause) in &writes {
            pair.send(data);
            pair.run(Span::millis(*pause));
        }
        pair.call(CLIENT, Call::Close { stream: OPENED });
        pair.run(Span::seconds(1_000));
        let received = writes.into_iter().map(|(data, _)| HostEvent::Received { stream: ACCEPTED, data });
        let expected = received.chain([HostEvent::Ended { stream: ACCEPTED }]).map(|event| (SERVER, event));
        prop_assert_eq!(pair.take(), Vec::from_iter(expected));
    }
}

#[test]
fn a_connection_without_a_listener_is_refused_even_if_the_first_reset_is_lost() {
    let mut pair = Pair { delays: [1, 0].into(), ..Pair::default() };
    pair.connect();
    assert_eq!(pair.failure(), (1, StreamError::Refused));
}

/// The times are those of tcp(7), for `tcp_syn_retries`, `tcp_retries2` and `TCP_USER_TIMEOUT`.
#[test]
fn a_sender_gives_up_when_linux_does() {
    let mut pair = Pair { is_cut: true, ..Pair::default() };
    pair.connect();
    assert_eq!(pair.failure(), (127, StreamError::TimedOut));
    for (user_timeout, seconds) in [(0, 924), (20_000_000, 20)] {
        let mut pair = Pair { is_cut: true, ..Pair::connected() };
        pair.call(CLIENT, Call::SetTimeouts { stream: OPENED, keep_alive: 0, user_timeout });
        pair.send(b"a");
        assert_eq!(pair.failure(), (seconds, StreamError::TimedOut));
    }
}

#[test]
fn a_power_loss_leaves_the_peer_half_open_until_it_sends_or_probes() {
    let mut pair = Pair::connected();
    pair.streams.lose_power(SERVER);
    pair.run(Span::seconds(10_000));
    assert_eq!(pair.take(), []);
    pair.send(b"a");
    assert_eq!(pair.failure(), (0, StreamError::Reset));
    // The client last heard from its peer a second ago. With the network cut, nine probes fail.
    for (is_cut, failure) in [(false, (15, StreamError::Reset)), (true, (150, StreamError::TimedOut))] {
        let mut pair = Pair { is_cut, ..Pair::connected() };
        pair.call(CLIENT, Call::SetTimeouts { stream: OPENED, keep_alive: 15_000_000, user_timeout: 0 });
        pair.streams.lose_power(SERVER);
        assert_eq!(pair.failure(), failure);
    }
}

#[test]
fn what_a_killed_process_has_sent_still_arrives_and_data_for_it_is_reset() {
    let mut pair = Pair::connected();
    pair.delays = [0].into();
    pair.call(SERVER, Call::Send { stream: ACCEPTED, data: vec![7] });
    pair.streams.end_process(pair.now, SERVER, || false);
    pair.run(Span::seconds(1));
    let events = [HostEvent::Received { stream: OPENED, data: vec![7] }, HostEvent::Ended { stream: OPENED }];
    assert_eq!(pair.take(), events.map(|event| (CLIENT, event)));
    pair.send(b"a");
    assert_eq!(pair.failure(), (0, StreamError::Reset));
}

#[test]
fn a_reader_opens_the_window_of_the_writer_also_after_its_own_shutdown() {
    let mut pair = Pair::connected();
    pair.call(SERVER, Call::Shutdown { stream: ACCEPTED });
    pair.call(SERVER, Call::Consume { stream: ACCEPTED, bytes: 9 });
    pair.run(Span::seconds(1));
    let events = [HostEvent::Ended { stream: OPENED }, HostEvent::Writable { stream: OPENED, bytes: 9 }];
    assert_eq!(pair.take(), events.map(|event| (CLIENT, event)));
}

#[test]
fn a_reset_from_outside_reaches_both_ends() {
    let mut pair = Pair::connected();
    assert_eq!(pair.streams.reset_all(SERVER), 1);
    pair.run(Span::seconds(1));
    let failed = |stream| HostEvent::Failed { stream, error: StreamError::Reset };
    assert_eq!(pair.take(), [(SERVER, failed(ACCEPTED)), (CLIENT, failed(OPENED))]);
}

/// According to tcp(7), keep-alive gives up after `idle + interval × count`, unless a user timeout is set.
#[test]
fn keep_alive_uses_its_latest_idle_time_and_its_interval_and_count() {
    for (idle, probes, user_timeout, seconds) in
        [(10, Some((1, 3)), 0, 13), (5, None, 0, 680), (10, Some((2, 9)), 15, 16), (10, Some((2, 9)), 1, 12)]
    {
        let mut pair = Pair { is_cut: true, ..Pair::with_faults(&[HostFault::KeepAliveProbes]) };
        for idle in [7_200, idle] {
            let [keep_alive, user_timeout] = [idle, user_timeout].map(|seconds| seconds * 1_000_000);
            pair.call(CLIENT, Call::SetTimeouts { stream: OPENED, keep_alive, user_timeout });
        }
        if let Some((interval, count)) = probes {
            pair.call(CLIENT, Call::SetProbes { stream: OPENED, interval: interval * 1_000_000, count });
        }
        assert_eq!(pair.failure(), (seconds, StreamError::TimedOut));
    }
}

#[test]
fn only_the_end_that_closes_first_keeps_its_port_and_a_power_loss_frees_it() {
    let closed = |faults: &[HostFault]| {
        let mut pair = Pair::with_faults(faults);
        pair.call(SERVER, Call::Close { stream: ACCEPTED });
        pair.run(Span::seconds(1));
        pair.call(CLIENT, Call::Close { stream: OPENED });
        pair
    };
    let ports =
        |pair: &Pair, host, later| pair.streams.lingering_ports(pair.now + Span::seconds(later), host);
    let mut pair = closed(&[HostFault::TimeWait]);
    assert_eq!(ports(&pair, SERVER, 0), [LingeringPort::new(80, 59_000_000)]);
    assert_eq!([ports(&pair, CLIENT, 0), ports(&pair, SERVER, 59), ports(&closed(&[]), SERVER, 0)], [[]; 3]);
    pair.streams.lose_power(SERVER);
    assert_eq!(ports(&pair, SERVER, 0), []);
}
