//! The trait that a system under test implements. [`crate::raft_replica`] implements it for `seaworthy-core`.

use crate::observation::{HardStateFact, LogFacts, Promise, SnapshotFact, View};
use seaworthy_core::config::Config;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::journal::{DiskOperation, File, Identity, JournalConfig, RecoveryError};
use seaworthy_core::kv::Limits;
use seaworthy_core::kv::state_machine::{Outcome, Request};
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::{AppliedEntry, Instruction, ReadMode, Refusal};
use seaworthy_core::types::{EntryId, Instant, LogIndex, NodeId, Term, Token, WriteSeq};
use std::fmt;
use std::ops::AddAssign;

/// One node of the system under test: a synchronous state machine without clock, randomness or I/O.
///
/// The contract of [`Effects`]: writes form one ordered queue. A message leaves only when the write that it names is
/// durable. All other effects may happen in any order, late, or, after a crash, not at all.
pub trait Replica: Sized {
    /// The name of the system, such as `raft-rs 0.7`. Saved runs carry it: only a program that contains the system can
    /// repeat them.
    const SYSTEM: &'static str;

    /// A message between replicas.
    type Message: Clone;
    /// One atomic record for the disk.
    type Write: Clone;
    /// The durable state of a node: the result of applying all its writes in order.
    type DurableState: Clone;

    /// The durable state with which a founding member starts. `None` stands for a blank disk: that of a node that
    /// joins later, or has lost its data.
    fn durable(initial: Option<&InitialState>) -> Self::DurableState;

    /// Applies one write to the durable state.
    fn persist(durable: &mut Self::DurableState, write: Self::Write);

    /// The file format of a new disk that begins with `durable`. By default there is none: the disk then stores whole
    /// records, and faults of files have no effect.
    fn format(
        _identity: Identity,
        _journal_config: JournalConfig,
        _bugs: InjectedBugs,
        _durable: &Self::DurableState,
    ) -> Option<Box<dyn StorageFormat<Self>>> {
        None
    }

    /// Starts a node from its durable state.
    fn boot(boot: &Boot<'_>, now: Instant, durable: &Self::DurableState) -> Self;

    /// Handles one input and appends what follows from it to `effects`.
    fn step(&mut self, now: Instant, input: Input<Self::Message>, effects: &mut Effects<Self>);

    /// The time of the next [`Input::Timeout`], by the node's own clock. Every step may change it.
    fn deadline(&self) -> Instant;

    /// Writes the state that checkers see into `view`, whose buffers are reused.
    fn view(&self, view: &mut View);

    /// Until when the node may answer reads on a lease, by its own clock. The default means that it has no lease.
    fn lease_until(&self) -> Instant {
        Instant::default()
    }

    /// The work of encoding or decoding a message, for scenarios in which work takes time.
    fn message_work(_message: &Self::Message) -> Work {
        Work::default()
    }

    /// The work of preparing a write, for scenarios in which work takes time.
    fn write_work(_write: &Self::Write) -> Work {
        Work::default()
    }

    /// The bytes that a node decodes when it starts from a durable state, for scenarios in which work takes time.
    fn state_size(_durable: &Self::DurableState) -> u64 {
        0
    }

    /// Describes a message, for network rules, traces and checkers.
    fn describe_message(message: &Self::Message) -> MessageFacts;

    /// Describes a write, for checkers. An append puts its entries into `log`.
    fn describe_write<'a>(write: &'a Self::Write, log: &mut LogFacts) -> WriteFacts<'a>;

    /// Describes a durable state, for checkers. Its log goes into `log`.
    fn describe_durable<'a>(
        durable: &'a Self::DurableState,
        log: &mut LogFacts,
    ) -> (HardStateFact, Option<SnapshotFact<'a>>);
}

/// Stores the writes of a replica in files, as [`seaworthy_core::journal::Journal`] does.
pub trait StorageFormat<R: Replica>: fmt::Debug {
    /// Adds the next write to the current batch.
    fn append(&mut self, write: R::Write);

    /// Ends the batch: its writes become durable with the operations that this adds.
    fn sync(&mut self);

    /// The next operation on the files. The caller has carried out all earlier ones with success.
    fn next_operation(&mut self) -> Option<DiskOperation>;

    /// The last write that is durable, with all before it.
    fn durable(&self) -> WriteSeq;

    /// Recovers the durable state from the files. A replica may start from it once the operations that follow have
    /// been carried out.
    ///
    /// # Errors
    /// If crashes alone cannot have left the files like this.
    fn recover(&mut self, files: &[(String, &[u8])]) -> Result<R::DurableState, RecoveryError>;

    /// The files among these that no recovery would need. Checkers demand that a recovery leaves none.
    fn unneeded_files(&self, files: &[(String, &[u8])]) -> Vec<File>;
}

/// The parameters of a replica's start.
#[derive(Clone, Debug)]
pub struct Boot<'a> {
    /// The node's id, its random seed and its settings.
    pub config: &'a Config,
    /// The bugs to inject. Replicas without injected bugs ignore them.
    pub bugs: InjectedBugs,
}

