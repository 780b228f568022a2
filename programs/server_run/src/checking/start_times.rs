//! Extends the time to recover by the time that restarted services need to start. A service that takes minutes without
//! faults takes them after a fault too.

use super::ServerWorldView;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::Host;
use seaworthy_engine::interface::replica::Replica;

/// A shorter start than this fits into any time to recover.
const SLOW_START: Span = Span::seconds(5);

impl<R: Replica> ServerWorldView<'_, R> {
    /// The scenario's `liveness.within`, plus the time that the restarted services need to start.
    pub(crate) fn time_to_recover(&self) -> Span {
        self.scenario.time_to_recover() + self.time_of_restarts()
    }

    /// The time that all restarts may take. A service's replicas start in parallel, but one service may have to wait
    /// for another.
    pub(crate) fn time_of_restarts(&self) -> Span {
        let mut per_service = SortedMap::<&str, Span>::new();
        for (host, length) in self.slow_restarts() {
            let longest = per_service.get_or_default(self.declaration.roles.of(host.id).name);
            *longest = length.max(*longest);
        }
        Span(per_service.values().map(|length| length.0).sum()) + self.time_of_stops()
    }

    /// The time that stops may take. A node that was asked to stop may use all of its grace period before it starts
    /// again.
    fn time_of_stops(&self) -> Span {
        let periods = self.hosts.iter().filter_map(|host| self.declaration.stop_grace_period(host.id));
        periods
            .max()
            .filter(|_| self.counts.faults.keys().any(|kind| *kind == FaultKind::Stop))
            .unwrap_or(Span::ZERO)
    }

    /// When the last restarted node should have finished its start. A node that exits again and again must not postpone this forever.
    pub(crate) fn end_of_restarts(&self) -> Option<Time> {
        let end_of_faults = Time::ZERO + self.scenario.duration;
        self.slow_restarts()
            .map(|(host, length)| self.machine(host).process.started_at.min(end_of_faults) + length)
            .max()
    }

    /// Each node that starts slowly and was restarted, with the length of its first start in whole seconds.
    fn slow_restarts(&self) -> impl Iterator<Item = (&Host<R>, Span)> {
        self.hosts.iter().filter(|host| 1 < host.incarnation).filter_map(|host| {
            let length =
                self.server_counts.start_times.get(&host.id).filter(|length| SLOW_START <= **length)?;
            Some((host, Span::seconds(length.0 / Span::seconds(1).0)))
        })
    }
}
