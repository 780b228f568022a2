//! Linearizable reads by ReadIndex (thesis §6.4).
//!
//! They rest on contact rounds: a leader numbers its rounds of messages to all followers, and each reply names the
//! round of the message that it answers. Once a quorum has answered a round, no newer leader can have been elected
//! before that round began.

use super::Node;
use super::role_state::{PendingRead, Reader, State};
use crate::effect::{Effects, Event, Refusal};
use crate::injected_bug::Bugs;
use crate::input::ReadMode;
use crate::mark::Mark;
use crate::message::Body;
use crate::types::{Instant, LogIndex, NodeId, Round, Token, WriteSeq};
use alloc::collections::VecDeque;

/// The reads for which this follower has asked its leader.
///
/// - Ascending by id and by time.
/// - All were sent to the leader that this node knows now: they are refused when it changes.
#[derive(Clone, Debug)]
pub(super) struct ForwardedReads {
    /// The id of the next read. It starts at random, so that a reply to an earlier incarnation answers nothing.
    pub(super) next_id: u64,
    pub(super) waiting: VecDeque<ForwardedRead>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct ForwardedRead {
    id: u64,
    token: Token,
    sent_at: Instant,
}

impl ForwardedReads {
    pub(super) fn new(next_id: u64) -> Self {
        Self { next_id, waiting: VecDeque::new() }
    }
}

impl<B: Bugs> Node<B> {
    /// A client wants to read. A leader notes its commit index and waits until a quorum has answered a message that it
    /// sends from now on: until then a newer leader may have committed more. A follower can ask the leader for that
    /// index.
    pub(super) fn on_read(&mut self, now: Instant, token: Token, mode: ReadMode, effects: &mut Effects) {
        match (&self.state, self.leader) {
            (State::Leader(_), _) if mode == ReadMode::Lease && self.holds_lease(now) => {
                effects.events.push(Event::ReadReady { token, index: self.read_index() });
            }
            (State::Leader(_), _) => self.queue_read(now, Reader::Own(token), effects),
            (_, Some(leader)) if mode == ReadMode::Follower => self.forward_read(now, token, leader, effects),
            (_, leader) => effects.refuse(token, Refusal::NotLeader { leader }),
        }
    }

    /// A follower asks for its clients. Only a leader answers. Otherwise the follower will hear of the new leader, and
    /// refuse the reads by itself.
    pub(super) fn on_read_index(&mut self, now: Instant, from: NodeId, id: u64, effects: &mut Effects) {
        if matches!(self.state, State::Leader(_)) {
            self.queue_read(now, Reader::Peer(from, id), effects);
        }
    }

    fn queue_read(&mut self, now: Instant, reader: Reader, effects: &mut Effects) {
        let index = self.read_index();
        let State::Leader(leadership) = &mut self.state else { return };
        if self.config.max_pending_reads <= leadership.reads.len() {
            self.refuse_read(reader, Refusal::Overloaded, effects);
            return;
        }
        // Reads share rounds: those that arrive during one round wait for the next together.
        leadership.reads.push_back(PendingRead { reader, round: leadership.round.next(), index });
        if leadership.confirmed == leadership.round {
            self.begin_round(now, effects);
        }
        self.confirm_reads(now, effects);
    }

    /// The index that must be applied before a read is answered. Before a leader has committed an entry of its own
    /// term, its commit index may be lower than what its predecessor answered with, so a read waits at least for that
    /// entry.
    pub(super) fn read_index(&self) -> LogIndex {
        match &self.state {
            State::Leader(leadership) => self.commit.max(leadership.term_start),
            _ => self.commit,
        }
    }

    /// Starts a new contact round, by which the waiting reads can be confirmed.
    pub(super) fn begin_round(&mut self, now: Instant, effects: &mut Effects) {
        if let State::Leader(leadership) = &mut self.state {
            leadership.round = leadership.round.next();
            if self.config.lease_drift_ppm.is_some() {
                leadership.lease.begin_round(leadership.round, now);
            }
            self.broadcast(now, effects);
        }
    }

