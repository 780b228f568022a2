//! The mistakes that a scenario can inject.

use seaworthy_sim::prelude::Boot;

/// One deviation from the correct protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mistake {
    /// A node that receives `TimeoutNow` during a poll counts the approvals of that poll as votes.
    TransferKeepsTally,
    /// A follower numbers its forwarded reads from zero after each restart, so a late reply can confirm a newer read.
    ReadIdsRestart,
    /// A snapshot that ends before the latest configuration stores the previous one, although that may be too new as well.
    SnapshotTakesPreviousConfiguration,
    /// A follower adopts only the last configuration in a batch of entries, so a truncation goes back too far.
    BatchSkipsConfiguration,
    /// A node answers a heartbeat of an earlier term with the current term and the old round number.
    OutdatedRoundEchoed,
    /// A node obeys `TimeoutNow` without checking that it is still a voter.
    TimeoutNowWithoutVote,
    /// A follower compares a snapshot with its log only at the first chunk, and discards the whole log at the last chunk.
    LogCheckedAtFirstChunkOnly,
    /// In a joint configuration, a majority of the new voters is enough to confirm a read.
    ReadIgnoresOutgoingVoters,
    /// A voter assumes that the target of a transfer is up to date, and does not compare the logs.
    TransferSkipsLogCheck,
    /// A follower accepts a chunk at the expected offset without checking which snapshot it belongs to.
    ChunksMixed,
    /// A leader skips the confirmation of reads if there is only one voter, even if that voter is another node.
    SoleVoterShortcut,
    /// A leader continues a transfer after a new configuration removes the target.
    TransferOutlivesTarget,
    /// A leader that is removing itself still counts itself for CheckQuorum.
    CheckQuorumCountsRemovedLeader,
    /// A leader that sends a snapshot ignores every acknowledgement of another index, even of a later one.
    SnapshotEndsAtExactIndex,
    /// A follower accepts a chunk of an earlier term if it continues the partial snapshot, and follows its sender.
    OutdatedChunkContinues,
    /// A follower that replaces a configuration stores the new commit index before the new entries.
    CommitStoredBeforeRollback,
    /// A leader that switches to a newer snapshot keeps the older configuration if only the outgoing voters differ.
    RestartedSnapshotKeepsJoint,
    /// A node does not campaign while it holds a partial snapshot, even if it has since caught up from the log.
    PartialSnapshotBlocksCampaign,
    /// A node refuses the poll of a node that is missing from its own configuration.
    StrangersPollRefused,
    /// A restarted node skips a joint configuration when it looks for the previous one, so a truncation goes back too far.
    RestartSkipsJoint,
    /// When the sync of replaced entries completes, a follower takes their replacements for durable.
    TruncationKeepsUnsynced,
    /// A voter that has compacted its whole log compares only the index of its last entry, and not the term.
    EmptyLogGrantsVote,
    /// A leader takes the offset from a reply without checking which snapshot the reply belongs to.
    ChunkReplyUnchecked,
    /// When the sync of entries that a snapshot has replaced completes, a follower takes the snapshot for durable.
    InstallKeepsUnsynced,
    /// A follower with a partial snapshot ignores an older snapshot, even if it is the new leader's.
    OlderSnapshotIgnored,
    /// A leader accepts an acknowledgement of an earlier term if it names the last index of the snapshot under way.
    OutdatedAckCompletesSnapshot,
    /// A follower with too many forwarded reads gives the id of the oldest one to the new read.
    EvictedIdReused,
    /// In a joint configuration, a majority of the new voters is enough for CheckQuorum.
    CheckQuorumIgnoresOutgoing,
    /// A leader keeps its waiting reads when it steps down, and confirms them when it leads again.
    ReadsSurviveStepDown,
    /// A leader that switches to a newer snapshot keeps the offset of the older one, which may have been larger.
    RestartedSnapshotKeepsOffset,
    /// A node ignores a poll for an earlier term, so the sender never learns the current term.
    OutdatedPollIgnored,
    /// A follower keeps a replaced configuration as the previous one if the same batch brings a new configuration.
    ReplacedConfigurationKept,
    /// At an election timeout, a follower drops its forwarded reads and uses their ids again.
    ReadIdsRestartAtTimeout,
    /// A follower compares a snapshot with its own snapshot rather than its commit index, which then goes back.
    MatchingSnapshotLowersCommit,
}

impl Mistake {
    /// The names are neutral, so that the output of a search does not reveal the mistakes.
    pub(crate) const ALL: [(&str, Self); 34] = [
        ("mistake_01", Self::TransferKeepsTally),
        ("mistake_02", Self::ReadIdsRestart),
        ("mistake_03", Self::SnapshotTakesPreviousConfiguration),
        ("mistake_04", Self::BatchSkipsConfiguration),
        ("mistake_05", Self::OutdatedRoundEchoed),
        ("mistake_06", Self::TimeoutNowWithoutVote),
        ("mistake_07", Self::LogCheckedAtFirstChunkOnly),
        ("mistake_08", Self::ReadIgnoresOutgoingVoters),
        ("mistake_09", Self::TransferSkipsLogCheck),
        ("mistake_10", Self::ChunksMixed),
        ("mistake_11", Self::SoleVoterShortcut),
        ("mistake_12", Self::TransferOutlivesTarget),
        ("mistake_13", Self::CheckQuorumCountsRemovedLeader),
        ("mistake_14", Self::SnapshotEndsAtExactIndex),
        ("mistake_15", Self::OutdatedChunkContinues),
        ("mistake_16", Self::CommitStoredBeforeRollback),
        ("mistake_17", Self::RestartedSnapshotKeepsJoint),
        ("mistake_18", Self::PartialSnapshotBlocksCampaign),
        ("mistake_19", Self::StrangersPollRefused),
        ("mistake_20", Self::RestartSkipsJoint),
        ("mistake_21", Self::TruncationKeepsUnsynced),
        ("mistake_22", Self::EmptyLogGrantsVote),
        ("mistake_23", Self::ChunkReplyUnchecked),
        ("mistake_24", Self::InstallKeepsUnsynced),
        ("mistake_25", Self::OlderSnapshotIgnored),
        ("mistake_26", Self::OutdatedAckCompletesSnapshot),
        ("mistake_27", Self::EvictedIdReused),
        ("mistake_28", Self::CheckQuorumIgnoresOutgoing),
        ("mistake_29", Self::ReadsSurviveStepDown),
        ("mistake_30", Self::RestartedSnapshotKeepsOffset),
        ("mistake_31", Self::OutdatedPollIgnored),
        ("mistake_32", Self::ReplacedConfigurationKept),
        ("mistake_33", Self::ReadIdsRestartAtTimeout),
        ("mistake_34", Self::MatchingSnapshotLowersCommit),
    ];

    pub(crate) fn injected(boot: &Boot<'_>) -> Vec<Self> {
        Self::ALL.into_iter().filter(|(name, _)| boot.has_bug(name)).map(|(_, mistake)| mistake).collect()
    }
}
