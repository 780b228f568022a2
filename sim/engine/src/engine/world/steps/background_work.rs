//! Simulates the work that nodes do in the background, such as encoding their state for a snapshot.

use super::{Nodes, Stop, World};
use crate::base::time::Span;
use crate::checking::Observation;
use crate::engine::event::Event;
use crate::engine::trace::Detail;
use crate::interface::replica::{Input, Replica};

/// How long a host takes to encode or decode this many bytes, while it takes steps as well. The real server does this on
/// a thread that leaves half of the time to others.
fn default_duration(bytes: u64) -> Span {
    /// How long it takes until the thread is scheduled on a busy machine.
    const DELAY: Span = Span::millis(1);
    const NANOS_PER_BYTE: u64 = 10;
    Span(DELAY.0 + NANOS_PER_BYTE * bytes)
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Schedules the end of the work that a node has begun in this step.
    pub(super) fn begin_background_work(&mut self, node: usize) -> Result<(), Stop> {
        if self.effects.background_work.is_empty() {
            return Ok(());
        }
        let host = &mut self.hosts[node];
        host.background_work += self.effects.background_work.len();
        for work in self.effects.background_work.drain(..) {
            let event = Event::WorkFinished { node: host.id, incarnation: host.incarnation, id: work.id };
            let takes = if host.cpu.takes_time() {
                // The work takes twice as long, because its thread leaves half of the time to others.
                Span(host.cpu.state_duration(work.bytes).0.saturating_mul(2))
            } else {
                default_duration(work.bytes)
            };
            self.queue.schedule(self.now + takes, event);
            self.observers.judge.on_work(host.id, self.now, takes)?;
            host.disk.begin_work(work.id, work.disk_operations);
        }
        self.observe_background_work(node)
    }

    /// Gives a node the result of its work, unless the node has restarted since.
    pub(super) fn finish_background_work(
        &mut self,
        node: usize,
        incarnation: u32,
        id: u64,
    ) -> Result<(), Stop> {
        if incarnation != self.hosts[node].incarnation {
            return Ok(());
        }
        if let Err(failure) = self.hosts[node].disk.finish_work(id) {
            return self.on_disk_failure(node, failure);
        }
        self.hosts[node].background_work -= 1;
        self.observe_background_work(node)?;
        self.observers.note_detail(|| Detail::WorkFinished(self.hosts[node].id));
        self.step_node(node, Input::WorkFinished(id))
    }

    fn observe_background_work(&mut self, node: usize) -> Result<(), Stop> {
        let host = &self.hosts[node];
        self.observers.observe(&Observation::BackgroundWork { node: host.id, count: host.background_work })
    }
}
