//! raft-rs 0.4.0, to show that the simulator finds defects that later versions have fixed.
//!
//! This version counts its own records as durable at once. That is safe here: all messages wait for all writes, and with
//! two voters or more, no election and no commit succeeds without an answer to such a message.

use super::library::{DiskStorage, Library, Output, SHARED_CAPABILITIES, shared_config};
use super::{bugs, convert};
use raft::eraftpb::{ConfChange, ConfChangeSingle, EntryType, Message};
use raft_0_4::eraftpb::{Entry, Snapshot};
use raft_0_4::{RaftState, RawNode, ReadOnlyOption, Storage, StorageError};
use seaworthy_sim::raft_library::*;

/// See the module's documentation for why one voter is not enough.
const VOTERS_MIN: usize = 2;

impl Library for RawNode<DiskStorage> {
    const SYSTEM: &'static str = "raft-rs 0.4";
    const CAPABILITIES: Capabilities = Capabilities {
        min_voters: 2,
        features: &[
            Feature::MinorityDown,
            Feature::PreVote,
            Feature::CheckQuorum,
            Feature::FollowerReads,
            Feature::Learners,
            Feature::MembershipChanges,
            Feature::LeadershipTransfer,
            Feature::Snapshots,
            Feature::InitialLogs,
        ],
        ..SHARED_CAPABILITIES
    };
    const BUGS: &'static [&'static str] =
        &[bugs::SENDS_EARLY, bugs::READS_ON_LEASE, bugs::FORGETS_TERM_AT_START, bugs::LEARNER_CONFIRMS_READ];
    const CAN_APPLY_LATER: bool = false;

    fn start(boot: &Boot<'_>, ticks: Ticks, disk: Disk) -> Self {
        let mut config = shared_config!(raft_0_4, boot.config, ticks, disk);
        if boot.has_bug(bugs::READS_ON_LEASE) {
            config.read_only_option = ReadOnlyOption::LeaseBased;
        }
        let hard_state = recode(&convert::to_hard_state(disk.hard_state()));
        let mut node = Self::new(&config, DiskStorage(disk), Vec::new()).expect("the settings are valid");
        if !boot.has_bug(bugs::FORGETS_TERM_AT_START) {
            // If the log has no entries, the library assumes a new node, and resets it to term 1 without a vote.
            node.raft.load_state(&hard_state);
        }
        node
    }

    fn receive(&mut self, message: Message) {
        // Pretend to be a learner already while receiving a snapshot that makes this node one. The library would
        // refuse it, since it expects a new node for that.
        let learners = &message.get_snapshot().get_metadata().get_conf_state().learners;
        self.raft.is_learner |= learners.contains(&self.raft.id);
        drop(self.step(recode(&message)));
        self.raft.is_learner = self.raft.prs().learners().contains_key(&self.raft.id);
    }

    fn next_output(&mut self) -> Option<Output> {
        if !self.has_ready() {
            return None;
        }
        let ready = self.ready();
        let has_snapshot = !raft_0_4::is_empty_snap(&ready.snapshot);
        let reads = ready.read_states.iter();
        let output = Output {
            number: 0,
            snapshot: has_snapshot.then(|| convert::snapshot(&recode(&ready.snapshot))),
            entries: ready.entries.iter().map(recode).collect(),
            early_messages: Vec::new(),
            messages: ready.messages.iter().map(recode).collect(),
            committed: LogIndex(self.raft.raft_log.committed),
            reads: reads.map(|read| (read.request_ctx.clone(), LogIndex(read.index))).collect(),
        };
        self.advance_append(ready);
        Some(output)
    }

    fn on_persisted(&mut self, _: u64) {}

    fn on_applied(&mut self, index: LogIndex) {
        self.advance_apply(index.0);
    }

    fn membership(&self) -> Membership {
        convert::membership(&(self.raft.prs().nodes(), self.raft.prs().learner_nodes()).into())
    }

    /// This version changes one node at a time, and cannot demote a voter: that is removed first. Operators repeat their
    /// request until all of it is done.
    fn propose_changes(&mut self, changes: &[Change]) -> Option<()> {
        let before = self.membership();
        let change = match *changes.first()? {
            Change::AddLearner(node) if before.voters.contains(node) => Change::Remove(node),
            change => change,
        };
        let after = before.simple_change(&[change]).ok()?;
        if after.voters.incoming.voters().len() < VOTERS_MIN {
            return None;
        }
        let ConfChangeSingle { change_type, node_id, .. } = convert::to_change(change);
        let change = ConfChange { change_type, node_id, ..Default::default() };
        self.propose_conf_change(Vec::new(), recode(&change)).ok()
    }

    fn apply_change(&mut self, data: &[u8]) {
        self.apply_conf_change(&convert::decode(data));
    }

    /// This version does not tell the ticks since the last heartbeat.
    fn idle_ticks(&self) -> usize {
        1
    }
}

/// Converts a value between the types of the two versions, which have the same encoding.
fn recode<A: protobuf::Message, B: protobuf::Message>(from: &A) -> B {
    convert::decode(&from.write_to_bytes().expect("all required fields are set"))
}

/// Converts a result of the `Storage` of 0.7.
fn old_result<T>(result: raft::Result<T>) -> raft_0_4::Result<T> {
    Ok(result.map_err(|error| match error {
        raft::Error::Store(raft::StorageError::Compacted) => StorageError::Compacted,
        _ => StorageError::Unavailable,
    })?)
}

impl Storage for DiskStorage {
    fn initial_state(&self) -> raft_0_4::Result<RaftState> {
        let state = old_result(raft::Storage::initial_state(self))?;
        Ok(RaftState { hard_state: recode(&state.hard_state), conf_state: recode(&state.conf_state) })
    }

    fn entries(&self, low: u64, high: u64, max_size: u64) -> raft_0_4::Result<Vec<Entry>> {
        if low <= self.0.base().index.0 {
            return Err(StorageError::Compacted.into());
        }
        let entries = self.0.entries(LogIndex(low), LogIndex(high)).iter();
        let mut entries = entries.map(|entry| convert::to_entry(entry, EntryType::EntryConfChange)).collect();
        raft::util::limit_size(&mut entries, Some(max_size));
        Ok(entries.iter().map(recode).collect())
    }

    fn term(&self, index: u64) -> raft_0_4::Result<u64> {
        old_result(raft::Storage::term(self, index))
    }

    fn first_index(&self) -> raft_0_4::Result<u64> {
        old_result(raft::Storage::first_index(self))
    }

    fn last_index(&self) -> raft_0_4::Result<u64> {
        old_result(raft::Storage::last_index(self))
    }

    fn snapshot(&self) -> raft_0_4::Result<Snapshot> {
        let any_index = 0;
        let snapshot = raft::Storage::snapshot(self, any_index, raft::INVALID_ID);
        Ok(recode(&snapshot.map_err(|_| StorageError::SnapshotTemporarilyUnavailable)?))
    }
}
