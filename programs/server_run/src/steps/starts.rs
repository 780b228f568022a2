//! Starts the programs of nodes, and tells each what it finds on its host.

use crate::machine::files::ServerFiles;
use crate::machine::process::FaultTimes;
use crate::{ServerRun, Servers};
use seaworthy_core::types::{Instant, NodeId};
use seaworthy_engine::base::declarations::server_design::DeclaredServer;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::host::storage::DiskFailure;
use seaworthy_engine::engine::world::{Start, StepResult};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::{HostId, Milestone};
use seaworthy_wire::host::machine::{AwaitedCall, MachineStart};
use seaworthy_wire::host::{HostEvent, HostStart, WINDOW, blank_start};

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Begins the run.
    pub(crate) fn start(&mut self) -> StepResult {
        let drifts = self.world.scenario.clocks.iter().any(|clock| clock.drift_ppm != 0);
        self.world.count_fault_if(FaultKind::ClockDrift, drifts);
        self.add_names_before_starts(|server, id| !server.is_late(id));
        self.world.boot_first_nodes()?;
        if self.world.scenario.shared_start.is_none() {
            self.poll_leader_on_demand();
        }
        self.wake_tests();
        self.world.start_clients_and_faults()
    }

    /// Starts the program of a node from its disk.
    pub(crate) fn boot(&mut self, node: usize, begins_run: bool) -> StepResult {
        let Some(start) = self.world.load_disk(node, begins_run)? else { return Ok(()) };
        let id = start.id;
        let is_full = self.world.hosts[node].disk.faults.is_full;
        let machine = &mut self.world.nodes.machines[node];
        if !self.world.declaration.roles.of(id).has_disk {
            machine.erase_files();
        }
        machine.process.started_at = self.world.now;
        machine.process.disk_fault = is_full.then_some(DiskFailure::Full);
        machine.process.has_met_full_disk = is_full && !self.world.declaration.has_machine();
        machine.process.fault_times = FaultTimes::default();
        self.add_names_of(id);
        let host = self.host_start(id.into(), start.seed, start.local);
        if self.world.scenario.host_shortcuts {
            self.world.nodes.kept_extents.add(&host);
        }
        self.show_step(self.world.observers.steps, id);
        self.world.bring_up(node, Start { attachment: Some(&host), ..start })?;
        if self.world.nodes.polls_leader_rarely {
            self.tell(id.into(), HostEvent::PollLeaderRarely);
        }
        if !self.world.declaration.roles.deployment_of(id).has_post_start {
            self.reach(id, Milestone::Started);
        }
        self.follow_marks();
        self.world.check_and_carry_out(node)
    }

    fn design(&self) -> &DeclaredServer {
        self.world.declaration.server.as_ref().expect("the system is a server")
    }

    /// Describes what a new process finds on its host.
    pub(crate) fn host_start(&mut self, id: HostId, seed: u64, local: Instant) -> HostStart {
        let node = id.node().filter(|_| self.world.declaration.has_machine());
        let mut machine = node.map(|node| self.machine_start(node, seed, local));
        let shares = self.design().has_shared_extents;
        let mut blank = ServerFiles::new(false, &[]);
        let files = id.node().map_or(&mut blank, |node| self.files(position(node)));
        let next_file = files.next_file();
        let listed = files.list(shares);
        if let Some((node, machine)) = node.zip(machine.as_mut()) {
            machine.volumes = self.mount_volumes(node, shares);
        }
        let Servers { limits, streams, members, machines, .. } = &self.world.nodes;
        let design = self.design();
        let host = id.node().map(|node| &self.world.hosts[position(node)]);
        let faults = self.world.scenario.host_faults.iter().filter(|_| 1 < design.revision);
        // Runs that differ only in the other faults can share a start.
        let faults = faults.filter(|fault| !design.has_checkpoints || fault.can_reach_a_running_host());
        let faults =
            faults.filter(|fault| !id.node().is_some_and(|node| self.world.is_exempt(node, fault.kind())));
        let mut start = blank_start();
        start.id = id;
        start.is_blank = listed.iter().all(|stored| stored.entries.is_empty());
        start.keeps_log = self.world.options.record;
        start.disk_size = design.disk_size;
        start.max_data = limits.data.bytes;
        start.max_log = limits.log.bytes;
        start.is_full = host.is_some_and(|host| host.disk.faults.is_full);
        start.window = WINDOW;
        start.next_file = next_file;
        start.files = listed;
        start.faults = faults.map(|fault| fault.kind().name()).collect();
        start.wall_offset = host.map_or(0, |host| machines[position(host.id)].wall_offset);
        start.lingering = streams.lingering_ports(self.world.now, id);
        start.nodes = self.world.hosts.iter().map(|host| host.id.into()).collect();
        if design.changes_members {
            start.members = members.nodes.iter().map(|node| HostId::from(*node)).collect();
        }
        start.joins = id.node().is_some_and(|node| members.joiners.contains(&node));
        start.machine = machine;
        start.absent = self.absent_nodes();
        start.is_after_fault = self.is_after_fault();
        start.settings.clone_from(&self.world.scenario.settings);
        start
    }

    fn machine_start(&mut self, node: NodeId, seed: u64, local: Instant) -> MachineStart {
        let mut start = self.files(position(node)).machine.start_program(seed, local.0 / 1_000);
        let interruption = self.servers().interruptions.remove(&node);
        self.world.nodes.machines[position(node)].process.interruption = interruption;
        start.awaited_call = interruption.map(|interruption| match interruption.counts_all {
            true => AwaitedCall::Any(interruption.nth),
            false => AwaitedCall::OnDisk(interruption.nth),
        });
        start.failing_read = self.world.nodes.machines[position(node)].failing_read();
        start
    }
}
