//! Takes a node down, and decides what its disk loses.

use super::{Nodes, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::randomness::Stream;
use crate::checking::Observation;
use crate::engine::host::position;
use crate::engine::host::storage::CrashLosses;
use crate::engine::trace::{Ending, Record, TraceEvent};
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::Replica;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Cuts the power of a host.
    pub fn crash(&mut self, node: usize) -> Result<(), Stop> {
        N::stop(self, node, Ending::PowerLoss)
    }

    /// Whether a fault may cut the power of a node. If a server limits how many nodes may lose power, the first nodes
    /// that are asked about use up that allowance.
    pub fn may_lose_power(&mut self, id: NodeId) -> bool {
        let Some(limit) = self.declaration.server.as_ref().and_then(|server| server.nodes_losing_power)
        else {
            return true;
        };
        let chosen = self.hosts.iter().filter(|host| host.loses_power).count() as u64;
        let host = &mut self.hosts[position(id)];
        if chosen < limit {
            host.loses_power = true;
        }
        host.loses_power
    }

    /// Crashes a host, if that changes anything.
    pub fn stop_host(&mut self, node: usize) -> Result<(), Stop> {
        if self.hosts[node].can_crash() { self.crash(node) } else { Ok(()) }
    }

    /// Crashes a node's disk. A random part of its unsynced writes survives, or none if its syncs are held.
    pub(crate) fn cut_power_of_disk(&mut self, node: usize) -> Result<(), Stop> {
        let stream = Stream::Disk(self.hosts[node].id);
        if self.hosts[node].holds_syncs {
            self.hosts[node].disk.abandon_sync();
        } else {
            for _ in 0..self.hosts[node].disk.draw_surviving_writes(self.random, stream) {
                self.persist_next(node)?;
            }
        }
        let losses = self.hosts[node].disk.crash(self.random, stream);
        self.hosts[node].has_power = false;
        self.count_losses(losses);
        Ok(())
    }

    pub fn count_losses(&mut self, losses: CrashLosses) {
        self.count_fault_if(FaultKind::LostWrites, losses.writes);
        self.count_fault_if(FaultKind::TornWrite, losses.torn);
        self.count_fault_if(FaultKind::LostName, losses.names);
    }

    /// Reports that a node has gone down, with `pending` writes that were not yet durable. The trace says `how`, if
    /// that is given.
    pub fn observe_crash(
        &mut self,
        node: usize,
        replica: Option<R>,
        pending: usize,
        how: Option<Ending>,
    ) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.observers.touch(id);
        self.observers.judge.keep_crashed_replica(id, self.now, replica);
        self.observers.note_fault(ActiveFault::Down(id));
        for event in std::mem::take(&mut self.hosts[node].backlog) {
            self.drop_event(event);
        }
        self.note(Record::Crashed { node: id, pending: pending as u64 });
        if let Some(how) = how {
            self.observers.trace.add_event(how, TraceEvent::Ended);
        }
        self.observers.observe(&Observation::Crashed { node: id })
    }
}
