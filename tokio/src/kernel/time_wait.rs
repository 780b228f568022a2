//! The ports that connections keep from a socket without `SO_REUSEADDR`, with the host fault `time_wait`.

use super::addresses::{address, covers};
use super::{Kernel, fail};
use seaworthy_sim::host::LingeringPort;
use std::io;
use std::net::SocketAddr;
use std::time::Duration;

const TIME_WAIT: Duration = Duration::from_secs(60);

impl Kernel {
    /// Takes the connections of earlier processes.
    pub(super) fn inherit_ports(&mut self, ports: &[LingeringPort]) {
        for LingeringPort { port, left, .. } in ports {
            self.time_waits.insert(address(self.id, *port), self.now + Duration::from_micros(*left));
        }
    }

    /// For a connection that this side ends first, without a reset.
    pub(super) fn begin_time_wait(&mut self, local: SocketAddr) {
        if self.faults.time_wait {
            self.time_waits.insert(local, self.now + TIME_WAIT);
        }
    }

    pub(crate) fn check_no_connection_at(&self, wanted: SocketAddr) -> io::Result<()> {
        let waiting = self.time_waits.iter().filter(|(_, end)| self.now < **end).map(|(local, _)| *local);
        let open = self.streams.values().filter(|stream| stream.peer().is_ok()).map(|stream| stream.local);
        let is_taken = self.faults.time_wait && waiting.chain(open).any(|local| covers(wanted, local));
        if is_taken { fail(libc::EADDRINUSE) } else { Ok(()) }
    }
}
