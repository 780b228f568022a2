//! Decides whether a fault explains one particular failure of a program. The program must blame something that has really happened to it.

use super::{ServerJudge, ServerSituation};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::report::excused_ends::EndExcuse;
use seaworthy_engine::interface::custom_property::ActiveFault;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_printed::Reason;
use seaworthy_terms::Milestone;

/// How long a process may take to react to a failed call. Docker gives a server as long to shut down.
pub(super) const REACTION_TIME: Span = Span::seconds(10);

/// How long a fault can cause a timeout once it is over. Libraries commonly wait so long for an answer.
const TIMEOUT: Span = Span::seconds(30);

/// What had happened to a node's process when it reported a failure.
#[derive(Clone, Copy, Debug)]
pub(super) struct Circumstances {
    disk_fault: Option<EndExcuse>,
    /// Whether a read has just failed. Libraries often drop the error, and report that the data is invalid.
    has_failed_read: bool,
    pub(super) has_lost_connection: bool,
    /// Whether a connection has lately ended, with or without an error.
    has_met_end_of_input: bool,
    /// Whether a fault, or a service that is still starting, may have kept it from getting an answer.
    pub(super) may_lack_peer: bool,
    /// Whether a fault can have reached the process at all, because it uses the network, or was itself paused or slowed down.
    is_exposed: bool,
}

impl Circumstances {
    /// The excuse for a failure with this reason, if there is one.
    pub(super) fn excuse(self, reason: &Reason) -> Option<EndExcuse> {
        // Damaged data can break any assertion.
        let is_of_disk = |fault: &EndExcuse| {
            *fault == EndExcuse::DamagedDisk || reason.names_disk() || reason.is_missing()
        };
        // The simulator does not see the connections within a host, so only an assertion needs more than the system's word.
        let is_credible = !reason.is_bug || self.may_lack_peer || self.has_met_end_of_input;
        let is_of_network = is_credible && reason.names_failed_connection()
            || self.may_lack_peer && (self.is_exposed || !reason.is_bug) && reason.names_absent_peer()
            || self.has_met_end_of_input && reason.names_short_input()
            || self.has_lost_connection && reason.is_missing();
        let of_read = self.has_failed_read.then_some(EndExcuse::FailedRead);
        self.disk_fault
            .filter(is_of_disk)
            .or(of_read)
            .or(is_of_network.then_some(EndExcuse::ExceptionDuringFault))
    }
}

impl<R: Replica> ServerSituation<'_, R> {
    /// Whether one of the node's connections has failed so lately that its process may still react to that.
    pub(super) fn has_lost_connection(&self, node: NodeId) -> bool {
        self.is_within(self.machines[position(node)].process.connection_failed_at, REACTION_TIME)
    }

    /// Whether the node's `ready` command has yet to succeed.
    pub(super) fn is_starting(&self, node: NodeId) -> bool {
        let host = &self.hosts[position(node)];
        self.declaration.roles.deployment_of(node).checks_readiness
            && 0 < host.incarnation
            && self.machine(host).milestone < Some(Milestone::Ready)
    }

    fn is_within(&self, time: Option<Time>, span: Span) -> bool {
        time.is_some_and(|time| self.now <= time + span)
    }
}

impl<R: Replica> ServerJudge<'_, R> {
    pub(super) fn circumstances(&mut self, run: &ServerSituation<'_, R>, node: NodeId) -> Circumstances {
        let host = &run.hosts[position(node)];
        let process = &run.machine(host).process;
        let has_lost_connection = run.has_lost_connection(node);
        let since_read = process.fault_times.since_failed_read(run.now);
        let disk_fault = match () {
            () if host.disk.faults.is_damaged => Some(EndExcuse::DamagedDisk),
            // What a step has printed arrives before the news that it met the full disk.
            () if process.has_met_full_disk || host.disk.faults.is_full => Some(EndExcuse::FullDisk),
            () if process.fault_times.since_failed_sync(run.now).is_some() => Some(EndExcuse::FailedSync),
            // The news of a failed read is late too.
            () => (since_read.is_some() || run.machine(host).failing_read().is_some())
                .then_some(EndExcuse::FailedRead),
        };
        let end_of_input = process.connection_failed_at.max(process.connection_ended_at);
        let is_own = |fault| matches!(fault, ActiveFault::Paused(it) | ActiveFault::SlowHost(it) | ActiveFault::SlowDisk(it) if it == node);
        Circumstances {
            disk_fault,
            has_failed_read: since_read.is_some_and(|time| time <= REACTION_TIME),
            is_exposed: process.has_peers
                || has_lost_connection
                || self.common.has_had_fault(run, TIMEOUT, is_own),
            has_lost_connection,
            has_met_end_of_input: run.is_within(end_of_input, REACTION_TIME)
                || end_of_input.is_some() && process.fault_times.was_paused_within(run.now, REACTION_TIME),
            may_lack_peer: has_lost_connection
                || host.is_stopping
                || run.hosts.iter().any(|other| other.id != node && run.is_starting(other.id))
                || self.common.has_had_fault(run, TIMEOUT, |_| true),
        }
    }
}
