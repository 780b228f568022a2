//! The ways in which the process of a node starts and ends: a power loss, a kill, a signal, and its own exit.

use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::observation::Fact;
use crate::base::property::{Property, Violation};
use crate::base::randomness::Stream;
use crate::base::time::Span;
use crate::base::version::Version;
use crate::engine::host::position;
use crate::engine::host::process::{Machine, Process, ServerEvent};
use crate::engine::host::storage::DiskFailure;
use crate::engine::trace::Description;
use crate::engine::world::Phase;
use crate::interface::host::{HostEvent, HostId, HostStart};
use crate::interface::replica::Replica;

/// The time from SIGTERM to a kill: the default of Kubernetes.
const STOP_TIME: Span = Span::seconds(30);

/// The most losses that the trace names for one power loss.
const LOSSES_MAX: usize = 20;

impl<R: Replica> World<'_, R> {
    /// Switches the host of a node on. `None` if the system is no server.
    pub(super) fn start_process(&mut self, node: usize) -> Option<HostStart> {
        let servers = self.servers.as_mut()?;
        let machine = &mut servers.machines[node];
        if !self.declaration.roles.of(self.hosts[node].id).has_disk {
            *machine = Machine::new(&servers.design);
        }
        machine.has_power = true;
        machine.process =
            Process { disk_fault: machine.is_full.then_some(DiskFailure::Full), ..Process::default() };
        Some(machine.start(self.hosts[node].id.into(), &servers.design, self.options.record))
    }

    /// Whether a crash would change anything: a host can lose power after its process has ended.
    pub(crate) fn can_crash(&self, node: usize) -> bool {
        self.servers.as_ref().map_or(self.hosts[node].replica.is_some(), |all| all.machines[node].has_power)
    }

    pub(super) fn lose_power(&mut self, node: usize) -> Result<(), Stop> {
        let (id, now) = (self.hosts[node].id, self.observers.now);
        let (servers, random) = (self.servers.as_mut().expect("the system is a server"), &mut *self.random);
        servers.streams.lose_power(id.into());
        let machine = &mut servers.machines[node];
        machine.has_power = false;
        let mut losses = machine.files.lose_power(now, &mut |bound| random.below(Stream::Disk(id), bound));
        self.count_fault_if(FaultKind::LostWrites, losses.kinds.writes);
        self.count_fault_if(FaultKind::TornWrite, losses.kinds.torn);
        self.count_fault_if(FaultKind::LostName, losses.kinds.names);
        self.take_down(node, "power loss")?;
        if LOSSES_MAX < losses.texts.len() {
            let more = losses.texts.split_off(LOSSES_MAX).len();
            losses.texts.push(format!("{more} more changes"));
        }
        for text in losses.texts {
            self.note_host(id, Description::Loss, |_| text);
        }
        Ok(())
    }

    /// Ends the process of a node. Its host keeps the files, and closes the sockets.
    pub(crate) fn end_process(&mut self, node: usize, how: &str) -> Result<(), Stop> {
        self.observers.steps += 1;
        let id = self.hosts[node].id;
        let (servers, random) = (self.servers.as_mut().expect("the system is a server"), &mut *self.random);
        let is_awaited = servers.machines[node].process.is_awaited;
        servers.streams.end_process(id.into(), || random.below(Stream::Disk(id), 2) == 0);
        self.take_down(node, how)?;
        self.follow_streams()?;
        if is_awaited { self.restart(id) } else { Ok(()) }
    }

    fn take_down(&mut self, node: usize, how: &str) -> Result<(), Stop> {
        let machine = self.machine(node);
        machine.process = Process::default();
        machine.disarm();
        if self.hosts[node].replica.is_none() {
            self.note_host(self.hosts[node].id, Description::Fault, |_| how.to_owned());
            return Ok(());
        }
        let result = self.go_down(node, 0);
        self.observers.trace.add_remark(&how);
        result
    }

    /// Sends SIGTERM. Returns whether the node runs, and has not got it before.
    pub(super) fn terminate(&mut self, node: usize) -> bool {
        let (id, incarnation) = (self.hosts[node].id, self.hosts[node].incarnation);
        if !self.is_up(id) || std::mem::replace(&mut self.machine(node).process.is_stopping, true) {
            return false;
        }
        self.observers.touch(id);
        self.tell(id.into(), HostEvent::Terminate);
        let deadline = ServerEvent::StopDeadline { node, incarnation };
        self.queue.schedule_for_server(self.observers.now + STOP_TIME, deadline);
        true
    }

    /// Stops or kills a process that runs, because its node is to become this version.
    pub(super) fn stop_for(&mut self, node: usize, how: FaultKind, version: Version) -> Result<(), Stop> {
        if how == FaultKind::Kill {
            return self.end_process(node, &format!("killed for a restart as {version}"));
        }
        if self.terminate(node) {
            self.note_host(self.hosts[node].id, Description::Fault, |_| {
                format!("SIGTERM for a restart as {version}")
            });
        }
        Ok(())
    }

    pub(crate) fn on_stop_deadline(&mut self, node: usize, incarnation: u32) -> Result<(), Stop> {
        let host = &self.hosts[node];
        if host.replica.is_none() || host.incarnation != incarnation {
            return Ok(());
        }
        self.end_process(node, &format!("killed {STOP_TIME} after SIGTERM"))
    }

    /// A node that is still stopping starts again when it has ended.
    pub(super) fn restart_when_stopped(&mut self, node: usize) {
        if let Some(servers) = self.servers.as_mut() {
            let process = &mut servers.machines[node].process;
            process.is_awaited = process.is_stopping;
        }
    }

    /// A program has ended by itself, for the reason in `text`.
    pub(crate) fn on_exit(&mut self, host: HostId, text: String) -> Result<(), Stop> {
        let violation = Violation::new(Property::NoPanic, format!("{host} has ended: {text}"));
        let Some(id) = host.node() else { return Err(violation.into()) };
        let node = position(id);
        let Machine { is_damaged, process: Process { is_stopping, disk_fault, .. }, .. } =
            *self.machine(node);
        let (excuse, refuses_disk) = match disk_fault {
            _ if is_stopping => ("after SIGTERM".to_owned(), false),
            Some(fault) => (format!("after a fault ({fault})"), false),
            None if is_damaged => ("on its damaged disk".to_owned(), true),
            None => return Err(Violation { node: Some(id), ..violation }.into()),
        };
        self.observers.judge.has_excused_exit |= !is_stopping;
        self.end_process(node, &format!("it ends {excuse}: {}", text.lines().next().unwrap_or_default()))?;
        if refuses_disk {
            self.counts.fault(FaultKind::RefusedDisk);
            self.hosts[node].wiped = true;
            self.mark_shut_down(id);
            self.observers.observe(&Fact::Wiped { node: id })?;
        }
        if self.phase == Phase::Healed { self.restart(id) } else { Ok(()) }
    }

    /// Ends the faults of a host. As an operator would, it restarts a process that has met a fault of its disk.
    pub(super) fn heal_machine(&mut self, node: usize) -> Result<(), Stop> {
        let Some(servers) = self.servers.as_mut() else { return Ok(()) };
        servers.client_cuts.clear();
        servers.machines[node].disarm();
        self.fill_disk(node, false);
        if self.machine(node).process.disk_fault.is_some() && self.hosts[node].replica.is_some() {
            self.end_process(node, "killed for a restart after the fault of its disk")?;
        }
        Ok(())
    }
}
