//! The membership configurations in the log.

use crate::log::Log;
use crate::membership::Membership;
use crate::message::Payload;
use crate::snapshot::Snapshot;
use crate::types::LogIndex;
use alloc::sync::Arc;
use alloc::vec;
use alloc::vec::Vec;

/// The configurations, each with the index of its entry. The last one is in force now, committed or not (thesis §4.1).
///
/// - There is always at least one. The first is committed: it comes from the snapshot.
/// - Ascending by index.
///
/// They are shared, so that an observer of the node can tell by the pointer that nothing has changed.
#[derive(Clone, Debug)]
pub(super) struct Configurations(Vec<(LogIndex, Arc<Membership>)>);

impl Configurations {
    /// The configurations of a log that continues `snapshot`. Without a snapshot there are no members.
    pub(super) fn of(snapshot: Option<&Snapshot>, log: &Log) -> Self {
        let mut all = match snapshot {
            Some(snapshot) => Self::after(snapshot.last.index, snapshot.membership.clone()),
            None => Self::after(LogIndex::ZERO, Membership::default()),
        };
        let covered = all.latest_index();
        for entry in log.entries().iter().filter(|entry| covered < entry.id.index) {
            if let Payload::Membership(membership) = &entry.payload {
                all.push(entry.id.index, membership);
            }
        }
        all
    }

    /// The configuration of a snapshot that ends at `index`, alone.
    pub(super) fn after(index: LogIndex, membership: Membership) -> Self {
        Self(vec![(index, Arc::new(membership))])
    }

    /// The configuration in force.
    #[inline]
    pub(super) fn latest(&self) -> &Arc<Membership> {
        &self.0.last().expect("there is always one").1
    }

    /// The index of its entry, or the snapshot's last index if it came with the snapshot.
    #[inline]
    pub(super) fn latest_index(&self) -> LogIndex {
        self.0.last().expect("there is always one").0
    }

    /// The configuration before the latest one. `None` once the latest is committed and older ones were removed.
    pub(super) fn previous(&self) -> Option<&Membership> {
        self.0.len().checked_sub(2).map(|position| &*self.0[position].1)
    }

    /// The configuration that was in force at `index`.
    pub(super) fn at(&self, index: LogIndex) -> &Membership {
        let later = self.0.partition_point(|(start, _)| *start <= index);
        &self.0[later.saturating_sub(1)].1
    }

    /// Adds a configuration that was appended to the log.
    pub(super) fn push(&mut self, index: LogIndex, membership: &Membership) {
        assert!(self.latest_index() < index, "configurations follow the log");
        self.0.push((index, Arc::new(membership.clone())));
    }

    /// Removes the configurations from `first` on, because their entries were truncated (thesis §4.1).
    pub(super) fn truncate(&mut self, first: LogIndex) {
        let kept = self.0.partition_point(|(start, _)| *start < first);
        self.0.truncate(kept.max(1));
    }

    /// Removes the configurations that are only needed for indexes before `index`.
    pub(super) fn forget_before(&mut self, index: LogIndex) {
        let later = self.0.partition_point(|(start, _)| *start <= index);
        self.0.drain(..later.saturating_sub(1));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::NodeId;

    fn of(voters: u64) -> Membership {
        Membership::new((1..=voters).map(NodeId::new))
    }

    #[test]
    fn a_truncation_takes_configurations_back_and_never_the_first() {
        let mut all = Configurations::after(LogIndex(4), of(1));
        all.push(LogIndex(6), &of(2));
        all.push(LogIndex(9), &of(3));
        assert_eq!((all.at(LogIndex(5)), all.at(LogIndex(8)), all.at(LogIndex(9))), (&of(1), &of(2), &of(3)));
        all.truncate(LogIndex(9));
        assert_eq!((&**all.latest(), all.previous()), (&of(2), Some(&of(1))));
        all.truncate(LogIndex(1));
        assert_eq!((&**all.latest(), all.previous()), (&of(1), None));
    }

    #[test]
    fn what_was_in_force_at_the_last_forgotten_index_is_kept() {
        let mut all = Configurations::after(LogIndex(0), of(1));
        all.push(LogIndex(6), &of(2));
        all.push(LogIndex(9), &of(3));
        all.forget_before(LogIndex(8));
        assert_eq!((all.at(LogIndex(8)), &**all.latest()), (&of(2), &of(3)));
        all.forget_before(LogIndex(9));
        assert_eq!((&**all.latest(), all.previous()), (&of(3), None));
    }
}
