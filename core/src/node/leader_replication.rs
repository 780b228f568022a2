//! The leader's side of replication: sending entries, and committing what a majority holds (Raft §5.3, §5.4.2). The
//! follower's side is in `follower_replication`.

use super::Node;
use super::progress::{Progress, ProgressState};
use super::role_state::State;
use crate::effect::{Effects, Event, Refusal};
use crate::injected_bug::Bugs;
use crate::mark::Mark;
use crate::message::{AppendOutcome, Body, Entry, Payload};
use crate::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Round, Token, WriteSeq};
use alloc::vec;
use alloc::vec::Vec;

impl<B: Bugs> Node<B> {
    /// A client's write. A leader appends it, unless too much waits to be committed already.
    pub(super) fn on_propose(&mut self, now: Instant, token: Token, data: Bytes, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else {
            return effects.refuse(token, Refusal::NotLeader { leader: self.leader });
        };
        if self.config.max_entry_bytes < data.len() {
            return effects.refuse(token, Refusal::TooLarge);
        }
        let size = Payload::Data(data.clone()).size();
        let uncommitted = leadership.uncommitted_and_held_bytes();
        if 0 < uncommitted && self.config.max_uncommitted_bytes < uncommitted + size {
            self.marks.note::<B>(Mark::WriteOverload);
            return effects.refuse(token, Refusal::Overloaded);
        }
        if let Some(transfer) = &mut leadership.transfer {
            return transfer.hold(token, data, size);
        }
        let id = self.append(now, Payload::Data(data), effects);
        effects.events.push(Event::Proposed { token, id });
    }

    /// Appends one entry of the leader's own term and sends it. The write and the messages leave together: a leader may
    /// replicate an entry that is not on its own disk yet (thesis §10.2.1), but must not count itself before it is.
    pub(super) fn append(&mut self, now: Instant, payload: Payload, effects: &mut Effects) -> EntryId {
        let id = EntryId { term: self.hard_state.term, index: self.log.last().index.next() };
        let entry = Entry { id, payload };
        if let State::Leader(leadership) = &mut self.state {
            leadership.uncommitted_bytes += entry.size();
        }
        self.log.push(entry.clone());
        if let Payload::Membership(membership) = &entry.payload {
            // A configuration is in force as soon as it is in the log, committed or not (thesis §4.1).
            self.configurations.push(id.index, membership);
            self.track_followers(now);
        }
        let changes_quorum = matches!(entry.payload, Payload::Membership(_));
        self.queue.write_entries(vec![entry], effects);
        self.replicate(effects);
        if changes_quorum {
            // The new quorum may have answered already what the reads wait for; it may even be this node alone.
            self.confirm_reads(now, effects);
        }
        id
    }

    /// Sends each follower the entries that it lacks, as far as its window allows.
    fn replicate(&mut self, effects: &mut Effects) {
        for position in 0..self.follower_count() {
            self.replicate_to(position, effects);
        }
    }

    /// Sends every follower a heartbeat.
    pub(super) fn broadcast(&mut self, now: Instant, effects: &mut Effects) {
        let interval = self.config.heartbeat_interval;
        let State::Leader(leadership) = &mut self.state else { return };
        leadership.heartbeat_at = now + interval;
        for position in 0..self.follower_count() {
            self.send_heartbeat(position, effects);
        }
    }

    fn follower_count(&self) -> usize {
        match &self.state {
            State::Leader(leadership) => leadership.followers.len(),
            _ => 0,
        }
    }

    /// Sends one follower an empty message, which it answers at once: that keeps the quorum and confirms reads, however
    /// long its disk takes for the entries before. The message continues where the last one ended, so a follower that
    /// has missed any refuses it. A node that is down costs no more than that.
    fn send_heartbeat(&mut self, position: usize, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else { return };
        let round = leadership.round;
        let follower = &mut leadership.followers[position];
        let to = follower.node;
        let next = follower.next;
        let sent = match &mut follower.state {
            ProgressState::LostState => return,
            ProgressState::Snapshot(transfer) => {
                transfer.ask(round);
                return self.send_chunk(position, 0, effects);
            }
            ProgressState::Probe { sent: Some((last, _)), .. } => *last,
            ProgressState::Probe { .. } | ProgressState::Replicate { .. } => next.previous(),
        };
        // If the follower's next entry has been compacted away, it gets a snapshot as soon as it answers.
        let index = sent.max(self.log.base().index);
        let term = self.log.term(index).expect("what was sent and not compacted is in the log");
        let prev = EntryId { term, index };
        let body = Body::AppendEntries { prev, entries: Vec::new(), commit: self.commit, round };
        self.send(to, WriteSeq::ZERO, body, effects);
    }

