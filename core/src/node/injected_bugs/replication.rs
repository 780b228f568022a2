//! Bugs of replication and of the commit index.

use super::super::Node;
use super::super::follower_replication::Append;
use super::super::progress::{Progress, ProgressState};
use super::super::role_state::State;
use super::Before;
use crate::effect::{Effects, Event, Record, Send};
use crate::injected_bug::{Bug, Bugs};
use crate::message::{AppendOutcome, Body, Entry, Message, Payload};
use crate::types::{EntryId, Instant, LogIndex, NodeId, Round, Term, WriteSeq};
use alloc::vec::Vec;
use core::ops::ControlFlow::{self, Break, Continue};

impl<B: Bugs> Node<B> {
    /// Before the rules for terms see a message: a voter that knows no new leader yet answers the old one in its term.
    pub(super) fn continue_catch_up(
        &mut self,
        now: Instant,
        message: &Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let own_term = self.hard_state.term;
        if self.bugs.has(Bug::CatchUpOutlivesVote)
            && matches!((&self.state, &message.body), (State::Follower, Body::AppendEntries { .. }))
            && self.hard_state.vote.is_some()
            && self.leader.is_none()
            && (self.log.last().term..own_term).contains(&message.term)
        {
            self.hard_state.term = message.term;
            self.on_current_message(now, message.clone(), effects);
            self.hard_state.term = own_term;
            self.leader = None;
            return Break(());
        }
        Continue(())
    }

    /// Before the rules for terms see a message: a former leader goes on with a follower whose answer is late.
    pub(super) fn continue_replication(&self, message: &Message, effects: &mut Effects) {
        if self.bugs.has(Bug::ReplicatesInOldTerm)
            && message.term < self.hard_state.term
            && let Body::AppendReply { round, outcome: AppendOutcome::Accepted { matched } } = message.body
            && let Some(term) = self.log.term(matched)
            && let entries @ [_, ..] = self.log.slice(matched.next(), self.config.max_batch_entries)
        {
            let prev = EntryId { term, index: matched };
            let body = Body::AppendEntries { prev, entries: entries.to_vec(), commit: self.commit, round };
            self.send_in_term(message.term, message.from, WriteSeq::ZERO, body, effects);
        }
    }

    /// A follower gets entries.
    pub(super) fn distort_append(
        &mut self,
        now: Instant,
        message: &mut Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let from = message.from;
        let Body::AppendEntries { prev, entries, commit, round } = &mut message.body else {
            return Continue(());
        };
        let bugs = self.bugs;
        let mut append =
            Append { prev: *prev, entries: core::mem::take(entries), commit: *commit, round: *round };
        if !append.is_well_formed(self.hard_state.term) {
            return Break(());
        }
        if let State::Leader(_) = self.state {
            if bugs.has(Bug::StaleAppendObeyed) {
                self.replace_conflicting_entries(append.entries, effects);
            }
            return Break(());
        }
        let base = self.log.base();
        let last = self.log.last();
        if append.prev == EntryId::ZERO && EntryId::ZERO < base && bugs.has(Bug::FirstAppendTakenAgain) {
            append.move_behind(last);
        }
        if append.prev.index < base.index && bugs.has(Bug::CompactedIsConflict) {
            self.truncate_anything(base.index);
        }
        let committed = self.commit;
        if self.log.contains(append.prev) && !append.entries.is_empty() && bugs.has(Bug::TruncatesAlways) {
            self.truncate_anything(append.prev.index);
        }
        let configurations = self.configurations.clone();
        let in_range = base.index <= append.prev.index && append.prev.index <= last.index;
        let leader_commit = append.commit;
        let sent = effects.sends.len();
        // Terms that descend along a log would end the node, not show the bug.
        let held = self.log.term(append.prev.index);
        let ascends = append.entries.first().is_none_or(|entry| held <= Some(entry.id.term));
        if in_range && ascends && !self.is_blank() && bugs.has(Bug::NoPrevTermCheck) {
            self.follow(now, from, effects);
            self.take_entries(from, append, effects);
        } else if append.entries.is_empty()
            && held.is_some_and(|held| held != append.prev.term)
            && bugs.has(Bug::HeartbeatSkipsLogCheck)
        {
            self.follow(now, from, effects);
            self.answer_heartbeat(from, append.round, append.prev.index, effects);
        } else {
            self.on_append_entries(now, from, append, effects);
        }
        if bugs.has(Bug::TruncatesAlways) {
            self.commit = self.commit.max(committed);
        }
        let rolled_back = self.configurations.latest_index() < configurations.latest_index();
        if rolled_back && bugs.has(Bug::MembershipNotRolledBack) {
            self.configurations = configurations;
        }
        for position in sent..effects.sends.len() {
            self.distort_append_answer(leader_commit, position, effects);
        }
        Break(())
    }

