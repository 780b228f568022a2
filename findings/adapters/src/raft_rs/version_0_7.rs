//! raft-rs 0.7.0, with asynchronous writes and joint configurations.

use super::library::{DiskStorage, Library, Output, SHARED_CAPABILITIES, shared_config};
use super::{bugs, convert};
use raft::eraftpb::{self, ConfChangeV2, Entry, EntryType, Message};
use raft::{GetEntriesContext, RaftState, RawNode, ReadOnlyOption, Storage, StorageError};
use seaworthy_sim::raft_library::*;
use slog::{Discard, Logger, o};

/// The bits of a node's seed that switch on the library's fast paths.
const BATCH_APPEND_BIT: u64 = 1 << 8;
const SKIP_COMMIT_BROADCAST_BIT: u64 = 1 << 9;

impl Library for RawNode<DiskStorage> {
    const SYSTEM: &'static str = "raft-rs 0.7";
    const CAPABILITIES: Capabilities = Capabilities {
        features: &[
            Feature::MinorityDown,
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::FollowerReads,
            Feature::Learners,
            Feature::MembershipChanges,
            Feature::LeadershipTransfer,
            Feature::StepDown,
            Feature::Snapshots,
            Feature::InitialLogs,
        ],
        ..SHARED_CAPABILITIES
    };
    const BUGS: &'static [&'static str] = &[
        bugs::SENDS_EARLY,
        bugs::READS_ON_LEASE,
        bugs::SHOWS_RAW_NEXT_INDEX,
        bugs::LEARNER_CAMPAIGNS,
        bugs::CAMPAIGNS_WHILE_INSTALLING,
        bugs::SOLE_VOTER_LEADS_AT_ONCE,
        bugs::REMOVED_LEADER_STAYS,
        bugs::LEADS_ON_HANGING_DISK,
        bugs::REPEATS_FORWARDED_READ,
        bugs::IGNORES_STALE_CANDIDATE,
        bugs::LOSES_COMMIT_OF_CHANGE,
        bugs::SEPARATES_COMMIT_FROM_CHANGE,
    ];

    fn start(boot: &Boot<'_>, ticks: Ticks, disk: Disk) -> Self {
        let mut config = shared_config!(raft, boot.config, ticks, disk);
        // The library requires at least the size of the largest message.
        config.max_uncommitted_size = config.max_size_per_msg.max(boot.config.max_uncommitted_bytes as u64);
        // Each of the fast paths is on in half of the starts.
        config.batch_append = boot.config.seed & BATCH_APPEND_BIT != 0;
        config.skip_bcast_commit = boot.config.seed & SKIP_COMMIT_BROADCAST_BIT != 0;
        if boot.has_bug(bugs::READS_ON_LEASE) && config.check_quorum {
            config.read_only_option = ReadOnlyOption::LeaseBased;
        }
        Self::new(&config, DiskStorage(disk), &Logger::root(Discard, o!())).expect("the settings are valid")
    }

    fn receive(&mut self, message: Message) {
        drop(self.step(message));
    }

    fn next_output(&mut self) -> Option<Output> {
        if !self.has_ready() {
            return None;
        }
        let mut ready = self.ready();
        let reads = ready.take_read_states().into_iter();
        let output = Output {
            number: ready.number(),
            snapshot: (!ready.snapshot().is_empty()).then(|| convert::snapshot(ready.snapshot())),
            entries: ready.take_entries(),
            early_messages: ready.take_messages(),
            messages: ready.take_persisted_messages(),
            committed: LogIndex(ready.committed_entries().last().map_or(0, |entry| entry.index)),
            reads: reads.map(|read| (read.request_ctx, LogIndex(read.index))).collect(),
        };
        self.advance_append_async(ready);
        Some(output)
    }

    fn on_persisted(&mut self, number: u64) {
        self.on_persist_ready(number);
    }

    /// The library accepts only durable entries as applied, and a received snapshot is applied before it is durable.
    fn on_applied(&mut self, index: LogIndex) {
        self.advance_apply_to(index.0.min(self.raft.raft_log.persisted));
    }

    fn membership(&self) -> Membership {
        convert::membership(&self.raft.prs().conf().to_conf_state())
    }

    fn propose_changes(&mut self, changes: &[Change]) -> Option<()> {
        // Refuse an invalid change here, because the library checks it only when it is committed.
        convert::changed(&self.membership(), changes).ok()?;
        let changes = changes.iter().copied().map(convert::to_change).collect();
        let change = ConfChangeV2 { changes, ..Default::default() };
        self.propose_conf_change(Vec::new(), change).ok()
    }

    fn apply_change(&mut self, data: &[u8]) {
        self.apply_conf_change(&convert::decode::<ConfChangeV2>(data))
            .expect("only valid changes are proposed");
    }

    fn idle_ticks(&self) -> usize {
        let to_heartbeat = self.raft.heartbeat_timeout() - self.raft.heartbeat_elapsed();
        to_heartbeat.min(self.raft.election_timeout() - self.raft.election_elapsed)
    }
}

/// The library reads everything that the server has written, durable or not, as `advance_append_async` requires.
impl Storage for DiskStorage {
    fn initial_state(&self) -> raft::Result<RaftState> {
        let conf_state = self.0.snapshot().map(|snapshot| convert::conf_state(&snapshot.membership));
        Ok(RaftState {
            hard_state: convert::to_hard_state(self.0.hard_state()),
            conf_state: conf_state.unwrap_or_default(),
        })
    }

    fn entries(
        &self,
        low: u64,
        high: u64,
        max_size: impl Into<Option<u64>>,
        _: GetEntriesContext,
    ) -> raft::Result<Vec<Entry>> {
        if low <= self.0.base().index.0 {
            return Err(StorageError::Compacted.into());
        }
        let mut entries = self
            .0
            .entries(LogIndex(low), LogIndex(high))
            .iter()
            .map(|entry| convert::to_entry(entry, EntryType::EntryConfChangeV2))
            .collect();
        raft::util::limit_size(&mut entries, max_size.into());
        Ok(entries)
    }

    fn term(&self, index: u64) -> raft::Result<u64> {
        let missing =
            if index < self.0.base().index.0 { StorageError::Compacted } else { StorageError::Unavailable };
        Ok(self.0.term(LogIndex(index)).ok_or(missing)?.0)
    }

    fn first_index(&self) -> raft::Result<u64> {
        Ok(self.0.base().index.0 + 1)
    }

    fn last_index(&self) -> raft::Result<u64> {
        Ok(self.0.last().index.0)
    }

    fn snapshot(&self, request_index: u64, _: u64) -> raft::Result<eraftpb::Snapshot> {
        // The snapshot at index 0 only names the founders, and is never sent.
        let snapshot = self.0.snapshot().filter(|snapshot| request_index.max(1) <= snapshot.last.index.0);
        Ok(convert::to_snapshot(snapshot.ok_or(StorageError::SnapshotTemporarilyUnavailable)?))
    }
}
