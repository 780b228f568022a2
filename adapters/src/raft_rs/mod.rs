//! raft-rs as a [`Replica`]: passes each input to the library, and converts each [`Ready`] that it returns to effects.

use crate::convert;
use crate::disk_content::{Disk, Snapshot, Write};
use crate::kv_service::{Consensus, KvService, Reply};
use crate::message_facts::describe_message;
use crate::ticks::Ticks;
use raft::eraftpb::{self, Entry, Message, MessageType};
use raft::{
    Config, GetEntriesContext, RaftState, RawNode, ReadOnlyOption, Ready, SnapshotStatus, StateRole, Storage,
    StorageError,
};
use seaworthy_core::config::Config as Settings;
use seaworthy_core::kv::state_machine::Outcome;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::{Instruction, Refusal};
use seaworthy_core::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Term, Token, WriteSeq};
use seaworthy_core::{config::Usage, role::Role};
use seaworthy_sim::observation::{FollowerView, HardStateFact, LogFacts, SnapshotFact, View};
use seaworthy_sim::replica::{Boot, Effects, InitialState, Input, MessageFacts, Replica, WriteFacts};
use slog::{Discard, Logger, o};
use std::collections::{BTreeMap, VecDeque};
use std::marker::PhantomData;

/// How the adapter uses the library: correctly in [`CorrectUse`], and with one mistake in each other implementation.
/// The tests check that the simulator finds these mistakes.
pub trait LibraryUse: 'static {
    /// Followers send acknowledgements and votes before these are durable.
    const SENDS_EARLY: bool = false;
    /// The library gets messages and ticks while a received snapshot is being written to the disk.
    const STEPS_WHILE_INSTALLING: bool = false;
    /// Learners start an election if they are told to.
    const LETS_LEARNERS_CAMPAIGN: bool = false;
    /// Checkers see the library's next index of each follower without a correction.
    const SHOWS_RAW_NEXT_INDEX: bool = false;
    /// How the library confirms reads.
    const READS: ReadOnlyOption = ReadOnlyOption::Safe;
}

/// Follows the documentation of the library, and its source where the documentation is silent.
#[derive(Debug)]
pub enum CorrectUse {}

impl LibraryUse for CorrectUse {}

/// raft-rs behind [`Replica`].
///
/// - `raw.application()` contains everything that the server has written, durable or not. The simulated disk follows it.
/// - A [`Ready`] is reported as persisted when all writes up to and including its own are durable.
pub struct RaftRs<M: LibraryUse = CorrectUse> {
    raw: RawNode<Disk>,
    service: KvService,
    ticks: Ticks,
    settings: Settings,
    /// The members of the cluster, which never change; empty on a blank disk.
    membership: Membership,
    written: WriteSeq,
    durable: WriteSeq,
    /// The write with the last snapshot that was received from a leader.
    installed: WriteSeq,
    /// The number of each [`Ready`] that is not persisted yet, and the write that it waits for.
    persisting: VecDeque<(WriteSeq, u64)>,
    /// The followers to which a snapshot was sent, and when. Removed after a timeout.
    snapshots: BTreeMap<u64, Instant>,
    /// Term and leader after the last step.
    leader: (u64, u64),
    /// Empty between steps.
    replies: Vec<Reply>,
    library_use: PhantomData<M>,
}

impl<M: LibraryUse> Replica for RaftRs<M> {
    const SYSTEM: &'static str = "raft-rs 0.7";

    type Message = Message;
    type Write = Write;
    type DurableState = Disk;

    fn durable(initial: Option<&InitialState>) -> Disk {
        initial.map_or_else(Disk::default, Disk::founding)
    }

    fn persist(durable: &mut Disk, write: Write) {
        durable.write(write);
    }

    fn boot(boot: &Boot<'_>, now: Instant, disk: &Disk) -> Self {
        let settings = boot.config.clone();
        let snapshot = disk.snapshot();
        let membership = snapshot.map(|snapshot| snapshot.membership.clone()).unwrap_or_default();
        let service = KvService::new(&settings, snapshot);
        let ticks = Ticks::new(&settings, now);
        let config = config::<M>(&settings, &ticks, service.applied());
        let raw = RawNode::new(&config, disk.clone(), &Logger::root(Discard, o!()));
        let mut replica = Self {
            raw: raw.expect("the settings are valid and the disk can be read"),
            service,
            ticks,
            settings,
            membership,
            written: WriteSeq::ZERO,
            durable: WriteSeq::ZERO,
            installed: WriteSeq::ZERO,
            persisting: VecDeque::new(),
            snapshots: BTreeMap::new(),
            leader: (0, 0),
            replies: Vec::new(),
            library_use: PhantomData,
        };
        replica.raw.raft.set_randomized_election_timeout(replica.ticks.timeout(true));
        replica
    }

