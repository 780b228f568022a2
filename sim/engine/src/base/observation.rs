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

/// One fact about a run.
#[derive(Clone, Debug)]
pub enum Fact<'a> {
    /// A node started from its durable state, at the start of a run or after a crash. `applied` starts again at the
    /// last entry of the snapshot, at 0 until that is loaded, or where a durable state machine has been. The node's first [`Fact::Stepped`] follows at once.
    Booted {
        /// The node.
        node: NodeId,
        /// The term and vote that the disk held.
        hard_state: HardStateFact,
        /// The snapshot that the disk held; `None` on a blank disk.
        snapshot: Option<SnapshotFact<'a>>,
        /// The log that the disk held.
        log: &'a LogFacts,
        /// Whether this is the start of the run: the state is then given by the scenario, without earlier facts.
        initial: bool,
    },
    /// The recovery of a node has carried out all its disk operations. [`Fact::Booted`] follows.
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
    /// The disk of a node that is down lost all data, and so all votes and acknowledgements of the node.
    Wiped {
        /// The node.
        node: NodeId,
    },
    /// The disk of a node that is down was replaced by an older copy: the node's votes and acknowledgements since then
    /// are lost. It starts from the copy next.
    BackupRestored {
        /// The node.
        node: NodeId,
    },
    /// A node's term or vote changed. The write is queued, not yet durable. Facts of queued writes come in the order
    /// of the queue.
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
        /// The entries, contiguous. If there are none, the log is only truncated after `log.base`.
        log: &'a LogFacts,
    },
    /// A node replaced its log up to `compacted` by a snapshot, or all of it if the log lacks the snapshot's last
    /// entry. The write is queued, not yet durable. The node has applied an own snapshot's entries by the end of
    /// the step. It may load a received one in this step or a later one.
    SnapshotWritten {
        /// The node.
        node: NodeId,
        /// The snapshot.
        snapshot: SnapshotFact<'a>,
        /// The last entry that is removed from the log on disk. In memory it may stay until the write is durable.
        compacted: LogIndex,
    },
    /// The next write of a node's queue is durable: a term and a vote. Writes that survive a crash are reported in the
    /// same way, or only by the next [`Fact::Booted`].
    DurableHardState {
        /// The node.
        node: NodeId,
        /// The durable term and vote.
        hard_state: HardStateFact,
    },
    /// The next write of a node's queue is durable: its log was truncated before `entries[0]` and extended by
    /// `entries`.
    DurableAppend {
        /// The node.
        node: NodeId,
        /// The entries, contiguous. If there are none, the log is only truncated after `log.base`.
        log: &'a LogFacts,
    },
    /// The next write of a node's queue is durable: a snapshot, which replaces the log up to `compacted`.
    DurableSnapshot {
        /// The node.
        node: NodeId,
        /// The snapshot.
        snapshot: SnapshotFact<'a>,
        /// The last entry that was removed from the log.
        compacted: LogIndex,
    },
    /// A message left its sender, because the write that it waited for was reported durable. A message that waits for
    /// nothing leaves after the [`Fact::Stepped`] of its step.
    Released {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The term that the message carries.
        term: Term,
        /// What must be durable at the sender by now.
        promise: Promise,
        /// The entries that it carries.
        entries: CarriedEntries,
    },
    /// A client's request arrived at a node, which takes a step at once.
    Requested {
        /// The node that received it.
        node: NodeId,
        /// The id of the request at that node; the reply carries it.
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
        /// Whether the request was carried out, not refused.
        granted: bool,
    },
    /// A node has begun or finished work beside its steps, such as encoding its state for a snapshot.
    BackgroundWork {
        /// The node.
        node: NodeId,
        /// The number of pieces of work that are not finished. A crash ends them all.
        count: usize,
    },
    /// A node applied one entry. This includes no-op entries.
    Applied {
        /// The node.
        node: NodeId,
        /// The entry.
        id: EntryId,
        /// The session and the sequence number of the client's request in it; `None` if it holds none.
        request: Option<(SessionId, u64)>,
        /// Whether a command was executed, not answered from the session table or refused.
        executed: bool,
        /// A hash of the state machine after it.
        state_hash: u64,
    },
    /// A node took a step. This follows the facts of the step's writes and applied entries, and precedes those of its
    /// other effects, also if a crash interrupts them.
    Stepped {
        /// The time of the step.
        at: Time,
        /// The state of the node after it.
        view: &'a View,
    },
    /// A client learned that its request took effect, now or at an earlier attempt. Only for requests that need a log
    /// entry and were not refused.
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
    /// A fault began or ended, or an operator sent an instruction. Until the next such fact the environment of the nodes
    /// stays as it is.
    EnvironmentChanged {
        /// The time of the change.
        at: Time,
        /// The environment from now on.
        environment: &'a Environment,
    },
    /// The last fault is over and all nodes have restarted that can. From now on the cluster must make progress.
    Healed,
    /// The run ended.
    Ended,
}

