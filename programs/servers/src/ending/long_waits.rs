//! Makes the long waits at the end of a run cheaper. Most of their steps would be the housekeeping of a database that nobody uses.

use crate::ServerRun;
use seaworthy_engine::base::suite_control::SuiteControl;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::interface::replica::Replica;

/// A database is idle if it has neither sent nor written anything for this long.
const IDLE: Span = Span::seconds(2);

/// The least time between two timers of an idle database.
const IDLE_PERIOD: Span = Span::seconds(1);

impl<R: Replica> ServerRun<'_, '_, R> {
    /// When a node's timer may fire next. The application's own services are never held back, because they may count their ticks.
    pub(crate) fn earliest_timer(&self, node: usize) -> Time {
        let now = self.world.now;
        let servers = &self.world.nodes;
        let is_longer_wait =
            matches!(self.world.declaration.suite_control, Some(SuiteControl::LongerWait { .. }));
        let is_long_wait =
            servers.last_checks.repairs.is_some() || is_longer_wait && self.makes_last_checks();
        let is_idle_database = is_long_wait
            && servers.machines[node].process.active_at + IDLE <= now
            && servers.requests.is_store(self.world.hosts[node].id.into());
        if is_idle_database { now + IDLE_PERIOD } else { now }
    }
}