    /// Removes all entries after `last`, also committed ones, unless the oldest configuration is among them: then no
    /// configuration would be left.
    fn truncate_anything(&mut self, last: LogIndex) {
        let mut configurations = self.configurations.clone();
        configurations.truncate(last.next());
        if configurations.latest_index() <= last {
            self.configurations = configurations;
            self.log.truncate(last.next());
            self.commit = self.commit.min(last);
        }
    }

    /// What a follower has just answered to entries, in the send at `position`.
    fn distort_append_answer(&mut self, leader_commit: LogIndex, position: usize, effects: &mut Effects) {
        let bugs = self.bugs;
        let last = self.log.last().index;
        let own_commit = self.commit;
        let Send { after, message } = &mut effects.sends[position];
        let Body::AppendReply { outcome, .. } = &mut message.body else { return };
        let mut commit = own_commit;
        match outcome {
            AppendOutcome::Accepted { matched } => {
                if bugs.has(Bug::CommitsUnverified) {
                    commit = own_commit.max(leader_commit.min(last));
                }
                if bugs.has(Bug::CommitRegresses) {
                    commit = leader_commit.min(*matched);
                }
                if bugs.has(Bug::AcksWholeLog) {
                    *matched = last;
                    *after = self.queue.covering(last);
                }
            }
            AppendOutcome::Rejected { hint, .. } => {
                if bugs.has(Bug::CommitsAtRefusal) {
                    commit = own_commit.max(leader_commit.min(last));
                }
                if bugs.has(Bug::ConservativeHint) {
                    *hint = self.log.get(commit).map_or(EntryId::ZERO, |entry| entry.id);
                }
            }
        }
        if commit != own_commit {
            self.commit = commit;
            effects.events.push(Event::Committed { index: commit });
        }
    }

