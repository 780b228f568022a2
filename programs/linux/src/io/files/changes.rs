//! Creates, links, removes, renames, writes and resizes files. Each change performs Linux's checks, and is reported to
//! the simulator if the simulator stores the file.

use super::content::{BLOCK, Content};
use super::inode::{Body, Inode, Times};
use super::layers::store;
use super::paths::{Place, list};
use super::reports::{report_bytes, report_name};
use super::times::file_time;
use super::volume::{Volume, VolumeKind};
use super::watches::{NO_COOKIE, notify, notify_directory, notify_lost_name, notify_rename, notify_self};
use crate::io::errors::require;
use crate::kernel::Kernel;
use crate::machine::boot::HostFault;
use crate::outcome::{Errno, Result, unsupported};
use seaworthy_wire::host::Call;
use std::ops::Range;
use std::rc::Rc;

pub(in crate::io) use super::reports::PART_SIZE;

/// The maximum file size of ext4.
pub(in crate::io) const SIZE_MAX: u64 = (16 << 40) - BLOCK;

/// The number of free blocks, for a call whose result reveals whether there are any. If there are none, it notes
/// that the volume has lacked space.
pub(in crate::io) fn shown_free_blocks(inode: &Inode) -> u64 {
    let free = free_blocks(inode);
    inode.volume.has_lacked_space.update(|has_lacked| has_lacked || free == 0);
    free
}

/// How many of these bytes of a file its volume has room for.
fn fitting_length(inode: &Inode, content: &Content, bytes: &Range<u64>) -> u64 {
    let length = content.fitting_length(bytes, free_blocks(inode));
    inode.volume.has_lacked_space.update(|has_lacked| has_lacked || length < bytes.end - bytes.start);
    length
}

fn free_blocks(inode: &Inode) -> u64 {
    let volume = &inode.volume;
    let is_full = volume.is_full.get() && (inode.on_disk().is_some() || inode.origin.is_some());
    if is_full { 0 } else { volume.total_blocks.saturating_sub(volume.usage.blocks.get()) }
}

fn check_may_change_directory(kernel: &Kernel, place: &Place) -> Result<()> {
    place.directory.check_access(kernel.credentials(), libc::W_OK)?;
    require(!place.directory.is_removed(), Errno::NOENT)
}

fn check_new_name(kernel: &Kernel, place: &Place, is_directory: bool) -> Result<()> {
    require(place.inode.is_none(), Errno::EXIST)?;
    require(is_directory || !place.ends_in_slash, Errno::NOENT)?;
    check_may_change_directory(kernel, place)
}

/// Creates a file that has no name yet.
pub(in crate::io) fn new_inode(kernel: &mut Kernel, volume: &Rc<Volume>, mode: u32, body: Body) -> Rc<Inode> {
    let freed = volume.take_freed_number();
    if freed.is_some() {
        kernel.note_fault_effect(HostFault::ReusedInodes);
    }
    let number = volume.take_number();
    // On a shared volume, programs see the simulator's numbers, because only those are the same on all hosts.
    let shown_number =
        if volume.is_shared.get() { number } else { freed.unwrap_or_else(|| volume.take_shown_number()) };
    let inode = Rc::new(Inode { shown_number, ..Inode::new(volume, number, mode, body) });
    inode.owner.set(kernel.credentials().owner());
    inode.times.set(Times::all(file_time(kernel)));
    kernel.io.shared_volumes.add(number, &inode);
    inode
}

pub(in crate::io) fn create(kernel: &mut Kernel, place: &Place, mode: u32, body: Body) -> Result<Rc<Inode>> {
    let is_directory = matches!(body, Body::Directory(_));
    check_new_name(kernel, place, is_directory)?;
    if is_directory {
        require(shown_free_blocks(&place.directory) > 0, Errno::NOSPC)?;
    }
    prepare_change(kernel, place)?;
    let inode = new_inode(kernel, &place.directory.volume, mode, body);
    place.directory.pass_group_to(&inode);
    add_name(kernel, place, &inode, || inode.number)?;
    Ok(inode)
}

