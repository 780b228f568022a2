//! The role of a node, with the state that ends together with it.

use super::lease::Lease;
use super::progress::Progress;
use crate::effect::{Effects, Event, Refusal};
use crate::role::Role;
use crate::types::{Bytes, Instant, LogIndex, NodeId, Round, Token, WriteSeq};
use alloc::collections::VecDeque;
use alloc::vec::Vec;

/// A role with its state.
#[derive(Clone, Debug)]
pub(super) enum State {
    Follower,
    PreCandidate(VoteTally),
    Candidate {
        tally: VoteTally,
        /// The write of the node's own vote, which counts once it is durable.
        vote: WriteSeq,
    },
    Leader(Leadership),
}

impl State {
    #[inline]
    pub(super) fn role(&self) -> Role {
        match self {
            Self::Follower => Role::Follower,
            Self::PreCandidate(_) => Role::PreCandidate,
            Self::Candidate { .. } => Role::Candidate,
            Self::Leader(_) => Role::Leader,
        }
    }
}

/// The answers to one campaign. The first answer of each voter counts, so that a duplicated message changes nothing.
#[derive(Clone, Debug, Default)]
pub(super) struct VoteTally(Vec<(NodeId, bool)>);

impl VoteTally {
    pub(super) fn record(&mut self, voter: NodeId, granted: bool) {
        if self.of(voter).is_none() {
            self.0.push((voter, granted));
        }
    }

    pub(super) fn of(&self, voter: NodeId) -> Option<bool> {
        self.0.iter().find(|(node, _)| *node == voter).map(|(_, granted)| *granted)
    }
}

/// What a leader knows (Raft Figure 2, volatile state on leaders; thesis §6.2, §6.4).
#[derive(Clone, Debug)]
pub(super) struct Leadership {
    /// One per other node, ascending.
    pub(super) followers: Vec<Progress>,
    /// Whether some followers belong only to the configuration before the one in force.
    pub(super) drops_followers: bool,
    /// The first entry of the leader's own term. Until it is committed, the commit index may be lower than what an
    /// earlier leader has answered reads with.
    pub(super) term_start: LogIndex,
    /// The latest contact round that has begun. Messages to followers carry it, and replies return it.
    pub(super) round: Round,
    /// The latest contact round that a quorum has answered.
    pub(super) confirmed: Round,
    /// Reads that wait for a round, ascending by round.
    pub(super) reads: VecDeque<PendingRead>,
    pub(super) lease: Lease,
    /// Whether a reply contradicted what its sender acknowledged before. The message may only be late: a new round will
    /// tell.
    pub(super) in_doubt: bool,
    /// The transfer of the leadership that is under way.
    pub(super) transfer: Option<LeadershipTransfer>,
    /// The bytes of the entries after the commit index.
    pub(super) uncommitted_bytes: usize,
    /// When the next heartbeat is due.
    pub(super) heartbeat_at: Instant,
    /// When to check next whether a quorum still answers.
    pub(super) quorum_check_at: Instant,
}

impl Leadership {
    #[inline]
    pub(super) fn follower(&self, node: NodeId) -> Option<&Progress> {
        self.followers.iter().find(|follower| follower.node == node)
    }

    pub(super) fn follower_mut(&mut self, node: NodeId) -> Option<&mut Progress> {
        self.followers.iter_mut().find(|follower| follower.node == node)
    }

    /// The bytes of all proposals that are not committed yet.
    pub(super) fn uncommitted_and_held_bytes(&self) -> usize {
        self.uncommitted_bytes + self.transfer.as_ref().map_or(0, |transfer| transfer.held_bytes)
    }

    /// A number per voter, for quorum arithmetic: `own` for the leader itself, or what `of` reads from a follower's
    /// progress. 0 for a voter that is not a follower.
    #[inline]
    pub(super) fn value_of(&self, voter: NodeId, me: NodeId, own: u64, of: impl Fn(&Progress) -> u64) -> u64 {
        if voter == me { own } else { self.follower(voter).map_or(0, of) }
    }
}

/// A read that waits until a quorum has answered `round`.
#[derive(Clone, Copy, Debug)]
pub(super) struct PendingRead {
    pub(super) reader: Reader,
    pub(super) round: Round,
    pub(super) index: LogIndex,
}

/// The origin of a read.
#[derive(Clone, Copy, Debug)]
pub(super) enum Reader {
    /// A client of this node.
    Own(Token),
    /// A client of another node, with that node's id for the read.
    Peer(NodeId, u64),
}

/// A transfer of the leadership that is under way (thesis §3.10).
#[derive(Clone, Debug)]
pub(super) struct LeadershipTransfer {
    /// The operator's request.
    pub(super) token: Token,
    pub(super) to: NodeId,
    /// When to give up, because clients have waited long enough.
    pub(super) deadline: Instant,
    /// Whether the target has been told to campaign.
    pub(super) told: bool,
    /// Proposals that arrived meanwhile, and wait until it is known who leads.
    pub(super) held: Vec<(Token, Bytes)>,
    pub(super) held_bytes: usize,
}

impl LeadershipTransfer {
    /// Keeps a proposal until it is known who leads.
    pub(super) fn hold(&mut self, token: Token, data: Bytes, size: usize) {
        self.held.push((token, data));
        self.held_bytes += size;
    }

    /// Answers all who wait, because this node leads no longer.
    pub(super) fn end(self, effects: &mut Effects) {
        for (token, _) in self.held {
            effects.refuse(token, Refusal::NotLeader { leader: self.told.then_some(self.to) });
        }
        if self.told {
            effects.events.push(Event::Done { token: self.token });
        } else {
            effects.refuse(self.token, Refusal::NotLeader { leader: None });
        }
    }
}
