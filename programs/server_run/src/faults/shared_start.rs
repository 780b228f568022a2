//! Lets several runs share their start, by giving it the random numbers of a common seed. Their hosts then get the same
//! inputs, so that a system in another process can copy them instead of starting them again.

use crate::ServerRun;
use crate::event::ServerEvent;
use seaworthy_engine::base::randomness::{Randomness, Stream};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::HostEvent;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Switches to the shared seed. Call it before the timeline is scheduled, so that a fault at the very end of the
    /// start is not left out.
    pub(crate) fn begin_shared_start(&mut self) {
        let Some(start) = self.world.scenario.shared_start else { return };
        self.world.faults.own_random =
            Some(std::mem::replace(self.world.random, Randomness::seeded(start.seed)));
        self.world.queue.schedule_for_nodes(Time::ZERO + start.until, ServerEvent::SharedStartDue);
    }

    /// Lets the run's own seed take over, if the start is over.
    #[inline(never)]
    pub(crate) fn end_shared_start_if_due(&mut self) {
        if !self.world.is_shared_start_due() || self.world.awaits_first_answer() {
            return;
        }
        let Some(own) = self.world.faults.own_random.take() else { return };
        *self.world.random = own;
        self.world.clients.end_shared_start();
        if self.world.declaration.server.as_ref().is_some_and(|server| server.has_checkpoints) {
            let mut hosts = Vec::from_iter(self.world.hosts.iter().map(|host| HostId::from(host.id)));
            hosts.extend(self.servers().clients.keys().copied());
            for host in hosts {
                // The protocol's numbers are below 2^53.
                let seed = self.world.random.below(Stream::Swarm, 1 << 53);
                self.tell(host, HostEvent::Reseed { seed });
            }
        }
        self.poll_leader_on_demand();
    }
}