/// The environment of the nodes, as faults have left it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Environment {
    /// The hosts of all nodes, by ascending id of the node.
    pub hosts: Vec<HostFacts>,
    /// Since when nothing has disturbed a leader: all nodes run, every message between them arrives in time, no clock has
    /// jumped, and no operator has sent an instruction. Slow disks are no disturbance. `None` if something does.
    pub undisturbed_since: Option<Time>,
}

/// The machine of one node, and the links to it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HostFacts {
    /// Whether the node runs and is not frozen.
    pub responds: bool,
    /// Whether writes to its disk become durable in time.
    pub disk_works: bool,
    /// The nodes whose messages usually arrive here in time: bit n - 1 stands for node n.
    pub hears: u32,
    /// The nodes whose messages can arrive here at all, however late, in the same form.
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
    /// The last entry that it replaces.
    pub last: EntryId,
    /// The configuration at that entry.
    pub membership: &'a Membership,
    /// A hash of the state.
    pub data: u64,
}

/// A part of a log, as checkers see it. The buffer is reused.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogFacts {
    /// The entry before the first.
    pub base: EntryId,
    /// The entries.
    pub entries: Vec<EntryFact>,
    /// The entries among them that hold a configuration, with that configuration.
    pub memberships: Vec<(EntryId, Membership)>,
}

impl LogFacts {
    /// The first index that a write of these entries replaces.
    pub(crate) fn first_index(&self) -> LogIndex {
        self.entries.first().map_or(self.base.index.next(), |entry| entry.id.index)
    }

    /// Adds an entry. `content` is what tells it from any other entry, such as its bytes or the token of its request; `None` for a
    /// no-op entry.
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
    /// Its index and term.
    pub id: EntryId,
    /// A hash of its payload.
    pub payload: u64,
    /// Its size where limits count bytes; 0 if it does not count.
    pub bytes: u64,
}

/// What a message asserts, and so must be durable when it leaves (thesis §3.8).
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
    /// The entry before them.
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
        /// The request's number in it.
        sequence: u64,
    },
}

/// The state of a node after a step, as checkers see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct View {
    /// The node.
    pub node: NodeId,
    /// Its role.
    pub role: Role,
    /// Its current term.
    pub term: Term,
    /// Its vote in that term.
    pub vote: Option<NodeId>,
    /// The leader of the term, if the node knows it; until then any hint for clients.
    pub leader: Option<NodeId>,
    /// Its commit index.
    pub commit: LogIndex,
    /// The last index that it applied since it started.
    pub applied: LogIndex,
    /// The last entry of its log, durable or not.
    pub last: EntryId,
    /// The last entry of its snapshot, after which its log begins; `None` while its disk is blank.
    pub snapshot: Option<EntryId>,
    /// A hash of its state machine.
    pub state_hash: u64,
    /// The progress of its followers as far as it knows; empty unless it leads.
    pub followers: Vec<FollowerView>,
    /// The configuration in force; see [`View::show_membership`].
    pub membership: Arc<Membership>,
    /// The index of the log entry that holds this configuration, or an index at which it was in force.
    pub membership_index: LogIndex,
    /// Until when it may answer reads on its lease; `None` without a lease. The world fills this in, because it knows
    /// the node's clock.
    pub lease_until: Option<Time>,
    /// The resources that it uses and that must stay bounded.
    pub usage: ReportedUsage,
}

/// The resources that a node uses. `None` stands for a figure that is unknown, and is not checked. A known figure must
/// stay within its limit in [`Config`](seaworthy_core::config::Config), and that of a Raft must not be below what its
/// writes and messages show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ReportedUsage {
    /// Entries in the log: at least those after the snapshot, and at most `trailing_entries` more.
    pub log_entries: Option<usize>,
    /// Bytes that a leader has accepted and not committed, each entry counted as in [`EntryFact::bytes`].
    pub uncommitted_bytes: Option<usize>,
    /// Unacknowledged messages with entries, to the follower that has the most of them.
    pub inflight_messages: Option<usize>,
    /// Reads that wait for their confirmation.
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
    /// A follower with a blank disk.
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

    /// Sets the configuration in force. If it has not changed, the `Arc` stays the same, so that checkers can compare
    /// pointers.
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
    /// Whether the leader believes that the follower has lost its disk, and sends it nothing any more.
    pub given_up: bool,
}
