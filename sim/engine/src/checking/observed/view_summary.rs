//! What the checkers keep of a node's view, to compare it with the next one.

use super::hash_chain::HashChain;
use crate::base::observation::HardStateFact;
use crate::base::time::Time;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};

/// The fields of a [`View`](crate::base::observation::View) that the checkers compare with those of the next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ViewSummary {
    pub(crate) role: Role,
    pub(crate) term: Term,
    pub(crate) vote: Option<NodeId>,
    /// The leader that it last knew in this term, even if it follows none now.
    pub(crate) leader: Option<NodeId>,
    pub(crate) commit: LogIndex,
    pub(crate) applied: LogIndex,
    pub(crate) last: EntryId,
    /// The chain hash at `last`.
    pub(crate) last_hash: u64,
    /// The last entry of the snapshot that it shows; `None` if it has none, or has not taken a step yet.
    pub(crate) snapshot: Option<EntryId>,
    pub(crate) lease_until: Option<Time>,
    pub(crate) uncommitted_bytes: usize,
}

impl ViewSummary {
    /// The view of a node that has just started.
    pub(crate) fn booted(hard_state: HardStateFact, log: &HashChain) -> Self {
        Self {
            role: Role::Follower,
            term: hard_state.term,
            vote: hard_state.vote,
            leader: None,
            commit: LogIndex::ZERO,
            applied: LogIndex::ZERO,
            last: log.last(),
            last_hash: log.tip().hash,
            snapshot: None,
            lease_until: None,
            uncommitted_bytes: 0,
        }
    }
}
