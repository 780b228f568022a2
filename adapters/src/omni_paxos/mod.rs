//! omnipaxos 0.2 as a [`Replica`], without snapshots and reconfiguration. Checkers see only the entries that it applies.
//!
//! The library expects writes to be durable at once. Here all messages wait for all writes instead. That is as safe,
//! because no entry is decided without an answer to such a message.

mod storage;

pub use storage::{Disk, Record};

use omnipaxos::messages::Message;
use omnipaxos::{ClusterConfig, OmniPaxosConfig, ServerConfig};
use seaworthy_sim::{prelude::*, replica::MessageFacts};
use std::{rc::Rc, time::Duration};
use storage::SharedStorage;

/// An injected bug: outgoing messages are fetched once per tick, as the library's documentation shows it.
const SENDS_PERIODICALLY: &str = "sends_periodically";

/// A request with the token of its client; `None` in an entry that only probes the links.
#[derive(Clone, Debug)]
pub struct Entry(Option<(Token, Request<kv::Command>)>);

impl omnipaxos::storage::Entry for Entry {
    type Snapshot = omnipaxos::storage::NoSnapshot;
}

/// A key-value server on omnipaxos. Reads go through the log.
///
/// `OmniPaxos<false>` does not declare that the library needs ordered links without duplicates.
pub struct OmniPaxos<const ORDERED_LINKS: bool = true> {
    paxos: omnipaxos::OmniPaxos<Entry, SharedStorage>,
    storage: SharedStorage,
    service: Service,
    /// The number of applied entries, including probes.
    applied: usize,
    tick: Duration,
    next_tick: Instant,
    sends_periodically: bool,
}

impl<const ORDERED_LINKS: bool> Replica for OmniPaxos<ORDERED_LINKS> {
    const SYSTEM: &'static str = if ORDERED_LINKS { "omnipaxos 0.2" } else { "omnipaxos 0.2 on any links" };
    const CAPABILITIES: Capabilities = Capabilities {
        assumes_ordered_links: ORDERED_LINKS,
        assumes_no_duplicates: ORDERED_LINKS,
        min_voters: 2,
        features: &[Feature::MinorityDown],
        ..Capabilities::BASIC
    };
    const BUGS: &'static [&'static str] = &[SENDS_PERIODICALLY];

    type Application = Store;
    type Message = Message<Entry>;
    type Write = Record;
    type DurableState = Disk;

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let tick = boot.config.heartbeat_interval;
        let election_ticks = boot.config.election_timeout_min.as_nanos().div_ceil(tick.as_nanos()) as u64;
        let nodes = boot.founders.nodes().map(NodeId::get).collect();
        let config = OmniPaxosConfig {
            cluster_config: ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None },
            server_config: ServerConfig {
                pid: boot.config.id.get(),
                election_tick_timeout: election_ticks,
                resend_message_tick_timeout: election_ticks,
                buffer_size: 1,
                ..ServerConfig::default()
            },
        };
        let storage = SharedStorage { disk: Rc::new(disk.clone().into()), transactions: Rc::default() };
        let paxos = config.build(storage.clone()).expect("the settings are valid");
        let (service, sends_periodically) = (Service::new(boot), boot.has_bug(SENDS_PERIODICALLY));
        let mut node =
            Self { paxos, storage, service, applied: 0, tick, next_tick: now + tick, sends_periodically };
        node.write_and_apply(effects);
        node.send(effects);
        node
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let sends = !self.sends_periodically || matches!(input, Input::Timeout);
        match input {
            Input::Timeout => {
                self.next_tick = now + self.tick;
                self.paxos.tick();
                // A follower notices a lost message only by the next one, and the library sends none by itself.
                if self.leads() {
                    self.append(Entry(None));
                }
            }
            Input::Message(message) => self.paxos.handle_incoming(message),
            Input::Request { token, request, .. } if self.leads() => {
                self.append(Entry(Some((token, request))))
            }
            Input::Request { token, .. } => {
                let leader = self.paxos.get_current_leader().filter(|(_, is_accepted)| *is_accepted);
                effects
                    .reply(token, Err(Refusal::NotLeader { leader: leader.map(|(id, _)| NodeId::new(id)) }));
            }
            Input::Campaign => self.paxos.try_become_leader(),
            Input::Instruct { .. } | Input::Persisted { .. } | Input::WorkFinished(_) => {}
        }
        self.write_and_apply(effects);
        if sends {
            self.send(effects);
        }
    }

    fn deadline(&self) -> Instant {
        self.next_tick
    }

    fn persist(disk: &mut Disk, record: Record) {
        disk.write(record);
    }

    fn service(&self) -> Option<&Service> {
        Some(&self.service)
    }

    /// Terms have the order of ballots: round 2 of node 3 is term 203.
    fn view(&self, view: &mut View) {
        let ballot = self.paxos.get_promise();
        view.term = Term(u64::from(ballot.n) * 100 + ballot.pid);
        view.role = if self.leads() { Role::Leader } else { Role::Follower };
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Self::Message) -> MessageFacts {
        match message {
            Message::SequencePaxos(paxos) => MessageFacts::named(from, to, format_args!("{:?}", paxos.msg)),
            Message::BLE(election) => {
                MessageFacts::named(from, to, format_args!("Heartbeat{:?}", election.msg))
            }
        }
    }
}

impl<const ORDERED_LINKS: bool> OmniPaxos<ORDERED_LINKS> {
    fn leads(&self) -> bool {
        self.paxos.get_current_leader() == Some((self.paxos.get_pid(), true))
    }

    fn append(&mut self, entry: Entry) {
        self.paxos.append(entry).expect("only a reconfiguration closes the log");
    }

    fn write_and_apply(&mut self, effects: &mut Effects<Self>) {
        for records in self.storage.transactions.take() {
            effects.write_atomically(records);
        }
        for entry in
            self.storage.disk.borrow().log.iter().take(self.paxos.get_decided_idx()).skip(self.applied)
        {
            self.applied += 1;
            if let Entry(Some((token, request))) = entry {
                self.service.apply(*token, request, effects);
            }
        }
    }

    fn send(&mut self, effects: &mut Effects<Self>) {
        let mut messages = Vec::new();
        self.paxos.take_outgoing_messages(&mut messages);
        for message in messages {
            effects.send(NodeId::new(message.get_receiver()), message);
        }
    }
}
