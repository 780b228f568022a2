//! Snapshots (Raft §7): replacing the beginning of the own log by one, sending one to a follower that needs compacted
//! entries, and installing the one that a leader sends.

use super::Node;
use super::configurations::Configurations;
use super::progress::{Progress, ProgressState, TransferReply};
use super::role_state::State;
use crate::effect::{Effects, Event};
use crate::injected_bug::Bugs;
use crate::input::SnapshotCheck;
use crate::log::Log;
use crate::mark::Mark;
use crate::membership::Membership;
use crate::message::{Body, Entry, SnapshotChunk, SnapshotId, SnapshotRefusal};
use crate::snapshot::{EncodedState, ReceivedSnapshot, Snapshot, StatePart};
use crate::types::{EntryId, Instant, LogIndex, NodeId, Round, Term, WriteSeq};
use alloc::boxed::Box;
use alloc::vec::Vec;
use core::mem;
use core::num::NonZeroU64;

/// Snapshots that end later are ignored: no cluster has so many entries, and the log behind one would soon run out of
/// indexes.
const INDEX_MAX: LogIndex = LogIndex(u64::MAX / 2);

/// Replaced data is dropped at once if it has fewer entries and bytes than these, which takes less than 100 µs.
const SMALL_LOG: usize = 1_000;
const SMALL_SNAPSHOT: u64 = 1 << 20;

/// A leader always keeps a backlog of up to this many entries for a follower that is receiving a snapshot. They fit into
/// the default window of messages, so another snapshot would save nothing.
const SHORT_BACKLOG: u64 = 4_096;

/// A longer backlog is dropped once it costs this many times as much to send as the newest snapshot.
const BACKLOG_COST_MAX: u64 = 2;

/// A snapshot of the own state that is not durable yet. Until it is, the log stays as it is.
#[derive(Clone, Debug)]
pub(super) struct PendingSnapshot {
    seq: WriteSeq,
    pub(super) snapshot: Snapshot,
    compacted: LogIndex,
}

/// A snapshot that a leader is sending: its bytes so far, from the first on. Nothing depends on it yet, so a crash may
/// lose it. If the leader changes, the next one continues, because all nodes encode the same state as the same bytes.
#[derive(Clone, Debug)]
pub(super) struct IncomingSnapshot {
    pub(super) id: SnapshotId,
    pub(super) membership: Membership,
    pub(super) chunks: Vec<StatePart>,
    /// The total size of the chunks.
    pub(super) received: u64,
    /// Whether all of them have been given to the layer above, which is checking them.
    pub(super) is_complete: bool,
    /// The sender of the latest chunk, its term and its contact round, for the answer. It gets none if another node or
    /// another term leads by then: that round would confirm its reads wrongly.
    sender: (NodeId, Term, Round),
}

