//! What a library is told, and what it reports about itself.

use crate::base::observation::{FollowerView, ReportedUsage};
use crate::interface::replica::disk_content::Snapshot;
use seaworthy_core::membership::{Change, Membership};
use seaworthy_core::role::Role;
use seaworthy_core::types::{Bytes, EntryId, Instant, LogIndex, NodeId, Term};

/// An input of a [`RaftLibrary`](super::RaftLibrary) whose messages have the type `M`.
///
/// Only a leader receives `Propose`, `ChangeMembers`, `Transfer` and `StepDown`. The last three and `Compact` also
/// require their [`Feature`](crate::base::declarations::capabilities::Feature).
#[derive(Clone, Debug)]
pub enum Event<M> {
    /// A tick has passed.
    Tick,
    /// The clock has reached [`State::deadline`].
    Timeout,
    /// A message from another node.
    Message {
        /// The sender.
        from: NodeId,
        /// The message.
        message: M,
    },
    /// Writes have become durable. [`Io::durable`](super::Io::durable) returns the number of the last one.
    Synced {
        /// How many of the library's writes have become durable since the last such event.
        writes: usize,
    },
    /// Append a client's request to the log, or [refuse](super::Io::refuse) it. The client gets its answer when the
    /// entry is applied.
    Propose {
        /// Identifies the request.
        id: u64,
        /// The content of the entry.
        data: Bytes,
    },
    /// [Confirm](super::Io::confirm_read) or [refuse](super::Io::refuse) a linearizable read.
    Read {
        /// Identifies the read. Ids increase while a node runs, and differ between nodes and across restarts.
        id: u64,
        /// Whether the client allows the leader to rely on its lease.
        on_lease: bool,
        /// If the library reads through its log, propose this instead. Applying that entry confirms the read.
        data: Bytes,
    },
    /// A snapshot is due. Seaworthy offers one after every step until you have written it.
    Compact {
        /// The store as of the last applied entry.
        snapshot: Snapshot,
        /// Remove the log up to at least this index. Slow followers can still use the later entries.
        compacted: LogIndex,
    },
    /// Change the members. You can ignore this or take only one step, because the operator keeps asking.
    ChangeMembers {
        /// The voters and learners to end up with.
        target: Membership,
        /// The same request as a list of changes to the current configuration.
        changes: Vec<Change>,
    },
    /// Transfer the leadership to this node.
    Transfer(NodeId),
    /// Stop leading.
    StepDown,
    /// Start an election, unless this node leads. If a library with ticks ignores this, Seaworthy lets its election
    /// timeout pass, except in scenarios with leases.
    Campaign,
}

/// What the checkers see of a node, and when it needs its next event. End your value with `..State::default()`.
#[derive(Clone, Debug)]
pub struct State {
    /// The node's role.
    pub role: Role,
    /// The node's current term.
    pub term: Term,
    /// The candidate that the node voted for in this term.
    pub vote: Option<NodeId>,
    /// The leader, if the node knows one.
    pub leader: Option<NodeId>,
    /// The commit index.
    pub commit: LogIndex,
    /// The last entry of the log, whether or not it is durable.
    pub last: EntryId,
    /// What a leader knows about each of the other members. This is ignored in any other role.
    pub followers: Vec<FollowerView>,
    /// The configuration in use, or `None` if the library never changes its members.
    pub membership: Option<Membership>,
    /// When the library needs [`Event::Timeout`]. The default is never.
    pub deadline: Instant,
    /// In how many ticks the library can act next. The default of 1 is always correct. A higher number makes runs
    /// faster, because the ticks then arrive together, and `u64::MAX` lets them wait for another event.
    pub idle_ticks: u64,
    /// When the leader's read lease expires. The default means that it has none.
    pub lease_until: Instant,
    /// For a lease that counts ticks, use this instead: the lease expires with the nth tick from now.
    pub lease_ticks: u64,
    /// The resources in use, if you want them checked against the scenario's limits.
    pub usage: ReportedUsage,
}

impl Default for State {
    #[inline]
    fn default() -> Self {
        Self {
            role: Role::Follower,
            term: Term::ZERO,
            vote: None,
            leader: None,
            commit: LogIndex::ZERO,
            last: EntryId::ZERO,
            followers: Vec::new(),
            membership: None,
            deadline: Instant::NEVER,
            idle_ticks: 1,
            lease_until: Instant::default(),
            lease_ticks: 0,
            usage: ReportedUsage::default(),
        }
    }
}
