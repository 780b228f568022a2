//! How a node's state, writes and messages look to the checkers. These types do not depend on the implementation, so every
//! [`Replica`](crate::interface::replica::Replica) can describe itself with them.

use crate::base::time::Time;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term};
use seaworthy_core::{config::Usage, role::Role};
use std::hash::Hash;
use std::sync::Arc;
use xxhash_rust::xxh3::Xxh3Default;

/// A durable term and vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct HardStateFact {
    /// The term.
    pub term: Term,
    /// The vote in that term.
    pub vote: Option<NodeId>,
}

/// A snapshot, as checkers see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotFact<'a> {
    /// The last entry that the snapshot covers.
    pub last: EntryId,
    /// The configuration at that entry.
    pub membership: &'a Membership,
    /// A hash of the state.
    pub data: u64,
}

/// Describes part of a log to the checkers. The simulator reuses this buffer.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogFacts {
    /// The entry just before the first of `entries`.
    pub base: EntryId,
    /// The entries.
    pub entries: Vec<EntryFact>,
    /// The entries that contain a configuration, each with that configuration.
    pub memberships: Vec<(EntryId, Membership)>,
}

impl LogFacts {
    /// The first index that a write of these entries replaces.
    pub(crate) fn first_index(&self) -> LogIndex {
        // A truncation may name the highest index to keep everything.
        self.entries.first().map_or(LogIndex(self.base.index.0.saturating_add(1)), |entry| entry.id.index)
    }

    /// Adds an entry. `content` is anything that distinguishes it from other entries, such as its bytes or its
    /// request's token. Pass `None` for a no-op.
    pub fn push(&mut self, id: EntryId, content: Option<impl Hash>) {
        let hash = |content| {
            let mut hasher = Xxh3Default::new();
            Hash::hash(&content, &mut hasher);
            hasher.digest()
        };
        self.entries.push(EntryFact { id, payload: content.map_or(0, hash), bytes: 0 });
    }

    /// Removes all entries and keeps the allocated memory.
    pub fn clear(&mut self) {
        self.base = EntryId::ZERO;
        self.entries.clear();
        self.memberships.clear();
    }
}

/// A log entry, as checkers see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EntryFact {
    /// The entry's index and term.
    pub id: EntryId,
    /// A hash of the entry's payload.
    pub payload: u64,
    /// The entry's size for the purpose of byte limits, or 0 if it doesn't count towards them.
    pub bytes: u64,
}

/// What a message promises its receiver, and therefore what must be durable before it is sent (thesis §3.8).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Promise {
    /// The sender campaigns in this term with this log. Its vote, term and log must be durable.
    Campaign {
        /// The candidate's last entry.
        last: EntryId,
    },
    /// The sender voted for the receiver in this term. The vote must be durable.
    Vote,
    /// The sender's log agrees with the receiver's up to an index. The log up to there must be durable.
    Acknowledge {
        /// The index.
        matched: LogIndex,
    },
    /// The sender leads this term.
    Lead,
    /// The message asserts nothing that must be durable.
    Nothing,
}

/// The entries of a message: `count` entries that follow the index `previous`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct CarriedEntries {
    /// The index just before the first entry.
    pub previous: LogIndex,
    /// The number of entries; 0 for most messages.
    pub count: u32,
}

/// What a client asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestKind {
    /// A read, to be answered in this mode.
    Read(ReadMode),
    /// A write. The client may send the same request again, with another token.
    Write {
        /// The client's session.
        session: SessionId,
        /// The request's sequence number within the session.
        sequence: u64,
    },
}

