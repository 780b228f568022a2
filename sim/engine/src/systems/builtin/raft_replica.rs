//! `seaworthy-core` as a [`Replica`]: the simulator runs the same code as the real server.

use super::bug_catalogue::CATALOGUE;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::declarations::capabilities::Capabilities;
use crate::base::declarations::design::Design;
use crate::base::observation::{
    EntryFact, FollowerView, HardStateFact, LogFacts, Promise, SnapshotFact, View,
};
use crate::interface::replica::{
    BackgroundWork, Boot, Effects, InitialState, InjectedBug, Input, InputOf, MessageFacts, MessageKind,
    Replica, SparseFile, StorageFormat, Work, WriteFacts,
};
use seaworthy_core::Application;
use seaworthy_core::background_work::FinishedWork;
use seaworthy_core::durable_state::DurableState;
use seaworthy_core::effect::{HardState, Record};
use seaworthy_core::injected_bug::{Bugs, InjectedBugs, NoBugs};
use seaworthy_core::journal::{
    DiskOperation, File, Identity, Journal, JournalConfig, RecoveryError, leftovers, write_snapshot_file,
};
use seaworthy_core::kv::Store;
use seaworthy_core::log::Log;
use seaworthy_core::mark::{self, WithMarks};
use seaworthy_core::membership::Membership;
use seaworthy_core::message::{AppendOutcome, Body, Entry, Message, Payload};
use seaworthy_core::raft::{self, Raft, founding_disk};
use seaworthy_core::snapshot::{EncodedState, Snapshot, StatePart};
use seaworthy_core::types::{EntryId, Instant, LogIndex, NodeId, WriteSeq};
use std::fmt;
use std::ops::Deref;
use std::sync::Arc;
use xxhash_rust::xxh3::xxh3_64;

/// The name of the built-in system, which the command line runs by default.
pub const SYSTEM: &str = "seaworthy-core";

/// A fault point: a bit flips in a received part of a snapshot, so that the snapshot fails to load.
const CHUNK_IS_DAMAGED: &str = "snapshot_chunk_is_damaged";
/// A fault point: a leader cannot read a part of its snapshot, and does not send it.
const CHUNK_IS_UNREADABLE: &str = "snapshot_chunk_is_unreadable";

/// A [`Raft`] node as a replica. `F` selects whether bugs can be injected into it.
pub struct RaftReplica<A: Application = Store, F: Bugs = NoBugs> {
    raft: Raft<A, WithMarks<F>>,
    bugs: F,
    /// A buffer that is reused between steps.
    effects: raft::Effects<A>,
    /// The results of background tasks that the world hasn't reported as finished yet, by id. A task depends only on the
    /// state in which it began, so we compute its result immediately.
    finished_work: SortedMap<u64, FinishedWork<A>>,
    /// How many background tasks this node has begun. It is also the id of the latest one.
    work_count: u64,
}

/// Converts the bugs to inject into the type parameter of a replica and its journal.
pub trait FromInjected: Bugs + fmt::Debug + 'static {
    /// Selects the bugs in `injected` that this type can represent.
    fn from_injected(injected: InjectedBugs) -> Self;
}

impl FromInjected for NoBugs {
    fn from_injected(_: InjectedBugs) -> Self {
        Self
    }
}

impl FromInjected for InjectedBugs {
    fn from_injected(injected: InjectedBugs) -> Self {
        injected
    }
}

/// Lets a step-by-step test inspect the node.
impl<A: Application, F: Bugs> Deref for RaftReplica<A, F> {
    type Target = Raft<A, WithMarks<F>>;

    fn deref(&self) -> &Self::Target {
        &self.raft
    }
}

impl<A: Application, F: FromInjected> RaftReplica<A, F> {
    /// Does the work that a step has begun. The world decides when it counts as finished.
    #[cold]
    fn do_background_work(&mut self, effects: &mut Effects<Self>) {
        for work in self.effects.background_work.drain(..) {
            let always_continue = || true;
            let Some(mut finished) = work.run(always_continue) else { continue };
            self.work_count += 1;
            let id = self.work_count;
            let bytes = finished.bytes();
            let mut disk_operations = Vec::new();
            if let Some((file, state)) = finished.snapshot_file() {
                disk_operations.extend(write_snapshot_file(file, state, self.bugs));
                let state = Arc::new(state.clone());
                finished.stored(state);
            }
            effects.background_work.push(BackgroundWork { id, bytes, disk_operations });
            self.finished_work.insert(id, finished);
        }
    }
}