impl<B: Bugs> Node<B> {
    /// The layer above has encoded its state as of `index`. Writes it as a snapshot, unless another write is under way
    /// or the last snapshot is as new.
    pub(super) fn on_snapshot_taken(
        &mut self,
        now: Instant,
        index: LogIndex,
        data: EncodedState,
        effects: &mut Effects,
    ) {
        let covered = self.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last.index);
        if self.pending_snapshot.is_some() || index <= covered || self.commit < index {
            return;
        }
        let term = self.log.term(index).expect("committed entries behind the last snapshot are in the log");
        let membership = self.configurations.at(index).clone();
        let snapshot = Snapshot { last: EntryId { term, index }, membership, data };
        let compacted = self.compaction_end(now, &snapshot);
        let seq = self.queue.write_snapshot(snapshot.clone(), compacted, effects);
        self.pending_snapshot = Some(PendingSnapshot { seq, snapshot, compacted });
    }

    /// The last entry that a new snapshot removes from the log. A few that it covers stay for followers that lag a little.
    /// Within a limit, so do those behind a snapshot that a follower is receiving: otherwise it would need another one by
    /// then, and under load it might never catch up.
    fn compaction_end(&mut self, now: Instant, snapshot: &Snapshot) -> LogIndex {
        let config = &self.config;
        let index = snapshot.last.index;
        let bytes = config.snapshot_bytes.map_or(config.snapshot_bytes_min, NonZeroU64::get);
        let end = self.log.trailing_base(index, config.trailing_entries, bytes);
        let State::Leader(leadership) = &self.state else { return end };
        let received = |follower: &Progress| follower.receives_up_to(now, config.election_timeout_max);
        let members =
            leadership.followers.iter().filter(|follower| self.membership().contains(follower.node));
        let replays = |received: &LogIndex| !self.is_snapshot_cheaper(snapshot, *received);
        match members.filter_map(received).filter(replays).min() {
            Some(received) if received < end => {
                self.marks.note::<B>(Mark::CompactionHeldBack);
                let limit = self.log.trailing_base(index, u64::MAX, config.max_transfer_log_bytes);
                end.min(received.max(limit))
            }
            _ => end,
        }
    }

    /// Whether a follower that has everything up to `received` catches up much sooner with `snapshot` than with the entries
    /// in between, for example because its disk has hung for a minute.
    ///
    /// The snapshot must need both fewer bytes and fewer messages. Then this cannot trap a follower in one transfer after
    /// another: if such a backlog builds up during a transfer, the link is too slow to replay the entries as well.
    fn is_snapshot_cheaper(&self, snapshot: &Snapshot, received: LogIndex) -> bool {
        let index = snapshot.last.index;
        let size = snapshot.data.size();
        let entries = index.0.saturating_sub(received.0);
        let batches = entries.div_ceil(self.config.max_batch_entries as u64);
        let chunks = size.div_ceil(self.config.max_chunk_bytes as u64);
        SHORT_BACKLOG < entries
            && BACKLOG_COST_MAX * chunks <= batches
            // This also holds if an earlier snapshot has dropped a part of the backlog.
            && received < self.log.trailing_base(index, u64::MAX, BACKLOG_COST_MAX * size)
    }

    /// Replaces the beginning of the log by the snapshot once that is durable. Any earlier, a crash could lose both.
    pub(super) fn adopt_pending_snapshot(&mut self, now: Instant, effects: &mut Effects) {
        if let Some(pending) = self.pending_snapshot.take_if(|pending| self.queue.is_durable(pending.seq)) {
            let entries = self.log.compact(pending.compacted);
            self.configurations.forget_before(pending.snapshot.last.index);
            let before = self.snapshot.replace(pending.snapshot);
            drop_elsewhere(entries, before, effects);
            self.renew_stalled_transfers(now);
        }
    }

    /// Followers that are silent, or have refused the snapshot that they need, get the new one instead. So no old
    /// snapshot stays in memory for them.
    fn renew_stalled_transfers(&mut self, now: Instant) {
        let (State::Leader(leadership), Some(snapshot)) = (&mut self.state, &self.snapshot) else { return };
        let limit = self.config.election_timeout_max;
        let stalled = |follower: &&mut Progress| follower.has_stalled_transfer(now, limit);
        leadership
            .followers
            .iter_mut()
            .filter(stalled)
            .for_each(|follower| follower.begin_snapshot(snapshot));
    }

    /// Returns whether a snapshot of the node's own state is being written to disk.
    pub fn is_taking_snapshot(&self) -> bool {
        self.pending_snapshot.is_some()
    }

    /// Returns whether this node has neither a log nor a snapshot.
    ///
    /// A blank node may be new, or it may have lost its disk along with its votes and acknowledgements. It therefore
    /// never votes, and accepts a snapshot only from a leader that knows it to be a new member.
    pub fn is_blank(&self) -> bool {
        self.snapshot.is_none()
    }

    /// A chunk of a snapshot arrives from the leader (Raft Figure 13).
    pub(super) fn on_install_snapshot(
        &mut self,
        now: Instant,
        from: NodeId,
        chunk: SnapshotChunk,
        effects: &mut Effects,
    ) {
        let SnapshotId { last, size, .. } = chunk.snapshot;
        let is_valid = last.term <= self.hard_state.term
            && last.index <= INDEX_MAX
            && chunk.membership.validate().is_ok();
        if !is_valid || !self.follow(now, from, effects) {
            return;
        }
        if self.is_blank() && chunk.newcomer != Some(self.incarnation) {
            let blank = Body::Blank { incarnation: self.incarnation, round: chunk.round };
            return self.send(from, WriteSeq::ZERO, blank, effects);
        }
        if !self.is_blank() && (last.index <= self.commit || self.log.contains(last)) {
            // The log holds everything that the snapshot stands for, and perhaps entries behind it, which must stay.
            // All that was missing is the knowledge that it is committed.
            self.marks.note::<B>(Mark::SnapshotNotNeeded);
            // A late chunk must not end the transfer of a newer snapshot.
            self.incoming_snapshot.take_if(|incoming| incoming.id.last.index <= last.index);
            self.raise_commit(last.index, effects);
            if chunk.bytes.is_empty() {
                return self.answer_heartbeat(from, chunk.round, last.index, effects);
            }
            return self.acknowledge(from, chunk.round, last.index, effects);
        }
        let SnapshotChunk { snapshot: id, membership, offset, bytes, round, .. } = chunk;
        if let Some(refusal) = self.snapshot_refusal(id) {
            return self.refuse_snapshot(from, round, id, refusal, effects);
        }
        let sender = (from, self.hard_state.term, round);
        let incoming = match &mut self.incoming_snapshot {
            Some(incoming) if incoming.id == id => incoming,
            // A leader never goes back to an older snapshot, so this chunk is late.
            Some(incoming)
                if incoming.sender.1 == self.hard_state.term && last.index < incoming.id.last.index =>
            {
                return;
            }
            Some(incoming) if incoming.is_complete => {
                // The layer above checks one snapshot at a time.
                let body = Body::SnapshotReply { round, snapshot: id, received: 0, refusal: None };
                return self.send(from, WriteSeq::ZERO, body, effects);
            }
            other => {
                if B::MARKS && other.is_some() {
                    self.marks.note::<B>(Mark::SnapshotSwitched);
                }
                other.insert(IncomingSnapshot::new(id, membership, sender))
            }
        };
        incoming.sender = sender;
        if incoming.received == offset && bytes.len() as u64 <= size - offset && !incoming.is_complete {
            incoming.received += bytes.len() as u64;
            if !bytes.is_empty() {
                incoming.chunks.push(bytes);
            }
            if incoming.received == size {
                // The answer follows once the layer above has checked the bytes.
                incoming.is_complete = true;
                let membership = incoming.membership.clone();
                let chunks = mem::take(&mut incoming.chunks);
                let snapshot = ReceivedSnapshot { id, membership, chunks };
                return effects.events.push(Event::SnapshotReceived { snapshot });
            }
        }
        self.reply_received(effects);
    }

    /// Why this node cannot take a snapshot; `None` if it can.
    fn snapshot_refusal(&self, id: SnapshotId) -> Option<SnapshotRefusal> {
        if self.config.max_snapshot_bytes < id.size {
            Some(SnapshotRefusal::TooLarge)
        } else {
            (self.unreadable_snapshot == Some(id)).then_some(SnapshotRefusal::Unreadable)
        }
    }

    /// Tells the leader not to send a snapshot. If this node stayed silent instead, the leader would take it for dead.
    fn refuse_snapshot(
        &self,
        leader: NodeId,
        round: Round,
        id: SnapshotId,
        refusal: SnapshotRefusal,
        effects: &mut Effects,
    ) {
        let body = Body::SnapshotReply { round, snapshot: id, received: 0, refusal: Some(refusal) };
        self.send(leader, WriteSeq::ZERO, body, effects);
    }

    /// Tells the leader how many bytes of the snapshot have arrived.
    fn reply_received(&self, effects: &mut Effects) {
        if let Some(incoming) = &self.incoming_snapshot
            && let Some((leader, round)) = self.current_sender(incoming)
        {
            let snapshot = incoming.id;
            let received = incoming.received;
            let body = Body::SnapshotReply { round, snapshot, received, refusal: None };
            self.send(leader, WriteSeq::ZERO, body, effects);
        }
    }

    /// The leader that sends the snapshot, and its contact round; `None` if it leads no longer.
    fn current_sender(&self, incoming: &IncomingSnapshot) -> Option<(NodeId, Round)> {
        let (leader, term, round) = incoming.sender;
        (self.leader == Some(leader) && self.hard_state.term == term).then_some((leader, round))
    }

    /// The layer above has checked the bytes of a received snapshot. If it can continue from them, so does the log.
    pub(super) fn on_snapshot_checked(
        &mut self,
        id: SnapshotId,
        check: SnapshotCheck,
        effects: &mut Effects,
    ) {
        let is_checked = |incoming: &mut IncomingSnapshot| incoming.is_complete && incoming.id == id;
        let Some(incoming) = self.incoming_snapshot.take_if(is_checked) else { return };
        match check {
            SnapshotCheck::Usable(_) if matches!(self.state, State::Leader(_)) => {}
            SnapshotCheck::Usable(snapshot) => {
                let last = id.last;
                // Meanwhile a leader may have sent the entries.
                if self.is_blank() || self.commit < last.index && !self.log.contains(last) {
                    self.install(*snapshot, effects);
                }
                self.raise_commit(last.index, effects);
                if let Some((leader, round)) = self.current_sender(&incoming) {
                    self.acknowledge(leader, round, last.index, effects);
                }
            }
            SnapshotCheck::Damaged => {
                self.marks.note::<B>(Mark::SnapshotDamaged);
                // The leader starts again from the first byte.
                let again = IncomingSnapshot::new(id, incoming.membership, incoming.sender);
                self.incoming_snapshot = Some(again);
                self.reply_received(effects);
            }
            SnapshotCheck::Unreadable => {
                self.unreadable_snapshot = Some(id);
                if let Some((leader, round)) = self.current_sender(&incoming) {
                    self.refuse_snapshot(leader, round, id, SnapshotRefusal::Unreadable, effects);
                }
            }
        }
    }

    /// Replaces the log by a snapshot. The log does not hold the snapshot's last entry, so no entry behind it can be
    /// right either: all of it goes.
    fn install(&mut self, snapshot: Snapshot, effects: &mut Effects) {
        let last = snapshot.last;
        self.pending_snapshot = None;
        let entries = self.log.compact(self.log.last().index);
        self.log = Log::after(last);
        self.configurations = Configurations::after(last.index, snapshot.membership.clone());
        let before = self.snapshot.replace(snapshot.clone());
        self.queue.replace_log(snapshot, effects);
        self.marks.note::<B>(Mark::SnapshotInstalled);
        effects.events.push(Event::SnapshotInstalled { last });
        drop_elsewhere(entries, before, effects);
    }

    /// The entry that a follower needs next has been compacted away: it gets the snapshot instead.
    pub(super) fn begin_snapshot(&mut self, position: usize) {
        let State::Leader(leadership) = &mut self.state else { return };
        let snapshot = self.snapshot.as_ref().expect("entries are compacted only behind a snapshot");
        leadership.followers[position].begin_snapshot(snapshot);
    }

    /// Sends a follower the next chunk of its snapshot, with at most `limit` bytes. Without any bytes it asks how much
    /// has arrived.
    pub(super) fn send_chunk(&mut self, position: usize, limit: usize, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else { return };
        let follower = &mut leadership.followers[position];
        let ProgressState::Snapshot(transfer) = &mut follower.state else { return };
        let (offset, bytes) = transfer.next_chunk(limit);
        let chunk = SnapshotChunk {
            snapshot: transfer.id,
            membership: transfer.snapshot.membership.clone(),
            offset,
            bytes,
            newcomer: follower.newcomer,
            round: leadership.round,
        };
        let to = follower.node;
        self.send(to, WriteSeq::ZERO, Body::InstallSnapshot(Box::new(chunk)), effects);
    }

    /// A follower tells how many bytes of its snapshot have arrived, or why it refuses it.
    pub(super) fn on_snapshot_reply(
        &mut self,
        now: Instant,
        from: NodeId,
        reply: TransferReply,
        effects: &mut Effects,
    ) {
        let current = self.round();
        let Some(follower) = self.record_contact(now, from, reply.round) else { return };
        if let ProgressState::Snapshot(transfer) = &mut follower.state
            && transfer.id == reply.id
            && reply.received <= reply.id.size
        {
            let before = transfer.refusal;
            transfer.on_reply(&reply, current);
            if let Some(refusal) = transfer.refusal.filter(|refusal| before != Some(*refusal)) {
                effects.events.push(Event::SnapshotRefused { node: from, refusal });
            }
        }
        self.confirm_reads(now, effects);
        self.replicate_to_node(from, effects);
    }

    /// A follower's disk is empty. A new member gets a snapshot to start from. A voter, or a follower that has
    /// acknowledged entries, has lost its disk and must not be trusted again. So has a voter of the previous
    /// configuration, while that may still come back.
    pub(super) fn on_blank(&mut self, from: NodeId, incarnation: u64, round: Round, effects: &mut Effects) {
        let is_voter = self.may_be_voter(from);
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(position) = leadership.followers.iter().position(|follower| follower.node == from) else {
            return;
        };
        let follower = &mut leadership.followers[position];
        if follower.newcomer == Some(incarnation) {
            // A repeated message: the follower may have received the snapshot since.
            return;
        }
        let has_answered = LogIndex::ZERO < follower.matched || follower.newcomer.is_some();
        if has_answered && follower.may_precede(round) {
            // Either the message is older than that answer, or the follower has started again since. The answer to a new
            // round will tell.
            leadership.in_doubt = true;
            return;
        }
        if !is_voter && follower.matched == LogIndex::ZERO {
            self.welcome_newcomer(position, incarnation, effects);
        } else if follower.state != ProgressState::LostState {
            follower.state = ProgressState::LostState;
            self.marks.note::<B>(Mark::FollowerLostState);
            effects.events.push(Event::StateLost { node: from });
        }
    }

    /// Sends a new member the snapshot that it starts from.
    pub(super) fn welcome_newcomer(&mut self, position: usize, incarnation: u64, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else { return };
        let follower = &mut leadership.followers[position];
        follower.welcome(incarnation, leadership.round);
        let node = follower.node;
        self.begin_snapshot(position);
        self.replicate_to_node(node, effects);
    }
}

impl IncomingSnapshot {
    fn new(id: SnapshotId, membership: Membership, sender: (NodeId, Term, Round)) -> Self {
        Self { id, membership, chunks: Vec::new(), received: 0, is_complete: false, sender }
    }
}

/// Drops replaced data, or lets the layer above do that if it may take long.
fn drop_elsewhere(entries: Vec<Entry>, snapshot: Option<Snapshot>, effects: &mut Effects) {
    let size = snapshot.as_ref().map_or(0, |snapshot| snapshot.data.size());
    if SMALL_LOG < entries.len() || SMALL_SNAPSHOT < size {
        effects.events.push(Event::Compacted { entries, snapshot: snapshot.map(Box::new) });
    }
}
