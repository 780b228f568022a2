//! What a leader knows about one follower (Raft Figure 2, volatile state on leaders).

use crate::config::Config;
use crate::message::{SnapshotId, SnapshotRefusal};
use crate::snapshot::{Snapshot, StatePart};
use crate::types::{Instant, LogIndex, NodeId, Round};
use alloc::boxed::Box;
use alloc::collections::VecDeque;
use core::time::Duration;

/// How far one follower has replicated the leader's log.
///
/// - `matched < next`.
/// - The entries between them have been sent and are not acknowledged yet.
/// - A late or repeated reply undoes no progress. If a reply reports less than the leader already knows, it counts only if it
///   answers a contact round that began after the leader learned that.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The follower.
    pub node: NodeId,
    /// The highest entry known to be durable there (Raft Figure 2, matchIndex).
    pub matched: LogIndex,
    /// The next entry to send (Raft Figure 2, nextIndex).
    pub next: LogIndex,
    /// The contact round in which `matched` or `newcomer` was learned. A reply to a later round was sent after that.
    learned_round: Round,
    /// The latest contact round that the follower has answered in this term.
    pub(super) answered: Round,
    /// When the follower last answered anything in this term.
    pub(super) contact: Instant,
    /// The incarnation in which the follower, a new member with an empty disk, got its first snapshot from this leader.
    pub(super) newcomer: Option<u64>,
    pub(super) state: ProgressState,
    pub(super) catch_up: CatchUp,
}

/// How the leader sends entries to a follower.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ProgressState {
    /// The leader doesn't know where the logs agree, so it sends one message at a time. If that message is lost, the
    /// follower refuses the next heartbeat, which continues where the message ended.
    Probe {
        /// The last index of the unanswered message, and the bytes of its entries. `None`: the next one can be sent.
        sent: Option<(LogIndex, usize)>,
        /// The last entry that had been sent when a refusal arrived. Until it is acknowledged, more refusals of the
        /// same messages may follow, and filling the window again after each of them would flood the network.
        until: LogIndex,
    },
    /// The logs agree up to `matched`: messages follow each other without waiting for replies.
    Replicate {
        /// The unacknowledged messages.
        inflight: Inflight,
    },
    /// The entries that it lacks have been compacted away: it gets a snapshot, in chunks.
    Snapshot(SnapshotTransfer),
    /// The follower has lost entries that it had acknowledged. The leader sends it nothing more, because its
    /// acknowledgements can't be trusted.
    LostState,
}

/// A snapshot that is being sent to a follower. It continues even if the leader takes a newer one meanwhile.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct SnapshotTransfer {
    pub(super) id: SnapshotId,
    pub(super) snapshot: Box<Snapshot>,
    /// How many bytes have arrived.
    received: u64,
    /// The contact round in which `received` last rose. A reply to this round or an earlier one may be older than that.
    learned_round: Round,
    /// The round of the reply that last showed a loss. A reply to an earlier round may count bytes that the follower no longer has.
    loss_round: Round,
    /// Up to where the bytes have been sent; `None` before the first chunk.
    pub(super) sent: Option<u64>,
    /// Whether chunks arrive, so that they can follow each other without waiting for replies. Before that the follower
    /// may be down, or may hold a part of the snapshot already, and gets one chunk.
    flows: bool,
    /// The round in which the follower was first asked how much has arrived, and up to where the bytes had been sent by
    /// then.
    asked: Option<(Round, u64)>,
    /// Why the follower does not take the snapshot. It is only asked then whether it still refuses.
    pub(super) refusal: Option<SnapshotRefusal>,
}

/// What a follower says about the snapshot that it is being sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct TransferReply {
    pub(super) id: SnapshotId,
    pub(super) received: u64,
    pub(super) refusal: Option<SnapshotRefusal>,
    /// The contact round of the message answered.
    pub(super) round: Round,
}

/// The unacknowledged messages with entries to one follower, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Inflight {
    /// The last entry of each message, ascending, and the message's bytes.
    messages: VecDeque<(LogIndex, usize)>,
    bytes: usize,
}

/// Whether a learner keeps up with the log well enough to vote (thesis §4.2.1). It catches up in rounds: in each it
/// must receive what the log held when the round began. A round shorter than an election timeout shows that its vote
/// would not delay the others much. That holds for a while: a learner that stops after a short round would be a voter
/// that does not answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct CatchUp {
    target: LogIndex,
    since: Instant,
    /// Until when the last round counts. A past instant if it was too long.
    pub(super) valid_until: Instant,
}

impl SnapshotTransfer {
    fn new(snapshot: &Snapshot) -> Self {
        let id = snapshot.id();
        let snapshot = Box::new(snapshot.clone());
        Self {
            id,
            snapshot,
            received: 0,
            learned_round: Round::ZERO,
            loss_round: Round::ZERO,
            sent: None,
            flows: false,
            asked: None,
            refusal: None,
        }
    }

