//! Linearizable reads with ReadIndex, at the leader and through followers (thesis §6.4).

use super::leadership::Leadership;
use super::{Output, Raft, State};
use crate::message::Body;
use crate::mistake::Mistake;
use seaworthy_sim::prelude::NodeId;
use seaworthy_sim::raft_state::LogIndex;
use std::collections::VecDeque;

/// A read that waits until a quorum has answered a heartbeat that was sent after the read arrived.
pub(super) struct PendingRead {
    reader: Reader,
    index: LogIndex,
    round: u64,
}

enum Reader {
    Local { context: Vec<u8> },
    Follower { node: NodeId, id: u64 },
}

/// The reads for which a follower has asked the leader, oldest first.
pub(super) struct ForwardedReads {
    next_id: u64,
    contexts: VecDeque<(u64, Vec<u8>)>,
}

impl ForwardedReads {
    pub(super) fn starting_at(first_id: u64) -> Self {
        Self { next_id: first_id, contexts: VecDeque::new() }
    }

    /// Replies can be lost, so the oldest read makes room once there are `limit` reads. Returns the id of that read.
    fn make_room(&mut self, limit: usize) -> Option<u64> {
        if self.contexts.len() < limit {
            return None;
        }
        self.contexts.pop_front().map(|(id, _)| id)
    }

    fn new_id(&mut self) -> u64 {
        let id = self.next_id;
        self.next_id = id.wrapping_add(1);
        id
    }

    /// Forgets the waiting reads, and hands out their ids again.
    pub(super) fn rewind(&mut self) {
        self.next_id = self.contexts.front().map_or(self.next_id, |(id, _)| *id);
        self.contexts.clear();
    }

    fn remove(&mut self, id: u64) -> Option<Vec<u8>> {
        let position = self.contexts.iter().rposition(|(waiting, _)| *waiting == id)?;
        self.contexts.remove(position).map(|(_, context)| context)
    }
}

impl Raft {
    pub(super) fn start_read(&mut self, context: Vec<u8>) {
        if self.is_leader() {
            self.queue_read(Reader::Local { context });
        } else if let Some(leader) = self.leader {
            let evicted = self.forwarded_reads.make_room(self.settings.max_pending_reads);
            let id = match evicted {
                Some(id) if self.makes(Mistake::EvictedIdReused) => id,
                _ => self.forwarded_reads.new_id(),
            };
            self.forwarded_reads.contexts.push_back((id, context));
            self.send_now(leader, Body::ReadIndex { id });
        }
    }

    pub(super) fn on_read_index(&mut self, from: NodeId, id: u64) {
        self.queue_read(Reader::Follower { node: from, id });
    }

    pub(super) fn on_read_index_reply(&mut self, id: u64, index: LogIndex) {
        if let Some(context) = self.forwarded_reads.remove(id) {
            self.outputs.push(Output::ConfirmRead { context, index });
        }
    }

    fn queue_read(&mut self, reader: Reader) {
        let State::Leader(leadership) = &mut self.state else { return };
        // Until the first entry of the term is committed, the commit index can be behind that of an earlier leader.
        let index = self.commit.max(leadership.term_start);
        let round = leadership.round + 1;
        leadership.reads.push_back(PendingRead { reader, index, round });
        self.confirm_reads();
    }

    /// Releases the reads whose round a quorum has answered. The reads that arrive during a round share the next one.
    ///
    /// A read also waits until its index is committed. The next leader's log may be shorter, so a follower could wait for it forever.
    pub(super) fn confirm_reads(&mut self) {
        while let State::Leader(leadership) = &self.state
            && let Some(oldest) = leadership.reads.front()
        {
            if leadership.round < oldest.round {
                self.send_heartbeats();
            } else if oldest.index <= self.commit && self.is_round_confirmed(leadership, oldest.round) {
                self.release_oldest_read();
            } else {
                return;
            }
        }
    }

    fn is_round_confirmed(&self, leadership: &Leadership, round: u64) -> bool {
        // The only voter without a progress is the leader itself.
        let has_answered =
            |node| leadership.followers.get(&node).is_none_or(|progress| round <= progress.round);
        if self.makes(Mistake::SoleVoterShortcut) && self.configurations.latest.voters().count() == 1 {
            return true;
        }
        if self.makes(Mistake::ReadIgnoresOutgoingVoters) {
            return self.members().voters.incoming.reached_by_quorum(|node| has_answered(node).into()) != 0;
        }
        self.configurations.latest.is_quorum(has_answered)
    }

    fn release_oldest_read(&mut self) {
        let State::Leader(leadership) = &mut self.state else { return };
        let Some(PendingRead { reader, index, .. }) = leadership.reads.pop_front() else { return };
        match reader {
            Reader::Local { context } => self.outputs.push(Output::ConfirmRead { context, index }),
            Reader::Follower { node, id } => self.send_now(node, Body::ReadIndexReply { id, index }),
        }
    }
}
