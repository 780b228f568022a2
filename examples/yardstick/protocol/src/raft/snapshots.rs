//! Log compaction, and the transfer of snapshots in chunks (Raft §7).

use super::leadership::Flow;
use super::membership::Configurations;
use super::{Output, Raft, State};
use crate::message::{Body, Chunk};
use crate::mistake::Mistake;
use seaworthy_sim::prelude::NodeId;
use seaworthy_sim::raft_state::{Bytes, EntryId, LogIndex};
use seaworthy_sim::replica::disk_content::{Snapshot, Write};

/// Each chunk takes a round trip, so the chunks of a large snapshot grow beyond `max_chunk_bytes`.
const MAX_CHUNKS: usize = 4;

/// A snapshot that a leader is sending.
pub(super) struct OutgoingSnapshot {
    pub(super) snapshot: Snapshot,
    /// How many bytes the follower has confirmed.
    offset: usize,
}

/// The beginning of a snapshot that a follower is receiving.
pub(super) struct PartialSnapshot {
    last: EntryId,
    bytes: Vec<u8>,
}

impl Raft {
    pub(crate) fn is_snapshot_due(&self, applied: LogIndex) -> bool {
        let since_last = applied.0 - self.snapshot().last.index.0;
        self.settings.snapshot_interval.is_some_and(|interval| interval.get() <= since_last)
    }

    /// Stores `data`, the state after the entry `applied`, and compacts the log.
    pub(crate) fn take_snapshot(&mut self, applied: LogIndex, data: Bytes) {
        if applied <= self.snapshot().last.index {
            return;
        }
        let term = self.log.term(applied).expect("the log holds all entries after the snapshot");
        let mut membership =
            self.log.membership_before(applied.next()).expect("the log has a snapshot").clone();
        if self.makes(Mistake::SnapshotTakesPreviousConfiguration)
            && applied < self.configurations.latest.index
        {
            membership = self.configurations.previous.members.clone();
        }
        let trailing_start = LogIndex(applied.0.saturating_sub(self.settings.trailing_entries));
        let compacted = self.compaction_limit().map_or(trailing_start, |limit| limit.min(trailing_start));
        let snapshot = Snapshot { last: EntryId { term, index: applied }, membership, data };
        self.write(Write::Snapshot { snapshot, compacted: compacted.max(self.log.base().index) });
    }

    /// A leader keeps the entries after a snapshot that it is sending, or the follower would need another snapshot.
    fn compaction_limit(&self) -> Option<LogIndex> {
        let State::Leader(leadership) = &self.state else { return None };
        let responsive = leadership.followers.values().filter(|progress| self.is_responsive(progress));
        responsive
            .filter_map(|progress| match &progress.flow {
                Flow::Snapshot(outgoing) => Some(outgoing.snapshot.last.index),
                Flow::Probe { .. } | Flow::Stream { .. } => None,
            })
            .min()
    }

    pub(super) fn start_snapshot(&mut self, to: NodeId) {
        let mut outgoing = OutgoingSnapshot { snapshot: self.snapshot().clone(), offset: 0 };
        if self.makes(Mistake::RestartedSnapshotKeepsOffset)
            && let Some(older) = self.outgoing_snapshot(to)
        {
            outgoing.offset = older.offset;
        }
        if self.makes(Mistake::RestartedSnapshotKeepsJoint)
            && let Some(older) = self.outgoing_snapshot(to)
        {
            let old = &older.snapshot.membership;
            let new = &mut outgoing.snapshot.membership;
            if old.voters.incoming == new.voters.incoming && old.learners == new.learners {
                new.clone_from(old);
            }
        }
        let Some(progress) = self.progress(to) else { return };
        progress.flow = Flow::Snapshot(outgoing);
        self.send_chunk(to);
    }

    /// Repeats the current chunk, or starts again if the log no longer continues the snapshot.
    pub(super) fn resend_chunk(&mut self, to: NodeId) {
        let base = self.log.base().index;
        if self.outgoing_snapshot(to).is_some_and(|outgoing| outgoing.snapshot.last.index < base) {
            self.start_snapshot(to);
        } else {
            self.send_chunk(to);
        }
    }