/// The state of a node after a step, as checkers see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct View {
    /// The node.
    pub node: NodeId,
    /// The node's role.
    pub role: Role,
    /// The node's current term.
    pub term: Term,
    /// The candidate that the node voted for in this term.
    pub vote: Option<NodeId>,
    /// The leader of this term. Until the node knows it, this can be any hint for clients.
    pub leader: Option<NodeId>,
    /// The node's commit index.
    pub commit: LogIndex,
    /// The last index that the node has applied since it booted.
    pub applied: LogIndex,
    /// The last entry in the node's log, whether or not it is durable.
    pub last: EntryId,
    /// The last entry covered by the node's snapshot, or `None` while its disk is blank.
    pub snapshot: Option<EntryId>,
    /// A hash of the node's state machine.
    pub state_hash: u64,
    /// What the node knows about its followers' progress. Empty unless it is the leader.
    pub followers: Vec<FollowerView>,
    /// The active configuration. Set it with [`View::show_membership`].
    pub membership: Arc<Membership>,
    /// The index of the entry that contains this configuration, or any index at which it was active.
    pub membership_index: LogIndex,
    /// When the node's read lease expires, or `None` if it has no lease. The simulator fills this in, because it knows
    /// the node's clock.
    pub lease_until: Option<Time>,
    /// The node's usage of resources that must stay bounded.
    pub usage: ReportedUsage,
    /// Whether the node has shown this state in the middle of a step.
    #[doc(hidden)]
    pub is_intermediate: bool,
}

/// The resources that a node is using. Leave a figure as `None` to skip its check.
///
/// A reported figure must stay within its limit in [`Config`](seaworthy_core::config::Config). For a Raft, it also must
/// not be lower than the node's writes and messages imply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReportedUsage {
    /// Entries in the log: at least those after the snapshot, and at most `trailing_entries` more.
    pub log_entries: Option<usize>,
    /// The bytes that a leader has accepted but not committed, measured as in [`EntryFact::bytes`].
    pub uncommitted_bytes: Option<usize>,
    /// The largest number of unacknowledged messages with entries that are outstanding to any one follower.
    pub inflight_messages: Option<usize>,
    /// The number of reads that are waiting for confirmation.
    pub pending_reads: Option<usize>,
}

impl From<Usage> for ReportedUsage {
    #[inline]
    fn from(usage: Usage) -> Self {
        Self {
            log_entries: Some(usage.log_entries),
            uncommitted_bytes: Some(usage.uncommitted_bytes),
            inflight_messages: Some(usage.inflight_messages),
            pending_reads: Some(usage.pending_reads),
        }
    }
}

impl View {
    /// Creates the view of a follower with a blank disk.
    pub fn new(node: NodeId, membership: Arc<Membership>) -> Self {
        Self {
            node,
            role: Role::Follower,
            term: Term::ZERO,
            vote: None,
            leader: None,
            commit: LogIndex::ZERO,
            applied: LogIndex::ZERO,
            last: EntryId::ZERO,
            snapshot: None,
            state_hash: 0,
            followers: Vec::new(),
            membership,
            membership_index: LogIndex::ZERO,
            lease_until: None,
            usage: ReportedUsage::default(),
            is_intermediate: false,
        }
    }

    /// Sets the active configuration. If it hasn't changed, the existing `Arc` is kept, so that the checkers can
    /// compare pointers.
    pub fn show_membership(&mut self, membership: &Membership) {
        if *self.membership != *membership {
            self.membership = Arc::new(membership.clone());
        }
    }
}

/// Whether a node has applied its latest configuration, given with its log index, and is not a member of it.
pub(crate) fn knows_of_removal(
    node: NodeId,
    (index, latest): (LogIndex, &Membership),
    applied: LogIndex,
) -> bool {
    index <= applied && !latest.contains(node)
}

/// The progress of a follower, as its leader knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FollowerView {
    /// The follower.
    pub node: NodeId,
    /// The highest index that the leader knows to be durable there.
    pub matched: LogIndex,
    /// The index of the next entry to send.
    pub next: LogIndex,
    /// Whether the leader has stopped sending to this follower, because it believes that the follower lost its disk.
    pub given_up: bool,
}

impl FollowerView {
    /// The progress of a follower that the leader still sends to.
    pub fn new(node: NodeId, matched: LogIndex, next: LogIndex) -> Self {
        Self { node, matched, next, given_up: false }
    }
}