    /// Releases the reads whose round a quorum has answered, and begins the next round if reads wait for it.
    pub(super) fn confirm_reads(&mut self, now: Instant, effects: &mut Effects) {
        let me = self.config.id;
        loop {
            let State::Leader(leadership) = &self.state else { return };
            // Every round is confirmed and no read waits: there is nothing to do.
            if leadership.confirmed == leadership.round && leadership.reads.is_empty() {
                return;
            }
            let own = leadership.round.0;
            let answered = |voter| leadership.value_of(voter, me, own, |follower| follower.answered.0);
            let confirmed = Round(self.voters().reached_by_quorum(answered)).min(leadership.round);
            let State::Leader(leadership) = &mut self.state else { return };
            leadership.confirmed = confirmed;
            if let Some(length) = self.config.lease_duration() {
                leadership.lease.extend(confirmed, length);
            }
            while let State::Leader(leadership) = &mut self.state
                && let Some(read) = leadership.reads.pop_front_if(|read| read.round <= confirmed)
            {
                self.answer_read(read.reader, read.index, effects);
            }
            let State::Leader(leadership) = &self.state else { return };
            if leadership.reads.is_empty() || confirmed < leadership.round {
                return;
            }
            self.begin_round(now, effects);
        }
    }

    pub(super) fn answer_read(&self, reader: Reader, index: LogIndex, effects: &mut Effects) {
        match reader {
            Reader::Own(token) => effects.events.push(Event::ReadReady { token, index }),
            Reader::Peer(node, id) => {
                self.send(node, WriteSeq::ZERO, Body::ReadIndexReply { id, index }, effects);
            }
        }
    }

    /// Refuses a read. A peer gets no message: its own timeout refuses the read there.
    pub(super) fn refuse_read(&self, reader: Reader, refusal: Refusal, effects: &mut Effects) {
        if let Reader::Own(token) = reader {
            effects.refuse(token, refusal);
        }
    }

    /// Whether this node leads and its lease proves that no other node can have been elected yet.
    fn holds_lease(&self, now: Instant) -> bool {
        matches!(&self.state, State::Leader(leadership) if now < leadership.lease.end())
    }

    /// A follower asks its leader for the index at which a client may read.
    fn forward_read(&mut self, now: Instant, token: Token, leader: NodeId, effects: &mut Effects) {
        self.expire_forwarded_reads(now, effects);
        if self.config.max_pending_reads <= self.forwarded_reads.waiting.len() {
            effects.refuse(token, Refusal::Overloaded);
            return;
        }
        let id = self.forwarded_reads.next_id;
        // The first id is below half of the range, so that no node lives long enough to wrap around.
        self.forwarded_reads.next_id += 1;
        self.forwarded_reads.waiting.push_back(ForwardedRead { id, token, sent_at: now });
        self.send(leader, WriteSeq::ZERO, Body::ReadIndex { id }, effects);
    }

    pub(super) fn on_read_index_reply(&mut self, id: u64, index: LogIndex, effects: &mut Effects) {
        let waiting = &mut self.forwarded_reads.waiting;
        if let Ok(position) = waiting.binary_search_by_key(&id, |read| read.id) {
            let read = waiting.remove(position).expect("the position was just found");
            effects.events.push(Event::ReadReady { token: read.token, index });
        }
    }

    /// Refuses all forwarded reads, because the leader that was asked leads no longer: its answer would be too old.
    pub(super) fn refuse_forwarded_reads(&mut self, effects: &mut Effects) {
        for read in self.forwarded_reads.waiting.drain(..) {
            effects.refuse(read.token, Refusal::NotLeader { leader: self.leader });
        }
    }

    /// Refuses the forwarded reads that have waited for an election timeout: their messages may be lost.
    pub(super) fn expire_forwarded_reads(&mut self, now: Instant, effects: &mut Effects) {
        let limit = self.config.election_timeout_max;
        while let Some(read) =
            self.forwarded_reads.waiting.pop_front_if(|read| limit <= now.since(read.sent_at))
        {
            self.marks.note::<B>(Mark::ForwardedReadExpired);
            effects.refuse(read.token, Refusal::NotLeader { leader: self.leader });
        }
    }
}
