//! Leaves out the faults that could take more nodes down at once than a server allows, if the scenario asks for that.
//!
//! A node counts from the moment at which a fault is prepared for it, because nothing can hold that fault back later. It counts until
//! it has run for its time to recover, in which nothing has kept it from its peers.

use seaworthy_engine::engine::world::faults::World;
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::{Host, Standing};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::{Action, FileFault, StartFault};
use seaworthy_engine::scenarios::scalar::Target;

/// The time to recover of a server that declares none, in its longest election timeouts.
const USUAL_RECOVERY: u64 = 3;

impl<R: Replica> World<'_, R> {
    /// The most nodes that may be down, and their time to recover.
    fn limit_of_nodes_down(&self) -> Option<(usize, Span)> {
        let server = self.declaration.server.as_ref().filter(|_| self.scenario.limits_nodes_down)?;
        let usual = Span(self.scenario.cluster.election_timeout_max.0.saturating_mul(USUAL_RECOVERY));
        Some((server.max_nodes_down? as usize, server.recovery_time.unwrap_or(usual)))
    }

    /// Notes which nodes have recovered. It is called before each action, and at each operation for the faults that end by themselves.
    pub(crate) fn follow_recoveries(&mut self) {
        let Some((_, recovery_time)) = self.limit_of_nodes_down() else { return };
        let (now, soon) = (self.now, self.now + self.scenario.cluster.heartbeat_interval);
        let is_held_up = self.are_requests_held_up()
            || self.hosts.iter().any(|host| host.process.syncs.iter().any(|sync| soon < sync.due))
            || self
                .servers
                .as_ref()
                .is_some_and(|it| !it.clogged.is_empty() || it.streams.is_data_of_nodes_delayed(soon));
        for Host { process, .. } in self.hosts.iter_mut().filter(|host| host.replica.is_some()) {
            if is_held_up {
                process.held_up_at = now;
            }
            // A founder has nothing to recover.
            process.has_recovered |= process.started_at == Time::ZERO
                || recovery_time <= now - process.started_at.max(process.held_up_at);
        }
    }

    /// Removes the targets of aimed actions that are beyond the limit.
    pub(super) fn within_limit(&mut self, aimed: Vec<Action>) -> Vec<Action> {
        let aimed = self.sparing_test_commands(aimed);
        let Some((limit, _)) = self.limit_of_nodes_down() else { return aimed };
        self.follow_recoveries();
        let mut down = Vec::from_iter(
            self.hosts.iter().filter(|host| self.counts_as_down(host)).map(|host| Target::from(host.id)),
        );
        let admit = &mut |target| {
            if !down.contains(&target) && down.len() < limit {
                down.push(target);
            }
            Vec::from_iter(down.contains(&target).then_some(target))
        };
        aimed
            .into_iter()
            .flat_map(
                |action| {
                    if action.facts().can_end_process { action.map_targets(admit) } else { vec![action] }
                },
            )
            .collect()
    }

    /// Test commands keep their state on their node, so no fault ends it.
    fn sparing_test_commands(&self, aimed: Vec<Action>) -> Vec<Action> {
        let Some(servers) = self.servers.as_ref().filter(|it| it.tests.exist()) else { return aimed };
        let admit = &mut |target| Vec::from_iter((!servers.tests.are_at(target)).then_some(target));
        let spare = |action: Action| {
            if action.facts().can_end_process { action.map_targets(admit) } else { vec![action] }
        };
        aimed.into_iter().flat_map(spare).collect()
    }

    fn counts_as_down(&self, Host { id, process, disk, standing, crash_mid_step, .. }: &Host<R>) -> bool {
        let faults = &disk.faults;
        let of_next_start = self.servers.as_ref().and_then(|servers| servers.interruptions.get(id));
        let awaits_fault = *crash_mid_step
            || process.interruption.iter().chain(of_next_start).any(|it| it.fault != StartFault::Pause)
            || faults.crash_at.or(faults.kill_at).is_some()
            || faults.fails_next_sync
            || faults.is_full
            || disk.countdown.as_ref().is_some_and(|countdown| countdown.fault != FileFault::HangSync);
        // A process whose disk has failed or is damaged may exit at any time.
        let is_ending = process.is_stopping || process.disk_fault.is_some() || faults.is_damaged;
        match standing {
            Standing::Member => !process.has_recovered || awaits_fault || is_ending,
            Standing::Changing => true,
            Standing::Outside => false,
        }
    }
}