    pub(super) fn on_chunk_reply(&mut self, from: NodeId, last: EntryId, received: usize) {
        self.hear(from);
        let trusts_reply = self.makes(Mistake::ChunkReplyUnchecked);
        let Some(outgoing) = self.outgoing_snapshot(from) else { return };
        if outgoing.snapshot.last != last && !trusts_reply {
            return;
        }
        let is_progress = outgoing.offset < received;
        outgoing.offset = received;
        // Answering every reply with a chunk would keep duplicates circulating.
        if is_progress {
            self.send_chunk(from);
        }
    }

    fn send_chunk(&mut self, to: NodeId) {
        let max_chunk_bytes = self.settings.max_chunk_bytes;
        let Some(OutgoingSnapshot { snapshot, offset }) = self.outgoing_snapshot(to) else { return };
        let size = snapshot.data.len();
        let end = size.min(*offset + max_chunk_bytes.max(size.div_ceil(MAX_CHUNKS)));
        let chunk = Chunk {
            last: snapshot.last,
            membership: snapshot.membership.clone(),
            offset: *offset,
            bytes: Bytes::new(&snapshot.data[*offset..end]),
            is_final: end == size,
        };
        self.send_now(to, Body::Chunk(Box::new(chunk)));
    }

    /// The last index of the snapshot that this leader is sending to `to`.
    pub(super) fn outgoing_snapshot_end(&mut self, to: NodeId) -> Option<LogIndex> {
        self.outgoing_snapshot(to).map(|outgoing| outgoing.snapshot.last.index)
    }

    fn outgoing_snapshot(&mut self, to: NodeId) -> Option<&mut OutgoingSnapshot> {
        match &mut self.progress(to)?.flow {
            Flow::Snapshot(outgoing) => Some(outgoing),
            Flow::Probe { .. } | Flow::Stream { .. } => None,
        }
    }

    pub(super) fn expects_chunk(&self, chunk: &Chunk) -> bool {
        self.partial_snapshot
            .as_ref()
            .is_some_and(|partial| partial.last == chunk.last && partial.bytes.len() == chunk.offset)
    }

    pub(super) fn on_chunk(&mut self, leader: NodeId, chunk: Chunk) {
        let Chunk { last, membership, offset, bytes, is_final } = chunk;
        let covered = if self.makes(Mistake::MatchingSnapshotLowersCommit) {
            self.snapshot().last.index
        } else {
            self.commit
        };
        if last.index <= covered {
            return self.acknowledge_again(leader, self.commit);
        }
        let checks_log = offset == 0 || !self.makes(Mistake::LogCheckedAtFirstChunkOnly);
        if checks_log && self.log.term(last.index) == Some(last.term) {
            // The log stays, because the node may have acknowledged entries after the snapshot.
            self.commit = last.index;
            return self.acknowledge_again(leader, last.index);
        }
        if self.makes(Mistake::OlderSnapshotIgnored)
            && self.partial_snapshot.as_ref().is_some_and(|partial| last.index < partial.last.index)
        {
            return;
        }
        let continues_any = 0 < offset && self.makes(Mistake::ChunksMixed);
        let mut partial = match self.partial_snapshot.take() {
            Some(partial) if partial.last == last || continues_any => partial,
            _ => PartialSnapshot { last, bytes: Vec::new() },
        };
        if offset == partial.bytes.len() {
            partial.bytes.extend_from_slice(&bytes);
            if is_final {
                self.install(Snapshot { last, membership, data: partial.bytes.into() });
                return self.send(leader, Body::Accepted { matched: last.index });
            }
        }
        self.send_now(leader, Body::ChunkReply { last, received: partial.bytes.len() });
        self.partial_snapshot = Some(partial);
    }

    /// Replaces the whole log, including any configuration that is newer than the snapshot.
    fn install(&mut self, snapshot: Snapshot) {
        let last = snapshot.last.index;
        if self.makes(Mistake::LogCheckedAtFirstChunkOnly)
            && self.log.term(last) == Some(snapshot.last.term)
            && last < self.log.last().index
        {
            // The disk would keep the entries that follow a matching snapshot.
            self.write(Write::Truncate { after: last });
        }
        self.write(Write::Snapshot { snapshot: snapshot.clone(), compacted: last });
        self.track_log_write(self.commit);
        self.commit = last;
        self.configurations = Configurations::load(&self.log);
        self.outputs.push(Output::Restore(snapshot));
    }
}
