//! How much of the log is durable.

use super::Raft;
use crate::message::Body;
use crate::mistake::Mistake;
use seaworthy_sim::prelude::{NodeId, WriteSeq};
use seaworthy_sim::raft_state::LogIndex;
use std::collections::VecDeque;

/// Follows the writes of the log on their way to the disk.
pub(super) struct Durability {
    /// The disk agrees with the log up to this entry.
    pub(super) index: LogIndex,
    /// The writes that are under way, each with the entry up to which it makes the log durable.
    unsynced: VecDeque<(WriteSeq, LogIndex)>,
}

impl Durability {
    pub(super) fn new(index: LogIndex) -> Self {
        Self { index, unsynced: VecDeque::new() }
    }

    pub(super) fn on_persisted(&mut self, seq: WriteSeq) {
        while let Some((_, index)) = self.unsynced.pop_front_if(|(write, _)| *write <= seq) {
            self.index = index;
        }
    }
}

impl Raft {
    /// Notes that the last write replaces or adds all entries after `kept`.
    pub(super) fn track_log_write(&mut self, kept: LogIndex) {
        self.durability.index = self.durability.index.min(kept);
        let is_install = self.log.is_empty();
        let keeps_unsynced = self.makes(Mistake::TruncationKeepsUnsynced)
            || (is_install && self.makes(Mistake::InstallKeepsUnsynced));
        if !keeps_unsynced {
            for (_, index) in &mut self.durability.unsynced {
                *index = kept.min(*index);
            }
        }
        self.durability.unsynced.push_back((self.last_write, self.log.last().index));
    }

    /// Acknowledges entries that the node already had. If they are durable, the reply need not wait for later writes.
    pub(super) fn acknowledge_again(&mut self, leader: NodeId, matched: LogIndex) {
        let is_term_durable = self.vote_write <= self.durable_write;
        if is_term_durable && matched <= self.durability.index {
            self.send_now(leader, Body::Accepted { matched });
        } else {
            self.send(leader, Body::Accepted { matched });
        }
    }
}