impl<A: Application, F: FromInjected> Replica for RaftReplica<A, F> {
    const SYSTEM: &'static str = SYSTEM;
    const CAPABILITIES: Capabilities = Capabilities::FULL_RAFT;
    const MARKS: &'static [&'static str] = mark::NAMES;
    const FAULT_POINTS: &'static [&'static str] = &[CHUNK_IS_DAMAGED, CHUNK_IS_UNREADABLE];

    type Application = A;
    type Message = Message;
    type Write = Record;
    type DurableState = DurableState;

    fn declared_bugs() -> Vec<InjectedBug> {
        if F::INJECTED { CATALOGUE.concat() } else { Vec::new() }
    }

    fn design() -> Design {
        Design::new()
            .learners_campaign()
            .names_current_leader()
            .answers_every_request()
            .recovers_answer_rate()
    }

    fn founding_disk(initial: &InitialState) -> DurableState {
        let founding = founding_disk::<A>(initial.membership.clone(), initial.limits);
        let entry = |(position, term): (usize, _)| Entry {
            id: EntryId { term, index: LogIndex(position as u64 + 1) },
            payload: Payload::Noop,
        };
        DurableState {
            hard_state: HardState { term: initial.hard_state.term, vote: initial.hard_state.vote },
            log: Log::new(initial.log.iter().copied().enumerate().map(entry).collect()),
            ..founding
        }
    }

    fn persist(durable: &mut DurableState, write: Record) {
        durable.persist(write);
    }

    fn format(
        identity: Identity,
        journal_config: JournalConfig,
        bugs: InjectedBugs,
        durable: &DurableState,
    ) -> Option<Box<dyn StorageFormat<Self>>> {
        let bugs = F::from_injected(bugs);
        let journal = Journal::format(identity, journal_config, bugs, durable);
        Some(Box::new(JournalFormat { identity, journal_config, bugs, journal }))
    }

    fn boot(boot: &Boot<'_>, now: Instant, durable: &DurableState, _: &mut Effects<Self>) -> Self {
        let bugs = F::from_injected(boot.bugs);
        let raft = Raft::with_bugs(boot.config.clone(), durable, now, WithMarks(bugs));
        Self {
            raft: raft.unwrap_or_else(|error| panic!("{} cannot start: {error}", boot.config.id)),
            bugs,
            effects: raft::Effects::default(),
            finished_work: SortedMap::new(),
            work_count: 0,
        }
    }

    fn step(&mut self, now: Instant, input: InputOf<Self>, effects: &mut Effects<Self>) {
        // The two kinds of input differ only in how they name finished work.
        let input = match input {
            Input::Timeout => Input::Timeout,
            Input::Message(mut message) => {
                if let Some(chunk) = chunk_of(&mut message)
                    && effects.fault_point(CHUNK_IS_DAMAGED)
                {
                    flip_a_bit(chunk);
                }
                Input::Message(message)
            }
            Input::Request { token, request, mode } => Input::Request { token, request, mode },
            Input::Instruct { token, instruction } => Input::Instruct { token, instruction },
            Input::Persisted { seq } => Input::Persisted { seq },
            Input::WorkFinished(id) => {
                let finished = self.finished_work.remove(&id).expect("work is done once");
                Input::WorkFinished(finished)
            }
            Input::Campaign => Input::Campaign,
        };
        let out = &mut self.effects;
        self.raft.step(now, input, out);
        for name in self.raft.take_marks() {
            // We count the mark but leave it out of the trace, which has its own notation for the steps of a Raft.
            effects.marks.count(name);
        }
        move_all(&mut out.writes, &mut effects.writes, |write| (write.seq, write.record));
        out.sends.retain_mut(|send| {
            let is_lost = chunk_of(&mut send.message).is_some() && effects.fault_point(CHUNK_IS_UNREADABLE);
            !is_lost
        });
        move_all(&mut out.sends, &mut effects.sends, |send| (send.after, send.message.to, send.message));
        move_all(&mut out.replies, &mut effects.replies, |reply| (reply.token, reply.result));
        move_all(&mut out.applied, &mut effects.applied, |entry| entry);
        if !out.background_work.is_empty() {
            self.do_background_work(effects);
        }
    }

    fn deadline(&self) -> Instant {
        self.raft.deadline()
    }

    fn application(&self) -> Option<&A> {
        Some(self.raft.machine().application())
    }

    fn view(&self, view: &mut View) {
        let ours = self.raft.view();
        view.node = ours.id;
        view.role = ours.role;
        view.term = ours.term;
        view.vote = ours.vote;
        view.leader = ours.leader;
        view.commit = ours.commit;
        view.applied = self.raft.applied();
        view.last = ours.last;
        view.snapshot = ours.snapshot;
        view.state_hash = self.raft.machine().hash();
        view.followers.clear();
        view.followers.extend(ours.followers.iter().map(|follower| FollowerView {
            node: follower.node,
            matched: follower.matched,
            next: follower.next,
            given_up: follower.has_lost_state(),
        }));
        let membership = self.raft.node().shared_membership();
        if !Arc::ptr_eq(&view.membership, membership) {
            view.membership = Arc::clone(membership);
        }
        view.membership_index = ours.membership_index;
        view.usage = ours.usage.into();
    }

    fn lease_until(&self) -> Instant {
        self.raft.node().lease_until()
    }

    fn message_work(message: &Message) -> Work {
        let bytes = match &message.body {
            Body::AppendEntries { entries, .. } => entries.iter().map(Entry::size).sum(),
            Body::InstallSnapshot(chunk) => chunk.bytes.len(),
            _ => 0,
        };
        Work { bytes: bytes as u64, ..Work::default() }
    }

    fn write_work(write: &Record) -> Work {
        let Record::Append(entries) = write else { return Work::default() };
        Work { bytes: entries.iter().map(Entry::size).sum::<usize>() as u64, ..Work::default() }
    }

    fn state_size(durable: &DurableState) -> u64 {
        durable.snapshot.as_ref().map_or(0, |snapshot| snapshot.data.size())
    }

    fn describe_message(from: NodeId, to: NodeId, message: &Message) -> MessageFacts {
        let plain = |kind| MessageFacts {
            from,
            to,
            term: message.term,
            kind,
            promise: Promise::Nothing,
            about: EntryId::ZERO,
            entries: 0,
            granted: false,
        };
        match &message.body {
            Body::PreVote { last } => MessageFacts { about: *last, ..plain(MessageKind::PreVote) },
            Body::PreVoteReply { granted } => {
                MessageFacts { granted: *granted, ..plain(MessageKind::PreVoteReply) }
            }
            Body::RequestVote { last, .. } => {
                let promise = Promise::Campaign { last: *last };
                MessageFacts { promise, about: *last, ..plain(MessageKind::RequestVote) }
            }
            Body::VoteReply { granted } => {
                let promise = if *granted { Promise::Vote } else { Promise::Nothing };
                MessageFacts { promise, granted: *granted, ..plain(MessageKind::VoteReply) }
            }
            Body::AppendEntries { prev, entries, .. } => {
                let entries = u32::try_from(entries.len()).unwrap_or(u32::MAX);
                MessageFacts {
                    promise: Promise::Lead,
                    about: *prev,
                    entries,
                    ..plain(MessageKind::AppendEntries)
                }
            }
            Body::AppendReply { outcome: AppendOutcome::Accepted { matched }, .. } => {
                let about = EntryId { index: *matched, ..EntryId::ZERO };
                let promise = Promise::Acknowledge { matched: *matched };
                MessageFacts { promise, about, granted: true, ..plain(MessageKind::AppendReply) }
            }
            Body::AppendReply { outcome: AppendOutcome::Rejected { hint, .. }, .. } => {
                MessageFacts { about: *hint, ..plain(MessageKind::AppendReply) }
            }
            Body::InstallSnapshot(chunk) => {
                let about = chunk.snapshot.last;
                MessageFacts { promise: Promise::Lead, about, ..plain(MessageKind::InstallSnapshot) }
            }
            Body::SnapshotReply { snapshot, .. } => {
                MessageFacts { about: snapshot.last, granted: true, ..plain(MessageKind::SnapshotReply) }
            }
            Body::TimeoutNow => MessageFacts { promise: Promise::Lead, ..plain(MessageKind::TimeoutNow) },
            Body::ReadIndex { .. } => plain(MessageKind::ReadIndex),
            Body::ReadIndexReply { index, .. } => {
                let about = EntryId { index: *index, ..EntryId::ZERO };
                MessageFacts { about, granted: true, ..plain(MessageKind::ReadIndexReply) }
            }
            Body::Stale => plain(MessageKind::Stale),
            Body::Blank { .. } => plain(MessageKind::Blank),
        }
    }

    fn describe_write<'a>(write: &'a Record, log: &mut LogFacts) -> WriteFacts<'a> {
        match write {
            Record::HardState(hard_state) => WriteFacts::HardState(hard_state_fact(*hard_state)),
            Record::Append(appended) => {
                describe_entries(appended, log);
                WriteFacts::Append
            }
            Record::Snapshot { snapshot, compacted } => {
                WriteFacts::Snapshot { snapshot: snapshot_fact(snapshot), compacted: *compacted }
            }
        }
    }

    fn describe_durable<'a>(
        durable: &'a DurableState,
        log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        log.base = durable.log.base();
        describe_entries(durable.log.entries(), log);
        (hard_state_fact(durable.hard_state), durable.snapshot.as_ref().map(snapshot_fact))
    }
}

