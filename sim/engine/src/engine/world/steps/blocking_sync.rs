//! Simulates nodes that block while they sync. See [`Design::blocking_sync`](crate::base::declarations::design::Design::blocking_sync).
//!
//! Checkers see a step when it begins, and its sync follows. That is exact as long as the node decides nothing by the writes
//! of that step. A node that can commit alone does, so its sync takes no time, and no crash can interrupt it.

use super::{Nodes, Stop, World};
use crate::engine::event::Event;
use crate::interface::replica::Replica;
use seaworthy_core::role::Role;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Whether a node takes no input, because it has writes that are not durable.
    #[inline]
    pub(crate) fn waits_for_disk(&self, node: usize) -> bool {
        self.declaration.design.blocking_sync && 0 < self.hosts[node].disk.pending_len()
    }

    /// Puts an event into the backlog of a blocked node. The end of its sync goes ahead of all waiting events.
    pub(super) fn queue_behind_sync(&mut self, node: usize, event: Event<R>) -> Result<(), Stop> {
        let host = &mut self.hosts[node];
        if let Event::Synced { node, .. } = event {
            host.backlog.push_front(event);
            return self.resume_backlog(node);
        }
        host.backlog.push_back(event);
        Ok(())
    }

    /// Whether the step that a node has just taken may have decided something by its own writes.
    pub(super) fn relies_on_own_writes(&mut self, node: usize) -> bool {
        let view = &self.hosts[node].view;
        let design = &self.declaration.design;
        let may_have_decided = if self.replica_type.shows_raft_state() {
            view.role == Role::Leader && design.quorums.commits_alone(view.node, &view.membership.voters)
        } else {
            self.highest_applied < view.applied
        };
        self.highest_applied = self.highest_applied.max(view.applied);
        may_have_decided && !self.effects.writes.is_empty()
    }

    /// Makes a step's writes durable immediately, because the step relied on them.
    pub(super) fn sync_at_once(&mut self, node: usize) -> Result<(), Stop> {
        let disk = &mut self.hosts[node].disk;
        disk.disarm();
        disk.fill(false);
        disk.begin_sync();
        self.synced(node)
    }

    /// Keeps the replies of a step while its node waits for the disk, and adds those that need wait no longer.
    pub(super) fn hold_back_replies(&mut self, node: usize) {
        let released = std::mem::take(&mut self.hosts[node].held_replies);
        if self.waits_for_disk(node) {
            self.hosts[node].held_replies.append(&mut self.effects.replies);
        }
        self.effects.replies.extend(released);
    }
}