    /// A leader gets the answer of a follower.
    pub(super) fn distort_append_reply(
        &mut self,
        now: Instant,
        message: &mut Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let from = message.from;
        let bugs = self.bugs;
        let current_round = self.round();
        let last = self.log.last().index;
        let State::Leader(leadership) = &mut self.state else { return Continue(()) };
        let Some(follower) = leadership.follower_mut(from) else { return Continue(()) };
        let answers = matches!(message.body, Body::AppendReply { .. } | Body::SnapshotReply { .. });
        if answers && bugs.has(Bug::AnyRoundConfirms) {
            follower.answered = current_round;
        }
        let Body::AppendReply { round, outcome } = &mut message.body else { return Continue(()) };
        match outcome {
            AppendOutcome::Accepted { matched } if *matched <= last => {
                if bugs.has(Bug::CommitWaitsForLeadersDisk) {
                    *matched = self.queue.durable_index().min(*matched);
                }
                let round = *round;
                let outcome = *outcome;
                return self.distort_accepted_entries(now, from, round, outcome, effects);
            }
            AppendOutcome::Accepted { .. } => {}
            AppendOutcome::Rejected { refused, hint } => {
                if hint.index < follower.matched && bugs.has(Bug::LateRefusalMeansLoss) {
                    follower.state = ProgressState::LostState;
                }
                if follower.contradicts_acknowledgement(hint.index, *round) {
                    if bugs.has(Bug::LostAcknowledgementIgnored) {
                        *follower = Progress::new(from, hint.index, now);
                    } else if bugs.has(Bug::ConservativeHint) {
                        // The hint is only cautious: the follower has lost nothing.
                        *hint = EntryId {
                            term: self.log.term(follower.matched).unwrap_or(hint.term),
                            index: follower.matched,
                        };
                    }
                }
                if !follower.is_current_refusal(*refused) {
                    return Continue(());
                }
                let agreed =
                    self.log.last_possible_match(*hint).map_or(LogIndex::ZERO, |agreed| agreed.index);
                let next = agreed.min(refused.previous()).max(follower.matched).next();
                if bugs.has(Bug::LateRefusalRestartsSearch) {
                    follower.next = follower.next.max(next);
                }
                let lacks_base = next == self.log.base().index;
                if bugs.has(Bug::NoBacktracking) {
                    follower.refused(*refused);
                } else if lacks_base && bugs.has(Bug::EmptyAppendAtBase) {
                    follower.refused(next.previous());
                } else {
                    return Continue(());
                }
                self.record_contact(now, from, *round);
                self.confirm_reads(now, effects);
                self.replicate_to_node(from, effects);
                if lacks_base && bugs.has(Bug::EmptyAppendAtBase) {
                    self.send_empty_append_at_base(from, effects);
                }
                return Break(());
            }
        }
        Continue(())
    }

    /// A follower has accepted entries of the leader's log.
    fn distort_accepted_entries(
        &mut self,
        now: Instant,
        from: NodeId,
        round: Round,
        outcome: AppendOutcome,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let bugs = self.bugs;
        let AppendOutcome::Accepted { matched } = outcome else { return Continue(()) };
        let State::Leader(leadership) = &mut self.state else { return Continue(()) };
        let Some(follower) = leadership.follower_mut(from) else { return Continue(()) };
        if bugs.has(Bug::MatchRegresses) {
            follower.matched = matched;
            follower.next = matched.next();
        }
        let keeps_next = bugs.has(Bug::NextNotRaised);
        let keeps_contact = matched <= follower.matched && bugs.has(Bug::ContactNeedsNewEntries);
        if !keeps_next && !keeps_contact {
            return Continue(());
        }
        let next = follower.next;
        let contact = follower.contact;
        self.on_append_reply(now, from, round, outcome, effects);
        if let State::Leader(leadership) = &mut self.state
            && let Some(follower) = leadership.follower_mut(from)
        {
            if keeps_next {
                follower.next = next;
            } else {
                follower.contact = contact;
            }
        }
        Break(())
    }

    /// After a step: what it sent to followers, and how far a leader has committed.
    pub(super) fn distort_replication(&mut self, now: Instant, before: &Before, effects: &mut Effects) {
        let bugs = self.bugs;
        for send in &mut effects.sends {
            let Body::AppendReply { outcome: AppendOutcome::Accepted { .. }, .. } = send.message.body else {
                continue;
            };
            if bugs.has(Bug::AckNotGated) {
                send.after = WriteSeq::ZERO;
            }
        }
        self.distort_durable_index(before, effects);
        if let State::Leader(old) = &before.state
            && before.hard_state.term < self.hard_state.term
            && bugs.has(Bug::HeartbeatInForeignTerm)
        {
            for follower in &old.followers {
                let prev = self.log.last();
                let commit = self.commit;
                let round = old.round;
                let heartbeat = Body::AppendEntries { prev, entries: Vec::new(), commit, round };
                self.send(follower.node, WriteSeq::ZERO, heartbeat, effects);
            }
        }
        if let State::Leader(_) = self.state {
            self.distort_commit(now, before, effects);
            self.distort_sends(before, effects);
        }
    }