/// The bytes of a snapshot that a message carries, if any.
fn chunk_of(message: &mut Message) -> Option<&mut StatePart> {
    let Body::InstallSnapshot(chunk) = &mut message.body else { return None };
    (!chunk.bytes.is_empty()).then_some(&mut chunk.bytes)
}

fn flip_a_bit(chunk: &mut StatePart) {
    let mut bytes = chunk.read().expect("a simulated snapshot is in memory");
    bytes[chunk.len() / 2] ^= 1;
    *chunk = EncodedState::from(bytes).part(0, chunk.len());
}

/// Moves all elements of `from` to the end of `to`. Checks first whether there are any, because in most steps there are
/// none.
fn move_all<T, U>(from: &mut Vec<T>, to: &mut Vec<U>, each: impl FnMut(T) -> U) {
    if !from.is_empty() {
        to.extend(from.drain(..).map(each));
    }
}

/// A journal, with the parameters of its recovery.
#[derive(Debug)]
struct JournalFormat<F: Bugs> {
    identity: Identity,
    journal_config: JournalConfig,
    bugs: F,
    journal: Journal<F>,
}

impl<A: Application, F: FromInjected> StorageFormat<RaftReplica<A, F>> for JournalFormat<F> {
    fn append(&mut self, write: Record) {
        self.journal.append(write);
    }

