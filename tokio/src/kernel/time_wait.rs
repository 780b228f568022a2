//! Simulates TCP's TIME_WAIT state for the host fault `time_wait`. A socket without `SO_REUSEADDR` can't bind to a port
//! that an open or recently closed connection uses.

use super::addresses::{address, covers};
use super::{Kernel, fail};
use seaworthy_sim::host::LingeringPort;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

const TIME_WAIT: Duration = Duration::from_secs(60);

impl Kernel {
    /// Takes over the ports that connections of earlier processes on this host still occupy.
    pub(super) fn inherit_ports(&mut self, ports: &[LingeringPort]) {
        for LingeringPort { port, left, .. } in ports {
            self.time_waits.insert(address(self.id, *port), self.now + Duration::from_micros(*left));
        }
    }

    /// Puts `local` into TIME_WAIT. This happens when this side closes a connection first, without a reset.
    pub(super) fn begin_time_wait(&mut self, local: SocketAddr) {
        if self.faults.time_wait {
            self.time_waits.insert(local, self.now + TIME_WAIT);
        }
    }

    /// Fails with `EADDRINUSE` if the fault is enabled and a connection occupies `wanted`.
    pub(crate) fn check_no_connection_at(&self, wanted: SocketAddr) -> io::Result<()> {
        let waiting = self.time_waits.iter().filter(|(_, end)| self.now < **end).map(|(local, _)| *local);
        let open = self.streams.values().filter(|stream| stream.peer().is_ok()).map(|stream| stream.local);
        let is_taken = self.faults.time_wait && waiting.chain(open).any(|local| covers(wanted, local));
        if is_taken { fail(libc::EADDRINUSE) } else { Ok(()) }
    }
}
