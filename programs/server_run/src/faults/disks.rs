//! Applies the scenario's disk faults to a server's files.

use crate::ServerRun;
use crate::data_flow::Scope;
use crate::event::ServerEvent;
use crate::machine::countdown::Countdown;
use crate::machine::files::FindValues;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::text::safe_text::printable_path;
use seaworthy_engine::checking::Observation;
use seaworthy_engine::engine::host::storage::{Disk, DiskFailure};
use seaworthy_engine::engine::host::{Standing, position};
use seaworthy_engine::engine::trace::{HostFaultEvent, Record, TraceEvent};
use seaworthy_engine::engine::world::StepResult;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::Action;
use seaworthy_wire::host::HostEvent;

impl<R: Replica> ServerRun<'_, '_, R> {
    pub(crate) fn apply_to_disk(&mut self, id: NodeId, action: &Action) -> StepResult {
        let cuts_power = matches!(action.fault_kind(), Some(FaultKind::CrashAt | FaultKind::TearWrite));
        if cuts_power && !self.world.may_lose_power(id) {
            return Ok(());
        }
        let node = position(id);
        match *action {
            Action::FileFault { fault, nth, counts_all, after_growth, .. } => {
                let countdown = Countdown::new(fault, nth, counts_all).after_growth(after_growth);
                self.set_countdown(id, Some(countdown));
                let hashed = format!("{id} {} {nth}", fault.kind().name());
                self.world.observers.trace.note_bytes(hashed.as_bytes());
            }
            Action::TearWrite { nth, counts_all, .. } => {
                self.set_countdown(id, Some(Countdown::to_tear(nth, counts_all)));
                self.world.observers.trace.note_bytes(format!("{id} tear_write {nth}").as_bytes());
            }
            Action::HangSync { duration, .. } if self.world.is_up(id) => {
                self.world.nodes.machines[node].process.next_sync_hangs = Some(duration);
                self.world.observers.trace.note_bytes(format!("{id} hang_sync {duration}").as_bytes());
            }
            Action::FillDisk(_) | Action::FreeDisk(_) => {
                let is_full = matches!(action, Action::FillDisk(_));
                if self.world.hosts[node].disk.fill(is_full) {
                    self.on_change_of_space(id, is_full);
                }
            }
            Action::SlowDisk { .. } => {
                self.world.apply_disk_action(id, action)?;
                self.shorten_syncs(node);
            }
            Action::Wipe(_)
                if self.world.declaration.changes_members()
                    && !self.world.declaration.survives_lost_disk() =>
            {
                self.replace_member(id)?;
            }
            Action::Wipe(_)
                if !self.world.hosts[node].shut_down
                    && self.world.hosts[node].standing != Standing::Outside =>
            {
                self.world.counts.fault(FaultKind::Wipe);
                self.world.lose_disk(id, Disk::wipe, Record::Wiped { node: id })?;
                self.servers().machines[node].erase_files();
                self.follow_disk(node, &Scope::All);
                self.world.boot_after_loss(id, &Observation::Wiped { node: id })?;
            }
            Action::CorruptDisk(_) => self.damage_files(id)?,
            _ => {}
        }
        Ok(())
    }

    /// Replaces the fault that waits for a file operation. A host counts its own reads, so it is told about a fault
    /// that waits for one.
    pub(crate) fn set_countdown(&mut self, id: NodeId, countdown: Option<Countdown>) {
        let machine = &mut self.world.nodes.machines[position(id)];
        let replaced = machine.failing_read();
        machine.countdown = countdown;
        let nth = machine.failing_read();
        if nth.is_some() || replaced.is_some() {
            self.tell(id.into(), HostEvent::FailRead { nth });
        }
    }

    /// Notes that a read has stopped short or failed. Each such read restarts the time within which the process may
    /// give up.
    pub(crate) fn meet_failed_read(&mut self, node: usize, file: u64, offset: u64, is_short: bool) {
        let id = self.world.hosts[node].id;
        let machine = &mut self.world.nodes.machines[node];
        machine.countdown.take_if(|countdown| countdown.failing_read().is_some());
        machine.process.disk_fault = Some(DiskFailure::Read);
        machine.process.fault_times.on_failed_read(self.world.now);
        self.world.hosts[node].has_had_disk_fault = true;
        self.world.counts.fault(FaultKind::FailRead);
        self.world.observers.touch(id);
        self.note_host(id, |server| {
            let path = printable_path(&server.files_with(node, file).path(file));
            TraceEvent::Fault(HostFaultEvent::ReadFails { path, offset, is_short })
        });
    }

    /// Tells the program at once that its disk is full, or has space again.
    pub(crate) fn on_change_of_space(&mut self, id: NodeId, is_full: bool) {
        self.world.note(Record::DiskSpaceChanged { node: id, full: is_full });
        let process = &mut self.world.nodes.machines[position(id)].process;
        process.disk_fault.get_or_insert(DiskFailure::Full);
        if !is_full {
            process.fault_times.on_freed_space(self.world.now);
        }
        if is_full && !self.world.declaration.has_machine() {
            self.meet_full_disk(position(id));
        }
        self.world.count_fault_if(FaultKind::FillDisk, is_full);
        self.tell(id.into(), HostEvent::Disk { is_full });
    }

    /// Records that a process ran out of disk space. That is no excuse if the process filled the disk itself.
    pub(crate) fn meet_full_disk(&mut self, node: usize) {
        let process = &mut self.world.nodes.machines[node].process;
        if process.disk_fault.is_some() {
            process.has_met_full_disk = true;
            self.world.hosts[node].has_had_disk_fault = true;
        }
    }

    /// After a disk's speed has changed, shortens the syncs in progress so that none takes longer than a new one could.
    pub(crate) fn shorten_syncs(&mut self, node: usize) {
        let latest = self.world.now + self.world.hosts[node].disk.sync.longest();
        let process = &mut self.world.nodes.machines[node].process;
        process.syncs_hang_until = process.syncs_hang_until.min(latest);
        for sync in process.syncs.iter_mut().filter(|sync| latest < sync.due) {
            sync.due = latest;
            self.world.queue.schedule_for_nodes(latest, ServerEvent::SyncDue(node));
        }
    }

    /// Stops a node, damages one of its files, and starts it again. The damage aims at the values of clients.
    fn damage_files(&mut self, id: NodeId) -> StepResult {
        let node = position(id);
        self.world.stop_host(node)?;
        let values = Some(&self.world.nodes.values).filter(|values| !values.is_empty());
        let find = values
            .map(|values| |data: &[u8]| values.find(data).into_iter().map(|(place, _)| place).collect());
        let find = find.as_ref().map(|find| find as FindValues<'_>);
        let draw = &mut |bound| self.world.random.below(Stream::Disk(id), bound);
        if !self.world.hosts[node].shut_down
            && let Some(damage) = self.world.nodes.machines[node].files.damage(find, draw)
        {
            self.world.hosts[node].disk.faults.is_damaged = true;
            self.world.note_damage(id, &damage.to_string());
            self.follow_disk(node, &Scope::All);
        }
        self.world.restart(id)
    }
}
