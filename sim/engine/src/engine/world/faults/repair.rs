//! Ends all faults: for a while, or for the rest of the run.

use crate::base::node_sets::Nodes;
use crate::checking::Observation;
use crate::checking::list_nodes;
use crate::engine::host::position;
use crate::engine::network::Owner;
use crate::engine::trace::Record;
use crate::engine::world::{Phase, Stop, World};
use crate::interface::replica::Replica;

impl<R: Replica> World<'_, R> {
    /// Ends the faults that are in force. Later ones still happen.
    pub(crate) fn repair_for_a_while(&mut self) -> Result<(), Stop> {
        if self.phase == Phase::Healed {
            return Ok(());
        }
        self.observers.judge.touch(Nodes::MAX, self.now);
        self.heal_network()?;
        self.add_names_before_starts(|world, id| 0 < world.hosts[position(id)].incarnation);
        for node in 0..self.hosts.len() {
            if 0 < self.hosts[node].incarnation {
                self.heal_host(node)?;
            }
        }
        Ok(())
    }

    fn heal_network(&mut self) -> Result<(), Stop> {
        self.network.end_faults(&self.scenario);
        self.observers.judge.note_change_of_links();
        self.release_clogged();
        self.heal_clients(Owner::Timeline);
        if Self::MAY_BE_SERVER && self.servers.is_some() { self.heal_servers() } else { Ok(()) }
    }

    fn heal_host(&mut self, node: usize) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.hosts[node].crash_mid_step = false;
        self.heal_disk(node)?;
        self.resume(id);
        self.restart(id)
    }

    /// Adds them to the line that ends the faults.
    fn name_nodes_that_stay_down(&mut self) {
        let nodes = Vec::from_iter(self.hosts.iter().filter(|host| host.shut_down).map(|host| host.id));
        let verb = match nodes.len() {
            0 => return,
            1 => "stays",
            _ => "stay",
        };
        let nodes = list_nodes(nodes.into_iter());
        self.observers.trace.add_to_line(&format_args!(", but {nodes} {verb} down, to test `minority_down`"));
    }

    /// Ends all faults, and begins the liveness phase.
    pub(crate) fn heal_everything(&mut self) -> Result<(), Stop> {
        self.follow_recoveries();
        self.phase = Phase::Healed;
        self.counts.has_started_late = self.awaits_first_answer();
        self.effects.fault_points.ended = true;
        self.observers.judge.touch(Nodes::MAX, self.now);
        let (judge, run) = self.judge();
        judge.scenario_use.note_unmatched_rules(&run);
        self.heal_network()?;
        // A server does not show its members, so its quorum is known only if they never change.
        let may_change = self.declaration.changes_members() && self.scenario.may_change_members();
        let leaves_minority_down =
            self.scenario.liveness.surviving_quorum && !may_change && !self.has_test_commands();
        if leaves_minority_down {
            self.shut_down_all_but_a_quorum()?;
        }
        let skips_starts = self.declaration.may_skip_starts && self.scenario.liveness.check && !may_change;
        self.add_names_before_starts(|_, _| true);
        for node in 0..self.hosts.len() {
            self.hosts[node].supervisor.begin_anew();
            self.hosts[node].supervisor.skips.deadline =
                skips_starts.then(|| self.now + self.scenario.liveness.within);
            self.heal_host(node)?;
        }
        self.note(Record::Healed);
        if leaves_minority_down && self.options.record {
            self.name_nodes_that_stay_down();
        }
        self.wake_tests();
        if self.scenario.liveness.check {
            self.observers.observe(&Observation::Healed)?;
        }
        self.clients.stop(self.now, &mut self.client_effects);
        self.apply_client_effects()
    }
}
