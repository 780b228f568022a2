//! Decides whether an injected fault excuses a program's failure. It does only if one of the program's calls has just
//! failed because of it.

use super::{ServerJudge, ServerWorldView};
use crate::machine::failed_calls::CallError;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::position;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_log_parsers::Reason;
use seaworthy_shared_types::Milestone;
use seaworthy_shared_types::server_counts::EndExcuse;

/// How long a process may take to react to a failed call. Docker gives a server as long to shut down.
pub(super) const REACTION_TIME: Span = Span::seconds(10);

/// For how long after its end a fault can still cause a timeout. Libraries commonly wait this long for an answer.
const TIMEOUT: Span = Span::seconds(30);

/// For how long a failed connection excuses a message that doesn't name its error. It is short because connections fail
/// all the time during faults.
const NETWORK_REACTION_TIME: Span = Span::seconds(2);

/// What had happened to a node's process when it reported a failure.
#[derive(Clone, Debug)]
pub(super) struct FailureContext {
    is_damaged: bool,
    /// The errors that faults have caused in the process's calls within [`REACTION_TIME`], each with its age.
    failed_calls: Vec<(CallError, Span)>,
    pub(super) has_lost_connection: bool,
    /// Whether a fault, or a service that is still starting, may have kept the process from getting an answer.
    pub(super) may_lack_peer: bool,
}

impl FailureContext {
    /// The excuse for a failure with this reason, if there is one.
    pub(super) fn excuse(&self, reason: &Reason) -> Option<EndExcuse> {
        // Damaged data can break any assertion.
        if self.is_damaged {
            return Some(EndExcuse::DamagedDisk);
        }
        self.failed_calls.iter().find_map(|(error, age)| {
            let (excuse, time_limit) = match error {
                CallError::FailedSync => (EndExcuse::FailedSync, REACTION_TIME),
                CallError::FailedRead => (EndExcuse::FailedRead, REACTION_TIME),
                CallError::FullDisk => (EndExcuse::FullDisk, REACTION_TIME),
                _ => (EndExcuse::ExceptionDuringFault, NETWORK_REACTION_TIME),
            };
            let is_named = error.names().iter().any(|name| reason.names(name));
            (is_named || !reason.is_assertion() && *age <= time_limit).then_some(excuse)
        })
    }

    /// Ends a sentence about a failure that has no [`Self::excuse`].
    pub(super) fn why_unexcused(reason: &Reason) -> &'static str {
        match reason.is_assertion() {
            true => "with an assertion that names no error of a failed call",
            false => "although no fault was seen to make one of its calls fail just before",
        }
    }
}

impl<R: Replica> ServerWorldView<'_, R> {
    /// Whether one of the node's connections failed so recently that its process may still be reacting to that.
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

    /// Whether any other node's `ready` command has yet to succeed.
    pub(super) fn is_other_starting(&self, node: NodeId) -> bool {
        self.hosts.iter().any(|other| other.id != node && self.is_starting(other.id))
    }

    fn is_within(&self, time: Option<Time>, span: Span) -> bool {
        time.is_some_and(|time| self.now <= time + span)
    }
}

impl<R: Replica> ServerJudge<'_, R> {
    /// Collects what could excuse a failure of this node right now.
    pub(super) fn failure_context(&mut self, run: &ServerWorldView<'_, R>, node: NodeId) -> FailureContext {
        let host = &run.hosts[position(node)];
        let process = &run.machine(host).process;
        let has_lost_connection = run.has_lost_connection(node);
        let may_lack_peer = has_lost_connection
            || host.is_stopping
            || run.is_other_starting(node)
            || self.common.has_had_fault(run, TIMEOUT, |_| true);
        // Not every kernel reports the calls that hit a failed sync or a full disk, so these two come from the faults'
        // times.
        let times = &process.fault_times;
        let since_full = host.disk.faults.is_full.then_some(Span::ZERO).or(times.since_freed_space(run.now));
        let mut failed_calls = Vec::new();
        failed_calls.extend(times.since_failed_sync(run.now).map(|age| (CallError::FailedSync, age)));
        failed_calls
            .extend(since_full.filter(|_| process.has_met_full_disk).map(|age| (CallError::FullDisk, age)));
        let is_caused_by_fault =
            |(error, _): &(CallError, Span)| *error == CallError::FailedRead || may_lack_peer;
        failed_calls.extend(
            process
                .failed_calls
                .ages(run.now, times.running_time(run.now))
                .into_iter()
                .filter(is_caused_by_fault),
        );
        failed_calls.retain(|(_, age)| *age <= REACTION_TIME);
        FailureContext {
            is_damaged: host.disk.faults.is_damaged,
            failed_calls,
            has_lost_connection,
            may_lack_peer,
        }
    }
}