/// The state from which a founding member starts. It need not be empty: runs can start from logs as in Raft Figure 7.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct InitialState {
    /// The members of the cluster.
    pub membership: Membership,
    /// The limits of client sessions.
    pub limits: Limits,
    /// Term and vote.
    pub hard_state: HardStateFact,
    /// The terms of the entries from index 1 on; all are no-op entries.
    pub log: Vec<Term>,
}

/// An input of a replica.
#[derive(Clone, Debug)]
pub enum Input<M> {
    /// The clock may have reached the deadline.
    Timeout,
    /// A message from a peer.
    Message(M),
    /// A client's request.
    Request {
        /// The id that the reply carries.
        token: Token,
        /// The request.
        request: Request,
        /// How it is to be answered if it is a read.
        mode: ReadMode,
    },
    /// An operator's instruction.
    Instruct {
        /// The id that the reply carries.
        token: Token,
        /// The instruction.
        instruction: Instruction,
    },
    /// Every write up to `seq` is durable.
    Persisted {
        /// The last durable write.
        seq: WriteSeq,
    },
    /// Work of [`Effects::background_work`] is done.
    WorkFinished {
        /// The id of the work.
        id: u64,
    },
    /// Behave as if the election timeout had elapsed.
    Campaign,
}

/// The effects of one step. The caller owns the buffers and drains them.
#[derive(Debug)]
pub struct Effects<R: Replica> {
    /// Writes for the disk, in order.
    pub writes: Vec<(WriteSeq, R::Write)>,
    /// Messages, each to be sent once the write that it names is durable.
    pub sends: Vec<(WriteSeq, R::Message)>,
    /// Replies to clients and operators.
    pub replies: Vec<(Token, Result<Outcome, Refusal>)>,
    /// Entries that were applied, in order.
    pub applied: Vec<AppliedEntry>,
    /// Work that the replica does beside its steps. The caller decides when it is done.
    pub background_work: Vec<BackgroundWork>,
}

/// Work that a replica has begun, and that takes the longer the larger its state is, such as encoding that state for a
/// snapshot. The replica takes steps meanwhile. A crash ends the work without a result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackgroundWork {
    /// An id that the replica gives to no other work.
    pub id: u64,
    /// The bytes that are encoded or decoded.
    pub bytes: u64,
    /// Operations on files that belong to the work. The disk carries them out beside those of the write queue.
    pub disk_operations: Vec<DiskOperation>,
}

impl<R: Replica> Default for Effects<R> {
    fn default() -> Self {
        Self {
            writes: Vec::new(),
            sends: Vec::new(),
            replies: Vec::new(),
            applied: Vec::new(),
            background_work: Vec::new(),
        }
    }
}

/// What a step did, as far as its duration depends on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Work {
    /// The number of entries applied.
    pub applied: u64,
    /// The bytes of messages and log entries that were encoded, decoded and hashed.
    pub bytes: u64,
}

impl AddAssign for Work {
    fn add_assign(&mut self, other: Self) {
        self.applied += other.applied;
        self.bytes += other.bytes;
    }
}

/// A message as rules, traces and checkers see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MessageFacts {
    /// The sender.
    pub from: NodeId,
    /// The receiver.
    pub to: NodeId,
    /// The term that it carries.
    pub term: Term,
    /// The kind of the message.
    pub kind: MessageKind,
    /// What must be durable before it leaves.
    pub promise: Promise,
    /// The entry that it refers to: a candidate's last one, the one before the carried entries, the hint of a
    /// rejection.
    pub about: EntryId,
    /// The number of entries that it carries.
    pub entries: u32,
    /// Whether it grants or accepts, if it is a reply.
    pub granted: bool,
}

/// The kinds of messages, as they are named in scenario files.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    serde::Serialize,
    serde::Deserialize,
    schemars::JsonSchema,
)]
pub enum MessageKind {
    /// Asks whether the receiver would vote for the sender (thesis §9.6).
    PreVote,
    /// The reply to `PreVote`.
    PreVoteReply,
    /// Asks for a vote.
    RequestVote,
    /// The reply to `RequestVote`.
    VoteReply,
    /// Replicates entries, or is a heartbeat if it carries none.
    AppendEntries,
    /// The reply to `AppendEntries`.
    AppendReply,
    /// A part of a snapshot.
    InstallSnapshot,
    /// How much of a snapshot the follower has received.
    SnapshotReply,
    /// Tells a voter to campaign at once (thesis §3.10).
    TimeoutNow,
    /// Asks the leader for the index at which a read may be answered (thesis §6.4).
    ReadIndex,
    /// The reply to `ReadIndex`.
    ReadIndexReply,
    /// The reply to a message of an older term.
    Stale,
    /// Tells the leader that the sender's disk is blank.
    Blank,
}

/// A write as checkers see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WriteFacts<'a> {
    /// Term and vote.
    HardState(HardStateFact),
    /// The log is truncated before the first of the entries and extended by them.
    Append,
    /// A snapshot replaces the log up to an index, or all of it.
    Snapshot {
        /// The snapshot.
        snapshot: SnapshotFact<'a>,
        /// The last entry that is removed from the log.
        compacted: LogIndex,
    },
}
