//! Gives the start of a run the random numbers of a seed that other runs have too. Their hosts then get the same inputs, so that
//! a system in another process can copy them instead of starting them again.

use seaworthy_engine::engine::world::faults::World;
use seaworthy_engine::base::randomness::{Randomness, Stream};
use seaworthy_engine::base::time::Time;
use crate::event::ServerEvent;
use seaworthy_wire::host::HostEvent;
use seaworthy_terms::HostId;
use seaworthy_engine::interface::replica::Replica;

impl<R: Replica> World<'_, R> {
    #[inline(always)]
    pub(crate) fn is_in_shared_start(&self) -> bool {
        self.servers.as_ref().is_some_and(|servers| servers.own_random.is_some())
    }

    /// Whether the start still lasts, although its time is over.
    pub(super) fn is_shared_start_due(&self) -> bool {
        self.is_in_shared_start()
            && self.scenario.shared_start.is_some_and(|start| Time::ZERO + start.until <= self.now)
    }

    /// Comes before the timeline is scheduled, so that a fault at the very end of the start is not left out.
    pub(crate) fn begin_shared_start(&mut self) {
        let Some((start, servers)) = self.scenario.shared_start.zip(self.servers.as_mut()) else { return };
        servers.own_random = Some(std::mem::replace(self.random, Randomness::seeded(start.seed)));
        self.queue.schedule(Time::ZERO + start.until, ServerEvent::SharedStartDue.into());
    }

    /// The first wake of each nemesis. Its times always come from the run's own seed.
    pub(crate) fn start_nemeses(&mut self) -> Vec<(usize, Time)> {
        let own = self.servers.as_mut().and_then(|servers| servers.own_random.as_mut());
        self.nemeses.start(own.unwrap_or(self.random))
    }

    /// The time at which a nemesis wakes again, if its fault is left out now.
    pub(super) fn skip_fault(&mut self, position: usize) -> Time {
        let own = self.servers.as_mut().and_then(|servers| servers.own_random.as_mut());
        self.nemeses.skip(position, self.now, own.unwrap_or(self.random))
    }

    /// Lets the run's own seed take over, if the start is over.
    #[inline(never)]
    pub(crate) fn end_shared_start_if_due(&mut self) {
        if !self.is_shared_start_due() || self.awaits_first_answer() {
            return;
        }
        let Some(own) = self.servers.as_mut().and_then(|servers| servers.own_random.take()) else { return };
        *self.random = own;
        self.clients.end_shared_start();
        if self.declaration.server.as_ref().is_some_and(|server| server.has_checkpoints) {
            let mut hosts = Vec::from_iter(self.hosts.iter().map(|host| HostId::from(host.id)));
            hosts.extend(self.servers().clients.keys().copied());
            for host in hosts {
                // The protocol's numbers are below 2^53.
                let seed = self.random.below(Stream::Swarm, 1 << 53);
                self.tell(host, HostEvent::Reseed { seed });
            }
        }
    }
}
