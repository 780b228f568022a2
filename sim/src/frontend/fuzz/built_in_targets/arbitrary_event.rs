//! Decodes a fuzzer's bytes into events for a single server: any message from any peer, and anything that its driver may do.
//!
//! Terms and indexes are mostly close to the server's own, since it ignores most others; some have the largest possible
//! value. Every event has the same number of bytes, so that the mutation of one byte changes one thing.

use super::node_under_test::Server;
use arbitrary::{Arbitrary, Unstructured};
use seaworthy_core::config::Config;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{HardState, Record};
use seaworthy_core::injected_bug::Bugs;
use seaworthy_core::kv::state_machine::{Operation, Request, StateMachine};
use seaworthy_core::kv::{Command, Limits, Store};
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::message::{AppendOutcome, Body, Entry, Message, Payload, SnapshotChunk, SnapshotId};
use seaworthy_core::raft::{Input, Instruction, ReadMode, founding_disk};
use seaworthy_core::snapshot::Snapshot;
use seaworthy_core::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Round, SessionId, Term};
use std::num::NonZeroU64;
use std::time::Duration;

/// The maximum number of events in an input.
const EVENTS_MAX: usize = 200;

/// The number of node ids, which start at 1. The server under test is node 1.
const SERVERS: u64 = 5;

/// An event's kind is its first byte, modulo this number.
const KINDS: u8 = 32;

/// An event is also a probe if its first byte is at least this, which holds for a quarter of all events.
const PROBE_BYTE_MIN: u8 = 192;

/// How many of the server's latest messages an event can answer.
const RECENT_MESSAGES: usize = 16;

const START_TIME: Instant = Instant(1 << 40);
const LEASE_DRIFT_PPM: u32 = 10_000;
const SMALL_CHUNK_BYTES: usize = 8;

/// The configuration of the server, and the state from which it starts.
#[derive(Arbitrary, Debug)]
struct Header {
    voters: u8,
    /// Bit 0: no PreVote. Bit 1: no CheckQuorum. Bit 2: leases. Bit 3: a learner. Bit 4: a blank disk.
    flags: u8,
    log: u8,
    snapshots: u8,
    trailing: u8,
    /// Bit 0: the smallest batches and queues. Bit 1: small snapshot chunks. The whole byte is also the server's seed.
    limits: u8,
}

/// One event. Each byte is reduced to a valid range when it is used.
#[derive(Arbitrary, Clone, Copy, Debug)]
pub(super) struct Event {
    /// Selects the event, modulo [`KINDS`]: 0 to 9 are the driver's events, and the rest are messages.
    kind: u8,
    peer: u8,
    term: u8,
    index: u8,
    /// All other parameters of the event.
    details: u8,
}

/// Reads a server, and the events that happen to it.
pub(super) fn read<F: Bugs>(bytes: &[u8], bugs: F) -> (Server<F>, Vec<Event>) {
    let mut input = Unstructured::new(bytes);
    let header = Header::arbitrary(&mut input).expect("missing bytes are read as zeros");
    let mut events = Vec::new();
    while !input.is_empty() && events.len() < EVENTS_MAX {
        events.push(Event::arbitrary(&mut input).expect("missing bytes are read as zeros"));
    }
    (header.server(bugs), events)
}

impl Header {
    fn server<F: Bugs>(&self, bugs: F) -> Server<F> {
        let flag = |bit| has_bit(self.flags, bit);
        let pre_vote = !flag(0);
        let check_quorum = !flag(1);
        let has_leases = flag(2) && check_quorum;
        let is_learner = flag(3);
        let is_blank = flag(4);
        let has_small_limits = has_bit(self.limits, 0);
        let has_small_chunks = has_bit(self.limits, 1);
        let limit = |default: usize| if has_small_limits { 1 } else { default };
        let defaults = Config::new(NodeId::new(1), u64::from(self.limits));
        let config = Config {
            pre_vote,
            check_quorum,
            lease_drift_ppm: has_leases.then_some(LEASE_DRIFT_PPM),
            max_batch_entries: limit(defaults.max_batch_entries),
            max_inflight_messages: limit(defaults.max_inflight_messages),
            max_apply_entries: limit(defaults.max_apply_entries),
            max_pending_reads: limit(defaults.max_pending_reads),
            snapshot_interval: NonZeroU64::new(u64::from(self.snapshots) % 4),
            trailing_entries: u64::from(self.trailing) % 4,
            max_chunk_bytes: if has_small_chunks { SMALL_CHUNK_BYTES } else { defaults.max_chunk_bytes },
            ..defaults
        };
        let durable = if is_blank { DurableState::default() } else { self.founding(is_learner) };
        Server::new(config, durable, START_TIME, bugs)
    }

