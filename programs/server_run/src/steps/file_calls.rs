//! Carries out the calls on files, and interrupts them with the faults of a disk.

use super::calls::{Flow, mistake};
use super::mapped_stores::Stores;
use crate::ServerRun;
use crate::data_flow::Scope;
use crate::event::ServerEvent;
use crate::machine::files::{ALL_FILES, PAGE, ServerFiles, Tear};
use crate::machine::process::PendingSync;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::randomness::Stream;
use seaworthy_engine::base::text::safe_text::printable_path;
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::host::position;
use seaworthy_engine::engine::host::storage::DiskFailure;
use seaworthy_engine::engine::trace::{FileCall, HostFaultEvent, SyncTarget, TraceEvent};
use seaworthy_engine::engine::world::Stop;
use seaworthy_engine::interface::custom_property::ActiveFault;
use seaworthy_engine::interface::replica::Replica;
use seaworthy_engine::scenarios::model::{CrashPoint, FileFault};
use seaworthy_engine::scenarios::survey_event::SurveyEventKind;
use seaworthy_shared_types::HostId;
use seaworthy_wire::host::machine::file_of;
use seaworthy_wire::host::{Call, HostEvent};

/// The due time of a sync that hangs forever.
const HUNG: Time = Time(u64::MAX);

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Carries out a call on a file. The files of a client's host live only in its program, which is never stopped.
    ///
    /// `whole_length` comes from a preceding [`Call::PartOfWrite`], if there was one. A [`Call::SyncData`] is treated as an ordinary
    /// sync with a range of bytes, and its length 0 means all bytes from its offset on.
    pub(crate) fn file_call(
        &mut self,
        host: HostId,
        call: Call,
        mut whole_length: Option<u64>,
        next: Option<&Call>,
        stores: Stores,
    ) -> Result<Flow, Stop> {
        let (mut call, bytes) = match call {
            Call::SyncData { file, id, offset, length } => {
                let end = if length == 0 { u64::MAX } else { offset.saturating_add(length) };
                (Call::Sync { file, id }, Some(offset..end))
            }
            call => (call, None),
        };
        let Some(id) = host.node() else {
            if let Call::Sync { id, .. } = call {
                self.tell(host, HostEvent::Synced { id, failed: false });
            }
            return Ok(Flow::GoesOn);
        };
        let node = position(id);
        let now = self.world.now;
        let file = file_of(&call).unwrap_or_default();
        let (points_before, points_after_start) = crash_points(&call, self.files_with(node, file));
        let tear = self.due_tear(node, &call);
        let follows_growth =
            |files: &ServerFiles| matches!(call, Call::Sync { file, .. } if files.has_grown(file));
        let fault = self.count_down(
            node,
            file,
            points_before.iter().chain(points_after_start),
            follows_growth,
            |files| path_of_call(&call, files),
        );
        if !stores.is_partial() && self.stop_at(node, points_before)? == Flow::ProcessEnded {
            return Ok(Flow::ProcessEnded);
        }
        if let Call::Write { data, offset, .. } = &mut call {
            self.world.observers.trace.note_bytes(data);
            let faults = self.world.hosts[node].disk.faults;
            let is_interrupted =
                faults.waits_for(CrashPoint::MidAppend) || faults.waits_for(CrashPoint::MidSegment);
            if is_interrupted && stores == Stores::Outside {
                whole_length.get_or_insert(data.len() as u64);
                data.truncate(interrupted_length(*offset, data.len()));
            }
        }
        if !grows_further(&call, next, self.files_with(node, file)) {
            self.note_host(id, |server| {
                TraceEvent::File(with_paths(&call, whole_length, server.files_with(node, file)))
            });
        }
        self.show_file_call_to_requests(id, file, &call);
        if let Call::Sync { file, id: number } = call {
            let last_change =
                self.files_with(node, file).begin_sync(file).map_err(|text| mistake(host, text))?;
            let due = self.schedule_sync(id, file, fault == Some(FileFault::HangSync));
            self.world.nodes.machines[node].process.syncs.push(PendingSync {
                due,
                id: number,
                file,
                last_change,
                bytes,
            });
            return Ok(Flow::GoesOn);
        }
        self.files_with(node, file).change(now, &call).map_err(|text| mistake(host, text))?;
        self.share_call(node, file, || call.clone());
        if matches!(call, Call::Install) {
            self.sync_volumes_of(node);
        }
        if self.volume_with(node, file).is_none() {
            self.follow_file_call(node, &call);
        }
        if let Some(tear) = tear {
            return self.tear_write(node, tear).map(|()| Flow::ProcessEnded);
        }
        if stores == Stores::Outside { self.stop_at(node, points_after_start) } else { Ok(Flow::GoesOn) }
    }

    /// Returns when a new sync of `file` ends. It hangs if a fault says so, or if it has to wait for a sync that hangs.
    fn schedule_sync(&mut self, id: NodeId, file: u64, hangs: bool) -> Time {
        let node = position(id);
        let awaits_hung = |sync: &PendingSync| sync.due == HUNG && (sync.file == file || file == ALL_FILES);
        if hangs || self.world.nodes.machines[node].process.syncs.iter().any(awaits_hung) {
            self.world.counts.fault(FaultKind::SlowDisk);
            self.world.observers.touch(id);
            self.note_host(id, |server| {
                TraceEvent::Fault(HostFaultEvent::SyncHangs(sync_target(file, server.files_with(node, file))))
            });
            return HUNG;
        }
        let due = self.end_of_sync(node, file);
        self.world.queue.schedule_for_nodes(due, ServerEvent::SyncDue(node));
        due
    }

    /// Carries out a fault that has waited for the end of these stores.
    pub(crate) fn end_stores(&mut self, host: HostId, stores: Stores) -> Result<Flow, Stop> {
        use CrashPoint::{AfterAppend, BeforeAppend, MidAppend, MidSegment};
        match (host.node(), stores) {
            (Some(id), Stores::Within { is_on_disk: true }) => {
                self.stop_at(position(id), &[BeforeAppend, MidAppend, MidSegment, AfterAppend])
            }
            _ => Ok(Flow::GoesOn),
        }
    }

    /// Returns when a sync of this file ends if it begins now.
    fn end_of_sync(&mut self, node: usize, file: u64) -> Time {
        let id = self.world.hosts[node].id;
        if let Some(length) = self.world.nodes.machines[node].process.next_sync_hangs.take() {
            self.world.nodes.machines[node].process.syncs_hang_until = self.world.now + length;
            self.world.counts.fault(FaultKind::HangSync);
            self.note_fault_for(id, ActiveFault::SlowDisk(id), length);
            self.note_host(id, |server| {
                TraceEvent::Fault(HostFaultEvent::SyncHangs(sync_target(file, server.files_with(node, file))))
            });
        }
        let duration = self.world.hosts[node].disk.sync.draw(self.world.random, Stream::Disk(id));
        self.world.nodes.machines[node].process.syncs_hang_until.max(self.world.now + duration)
    }

    /// Counts a call for the fault `tear_write`. If that is due, returns where the write tears.
    fn due_tear(&mut self, node: usize, call: &Call) -> Option<Tear> {
        let id = self.world.hosts[node].id;
        let machine = &mut self.world.nodes.machines[node];
        let countdown = machine.countdown.as_mut().filter(|it| it.tears)?;
        let Call::Write { file, offset, data } = call else { return None };
        let sectors = machine.files.sectors_after_tears(*file, *offset, data)?;
        if !countdown.count(CrashPoint::MidAppend, &machine.files.path(*file)) {
            return None;
        }
        machine.countdown = None;
        let first_lost = self.world.random.between(Stream::Disk(id), *sectors.start(), *sectors.end());
        Some(Tear { file: *file, first_lost })
    }

    fn tear_write(&mut self, node: usize, tear: Tear) -> Result<(), Stop> {
        self.world.counts.fault(FaultKind::TearWrite);
        self.files(node).tear = Some(tear);
        self.crash(node)
    }

    /// Ends the first sync of a node whose time has come.
    pub(crate) fn end_due_sync(&mut self, node: usize) -> Result<(), Stop> {
        let now = self.world.now;
        let id = self.world.hosts[node].id;
        let syncs = &mut self.world.nodes.machines[node].process.syncs;
        let Some(place) = syncs.iter().position(|sync| sync.due <= now) else {
            return Ok(());
        };
        let PendingSync { id: number, file, last_change, bytes, .. } = syncs.remove(place);
        let is_directory = self.files_with(node, file).is_directory(file);
        let point = if is_directory { CrashPoint::AfterDirectorySync } else { CrashPoint::AfterSync };
        let follows_growth = |_: &ServerFiles| false;
        self.count_down(node, file, [point].iter(), follows_growth, |files| path_for_file_fault(file, files));
        // Linux reports no error for a sync of everything.
        let failed =
            file != ALL_FILES && std::mem::take(&mut self.world.hosts[node].disk.faults.fails_next_sync);
        if failed {
            let files = match self.volume_with(node, file) {
                Some(volume) => &mut self.world.nodes.volumes[volume].files,
                None => &mut self.world.nodes.machines[node].files,
            };
            files.fail_sync(now, file, last_change, bytes, &mut |bound| {
                self.world.random.below(Stream::Disk(id), bound)
            });
            self.world.nodes.machines[node].process.disk_fault = Some(DiskFailure::Sync);
            self.world.nodes.machines[node].process.fault_times.on_failed_sync(now);
            self.world.hosts[node].has_had_disk_fault = true;
            self.world.counts.fault(FaultKind::FailSync);
            self.world.observers.touch(id);
        } else {
            self.files_with(node, file).sync(file, last_change, bytes);
            if file == ALL_FILES {
                self.sync_volumes_of(node);
            }
        }
        self.count_effects_on_files(node);
        self.note_host(id, |server| match sync_target(file, server.files_with(node, file)) {
            target if failed => TraceEvent::Fault(HostFaultEvent::SyncFails(target)),
            target => TraceEvent::Synced(target),
        });
        self.follow_disk(node, &Scope::Sync(file));
        self.tell(id.into(), HostEvent::Synced { id: number, failed });
        self.stop_at(node, &[point]).map(drop)
    }

    /// Counts the host faults that have changed what the files of a node keep.
    pub(crate) fn count_effects_on_files(&mut self, node: usize) {
        let volumes = self.world.nodes.volumes.iter_mut().map(|volume| &mut volume.files);
        let all = [&mut self.world.nodes.machines[node].files].into_iter().chain(volumes);
        for fault in all.flat_map(|files| files.effects.drain(..)) {
            self.world.counts.fault(fault.kind());
        }
    }

    pub(crate) fn files(&mut self, node: usize) -> &mut ServerFiles {
        &mut self.world.nodes.machines[node].files
    }

    /// Counts the crash points of one operation towards a pending `file_fault`. If the fault is now due, arms it for
    /// this operation and returns it.
    fn count_down<'a>(
        &mut self,
        node: usize,
        file: u64,
        mut points: impl Iterator<Item = &'a CrashPoint> + Clone,
        follows_growth: impl Fn(&ServerFiles) -> bool,
        path: impl Fn(&ServerFiles) -> String,
    ) -> Option<FileFault> {
        for point in points.clone() {
            self.note_for_survey(self.world.hosts[node].id, |server| {
                SurveyEventKind::FilePoint(*point, path(server.files_with(node, file)))
            });
        }
        let awaits_growth = self.world.nodes.machines[node].countdown.as_ref()?.awaits_growth;
        let files = self.files_with(node, file);
        let path = path(files);
        let follows_growth = awaits_growth && follows_growth(files);
        let countdown = self.world.nodes.machines[node].countdown.as_mut()?;
        let due = points.find(|point| {
            if countdown.awaits_growth {
                follows_growth && countdown.count(**point, &path)
            } else {
                countdown.reach(**point, &path)
            }
        });
        self.world.nodes.counts.file_operations =
            self.world.nodes.counts.file_operations.max(countdown.count);
        let point = *due?;
        let fault = countdown.fault;
        self.world.nodes.machines[node].countdown = None;
        let disk = &mut self.world.hosts[node].disk;
        match fault {
            FileFault::Crash => _ = disk.crash_at(point),
            FileFault::Kill => _ = disk.kill_at(point),
            FileFault::FailSync => _ = disk.fail_sync(),
            FileFault::FillDisk => {
                let is_full = true;
                let has_changed = disk.fill(is_full);
                if has_changed {
                    self.on_change_of_space(self.world.hosts[node].id, is_full);
                }
            }
            FileFault::HangSync | FileFault::FailRead => {}
        }
        Some(fault)
    }

    /// Crashes or kills a node that waits for one of these points.
    fn stop_at(&mut self, node: usize, points: &[CrashPoint]) -> Result<Flow, Stop> {
        match points.iter().try_for_each(|point| self.world.hosts[node].disk.faults.reach(Some(*point))) {
            Ok(()) => Ok(Flow::GoesOn),
            Err(failure) => self.world.on_disk_failure(node, failure).map(|()| Flow::ProcessEnded),
        }
    }
}

