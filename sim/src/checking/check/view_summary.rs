//! What the checkers keep of a node's view, to compare it with the next one.

use super::hash_chain::HashChain;
use crate::base::observation::HardStateFact;
use crate::base::time::Time;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// The fields of a [`View`](crate::observation::View) that the checkers compare with those of the next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ViewSummary {
    pub(super) role: Role,
    pub(super) term: Term,
    pub(super) vote: Option<NodeId>,
    /// The leader that it last knew in this term, even if it follows none now.
    pub(super) leader: Option<NodeId>,
    pub(super) commit: LogIndex,
    pub(super) applied: LogIndex,
    pub(super) last: EntryId,
    /// The chain hash at `last`.
    pub(super) last_hash: u64,
    pub(super) lease_until: Option<Time>,
    pub(super) uncommitted_bytes: usize,
}

impl ViewSummary {
    /// The view of a node that has just started.
    pub(super) fn booted(hard_state: HardStateFact, log: &HashChain, applied: LogIndex) -> Self {
        Self {
            role: Role::Follower,
            term: hard_state.term,
            vote: hard_state.vote,
            leader: None,
            commit: applied,
            applied,
            last: log.last(),
            last_hash: log.tip().hash,
            lease_until: None,
            uncommitted_bytes: 0,
        }
    }
}
