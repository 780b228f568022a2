//! Applies the faults of a disk.

use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::randomness::Stream;
use crate::checking::Observation;
use crate::engine::duration_sampler::Sampler;
use seaworthy_servers::machine::countdown::Countdown;
use seaworthy_servers::machine::files::FindValues;
use crate::engine::host::storage::{Disk, DiskFailure};
use crate::engine::host::{Standing, base_sync, position};
use crate::engine::trace::{Ending, Record, TraceEvent, logged_text};
use seaworthy_servers::data_flow::Scope;
use seaworthy_wire::host::HostEvent;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use seaworthy_core::types::NodeId;

impl<R: Replica> World<'_, R> {
    pub(super) fn apply_disk_action(&mut self, node: NodeId, action: &Action) -> Result<(), Stop> {
        if matches!(action.fault_kind(), Some(FaultKind::CrashAt | FaultKind::TearWrite))
            && !self.may_lose_power(node)
        {
            return Ok(());
        }
        let (host, full) = (&mut self.hosts[position(node)], matches!(action, Action::FillDisk(_)));
        match *action {
            Action::CrashAt { point, .. } if host.disk.crash_at(point) => {
                self.note(Record::CrashPointSet { node, point });
            }
            Action::KillAt { point, .. } if host.disk.kill_at(point) => {
                self.note(Record::KillPointSet { node, point });
            }
            Action::FileFault { fault, nth, counts_all, after_growth, .. } => {
                host.disk.countdown = Some(Countdown::new(fault, nth, counts_all).after_growth(after_growth));
                self.observers.trace.note_bytes(format!("{node} {} {nth}", fault.kind().name()).as_bytes());
            }
            Action::TearWrite { nth, counts_all, .. } => {
                host.disk.countdown = Some(Countdown::to_tear(nth, counts_all));
                self.observers.trace.note_bytes(format!("{node} tear_write {nth}").as_bytes());
            }
            Action::HangSync { duration, .. } if host.replica.is_some() => {
                host.process.next_sync_hangs = Some(duration);
                self.observers.trace.note_bytes(format!("{node} hang_sync {duration}").as_bytes());
            }
            Action::FailSync(_) if host.replica.is_some() && host.disk.fail_sync() => {
                self.note(Record::SyncWillFail { node });
            }
            Action::FillDisk(_) | Action::FreeDisk(_) if host.disk.fill(full) => {
                self.on_change_of_space(node, full)
            }
            Action::SlowDisk { ref sync, .. } => {
                let sync = Sampler::from(sync);
                let is_slower = host.disk.sync != sync && sync != base_sync(&self.scenario, node);
                self.change_disk_latency(position(node), sync);
                self.note(Record::DiskLatencyChanged { node });
                self.count_fault_if(FaultKind::SlowDisk, is_slower);
            }
            Action::BackUp(_) => {
                host.disk.back_up();
                self.note(Record::BackedUp { node });
            }
            Action::Wipe(_)
                if Self::MAY_BE_SERVER
                    && self.declaration.changes_members()
                    && !self.declaration.survives_lost_disk() =>
            {
                self.replace_member(node)?;
            }
            Action::Wipe(_) if !host.shut_down && host.standing != Standing::Outside => {
                self.counts.fault(FaultKind::Wipe);
                self.lose_disk(node, Disk::wipe, Record::Wiped { node }, &Observation::Wiped { node })?;
            }
            Action::RestoreBackup(_) if !host.shut_down && host.disk.has_backup() => {
                self.counts.fault(FaultKind::RestoreBackup);
                let record = Record::BackupRestored { node };
                let fact = Observation::BackupRestored { node };
                self.lose_disk(node, Disk::restore_backup, record, &fact)?;
            }
            Action::CorruptDisk(_) => self.damage_disk(node)?,
            _ => {}
        }
        Ok(())
    }

    /// A server hears of it at once, and any other node when a write fails.
    pub(crate) fn on_change_of_space(&mut self, node: NodeId, is_full: bool) {
        self.note(Record::DiskSpaceChanged { node, full: is_full });
        if Self::MAY_BE_SERVER && self.servers.is_some() {
            let process = &mut self.hosts[position(node)].process;
            process.disk_fault.get_or_insert(DiskFailure::Full);
            if !is_full {
                process.fault_times.on_freed_space(self.now);
            }
            if is_full && !self.declaration.has_machine() {
                self.hosts[position(node)].meet_full_disk();
            }
            self.count_fault_if(FaultKind::FillDisk, is_full);
            self.tell(node.into(), HostEvent::Disk { is_full });
        }
    }

    /// Stops a node whose disk operation was interrupted, before it can send anything. Only a crash stops its host, too.
    pub(crate) fn on_disk_failure(&mut self, node: usize, failure: DiskFailure) -> Result<(), Stop> {
        self.note(Record::DiskFailed { node: self.hosts[node].id, failure });
        self.counts.fault_at(&[self.hosts[node].id], FaultKind::from(failure));
        if let DiskFailure::Crash(_) = failure {
            self.crash(node)
        } else {
            self.end_process(node, Ending::Killed)
        }
    }

    /// Stops a node, changes its disk with `lose`, and starts it again under its old id. It has forgotten its votes and
    /// acknowledgements.
    fn lose_disk(
        &mut self,
        node: NodeId,
        lose: fn(&mut Disk<R>),
        record: Record,
        fact: &Observation<'_>,
    ) -> Result<(), Stop> {
        let place = position(node);
        self.stop_host(place)?;
        (self.hosts[place].wiped, self.hosts[place].has_had_disk_fault) = (true, false);
        lose(&mut self.hosts[place].disk);
        self.drop_from_goals(node);
        self.note(record);
        self.follow_disk(place, &Scope::All);
        self.observers.observe(fact)?;
        self.boot(place, false)
    }

    /// Stops a node, damages its disk, and starts it again.
    fn damage_disk(&mut self, node: NodeId) -> Result<(), Stop> {
        self.stop_host(position(node))?;
        let host = &mut self.hosts[position(node)];
        let values = self.servers.as_mut().map(|servers| &servers.values).filter(|values| !values.is_empty());
        let find = values
            .map(|values| |data: &[u8]| values.find(data).into_iter().map(|(place, _)| place).collect());
        if !host.shut_down
            && let Some(damage) = host.disk.damage(
                find.as_ref().map(|find| find as FindValues<'_>),
                self.random,
                Stream::Disk(node),
            )
        {
            host.has_had_disk_fault = true;
            self.note(Record::Rotted { node });
            self.observers.trace.add_event(logged_text(&damage), TraceEvent::Damage);
            self.follow_disk(position(node), &Scope::All);
            self.counts.fault(FaultKind::CorruptDisk);
            let (judge, run) = self.judge();
            judge.on_damage(&run);
        }
        self.restart(node)
    }

    /// A node has refused its damaged disk, which counts as lost. The node stays down.
    pub(crate) fn give_up_disk(&mut self, node: usize) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.counts.fault(FaultKind::RefusedDisk);
        self.hosts[node].wiped = true;
        self.mark_shut_down(id);
        self.observers.observe(&Observation::Wiped { node: id })
    }

    /// Ends the faults of a disk. As an operator would, it ends the process of a server that has met one.
    pub(super) fn heal_disk(&mut self, node: usize) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.hosts[node].disk.disarm();
        self.hosts[node].disk.countdown = None;
        self.hosts[node].process.next_sync_hangs = None;
        self.change_disk_latency(node, base_sync(&self.scenario, id));
        if self.hosts[node].disk.fill(false) && self.servers.is_some() {
            self.on_change_of_space(id, false);
        }
        let process = &self.hosts[node].process;
        if Self::MAY_BE_SERVER
            && self.servers.is_some()
            && self.is_up(id)
            && (process.has_met_full_disk || process.disk_fault == Some(DiskFailure::Sync))
        {
            self.end_process(node, Ending::KilledAfterDiskFault)?;
        }
        Ok(())
    }
}