    /// Whether the next chunk can be sent.
    pub(super) fn has_room(&self, config: &Config) -> bool {
        let Some(sent) = self.sent else { return true };
        let inflight = sent - self.received;
        let messages = inflight.div_ceil(config.max_chunk_bytes as u64);
        let flows = self.flows
            && messages < config.max_inflight_messages as u64
            && inflight < config.max_inflight_bytes as u64;
        self.refusal.is_none() && sent < self.id.size && (inflight == 0 || flows)
    }

    /// The next bytes to send, at most `limit`, and their offset.
    pub(super) fn next_chunk(&mut self, limit: usize) -> (u64, StatePart) {
        let offset = self.sent.unwrap_or(0);
        if limit == 0 {
            return (offset, StatePart::default());
        }
        if offset == self.received {
            // An earlier question was not about this chunk.
            self.asked = None;
        }
        let part = self.snapshot.data.part(offset, limit);
        self.sent = Some(offset + part.len() as u64);
        (offset, part)
    }

    /// The follower is asked in `round` how much has arrived.
    pub(super) fn ask(&mut self, round: Round) {
        self.asked.get_or_insert((round, self.sent.unwrap_or(0)));
    }

    /// The follower says how much it holds, and the leader learns that in the `current` round.
    ///
    /// A chunk is lost if nothing new has arrived although the follower was asked after the chunk. Without that condition
    /// this may be a late reply, and to send chunks again for each of them would start a second stream of chunks. The follower
    /// holds fewer bytes than before if it has restarted, or has found them damaged.
    pub(super) fn on_reply(&mut self, reply: &TransferReply, current: Round) {
        let TransferReply { received, refusal, round, .. } = *reply;
        let is_new = self.received < received;
        let has_dropped_bytes = received < self.received;
        if round < self.loss_round || has_dropped_bytes && round <= self.learned_round {
            return;
        }
        let is_lost = !is_new && self.asked.is_some_and(|(asked, sent)| asked <= round && received < sent);
        self.received = received;
        if is_lost || has_dropped_bytes || self.refusal != refusal {
            self.sent = Some(received);
            self.flows = false;
            self.asked = None;
            self.loss_round = round;
            self.refusal = refusal;
        } else if is_new {
            self.sent = self.sent.max(Some(received));
            self.asked = self.asked.filter(|(_, sent)| received < *sent);
            self.flows = true;
            self.learned_round = current;
        }
    }
}

impl Inflight {
    pub(super) fn add(&mut self, last: LogIndex, bytes: usize) {
        self.messages.push_back((last, bytes));
        self.bytes += bytes;
    }

    /// Removes the messages with entries after `last`. Only an injected bug takes any back.
    pub(super) fn take_back(&mut self, last: LogIndex) {
        while let Some((_, bytes)) = self.messages.pop_back_if(|(end, _)| last < *end) {
            self.bytes -= bytes;
        }
    }

    /// Removes the messages whose entries have all arrived.
    fn acknowledge(&mut self, matched: LogIndex) {
        while let Some((_, bytes)) = self.messages.pop_front_if(|(last, _)| *last <= matched) {
            self.bytes -= bytes;
        }
    }

    /// Whether another message may be sent. One alone always may, whatever its size.
    pub(super) fn has_room(&self, messages: usize, bytes: usize) -> bool {
        self.messages.is_empty() || self.messages.len() < messages && self.bytes < bytes
    }
}

impl Progress {
    /// The initial state under a new leader (Raft Figure 2): nothing is known to match, and the log may match as a
    /// whole.
    pub(super) fn new(node: NodeId, last: LogIndex, now: Instant) -> Self {
        Self {
            node,
            matched: LogIndex::ZERO,
            next: last.next(),
            learned_round: Round::ZERO,
            answered: Round::ZERO,
            contact: now,
            newcomer: None,
            state: ProgressState::Probe { sent: None, until: LogIndex::ZERO },
            catch_up: CatchUp { target: last, since: now, valid_until: Instant::default() },
        }
    }

    /// The follower holds everything up to `matched`, as the leader learns in `round`.
    pub(super) fn accepted(&mut self, matched: LogIndex, round: Round) {
        if self.matched < matched {
            self.learned_round = round;
        }
        self.matched = self.matched.max(matched);
        self.next = self.next.max(self.matched.next());
        match &mut self.state {
            ProgressState::Probe { until, sent } if *until <= self.matched => {
                // The follower has what it was sent, though perhaps not on its disk yet.
                let mut inflight = Inflight::default();
                if let Some((last, bytes)) = sent.filter(|(last, _)| self.matched < *last) {
                    self.next = last.next();
                    inflight.add(last, bytes);
                }
                self.state = ProgressState::Replicate { inflight };
            }
            ProgressState::Probe { sent, .. } => *sent = sent.filter(|(last, _)| self.matched < *last),
            ProgressState::Replicate { inflight } => inflight.acknowledge(matched),
            ProgressState::Snapshot(transfer) if transfer.snapshot.last.index <= self.matched => {
                self.next = self.matched.next();
                self.state = ProgressState::Replicate { inflight: Inflight::default() };
            }
            ProgressState::Snapshot(_) | ProgressState::LostState => {}
        }
    }

