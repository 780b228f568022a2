//! Deliberate bugs that can be injected into a node, in order to test the simulator's checkers.
//!
//! A checker that has never caught anything proves nothing, so a node can be built with one named bug at a time, and
//! the simulator must find it.
//!
//! Bugs are selected by a type parameter rather than a Cargo feature, because features are unified across a workspace.
//! With the default, [`NoBugs`], [`Bugs::INJECTED`] is `false` and the compiler removes the few places that test for a
//! bug. The faulty code is kept apart from the protocol, in modules named `injected_bugs`. The exception is the
//! journal, whose bugs are only a few lines each, and are branches in its own code.

/// The bugs that are injected in a node.
pub trait Bugs: Copy {
    /// Whether this type can inject any bugs. A node with bugs may violate its own assertions, so it skips them and
    /// leaves detection to the external checkers.
    const INJECTED: bool;
    /// Whether the node notes its [marks](crate::mark).
    const MARKS: bool = false;

    /// Whether `bug` is injected.
    fn has(self, bug: Bug) -> bool;
}

/// Injects no bugs, so the node behaves correctly.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct NoBugs;

impl Bugs for NoBugs {
    const INJECTED: bool = false;

    fn has(self, _: Bug) -> bool {
        false
    }
}

/// A set of injected bugs, with one bit for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct InjectedBugs([u64; 3]);

impl InjectedBugs {
    /// Creates a set that contains exactly these bugs.
    pub fn new(bugs: impl IntoIterator<Item = Bug>) -> Self {
        let mut set = Self::default();
        for bug in bugs {
            set.0[bug as usize / 64] |= 1 << (bug as usize % 64);
        }
        set
    }
}

impl Bugs for InjectedBugs {
    const INJECTED: bool = true;

    #[inline]
    fn has(self, bug: Bug) -> bool {
        self.0[bug as usize / 64] & (1 << (bug as usize % 64)) != 0
    }
}