    /// Sends one follower the entries that it lacks, as far as its window allows.
    fn replicate_to(&mut self, position: usize, effects: &mut Effects) {
        loop {
            let base = self.log.base().index;
            let last = self.log.last().index;
            let State::Leader(leadership) = &mut self.state else { return };
            let follower = &mut leadership.followers[position];
            match &mut follower.state {
                ProgressState::LostState => return,
                ProgressState::Snapshot(transfer) => {
                    if !transfer.has_room(&self.config) {
                        return;
                    }
                    self.send_chunk(position, self.config.max_chunk_bytes, effects);
                    continue;
                }
                // The next entry has been compacted away.
                _ if follower.next <= base => {
                    self.begin_snapshot(position);
                    continue;
                }
                ProgressState::Probe { sent: Some(_), .. } => return,
                ProgressState::Probe { .. } => {}
                ProgressState::Replicate { inflight } => {
                    let config = &self.config;
                    let room = inflight.has_room(config.max_inflight_messages, config.max_inflight_bytes);
                    if last < follower.next || !room {
                        return;
                    }
                }
            }
            self.send_append(position, effects);
        }
    }

    /// Sends `node` the entries that it lacks, if it is a follower.
    pub(super) fn replicate_to_node(&mut self, node: NodeId, effects: &mut Effects) {
        if let State::Leader(leadership) = &self.state
            && let Some(position) = leadership.followers.iter().position(|follower| follower.node == node)
        {
            self.replicate_to(position, effects);
        }
    }

    /// Sends one AppendEntries, from the follower's next entry on.
    fn send_append(&mut self, position: usize, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else { return };
        let follower = &mut leadership.followers[position];
        let candidates = self.log.slice(follower.next, self.config.max_batch_entries);
        let mut bytes = 0;
        let fits = |entry: &&Entry| {
            let first = bytes == 0;
            bytes += entry.size();
            first || bytes <= self.config.max_batch_bytes
        };
        let count = candidates.iter().take_while(fits).count();
        let entries = candidates[..count].to_vec();
        let index = follower.next.previous();
        let term = self.log.term(index).expect("the next entry follows the base, and at most the last entry");
        let last = entries.last().map_or(index, |entry| entry.id.index);
        let size = entries.iter().map(Entry::size).sum();
        match &mut follower.state {
            ProgressState::Probe { sent, .. } => *sent = Some((last, size)),
            ProgressState::Replicate { inflight } => {
                inflight.add(last, size);
                follower.next = last.next();
            }
            ProgressState::Snapshot(_) | ProgressState::LostState => {}
        }
        let to = follower.node;
        let round = leadership.round;
        let body = Body::AppendEntries { prev: EntryId { term, index }, entries, commit: self.commit, round };
        self.send(to, WriteSeq::ZERO, body, effects);
    }

    /// A follower has answered an AppendEntries, or has installed a snapshot.
    pub(super) fn on_append_reply(
        &mut self,
        now: Instant,
        from: NodeId,
        round: Round,
        outcome: AppendOutcome,
        effects: &mut Effects,
    ) {
        let last = self.log.last().index;
        let election_timeouts = [self.config.election_timeout_min, self.config.election_timeout_max];
        let current = self.round();
        let Some(follower) = self.record_contact(now, from, round) else { return };
        match outcome {
            // An index beyond the log cannot answer anything that was sent.
            AppendOutcome::Accepted { matched } if matched <= last => {
                follower.update_catch_up(now, matched, last, election_timeouts);
                follower.accepted(matched, current);
                self.advance_commit(now, effects);
                self.advance_transfer(effects);
            }
            AppendOutcome::Rejected { hint, .. }
                if follower.contradicts_acknowledgement(hint.index, round) =>
            {
                follower.state = ProgressState::LostState;
                self.marks.note::<B>(Mark::FollowerLostState);
                effects.events.push(Event::StateLost { node: from });
            }
            AppendOutcome::Rejected { hint, .. } if hint.index < follower.matched => {
                // Either an old message or a follower that lost entries. The answer to a new round will tell.
                if let State::Leader(leadership) = &mut self.state {
                    leadership.in_doubt = true;
                }
            }
            AppendOutcome::Rejected { refused, hint } if follower.is_current_refusal(refused) => {
                self.on_refusal(from, refused, hint);
            }
            _ => {}
        }
        // The heartbeats of a new round come first: after a refusal they ask about the same entry as the next probe, so
        // that only one of the two answers counts.
        self.confirm_reads(now, effects);
        self.replicate_to_node(from, effects);
    }

