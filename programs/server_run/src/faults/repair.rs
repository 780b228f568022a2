//! Repairs all faults, either for a while or for the rest of the run.

use crate::ServerRun;
use crate::event::ServerEvent;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::host::storage::DiskFailure;
use seaworthy_engine::engine::network::Owner;
use seaworthy_engine::engine::trace::Ending;
use seaworthy_engine::engine::world::{Phase, StepResult};
use seaworthy_engine::interface::replica::Replica;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Ends the faults that are in force. Later ones still happen.
    pub(crate) fn repair_for_a_while(&mut self) -> StepResult {
        if self.world.phase == Phase::Healed {
            return Ok(());
        }
        self.world.repair_network();
        self.heal_connections()?;
        self.add_names_before_starts(|server, id| 0 < server.world.hosts[position(id)].incarnation);
        for node in 0..self.world.hosts.len() {
            if 0 < self.world.hosts[node].incarnation {
                self.heal_host(node)?;
            }
        }
        Ok(())
    }

    /// Ends all faults, and begins the liveness phase.
    pub(crate) fn heal_everything(&mut self) -> StepResult {
        self.follow_recoveries();
        self.world.nodes.counts.has_started_late = self.world.awaits_first_answer();
        self.world.end_faults();
        self.heal_connections()?;
        self.poll_leader_rarely();
        // A server does not reveal its members, so its quorum is known only if they never change.
        let may_change = self.world.declaration.changes_members() && self.world.scenario.may_change_members();
        let leaves_minority_down =
            self.world.scenario.liveness.surviving_quorum && !may_change && !self.has_test_commands();
        if leaves_minority_down {
            self.world.shut_down_all_but_a_quorum()?;
        }
        let skips_starts =
            self.world.declaration.may_skip_starts && self.world.scenario.liveness.check && !may_change;
        self.add_names_before_starts(|_, _| true);
        for node in 0..self.world.hosts.len() {
            let supervisor = &mut self.world.nodes.machines[node].supervisor;
            supervisor.begin_anew();
            supervisor.skips.deadline =
                skips_starts.then_some(self.world.now + self.world.scenario.time_to_recover());
            self.heal_host(node)?;
        }
        self.wake_tests();
        self.world.begin_recovery(leaves_minority_down)?;
        self.give_command_after_faults()?;
        let run = self.world_view();
        let time_of_restarts = run.time_of_restarts();
        if let Some(end) = run.end_of_restarts() {
            // The final reads wait for that moment, and without this event nothing might happen then.
            self.world.queue.schedule_for_nodes(end.max(self.world.now), ServerEvent::Tests);
        }
        self.world.set_deadline_of_recovery(time_of_restarts);
        Ok(())
    }

    fn heal_connections(&mut self) -> StepResult {
        self.release_clogged_packets();
        self.heal_clients(Owner::Timeline);
        self.heal_servers()
    }

    /// Repairs a host and starts its node. As an operator would, this also restarts a process that has hit a disk
    /// fault.
    fn heal_host(&mut self, node: usize) -> StepResult {
        let id = self.world.hosts[node].id;
        let was_full = self.world.repair_host(node);
        self.set_countdown(id, None);
        self.world.nodes.machines[node].process.next_sync_hangs = None;
        self.shorten_syncs(node);
        if was_full {
            self.on_change_of_space(id, false);
        }
        let process = &self.world.nodes.machines[node].process;
        let has_hit_disk_fault = process.has_met_full_disk
            || matches!(process.disk_fault, Some(DiskFailure::Sync | DiskFailure::Read));
        if self.world.is_up(id) && has_hit_disk_fault {
            self.end_process(node, Ending::KilledAfterDiskFault)?;
        }
        self.resume(id);
        self.world.restart(id)
    }
}
