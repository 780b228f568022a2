//! Lets the timeline decide when the syncs of a node end. A sync that is held is due at [`Time::NEVER`].

use super::{Nodes, World};
use crate::base::fault::FaultKind;
use crate::base::time::Time;
use crate::engine::event::Event;
use crate::engine::host::position;
use crate::engine::trace::Record;
use crate::engine::world::StepResult;
use crate::interface::replica::Replica;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub(super) fn hold_syncs(&mut self, node: NodeId) {
        let host = &mut self.hosts[position(node)];
        if host.replica.is_none() || host.holds_syncs {
            return;
        }
        host.holds_syncs = true;
        if host.disk.is_syncing() {
            host.sync_due = Time::NEVER;
        }
        self.note_change_of_syncs(node, "syncs held");
        self.counts.fault_at(&[node], FaultKind::SlowDisk);
    }

    pub(super) fn release_syncs(&mut self, node: NodeId) -> StepResult {
        let host = &mut self.hosts[position(node)];
        if !host.holds_syncs {
            return Ok(());
        }
        host.holds_syncs = false;
        self.note_change_of_syncs(node, "syncs released");
        self.finish_sync(node)
    }

    /// Ends the sync in progress, if there is one. A node that is paused or busy learns of that later.
    pub(super) fn finish_sync(&mut self, node: NodeId) -> StepResult {
        let host = &mut self.hosts[position(node)];
        if !host.disk.is_syncing() {
            return Ok(());
        }
        host.sync_due = self.now;
        let event = Event::Synced { node, incarnation: host.incarnation };
        self.handle_node_event(node, event)
    }

    fn note_change_of_syncs(&mut self, node: NodeId, text: &'static str) {
        self.note(Record::Fault { node, kind: FaultKind::SlowDisk, text });
        self.observers.touch(node);
    }
}
