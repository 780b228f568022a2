//! Follows the operations of a server's clients.

use crate::ServerRun;
use crate::event::ServerEvent;
use seaworthy_core::Application;
use seaworthy_engine::base::history::HistoryEvent;
use seaworthy_engine::engine::event::Event;
use seaworthy_engine::engine::workload::{ClientEffect, Delays};
use seaworthy_engine::engine::world::{Phase, StepResult};
use seaworthy_engine::interface::replica::Replica;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn on_client(&mut self, effect: ClientEffect<R::Application>) -> StepResult {
        match effect {
            // The client of a server sends its request itself, from its own host.
            ClientEffect::Send { client, to: node, token, request, .. } => {
                self.world.observe_request(client, node, token, &request);
                self.world.queue.schedule_for_nodes(
                    self.world.now,
                    ServerEvent::Request { client, node, token, request },
                );
                Ok(())
            }
            ClientEffect::History(event) => self.on_operation(&event),
            _ => self.world.apply_client_effect(effect),
        }
    }

    /// Handles the beginning or the end of an operation.
    fn on_operation(
        &mut self,
        event: &HistoryEvent<
            <R::Application as Application>::Command,
            <R::Application as Application>::Answer,
        >,
    ) -> StepResult {
        self.world.counts.operations.count(event);
        if self.world.clients.need_early_final_reads() {
            if self.world.phase == Phase::Faults {
                self.world.queue.schedule(self.world.now, Event::DurationElapsed);
            }
            // The runs of other servers keep their fingerprints.
            if self.world.declaration.has_machine() {
                self.world.clients.drop_waiting_operations();
            }
        }
        self.end_shared_start_if_due();
        self.world.observers.record_client_event(event);
        self.follow_client_event();
        if let HistoryEvent::Invoked { command, .. } = event
            && self.world.declaration.has_machine()
        {
            let command = self.world.observers.command_text(command);
            self.servers().values.add_those_of(&command);
        }
        self.show_clocks();
        self.follow_recoveries();
        let (judge, run) = self.judge();
        judge.checks.early_answers.on_client(event, run.counts.gravest_disk_fault());
        judge.checks.work.on_client::<R::Application>(event);
        judge.common.on_client(&run, event)?;
        if self.world.clients.have_lost_takes() {
            self.expire_takes();
        }
        Ok(())
    }

    /// Tells the judge which unanswered takes from a queue can no longer get a message.
    #[cold]
    fn expire_takes(&mut self) {
        let now = self.world.now;
        let soon = self.world.now + self.world.scenario.cluster.heartbeat_interval;
        let servers = &self.world.nodes;
        let has_delays = self.are_requests_held_up()
            || servers
                .machines
                .iter()
                .any(|machine| machine.process.syncs.iter().any(|sync| soon < sync.due))
            || !servers.clogged.is_empty()
            || !servers.client_cuts.is_empty()
            || servers.streams.is_data_delayed(soon);
        let running =
            self.world.hosts.iter().zip(&servers.machines).filter(|(host, _)| host.replica.is_some());
        let oldest_process = running.map(|(_, machine)| machine.process.started_at).min().unwrap_or(now);
        for take in self.world.clients.expire_takes(now, Delays { is_any: has_delays, oldest_process }) {
            self.world.observers.judge.operations.on_expired(take);
        }
    }

    /// Tells the judge how far off the clocks of a server are, because those clocks decide when its leases end.
    pub(crate) fn show_clocks(&mut self) {
        for (host, machine) in self.world.hosts.iter().zip(&self.world.nodes.machines) {
            let ahead = host.clock.read(self.world.now).0.wrapping_sub(self.world.now.0).cast_signed();
            for ahead in [ahead, ahead.saturating_add(machine.wall_offset.saturating_mul(1_000))] {
                self.world.observers.judge.operations.on_clock(ahead);
            }
        }
    }
}