    /// The durable state of a founding member, with up to seven entries of up to three terms.
    fn founding(&self, is_learner: bool) -> DurableState {
        let nodes = (1..=u64::from(self.voters) % SERVERS + 1).map(NodeId::new);
        let membership = if is_learner {
            Membership { learners: vec![NodeId::new(1)], ..Membership::new((2..4).map(NodeId::new)) }
        } else {
            Membership::new(nodes)
        };
        let mut durable = founding_disk::<Store>(membership, Limits::default());
        let count = u64::from(self.log) % 8;
        // The byte's two highest bits say by how much the term grows in eight entries.
        let term_growth = u64::from(self.log) / 64;
        let entry =
            |index| Entry { id: EntryId::new(1 + term_growth * index / 8, index), payload: Payload::Noop };
        if count > 0 {
            durable.persist(Record::HardState(HardState { term: Term(4), vote: None }));
            durable.persist(Record::Append((1..=count).map(entry).collect()));
        }
        durable
    }
}

impl Event {
    /// Whether the target `restart_equivalence` compares the server with a restarted one before this event.
    pub(super) fn is_probe(self) -> bool {
        PROBE_BYTE_MIN <= self.kind
    }

    /// Applies the event to `server`.
    pub(super) fn apply_to(self, server: &mut Server<impl Bugs>) {
        match self.kind % KINDS {
            0 => {
                server.now = server.now.max(server.raft.deadline());
                server.step(Input::Timeout);
            }
            1 => server.now = server.now + Duration::from_millis(u64::from(self.details)),
            2 => server.persist(1),
            3 => server.persist_all(),
            4 => {
                let surviving_writes = usize::from(self.details) % (server.pending() + 1);
                *server = server.restarted(surviving_writes);
            }
            5 => server.step(Input::Campaign),
            6..=8 => self.request(server),
            9 => self.instruct(server),
            _ => {
                let message = self.message(server);
                server.step(Input::Message(message));
            }
        }
    }

    /// A message of a later term that a correct peer may send: it does not contradict a committed entry.
    pub(super) fn probe(self, server: &Server<impl Bugs>) -> Option<Message> {
        let view = server.raft.view();
        let term = Term(view.term.0.saturating_add(1 + u64::from(self.term % 4)));
        let last = self.id(server);
        let asks_for_vote = has_bit(self.details, 0);
        let body = if asks_for_vote {
            Body::RequestVote { last, transfer: true }
        } else if view.commit <= last.index && last.term <= term {
            const ENTRY_TERMS_AHEAD: u8 = 7;
            let entries = Event { term: ENTRY_TERMS_AHEAD, ..self }.entries(server, last);
            Body::AppendEntries { prev: last, entries, commit: view.commit, round: Round(1) }
        } else {
            return None;
        };
        if self.peer() == server.config.id {
            return None;
        }
        Some(Message { from: self.peer(), to: server.config.id, term, body })
    }

    fn peer(self) -> NodeId {
        NodeId::new(u64::from(self.peer) % SERVERS + 1)
    }

    fn request(self, server: &mut Server<impl Bugs>) {
        // The last of these doesn't parse, and stands for registering a session.
        const COMMANDS: [&str; 4] = ["SET a 1", "GET a", "APPEND a x", "SADD"];
        let mode = [ReadMode::Leader, ReadMode::Follower, ReadMode::Lease, ReadMode::Stale]
            [usize::from(self.peer) % 4];
        let command = Command::parse(COMMANDS[usize::from(self.details) % COMMANDS.len()]);
        let operation = command.map_or(Operation::Register, Operation::Command);
        let session = SessionId(u64::from(self.index));
        let request = Request { session, sequence: u64::from(self.term), operation };
        let token = server.token();
        server.step(Input::Request { token, request, mode });
    }