/// How much of a write is done if it stops in the middle. Linux copies page by page, and looks for a fatal signal only in between.
fn interrupted_length(offset: u64, length: usize) -> usize {
    let first_boundary = (offset + 1).next_multiple_of(PAGE);
    let boundary_before_middle = (offset + length as u64 / 2) / PAGE * PAGE;
    let stops_at = first_boundary.max(boundary_before_middle);
    length.min((stops_at - offset) as usize)
}

/// The crash points before a call, and those within or after it.
fn crash_points(call: &Call, files: &ServerFiles) -> (&'static [CrashPoint], &'static [CrashPoint]) {
    use CrashPoint::*;
    match call {
        Call::Create { .. } => (&[BeforeCreate], &[AfterCreate]),
        Call::Write { .. } => (&[BeforeAppend], &[MidAppend, MidSegment, AfterAppend]),
        Call::Rename { .. } => (&[BeforeRename], &[AfterRename]),
        Call::Remove { .. } => (&[BeforeDelete], &[AfterDelete]),
        Call::Sync { file, .. } if files.is_directory(*file) => (&[BeforeDirectorySync], &[]),
        Call::Sync { .. } => (&[BeforeSync], &[]),
        _ => (&[], &[]),
    }
}

/// The path of the file that a call with crash points works on.
fn path_of_call(call: &Call, files: &ServerFiles) -> String {
    match call {
        Call::Create { directory, name, .. }
        | Call::Rename { directory, name, .. }
        | Call::Remove { directory, name } => files.path_in(*directory, name),
        Call::Write { file, .. } | Call::Sync { file, .. } => path_for_file_fault(*file, files),
        _ => String::new(),
    }
}

