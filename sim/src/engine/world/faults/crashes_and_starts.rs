//! Crashes a node, and starts it from its disk.

use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::observation::{Fact, View};
use crate::base::randomness::Stream;
use crate::engine::breakpoint;
use crate::engine::host::storage::StartFailure;
use crate::engine::judging::Judge;
use crate::engine::trace::Record;
use crate::engine::world::setup::config;
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::{Boot, Replica};
use seaworthy_core::journal::RecoveryError;
use seaworthy_core::role::Role;

impl<R: Replica> World<'_, R> {
    /// Crashes the host of a node that runs or is starting. Which unsynced writes survive is random.
    pub(crate) fn crash(&mut self, node: usize) -> Result<(), Stop> {
        self.observers.steps += 1;
        if self.servers.is_some() {
            return self.lose_power(node);
        }
        let id = self.hosts[node].id;
        let pending = self.hosts[node].disk.pending_len();
        for _ in 0..self.hosts[node].disk.draw_surviving_writes(self.random, Stream::Disk(id)) {
            self.persist_next(node)?;
        }
        let losses = self.hosts[node].disk.crash(self.random, Stream::Disk(id));
        self.count_fault_if(FaultKind::LostWrites, losses.writes);
        self.count_fault_if(FaultKind::TornWrite, losses.torn);
        self.count_fault_if(FaultKind::LostName, losses.names);
        self.go_down(node, pending)
    }

    /// Marks a node as down. `pending` writes were not yet reported durable.
    pub(crate) fn go_down(&mut self, node: usize, pending: usize) -> Result<(), Stop> {
        self.observers.touch(self.hosts[node].id);
        let host = &mut self.hosts[node];
        let id = host.id;
        self.observers.judge.keep_crashed_replica(id, self.observers.now, host.replica.take());
        self.observers.note_fault(ActiveFault::Down(id));
        host.go_down();
        for event in std::mem::take(&mut host.backlog) {
            self.drop_event(event);
        }
        self.observers.note(Record::Crashed { node: id, pending: pending as u64 });
        self.observers.observe(&Fact::Crashed { node: id })
    }

    /// Starts a node from its disk. If recovery refuses the disk, the node stays down.
    pub(crate) fn boot(&mut self, node: usize, begins_run: bool) -> Result<(), Stop> {
        self.observers.steps += 1;
        self.observers.touch(self.hosts[node].id);
        if !begins_run {
            match self.hosts[node].disk.recover() {
                Ok(()) => {
                    let unneeded_files = &self.hosts[node].disk.unneeded_files();
                    self.observers.observe(&Fact::Recovered { node: self.hosts[node].id, unneeded_files })?;
                }
                Err(StartFailure::Failed(failure)) => return self.on_disk_failure(node, failure),
                Err(StartFailure::Refused { why, corrupted }) => {
                    return self.refuse_disk(node, why, corrupted);
                }
            }
        }
        self.begin_effects(node);
        let drawn = self.random.word(Stream::Timers(self.hosts[node].id));
        let start = self.start_process(node);
        let host = &mut self.hosts[node];
        if !self.declaration.roles.of(host.id).has_disk {
            host.disk.wipe();
        }
        // Every start gets another seed, also when the recorded draws have run out and all are 0.
        let seed = drawn ^ (host.id.get() << 32 | u64::from(host.incarnation));
        let config = config(&self.scenario, &self.declaration.capabilities, host.id, seed);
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
            version: host.next_version,
        };
        self.log.clear();
        let (hard_state, snapshot) = R::describe_durable(host.disk.durable(), &mut self.log);
        let log = &self.log;
        let last = log.entries.last().map_or(log.base, |entry| entry.id);
        self.observers.note(Record::Booted { node: host.id, hard_state, last });
        if self.has_old_version {
            self.observers.note_version(host.id, host.next_version);
        }
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.on_boot(host, &mut self.observers);
        }
        let initial = host.incarnation == 0;
        self.observers.observe(&Fact::Booted { node: host.id, hard_state, snapshot, log, initial })?;
        let local = host.clock.read(self.observers.now);
        if self.break_at <= self.observers.steps {
            breakpoint::before_step(self.observers.steps, host.id, host.disk.durable(), &boot);
        }
        self.watcher.inspect(|watcher| watcher.before_call());
        host.replica = Some(R::boot(&boot, local, host.disk.durable(), &mut self.effects));
        self.watcher.inspect(|watcher| watcher.after_call(self.observers.now, host.id));
        if host.cpu.takes_time() {
            let takes = host.cpu.state_duration(R::state_size(host.disk.durable()));
            host.busy_until = self.observers.now + takes;
            self.observers.judge.on_work(host.id, self.observers.now, takes)?;
        }
        host.incarnation += 1;
        // The state of the last incarnation must not count as the state before this step.
        reset_view(&mut host.view);
        self.note_busy_host(node);
        self.observe_marks_and_firings();
        self.observe_step(node)?;
        self.apply_effects(node)
    }

    /// Handles a disk that recovery refused: it counts as lost if it was corrupted, and is a violation otherwise.
    fn refuse_disk(&mut self, node: usize, why: RecoveryError, corrupted: bool) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.observers.note(Record::Refused { node: id, why });
        Judge::<R>::on_refused_disk(id, why, corrupted)?;
        self.counts.fault(FaultKind::RefusedDisk);
        self.hosts[node].wiped = true;
        self.mark_shut_down(id);
        self.observers.observe(&Fact::Wiped { node: id })
    }
}

fn reset_view(view: &mut View) {
    view.role = Role::Follower;
    view.leader = None;
    view.commit = Default::default();
    view.applied = Default::default();
    view.followers.clear();
}
