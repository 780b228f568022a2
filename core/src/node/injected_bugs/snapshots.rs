//! Bugs of snapshots and of nodes that have lost their disk.

use super::super::Node;
use super::super::role_state::State;
use crate::effect::{Effects, Event, HardState, Record};
use crate::injected_bug::{Bug, Bugs};
use crate::input::{Input, SnapshotCheck};
use crate::message::{Body, Message, SnapshotChunk};
use crate::snapshot::{EncodedState, Snapshot, StatePart};
use crate::types::{Instant, LogIndex, NodeId, WriteSeq};
use alloc::vec::Vec;
use core::ops::ControlFlow::{self, Break, Continue};

impl<B: Bugs> Node<B> {
    /// The layer above has taken a snapshot, or has decoded a received one.
    pub(super) fn distort_snapshot_input(
        &mut self,
        now: Instant,
        input: &Input,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let bugs = self.bugs;
        match input {
            Input::SnapshotTaken { .. } if bugs.has(Bug::SnapshotWithOldMembership) => {
                let covered = self.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last.index);
                let old = self.configurations.at(covered).clone();
                self.react(now, input.clone(), effects);
                for write in &mut effects.writes {
                    if let Record::Snapshot { snapshot, .. } = &mut write.record
                        && let Some(pending) = &mut self.pending_snapshot
                    {
                        snapshot.membership = old.clone();
                        pending.snapshot.membership = old.clone();
                    }
                }
                Break(())
            }
            Input::SnapshotChecked { id, check: SnapshotCheck::Usable(_) } => {
                let is_stale = id.last.index <= self.commit;
                let ignores_log =
                    bugs.has(Bug::InstallsStaleSnapshot) || !is_stale && bugs.has(Bug::InstallDiscardsSuffix);
                let learners = self.configurations.latest().learners.clone();
                let log_before = self.log.clone();
                let commit_before = self.commit;
                let pending = self.pending_snapshot.clone();
                if ignores_log && !self.is_blank() {
                    // Act as if the log contained none of the entries that the snapshot covers.
                    self.log = Default::default();
                    self.commit = LogIndex::ZERO;
                }
                self.react(now, input.clone(), effects);
                let is_installed = |event: &Event| matches!(event, Event::SnapshotInstalled { .. });
                if !effects.events.iter().any(is_installed) {
                    if ignores_log {
                        self.log = log_before;
                        self.commit = commit_before;
                    }
                    return Break(());
                }
                self.commit = self.commit.min(self.log.last().index);
                if bugs.has(Bug::OwnSnapshotReplacesInstalled) {
                    self.pending_snapshot = pending;
                }
                let voters = &self.configurations.latest().voters;
                self.takes_itself_for_voter |= bugs.has(Bug::LearnerPromotesItself)
                    && !voters.contains(self.config.id)
                    && learners.contains(&self.config.id)
                    && learners.iter().any(|learner| voters.contains(*learner));
                if bugs.has(Bug::SnapshotRestoresTerm) {
                    let term = id.last.term;
                    self.write_hard_state(HardState { term, ..self.hard_state }, effects);
                }
                Break(())
            }
            _ => Continue(()),
        }
    }

    /// A leader sends a part of a snapshot, or a follower answers that it lacks a snapshot or a part of it.
    pub(super) fn distort_snapshot_message(
        &mut self,
        now: Instant,
        message: &mut Message,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        match &mut message.body {
            Body::InstallSnapshot(chunk) => self.distort_chunk(now, message.from, chunk, effects),
            Body::SnapshotReply { .. } if self.bugs.has(Bug::SnapshotReplyLowersNext) => {
                if let State::Leader(leadership) = &mut self.state
                    && let Some(follower) = leadership.follower_mut(message.from)
                    && follower.is_receiving_snapshot()
                {
                    follower.next = follower.next.previous();
                }
                Continue(())
            }
            Body::Blank { incarnation, .. } if self.bugs.has(Bug::WipedNodeAccepted) => {
                let State::Leader(leadership) = &self.state else { return Continue(()) };
                let mut followers = leadership.followers.iter();
                let Some(position) = followers.position(|follower| follower.node == message.from) else {
                    return Continue(());
                };
                if leadership.followers[position].newcomer != Some(*incarnation) {
                    self.welcome_newcomer(position, *incarnation, effects);
                }
                Break(())
            }
            _ => Continue(()),
        }
    }

    fn distort_chunk(
        &mut self,
        now: Instant,
        from: NodeId,
        chunk: &mut SnapshotChunk,
        effects: &mut Effects,
    ) -> ControlFlow<()> {
        let bugs = self.bugs;
        let last = chunk.snapshot.last;
        if bugs.has(Bug::WipedNodeAccepted) {
            chunk.newcomer = Some(self.incarnation);
        }
        if let Some(incoming) = &self.incoming_snapshot
            && bugs.has(Bug::SnapshotsMixed)
        {
            chunk.snapshot = incoming.id;
        }
        if bugs.has(Bug::SnapshotRestartsAfterLoss) {
            self.incoming_snapshot
                .take_if(|incoming| !incoming.is_complete && incoming.received < chunk.offset);
        }
        if bugs.has(Bug::ChunkOffsetIgnored) {
            self.take_chunk_anywhere(now, from, chunk, effects);
            return Break(());
        }
        if self.is_blank() {
            return Continue(());
        }
        if last.index <= self.log.last().index
            && self.commit < last.index
            && bugs.has(Bug::ConflictingLogKept)
        {
            if self.follow(now, from, effects) {
                self.raise_commit(last.index, effects);
                self.acknowledge(from, chunk.round, last.index, effects);
            }
            return Break(());
        }
        let is_stale = last.index <= self.commit;
        if is_stale && bugs.has(Bug::SnapshotSentEndlessly) && self.follow(now, from, effects) {
            let SnapshotChunk { round, snapshot, .. } = *chunk;
            let reply = Body::SnapshotReply { round, snapshot, received: 0, refusal: None };
            self.send(from, WriteSeq::ZERO, reply, effects);
            return Break(());
        }
        if bugs.has(Bug::PartialSnapshotStored)
            && self.log.last().index < last.index
            && chunk.offset == 0
            && (1..chunk.snapshot.size).contains(&(chunk.bytes.len() as u64))
            && let Some(bytes) = chunk.bytes.read()
        {
            let partial = Snapshot { last, membership: chunk.membership.clone(), data: bytes.into() };
            self.queue.write_snapshot(partial, last.index, effects);
        }
        if bugs.has(Bug::InstallsStaleSnapshot) || !is_stale && bugs.has(Bug::InstallDiscardsSuffix) {
            // Act as if the log contained none of the entries that the snapshot covers.
            let log = core::mem::take(&mut self.log);
            let commit = core::mem::take(&mut self.commit);
            self.on_install_snapshot(now, from, chunk.clone(), effects);
            self.log = log;
            self.commit = commit;
            return Break(());
        }
        Continue(())
    }

    /// Appends the chunk to what has arrived, whatever its offset, answers that it is in its place, and takes the result
    /// for the snapshot.
    fn take_chunk_anywhere(
        &mut self,
        now: Instant,
        from: NodeId,
        chunk: &mut SnapshotChunk,
        effects: &mut Effects,
    ) {
        let incoming = self.incoming_snapshot.as_ref().filter(|incoming| incoming.id == chunk.snapshot);
        let end = chunk.offset.saturating_add(chunk.bytes.len() as u64);
        chunk.offset = incoming.map_or(0, |incoming| incoming.received);
        self.on_install_snapshot(now, from, chunk.clone(), effects);
        for send in &mut effects.sends {
            if let Body::SnapshotReply { received, .. } = &mut send.message.body {
                *received = end;
            }
        }
        for event in &mut effects.events {
            if let Event::SnapshotReceived { snapshot } = event
                && let Some(incoming) = &mut self.incoming_snapshot
            {
                let bytes: Vec<u8> = snapshot.chunks.iter().filter_map(StatePart::read).flatten().collect();
                snapshot.id.checksum = EncodedState::from(bytes).checksum();
                incoming.id = snapshot.id;
            }
        }
    }
}