    fn instruct(self, server: &mut Server<impl Bugs>) {
        let peer = self.peer();
        let next_peer = NodeId::new((u64::from(self.peer) + 1) % SERVERS + 1);
        let changes = |all: &[Change]| Instruction::ChangeMembership(all.to_vec());
        let instruction = match self.details % 8 {
            0 => changes(&[Change::AddVoter(peer)]),
            1 => changes(&[Change::Remove(peer)]),
            2 => changes(&[Change::AddLearner(peer)]),
            3 => changes(&[Change::AddVoter(peer), Change::Remove(next_peer)]),
            4 => changes(&[]),
            5 => Instruction::TransferLeadership(peer),
            6 => Instruction::StepDown,
            _ => Instruction::TakeSnapshot,
        };
        let token = server.token();
        server.step(Input::Instruct { token, instruction });
    }

    /// A term close to that of the server, or a very large one.
    fn term(self, server: &Server<impl Bugs>) -> Term {
        let current = server.raft.view().term.0;
        Term(match self.term {
            255 => u64::MAX,
            254 => u64::MAX / 2,
            byte => {
                let ahead = u64::from(byte % 8);
                let back = if has_bit(byte, 3) { 2 } else { 0 };
                (current + ahead).saturating_sub(back)
            }
        })
    }

    /// An entry id close to the end of the log, the commit index, the snapshot or the start. Its term is usually the one in
    /// the server's log, but may be arbitrary.
    fn id(self, server: &Server<impl Bugs>) -> EntryId {
        let view = server.raft.view();
        let points = [view.last.index.0, view.commit.0, server.raft.node().log().base().index.0, 0];
        let index = match self.index {
            255 => u64::MAX,
            byte => {
                let ahead = u64::from(two_bits(byte, 0));
                let back = u64::from(two_bits(byte, 2));
                let point = points[usize::from(two_bits(byte, 4))];
                (point + ahead).saturating_sub(back)
            }
        };
        let index = LogIndex(index);
        let has_arbitrary_term = has_bit(self.index, 6);
        let term_in_log = if has_arbitrary_term { None } else { server.raft.node().log().term(index) };
        EntryId { term: term_in_log.unwrap_or(self.term(server)), index }
    }

    fn message(self, server: &Server<impl Bugs>) -> Message {
        let id = self.id(server);
        let flag = has_bit(self.details, 0);
        let round = self.round(server);
        let body = match self.kind % KINDS {
            10..=12 => Body::AppendEntries {
                prev: id,
                entries: self.entries(server, id),
                commit: self.commit(id),
                round,
            },
            13 | 14 => {
                let outcome = AppendOutcome::Accepted { matched: id.index };
                Body::AppendReply { round, outcome }
            }
            15 => {
                let refused = LogIndex(id.index.0.wrapping_add(u64::from(self.details % 4)));
                Body::AppendReply { round, outcome: AppendOutcome::Rejected { refused, hint: id } }
            }
            16 | 17 => Body::RequestVote { last: id, transfer: flag },
            18 | 19 => Body::VoteReply { granted: flag },
            20 => Body::PreVote { last: id },
            21 => Body::PreVoteReply { granted: flag },
            22 | 23 => self.chunk(server, id, round),
            24 => {
                let known = last_sent(server, |body| match body {
                    Body::InstallSnapshot(chunk) => Some(chunk.snapshot),
                    _ => None,
                });
                let snapshot = known.unwrap_or(SnapshotId { last: id, size: 4, checksum: 0 });
                Body::SnapshotReply { round, snapshot, received: u64::from(self.details), refusal: None }
            }
            25 => Body::TimeoutNow,
            26 => Body::ReadIndex { id: u64::from(self.details) },
            27 => {
                let pending = last_sent(server, |body| match body {
                    Body::ReadIndex { id } => Some(*id),
                    _ => None,
                });
                Body::ReadIndexReply { id: pending.unwrap_or(u64::from(self.details)), index: id.index }
            }
            28 => Body::Stale,
            29 => Body::Blank { incarnation: u64::from(self.details), round },
            _ => Body::AppendEntries { prev: id, entries: Vec::new(), commit: self.commit(id), round },
        };
        Message { from: self.peer(), to: server.config.id, term: self.term(server), body }
    }

