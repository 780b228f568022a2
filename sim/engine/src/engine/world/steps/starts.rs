//! Starts the program of a host.

use seaworthy_servers::steps::calls::Servers;
use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::observation::{SnapshotFact, View};
use crate::base::randomness::Stream;
use crate::base::version::Version;
use crate::checking::Observation;
use crate::engine::host::position;
use seaworthy_servers::machine::process::FaultTimes;
use seaworthy_servers::machine::files::ServerFiles;
use crate::engine::host::storage::{DiskFailure, StartFailure};
use crate::engine::judging::Judge;
use crate::engine::trace::Record;
use crate::engine::world::setup::config;
use seaworthy_terms::HostId;
use seaworthy_wire::host::{HostStart, WINDOW, blank_start};
use crate::interface::replica::{Boot, Replica};
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, Instant, NodeId};
use seaworthy_terms::Milestone;
use seaworthy_wire::host::machine::{AwaitedCall, MachineStart};

impl<R: Replica> World<'_, R> {
    /// Starts a node from its disk. If recovery refuses the disk, the node stays down.
    pub(crate) fn boot(&mut self, node: usize, begins_run: bool) -> Result<(), Stop> {
        self.observers.steps += 1;
        self.observers.touch(self.hosts[node].id);
        if !begins_run {
            match self.hosts[node].disk.recover() {
                Ok(()) => {
                    let unneeded_files = &self.hosts[node].disk.unneeded_files();
                    self.observers
                        .observe(&Observation::Recovered { node: self.hosts[node].id, unneeded_files })?;
                }
                Err(StartFailure::Failed(failure)) => return self.on_disk_failure(node, failure),
                Err(StartFailure::Refused { why, corrupted }) => {
                    let id = self.hosts[node].id;
                    self.note(Record::Refused { node: id, why });
                    Judge::<R>::on_refused_disk(id, why, corrupted)?;
                    return self.give_up_disk(node);
                }
            }
        }
        self.begin_effects(node);
        let drawn = self.random.word(Stream::Timers(self.hosts[node].id));
        let host = &mut self.hosts[node];
        if !self.declaration.roles.of(host.id).has_disk {
            host.disk.wipe();
        }
        // Every start gets another seed, also when the recorded draws have run out and all are 0.
        let seed = drawn ^ (host.id.get() << 32 | u64::from(host.incarnation));
        (host.has_power, host.process.started_at) = (true, self.now);
        host.process.disk_fault = host.disk.faults.is_full.then_some(DiskFailure::Full);
        host.process.has_met_full_disk = host.disk.faults.is_full && !self.declaration.has_machine();
        host.process.fault_times = FaultTimes::default();
        self.log.clear();
        let (hard_state, mut snapshot) = R::describe_durable(host.disk.durable(), &mut self.log);
        let initial = host.incarnation == 0;
        host.implies_snapshot |= initial
            && snapshot.is_none()
            && self.replica_type.shows_raft_state()
            && self.founders.contains(host.id);
        if host.implies_snapshot && snapshot.is_none() {
            let of_empty_log = SnapshotFact { last: EntryId::ZERO, membership: &self.founders, data: 0 };
            snapshot = Some(of_empty_log).filter(|_| !host.wiped);
            host.view.snapshot = snapshot.map(|snapshot| snapshot.last);
        }
        let log = &self.log;
        let last = log.entries.last().map_or(log.base, |entry| entry.id);
        self.observers.note(Record::Booted { node: host.id, hard_state, last });
        if self.has_old_version {
            self.observers.note_version(host.id, host.next_version);
        }
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.on_boot(host, &mut self.observers);
        }
        self.observers.observe(&Observation::Booted { node: host.id, hard_state, snapshot, log, initial })?;
        let (id, local, version) = (host.id, host.clock.read(self.now), host.next_version);
        self.add_names_of(id);
        self.hosts[node].replica = Some(self.start_program(id.into(), seed, version, local));
        let host = &mut self.hosts[node];
        if host.cpu.takes_time() {
            let takes = host.cpu.state_duration(R::state_size(host.disk.durable()));
            host.busy_until = self.now + takes;
            self.observers.judge.on_work(host.id, self.now, takes)?;
        }
        host.incarnation += 1;
        // The state of the last incarnation must not count as the state before this step.
        reset_view(&mut host.view);
        self.note_busy_host(node);
        if !self.declaration.roles.deployment_of(id).has_post_start {
            self.reach(id, Milestone::Started);
        }
        self.observe_marks_and_firings();
        self.observe_step(node)?;
        self.apply_effects(node)
    }

    /// Boots the program of a node or a client, whose clock reads `local`. Its effects are left to the caller.
    pub(super) fn start_program(&mut self, id: HostId, seed: u64, version: Version, local: Instant) -> R {
        let config = config(&self.scenario, &self.declaration.capabilities, NodeId::new(id.number()), seed);
        let start = if Self::MAY_BE_SERVER { self.host_start(id, seed, local) } else { None };
        let boot = Boot {
            config: &config,
            founders: &self.founders,
            limits: self.scenario.cluster.session_limits(),
            injected: &self.scenario.injected,
            bugs: self.bugs,
            context: self.context,
            roles: self.declaration.roles,
            design: &self.declaration.design,
            host: start.as_ref(),
            version,
        };
        let Some(node) = id.node() else {
            return R::boot(&boot, local, &(self.replica_type.blank_disk)(), &mut self.effects);
        };
        let durable = self.hosts[position(node)].disk.durable();
        if self.break_at <= self.observers.steps {
            self.replica_type.before_step(self.observers.steps, node, durable, &boot);
        }
        self.watcher.inspect(|watcher| watcher.before_call());
        let replica = R::boot(&boot, local, durable, &mut self.effects);
        self.watcher.inspect(|watcher| watcher.after_call(self.now, node));
        replica
    }

    /// What a new process finds; `None` if the system is no server.
    fn host_start(&mut self, id: HostId, seed: u64, local: Instant) -> Option<HostStart> {
        let node = id.node().filter(|_| self.declaration.has_machine());
        let mut machine = node.map(|node| self.machine_start(node, seed, local));
        let (shares, mut blank) =
            (self.declaration.server.as_ref()?.has_shared_extents, ServerFiles::new(false, &[]));
        let files =
            id.node().and_then(|node| self.hosts[position(node)].disk.files.as_mut()).unwrap_or(&mut blank);
        let (next_file, listed) = (files.next_file(), files.list(shares));
        if let Some((node, machine)) = node.zip(machine.as_mut()) {
            machine.volumes = self.mount_volumes(node, shares);
        }
        let (Servers { limits, streams, members, .. }, design) =
            (self.servers.as_ref()?, self.declaration.server.as_ref()?);
        let host = id.node().map(|node| &self.hosts[position(node)]);
        let faults = self.scenario.host_faults.iter().filter(|_| 1 < design.revision);
        // Runs that differ only in the other faults can share a start.
        let faults = faults.filter(|fault| !design.has_checkpoints || fault.can_reach_a_running_host());
        let faults = faults.filter(|fault| !id.node().is_some_and(|node| self.is_exempt(node, fault.kind())));
        let mut start = blank_start();
        start.id = id;
        start.is_blank = listed.iter().all(|stored| stored.entries.is_empty());
        start.keeps_log = self.options.record;
        start.disk_size = design.disk_size;
        (start.max_data, start.max_log) = (limits.data.bytes, limits.log.bytes);
        start.is_full = host.is_some_and(|host| host.disk.faults.is_full);
        start.window = WINDOW;
        (start.next_file, start.files) = (next_file, listed);
        start.faults = faults.map(|fault| fault.kind().name()).collect();
        start.wall_offset = host.map_or(0, |host| host.wall_offset);
        start.lingering = streams.lingering_ports(self.now, id);
        start.nodes = self.hosts.iter().map(|host| host.id.into()).collect();
        if design.changes_members {
            start.members = members.nodes.iter().map(|node| HostId::from(*node)).collect();
        }
        start.joins = id.node().is_some_and(|node| members.joiners.contains(&node));
        start.machine = machine;
        start.absent = self.absent_nodes();
        start.is_after_fault = self.is_after_fault();
        start.settings.clone_from(&self.scenario.settings);
        Some(start)
    }

    fn machine_start(&mut self, node: NodeId, seed: u64, local: Instant) -> MachineStart {
        let mut start = self.files(position(node)).machine.start_program(seed, local.0 / 1_000);
        let interruption = self.servers().interruptions.remove(&node);
        self.hosts[position(node)].process.interruption = interruption;
        start.awaited_call = interruption
            .map(|it| if it.counts_all { AwaitedCall::Any(it.nth) } else { AwaitedCall::OnDisk(it.nth) });
        start
    }

    /// Starts a node that is down, unless it was shut down permanently. One that is still stopping starts when it has ended.
    pub(crate) fn restart(&mut self, node: NodeId) -> Result<(), Stop> {
        let host = &mut self.hosts[position(node)];
        if host.awaits_others || host.has_finished {
            return Ok(());
        }
        if !host.can_start() {
            host.process.is_awaited = host.process.is_stopping;
            return Ok(());
        }
        self.counts.fault(FaultKind::Restart);
        self.boot(position(node), false)
    }
}

fn reset_view(view: &mut View) {
    view.role = Role::Follower;
    view.leader = None;
    view.commit = Default::default();
    view.applied = Default::default();
    view.followers.clear();
}