/// Whether both calls make the same file larger. A server may preallocate a file in thousands of steps, and the trace
/// shows only the last.
fn grows_further(call: &Call, next: Option<&Call>, files: &ServerFiles) -> bool {
    let (Call::Resize { file, size }, Some(Call::Resize { file: next_file, size: next_size })) = (call, next)
    else {
        return false;
    };
    file == next_file && files.size(*file) < *size && size < next_size
}

/// Converts a call to its form in the trace, which has paths. This must happen before the call is carried out.
fn with_paths(call: &Call, whole_length: Option<u64>, files: &ServerFiles) -> FileCall {
    let path = |file: &u64| printable_path(&files.path(*file));
    let path_in = |directory: &u64, name: &str| printable_path(&files.path_in(*directory, name));
    match call {
        Call::Create { directory, name, .. } => FileCall::Create(path_in(directory, name)),
        Call::Link { directory, name, file } => {
            FileCall::Link { path: path_in(directory, name), to: path(file) }
        }
        Call::Rename { directory, name, to_directory, to_name } => {
            FileCall::Rename { path: path_in(directory, name), to: path_in(to_directory, to_name) }
        }
        Call::Remove { directory, name } => FileCall::Remove(path_in(directory, name)),
        Call::Write { file, offset, data } => {
            let length = data.len() as u64;
            FileCall::Write {
                path: path(file),
                offset: *offset,
                length,
                whole_length: whole_length.unwrap_or(length),
            }
        }
        Call::Resize { file, size } => FileCall::Resize { path: path(file), size: *size },
        Call::SetMode { file, mode } => FileCall::SetMode { path: path(file), mode: *mode },
        Call::Sync { file, .. } => FileCall::Sync(sync_target(*file, files)),
        _ => FileCall::Install,
    }
}

fn sync_target(file: u64, files: &ServerFiles) -> SyncTarget {
    if file == ALL_FILES { SyncTarget::All } else { SyncTarget::Path(printable_path(&files.path(file))) }
}

/// The text that the `path` of a `file_fault` is compared with when this file is synced.
fn path_for_file_fault(file: u64, files: &ServerFiles) -> String {
    if file == ALL_FILES { "all files".into() } else { files.path(file) }
}

#[cfg(test)]
mod tests {
    #[test]
    fn an_interrupted_write_ends_at_a_page() {
        for (offset, length, done) in
            [(0, 100, 100), (0, 4_096, 4_096), (4_000, 100, 96), (4_096, 5_000, 4_096), (10, 20_000, 8_182)]
        {
            assert_eq!(super::interrupted_length(offset, length), done, "{length} bytes at {offset}");
        }
    }
}
