//! Whether the program of a server may end by itself.

use super::{Judge, Situation};
use crate::base::excuse::Excuse;
use crate::base::property::{Property, Violation};
use crate::base::sorted_map::SortedMap;
use crate::engine::host::storage::DiskFailure;
use crate::engine::host::{Host, Standing, position};
use crate::interface::host::HostId;
use crate::interface::replica::Replica;
use seaworthy_core::types::NodeId;

/// Why an exit is no violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exit {
    Stopped,
    AfterFault(DiskFailure),
    /// The node stays down.
    OnDamagedDisk,
    /// The node is started again.
    Supervised,
}

/// The exits of a run that were no violations.
#[derive(Default)]
pub(super) struct Exits {
    /// `None` if each has followed a signal.
    pub(super) excuse: Option<Excuse>,
    /// What the last exit under a supervisor would have been, by node.
    supervised: SortedMap<NodeId, Violation>,
}

impl<R: Replica> Judge<R> {
    /// A program has ended, for the reason in `text`. Its end `is_chosen` unless it is a panic.
    pub(crate) fn on_exit(
        &mut self,
        run: &Situation<'_, R>,
        id: HostId,
        text: &str,
        is_chosen: bool,
    ) -> Result<Exit, Violation> {
        let violation = Violation {
            node: id.node(),
            ..Violation::new(Property::NoPanic, format!("{id} has ended: {text}"))
        };
        let Some(host) = id.node().map(|node| &run.hosts[position(node)]) else { return Err(violation) };
        // A node that cannot reach the cluster yet, or learns of its removal, may give up. The operator starts it again.
        let is_changing = host.standing == Standing::Changing;
        let is_supervised = is_chosen
            && (is_changing || run.declaration.server.as_ref().is_some_and(|server| server.is_supervised));
        let (exit, excuse) = match host.process.disk_fault {
            _ if host.process.is_stopping => return Ok(Exit::Stopped),
            Some(_) if is_supervised => (Exit::Supervised, Excuse::DiskFault),
            Some(fault) => (Exit::AfterFault(fault), Excuse::DiskFault),
            None if host.disk.faults.is_damaged => (Exit::OnDamagedDisk, Excuse::DiskFault),
            None if is_supervised && is_changing => (Exit::Supervised, Excuse::MembershipChange),
            None if is_supervised => (Exit::Supervised, Excuse::Supervised),
            None => return Err(violation),
        };
        if exit == Exit::Supervised {
            self.exits.supervised.insert(host.id, violation);
        }
        self.exits.excuse.get_or_insert(excuse);
        Ok(exit)
    }

    /// Whether a supervisor has lately started a node again, which may not stay up.
    pub(super) fn has_recent_exit(&self, run: &Situation<'_, R>) -> bool {
        !self.exits.supervised.is_empty() && run.hosts.iter().any(|host| host.supervisor.is_in_row(run.now))
    }

    /// The time to recover is over. A node may go on exiting only if another one, which it may need, is down for good.
    pub(super) fn check_exit_loops(&self, run: &Situation<'_, R>) -> Result<(), Violation> {
        let loops = |host: &&Host<R>| host.supervisor.is_in_loop(run.now);
        let Some(host) =
            run.hosts.iter().find(loops).filter(|_| run.hosts.iter().all(|host| !host.shut_down))
        else {
            return Ok(());
        };
        let last = self.exits.supervised[&host.id].clone();
        let detail = format!("a supervisor keeps starting a node again, and {}", last.detail);
        Err(Violation { detail, ..last })
    }
}
