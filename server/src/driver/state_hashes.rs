//! Notices replicas that have applied the same entries and yet have different states.
//!
//! That is never the effect of a crash or of the network. It means that a bug, a memory error or a disk has changed
//! data, or that a server was started with files that do not belong to it.

use crate::unpoisoned_lock::lock_unpoisoned;
use seaworthy_core::raft::AppliedEntry;
use seaworthy_core::types::{LogIndex, NodeId};
use std::collections::{BTreeSet, VecDeque};
use std::sync::Mutex;

/// The hash is kept after each entry whose index is a multiple of this, so all servers keep the same hashes.
const INTERVAL: u64 = 64;

/// The number of hashes that are kept.
const KEPT: usize = 4_096;

/// The hash of the application state after an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct StateHash {
    pub(crate) index: LogIndex,
    pub(crate) hash: u64,
}

/// The state hashes of one server, and the servers whose states were found to differ.
#[derive(Debug, Default)]
pub(crate) struct StateHashes(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    /// The hashes after every [`INTERVAL`]th entry, in ascending order.
    kept: VecDeque<StateHash>,
    latest: Option<StateHash>,
    different: BTreeSet<NodeId>,
}

impl StateHashes {
    /// Remembers the hashes of the entries that one step has applied.
    pub(super) fn record(&self, applied: &[AppliedEntry]) {
        if applied.is_empty() {
            return;
        }
        let mut inner = lock_unpoisoned(&self.0);
        for entry in applied {
            let state_hash = StateHash { index: entry.id.index, hash: entry.state_hash };
            if entry.id.index.0.is_multiple_of(INTERVAL) {
                inner.kept.push_back(state_hash);
            }
            inner.latest = Some(state_hash);
        }
        let excess = inner.kept.len().saturating_sub(KEPT);
        inner.kept.drain(..excess);
    }

    /// The hashes that other servers compare with theirs: the latest one, which they also have if the cluster is idle,
    /// and an earlier one, which they also have if it is not.
    pub(crate) fn samples(&self) -> Vec<StateHash> {
        let inner = lock_unpoisoned(&self.0);
        inner.kept.back().copied().into_iter().chain(inner.latest).collect()
    }

    /// Compares the hashes of another server with those after the same entries here. Raises the alarm if one differs.
    /// Returns this server's hashes after those entries, as far as it knows them.
    pub(crate) fn compare(&self, peer: NodeId, samples: &[StateHash]) -> Vec<StateHash> {
        let mut inner = lock_unpoisoned(&self.0);
        let mut known = Vec::new();
        for sample in samples {
            let kept = inner.kept.binary_search_by_key(&sample.index, |own| own.index).ok();
            let own = kept.map(|place| inner.kept[place]);
            let Some(own) = own.or(inner.latest.filter(|own| own.index == sample.index)) else { continue };
            if own.hash != sample.hash && inner.different.insert(peer) {
                tracing::error!(
                    %peer, index = %sample.index,
                    own_hash = format!("{:016x}", own.hash), peer_hash = format!("{:016x}", sample.hash),
                    "this server and a peer have applied the same entries, but have different data: compare with the \
                     other servers, remove the one that differs from the majority, and add it again with a new id and \
                     an empty directory"
                );
            }
            known.push(own);
        }
        known
    }

    /// The servers whose states differed from that of this one since it started.
    pub(crate) fn different(&self) -> Vec<NodeId> {
        lock_unpoisoned(&self.0).different.iter().copied().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::types::EntryId;

    /// The hashes of a server that has applied the entries up to `last`. From `wrong` on, its state is wrong.
    fn hashes(last: u64, wrong: u64) -> StateHashes {
        let hashes = StateHashes::default();
        for index in 1..=last {
            let state_hash = index * 7 + u64::from(wrong <= index);
            let id = EntryId::new(1, index);
            hashes.record(&[AppliedEntry { id, request: None, executed: true, state_hash }]);
        }
        hashes
    }

    #[test]
    fn only_different_states_after_the_same_entry_raise_the_alarm() {
        let peer = NodeId::new(2);
        let cases = [
            ("equal and idle", hashes(10, 99), false),
            ("different and idle", hashes(10, 9), true),
            ("equal and ahead", hashes(200, 999), false),
            ("different and ahead", hashes(200, 60), true),
            ("different only after the entries of the other", hashes(200, 150), false),
        ];
        for (case, other, differs) in cases {
            let own = hashes(if case.ends_with("idle") { 10 } else { 140 }, 999);
            let known = other.compare(peer, &own.samples());
            assert!(!known.is_empty(), "{case}: something is compared");
            assert_eq!(other.different() == [peer], differs, "{case}");
            own.compare(peer, &known);
            assert_eq!(own.different() == [peer], differs, "{case}, seen from the other side");
        }
    }

    #[test]
    fn servers_at_different_entries_are_not_compared() {
        let own = hashes(10, 99);
        let other = hashes(12, 5);
        assert!(other.compare(NodeId::new(2), &own.samples()).is_empty());
        assert!(other.different().is_empty());
    }
}
