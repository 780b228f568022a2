//! Preserves what a killed program leaves in its machine's memory: files in `tmpfs`, and System V segments.
//!
//! A kill can happen between any two calls, so each change is reported to the simulator at once, as it is for the disk.

use super::files::inode::{Body, Inode, Location};
use super::files::paths::{FOLLOWS_LINK, Place, find};
use super::files::{changes, disk, mappings};
use super::pseudo_files::IN_MEMORY;
use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::memory::MappedFile;
use crate::outcome::Result;
use crate::users::Owner;
use seaworthy_wire::host::{HostStart, ROOT};
use std::rc::Rc;

/// The mount name under which the simulator keeps the segments, whose directory has no path.
const SEGMENTS: &str = "segments";

/// Loads the volumes in memory, and makes them report their changes.
pub(super) fn load(kernel: &mut Kernel, host: &HostStart) -> Result<()> {
    // Count one name for the directory, because it would count as removed without any.
    segments(kernel).names.set(1);
    segments(kernel).mode.update(|mode| mode | 0o777);
    let Some(machine) = &host.machine else { return Ok(()) };
    if !kernel.boot.has(HostFault::Leftovers) {
        return Ok(());
    }
    let mut tops = vec![(SEGMENTS, segments(kernel))];
    for mount in IN_MEMORY {
        // Check the device, because a writable root may have something else there.
        if let Ok(top) = find(kernel, kernel.io.root(), mount.path.as_bytes(), FOLLOWS_LINK)
            && top.volume.device == mount.device
        {
            tops.push((mount.path, top));
        }
    }
    for (mount, top) in tops {
        top.volume.kept_as.set(Some(mount));
        top.stored.set(Some(ROOT));
        let files = machine.memory.get(mount).map_or(&[][..], Vec::as_slice);
        disk::load_below(kernel, &top, files)?;
        let has_more_than_top = 1 < files.len();
        if has_more_than_top {
            kernel.note_fault_effect(HostFault::Leftovers);
        }
    }
    Ok(())
}

fn segments(kernel: &Kernel) -> Rc<Inode> {
    Rc::clone(&kernel.io.fixed().segments)
}

/// A System V shared memory segment that hasn't been removed.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SegmentFile {
    pub(crate) id: i32,
    pub(crate) key: i32,
    pub(crate) mode: u32,
    pub(crate) size: u64,
    pub(crate) owner: Owner,
}

impl SegmentFile {
    pub(crate) fn all(kernel: &Kernel) -> Result<Vec<Self>> {
        let of_entry = |(name, inode): (&Vec<u8>, &Rc<Inode>)| {
            let [id, key] = bytemuck::pod_read_unaligned(name);
            Self { id, key, mode: inode.mode.get() & 0o777, size: inode.size(), owner: inode.owner.get() }
        };
        Ok(segments(kernel).directory()?.entries.borrow().iter().map(of_entry).collect())
    }

    pub(crate) fn create(kernel: &mut Kernel, key: i32, mode: u32, size: u64) -> Result<Self> {
        let volume = Rc::clone(&segments(kernel).volume);
        let segment = Self {
            id: volume.next_number.get() as i32,
            key,
            mode,
            size,
            owner: kernel.credentials().owner(),
        };
        let inode =
            changes::create(kernel, &segment.place(kernel), libc::S_IFREG | mode, Body::empty_file(&volume))?;
        changes::resize(kernel, &inode, size).map(|()| segment)
    }

    pub(crate) fn map(self, kernel: &mut Kernel) -> Result<Rc<MappedFile>> {
        let inode = self.place(kernel).existing()?;
        let name = format!("/SYSV{:08x} (deleted)", self.key).into_bytes();
        inode.place.replace(Location { directory: None, name });
        let is_read_only = false;
        mappings::map(kernel, &inode, None, is_read_only)
    }

    pub(crate) fn remove(self, kernel: &mut Kernel) -> Result<()> {
        let wants_directory = false;
        changes::remove(kernel, &self.place(kernel), wants_directory)
    }

    /// The file's name is made from the bytes of the segment's id and key.
    fn place(self, kernel: &Kernel) -> Place {
        let directory = segments(kernel);
        let name = bytemuck::bytes_of(&[self.id, self.key]).to_vec();
        let inode = directory.directory().ok().and_then(|body| body.entries.borrow().get(&name).cloned());
        Place { directory, name, inode, ends_in_slash: false }
    }
}
