//! Adapts omnipaxos 0.2 as a [`Replica`], without reconfiguration. The checkers see only the entries that it applies.
//!
//! The library expects writes to be durable immediately. This adapter instead holds every message until all earlier
//! writes are durable. That is equally safe, because no entry is decided without a reply to such a message.

mod storage;

pub use storage::{Disk, Record, Snapshot};

use omnipaxos::messages::Message;
use omnipaxos::{ClusterConfig, OmniPaxosConfig, ServerConfig};
use seaworthy_core::raft::Instruction;
use seaworthy_sim::{prelude::*, replica::MessageFacts};
use std::{num::NonZeroU64, rc::Rc, time::Duration};
use storage::SharedStorage;

/// An injected bug: outgoing messages are fetched once per tick, as the library's documentation shows it.
const SENDS_PERIODICALLY: &str = "sends_periodically";

/// An injected bug: the storage returns the entries that the library asks for, also if they are not decided here.
const RETURNS_UNDECIDED_ENTRIES: &str = "returns_undecided_entries";

/// The largest `max_batch_entries` that is passed on as the size of batches.
const BATCH_MAX: usize = 4;

/// A term is the round of a ballot times this, plus the ballot's node.
const TERMS_PER_ROUND: u64 = 100;

/// A request with the token of its client; `None` in an entry that only probes the links.
#[derive(Clone, Debug)]
pub struct Entry(Option<(Token, Request<kv::Command>)>);

const PROBE: Entry = Entry(None);

impl omnipaxos::storage::Entry for Entry {
    type Snapshot = Snapshot;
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
    snapshot_interval: Option<NonZeroU64>,
    sends_periodically: bool,
}

impl<const ORDERED_LINKS: bool> Replica for OmniPaxos<ORDERED_LINKS> {
    const SYSTEM: &'static str = if ORDERED_LINKS { "omnipaxos 0.2" } else { "omnipaxos 0.2 on any links" };
    const CAPABILITIES: Capabilities = Capabilities {
        assumes_ordered_links: ORDERED_LINKS,
        assumes_no_duplicates: ORDERED_LINKS,
        min_voters: 2,
        features: &[Feature::MinorityDown, Feature::Snapshots],
        ..Capabilities::BASIC
    };
    const BUGS: &'static [&'static str] = &[SENDS_PERIODICALLY, RETURNS_UNDECIDED_ENTRIES];

    type Application = Store;
    type Message = Message<Entry>;
    type Write = Record;
    type DurableState = Disk;

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk, effects: &mut Effects<Self>) -> Self {
        let tick = boot.config.heartbeat_interval;
        let election_ticks = boot.config.election_timeout_min.as_nanos().div_ceil(tick.as_nanos()) as u64;
        let nodes = boot.founders.nodes().map(NodeId::get).collect();
        // Don't batch if batches would be large. A node waits for a full batch or the next tick, and few clients
        // would never fill one.
        let batch_size =
            if boot.config.max_batch_entries <= BATCH_MAX { boot.config.max_batch_entries } else { 1 };
        let config = OmniPaxosConfig {
            cluster_config: ClusterConfig { configuration_id: 1, nodes, flexible_quorum: None },
            server_config: ServerConfig {
                pid: boot.config.id.get(),
                election_tick_timeout: election_ticks,
                resend_message_tick_timeout: election_ticks,
                buffer_size: 1,
                batch_size,
                flush_batch_tick_timeout: 1,
                ..ServerConfig::default()
            },
        };
        let storage = SharedStorage {
            disk: Rc::new(disk.clone().into()),
            transactions: Rc::default(),
            returns_undecided_entries: boot.has_bug(RETURNS_UNDECIDED_ENTRIES),
        };
        let paxos = config.build(storage.clone()).expect("the settings are valid");
        let mut node = Self {
            paxos,
            storage,
            service: Service::new(boot),
            applied: 0,
            tick,
            next_tick: now + tick,
            snapshot_interval: boot.config.snapshot_interval,
            sends_periodically: boot.has_bug(SENDS_PERIODICALLY),
        };
        node.write_and_apply(effects);
        node.send(effects);
        node
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        let may_send = !self.sends_periodically || matches!(input, Input::Timeout);
        match input {
            Input::Timeout => {
                self.next_tick = now + self.tick;
                self.paxos.tick();
                // Append a probe, because a follower notices a lost message only by the next one, and the library
                // sends none by itself.
                if self.leads() {
                    self.append(PROBE);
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
            Input::Instruct { token, instruction: Instruction::TakeSnapshot } => {
                self.take_snapshot();
                effects.reply(token, Ok(Outcome::Done));
            }
            Input::Instruct { .. } | Input::Persisted { .. } | Input::WorkFinished(_) => {}
        }
        self.write_and_apply(effects);
        if may_send {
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
        view.term = Term(u64::from(ballot.n) * TERMS_PER_ROUND + ballot.pid);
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
        self.paxos
            .get_current_leader()
            .is_some_and(|(id, is_accepted)| is_accepted && id == self.paxos.get_pid())
    }

    fn append(&mut self, entry: Entry) {
        self.paxos.append(entry).expect("only a reconfiguration closes the log");
    }

    fn take_snapshot(&mut self) {
        let up_to_decided = None;
        let local_only = true;
        self.paxos.snapshot(up_to_decided, local_only).expect("decided entries can be compacted");
    }

    fn write_and_apply(&mut self, effects: &mut Effects<Self>) {
        for entry in self.storage.disk.borrow().decided_from(self.applied) {
            if let Entry(Some((token, request))) = entry {
                self.service.apply(*token, request, effects);
            }
        }
        self.applied = self.paxos.get_decided_idx();
        let since_snapshot = (self.applied - self.storage.disk.borrow().compacted) as u64;
        if self.snapshot_interval.is_some_and(|interval| interval.get() <= since_snapshot) {
            self.take_snapshot();
        }
        for records in self.storage.transactions.take() {
            effects.write_atomically(records);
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
