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
}

impl Mistake {
    /// The names are neutral, so that the output of a search does not reveal the mistakes.
    pub(crate) const ALL: [(&str, Self); 12] = [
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
    ];

    pub(crate) fn injected(boot: &Boot<'_>) -> Vec<Self> {
        Self::ALL.into_iter().filter(|(name, _)| boot.has_bug(name)).map(|(_, mistake)| mistake).collect()
    }
}
