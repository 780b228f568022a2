//! The ways in which the program of a node ends: a power loss, a kill, a signal, and its own exit.

use super::{Phase, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::randomness::Stream;
use crate::base::time::Span;
use crate::checking::Observation;
use seaworthy_servers::event::ServerEvent;
use crate::engine::host::{Standing, position};
use seaworthy_servers::checking::Exit;
use crate::engine::trace::{Detail, Ending, Loss, Record, TraceEvent, logged_text};
use seaworthy_servers::data_flow::Scope;
use crate::interface::custom_property::ActiveFault;
use seaworthy_wire::host::HostEvent;
use seaworthy_terms::HostId;
use seaworthy_wire::process_end::ProcessEnd;
use crate::interface::replica::Replica;
use seaworthy_core::types::NodeId;
use xxhash_rust::xxh3::xxh3_64;

/// The time from SIGTERM to a kill, unless the system declares another: the default of Kubernetes.
const STOP_TIME: Span = Span::seconds(30);

/// The most losses that the trace names for one power loss.
const LOSSES_MAX: usize = 20;

impl<R: Replica> World<'_, R> {
    /// Cuts the power of a host. Which unsynced writes survive is random.
    pub(crate) fn crash(&mut self, node: usize) -> Result<(), Stop> {
        self.observers.steps += 1;
        let (id, pending) = (self.hosts[node].id, self.hosts[node].disk.pending_len());
        for _ in 0..self.hosts[node].disk.draw_surviving_writes(self.random, Stream::Disk(id)) {
            self.persist_next(node)?;
        }
        if self.declaration.roles.deployment_of(id).rules_out(FaultKind::LostWrites)
            && let Some(files) = self.hosts[node].disk.files.as_mut()
        {
            files.sync(0, u64::MAX, None);
        }
        let mut losses = self.hosts[node].disk.lose_power(self.now, self.random, Stream::Disk(id));
        self.hosts[node].has_power = false;
        if Self::MAY_BE_SERVER {
            self.cut_power_of_volumes(node, &mut losses);
        }
        if let Some(servers) = self.servers.as_mut() {
            servers.streams.lose_power(id.into());
            self.clients.note_power_loss();
            // A node that is shut down after the faults never reads its disk again.
            if self.phase != Phase::Healed {
                self.observers.judge.operations.on_power_loss(self.now);
            }
        }
        self.count_fault_if(FaultKind::LostWrites, losses.kinds.writes);
        self.count_fault_if(FaultKind::TornWrite, losses.kinds.torn);
        self.count_fault_if(FaultKind::LostName, losses.kinds.names);
        self.count_effects_on_files(node);
        self.go_down(node, pending, Ending::PowerLoss)?;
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

    /// Whether a fault may cut the power of a node. If a server limits such nodes, they are the first ones that are asked for.
    pub(super) fn may_lose_power(&mut self, id: NodeId) -> bool {
        let Some(limit) = self.declaration.server.as_ref().and_then(|server| server.nodes_losing_power)
        else {
            return true;
        };
        let chosen = self.hosts.iter().filter(|host| host.loses_power).count() as u64;
        let host = &mut self.hosts[position(id)];
        host.loses_power |= chosen < limit;
        host.loses_power
    }

    /// Crashes a host, if that changes anything.
    pub(crate) fn stop_host(&mut self, node: usize) -> Result<(), Stop> {
        if self.hosts[node].can_crash() { self.crash(node) } else { Ok(()) }
    }

    /// Ends the process of a node. Its host keeps the files, and closes the sockets.
    pub(crate) fn end_process(&mut self, node: usize, how: Ending) -> Result<(), Stop> {
        self.observers.steps += 1;
        let host = &mut self.hosts[node];
        let (id, pending, is_awaited) = (host.id, host.disk.pending_len(), host.process.is_awaited);
        host.disk.stop();
        if Self::MAY_BE_SERVER
            && let Some(servers) = self.servers.as_mut()
        {
            servers.streams.end_process(self.now, id.into(), || self.random.below(Stream::Disk(id), 2) == 0);
            self.go_down(node, pending, how)?;
            self.follow_streams()?;
            if is_awaited { self.restart(id) } else { Ok(()) }
        } else {
            self.go_down(node, pending, how)
        }
    }

    /// Marks a node as down. `pending` writes were not yet reported durable. Only the trace of a server says `how`.
    fn go_down(&mut self, node: usize, pending: usize, how: Ending) -> Result<(), Stop> {
        let (id, replica) = (self.hosts[node].id, self.hosts[node].replica.take());
        self.hosts[node].go_down();
        if Self::MAY_BE_SERVER {
            self.release_locks_of(node);
        }
        if let Some(servers) = self.servers.as_mut() {
            servers.requests.on_end_of(id.into());
        }
        self.lose_tests_of(id);
        self.remove_names_of(id);
        if replica.is_none() && self.servers.is_some() {
            self.note_host(id, |_| TraceEvent::Ended(how));
            return Ok(());
        }
        self.observers.touch(id);
        self.observers.judge.keep_crashed_replica(id, self.now, replica);
        self.observers.note_fault(ActiveFault::Down(id));
        for event in std::mem::take(&mut self.hosts[node].backlog) {
            self.drop_event(event);
        }
        self.note(Record::Crashed { node: id, pending: pending as u64 });
        if self.servers.is_some() {
            self.observers.trace.add_event(how, TraceEvent::Ended);
        }
        self.observers.observe(&Observation::Crashed { node: id })
    }

    /// Sends SIGTERM. Returns whether the node runs, and has not got it before.
    pub(super) fn terminate(&mut self, node: usize) -> bool {
        let (id, incarnation) = (self.hosts[node].id, self.hosts[node].incarnation);
        if !self.is_up(id) || std::mem::replace(&mut self.hosts[node].process.is_stopping, true) {
            return false;
        }
        self.observers.touch(id);
        self.tell(id.into(), HostEvent::Terminate);
        let deadline = ServerEvent::StopDeadline { node, incarnation };
        self.queue.schedule(self.now + self.stop_time(id), deadline.into());
        true
    }

    fn stop_time(&self, node: NodeId) -> Span {
        self.declaration.stop_grace_period(node).unwrap_or(STOP_TIME)
    }

    pub(crate) fn on_stop_deadline(&mut self, node: usize, incarnation: u32) -> Result<(), Stop> {
        let host = &self.hosts[node];
        if host.replica.is_none() || host.incarnation != incarnation {
            return Ok(());
        }
        let waited = self.stop_time(host.id);
        let (judge, run) = self.judge();
        judge.on_stop_deadline(&run, &run.hosts[node], waited)?;
        self.end_process(node, Ending::KilledAfterSigterm(waited))
    }

    /// A program has ended by itself.
    pub(crate) fn on_exit(&mut self, host: HostId, end: &ProcessEnd) -> Result<(), Stop> {
        let (judge, run) = self.judge();
        let exit = judge.on_exit(&run, host, end)?;
        let id = host.node().expect("no exit of a client is excused");
        let excuse = match exit {
            Exit::Stopped => "after SIGTERM".to_owned(),
            Exit::AfterFault(fault) => format!("after a fault ({fault})"),
            Exit::OnDamagedDisk => "on its damaged disk".to_owned(),
            Exit::Supervised => {
                self.observers.note_detail(|| Detail::SupervisedExit(id));
                "under its supervisor".to_owned()
            }
        };
        let reason = logged_text(end.text.lines().next().unwrap_or_default());
        let way = (!self.hosts[position(id)].process.has_had_effect).then(|| xxh3_64(end.place.as_bytes()));
        let restarts = self.hosts[position(id)].process.restarts;
        self.end_process(position(id), Ending::Exit { excuse, reason })?;
        let host = &mut self.hosts[position(id)];
        match exit {
            Exit::OnDamagedDisk => self.give_up_disk(position(id)),
            Exit::Supervised => {
                host.process.restarts = restarts + 1;
                let start = ServerEvent::Supervision { node: position(id), incarnation: host.incarnation };
                self.queue.schedule(host.supervisor.on_exit(self.now, way), start.into());
                let living =
                    self.hosts.iter().filter(|host| !host.shut_down && host.standing != Standing::Outside);
                if let Some(first_start) = living.map(|host| host.supervisor.skips_until()).min().flatten() {
                    self.clients.rest_until(first_start);
                }
                Ok(())
            }
            _ if self.phase == Phase::Healed => self.restart(id),
            _ => Ok(()),
        }
    }

    /// A supervisor starts a node again, unless that has happened, or its host has lost power.
    pub(crate) fn supervise(&mut self, node: usize, incarnation: u32) -> Result<(), Stop> {
        let host = &self.hosts[node];
        if host.incarnation == incarnation && host.has_power { self.restart(host.id) } else { Ok(()) }
    }
}