    fn step(&mut self, now: Instant, input: Input<Message>, effects: &mut Effects<Self>) {
        if let Input::Persisted { seq } = input {
            self.on_persisted(seq);
        }
        if self.is_installing() {
            return ignore(&input, effects);
        }
        let timed_out = matches!(input, Input::Timeout);
        self.ticks.catch_up(now, || self.raw.tick());
        match input {
            Input::Timeout | Input::Persisted { .. } => {}
            // The library rejects messages of unknown nodes and outdated ones. They count as lost.
            Input::Message(message) => drop(self.raw.step(message)),
            Input::Request { token, request, mode } => {
                let answer = self.service.on_request(&mut self.raw, now, token, &request, mode);
                self.replies.extend(answer.map(|answer| (token, answer)));
            }
            Input::Instruct { token, instruction } => self.on_instruction(token, &instruction, effects),
            // The library checks whether a node is a voter after an election timeout and for MsgTimeoutNow, but not in
            // `campaign`.
            Input::Campaign if self.raw.raft.promotable() || M::LETS_LEARNERS_CAMPAIGN => {
                drop(self.raw.campaign());
            }
            Input::Campaign | Input::WorkFinished { .. } => {}
        }
        self.report_snapshots(now);
        self.drain(now, effects);
        let raft = &self.raw.raft;
        let leader = (raft.term, raft.leader_id);
        let leader_changed = leader != std::mem::replace(&mut self.leader, leader);
        if leader_changed {
            self.service.fail_waiting_clients(convert::node(leader.1), &mut self.replies);
        }
        self.service.answer_reads(now, &mut self.replies);
        if self.settings.snapshot_interval.is_some_and(|interval| interval.get() <= self.since_snapshot()) {
            self.take_snapshot(effects);
        }
        effects.replies.append(&mut self.replies);
        self.raw.raft.set_randomized_election_timeout(self.ticks.timeout(timed_out || leader_changed));
    }

    fn deadline(&self) -> Instant {
        let raft = &self.raw.raft;
        if self.is_installing() {
            Instant::NEVER
        } else if raft.state == StateRole::Leader {
            let to_heartbeat = raft.heartbeat_timeout() - raft.heartbeat_elapsed();
            self.ticks.after(to_heartbeat.min(raft.election_timeout() - raft.election_elapsed))
        } else if raft.promotable() {
            self.ticks.after(self.ticks.to_election(raft.election_elapsed))
        } else {
            Instant::NEVER
        }
    }

    fn view(&self, view: &mut View) {
        let raft = &self.raw.raft;
        let log = &raft.raft_log;
        view.role = match raft.state {
            StateRole::Follower => Role::Follower,
            StateRole::PreCandidate => Role::PreCandidate,
            StateRole::Candidate => Role::Candidate,
            StateRole::Leader => Role::Leader,
        };
        view.term = Term(raft.term);
        view.vote = convert::node(raft.vote);
        view.leader = convert::node(raft.leader_id);
        view.commit = LogIndex(log.committed);
        view.applied = self.service.applied();
        view.last = EntryId::new(log.last_term(), log.last_index());
        view.snapshot = self.raw.application().snapshot().map(|snapshot| snapshot.last);
        view.state_hash = self.service.hash();
        view.followers.clear();
        let mut inflight_messages = 0;
        if raft.state == StateRole::Leader {
            for (number, progress) in raft.prs().iter().filter(|(number, _)| **number != raft.id) {
                inflight_messages = inflight_messages.max(progress.ins.count());
                // After a delayed rejection, the library's next index can be at or below its match index (raft-rs#555).
                let least = if M::SHOWS_RAW_NEXT_INDEX { 0 } else { progress.matched + 1 };
                view.followers.push(FollowerView {
                    node: NodeId::new(*number),
                    matched: LogIndex(progress.matched),
                    next: LogIndex(progress.next_idx.max(least)),
                    given_up: false,
                });
            }
            // The library keeps them in a hash map, whose order is random.
            view.followers.sort_by_key(|follower| follower.node);
        }
        view.show_membership(&self.membership);
        view.usage = Usage {
            log_entries: self.raw.application().len(),
            inflight_messages,
            pending_reads: self.service.pending_reads(),
            // The library counts them in another way.
            uncommitted_bytes: 0,
        };
    }