    /// The round that the server has sent last, or an arbitrary one.
    fn round(self, server: &Server<impl Bugs>) -> Round {
        let latest = last_sent(server, |body| match body {
            Body::AppendEntries { round, .. } => Some(*round),
            Body::InstallSnapshot(chunk) => Some(chunk.round),
            _ => None,
        });
        let is_arbitrary = has_bit(self.details, 6);
        match latest {
            Some(round) if !is_arbitrary => round,
            _ => Round(u64::from(self.details)),
        }
    }

    fn commit(self, prev: EntryId) -> LogIndex {
        LogIndex(match two_bits(self.details, 4) {
            0 => 0,
            1 => prev.index.0,
            2 => prev.index.0.saturating_add(u64::from(self.details % 4)),
            _ => u64::MAX,
        })
    }

    /// Up to three entries, which usually follow `prev`.
    fn entries(self, server: &Server<impl Bugs>, prev: EntryId) -> Vec<Entry> {
        let term = self.term(server).max(prev.term);
        let overlaps_prev = self.details == u8::MAX;
        let first = if overlaps_prev { prev.index.0 } else { prev.index.0.wrapping_add(1) };
        let payload = match two_bits(self.details, 2) {
            0 => Payload::Noop,
            1 => Payload::Data(Bytes::from("SET a 1")),
            2 => Payload::Data(
                Request { session: SessionId::ZERO, sequence: 0, operation: Operation::Register }.encode(),
            ),
            _ => Payload::Membership(Box::new(Membership::new(
                (1..=u64::from(self.peer) % SERVERS + 1).map(NodeId::new),
            ))),
        };
        let id = |offset| EntryId { term, index: LogIndex(first.wrapping_add(offset)) };
        (0..u64::from(self.details) % 4)
            .map(|offset| Entry { id: id(offset), payload: payload.clone() })
            .collect()
    }

    /// A chunk of a snapshot. The snapshot is either invalid data or an empty store, so that the chunks of several messages
    /// can fit together.
    fn chunk(self, server: &Server<impl Bugs>, last: EntryId, round: Round) -> Body {
        let is_invalid = has_bit(self.details, 1);
        let data =
            if is_invalid { Bytes::from("nonsense") } else { StateMachine::new(Limits::default()).encode() };
        let membership = Membership::new((1..=u64::from(two_bits(self.details, 2))).map(NodeId::new));
        let snapshot = Snapshot { last, membership: membership.clone(), data: data.clone().into() }.id();
        let middle = data.len() / 2;
        let (offset, bytes) = match two_bits(self.details, 5) {
            0 => (0, &data[..]),
            1 => (0, &data[..middle]),
            2 => (middle, &data[middle..]),
            _ => (usize::from(self.details), &data[..1]),
        };
        let incarnation = last_sent(server, |body| match body {
            Body::Blank { incarnation, .. } => Some(*incarnation),
            _ => None,
        });
        let is_for_newcomer = has_bit(self.details, 0);
        let newcomer = if is_for_newcomer { incarnation } else { None };
        Body::InstallSnapshot(Box::new(SnapshotChunk {
            snapshot,
            membership,
            offset: offset as u64,
            bytes: bytes.to_vec().into(),
            newcomer,
            round,
        }))
    }
}

/// Whether this bit is set, counting from the lowest.
pub(super) fn has_bit(byte: u8, bit: u8) -> bool {
    (byte >> bit) & 1 == 1
}

/// The number from 0 to 3 in the bit `lowest` and the one above it.
fn two_bits(byte: u8, lowest: u8) -> u8 {
    (byte >> lowest) & 0b11
}

/// Searches the server's recent messages, newest first, and returns the first value that `extract` finds.
fn last_sent<T>(server: &Server<impl Bugs>, extract: impl Fn(&Body) -> Option<T>) -> Option<T> {
    server.sent.iter().rev().take(RECENT_MESSAGES).find_map(|message| extract(&message.body))
}
