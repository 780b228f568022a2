//! The state that a node keeps only while it leads.

use super::reads::PendingRead;
use super::snapshots::OutgoingSnapshot;
use super::transfer::Transfer;
use seaworthy_sim::prelude::{Instant, NodeId};
use seaworthy_sim::raft_state::LogIndex;
use std::collections::{BTreeMap, VecDeque};

pub(super) struct Leadership {
    /// All other members of the latest configuration, including learners.
    pub(super) followers: BTreeMap<NodeId, Progress>,
    /// The index of the no-op entry that starts the term.
    pub(super) term_start: LogIndex,
    /// The number of the latest heartbeat. The first heartbeat of a term has the number 1.
    pub(super) round: u64,
    /// The reads that wait for a heartbeat round, oldest first.
    pub(super) reads: VecDeque<PendingRead>,
    pub(super) transfer: Option<Transfer>,
}

/// What a leader knows about one follower.
pub(super) struct Progress {
    pub(super) matched: LogIndex,
    pub(super) next: LogIndex,
    pub(super) flow: Flow,
    /// The latest heartbeat that the follower answered.
    pub(super) round: u64,
    pub(super) heard_at: Instant,
}

/// How a leader sends its log to a follower.
pub(super) enum Flow {
    /// The leader searches for the last common entry, with one message at a time.
    Probe {
        is_waiting: bool,
    },
    /// The leader sends entries without waiting. `inflight` holds the last index of each unanswered message.
    Stream {
        inflight: VecDeque<LogIndex>,
    },
    Snapshot(OutgoingSnapshot),
}

impl Leadership {
    pub(super) fn new(last: LogIndex) -> Self {
        Self {
            followers: BTreeMap::new(),
            term_start: last.next(),
            round: 0,
            reads: VecDeque::new(),
            transfer: None,
        }
    }
}

impl Progress {
    pub(super) fn new(next: LogIndex, now: Instant) -> Self {
        Self {
            matched: LogIndex::ZERO,
            next,
            flow: Flow::Probe { is_waiting: false },
            round: 0,
            heard_at: now,
        }
    }

    pub(super) fn accept(&mut self, matched: LogIndex) {
        self.matched = self.matched.max(matched);
        let is_found = match &mut self.flow {
            Flow::Probe { .. } => self.next <= matched.next(),
            Flow::Snapshot(outgoing) => outgoing.snapshot.last.index <= matched,
            Flow::Stream { inflight } => {
                inflight.retain(|last| matched < *last);
                false
            }
        };
        self.next = self.next.max(matched.next());
        if is_found {
            self.flow = Flow::Stream { inflight: VecDeque::new() };
        }
    }

    /// Goes back to probe after `candidate`, unless the rejection of `previous` is outdated.
    pub(super) fn reject(&mut self, previous: LogIndex, candidate: LogIndex) {
        let is_current = match self.flow {
            Flow::Probe { .. } => previous.next() == self.next,
            Flow::Stream { .. } => true,
            Flow::Snapshot(_) => false,
        };
        if is_current && self.matched < previous {
            self.next = previous.min(candidate.next()).max(self.matched.next());
            self.flow = Flow::Probe { is_waiting: false };
        }
    }
}
