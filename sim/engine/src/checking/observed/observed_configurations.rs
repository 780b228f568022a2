//! The sequence of configurations in a log, as the facts report it.

use seaworthy_core::membership::Membership;
use seaworthy_core::types::{EntryId, LogIndex};

/// Configurations with the index from which each is in force. The last one is in force now, committed or not
/// (thesis §4.1).
///
/// - Never empty: the first one was in force before the log's first entry.
/// - Ascending by index.
#[derive(Clone, Debug)]
pub(crate) struct MembershipHistory(Vec<(LogIndex, Membership)>);

impl MembershipHistory {
    /// A history that starts with one configuration, in force from `index` on.
    pub(crate) fn after(index: LogIndex, membership: Membership) -> Self {
        Self(vec![(index, membership)])
    }

    /// The configuration in force, and its index.
    #[inline]
    pub(crate) fn latest(&self) -> (LogIndex, &Membership) {
        let (index, membership) = self.0.last().expect("there is always one");
        (*index, membership)
    }

    /// The configuration in force.
    #[inline]
    pub(crate) fn latest_membership(&self) -> &Membership {
        let (_, membership) = self.latest();
        membership
    }

    /// The index of the configuration in force.
    #[inline]
    pub(crate) fn latest_index(&self) -> LogIndex {
        let (index, _) = self.latest();
        index
    }

    /// The configuration before the latest one, and its index.
    pub(crate) fn previous(&self) -> Option<(LogIndex, &Membership)> {
        let (index, membership) = &self.0[self.0.len().checked_sub(2)?];
        Some((*index, membership))
    }

    /// The configurations at `first` and later.
    pub(crate) fn since(&self, first: LogIndex) -> &[(LogIndex, Membership)] {
        &self.0[self.0.partition_point(|(index, _)| *index < first)..]
    }

    /// The configuration that was in force at `index`. For a forgotten index, the oldest one kept.
    pub(crate) fn at(&self, index: LogIndex) -> &Membership {
        let later = self.0.partition_point(|(start, _)| *start <= index);
        &self.0[later.saturating_sub(1)].1
    }

    /// The number of configurations kept.
    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// The log was truncated before `first`, and `appended` was added. Returns whether the history changed.
    pub(crate) fn replace(&mut self, first: LogIndex, appended: &[(EntryId, Membership)]) -> bool {
        let kept = self.0.partition_point(|(index, _)| *index < first).max(1);
        let changes = kept < self.0.len() || !appended.is_empty();
        self.0.truncate(kept);
        self.0.extend(appended.iter().map(|(id, membership)| (id.index, membership.clone())));
        changes
    }

    /// Adds later configurations.
    pub(crate) fn extend(&mut self, more: &[(LogIndex, Membership)]) {
        self.0.extend_from_slice(more);
    }

    /// Forgets the configurations that were replaced before `floor`.
    pub(crate) fn forget_before(&mut self, floor: LogIndex) {
        let later = self.0.partition_point(|(index, _)| *index <= floor);
        self.0.drain(..later.saturating_sub(1));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_core::types::NodeId;

    fn of(voters: u64) -> Membership {
        Membership::new((1..=voters).map(NodeId::new))
    }

    #[test]
    fn truncating_the_log_removes_configurations_but_never_the_first() {
        let mut all = MembershipHistory::after(LogIndex(4), of(1));
        all.replace(LogIndex(5), &[(EntryId::new(1, 6), of(2)), (EntryId::new(1, 9), of(3))]);
        assert_eq!((all.at(LogIndex(5)), all.at(LogIndex(8)), all.at(LogIndex(9))), (&of(1), &of(2), &of(3)));
        assert_eq!(all.since(LogIndex(7)), [(LogIndex(9), of(3))]);
        all.replace(LogIndex(9), &[]);
        assert_eq!((all.latest(), all.previous()), ((LogIndex(6), &of(2)), Some((LogIndex(4), &of(1)))));
        all.replace(LogIndex(1), &[]);
        assert_eq!((all.latest(), all.previous()), ((LogIndex(4), &of(1)), None));
    }

    #[test]
    fn the_configuration_in_force_at_the_floor_is_kept() {
        let mut all = MembershipHistory::after(LogIndex(0), of(1));
        all.extend(&[(LogIndex(6), of(2)), (LogIndex(9), of(3))]);
        all.forget_before(LogIndex(8));
        assert_eq!((all.at(LogIndex(8)), all.latest(), all.len()), (&of(2), (LogIndex(9), &of(3)), 2));
    }
}
