//! Shows the world of a server to an [`Inspector`], and lets its hosts go on without the scenario.

use seaworthy_engine::engine::world::{Stop, World};
use seaworthy_engine::base::time::Time;
use crate::connections::packet::Packet;
use seaworthy_engine::engine::event::Event;
use crate::event::ServerEvent;
use seaworthy_engine::engine::host::position;
use crate::inspection;
use crate::inspection::{Cluster, Inspector};
use seaworthy_engine::engine::trace::Ending;
use seaworthy_wire::host::StoredFile;
use seaworthy_engine::interface::replica::{Input, Replica};
use seaworthy_core::types::NodeId;
use std::any::Any;
use std::rc::Rc;

impl<R: Replica> World<'_, R> {
    pub(super) fn begin_inspection(&mut self) -> Option<Rc<dyn Inspector>> {
        // The way to a breakpoint tells the inspector of each step.
        inspection::begin_run(self.options.record).inspect(|_| self.break_at = 0)
    }

    pub(super) fn show_arrival(&mut self, packet: &Packet) {
        if self.options.record
            && let Some(inspector) = inspection::current()
        {
            self.servers().streams.arrivals(packet).iter().for_each(|arrival| inspector.on_arrival(arrival));
        }
    }

    pub(super) fn show_end(&mut self) {
        if let Some(inspector) = inspection::current().filter(|_| !self.is_interrupted) {
            inspector.between_events(self, None);
        }
    }

    /// Keeps the reason for which a host cannot go on, for [`Cluster::advance_hosts`].
    fn attempt(&mut self, action: impl FnOnce(&mut Self) -> Result<(), Stop>) {
        if let Err(Stop::Violation(violation)) = action(self) {
            self.servers().unsupported.get_or_insert(violation.detail.to_string());
        }
    }
}

impl<R: Replica> Cluster for World<'_, R> {
    fn time(&self) -> Time {
        self.now
    }

    fn last_step(&self) -> u64 {
        self.observers.steps
    }

    fn node_ids(&self) -> Vec<NodeId> {
        self.hosts.iter().map(|host| host.id).collect()
    }

    fn is_running(&self, node: NodeId) -> bool {
        self.is_up(node)
    }

    fn disk(&self, node: NodeId) -> Vec<StoredFile> {
        self.all_files_of(position(node))
    }

    fn connection(&self) -> &dyn Any {
        self.context
    }

    fn leave_run(&mut self, at: Time) {
        self.set_time(at.max(self.now));
        // A violation may have cut the last step short.
        self.effects.calls.clear();
        self.effects.replies.clear();
        self.effects.fault_points.ended = true;
        self.servers().unsupported = None;
        self.servers().interruptions.clear();
        for node in 0..self.hosts.len() {
            let host = &mut self.hosts[node];
            (host.crash_mid_step, host.process.is_awaited) = (false, false);
            (host.process.interruption, host.process.next_sync_hangs) = (None, None);
            host.disk.disarm();
            self.arm_timer(node);
        }
    }

    fn replace_host(&mut self, node: NodeId) {
        self.attempt(|world| {
            if world.is_up(node) {
                world.end_process(position(node), Ending::Killed)?;
            }
            world.boot(position(node), world.hosts[position(node)].incarnation == 0)
        });
    }

    fn wake(&mut self, node: NodeId) -> bool {
        let was_paused = self.hosts[position(node)].paused;
        self.resume(node);
        if self.is_up(node) {
            self.attempt(|world| world.step_replica(position(node), Input::Timeout));
        }
        was_paused
    }

    fn advance_hosts(&mut self) -> Result<bool, String> {
        use ServerEvent::{Alarm, Arrival, ClientTimeout, SyncDue, Wake};
        if let Some(reason) = self.servers().unsupported.take() {
            return Err(reason);
        }
        let Some((at, event)) = self.queue.pop() else { return Ok(false) };
        self.set_time(at.max(self.now));
        let is_of_hosts = match &event {
            Event::Server(event) => {
                matches!(**event, Arrival(_) | Alarm(_) | Wake(_) | ClientTimeout { .. } | SyncDue(_))
            }
            _ => matches!(event, Event::Timeout { .. } | Event::Synced { .. } | Event::Backlog { .. }),
        };
        if is_of_hosts {
            self.attempt(|world| world.handle(event));
        }
        if let Some(limit) = self.observers.limit {
            self.keep_recording_within(limit);
        }
        Ok(true)
    }
}