    fn sync(&mut self) {
        self.journal.sync();
    }

    fn next_operation(&mut self) -> Option<DiskOperation> {
        self.journal.next_operation()
    }

    fn durable(&self) -> WriteSeq {
        self.journal.durable()
    }

    fn recover(&mut self, files: &[SparseFile<'_>]) -> Result<DurableState, RecoveryError> {
        let files = files.iter().map(|file| (file.name.as_str(), file));
        let recovery = Journal::recover(self.identity, self.journal_config, self.bugs, files)?;
        self.journal = recovery.journal;
        Ok(recovery.durable)
    }

    fn unneeded_files(&self, files: &[SparseFile<'_>]) -> Vec<File> {
        // Files that recovery refuses are judged at the next start.
        leftovers(self.identity, files.iter().map(|file| (file.name.as_str(), file.start)))
            .unwrap_or_default()
    }
}

fn describe_entries(entries: &[Entry], log: &mut LogFacts) {
    for entry in entries {
        let payload = match &entry.payload {
            Payload::Noop => 0,
            Payload::Data(data) => xxh3_64(data),
            Payload::Membership(membership) => {
                log.memberships.push((entry.id, Membership::clone(membership)));
                membership_hash(membership)
            }
        };
        log.entries.push(EntryFact { id: entry.id, payload, bytes: entry.size() as u64 });
    }
}

/// Hashes a configuration. The hash covers its nodes, and whether each is a voter or a learner.
fn membership_hash(membership: &Membership) -> u64 {
    let mut bytes = Vec::with_capacity(128);
    bytes.push(u8::from(membership.auto_leave));
    let Membership { voters, learners, learners_next, .. } = membership;
    for nodes in [voters.incoming.voters(), voters.outgoing.voters(), learners, learners_next] {
        bytes.extend_from_slice(&nodes.len().to_le_bytes());
        nodes.iter().for_each(|node| bytes.extend_from_slice(&node.get().to_le_bytes()));
    }
    xxh3_64(&bytes)
}

fn snapshot_fact(snapshot: &Snapshot) -> SnapshotFact<'_> {
    SnapshotFact { last: snapshot.last, membership: &snapshot.membership, data: snapshot.data.checksum() }
}

fn hard_state_fact(hard_state: HardState) -> HardStateFact {
    HardStateFact { term: hard_state.term, vote: hard_state.vote }
}
