//! Leaves out the faults that could take more nodes down at once than a server allows, if the scenario asks for that.
//!
//! A node counts as down from the moment a fault is armed for it, because nothing can hold that fault back later. It
//! keeps counting until it has run for its recovery time with nothing keeping it from its peers.

use crate::ServerRun;
use crate::machine::Machine;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::{Host, Standing, position};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::{Action, FileFault, StartFault};
use seaworthy_engine::scenarios::scalar::Target;

/// The recovery time of a server that declares none, as a multiple of its longest election timeout.
const USUAL_RECOVERY: u64 = 3;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// The most nodes that may be down at once, and their recovery time. It is `None` if there is no limit.
    fn limit_of_nodes_down(&self) -> Option<(usize, Span)> {
        let server =
            self.world.declaration.server.as_ref().filter(|_| self.world.scenario.limits_nodes_down)?;
        let usual = Span(self.world.scenario.cluster.election_timeout_max.0.saturating_mul(USUAL_RECOVERY));
        Some((server.max_nodes_down? as usize, server.recovery_time.unwrap_or(usual)))
    }

    /// Notes which nodes have recovered. This is called before each action, and also at each operation, to notice
    /// faults that end by themselves.
    pub(crate) fn follow_recoveries(&mut self) {
        let Some((_, recovery_time)) = self.limit_of_nodes_down() else { return };
        let now = self.world.now;
        let soon = self.world.now + self.world.scenario.cluster.heartbeat_interval;
        let servers = &self.world.nodes;
        let is_held_up = self.are_requests_held_up()
            || servers
                .machines
                .iter()
                .any(|machine| machine.process.syncs.iter().any(|sync| soon < sync.due))
            || !servers.clogged.is_empty()
            || servers.streams.is_data_of_nodes_delayed(soon);
        let machines = self.world.hosts.iter().zip(&mut self.world.nodes.machines);
        for (_, Machine { process, .. }) in machines.filter(|(host, _)| host.replica.is_some()) {
            if is_held_up {
                process.held_up_at = now;
            }
            // A process that has run since the beginning has nothing to recover.
            process.has_recovered |= process.started_at == Time::ZERO
                || recovery_time <= now - process.started_at.max(process.held_up_at);
        }
    }

    /// Removes those targets from the `aimed` actions that would exceed the limit, or that run test commands.
    pub(crate) fn within_limit(&mut self, aimed: Vec<Action>) -> Vec<Action> {
        let aimed = self.sparing_test_commands(aimed);
        let Some((limit, _)) = self.limit_of_nodes_down() else { return aimed };
        self.follow_recoveries();
        let down_hosts = self.world.hosts.iter().filter(|host| self.counts_as_down(host));
        let mut down = Vec::from_iter(down_hosts.map(|host| Target::from(host.id)));
        let admit = &mut |target| {
            if !down.contains(&target) && down.len() < limit {
                down.push(target);
            }
            Vec::from_iter(down.contains(&target).then_some(target))
        };
        let restrict = |action: Action| {
            if action.facts().can_end_process { action.map_targets(admit) } else { vec![action] }
        };
        aimed.into_iter().flat_map(restrict).collect()
    }

    /// Keeps faults from ending a node with test commands, because they keep their state there.
    fn sparing_test_commands(&self, aimed: Vec<Action>) -> Vec<Action> {
        let servers = &self.world.nodes;
        if !servers.tests.exist() {
            return aimed;
        }
        let admit = &mut |target| Vec::from_iter((!servers.tests.are_at(target)).then_some(target));
        let spare = |action: Action| {
            if action.facts().can_end_process { action.map_targets(admit) } else { vec![action] }
        };
        aimed.into_iter().flat_map(spare).collect()
    }

    fn counts_as_down(&self, Host { id, disk, standing, crash_mid_step, is_stopping, .. }: &Host<R>) -> bool {
        let Machine { process, countdown, .. } = &self.world.nodes.machines[position(*id)];
        let faults = &disk.faults;
        let next_start_fault = self.world.nodes.interruptions.get(id);
        let awaits_fault = *crash_mid_step
            || process.interruption.iter().chain(next_start_fault).any(|it| it.fault != StartFault::Pause)
            || faults.crash_at.or(faults.kill_at).is_some()
            || faults.fails_next_sync
            || faults.is_full
            || countdown.as_ref().is_some_and(|countdown| countdown.fault != FileFault::HangSync);
        // A process whose disk has failed or is damaged may exit at any time.
        let is_ending = *is_stopping || process.disk_fault.is_some() || faults.is_damaged;
        match standing {
            Standing::Member => !process.has_recovered || awaits_fault || is_ending,
            Standing::Changing => true,
            Standing::Outside => false,
        }
    }
}
