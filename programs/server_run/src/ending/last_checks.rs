//! Makes the last checks in a run of a system file. Its services must be running, their health checks must pass, its
//! drivers must finish again, its suite must pass, and the checks of its properties must give a result.
//!
//! These checks begin when the run would otherwise end, so they change nothing that another check sees.

use super::repairs::RepairWait;
use crate::ServerRun;
use crate::checking::{ServerJudge, ServiceChecks};
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::node_sets::{NodeSet, only};
use seaworthy_engine::base::property::rule;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::host::{Host, position};
use seaworthy_engine::engine::report::Gap;
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::server_counts::gap_of_unclear_check;
use seaworthy_wire::commands::services::READY_TIMEOUT;
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::test_commands::TestOrder;

/// How often the progress of the checks is polled.
const PERIOD: Span = Span::millis(100);

#[derive(Debug, Default)]
pub(crate) struct LastChecks {
    began_at: Option<Time>,
    /// The nodes whose `ready` command has yet to succeed.
    unhealthy: NodeSet,
    made: ServiceChecks,
    pub(super) repairs: Option<RepairWait>,
}

impl LastChecks {
    pub(crate) fn on_ready(&mut self, node: NodeId) {
        self.unhealthy &= !only(node);
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    #[inline(always)]
    pub(crate) fn makes_last_checks(&self) -> bool {
        self.world.nodes.last_checks.began_at.is_some()
    }

    /// Begins or continues the last checks.
    ///
    /// # Errors
    /// Returns a `Stop` if a check fails, and also once all have passed and the run ends.
    pub(crate) fn advance_last_checks(&mut self) -> Result<(), Stop> {
        let began_at = match self.servers().last_checks.began_at {
            Some(time) => time,
            None => self.begin_last_checks()?,
        };
        let (judge, run) = self.judge();
        let may_fail_again = judge.check_slow_loops(&run)?;
        let is_waiting = judge.excuse_of_services(&run).is_none()
            && (self.awaits_health(began_at)?
                || self.awaits_repeated_tests()
                || self.awaits_suite()
                || self.awaits_clear_checks(began_at)?);
        // The result of a stop that is still under way would be lost.
        let is_stopping = self.world.hosts.iter().any(|host| host.is_stopping && host.replica.is_some());
        if !may_fail_again && !is_waiting && !is_stopping && !self.awaits_repairs() {
            return Err(Stop::Ended);
        }
        self.world.queue.schedule_last(self.world.now + PERIOD, Event::LivenessDeadline);
        Ok(())
    }

    fn begin_last_checks(&mut self) -> Result<Time, Stop> {
        let now = self.world.now;
        self.servers().last_checks.began_at = Some(now);
        let (judge, run) = self.judge();
        judge.common.check_end(&run)?;
        if judge.excuse_of_services(&run).is_some()
            || run.declaration.unchecked.excuses(rule::HEALTH_CHECKS_PASS)
        {
            return Ok(now);
        }
        let checked = run.hosts.iter().filter(|host| run.has_health_check(host)).map(|host| host.id);
        for node in Vec::from_iter(checked) {
            let checks = &mut self.servers().last_checks;
            checks.unhealthy |= only(node);
            checks.made.has_checked_health = true;
            // A node that is down runs the command after its next start.
            self.tell(node.into(), HostEvent::Test { order: TestOrder::CheckHealth });
        }
        Ok(now)
    }

    /// Whether some node's `ready` command has yet to succeed. Fails once the time to recover is over.
    fn awaits_health(&mut self, began_at: Time) -> Result<bool, Stop> {
        let unhealthy = self.servers().last_checks.unhealthy;
        let limit = self.time_to_recover();
        let (mut judge, run) = self.judge();
        judge.check_ended_services(&run)?;
        let is_awaited = |host: &&Host<R>| unhealthy & only(host.id) != 0 && run.has_health_check(host);
        match Vec::from_iter(run.hosts.iter().filter(is_awaited)).as_slice() {
            [] => Ok(false),
            hosts if began_at + limit <= run.now => Err(ServerJudge::unhealthy(&run, hosts, limit).into()),
            _ => Ok(true),
        }
    }

    /// Whether some property's `check` still ends in an error, which it may while its node recovers. If that lasts
    /// beyond the time to recover, the run is undecided.
    fn awaits_clear_checks(&mut self, began_at: Time) -> Result<bool, Stop> {
        let error = self.world.nodes.counts.last_checks.iter().find(|((node, property), code)| {
            let host = &self.world.hosts[position(*node)];
            let has_clear_result = matches!(code, Some(0 | 1));
            let is_running =
                host.replica.is_some() && !self.world.nodes.machines[position(*node)].is_done(host);
            !has_clear_result
                && is_running
                && !host.has_had_disk_fault
                && !self.world.declaration.unchecked.has_custom(property)
        });
        let Some(((node, property), code)) = error else { return Ok(false) };
        let name = self.world.declaration.name_of(*node, self.world.hosts.len());
        let Gap { what, remedy } = gap_of_unclear_check(property, *code, &format!(" on {name}"));
        let deadline = began_at + self.time_to_recover();
        if self.world.now < deadline {
            return Ok(true);
        }
        Err(self.undecided(format!("{what}\n{remedy}")))
    }

    fn time_to_recover(&mut self) -> Span {
        let timeouts = self
            .world
            .hosts
            .iter()
            .filter_map(|it| self.world.declaration.roles.deployment_of(it.id).ready_timeout);
        // The time allows for two health checks, because the first may have begun too early.
        let least = Span::micros(2 * timeouts.fold(READY_TIMEOUT, u64::max));
        let run = self.world_view();
        run.scenario.time_to_recover().max(least) + run.time_of_restarts()
    }

    pub(crate) fn service_checks(&self) -> ServiceChecks {
        let servers = &self.world.nodes;
        ServiceChecks { tests: servers.tests.checks(), ..servers.last_checks.made }
    }
}
