//! Ends a run before the files or the sockets of a server take too much of the simulator's memory.

use crate::ServerRun;
use crate::connections::packet::ITEM_BYTES;
use crate::event::ServerEvent;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::pending_events::Due;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::{Call, HostEvent};

/// The bytes that are charged for each call, in addition to its data.
const CALL_BYTES: u64 = 512;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Counts a call before it is carried out. To save time, the memory in use is measured only whenever the calls add
    /// up to an eighth of the limit.
    pub(crate) fn count_data(&mut self, host: HostId, call: &Call) -> Result<(), Stop> {
        let (written, sent) = match call {
            Call::Write { data, .. } => (data.len() as u64, 0),
            Call::Send { data, .. } | Call::Datagram { data, .. } => (0, data.len() as u64),
            _ => (0, 0),
        };
        let servers = self.servers();
        let limit = servers.limits.data;
        servers.unmeasured += CALL_BYTES + written + sent;
        if servers.unmeasured < limit.bytes / 8 {
            return Ok(());
        }
        servers.unmeasured = 0;
        // This margin lets the program notice most excesses first, because it can say where they are.
        let max = limit.bytes + limit.bytes / 4;
        let writer = host.node().map(position);
        let mut held = self.world.nodes.machines.iter().enumerate().map(|(node, machine)| {
            let new_bytes = if writer == Some(node) { written } else { 0 };
            machine.files.held_bytes() + new_bytes
        });
        if let Some(node) = held.position(|bytes| max < bytes) {
            let what = limit.exceeded("in its files, with unsynced and removed data");
            return Err(self.unsupported(self.world.hosts[node].id.into(), &what));
        }
        if let Some(name) = self.volume_larger_than(max) {
            let what = limit.exceeded(&format!("in the volume {name:?}, with unsynced and removed data"));
            return Err(self.unsupported(host, &what));
        }
        if max < self.bytes_in_sockets() + sent {
            return Err(self.unsupported(host, &limit.exceeded("on their way in sockets")));
        }
        Ok(())
    }

    /// The bytes that have been sent, but have not reached a program yet.
    fn bytes_in_sockets(&self) -> u64 {
        let servers = &self.world.nodes;
        let in_flight = self.world.queue.events().filter_map(|event| {
            let Due::OfNodes(event) = event else { return None };
            if let ServerEvent::Arrival(packet) = &**event { Some(packet) } else { None }
        });
        let packets = in_flight.chain(&servers.clogged).map(|packet| packet.held_bytes());
        let unread =
            servers.machines.iter().flat_map(|machine| &machine.process.inbox).map(|event| match event {
                HostEvent::Received { data, .. } | HostEvent::Datagram { data, .. } => {
                    ITEM_BYTES + data.len()
                }
                _ => ITEM_BYTES,
            });
        (servers.streams.held_bytes() + packets.chain(unread).sum::<usize>()) as u64
    }
}
