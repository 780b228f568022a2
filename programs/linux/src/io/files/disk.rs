//! Loads a node's disk from the simulator when the host starts, and reports the files that `install` puts on a blank
//! disk.

use super::content::BLOCK;
use super::inode::{Body, Directory, Inode, Times};
use super::reports::{report_attributes, report_name};
use super::times::file_time;
use super::volume::{DISK_DEVICE, Volume, VolumeKind};
use crate::io::pipe::Pipe;
use crate::kernel::Kernel;
use crate::outcome::{Result, unsupported};
use seaworthy_wire::host::machine::FileAttributes;
use seaworthy_wire::host::shared_extents::STORE_VARIABLE;
use seaworthy_wire::host::{Call, FileKind, HostStart, ROOT, StoredFile};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::os::fd::OwnedFd;
use std::rc::Rc;

/// Loads the disk, and returns its top directory.
pub(in crate::io) fn load(kernel: &mut Kernel, host: &HostStart) -> Result<Rc<Inode>> {
    let top = Inode::top_of(&Volume::new(VolumeKind::Disk, DISK_DEVICE, host.disk_size));
    top.volume.next_number.set(host.next_file);
    top.volume.is_full.set(host.is_full);
    top.stored.set(Some(ROOT));
    load_below(kernel, &top, &host.files)?;
    let stored =
        host.files.iter().find(|stored| stored.file == ROOT).expect("the simulator lists the top directory");
    top.mode.set(libc::S_IFDIR | stored.mode);
    report_attributes(kernel, &top);
    Ok(top)
}

/// Loads `files` into the volume of `top`. A file without stored attributes appears to have been written at this start.
pub(in crate::io) fn load_below(kernel: &mut Kernel, top: &Rc<Inode>, files: &[StoredFile]) -> Result<()> {
    let volume = &top.volume;
    let top_file = top.stored.get().expect("the simulator knows the top directory");
    let shown_number =
        |stored: &StoredFile| stored.attributes.map_or(stored.file, |attributes| attributes.inode);
    volume.next_number.update(|next| files.iter().map(|stored| stored.file + 1).fold(next, u64::max));
    let after_shown_numbers = files.iter().map(|stored| shown_number(stored) + 1);
    volume.next_shown_number.set(after_shown_numbers.fold(volume.next_number.get(), u64::max));
    // The simulator can't tell a hole from allocated space. Files count as sparse only if they wouldn't fit otherwise.
    let is_dense = files.iter().map(|file| file.size.div_ceil(BLOCK)).sum::<u64>() <= volume.total_blocks;
    let mut inodes = BTreeMap::from([(top_file, Rc::clone(top))]);
    let mut used_shown_numbers = BTreeSet::new();
    for stored in files.iter().filter(|stored| stored.file != top_file) {
        let mut inode = load_file(kernel, volume, stored)?;
        super::layers::reconnect(kernel, &mut inode, stored)?;
        if is_dense && let Ok(content) = inode.content() {
            content.borrow_mut().allocate(&(0..stored.size));
        }
        // Give the file a new number if another one has the same. That happens if a power loss brought back a removed
        // file whose number was reused.
        let number = shown_number(stored);
        inode.shown_number =
            if used_shown_numbers.insert(number) { number } else { volume.take_shown_number() };
        inodes.insert(stored.file, Rc::new(inode));
    }
    // Now that all inodes exist, link them into their directories.
    for stored in files {
        let inode = &inodes[&stored.file];
        match &stored.attributes {
            Some(attributes) => set_attributes(kernel, inode, attributes),
            None => inode.times.set(Times::all(file_time(kernel))),
        }
        kernel.io.shared_volumes.add(stored.file, inode);
        for (name, file) in &stored.entries {
            inode.attach(&volume.loaded_name(name), &inodes[file]);
        }
    }
    Ok(())
}

