//! Handles each way in which a node's program ends: a power loss, a kill, a signal, and its own exit.

use crate::ServerRun;
use crate::checking::Exit;
use crate::data_flow::Scope;
use crate::event::ServerEvent;
use crate::machine::process::Process;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::host::{Standing, position};
use seaworthy_engine::engine::trace::{Detail, Ending, HostFaultEvent, Loss, TraceEvent, logged_text};
use seaworthy_engine::engine::world::{Phase, StepResult, Stop};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::process_end::ProcessEnd;
use xxhash_rust::xxh3::xxh3_64;
/// The time from SIGTERM to a kill, unless the system declares another. This is the default of Kubernetes.
const STOP_TIME: Span = Span::seconds(30);

/// The most losses that the trace names for one power loss.
const LOSSES_MAX: usize = 20;

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Cuts the power of a host. Which unsynced changes of its files survive is random.
    pub(crate) fn crash(&mut self, node: usize) -> StepResult {
        self.world.observers.steps += 1;
        let id = self.world.hosts[node].id;
        let keeps_writes = self.keeps_unsynced_writes(id);
        let files = &mut self.world.nodes.machines[node].files;
        if keeps_writes {
            files.sync_everything();
        }
        let mut losses =
            files.lose_power(self.world.now, &mut |bound| self.world.random.below(Stream::Disk(id), bound));
        self.world.hosts[node].has_power = false;
        self.cut_power_of_volumes(node, &mut losses);
        self.world.nodes.requests.on_power_loss(self.world.now, id.into(), &losses.undone);
        self.servers().streams.lose_power(id.into());
        self.world.clients.note_power_loss();
        // A node that is shut down after the faults never reads its disk again.
        if self.world.phase != Phase::Healed {
            self.world.observers.judge.operations.on_power_loss(self.world.now);
        }
        self.world.count_losses(losses.kinds);
        self.count_effects_on_files(node);
        self.go_down(node, Ending::PowerLoss)?;
        self.follow_disk(node, &Scope::All);
        if LOSSES_MAX < losses.changes.len() {
            let more = losses.changes.split_off(LOSSES_MAX).len();
            losses.changes.push(Loss::More(more));
        }
        for loss in losses.changes {
            self.note_host(id, |_| TraceEvent::Loss(loss));
        }
        Ok(())
    }

    pub(crate) fn keeps_unsynced_writes(&self, node: NodeId) -> bool {
        self.world.nodes.keeps_unsynced_writes
            || self.world.declaration.roles.deployment_of(node).rules_out(FaultKind::LostWrites)
    }

    /// Ends the process of a node. Its host keeps the files, and closes the sockets.
    pub(crate) fn end_process(&mut self, node: usize, how: Ending) -> StepResult {
        self.world.observers.steps += 1;
        let id = self.world.hosts[node].id;
        let is_awaited = self.world.hosts[node].is_awaited;
        // Half of the connections are reset, as if they had unread data.
        let resets = || self.world.random.below(Stream::Disk(id), 2) == 0;
        self.world.nodes.streams.end_process(self.world.now, id.into(), resets);
        self.go_down(node, how)?;
        self.follow_streams()?;
        if is_awaited { self.world.restart(id) } else { Ok(()) }
    }

    fn go_down(&mut self, node: usize, how: Ending) -> StepResult {
        let id = self.world.hosts[node].id;
        let replica = self.world.hosts[node].go_down();
        let machine = &mut self.servers().machines[node];
        machine.process = Process::default();
        machine.disarm();
        self.release_locks_of(node);
        self.show_end_to_requests(id);
        self.lose_tests_of(id);
        self.remove_names_of(id);
        if replica.is_none() {
            // The process had already ended, and only the host was left to lose power.
            self.note_host(id, |_| TraceEvent::Ended(how));
            return Ok(());
        }
        self.world.observe_crash(node, replica, 0, Some(how))
    }

    pub(crate) fn resume(&mut self, id: NodeId) {
        if self.world.end_pause_of(id) {
            self.world.nodes.machines[position(id)].process.fault_times.on_resume(self.world.now);
            self.resume_process(id);
        }
    }

    /// Stops a node for an upgrade or a downgrade. Returns false if the system allows nothing gentler than a power loss.
    pub(crate) fn stop_for_version(&mut self, id: NodeId, version: Version) -> Result<bool, Stop> {
        match self.world.declaration.gentlest_stop() {
            Some(FaultKind::Stop) => {
                let was_sent = self.terminate(position(id));
                if was_sent {
                    self.note_fault_of_host(id, HostFaultEvent::SigtermForVersion(version));
                }
            }
            Some(FaultKind::Kill) => self.end_process(position(id), Ending::KilledForVersion(version))?,
            _ => return Ok(false),
        }
        Ok(true)
    }

    /// Sends SIGTERM, unless the node is down or has already received it. Returns whether it was sent.
    pub(crate) fn terminate(&mut self, node: usize) -> bool {
        let id = self.world.hosts[node].id;
        let incarnation = self.world.hosts[node].incarnation;
        if !self.world.is_up(id) || self.world.hosts[node].is_stopping {
            return false;
        }
        self.world.hosts[node].is_stopping = true;
        self.world.observers.touch(id);
        self.tell(id.into(), HostEvent::Terminate);
        let deadline = ServerEvent::StopDeadline { node, incarnation };
        self.world.queue.schedule_for_nodes(self.world.now + self.stop_time(id), deadline);
        true
    }

    fn stop_time(&self, node: NodeId) -> Span {
        self.world.declaration.stop_grace_period(node).unwrap_or(STOP_TIME)
    }

    pub(crate) fn on_stop_deadline(&mut self, node: usize, incarnation: u32) -> Result<(), Stop> {
        let host = &self.world.hosts[node];
        if host.replica.is_none() || host.incarnation != incarnation {
            return Ok(());
        }
        let waited = self.stop_time(host.id);
        let (mut judge, run) = self.judge();
        judge.on_stop_deadline(&run, &run.hosts[node], waited)?;
        self.end_process(node, Ending::KilledAfterSigterm(waited))
    }

    /// Handles a program that has ended by itself, and restarts it if it should be.
    pub(crate) fn on_exit(&mut self, host: HostId, end: &ProcessEnd) -> Result<(), Stop> {
        if end.code == Some(0)
            && let Some(node) = host.node()
        {
            self.note_for_survey(node, |_| SurveyEventKind::EndedWithZero);
        }
        let (mut judge, run) = self.judge();
        let exit = judge.on_exit(&run, host, end)?;
        let id = host.node().expect("no exit of a client is excused");
        let excuse = match exit {
            Exit::Stopped => "after SIGTERM".to_owned(),
            Exit::AfterFault(fault) => format!("after a fault ({fault})"),
            Exit::OnDamagedDisk => "on its damaged disk".to_owned(),
            Exit::Supervised => {
                self.world.observers.note_detail(|| Detail::SupervisedExit(id));
                "under its supervisor".to_owned()
            }
        };
        let reason = logged_text(end.text.lines().next().unwrap_or_default());
        // Read these first, because ending the process resets them.
        let Process { has_had_effect, restarts, .. } = self.world.nodes.machines[position(id)].process;
        let end_hash = if has_had_effect { None } else { Some(xxh3_64(end.place.as_bytes())) };
        self.end_process(position(id), Ending::Exit { excuse, reason })?;
        let incarnation = self.world.hosts[position(id)].incarnation;
        let machine = &mut self.world.nodes.machines[position(id)];
        match exit {
            Exit::OnDamagedDisk => self.world.give_up_disk(position(id)),
            Exit::Supervised => {
                machine.process.restarts = restarts + 1;
                let start = ServerEvent::Supervision { node: position(id), incarnation };
                let start_at = machine.supervisor.on_exit(self.world.now, end_hash);
                self.world.queue.schedule_for_nodes(start_at, start);
                self.rest_clients_during_skipped_starts();
                Ok(())
            }
            _ if self.world.phase == Phase::Healed => self.world.restart(id),
            _ => Ok(()),
        }
    }

    /// If every node's starts are being skipped, the clients need not try until the first real one.
    fn rest_clients_during_skipped_starts(&mut self) {
        let living =
            self.world.hosts.iter().filter(|host| !host.shut_down && host.standing != Standing::Outside);
        let next_starts =
            living.map(|host| self.world.nodes.machines[position(host.id)].supervisor.skips_until());
        // A node without skipped starts gives `None`, which is less than any time.
        if let Some(first_start) = next_starts.min().flatten() {
            self.world.clients.rest_until(first_start);
        }
    }

    /// Restarts a node as its supervisor would, unless it has already restarted or its host has lost power.
    pub(crate) fn supervise(&mut self, node: usize, incarnation: u32) -> Result<(), Stop> {
        let host = &self.world.hosts[node];
        if host.incarnation == incarnation && host.has_power { self.world.restart(host.id) } else { Ok(()) }
    }
}