    fn describe_message(message: &Message) -> MessageFacts {
        describe_message(message)
    }

    fn describe_write<'a>(write: &'a Write, log: &mut LogFacts) -> WriteFacts<'a> {
        write.describe(log)
    }

    fn describe_durable<'a>(
        durable: &'a Disk,
        log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>) {
        durable.describe(log)
    }
}

fn config<M: LibraryUse>(settings: &Settings, ticks: &Ticks, applied: LogIndex) -> Config {
    let bytes = |limit: usize| u64::try_from(limit).unwrap_or(u64::MAX);
    let max_size_per_msg = bytes(settings.max_batch_bytes);
    Config {
        id: settings.id.get(),
        election_tick: ticks.election_min,
        heartbeat_tick: ticks.heartbeat,
        min_election_tick: ticks.election_min,
        max_election_tick: ticks.election_max,
        applied: applied.0,
        max_size_per_msg,
        max_inflight_msgs: settings.max_inflight_messages,
        // The library requires at least the size of the largest message.
        max_uncommitted_size: bytes(settings.max_uncommitted_bytes).max(max_size_per_msg),
        check_quorum: settings.check_quorum,
        pre_vote: settings.pre_vote,
        read_only_option: M::READS,
        ..Config::default()
    }
}
/// The library reads everything that the server has written, durable or not, as `advance_append_async` requires.
impl Storage for Disk {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let conf_state = self.snapshot().map(|snapshot| convert::conf_state(&snapshot.membership));
        Ok(RaftState {
            hard_state: convert::to_hard_state(self.hard_state()),
            conf_state: conf_state.unwrap_or_default(),
        })
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.base().index.0 {
            return Err(StorageError::Compacted.into());
        }
        let mut entries = self.entries(LogIndex(low), LogIndex(high)).iter().map(convert::to_entry).collect();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        let missing =
            if index < self.base().index.0 { StorageError::Compacted } else { StorageError::Unavailable };
        Ok(self.term(LogIndex(index)).ok_or(missing)?.0)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.base().index.0 + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.last().index.0)
    }

    fn snapshot(&self, request_index: u64, _: u64) -> raft::Result<eraftpb::Snapshot> {
        let snapshot = self.snapshot().filter(|snapshot| request_index.max(1) <= snapshot.last.index.0);
        Ok(convert::to_snapshot(snapshot.ok_or(StorageError::SnapshotTemporarilyUnavailable)?))
    }
}

impl Consensus for RawNode<Disk> {
    fn leads(&self) -> bool {
        self.raft.state == StateRole::Leader
    }

    fn leader(&self) -> Option<NodeId> {
        convert::node(self.raft.leader_id)
    }

    fn has_committed_in_own_term(&self) -> bool {
        self.raft.commit_to_current_term()
    }

    fn propose(&mut self, data: Bytes) -> Option<EntryId> {
        self.propose(Vec::new(), data.to_vec()).ok()?;
        Some(EntryId::new(self.raft.term, self.raft.raft_log.last_index()))
    }

    fn read_index(&mut self, context: Vec<u8>) {
        self.read_index(context);
    }
}

/// Drops an input, as if the node were unreachable for a moment. Refuses requests, so that their clients do not wait.
pub(crate) fn ignore<R: Replica>(input: &Input<R::Message>, effects: &mut Effects<R>) {
    if let Input::Request { token, .. } | Input::Instruct { token, .. } = input {
        effects.replies.push((*token, Err(Refusal::Overloaded)));
    }
}

impl<M: LibraryUse> RaftRs<M> {
    /// Whether a snapshot from a leader is being written to the disk. Meanwhile the library does not count the snapshot
    /// as applied, although the log before it is gone. Before an election the library looks for unapplied entries, and
    /// would panic because they are missing.
    fn is_installing(&self) -> bool {
        self.durable < self.installed && !M::STEPS_WHILE_INSTALLING
    }

    fn on_instruction(&mut self, token: Token, instruction: &Instruction, effects: &mut Effects<Self>) {
        let leader = convert::node(self.raw.raft.leader_id);
        let result = match instruction {
            Instruction::TransferLeadership(to) if self.raw.raft.state == StateRole::Leader => {
                self.raw.transfer_leader(to.get());
                Ok(Outcome::Done)
            }
            Instruction::TransferLeadership(_) => Err(Refusal::NotLeader { leader }),
            Instruction::TakeSnapshot => {
                self.take_snapshot(effects);
                Ok(Outcome::Done)
            }
            // Not supported, see `supported_scenarios`.
            Instruction::ChangeMembership(_) | Instruction::StepDown => Err(Refusal::Busy),
        };
        self.replies.push((token, result));
    }

