//! What the checkers of progress know about the scenario.

use crate::base::cluster::quorums::Quorums;
use crate::base::time::Span;

/// What may be expected of a system in one scenario.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ProgressSettings {
    /// The longest election timeout, by the slowest clock. It is the unit of all deadlines.
    pub(crate) timeout: Span,
    /// The shortest election timeout, by the fastest clock.
    pub(crate) shortest_timeout: Span,
    /// By how much the election timeouts of the node with the fastest clock vary.
    pub(crate) timeout_spread: Span,
    /// Whether nodes raise their terms only after they have won a pre-vote.
    pub(crate) pre_vote: bool,
    /// Whether followers answer linearizable reads, and the limit of pending reads has room for those of all clients.
    pub(crate) followers_read: bool,
    /// The most bytes of a snapshot in one message.
    pub(crate) chunk_bytes: u64,
    pub(crate) quorums: Quorums,
    /// The number of clients of the workload.
    pub(crate) clients: u32,
}

impl ProgressSettings {
    /// The size of a state that few runs exceed.
    pub(crate) const LARGE_STATE: u64 = 64 << 10;

    /// Whether a snapshot fits into a few messages.
    pub(super) fn snapshots_are_quick(&self) -> bool {
        Self::LARGE_STATE <= self.chunk_bytes
    }

    pub(super) fn timeouts(&self, count: u64) -> Span {
        Span(self.timeout.0.saturating_mul(count))
    }
}