    /// Whether a refusal in `round`, after which the logs agree at most up to `hint`, contradicts an acknowledgement:
    /// the message that it answers was sent after the acknowledgement had arrived, so the follower has lost entries
    /// since.
    pub(super) fn contradicts_acknowledgement(&self, hint: LogIndex, round: Round) -> bool {
        !self.may_precede(round) && hint < self.matched
    }

    /// Whether a reply in `round` may have been sent before the one from which the leader last learned something.
    pub(super) fn may_precede(&self, round: Round) -> bool {
        round <= self.learned_round
    }

    /// Whether `refused` belongs to a message that is still unanswered. The refusal may be late all the same, because the
    /// heartbeats after different probes can name the same entry.
    pub(super) fn is_current_refusal(&self, refused: LogIndex) -> bool {
        match self.state {
            ProgressState::Probe { sent, .. } => {
                let is_latest =
                    refused == self.next.previous() || sent.is_some_and(|(last, _)| refused == last);
                self.matched < refused && is_latest
            }
            ProgressState::Replicate { .. } => self.matched < refused && refused < self.next,
            ProgressState::Snapshot(_) | ProgressState::LostState => false,
        }
    }

    /// The logs may agree up to `agreed`, and differ somewhere behind it: the next message probes there.
    ///
    /// A refusal never moves `next` forward. Otherwise each refused heartbeat would restart the search for the common entry,
    /// and a search that takes longer than a heartbeat interval would never end.
    pub(super) fn refused(&mut self, agreed: LogIndex) {
        let sent = self.next.previous();
        let until = if let ProgressState::Probe { until, .. } = self.state { until } else { sent };
        self.next = agreed.min(sent).max(self.matched).next();
        self.state = ProgressState::Probe { sent: None, until };
    }

    /// The leader learns in `round` that the follower is a new member, which has started as `incarnation`.
    pub(super) fn welcome(&mut self, incarnation: u64, round: Round) {
        self.newcomer = Some(incarnation);
        self.learned_round = round;
    }

    /// The next entry has been compacted away: the follower gets `snapshot`, from the first byte on.
    pub(super) fn begin_snapshot(&mut self, snapshot: &Snapshot) {
        self.next = snapshot.last.index.max(self.matched).next();
        self.state = ProgressState::Snapshot(SnapshotTransfer::new(snapshot));
    }

    /// Whether the follower is to get a snapshot, but has refused it, or has not answered for `limit`.
    pub(super) fn has_stalled_transfer(&self, now: Instant, limit: Duration) -> bool {
        self.is_receiving_snapshot() && self.receives_up_to(now, limit).is_none()
    }

    /// The last entry of the snapshot that the follower is receiving. `None` if there is none, or the transfer has
    /// stalled.
    pub(super) fn receives_up_to(&self, now: Instant, limit: Duration) -> Option<LogIndex> {
        let ProgressState::Snapshot(transfer) = &self.state else { return None };
        let goes_on = transfer.refusal.is_none() && now.since(self.contact) < limit;
        goes_on.then_some(transfer.id.last.index)
    }

    /// Starts the next catch-up round, with a log that now ends at `last`, if the acknowledgement of `matched` completes this one.
    /// It counts as short if it took less than the first of the two `election_timeouts`, the shortest, and is valid for the
    /// longest. Call this before [`Self::accepted`].
    pub(super) fn update_catch_up(
        &mut self,
        now: Instant,
        matched: LogIndex,
        last: LogIndex,
        election_timeouts: [Duration; 2],
    ) {
        if matched < self.catch_up.target {
            return;
        }
        let [min, max] = election_timeouts;
        let valid_until = if now.since(self.catch_up.since) < min {
            now + max
        } else if self.matched < matched {
            Instant::default()
        } else {
            // The follower had nothing to catch up with, so this may be a late copy of an earlier acknowledgement.
            self.catch_up.valid_until
        };
        self.catch_up = CatchUp { target: last, since: now, valid_until };
    }

    /// The number of unacknowledged messages with entries.
    #[inline]
    pub(super) fn inflight_messages(&self) -> usize {
        match &self.state {
            ProgressState::Replicate { inflight } => inflight.messages.len(),
            ProgressState::Probe { .. } | ProgressState::Snapshot(_) | ProgressState::LostState => 0,
        }
    }

    /// Whether the follower is being sent a snapshot.
    pub fn is_receiving_snapshot(&self) -> bool {
        matches!(self.state, ProgressState::Snapshot(_))
    }

    /// Returns whether the follower has lost entries that it had acknowledged, in which case the leader sends it
    /// nothing more.
    #[inline]
    pub fn has_lost_state(&self) -> bool {
        matches!(self.state, ProgressState::LostState)
    }

    /// Whether the follower keeps up with the log well enough to become a voter (thesis §4.2.1), at the time `now` of the
    /// leader's clock.
    pub fn is_caught_up(&self, now: Instant) -> bool {
        now < self.catch_up.valid_until && !self.has_lost_state()
    }
}