    /// The latest contact round that has begun.
    pub(super) fn round(&self) -> Round {
        match &self.state {
            State::Leader(leadership) => leadership.round,
            _ => Round::ZERO,
        }
    }

    /// Notes that a follower has answered in this term. Whatever the answer, the follower still follows: that confirms
    /// reads and keeps the quorum.
    pub(super) fn record_contact(
        &mut self,
        now: Instant,
        from: NodeId,
        round: Round,
    ) -> Option<&mut Progress> {
        let current = self.round();
        let State::Leader(leadership) = &mut self.state else { return None };
        let follower = leadership.follower_mut(from)?;
        follower.contact = now;
        // A round that has not begun cannot have been answered.
        follower.answered = follower.answered.max(round.min(current));
        Some(follower)
    }

    /// A follower's log lacks `refused`, and cannot agree with this one after `hint`.
    fn on_refusal(&mut self, from: NodeId, refused: LogIndex, hint: EntryId) {
        let agreed = self.log.last_possible_match(hint);
        let State::Leader(leadership) = &mut self.state else { return };
        let follower = leadership.follower_mut(from).expect("it has just answered");
        match agreed {
            Some(agreed) => follower.refused(agreed.index.min(refused.previous())),
            // The place where the logs agree has been compacted away.
            None => follower.refused(LogIndex::ZERO),
        }
    }

    /// Commits what a quorum holds durably, if it is of this term. An entry of an earlier term commits only together
    /// with one of this term behind it: before that, a later leader might still replace it (Raft §5.4.2, Figure 8).
    pub(super) fn advance_commit(&mut self, now: Instant, effects: &mut Effects) {
        if self.commit == self.log.last().index {
            return;
        }
        let agreed = self.quorum_index();
        if self.commit < agreed && self.log.term(agreed) == Some(self.hard_state.term) {
            self.commit_as_leader(now, agreed, effects);
        } else if B::MARKS && self.commit < agreed {
            self.marks.note::<B>(Mark::OldEntryOnQuorum);
        }
    }

    /// The last entry that a quorum holds durably; 0 unless this node leads.
    pub(super) fn quorum_index(&self) -> LogIndex {
        let State::Leader(leadership) = &self.state else { return LogIndex::ZERO };
        let me = self.config.id;
        let own_index = self.queue.durable_index().0;
        LogIndex(
            self.voters()
                .reached_by_quorum(|voter| leadership.value_of(voter, me, own_index, |it| it.matched.0)),
        )
    }

    pub(super) fn commit_as_leader(&mut self, now: Instant, index: LogIndex, effects: &mut Effects) {
        let committed = (self.commit.0 + 1..=index.0).filter_map(|index| self.log.get(LogIndex(index)));
        let committed: usize = committed.map(Entry::size).sum();
        if let State::Leader(leadership) = &mut self.state {
            leadership.uncommitted_bytes = leadership.uncommitted_bytes.saturating_sub(committed);
        }
        self.raise_commit(index, effects);
        self.advance_reconfiguration(now, effects);
    }

    /// The commit index never decreases, in whatever order messages arrive.
    pub(super) fn raise_commit(&mut self, index: LogIndex, effects: &mut Effects) {
        if self.commit < index {
            self.commit = index;
            // What a leader was sending has arrived as entries.
            self.incoming_snapshot.take_if(|incoming| incoming.id.last.index <= index);
            effects.events.push(Event::Committed { index });
        }
    }
}