/// Copies the affected files from their layer to the disk. It must be called before any change to a name.
fn prepare_change(kernel: &mut Kernel, place: &Place) -> Result<()> {
    kernel.io.linker_names.note_change(&place.directory, &place.name);
    store(kernel, &place.directory)?;
    place.inode.iter().try_for_each(|inode| store(kernel, inode))
}

/// Gives a new file its name before any program runs.
pub(in crate::io) fn add_preexisting(
    kernel: &mut Kernel,
    directory: &Rc<Inode>,
    name: &[u8],
    inode: &Rc<Inode>,
) -> Result<()> {
    directory.attach(name, inode);
    let Some(directory) = directory.stored.get() else { return Ok(()) };
    inode.volume.as_preexisting(|| report_name(kernel, directory, name, inode, || inode.number))
}

/// Links an inode into a directory. `number` is called if the simulator doesn't know the file yet.
fn add_name(
    kernel: &mut Kernel,
    place: &Place,
    inode: &Rc<Inode>,
    number: impl FnOnce() -> u64,
) -> Result<()> {
    place.directory.touch(kernel);
    if let Some(directory) = place.directory.stored.get() {
        report_name(kernel, directory, &place.name, inode, number)?;
    }
    place.directory.attach(&place.name, inode);
    notify_directory(kernel, &place.directory, &place.name, inode, libc::IN_CREATE, NO_COOKIE);
    Ok(())
}

pub(in crate::io) fn link(kernel: &mut Kernel, inode: &Rc<Inode>, place: &Place) -> Result<()> {
    let is_directory = false;
    check_new_name(kernel, place, is_directory)?;
    require(inode.mount() == place.directory.mount(), Errno::XDEV)?;
    require(!inode.is_directory(), Errno::PERM)?;
    store(kernel, inode)?;
    prepare_change(kernel, place)?;
    inode.touch_status(kernel);
    notify_self(kernel, inode, libc::IN_ATTRIB);
    add_name(kernel, place, inode, || inode.volume.take_number())
}

/// Checks that a file may lose this name. Files that the host itself placed over a writable root may not.
fn check_unlink(kernel: &Kernel, place: &Place, inode: &Inode) -> Result<()> {
    check_may_change_directory(kernel, place)?;
    place.directory.check_unlink(kernel.credentials(), inode)?;
    let is_stored_or_from_layer = |inode: &Inode| inode.stored.get().is_some() || inode.origin.is_some();
    let is_placed_by_host = inode.volume.kind == VolumeKind::Disk
        && is_stored_or_from_layer(&place.directory)
        && !is_stored_or_from_layer(inode);
    require(!is_placed_by_host && inode.mount() == place.directory.mount(), Errno::BUSY)
}

/// Checks that a name may be removed. `wants_directory` says whether it must be a directory, or must not be one.
fn check_removal(kernel: &mut Kernel, place: &Place, inode: &Rc<Inode>, wants_directory: bool) -> Result<()> {
    let is_in_real_tmp = super::real_tmp::entry_with(inode).is_some();
    if !is_in_real_tmp {
        check_unlink(kernel, place, inode)?;
    }
    match &inode.body {
        Body::Directory(_) if !wants_directory => Err(Errno::ISDIR.into()),
        Body::Directory(_) if inode.origin.is_some() => {
            let has_only_dots = list(kernel, inode)?.len() == 2;
            require(has_only_dots, Errno::NOTEMPTY)
        }
        Body::Directory(directory) => {
            require(directory.source.is_none() || is_in_real_tmp, Errno::BUSY)?;
            require(directory.entries.borrow().is_empty(), Errno::NOTEMPTY)
        }
        _ => require(!wants_directory, Errno::NOTDIR),
    }
}

