//! Makes the long waits at the end of a run cheaper. Most of their steps would be the housekeeping of a database that nobody uses.

use crate::ServerRun;
use seaworthy_engine::base::control_runs::suite_control::SuiteControl;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::interface::replica::Replica;

/// A database is idle if nobody has sent it anything for this long.
const IDLE_MIN: Span = Span::seconds(2);

/// A database's timers may fire late by its idle time divided by this.
const IDLE_PER_DELAY: u64 = 10;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// The earliest time at which a node's next timer may fire. Only PostgreSQL and Redis are held back, because other
    /// services may count their ticks.
    pub(crate) fn earliest_timer(&self, node: usize) -> Time {
        let now = self.world.now;
        let servers = &self.world.nodes;
        let is_longer_wait =
            matches!(self.world.declaration.suite_control, Some(SuiteControl::LongerWait { .. }));
        let is_long_wait =
            servers.last_checks.repairs.is_some() || is_longer_wait && self.makes_last_checks();
        if !is_long_wait || !servers.requests.is_database(self.world.hosts[node].id.into()) {
            return now;
        }
        let process = &servers.machines[node].process;
        let idle = now - process.called_at.unwrap_or(process.started_at);
        if idle < IDLE_MIN { now } else { now + idle / IDLE_PER_DELAY }
    }
}