    /// After a step that may have replaced entries: what is believed to be durable.
    fn distort_durable_index(&mut self, before: &Before, effects: &mut Effects) {
        let last = self.log.last().index;
        if self.bugs.has(Bug::LateWriteConfirmsReplacement) {
            for (seq, end) in &mut self.queue.appends {
                let written = before.appends.iter().find(|(earlier, _)| earlier == seq);
                *end = written.map_or(*end, |(_, end)| *end.min(&last));
            }
        }
        let replaces = effects.writes.iter().any(|write| matches!(write.record, Record::Append(_)));
        if replaces
            && self.queue.durable_index < before.durable_index
            && self.bugs.has(Bug::DurableIndexNotLowered)
        {
            self.queue.durable_index = before.durable_index.min(last);
            for send in &mut effects.sends {
                if let Body::AppendReply { outcome: AppendOutcome::Accepted { matched }, .. } =
                    send.message.body
                    && matched <= self.queue.durable_index
                {
                    send.after = WriteSeq::ZERO;
                }
            }
        }
    }

    fn distort_commit(&mut self, now: Instant, before: &Before, effects: &mut Effects) {
        let bugs = self.bugs;
        if bugs.has(Bug::LeaderCountsUnpersisted) {
            let durable = core::mem::replace(&mut self.queue.durable_index, self.log.last().index);
            self.advance_commit(now, effects);
            self.queue.durable_index = durable;
        }
        if bugs.has(Bug::CommitsEarlierTerm) {
            let agreed = self.quorum_index();
            if self.commit < agreed {
                self.commit_as_leader(now, agreed, effects);
            }
        }
        if bugs.has(Bug::HalfIsQuorum) || bugs.has(Bug::UnsortedQuorum) {
            let agreed = self.middle_index();
            if self.commit < agreed && self.log.term(agreed) == Some(self.hard_state.term) {
                self.commit_as_leader(now, agreed, effects);
            }
        }
        let first = before.commit.next();
        if first <= self.commit
            && self.log.term(first) < Some(self.hard_state.term)
            && bugs.has(Bug::CommitStopsAtEarlierTerm)
        {
            let committed = (first.0..=self.commit.0).filter_map(|index| self.log.get(LogIndex(index)));
            let bytes = committed.map(Entry::size).sum::<usize>();
            if let State::Leader(leadership) = &mut self.state {
                leadership.uncommitted_bytes += bytes;
            }
            self.commit = before.commit;
            effects.events.retain(|event| !matches!(event, Event::Committed { .. }));
            for send in &mut effects.sends {
                if let Body::AppendEntries { commit, .. } = &mut send.message.body {
                    *commit = before.commit.min(*commit);
                }
            }
        }
        if bugs.has(Bug::UncommittedBytesLeak) {
            let committed = (first.0..=self.commit.0).filter_map(|index| self.log.get(LogIndex(index)));
            let leaked = committed
                .filter(|entry| !matches!(entry.payload, Payload::Data(_)))
                .map(Entry::size)
                .sum::<usize>();
            if let State::Leader(leadership) = &mut self.state {
                leadership.uncommitted_bytes += leaked;
            }
        }
    }

    /// The matched index of the voter in the middle of the list, which a bug may leave unsorted. If the number of
    /// voters is even, only half of them need to have reached that index.
    fn middle_index(&self) -> LogIndex {
        let State::Leader(leadership) = &self.state else { return LogIndex::ZERO };
        let me = self.config.id;
        let own_index = self.queue.durable_index().0;
        let voters = self.voters();
        let matched =
            |voter: &NodeId| leadership.value_of(*voter, me, own_index, |follower| follower.matched.0);
        let mut held: Vec<u64> = voters.incoming.voters().iter().map(matched).collect();
        if !self.bugs.has(Bug::UnsortedQuorum) {
            held.sort();
        }
        LogIndex(held[held.len() / 2])
    }

