//! Starts nodes: at the beginning of a run, and after they have stopped.

use super::{Nodes, Stop, World};
use crate::base::cluster::version::Version;
use crate::base::fault::FaultKind;
use crate::base::observation::{SnapshotFact, View};
use crate::base::randomness::Stream;
use crate::checking::Observation;
use crate::engine::event::Event;
use crate::engine::host::storage::StartFailure;
use crate::engine::host::{Standing, position};
use crate::engine::judging::Judge;
use crate::engine::trace::Record;
use crate::engine::world::setup::config;
use crate::interface::replica::{Boot, Replica};
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, Instant, NodeId};
use std::any::Any;

/// What a replica is started with, besides its disk.
pub struct Start<'a> {
    pub id: NodeId,
    pub seed: u64,
    pub version: Version,
    /// What the node's own clock reads.
    pub local: Instant,
    /// Anything that its kind of nodes wants to pass on, in [`Boot`].
    pub attachment: Option<&'a dyn Any>,
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Boots the nodes that neither join later nor wait for others.
    pub fn boot_first_nodes(&mut self) -> Result<(), Stop> {
        for node in 0..self.hosts.len() {
            let id = self.hosts[node].id;
            let joins_later = self.scenario.late_nodes.contains(&id.get())
                || self.hosts[node].standing == Standing::Outside;
            if joins_later {
                self.observers.touch(id);
            } else if !self.hosts[node].awaits_others {
                let begins_run = true;
                N::boot(self, node, begins_run)?;
            }
        }
        Ok(())
    }

    pub fn start_clients_and_faults(&mut self) -> Result<(), Stop> {
        self.clients.start(self.random, &mut self.buffers.client_effects);
        for (position, at) in self.faults.start_nemeses(self.random) {
            self.queue.schedule(at, Event::NemesisWake { position });
        }
        self.apply_client_effects()
    }

    /// The first half of a start: recovers a node's disk, and shows it to the checkers. Returns `None` if recovery fails, and
    /// the node stays down.
    pub fn load_disk(&mut self, node: usize, begins_run: bool) -> Result<Option<Start<'static>>, Stop> {
        self.observers.steps += 1;
        self.observers.touch(self.hosts[node].id);
        if !begins_run {
            if let Err(failure) = self.hosts[node].disk.recover() {
                self.on_failed_start(node, failure)?;
                return Ok(None);
            }
            let unneeded_files = &self.hosts[node].disk.unneeded_files();
            self.observers.observe(&Observation::Recovered { node: self.hosts[node].id, unneeded_files })?;
        }
        self.begin_effects(node);
        let drawn = self.random.word(Stream::Timers(self.hosts[node].id));
        let host = &mut self.hosts[node];
        if !self.declaration.roles.of(host.id).has_disk {
            host.disk.wipe();
        }
        // Every start gets a different seed, even when a fuzzer's input has run out and every draw is 0.
        let seed = drawn ^ (host.id.get() << 32 | u64::from(host.incarnation));
        host.has_power = true;
        self.buffers.log.clear();
        let (hard_state, mut snapshot) = R::describe_durable(host.disk.durable(), &mut self.buffers.log);
        let initial = host.incarnation == 0;
        // A Raft founder without a snapshot counts as having one of the empty log, until it loses its disk.
        host.implies_snapshot |= initial
            && snapshot.is_none()
            && self.replica_type.shows_raft_state()
            && self.founders.contains(host.id);
        if host.implies_snapshot && snapshot.is_none() {
            let of_empty_log = SnapshotFact { last: EntryId::ZERO, membership: &self.founders, data: 0 };
            snapshot = (!host.wiped).then_some(of_empty_log);
            host.view.snapshot = snapshot.map(|snapshot| snapshot.last);
        }
        let log = &self.buffers.log;
        let last = log.entries.last().map_or(log.base, |entry| entry.id);
        self.observers.note(Record::Booted { node: host.id, hard_state, last });
        if self.has_old_version {
            self.observers.note_version(host.id, host.next_version);
        }
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.on_boot(host, &mut self.observers);
        }
        self.observers.observe(&Observation::Booted { node: host.id, hard_state, snapshot, log, initial })?;
        let local = host.clock.read(self.now);
        Ok(Some(Start { id: host.id, seed, version: host.next_version, local, attachment: None }))
    }

    fn on_failed_start(&mut self, node: usize, failure: StartFailure) -> Result<(), Stop> {
        match failure {
            StartFailure::Failed(failure) => self.on_disk_failure(node, failure),
            StartFailure::Refused { why, corrupted } => {
                let id = self.hosts[node].id;
                self.note(Record::Refused { node: id, why });
                Judge::<R>::on_refused_disk(id, why, corrupted)?;
                self.give_up_disk(node)
            }
        }
    }

    /// The second half of a start: boots the node's replica, and leaves its effects to the caller.
    pub fn bring_up(&mut self, node: usize, start: Start<'_>) -> Result<(), Stop> {
        self.hosts[node].replica = Some(self.start_replica(start));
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
        Ok(())
    }

    /// Boots a replica, and leaves its effects to the caller. One that isn't a node of the cluster gets a blank disk.
    pub fn start_replica(&mut self, Start { id, seed, version, local, attachment }: Start<'_>) -> R {
        let config = config(&self.scenario, &self.declaration.capabilities, id, seed);
        let boot = Boot {
            config: &config,
            founders: &self.founders,
            limits: self.scenario.cluster.session_limits(),
            injected: &self.scenario.injected,
            bugs: self.bugs,
            context: self.context,
            roles: self.declaration.roles,
            design: &self.declaration.design,
            attachment,
            version,
        };
        let Some(host) = self.hosts.get(position(id)) else {
            return R::boot(&boot, local, &(self.replica_type.blank_disk)(), &mut self.effects);
        };
        let durable = host.disk.durable();
        if self.break_at <= self.observers.steps {
            self.replica_type.before_step(self.observers.steps, id, durable, &boot);
        }
        if let Some(watcher) = self.watcher {
            watcher.before_call();
        }
        self.effects.begin_library_lines();
        let replica = R::boot(&boot, local, durable, &mut self.effects);
        self.effects.end_library_lines();
        if let Some(watcher) = self.watcher {
            watcher.after_call(self.now, id);
        }
        replica
    }

    /// Starts a node that is down, unless it was shut down permanently. One that is still stopping starts when it has ended.
    pub fn restart(&mut self, node: NodeId) -> Result<(), Stop> {
        let host = &mut self.hosts[position(node)];
        if host.awaits_others || host.has_finished {
            return Ok(());
        }
        if !host.can_start() {
            host.is_awaited = host.is_stopping;
            return Ok(());
        }
        self.counts.fault(FaultKind::Restart);
        let begins_run = false;
        N::boot(self, position(node), begins_run)
    }
}

fn reset_view(view: &mut View) {
    view.role = Role::Follower;
    view.leader = None;
    view.commit = Default::default();
    view.applied = Default::default();
    view.followers.clear();
}
