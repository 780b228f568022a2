//! Holds the first start of a node back until the roles in its `after` have come far enough.

use super::{Stop, World};
use crate::engine::agenda::ServerEvent;
use crate::engine::host::position;
use crate::engine::world::Phase;
use crate::interface::replica::Replica;
use crate::scenarios::sighting::Seen;
use seaworthy_core::types::NodeId;
use seaworthy_protocol::commands::services::Milestone;

impl<R: Replica> World<'_, R> {
    /// Whether a node still waits for others.
    pub(crate) fn awaits_first_starts(&self) -> bool {
        self.servers.is_some() && self.hosts.iter().any(|host| host.awaits_others)
    }

    pub(super) fn reach(&mut self, node: NodeId, milestone: Milestone) {
        let host = &mut self.hosts[position(node)];
        host.milestone = host.milestone.max(Some(milestone));
        if Milestone::Ready <= milestone {
            self.note_sighting(node, |_| Seen::Ready);
            self.wake_tests();
        }
        if self.awaits_first_starts() {
            self.queue.schedule_for_server(self.now, ServerEvent::FirstStarts);
        }
    }

    pub(super) fn make_first_starts(&mut self) -> Result<(), Stop> {
        for node in 0..self.hosts.len() {
            let id = self.hosts[node].id;
            if self.hosts[node].awaits_others && self.judge().1.awaited_by(id).is_none() {
                self.hosts[node].awaits_others = false;
                if self.phase == Phase::Healed || !self.scenario.late_nodes.contains(&id.get()) {
                    self.boot(node, true)?;
                }
            }
        }
        self.end_shared_start_if_due();
        Ok(())
    }
}