    fn distort_sends(&mut self, before: &Before, effects: &mut Effects) {
        let bugs = self.bugs;
        let State::Leader(leadership) = &mut self.state else { return };
        if bugs.has(Bug::PacksWithGap) {
            for send in &mut effects.sends {
                let Body::AppendEntries { prev, entries, .. } = &mut send.message.body else { continue };
                let candidates = self.log.slice(prev.index.next(), self.config.max_batch_entries);
                if !entries.is_empty() && entries.len() < candidates.len() {
                    entries.extend(candidates.last().cloned());
                }
            }
        }
        if bugs.has(Bug::AddressLeak) && !effects.sends.is_empty() {
            let address = leadership.followers.as_ptr() as usize;
            // All bits count: an allocator puts equal blocks at equal distances, so a remainder alone may never change.
            let first = effects.sends[address.count_ones() as usize % effects.sends.len()].message.to;
            // The messages to each follower keep their order.
            effects.sends.sort_by_key(|send| send.message.to != first);
        }
        let State::Leader(old) = &before.state else { return };
        if old.heartbeat_at != leadership.heartbeat_at && bugs.has(Bug::HeartbeatsEndAtSnapshot) {
            let mut followers = leadership.followers.iter();
            if let Some(receiving) = followers.find(|follower| follower.is_receiving_snapshot()) {
                effects.sends.retain(|send| send.message.to <= receiving.node);
            }
        }
        if bugs.has(Bug::ChunkSentOnce) {
            let is_repeated = |send: &Send| {
                let Body::InstallSnapshot(chunk) = &send.message.body else { return false };
                let state = old.follower(send.message.to).map(|follower| &follower.state);
                let Some(ProgressState::Snapshot(transfer)) = state else { return false };
                let is_chunk = !chunk.bytes.is_empty() && transfer.id == chunk.snapshot;
                is_chunk && transfer.sent.is_some_and(|sent| chunk.offset < sent)
            };
            effects.sends.retain(|send| !is_repeated(send));
        }
        if bugs.has(Bug::CompactedLogNotProbed) {
            let base = self.log.base();
            let is_probe = |send: &Send| {
                let Body::AppendEntries { prev, .. } = &send.message.body else { return false };
                let follower = leadership.followers.iter().find(|follower| follower.node == send.message.to);
                *prev == base && follower.is_some_and(|follower| follower.matched == LogIndex::ZERO)
            };
            effects.sends.retain(|send| base == EntryId::ZERO || !is_probe(send));
        }
        if bugs.has(Bug::EmptyAppendAtBase) {
            let base = self.log.base().index;
            let probed = old.followers.iter().filter(|old| old.next == base && !old.is_receiving_snapshot());
            for follower in probed {
                self.send_empty_append_at_base(follower.node, effects);
            }
        }
    }

    /// Replaces the snapshot that `node` has just been sent by an AppendEntries without entries.
    fn send_empty_append_at_base(&mut self, node: NodeId, effects: &mut Effects) {
        let State::Leader(leadership) = &mut self.state else { return };
        let round = leadership.round;
        let Some(follower) = leadership.follower_mut(node) else { return };
        let base = self.log.base().index;
        for Send { message, .. } in effects.sends.iter_mut().filter(|send| send.message.to == node) {
            if let Body::InstallSnapshot(_) = message.body {
                let prev = EntryId { term: Term::ZERO, index: base.previous() };
                message.body = Body::AppendEntries { prev, entries: Vec::new(), commit: self.commit, round };
                follower.next = base;
                follower.state =
                    ProgressState::Probe { sent: Some((base.previous(), 0)), until: LogIndex::ZERO };
            }
        }
    }
}

impl Append {
    /// Makes the entries follow `last`, as if they were new.
    fn move_behind(&mut self, last: EntryId) {
        self.prev = last;
        let mut index = last.index;
        for entry in &mut self.entries {
            index = index.next();
            entry.id = EntryId { term: entry.id.term.max(last.term), index };
        }
    }
}