fn note_lost_name(kernel: &mut Kernel, inode: &Rc<Inode>) {
    inode.touch_status(kernel);
    notify_lost_name(kernel, inode);
    if inode.names.get() == 0 {
        release(kernel, inode);
    }
}

/// Frees the inode number or the stored bytes of a file that has lost its last name.
fn release(kernel: &mut Kernel, inode: &Rc<Inode>) {
    let volume = &inode.volume;
    if volume.kind == VolumeKind::Disk {
        if kernel.boot.has(HostFault::ReusedInodes) && !volume.is_shared.get() {
            volume.removed.borrow_mut().insert(inode.shown_number, Rc::<Inode>::downgrade(inode));
        }
    } else if let Some(file) = inode.stored.take()
        && inode.content().is_ok()
    {
        // No later start can find it, so the simulator need not hold its bytes.
        volume.report(kernel, Call::Resize { file, size: 0 });
    }
}

pub(in crate::io) fn remove(kernel: &mut Kernel, place: &Place, wants_directory: bool) -> Result<()> {
    match place.name.as_slice() {
        b"." | b".." if !wants_directory => return Err(Errno::ISDIR.into()),
        b"." => return Err(Errno::INVAL.into()),
        b".." => return Err(Errno::NOTEMPTY.into()),
        _ => {}
    }
    let inode = place.existing()?;
    check_removal(kernel, place, &inode, wants_directory)?;
    prepare_change(kernel, place)?;
    place.directory.touch(kernel);
    // Report the removal only if the simulator stores the file, which it doesn't for a real file in /tmp.
    if inode.stored.get().is_some()
        && let Some(directory) = place.directory.stored.get()
    {
        inode.volume.report(kernel, Call::Remove { directory, name: inode.volume.stored_name(&place.name)? });
    }
    place.directory.detach(&place.name);
    note_lost_name(kernel, &inode);
    notify_directory(kernel, &place.directory, &place.name, &inode, libc::IN_DELETE, NO_COOKIE);
    Ok(())
}

/// Whether `directory` is `ancestor`, or below it.
fn is_within(directory: &Rc<Inode>, ancestor: &Rc<Inode>) -> bool {
    let parent = directory.parent();
    let is_root = Rc::ptr_eq(directory, &parent);
    Rc::ptr_eq(directory, ancestor) || (!is_root && is_within(&parent, ancestor))
}

pub(in crate::io) fn rename(kernel: &mut Kernel, from: &Place, to: &Place, may_replace: bool) -> Result<()> {
    require(from.directory.mount() == to.directory.mount(), Errno::XDEV)?;
    require(!from.is_dot() && !to.is_dot(), Errno::BUSY)?;
    let inode = from.existing()?;
    require(may_replace || to.inode.is_none(), Errno::EXIST)?;
    require(inode.is_directory() || !to.ends_in_slash, Errno::NOTDIR)?;
    require(!is_within(&to.directory, &inode), Errno::INVAL)?;
    check_may_change_directory(kernel, from)?;
    check_may_change_directory(kernel, to)?;
    require(super::real_tmp::entry_with(&inode).is_none(), Errno::XDEV)?;
    check_unlink(kernel, from, &inode)?;
    if let Some(replaced) = &to.inode {
        if Rc::ptr_eq(replaced, &inode) {
            return Ok(());
        }
        require(!is_within(&from.directory, replaced), Errno::NOTEMPTY)?;
        check_removal(kernel, to, replaced, inode.is_directory())?;
    }
    prepare_change(kernel, from)?;
    prepare_change(kernel, to)?;
    from.directory.touch(kernel);
    to.directory.touch(kernel);
    if let (Some(directory), Some(to_directory)) = (from.directory.stored.get(), to.directory.stored.get()) {
        let name = inode.volume.stored_name(&from.name)?;
        let to_name = inode.volume.stored_name(&to.name)?;
        inode.volume.report(kernel, Call::Rename { directory, name, to_directory, to_name });
    }
    from.directory.detach(&from.name);
    to.directory.attach(&to.name, &inode);
    notify_rename(kernel, [(&from.directory, &from.name), (&to.directory, &to.name)], &inode);
    inode.touch_status(kernel);
    if let Some(replaced) = &to.inode {
        note_lost_name(kernel, replaced);
    }
    Ok(())
}