/// A bug that can be injected into a node. The simulator's catalogue records where each one occurred in a real system,
/// and which property must catch it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Bug {
    /// Grants a vote without writing it to the disk.
    VoteNotPersisted,
    /// Sends a granted vote before the write is durable.
    VoteReplyNotGated,
    /// Sends RequestVote before the candidate's own vote is durable.
    CampaignNotGated,
    /// A candidate does not write its vote for itself, and can vote for another candidate.
    OwnVoteForgotten,
    /// Grants a vote although the vote of the term was given to another candidate.
    VotesTwice,
    /// Stepping down within a term clears the vote.
    VoteForgottenAtStepDown,
    /// Adopts a higher term without writing it to the disk.
    TermNotPersisted,
    /// Grants votes to candidates with any log.
    NoUpToDateCheck,
    /// Compares the last index before the last term.
    IndexBeforeTerm,
    /// Requires that neither the last index nor the last term is lower.
    IndexAndTerm,
    /// Compares a candidate's log with only the durable part of the voter's own log.
    StaleViewOfOwnLog,
    /// Counts vote replies of any term.
    StaleVoteCounted,
    /// Counts vote replies, not voters.
    DuplicateVoteCounted,
    /// A leader that stepped down becomes leader again in the same term when a late vote arrives.
    ElectedTwice,
    /// A restart clears the vote.
    VoteForgottenAtRestart,
    /// A refused pre-vote does not tell the pre-candidate about a higher term.
    RefusedPreVoteTellsNothing,
    /// A pre-vote request of an older term gets no answer.
    OlderPreVoteUnanswered,
    /// A leader of an older term gets no answer.
    OlderLeaderUnanswered,
    /// Half of the voters is a quorum.
    HalfIsQuorum,
    /// Commits an entry of an earlier term by counting replicas (Raft Figure 8).
    CommitsEarlierTerm,
    /// Commits nothing while the first uncommitted entry is of an earlier term.
    CommitStopsAtEarlierTerm,
    /// Takes the match index of the voter in the middle of an unsorted list for that of a majority.
    UnsortedQuorum,
    /// Acknowledges entries before they are durable.
    AckNotGated,
    /// A leader counts itself before its own write is durable.
    LeaderCountsUnpersisted,
    /// Truncates the log at every AppendEntries.
    TruncatesAlways,
    /// Accepts entries without checking the term of the entry before them.
    NoPrevTermCheck,
    /// A follower adopts the leader's commit index, also for entries that the message did not verify.
    CommitsUnverified,
    /// A follower that refuses a message commits its whole log.
    CommitsAtRefusal,
    /// A refusal hints at the follower's commit index, rather than at where the logs may agree. This is legal, but it
    /// exposes the two neighbouring bugs.
    ConservativeHint,
    /// A leader keeps sending to a follower that has lost acknowledged entries.
    LostAcknowledgementIgnored,
    /// An acknowledgement covers the whole log, not only what the message verified.
    AcksWholeLog,
    /// Accepts AppendEntries of an older term, even as a leader.
    StaleAppendObeyed,
    /// Counts acknowledgements of older terms.
    StaleAckCounted,
    /// Assigns the match index instead of raising it.
    MatchRegresses,
    /// Does not raise the next index together with the match index.
    NextNotRaised,
    /// Assigns the commit index instead of raising it.
    CommitRegresses,
    /// Does not lower the next index after a refusal.
    NoBacktracking,
    /// A follower that needs the last compacted entry gets an empty message instead of a snapshot.
    EmptyAppendAtBase,
    /// A full message leaves out the entries that do not fit, and continues with a later one.
    PacksWithGap,
    /// A leader accepts all proposals, however many bytes are uncommitted.
    AcceptsWithoutLimit,
    /// Only client entries are subtracted from the uncommitted bytes when they are committed.
    UncommittedBytesLeak,
    /// A leader answers reads without confirming that it still leads.
    ReadUnconfirmed,
    /// A new leader reads at its commit index before it has committed an entry of its term.
    ReadBeforeOwnCommit,
    /// A read is answered before its index is applied.
    ReadBeforeApply,
    /// Any reply confirms any contact round.
    AnyRoundConfirms,
    /// All reads that a follower forwards have the same id.
    ForwardedReadsShareId,
    /// The refusal of an older leader's message has its round and the new term.
    StaleRefusalEchoesRound,
    /// A retried request runs again.
    NoDeduplication,
    /// Requests are deduplicated by their sequence number alone, whatever their session.
    DeduplicatesAcrossSessions,
    /// Only the leader uses its session table; followers run every request.
    DeduplicatesOnLeader,
    /// Applies entries as soon as they are in the log.
    AppliesUncommitted,
    /// Answers a write when it is appended, not when it is committed.
    AnswersBeforeCommit,
    /// A new leader appends no no-op entry.
    NoNoop,
    /// Every election timeout is the shortest.
    NoJitter,
    /// Grants a vote only to a strictly newer log.
    StrictlyNewerLog,
    /// The order of messages depends on a memory address.
    AddressLeak,
    /// A leader's lease lasts longer than the voters' grants.
    LeaseOutlastsGrant,
    /// Voters grant no lease, but the leader relies on one.
    LeaseWithoutGrant,
    /// A restarted voter ignores the lease that it may have granted before.
    LeaseGrantForgottenAtRestart,
    /// A higher term ends the lease that a voter has granted.
    LeaseGrantForgottenAtTerm,
    /// A lease counts from when the answers arrived, not from when the messages were sent.
    LeaseFromReceipt,
    /// A leader that transfers the leadership keeps its lease.
    LeaseSurvivesTransfer,
    /// The leadership is transferred to a voter that does not hold the whole log.
    TransferToLaggingVoter,
    /// A transfer of the leadership never times out.
    TransferNeverExpires,
    /// The target of a transfer asks for pre-votes first, which nodes that hear the leader refuse.
    TransferUsesPreVote,
    /// Obeys TimeoutNow of an older term.
    StaleTimeoutNowObeyed,
    /// A candidate that the leader told to campaign gets votes whatever its log.
    TransferSkipsLogCheck,
    /// In a joint configuration only the new half counts.
    OnlyNewMajority,
    /// In a joint configuration one majority of all voters counts.
    MajorityOfUnion,
    /// Learners count as voters.
    LearnersCounted,
    /// Changes the membership before the leader has committed an entry of its own term.
    ChangeBeforeOwnCommit,
    /// Changes the membership before the last change is committed.
    ChangeBeforeLastCommitted,
    /// Any change takes a single step.
    NoJointPhase,
    /// Leaves a joint configuration before it is committed.
    LeavesJointEarly,
    /// A configuration counts only once it is committed.
    ConfigurationOnCommit,
    /// A restart falls back to the configuration before a joint one.
    JointDroppedAtRestart,
    /// A configuration stays in force when its entry is truncated.
    MembershipNotRolledBack,
    /// A leader that has removed itself keeps leading.
    RemovedLeaderStays,
    /// Only voters of the latest configuration may campaign.
    RemovedCannotCampaign,
    /// A learner refuses to vote.
    LearnerRefusesToVote,
    /// A snapshot contains the configuration of the previous snapshot.
    SnapshotWithOldMembership,
    /// Installs a snapshot although the log holds more.
    InstallsStaleSnapshot,
    /// A snapshot replaces all entries, also those that follow it.
    InstallDiscardsSuffix,
    /// Keeps a log that is long enough although it conflicts with the snapshot.
    ConflictingLogKept,
    /// Installing a snapshot sets the term back to that of the snapshot.
    SnapshotRestoresTerm,
    /// Treats a message that begins before the compacted entries as a conflict.
    CompactedIsConflict,
    /// Appends a message that begins with the first entry again, behind the log, if that entry was compacted.
    FirstAppendTakenAgain,
    /// A lost chunk of a snapshot is not sent again.
    ChunkSentOnce,
    /// Followers behind the first one that receives a snapshot get no heartbeats.
    HeartbeatsEndAtSnapshot,
    /// Joins the chunks of a snapshot in the order of arrival.
    ChunkOffsetIgnored,
    /// Joins the chunks of different snapshots.
    SnapshotsMixed,
    /// Any node answers reads from its own state.
    FollowerReadsLocally,
    /// A stale GET answers with the first key that is not less than its own.
    StaleGetSeeks,
    /// Accepts a member that lost its disk under its old id.
    WipedNodeAccepted,
    /// A snapshot does not contain the session table.
    SessionsNotInSnapshot,
    /// A snapshot does not contain when each session was last used. A restored node takes the opening for the last use.
    LastUseNotInSnapshot,
    /// A request of an expired session opens the session again, and runs.
    ExpiredSessionRecreated,
    /// Deletes the log that a snapshot replaces before the snapshot is durable.
    LogDeletedBeforeSnapshot,
    /// The log names the file of a snapshot that was never synced.
    SnapshotFileNotSynced,
    /// Recovery cuts the log at the first corrupted record, wherever it is.
    CutsAtFirstDamage,
    /// Does not sync the directory after a file was renamed.
    DirectoryNotSynced,
    /// A leader that learns of a higher term sends one more heartbeat, in that term.
    HeartbeatInForeignTerm,
    /// The last durable index is not lowered when entries are replaced.
    DurableIndexNotLowered,
    /// A write that ends late confirms entries that have replaced its own.
    LateWriteConfirmsReplacement,
    /// The leader's answer to a forwarded read raises the commit index, whatever the log holds.
    ReadIndexRaisesCommit,
    /// A restart forgets the configurations behind the snapshot.
    ConfigurationForgottenAtRestart,
    /// A node that receives a configuration forgets its vote.
    VoteForgottenAtChange,
    /// A follower of unknown progress gets neither entries nor a snapshot if the whole log before is compacted.
    CompactedLogNotProbed,
    /// A leader never checks whether a quorum still answers.
    QuorumNotChecked,
    /// Only new entries on a follower count as an answer when the leader checks its quorum.
    ContactNeedsNewEntries,
    /// A session expires a fixed time after it was opened, however recently it was used.
    SessionLifetimeFromOpening,
    /// A late refusal of entries that a follower holds by now counts as a sign that it has lost them.
    LateRefusalMeansLoss,
    /// Recovery does not delete the segments and snapshots that it has replaced.
    ReplacedFilesKept,
    /// A leader adopts a candidate's term, and sends heartbeats in it before it steps down.
    TermAdoptedBeforeStepDown,
    /// A follower that has voted in a new term still acknowledges entries of the old leader.
    CatchUpOutlivesVote,
    /// A follower acknowledges its log in the answer to a heartbeat, without comparing the terms.
    HeartbeatSkipsLogCheck,
    /// A leader whose disk hangs commits nothing, while its heartbeats prevent an election.
    CommitWaitsForLeadersDisk,
    /// The answer of a follower that no longer needs a snapshot does not end the transfer.
    SnapshotSentEndlessly,
    /// A follower stores a part of a snapshot so that a restart takes it for the whole.
    PartialSnapshotStored,
    /// A leader lowers the next index of a follower that is still receiving a snapshot.
    SnapshotReplyLowersNext,
    /// A start relies on the files that it finds, before it has synced the directory.
    DirectoryNotSyncedAtStart,
    /// The only voter does not answer a learner that asks for a read index.
    SoleVoterIgnoresReadIndex,
    /// A leader compacts the entries behind a snapshot that a follower is still receiving.
    CompactsPastSentSnapshot,
    /// Refuses to vote for a candidate that isn't a voter in the node's own configuration.
    UnknownCandidateRefused,
    /// Refusing a vote restarts the election timer.
    RefusalRestartsTimer,
    /// A former leader answers a late acknowledgement with the next entries of its log, in the term that it has left.
    ReplicatesInOldTerm,
    /// A learner does not campaign, although its log is too new for it to vote for any candidate.
    LearnerNeverCampaigns,
    /// A former voter campaigns, although it knows that its removal is committed.
    RemovedVoterCampaigns,
    /// A new leader drops reads without a reply until it has committed an entry.
    NewLeaderDropsReads,
    /// A request that failed at a change of leader stays in the cache of retries.
    RetryCacheOutlivesLeader,
    /// The answer of a learner counts towards the quorum that confirms a read.
    LearnerConfirmsRead,
    /// A learner that sees another one promoted in a snapshot takes itself for a voter.
    LearnerPromotesItself,
    /// Learners count when a leader checks that a quorum still answers.
    LearnersKeepLeader,
    /// After a lost chunk, a snapshot begins again at its first byte.
    SnapshotRestartsAfterLoss,
    /// Recovery does not check the data in the file of a snapshot.
    SnapshotWithoutChecksum,
    /// Half of an even number of voters elect a leader and commit an entry.
    HalfElectsAndCommits,
    /// A deposed leader tells a client that its session has ended, although its successor has just opened it.
    DeposedLeaderEndsSession,
    /// A follower that was silent once gets one message with entries in 200 ms, for the rest of the term.
    BackoffNeverCleared,
    /// The answer to a slow installation of a snapshot is dropped, and the leader searches back entry by entry.
    SlowInstallationIgnored,
    /// A follower's own snapshot, which was still being written, replaces the newer one that it has installed.
    OwnSnapshotReplacesInstalled,
    /// A learner does not count as caught up while it has no entry behind the leader's snapshot.
    IdleLearnerNeverPromoted,
    /// A transfer of the leadership holds writes back for as long as its target is catching up.
    TransferWaitsForCatchUp,
    /// The refusal of an old heartbeat moves the next index forward, so the search for the common entry starts again.
    LateRefusalRestartsSearch,
    /// In a joint configuration, the answers of the incoming voters alone extend a lease.
    LeaseIgnoresOutgoingVoters,
}
