//! The snapshots that a node may still start from or receive. All snapshots at one index must be equal, so one per
//! index is kept.

use super::hash_chain::Link;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::observation::SnapshotFact;
use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex, NodeId};

/// The snapshots of the run, by their last index. Even some that are older than all disks are kept, because a new node may still be
/// receiving one while the others continue.
#[derive(Clone, Debug, Default)]
pub(crate) struct ObservedSnapshots(SortedMap<LogIndex, KnownSnapshot>);

/// A snapshot as it was when first observed.
#[derive(Clone, Debug)]
pub(crate) struct KnownSnapshot {
    /// The link of its last entry.
    pub(crate) link: Link,
    pub(crate) membership: Membership,
    /// A hash of the state that it holds.
    pub(crate) data: u64,
    /// The hash of the state machine at its last entry, and the node that reached it first. Set when
    /// [`ReplicasAgree`](crate::checking::general::replicas_agree::ReplicasAgree) is about to forget it.
    pub(crate) state: Option<(u64, NodeId)>,
    /// The first node that had it.
    pub(crate) holder: NodeId,
}

/// How many snapshots are kept that are older than all disks.
const OLD_SNAPSHOTS_KEPT: usize = 256;

impl ObservedSnapshots {
    /// The snapshot whose last index is `index`.
    pub(crate) fn at(&self, index: LogIndex) -> Option<&KnownSnapshot> {
        self.0.get(&index)
    }

    /// Records a snapshot whose last entry has this link, unless there is one at that index already.
    pub(crate) fn insert(&mut self, node: NodeId, snapshot: &SnapshotFact<'_>, link: Link) {
        self.0.get_or_insert_with(snapshot.last.index, || KnownSnapshot {
            link,
            membership: snapshot.membership.clone(),
            data: snapshot.data,
            state: None,
            holder: node,
        });
    }

    /// The number of snapshots kept.
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Forgets old snapshots, before the other checkers forget everything before `floor`. `state` gives the state
    /// machine's hash at an index.
    pub(crate) fn forget_before(
        &mut self,
        floor: LogIndex,
        state: impl Fn(LogIndex) -> Option<(u64, NodeId)>,
    ) {
        let old = self.0.keys().take_while(|index| **index < floor).count();
        let first_kept = self.0.keys().nth(old.saturating_sub(OLD_SNAPSHOTS_KEPT)).copied();
        self.0.retain(|index, _| first_kept <= Some(*index));
        for (index, known) in self.0.iter_mut().take(old.min(OLD_SNAPSHOTS_KEPT)) {
            known.state = known.state.or_else(|| state(*index));
        }
    }
}

impl KnownSnapshot {
    /// The snapshot's last entry, given the `index` under which it is stored.
    pub(crate) fn last(&self, index: LogIndex) -> EntryId {
        EntryId { term: self.link.term, index }
    }
}
