//! Loads the volumes that other nodes also mount, and reports this host's locks, watches and endpoints in them.
//! [`seaworthy_wire::host::shared_volumes`] describes the design.

use super::disk::load_below;
use super::inode::Inode;
use super::layers::store;
use super::volume::{DISK_DEVICE, Volume, VolumeKind};
use crate::kernel::Kernel;
use crate::outcome::Result;
use seaworthy_wire::host::machine::{FileAttributes, MachineChange, VolumeStart};
use seaworthy_wire::host::shared_volumes::{FileLock, VolumeUse, first_file_of, volume_of};
use std::collections::BTreeMap;
use std::rc::{Rc, Weak};

#[derive(Default)]
pub(crate) struct SharedVolumes {
    /// The mounted volumes, by their index in the simulator.
    mounted: BTreeMap<usize, Mounted>,
    /// The files, by the simulator's numbers. A file is gone once it has no name and no program on this host has it
    /// open.
    pub(super) files: BTreeMap<u64, Weak<Inode>>,
    /// The attributes of the file that another node is about to create.
    pub(super) announced: Option<(u64, FileAttributes)>,
    /// Whether the current call has used a shared volume.
    pub(crate) is_used_by_call: bool,
    /// Whether this step released a lock that another node may be waiting for. If so, the step ends, because this host
    /// could otherwise take the lock again first.
    pub(crate) has_unlocked: bool,
}

pub(super) struct Mounted {
    /// The volume's top directory, which programs don't see.
    pub(super) top: Rc<Inode>,
    /// See [`VolumeUse::Watch`].
    pub(super) is_watched: bool,
    /// This host's locks, as last reported to the other nodes.
    reported_locks: Vec<FileLock>,
}

impl SharedVolumes {
    pub(in crate::io) fn volumes(&self) -> impl Iterator<Item = &Rc<Volume>> {
        self.tops().map(|top| &top.volume)
    }

    pub(in crate::io) fn tops(&self) -> impl Iterator<Item = &Rc<Inode>> {
        self.mounted.values().map(|mounted| &mounted.top)
    }

    pub(super) fn volume_with(&mut self, file: u64) -> Option<&mut Mounted> {
        self.mounted.get_mut(&volume_of(file)?)
    }

    /// Registers a file of a shared volume, so that other nodes' changes can find it.
    pub(super) fn add(&mut self, file: u64, inode: &Rc<Inode>) {
        if inode.volume.is_shared.get() {
            self.files.insert(file, Rc::downgrade(inode));
        }
    }

    /// Records that a lock on the file with this [key](Inode::lock_key) was released or downgraded to a shared one.
    pub(in crate::io) fn note_unlock(&mut self, file: u64) {
        let Some(mounted) = self.volume_with(file) else { return };
        let is_known_to_others = mounted.reported_locks.iter().any(|lock| lock.file == file);
        self.has_unlocked |= is_known_to_others;
    }
}

impl Inode {
    /// The number under which all hosts know a file of a shared volume.
    fn shared_number(&self) -> Option<u64> {
        if self.volume.is_shared.get() { self.stored.get() } else { None }
    }

    /// The key that identifies this file in the lock table.
    pub(in crate::io) fn lock_key(&self) -> u64 {
        self.shared_number().unwrap_or_else(|| self.id())
    }
}

/// Loads a shared volume, and returns its top directory.
pub(in crate::io) fn load(kernel: &mut Kernel, start: &VolumeStart, size: u64) -> Result<Rc<Inode>> {
    let volume = Volume::new(VolumeKind::Disk, DISK_DEVICE, size);
    let first = start.files[0].file;
    volume.is_shared.set(true);
    volume.is_full.set(kernel.io.fixed().data.volume.is_full.get());
    // `top_of` takes the next number, which must be that of the top directory.
    volume.next_number.set(first);
    let top = Inode::top_of(&volume);
    top.stored.set(Some(first));
    volume.next_number.set(start.next_file);
    kernel.io.layers.add_stored(&start.origins);
    load_below(kernel, &top, &start.files)?;
    start.locks.iter().for_each(|lock| kernel.io.locks.add_of_other_node(lock));
    let mounted = Mounted { top: Rc::clone(&top), is_watched: start.is_watched, reported_locks: Vec::new() };
    kernel.io.shared_volumes.mounted.insert(volume_of(first).expect("it is a shared volume"), mounted);
    Ok(top)
}

/// Stores a shared volume's file if it is still only in a layer, so that it has a number by which other nodes find its
/// locks.
pub(in crate::io) fn prepare_lock(kernel: &mut Kernel, inode: &Inode) -> Result<()> {
    if inode.volume.is_shared.get() { store(kernel, inode) } else { Ok(()) }
}

/// Reports that a program opened a named pipe, or bound or connected to a socket.
pub(in crate::io) fn report_endpoint(kernel: &mut Kernel, inode: &Inode) {
    if let Some(file) = inode.shared_number() {
        kernel.report(MachineChange::Shared { file, news: VolumeUse::Endpoint });
    }
}

/// Reports that a program watches a file with inotify.
pub(in crate::io) fn report_watch(kernel: &mut Kernel, inode: &Inode) {
    let mut all = kernel.io.shared_volumes.mounted.iter_mut();
    if let Some((volume, mounted)) = all.find(|(_, mounted)| Rc::ptr_eq(&mounted.top.volume, &inode.volume))
        && !mounted.is_watched
    {
        mounted.is_watched = true;
        let file = first_file_of(*volume);
        kernel.report(MachineChange::Shared { file, news: VolumeUse::Watch });
    }
}

/// Passes an event of inotify on to the other nodes. They derive `IN_MODIFY` from the write itself.
pub(super) fn report_notice(kernel: &mut Kernel, inode: &Inode, event: u32) {
    if let Some(file) = inode.shared_number()
        && event != libc::IN_MODIFY
        && kernel.io.shared_volumes.volume_with(file).is_some_and(|mounted| mounted.is_watched)
    {
        kernel.report(MachineChange::Shared { file, news: VolumeUse::Notice(event) });
    }
}

/// Reports the locks that changed in this step, and how long the step took.
pub(in crate::io) fn end_step(kernel: &mut Kernel) {
    kernel.io.shared_volumes.has_unlocked = false;
    let mut changes = Vec::new();
    for (volume, mounted) in &mut kernel.io.shared_volumes.mounted {
        let file = first_file_of(*volume);
        let locks = kernel.io.locks.own_in(file..first_file_of(volume + 1), kernel.machine.host);
        if locks != mounted.reported_locks {
            mounted.reported_locks.clone_from(&locks);
            changes.push(MachineChange::Shared { file, news: VolumeUse::Locks(locks) });
        }
    }
    // Round down to less than the time until a busy host's next deadline, so that the other nodes get their turn first.
    let ahead_microseconds = kernel.clock.now().saturating_sub(kernel.step_began + 1) / 1_000;
    if 0 < ahead_microseconds && !kernel.io.shared_volumes.mounted.is_empty() {
        changes.push(MachineChange::Ahead(ahead_microseconds));
    }
    changes.into_iter().for_each(|change| kernel.report(change));
}