    fn on_persisted(&mut self, seq: WriteSeq) {
        self.durable = seq;
        while let Some((_, number)) = self.persisting.pop_front_if(|(after, _)| *after <= seq) {
            self.raw.on_persist_ready(number);
        }
        self.report_applied();
    }

    /// Tells the library which entries are applied. It accepts only durable ones, and a received snapshot is applied
    /// before it is durable.
    fn report_applied(&mut self) {
        let persisted = self.raw.raft.raft_log.persisted;
        self.raw.advance_apply_to(self.service.applied().0.min(persisted));
    }

    /// Reports snapshots as failed after a timeout, since they may be lost. Without a report the library never sends
    /// them again.
    fn report_snapshots(&mut self, now: Instant) {
        let timeout = self.settings.election_timeout_max;
        let overdue = self.snapshots.extract_if(.., |_, sent| *sent + timeout <= now);
        for (to, _) in overdue {
            self.raw.report_snapshot(to, SnapshotStatus::Failure);
        }
    }

    /// Converts all pending output of the library to effects.
    fn drain(&mut self, now: Instant, effects: &mut Effects<Self>) {
        while self.raw.has_ready() {
            let ready = self.raw.ready();
            self.apply_ready(now, ready, effects);
        }
    }

    /// Writes term and vote first, then the snapshot, then the entries: after a crash, any prefix of these writes may
    /// be durable, and no entry may have a higher term than the disk. Messages of a follower wait for all of them,
    /// those of a leader for none (thesis §10.2.1).
    fn apply_ready(&mut self, now: Instant, mut ready: Ready, effects: &mut Effects<Self>) {
        for message in ready.take_messages() {
            self.send(now, WriteSeq::ZERO, message, effects);
        }
        if let Some(hard_state) = ready.hs().filter(|_| ready.must_sync()) {
            self.write(Write::HardState(convert::hard_state(hard_state)), effects);
        }
        if !ready.snapshot().is_empty() {
            let snapshot = convert::snapshot(ready.snapshot());
            self.service.restore(&snapshot);
            let compacted = snapshot.last.index;
            self.write(Write::Snapshot { snapshot, compacted }, effects);
            self.installed = self.written;
        }
        if !ready.entries().is_empty() {
            let entries = ready.entries().iter().map(convert::entry).collect();
            self.write(Write::Append(entries), effects);
        }
        let promises = if M::SENDS_EARLY { WriteSeq::ZERO } else { self.written };
        for message in ready.take_persisted_messages() {
            self.send(now, promises, message, effects);
        }
        for entry in ready.take_committed_entries() {
            effects.applied.push(self.service.apply(&convert::entry(&entry), &mut self.replies));
        }
        for read in ready.take_read_states() {
            self.service.confirm(&read.request_ctx, LogIndex(read.index));
        }
        let number = ready.number();
        self.raw.advance_append_async(ready);
        if self.durable < self.written {
            self.persisting.push_back((self.written, number));
        } else {
            self.raw.on_persist_ready(number);
        }
        self.report_applied();
    }

    fn write(&mut self, write: Write, effects: &mut Effects<Self>) {
        self.written = self.written.next();
        self.raw.mut_store().write(write.clone());
        effects.writes.push((self.written, write));
    }

    fn send(&mut self, now: Instant, after: WriteSeq, message: Message, effects: &mut Effects<Self>) {
        if message.get_msg_type() == MessageType::MsgSnapshot {
            self.snapshots.insert(message.to, now);
        }
        effects.sends.push((after, message));
    }

    /// The number of entries applied since the last snapshot.
    fn since_snapshot(&self) -> u64 {
        let snapshot = self.raw.application().snapshot();
        snapshot.map_or(0, |snapshot| self.service.applied().0 - snapshot.last.index.0)
    }

    /// Writes a snapshot of the applied state, and compacts the log. Keeps some entries for followers that lag a
    /// little.
    fn take_snapshot(&mut self, effects: &mut Effects<Self>) {
        let index = self.service.applied();
        if self.since_snapshot() == 0 {
            return;
        }
        let store = self.raw.application();
        let term = store.term(index).expect("entries applied since the last snapshot are in the log");
        let last = EntryId { term, index };
        let trailing = index.0.saturating_sub(self.settings.trailing_entries);
        let compacted = LogIndex(trailing).max(store.base().index);
        let snapshot = Snapshot { last, membership: self.membership.clone(), data: self.service.encode() };
        self.write(Write::Snapshot { snapshot, compacted }, effects);
    }
}
