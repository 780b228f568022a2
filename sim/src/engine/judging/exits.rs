//! Whether the program of a server may end by itself.

use super::{Judge, Situation};
use crate::base::property::{Property, Violation};
use crate::engine::host::position;
use crate::engine::host::storage::DiskFailure;
use crate::interface::host::HostId;
use crate::interface::replica::Replica;

/// Why an exit is no violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    Stopped,
    AfterFault(DiskFailure),
    /// The node stays down.
    OnDamagedDisk,
}

impl<R: Replica> Judge<R> {
    /// A program has ended, for the reason in `text`.
    pub(crate) fn on_exit(
        &mut self,
        run: &Situation<'_, R>,
        id: HostId,
        text: &str,
    ) -> Result<Exit, Violation> {
        let violation = Violation::new(Property::NoPanic, format!("{id} has ended: {text}"));
        let Some(host) = id.node().map(|node| &run.hosts[position(node)]) else { return Err(violation) };
        let exit = match host.process.disk_fault {
            _ if host.process.is_stopping => return Ok(Exit::Stopped),
            Some(fault) => Exit::AfterFault(fault),
            None if host.disk.faults.is_damaged => Exit::OnDamagedDisk,
            None => return Err(Violation { node: Some(host.id), ..violation }),
        };
        self.has_excused_exit = true;
        Ok(exit)
    }
}
