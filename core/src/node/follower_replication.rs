//! The follower's side of replication: taking the leader's entries (Raft §5.3).

use super::Node;
use super::lease::LeaseGrant;
use super::role_state::State;
use crate::effect::Effects;
use crate::injected_bug::Bugs;
use crate::mark::Mark;
use crate::message::{AppendOutcome, Body, Entry, Payload};
use crate::types::{EntryId, Instant, LogIndex, NodeId, Round, Term, WriteSeq};
use alloc::vec::Vec;

/// The content of an AppendEntries message.
pub(super) struct Append {
    pub(super) prev: EntryId,
    pub(super) entries: Vec<Entry>,
    pub(super) commit: LogIndex,
    pub(super) round: Round,
}

impl<B: Bugs> Node<B> {
    /// The leader of this term sends entries or a heartbeat (Raft Figure 2, AppendEntries).
    pub(super) fn on_append_entries(
        &mut self,
        now: Instant,
        from: NodeId,
        append: Append,
        effects: &mut Effects,
    ) {
        // No correct peer sends a malformed message. It is ignored.
        if !append.is_well_formed(self.hard_state.term) || !self.follow(now, from, effects) {
            return;
        }
        if self.is_blank() {
            // Without a snapshot there is nothing that a log could continue.
            let blank = Body::Blank { incarnation: self.incarnation, round: append.round };
            return self.send(from, WriteSeq::ZERO, blank, effects);
        }
        if !append.agrees_with(self.log.base()) {
            return;
        }
        let round = append.round;
        let last = append.last().index;
        let Some(append) = append.after(self.log.base()) else {
            // Every entry of the message has been committed, applied and compacted away.
            return self.answer_heartbeat(from, round, last, effects);
        };
        if self.log.contains(append.prev) {
            self.take_entries(from, append, effects);
        } else {
            self.refuse_entries(from, &append, effects);
        }
    }

    /// The logs agree just before the message's entries, and so everywhere before (Log Matching, Raft §5.3).
    pub(super) fn take_entries(&mut self, from: NodeId, append: Append, effects: &mut Effects) {
        let round = append.round;
        let commit = append.commit;
        let last = append.last().index;
        let is_heartbeat = append.entries.is_empty();
        if self.replace_conflicting_entries(append.entries, effects) {
            // Behind `last` this log may still hold entries of another leader, so only what was verified is committed.
            self.raise_commit(commit.min(last), effects);
            if is_heartbeat {
                self.answer_heartbeat(from, round, last, effects);
            } else {
                self.acknowledge(from, round, last, effects);
            }
        }
    }

    /// The logs do not agree just before the message's entries. A refusal promises nothing, so it waits for no write.
    fn refuse_entries(&self, from: NodeId, append: &Append, effects: &mut Effects) {
        // Everything up to the base is committed, so the leader holds it, too.
        let hint = self.log.last_possible_match(append.prev).unwrap_or(self.log.base());
        let outcome = AppendOutcome::Rejected { refused: append.prev.index, hint };
        self.send(from, WriteSeq::ZERO, Body::AppendReply { round: append.round, outcome }, effects);
    }

    /// Makes the log agree with `new`: entries that it holds stay, the first one that conflicts goes with all that
    /// follow it, and the rest is appended. To remove more would take back what was acknowledged to an earlier message
    /// that this one has overtaken. Returns `false`, and changes nothing, if that would remove a committed entry: no
    /// correct leader asks for it (Raft §5.4.3).
    pub(super) fn replace_conflicting_entries(&mut self, mut new: Vec<Entry>, effects: &mut Effects) -> bool {
        let held = new.iter().take_while(|entry| self.log.contains(entry.id)).count();
        new.drain(..held);
        let Some(first) = new.first().map(|entry| entry.id.index) else { return true };
        if first <= self.commit {
            return false;
        }
        if B::MARKS && first <= self.log.last().index {
            self.marks.note::<B>(Mark::LogTruncated);
            if first <= self.configurations.latest_index() {
                self.marks.note::<B>(Mark::ConfigurationTruncated);
            }
        }
        self.log.truncate(first);
        self.configurations.truncate(first);
        for entry in &new {
            self.log.push(entry.clone());
            if let Payload::Membership(membership) = &entry.payload {
                self.configurations.push(entry.id.index, membership);
            }
        }
        self.queue.write_entries(new, effects);
        true
    }

