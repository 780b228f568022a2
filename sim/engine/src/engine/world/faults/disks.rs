//! Applies the actions that affect a node's disk: crash points, failed syncs, slowness, damage, backups and wipes.

use super::{Nodes, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::randomness::Stream;
use crate::checking::Observation;
use crate::engine::duration_sampler::Sampler;
use crate::engine::host::storage::{Disk, DiskFailure};
use crate::engine::host::{base_sync, position};
use crate::engine::trace::{Ending, Record, TraceEvent, logged_text};
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub fn apply_disk_action(&mut self, node: NodeId, action: &Action) -> Result<(), Stop> {
        if matches!(action, Action::CrashAt { .. }) && !self.may_lose_power(node) {
            return Ok(());
        }
        let host = &mut self.hosts[position(node)];
        let full = matches!(action, Action::FillDisk(_));
        // The guards that call the disk also arm the fault, and return whether that has changed anything.
        match *action {
            Action::CrashAt { point, .. } if host.disk.crash_at(point) => {
                self.note(Record::CrashPointSet { node, point });
            }
            Action::KillAt { point, .. } if host.disk.kill_at(point) => {
                self.note(Record::KillPointSet { node, point });
            }
            Action::FailSync(_) if host.replica.is_some() && host.disk.fail_sync() => {
                self.note(Record::Fault { node, kind: FaultKind::FailSync, text: "will fail its next sync" });
            }
            Action::FillDisk(_) | Action::FreeDisk(_) if host.disk.fill(full) => {
                self.note(Record::DiskSpaceChanged { node, full });
            }
            Action::SlowDisk { ref sync, .. } => {
                let sync = Sampler::from(sync);
                let is_slower = host.disk.sync != sync && sync != base_sync(&self.scenario, node);
                self.change_disk_latency(position(node), sync);
                self.note(Record::Fault { node, kind: FaultKind::SlowDisk, text: "disk latency changed" });
                self.count_fault_if(FaultKind::SlowDisk, is_slower);
            }
            Action::BackUp(_) => {
                host.disk.back_up();
                self.note(Record::BackedUp { node });
            }
            Action::Wipe(_) if !host.shut_down => {
                self.counts.fault(FaultKind::Wipe);
                self.lose_disk(node, Disk::wipe, Record::Wiped { node })?;
                self.boot_after_loss(node, &Observation::Wiped { node })?;
            }
            Action::RestoreBackup(_) if !host.shut_down && host.disk.has_backup() => {
                self.counts.fault(FaultKind::RestoreBackup);
                self.lose_disk(node, Disk::restore_backup, Record::BackupRestored { node })?;
                self.boot_after_loss(node, &Observation::BackupRestored { node })?;
            }
            Action::CorruptDisk(_) => self.damage_disk(node)?,
            _ => {}
        }
        Ok(())
    }

    /// Stops a node whose disk operation was interrupted, before it can send anything. Only a crash stops its host, too.
    pub fn on_disk_failure(&mut self, node: usize, failure: DiskFailure) -> Result<(), Stop> {
        self.note(Record::DiskFailed { node: self.hosts[node].id, failure });
        self.counts.fault_at(&[self.hosts[node].id], FaultKind::from(failure));
        if let DiskFailure::Crash(_) = failure {
            self.crash(node)
        } else {
            N::stop(self, node, Ending::Killed)
        }
    }

    /// Stops a node, and changes its disk with `lose`.
    pub fn lose_disk(&mut self, node: NodeId, lose: fn(&mut Disk<R>), record: Record) -> Result<(), Stop> {
        self.stop_host(position(node))?;
        let host = &mut self.hosts[position(node)];
        host.wiped = true;
        host.has_had_disk_fault = false;
        lose(&mut host.disk);
        self.drop_from_goals(node);
        self.note(record);
        Ok(())
    }

    /// Restarts a node that lost its disk, under its old id. It has forgotten its votes and acknowledgements.
    pub fn boot_after_loss(&mut self, node: NodeId, loss: &Observation<'_>) -> Result<(), Stop> {
        self.observers.observe(loss)?;
        let begins_run = false;
        N::boot(self, position(node), begins_run)
    }

    /// Stops a node, damages its disk, and starts it again.
    fn damage_disk(&mut self, node: NodeId) -> Result<(), Stop> {
        self.stop_host(position(node))?;
        let host = &mut self.hosts[position(node)];
        if !host.shut_down
            && let Some(damage) = host.disk.corrupt(self.random, Stream::Disk(node))
        {
            self.note_damage(node, &damage);
        }
        self.restart(node)
    }

    /// Tells the trace and the judge what was damaged on a node's disk.
    pub fn note_damage(&mut self, node: NodeId, damage: &str) {
        self.hosts[position(node)].has_had_disk_fault = true;
        self.note(Record::Rotted { node });
        self.observers.trace.add_event(logged_text(damage), TraceEvent::Damage);
        self.counts.fault(FaultKind::CorruptDisk);
        let (judge, run) = self.judge();
        judge.on_damage(&run);
    }

    /// Handles a node that refuses its damaged disk. The disk counts as lost. The node stays down.
    pub fn give_up_disk(&mut self, node: usize) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.counts.fault(FaultKind::RefusedDisk);
        self.hosts[node].wiped = true;
        self.mark_shut_down(id);
        self.observers.observe(&Observation::Wiped { node: id })
    }
}
