//! Shows a server's run to an [`Inspector`], and lets the inspector drive the hosts without the scenario.

use crate::connections::packet::Packet;
use crate::event::ServerEvent;
use crate::inspection::Cluster;
use crate::server::ServerEffects;
use crate::{ServerRun, inspection};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::pending_events::Due;
use seaworthy_engine::engine::trace::Ending;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::{Input, Replica};
use seaworthy_wire::host::StoredFile;
use std::any::Any;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Lets the inspector look, and ends the run if it has taken over.
    pub(crate) fn show_next_event(&mut self) -> Result<(), Stop> {
        let Some(inspector) = self.servers().inspector.clone() else { return Ok(()) };
        let next = self.world.queue.next_event_at();
        inspector.between_events(self, next);
        if inspector.has_left_run() { Err(self.world.interrupt()) } else { Ok(()) }
    }

    pub(crate) fn show_step(&self, step: u64, node: NodeId) {
        if let Some(inspector) = &self.world.nodes.inspector {
            inspector.before_step(step, node);
        }
    }

    pub(crate) fn show_arrival(&mut self, packet: &Packet) {
        if self.world.options.record
            && let Some(inspector) = inspection::current()
        {
            self.servers().streams.arrivals(packet).iter().for_each(|arrival| inspector.on_arrival(arrival));
        }
    }

    pub(crate) fn show_end(&mut self) {
        if !self.world.is_interrupted
            && let Some(inspector) = inspection::current()
        {
            inspector.between_events(self, None);
        }
    }

    /// Runs `action`. If a host cannot go on, this keeps the reason for [`Cluster::advance_hosts`] to report.
    fn attempt(&mut self, action: impl FnOnce(&mut Self) -> Result<(), Stop>) {
        if let Err(Stop::Violation(violation)) = action(self) {
            self.servers().unsupported.get_or_insert(violation.detail.to_string());
        }
    }
}

impl<R: Replica> Cluster for ServerRun<'_, '_, R> {
    fn time(&self) -> Time {
        self.world.now
    }

    fn last_step(&self) -> u64 {
        self.world.observers.steps
    }

    fn node_ids(&self) -> Vec<NodeId> {
        self.world.hosts.iter().map(|host| host.id).collect()
    }

    fn is_running(&self, node: NodeId) -> bool {
        self.world.is_up(node)
    }

    fn disk(&self, node: NodeId) -> Vec<StoredFile> {
        self.all_files_of(position(node))
    }

    fn connection(&self) -> &dyn Any {
        self.world.context
    }

    fn leave_run(&mut self, at: Time) {
        self.world.set_time(at.max(self.world.now));
        // A violation may have cut the last step short.
        ServerEffects::of(&mut self.world.effects).calls.clear();
        self.world.effects.replies.clear();
        self.world.effects.fault_points.ended = true;
        self.servers().unsupported = None;
        self.servers().interruptions.clear();
        for node in 0..self.world.hosts.len() {
            let host = &mut self.world.hosts[node];
            host.crash_mid_step = false;
            host.is_awaited = false;
            host.disk.disarm();
            let machine = &mut self.servers().machines[node];
            machine.process.interruption = None;
            machine.process.next_sync_hangs = None;
            machine.disarm();
            self.world.arm_timer(node);
        }
    }

    fn replace_host(&mut self, node: NodeId) {
        self.attempt(|server| {
            if server.world.is_up(node) {
                server.end_process(position(node), Ending::Killed)?;
            }
            let is_first_start = server.world.hosts[position(node)].incarnation == 0;
            server.boot(position(node), is_first_start)
        });
    }

    fn wake(&mut self, node: NodeId) -> bool {
        let was_paused = self.world.hosts[position(node)].paused;
        self.resume(node);
        if self.world.is_up(node) {
            self.attempt(|server| server.world.step_node(position(node), Input::Timeout));
        }
        was_paused
    }

    /// Handles the next event if it concerns the hosts, and drops it otherwise. Returns false if no event is left.
    fn advance_hosts(&mut self) -> Result<bool, String> {
        use ServerEvent::{Alarm, Arrival, ClientTimeout, SyncDue, Wake};
        if let Some(reason) = self.servers().unsupported.take() {
            return Err(reason);
        }
        let Some((at, event)) = self.world.queue.pop() else { return Ok(false) };
        self.world.set_time(at.max(self.world.now));
        let concerns_hosts = match &event {
            Due::OfNodes(event) => {
                matches!(**event, Arrival(_) | Alarm(_) | Wake(_) | ClientTimeout { .. } | SyncDue(_))
            }
            Due::OfWorld(event) => {
                matches!(event, Event::Timeout { .. } | Event::Synced { .. } | Event::Backlog { .. })
            }
        };
        if concerns_hosts {
            self.attempt(|server| server.world.handle(event));
        }
        if let Some(limit) = self.world.observers.limit {
            self.world.keep_recording_within(limit);
        }
        Ok(true)
    }
}
