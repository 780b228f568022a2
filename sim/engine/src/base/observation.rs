//! The facts that checkers see, in the order in which they became true. They do not depend on the implementation:
//! every [`Replica`](crate::interface::replica::Replica) yields the same kinds of facts.

use crate::base::time::Time;
use seaworthy_core::journal::File;
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term, Token};
use seaworthy_core::{config::Usage, role::Role};
use std::hash::Hash;
use std::sync::Arc;
use xxhash_rust::xxh3::Xxh3Default;

/// Something that happened in a run, as reported to the checkers.
#[derive(Clone, Debug)]
pub enum Fact<'a> {
    /// A node booted from its durable state, either at the start of the run or after a crash. Its first
    /// [`Fact::Stepped`] follows immediately.
    ///
    /// `applied` restarts from the snapshot's last entry. It can also be 0 until the snapshot is loaded, or resume from
    /// where a durable state machine left off.
    Booted {
        /// The node.
        node: NodeId,
        /// The term and vote that the disk held.
        hard_state: HardStateFact,
        /// The snapshot that the disk held; `None` on a blank disk.
        snapshot: Option<SnapshotFact<'a>>,
        /// The log that the disk held.
        log: &'a LogFacts,
        /// Whether this is the start of the run, in which case the state comes from the scenario and not from earlier
        /// facts.
        initial: bool,
    },
    /// A node's recovery finished its disk operations. [`Fact::Booted`] follows.
    Recovered {
        /// The node.
        node: NodeId,
        /// The files on its disk that another recovery would not need.
        unneeded_files: &'a [File],
    },
    /// A node stopped and lost everything that is not on its disk.
    Crashed {
        /// The node.
        node: NodeId,
    },
    /// A stopped node's disk was erased, along with all its votes and acknowledgements.
    Wiped {
        /// The node.
        node: NodeId,
    },
    /// A stopped node's disk was replaced with an older copy, losing any votes and acknowledgements made since. The
    /// node will boot from that copy.
    BackupRestored {
        /// The node.
        node: NodeId,
    },
    /// A node changed its term or vote. The write is queued, but not yet durable. Writes are reported in the order in
    /// which they were queued.
    HardStateWritten {
        /// The node.
        node: NodeId,
        /// The new term and vote.
        hard_state: HardStateFact,
    },
    /// A node truncated its log before `entries[0]`, which lies after its snapshot, and appended `entries`. The write
    /// is queued, not yet durable.
    Appended {
        /// The node.
        node: NodeId,
        /// The contiguous entries. If there are none, the log is just truncated after `log.base`.
        log: &'a LogFacts,
    },
    /// A node replaced its log up to `compacted` with a snapshot, or its whole log if that doesn't contain the
    /// snapshot's last entry. The write is queued, but not yet durable.
    ///
    /// If the node took the snapshot itself, it has applied the covered entries by the end of the step. If it received
    /// the snapshot, it may load it in this step or a later one.
    SnapshotWritten {
        /// The node.
        node: NodeId,
        /// The snapshot.
        snapshot: SnapshotFact<'a>,
        /// The last entry that is removed from the log on disk. In memory it may stay until the write is durable.
        compacted: LogIndex,
    },
    /// A node's next queued write, a term and vote, became durable. Writes that survive a crash are reported either
    /// this way, or only by the next [`Fact::Booted`].
    DurableHardState {
        /// The node.
        node: NodeId,
        /// The durable term and vote.
        hard_state: HardStateFact,
    },
    /// A node's next queued write became durable, truncating its log before `entries[0]` and appending `entries`.
    DurableAppend {
        /// The node.
        node: NodeId,
        /// The contiguous entries. If there are none, the log is just truncated after `log.base`.
        log: &'a LogFacts,
    },
    /// A node's next queued write became durable, replacing its log up to `compacted` with a snapshot.
    DurableSnapshot {
        /// The node.
        node: NodeId,
        /// The snapshot.
        snapshot: SnapshotFact<'a>,
        /// The last entry that was removed from the log.
        compacted: LogIndex,
    },
    /// A message left its sender, because the write that it depended on became durable. A message that depends on no
    /// write leaves after its step's [`Fact::Stepped`].
    Released {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The term that the message carries.
        term: Term,
        /// What must be durable at the sender by now.
        promise: Promise,
        /// The entries in the message.
        entries: CarriedEntries,
    },
    /// A client's request arrived at a node, which takes a step at once.
    Requested {
        /// The node that received it.
        node: NodeId,
        /// The request's id at that node, which the reply also carries.
        token: Token,
        /// What the client asks for.
        asks: RequestKind,
    },
    /// A node replied to a client or an operator. This precedes the [`Fact::Stepped`] of the step; the reply is sent
    /// after it.
    Replied {
        /// The node.
        node: NodeId,
        /// The id of the request.
        token: Token,
        /// Whether the request was carried out rather than refused.
        granted: bool,
    },
    /// A node started or finished a background task, such as encoding a snapshot.
    BackgroundWork {
        /// The node.
        node: NodeId,
        /// The number of unfinished tasks. A crash cancels all of them.
        count: usize,
    },
    /// A node applied one entry. This includes no-op entries.
    Applied {
        /// The node.
        node: NodeId,
        /// The entry.
        id: EntryId,
        /// The session and sequence number of the entry's client request, if it contains one.
        request: Option<(SessionId, u64)>,
        /// Whether a command was executed, rather than refused or answered from the session table.
        executed: bool,
        /// A hash of the state machine after applying the entry.
        state_hash: u64,
    },
    /// A node took a step. This comes after the facts about the step's writes and applied entries, and before the facts
    /// about its other effects, even if a crash interrupts them.
    Stepped {
        /// The time of the step.
        at: Time,
        /// The node's state after the step.
        view: &'a View,
    },
    /// A client learned that its request took effect, in this attempt or an earlier one. This is only reported for
    /// requests that need a log entry and weren't refused.
    Acknowledged {
        /// The session.
        session: SessionId,
        /// The sequence number of the request.
        sequence: u64,
    },
    /// A client began an operation.
    OperationBegan,
    /// An operation ended, with or without an answer.
    OperationEnded,
    /// A fault began or ended, or an operator sent an instruction. The environment stays the same until the next such
    /// fact.
    EnvironmentChanged {
        /// The time of the change.
        at: Time,
        /// The environment from now on.
        environment: &'a Environment,
    },
    /// The last fault ended, and every node that can restart has done so. From now on, the cluster must make progress.
    Healed,
    /// The run ended.
    Ended,
}

/// The current condition of the hosts and the network.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// Every node's host, in order of node id.
    pub hosts: Vec<HostFacts>,
    /// When the last disturbance to a leader ended, or `None` if one is ongoing. The cluster is undisturbed while all
    /// nodes are running, all messages arrive in time, no clock jumps and no operator sends an instruction. Slow disks
    /// don't count.
    pub undisturbed_since: Option<Time>,
}

/// The machine of one node, and the links to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HostFacts {
    /// Whether the node runs and is not frozen.
    pub responds: bool,
    /// Whether writes to its disk become durable in time.
    pub disk_works: bool,
    /// The nodes whose messages usually arrive here in time, as a bit set in which bit n - 1 stands for node n.
    pub hears: u32,
    /// The nodes whose messages can arrive here at all, however late, as a bit set like `hears`.
    pub hears_eventually: u32,
}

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
        self.entries.first().map_or(self.base.index.next(), |entry| entry.id.index)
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

/// Whether a node is no member of its latest configuration, which is given with its index, and has `applied` that one.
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
