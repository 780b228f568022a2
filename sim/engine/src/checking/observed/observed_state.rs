//! The progress of a node's state machine. It applies entries one by one, and may skip ahead in two ways:
//!
//! - It loads a snapshot that the node has stored. That may be at once, when the write is durable, or later, and also if the log
//!   has the same entries. Until then it may apply older entries, and another snapshot may be stored.
//! - It is durable itself, and continues after a restart at an index that it had reached (thesis §5.2).

use seaworthy_core::types::LogIndex;

/// The state machine of one node, as the facts describe it.
#[derive(Clone, Debug, Default)]
pub(crate) struct ObservedState {
    /// The last index that the state includes.
    pub(crate) applied: LogIndex,
    /// The last index to which it has skipped since the node started. The node's commit index need not follow.
    pub(crate) skipped_to: LogIndex,
    /// The last index of the snapshot that it has loaded since the node's latest step, if it has.
    pub(crate) restored_from: Option<LogIndex>,
    /// The last indices of the stored snapshots that were ahead of the state.
    snapshots: Vec<LogIndex>,
    /// The highest index that it had reached before a restart.
    reached_before: LogIndex,
}

impl ObservedState {
    /// The node starts with an empty state machine.
    pub(super) fn restart(&mut self) {
        *self = Self { reached_before: self.reached_before.max(self.applied), ..Self::default() };
    }

    /// The node has stored a snapshot. If it replaces the log and is not ahead of the state, its load could not be seen later, so
    /// it counts as loaded at once.
    pub(super) fn on_snapshot(&mut self, index: LogIndex, replaces_log: bool) {
        if self.applied < index {
            self.snapshots.retain(|other| self.applied < *other);
            self.snapshots.push(index);
        } else if replaces_log {
            self.applied = index;
            self.skipped_to = index;
            self.restored_from = Some(index);
        }
    }

    /// Skips ahead to a committed index, if a snapshot or a restart explains that.
    pub(super) fn skip_to(&mut self, index: LogIndex, is_starting: bool) {
        let is_snapshot = self.snapshots.contains(&index);
        if self.applied < index && (is_snapshot || (is_starting && index <= self.reached_before)) {
            self.applied = index;
            self.skipped_to = index;
            self.restored_from = is_snapshot.then_some(index);
        }
    }
}
