//! Reads that bypass the log (thesis §6.4). Each waits until a majority has answered a probe that was sent after it arrived.

use super::{Body, Output, Raft};
use seaworthy_sim::prelude::{NodeId, Role};
use seaworthy_sim::raft_state::LogIndex;

pub(super) struct PendingRead {
    id: u64,
    round: u64,
    index: LogIndex,
}

impl Raft {
    /// Begins a read, which ends with [`Output::ReadConfirmed`] or [`Output::ReadRefused`].
    pub fn begin_read(&mut self, id: u64) {
        if self.role != Role::Leader {
            return self.outputs.push(Output::ReadRefused { id });
        }
        // Everything that earlier leaders committed comes before this leader's no-op.
        let earliest = if self.config.bugs.reads_before_commit { LogIndex::ZERO } else { self.term_start };
        self.round += 1;
        self.reads.push_back(PendingRead { id, round: self.round, index: self.commit.max(earliest) });
        self.probe();
    }

    /// Sends the latest round, if a read waits for it.
    pub(super) fn probe(&mut self) {
        self.confirm_reads();
        if !self.reads.is_empty() {
            for follower in Vec::from_iter(self.followers.keys().copied()) {
                self.send(follower, Body::Probe { round: self.round });
            }
        }
    }

    pub(super) fn on_probed(&mut self, follower: NodeId, round: u64) {
        if let Some(progress) = self.followers.get_mut(&follower) {
            progress.round = progress.round.max(round);
            self.confirm_reads();
        }
    }

    pub(super) fn refuse_reads(&mut self) {
        self.outputs.extend(self.reads.drain(..).map(|read| Output::ReadRefused { id: read.id }));
    }

    fn confirm_reads(&mut self) {
        let answered =
            self.majority_value(|voter| self.followers.get(&voter).map_or(self.round, |it| it.round));
        let confirmed = self.reads.partition_point(|read| read.round <= answered);
        for PendingRead { id, index, .. } in self.reads.drain(..confirmed) {
            self.outputs.push(Output::ReadConfirmed { id, index });
        }
    }
}
