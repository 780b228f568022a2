//! Holds the first start of a node back until the roles in its `after` have come far enough.

use crate::ServerRun;
use crate::event::ServerEvent;
use seaworthy_core::types::NodeId;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::world::{Phase, Stop};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::Milestone;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Whether a node still waits for others.
    pub(crate) fn awaits_first_starts(&self) -> bool {
        self.world.hosts.iter().any(|host| host.awaits_others)
    }

    /// Whether the scenario still keeps a node from starting by itself.
    pub(crate) fn is_late(&self, node: NodeId) -> bool {
        self.world.phase != Phase::Healed && self.world.scenario.late_nodes.contains(&node.get())
    }

    pub(crate) fn reach(&mut self, node: NodeId, milestone: Milestone) {
        if milestone == Milestone::Ready
            && self.world.nodes.machines[position(node)].milestone < Some(milestone)
        {
            self.measure_start(node);
        }
        let machine = &mut self.world.nodes.machines[position(node)];
        machine.milestone = machine.milestone.max(Some(milestone));
        if Milestone::Ready <= milestone {
            machine.failed_check = None;
            self.servers().last_checks.on_ready(node);
            self.note_for_survey(node, |_| SurveyEventKind::Ready);
            self.wake_tests();
        }
        if self.awaits_first_starts() {
            self.world.queue.schedule_for_nodes(self.world.now, ServerEvent::FirstStarts);
        }
    }

    /// Records how long a node has taken to start. This is called when it first becomes ready, and whenever it listens
    /// on a socket. The last such moment before any fault ends its start.
    pub(crate) fn measure_start(&mut self, node: NodeId) {
        let is_measured = self.world.nodes.counts.start_times.get(&node).is_some() && self.has_had_fault();
        if self.world.declaration.has_machine() && !is_measured {
            let length = self.world.now - self.world.nodes.machines[position(node)].process.started_at;
            self.world.nodes.counts.start_times.insert(node, length);
        }
    }

    /// Notes that a program that tests itself has exited with 0.
    pub(crate) fn on_passed(&mut self, node: NodeId) {
        if let Some(machine) = self.world.nodes.machines.get_mut(position(node)) {
            machine.has_passed = true;
            self.note_end_with_0(node);
        }
    }

    /// Notes that the program of a node has exited with 0, and will never start again.
    pub(crate) fn on_finished(&mut self, node: NodeId) {
        let roles = self.world.declaration.roles;
        let deployment = self.world.declaration.roles.deployment_of(node);
        if !deployment.is_job && deployment.restart.is_none() {
            return;
        }
        self.world.hosts[position(node)].has_finished = true;
        self.remove_names_of(node);
        self.note_end_with_0(node);
        // The end of a service does not stand in for its health check.
        let readiness = (roles.of(node).name.to_owned(), Milestone::Ready);
        if deployment.is_job || !roles.any_deployment(|other| other.after.contains(&readiness)) {
            self.reach(node, Milestone::Finished);
        }
    }

    fn note_end_with_0(&mut self, node: NodeId) {
        self.note_for_survey(node, |_| SurveyEventKind::EndedWithZero);
        self.world.nodes.machines[position(node)].process.ended_after_fault =
            self.has_had_fault().then_some(self.world.now);
    }

    pub(crate) fn make_first_starts(&mut self) -> Result<(), Stop> {
        self.add_names_before_starts(|server, id| {
            server.world.hosts[position(id)].awaits_others && !server.is_late(id)
        });
        for node in 0..self.world.hosts.len() {
            let id = self.world.hosts[node].id;
            if self.world.hosts[node].awaits_others && self.world_view().awaited_by(id).is_none() {
                self.world.hosts[node].awaits_others = false;
                if !self.is_late(id) {
                    self.boot(node, true)?;
                }
            }
        }
        self.end_shared_start_if_due();
        Ok(())
    }
}