/// Ends the run if the files of a volume have more data than the simulator allows.
pub(super) fn check_data_limit(kernel: &Kernel, inode: &Inode) -> Result<()> {
    if inode.volume.usage.data_bytes.get() <= kernel.io.max_data {
        return Ok(());
    }
    let path = String::from_utf8_lossy(&inode.path()).into_owned();
    let limit = kernel.io.max_data >> 20;
    Err(unsupported(format!(
        "with {path}, the files of the host have more than {limit} MiB of data; SEAWORTHY_MAX_DATA_MIB raises this limit"
    )))
}

/// Writes as much as the volume has room for, and returns that length.
pub(in crate::io) fn write(kernel: &mut Kernel, inode: &Inode, offset: u64, data: &[u8]) -> Result<usize> {
    require(offset < SIZE_MAX, Errno::FBIG)?;
    let mut content = inode.content()?.borrow_mut();
    let wanted = offset..SIZE_MAX.min(offset + data.len() as u64);
    let whole_length = data.len();
    let data = &data[..fitting_length(inode, &content, &wanted) as usize];
    require(!data.is_empty(), Errno::NOSPC)?;
    let mut reported_size = content.size();
    let changed = content.write(offset, data)?;
    check_data_limit(kernel, inode)?;
    inode.touch(kernel);
    if let Some(file) = inode.stored.get() {
        for part in changed {
            reported_size = reported_size.max(offset + part.end as u64);
            // Tell the simulator if this is only a part of the write. The rest didn't fit, or consists of zero blocks,
            // which stay holes.
            if part.len() < whole_length && inode.on_disk().is_some() {
                kernel.output.call(&Call::PartOfWrite { length: whole_length as u64 });
            }
            let start = offset + part.start as u64;
            inode.volume.report(kernel, Call::Write { file, offset: start, data: data[part].to_vec() });
        }
        if reported_size < content.size() {
            inode.volume.report(kernel, Call::Resize { file, size: content.size() });
        }
    }
    notify(kernel, inode, libc::IN_MODIFY);
    kernel.hooks.on_file_write(kernel, inode.id(), &|| inode.path(), data);
    Ok(data.len())
}

pub(in crate::io) fn resize(kernel: &mut Kernel, inode: &Inode, size: u64) -> Result<()> {
    require(size <= SIZE_MAX, Errno::FBIG)?;
    let mut content = inode.content()?.borrow_mut();
    inode.touch(kernel);
    if let Some(file) = inode.stored.get()
        && size != content.size()
    {
        inode.volume.report(kernel, Call::Resize { file, size });
    }
    content.resize(size)?;
    notify(kernel, inode, libc::IN_MODIFY);
    Ok(())
}

/// Reserves space for these bytes, without changing the file's size.
pub(in crate::io) fn allocate(inode: &Inode, bytes: &Range<u64>) -> Result<()> {
    let mut content = inode.content()?.borrow_mut();
    require(fitting_length(inode, &content, bytes) == bytes.end - bytes.start, Errno::NOSPC)?;
    content.allocate(bytes);
    Ok(())
}

/// Turns bytes into zeros.
pub(in crate::io) fn erase(
    kernel: &mut Kernel,
    inode: &Inode,
    bytes: &Range<u64>,
    frees_space: bool,
) -> Result<()> {
    let mut content = inode.content()?.borrow_mut();
    let erased = content.written_parts(bytes);
    content.punch_hole(bytes)?;
    if !frees_space {
        content.allocate(bytes);
    }
    inode.touch(kernel);
    erased.into_iter().try_for_each(|part| report_bytes(kernel, inode, &content, part))?;
    notify(kernel, inode, libc::IN_MODIFY);
    Ok(())
}
