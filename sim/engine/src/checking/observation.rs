//! The facts that the checkers receive, in the order in which they became true.

use super::{ClientRequest, Delivery, Handover};
use crate::base::health::{Grades, TransientFault};
use crate::base::observation::{
    CarriedEntries, HardStateFact, LogFacts, Promise, RequestKind, SnapshotFact, View,
};
use crate::base::time::Time;
use seaworthy_core::journal::File;
use seaworthy_core::raft::Refusal;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, SessionId, Term, Token};

/// Something that happened in a run, as reported to the checkers.
#[derive(Clone, Debug)]
pub enum Observation<'a> {
    /// A node booted from its durable state, either at the start of the run or after a crash. Its first
    /// [`Observation::Stepped`] follows immediately.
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
    /// A node's recovery finished its disk operations. [`Observation::Booted`] follows.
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
    /// this way, or only by the next [`Observation::Booted`].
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
    /// write leaves after its step's [`Observation::Stepped`].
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
    /// A message arrived at a running node, which takes a step at once.
    Delivered(&'a Delivery),
    /// The message that has just been [`Observation::Released`] is a `TimeoutNow`.
    HandedOver(Handover),
    /// A client's request arrived at a node, which takes a step at once.
    Requested {
        /// The node that received it.
        node: NodeId,
        /// The request's id at that node, which the reply also carries.
        token: Token,
        /// What the client asks for.
        asks: RequestKind,
    },
    /// A node replied to a client or an operator. This precedes the [`Observation::Stepped`] of the step; the reply is sent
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
    /// The last fault ended, and every node that can restart has done so. From now on, the cluster must make progress.
    Healed,
    /// The run ended.
    Ended,
    /// The details of a [`Observation::Requested`].
    Request(ClientRequest),
    /// The details of a [`Observation::Replied`].
    Reply { at: Time, node: NodeId, token: Token, refusal: Option<&'a Refusal> },
    /// A node has refused a `request`, given by its session and sequence number. Either the session `has_ended`, or a later request
    /// of that session has already run.
    SessionRefusal { node: NodeId, request: (SessionId, u64), has_ended: bool },
    /// The next step of `voter` handles a request for its vote, from a candidate whose log ends with `last`.
    VoteRequest { voter: NodeId, last: EntryId },
    /// A node has stored a snapshot of this size, which is 0 if the system does not tell it.
    SnapshotStored { bytes: u64 },
    /// A sync that has hung for a long time ends `at` this time, and `count` messages have waited for it.
    LongHeldMessages { at: Time, count: u64 },
    /// An operator has told a node to transfer its leadership.
    TransferRequest { node: NodeId },
    /// The hosts and links have these grades from `at` on.
    Graded { at: Time, grades: &'a Grades },
    /// A short fault begins `at` this time, and lasts `until` the other.
    TransientFault { transient_fault: TransientFault, at: Time, until: Time },
}