/// Applies the times and owner that a host reported. On a shared volume, a file without an owner belongs to each node's
/// own user.
pub(super) fn set_attributes(kernel: &Kernel, inode: &Inode, attributes: &FileAttributes) {
    let [accessed, modified, changed, created] = attributes.times;
    inode.times.set(Times { accessed, modified, changed, created });
    let default_owner =
        if inode.volume.is_shared.get() { kernel.users.first.owner() } else { inode.owner.get() };
    inode.owner.set(attributes.owner.unwrap_or(default_owner));
}

#[deny(clippy::wildcard_enum_match_arm)]
pub(super) fn load_file(kernel: &mut Kernel, volume: &Rc<Volume>, stored: &StoredFile) -> Result<Inode> {
    let (kind, body) = match stored.kind {
        FileKind::Directory => (libc::S_IFDIR, Body::Directory(Directory::default())),
        FileKind::Symlink => (
            libc::S_IFLNK,
            Body::Link(stored.extents.iter().flat_map(|extent| extent.data.clone()).collect()),
        ),
        FileKind::File => match stored.mode & libc::S_IFMT {
            libc::S_IFIFO => (libc::S_IFIFO, Body::Pipe(Pipe::new(kernel))),
            libc::S_IFSOCK => (libc::S_IFSOCK, Body::Other),
            _ => (libc::S_IFREG, Body::empty_file(volume)),
        },
        _ => unreachable!("the lint demands an arm for each variant"),
    };
    if let Body::File(content) = &body {
        let mut content = content.borrow_mut();
        for extent in &stored.extents {
            content.write(extent.offset, &extent.data)?;
        }
        if content.size() != stored.size {
            content.resize(stored.size)?;
        }
        for extent in &stored.shared_extents {
            content.add_shared(&extent_store(kernel)?, extent);
        }
    }
    let inode = Inode::new(volume, stored.file, kind | stored.mode, body);
    inode.stored.set(Some(stored.file));
    Ok(inode)
}

fn extent_store(kernel: &mut Kernel) -> Result<Rc<OwnedFd>> {
    if let Some(store) = &kernel.io.extent_store {
        return Ok(Rc::clone(store));
    }
    let store = std::fs::File::open(std::env::var_os(STORE_VARIABLE).unwrap_or_default())
        .map_err(|error| unsupported(format!("the host cannot read its disk from the simulator: {error}")))?;
    Ok(Rc::clone(kernel.io.extent_store.insert(Rc::new(store.into()))))
}

/// Stops reporting changes to the blank disk `top`, which stays only in memory until [`finish_install`].
pub(in crate::io) fn begin_install(top: &Inode) {
    if top.volume.held_calls.borrow().is_none() {
        top.stored.set(None);
    }
}

/// Reports all installed files to the simulator at once, numbering them from `first_number`.
pub(in crate::io) fn finish_install(kernel: &mut Kernel, top: &Rc<Inode>, first_number: u64) -> Result<()> {
    // A writable root has collected its calls, so they only need to be sent.
    if let Some(held) = top.volume.held_calls.take() {
        for call in &held {
            kernel.output.call(call);
        }
        kernel.output.call(&Call::Install);
        return Ok(());
    }
    top.stored.set(Some(ROOT));
    kernel.output.call(&Call::SetMode { file: ROOT, mode: top.mode.get() & !libc::S_IFMT });
    report_attributes(kernel, top);
    let next = Cell::new(first_number);
    let mut directories = vec![(ROOT, Rc::clone(top))];
    while let Some((directory, parent)) = directories.pop() {
        for (name, inode) in parent.directory()?.entries.borrow().iter() {
            report_name(kernel, directory, name, inode, || next.replace(next.get() + 1))?;
            if let Some(file) = inode.stored.get()
                && inode.is_directory()
            {
                directories.push((file, Rc::clone(inode)));
            }
        }
    }
    kernel.output.call(&Call::Install);
    Ok(())
}