    /// Tells the leader that this log agrees with its own up to `matched`, as soon as that is durable.
    pub(super) fn acknowledge(&self, leader: NodeId, round: Round, matched: LogIndex, effects: &mut Effects) {
        let outcome = AppendOutcome::Accepted { matched };
        self.send(leader, self.queue.covering(matched), Body::AppendReply { round, outcome }, effects);
    }

    /// Tells the leader at once that this node follows, and how much of the log up to `agreed`, where it agrees with the
    /// leader's, is durable by now. If the answer waited for the rest, a slow disk would look like a lost follower, and
    /// several of them would depose a healthy leader (thesis §6.2).
    ///
    /// The contact alone needs no durable state, not even the term: it says that this node had not voted in a later term
    /// when the heartbeat arrived, and a vote is durable before it counts.
    pub(super) fn answer_heartbeat(
        &self,
        leader: NodeId,
        round: Round,
        agreed: LogIndex,
        effects: &mut Effects,
    ) {
        let outcome = AppendOutcome::Accepted { matched: self.queue.durable_part(agreed) };
        self.send(leader, WriteSeq::ZERO, Body::AppendReply { round, outcome }, effects);
    }

    /// Follows `leader`, which has sent a message in this term. Returns `false` if this node is a leader itself: two
    /// leaders in one term are impossible (Raft §5.2), so the message is ignored.
    pub(super) fn follow(&mut self, now: Instant, leader: NodeId, effects: &mut Effects) -> bool {
        match self.state {
            State::Leader(_) => return false,
            State::PreCandidate(_) | State::Candidate { .. } => self.step_down(now, effects),
            State::Follower => {}
        }
        if self.leader != Some(leader) {
            self.leader = Some(leader);
            self.refuse_forwarded_reads(effects);
        }
        self.expire_forwarded_reads(now, effects);
        self.leader_heard_at = now;
        self.blocks_candidate = false;
        self.lease_grant = LeaseGrant { to: Some(leader), until: now + self.config.election_timeout_min };
        self.election_timer.reset(now, &self.config);
        true
    }
}

impl Append {
    /// The last entry that the message speaks of.
    #[inline]
    fn last(&self) -> EntryId {
        self.entries.last().map_or(self.prev, |entry| entry.id)
    }

    /// Whether a leader of `term` can have sent this: indexes without gaps, terms that never decrease, valid
    /// memberships.
    pub(super) fn is_well_formed(&self, term: Term) -> bool {
        let mut previous = self.prev;
        self.entries.iter().all(|entry| {
            let adjacent = previous.index.0.checked_add(1) == Some(entry.id.index.0);
            let follows = adjacent && previous.term <= entry.id.term;
            previous = entry.id;
            let valid = match &entry.payload {
                Payload::Membership(membership) => membership.validate().is_ok(),
                Payload::Noop | Payload::Data(_) => true,
            };
            follows && valid
        }) && previous.term <= term
    }

    /// Whether the message has the entry `base`, if it has one at that index: what is compacted away is committed, so
    /// no correct leader has another (Raft §5.4.3).
    fn agrees_with(&self, base: EntryId) -> bool {
        let offset = base.index.0.checked_sub(self.prev.index.0).and_then(|offset| offset.checked_sub(1));
        let entry = offset.and_then(|offset| self.entries.get(usize::try_from(offset).ok()?));
        entry.is_none_or(|entry| entry.id == base)
    }

    /// The part of the message behind `base`, up to which everything is committed and compacted away, so that the
    /// leader agrees with it. `None` if no part is behind it.
    fn after(self, base: EntryId) -> Option<Self> {
        if base.index <= self.prev.index {
            return Some(self);
        }
        let compacted = usize::try_from(base.index.0 - self.prev.index.0).unwrap_or(usize::MAX);
        let mut entries = self.entries;
        if entries.len() < compacted {
            return None;
        }
        Some(Self { prev: base, entries: entries.split_off(compacted), ..self })
    }
}
