//! Changes of names and contents. Each checks what Linux checks, and is reported to the simulator if that knows the file.

use super::content::{BLOCK, Content};
use super::inode::{Body, Inode, Times};
use super::paths::Place;
use super::volume::Volume;
use super::watches::{new_cookie, notify, notify_directory, notify_self};
use crate::io::errors::require;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result, unsupported};
use seaworthy_protocol::host::{Call, FileKind};
use std::ops::Range;
use std::rc::Rc;

/// The largest file of ext4.
pub(in crate::io) const SIZE_MAX: u64 = (16 << 40) - BLOCK;

/// Large contents are copied in parts of this size.
pub(in crate::io) const PART_SIZE: usize = 1 << 20;

/// The free blocks, for a call whose result shows whether there are any.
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
    let is_full = volume.is_full.get() && inode.stored.get().is_some();
    if is_full { 0 } else { volume.total_blocks.saturating_sub(volume.usage.blocks.get()) }
}

fn as_text(name: &[u8]) -> Result<&str> {
    str::from_utf8(name).map_err(|_| unsupported("a name below /data that is not UTF-8"))
}

fn check_directory(place: &Place) -> Result<()> {
    place.directory.check_access(libc::W_OK)?;
    require(!place.directory.is_removed(), Errno::NOENT)
}

fn check_new_name(place: &Place, is_directory: bool) -> Result<()> {
    require(place.inode.is_none(), Errno::EXIST)?;
    require(is_directory || !place.ends_in_slash, Errno::NOENT)?;
    check_directory(place)
}

/// The protocol has no kind for a pipe or a socket, so those are files whose mode says what they are.
fn stored_mode(inode: &Inode) -> (FileKind, u32) {
    let permissions = inode.mode.get() & !libc::S_IFMT;
    match inode.kind() {
        libc::S_IFREG => (FileKind::File, permissions),
        libc::S_IFDIR => (FileKind::Directory, permissions),
        libc::S_IFLNK => (FileKind::Symlink, permissions),
        _ => (FileKind::File, inode.mode.get()),
    }
}

/// A file that has no name yet.
pub(in crate::io) fn new_inode(kernel: &Kernel, volume: &Rc<Volume>, mode: u32, body: Body) -> Rc<Inode> {
    let inode = Inode::new(volume, volume.take_number(), mode, body);
    inode.times.set(Times::all(kernel.clock.wall() as i64));
    Rc::new(inode)
}

pub(in crate::io) fn create(kernel: &mut Kernel, place: &Place, mode: u32, body: Body) -> Result<Rc<Inode>> {
    let is_directory = matches!(body, Body::Directory(_));
    check_new_name(place, is_directory)?;
    require(!is_directory || shown_free_blocks(&place.directory) > 0, Errno::NOSPC)?;
    let inode = new_inode(kernel, &place.directory.volume, mode, body);
    if let Some(directory) = place.directory.stored.get() {
        report_creation(kernel, directory, &place.name, &inode, inode.number)?;
    }
    add_name(kernel, place, &inode);
    Ok(inode)
}

/// Tells the simulator of a new file, which gets this number.
pub(super) fn report_creation(
    kernel: &mut Kernel,
    directory: u64,
    name: &[u8],
    inode: &Inode,
    file: u64,
) -> Result<()> {
    let (kind, mode) = stored_mode(inode);
    kernel.output.call(&Call::Create { directory, name: as_text(name)?.into(), file, kind, mode });
    inode.stored.set(Some(file));
    if let Body::Link(target) = &inode.body {
        kernel.output.call(&Call::Write { file, offset: 0, data: target.to_vec() });
    }
    Ok(())
}

pub(super) fn report_link(kernel: &mut Kernel, directory: u64, name: &[u8], file: u64) -> Result<()> {
    kernel.output.call(&Call::Link { directory, name: as_text(name)?.into(), file });
    Ok(())
}

fn add_name(kernel: &mut Kernel, place: &Place, inode: &Rc<Inode>) {
    place.directory.attach(&place.name, inode);
    place.directory.touch(kernel);
    notify_directory(kernel, &place.directory, &place.name, inode, libc::IN_CREATE, 0);
}

pub(in crate::io) fn link(kernel: &mut Kernel, inode: &Rc<Inode>, place: &Place) -> Result<()> {
    check_new_name(place, false)?;
    require(Rc::ptr_eq(&inode.volume, &place.directory.volume), Errno::XDEV)?;
    require(!inode.is_directory(), Errno::PERM)?;
    if let Some(directory) = place.directory.stored.get() {
        report_link(kernel, directory, &place.name, inode.stored.get().ok_or(Errno::NOENT)?)?;
    }
    inode.touch_status(kernel);
    notify_self(kernel, inode, libc::IN_ATTRIB);
    add_name(kernel, place, inode);
    Ok(())
}

/// Checks that a name may go, if it must be that of a directory or must not.
fn check_removal(place: &Place, inode: &Rc<Inode>, wants_directory: bool) -> Result<()> {
    let is_of_real_tmp = super::real_tmp::entry_with(inode).is_some();
    if !is_of_real_tmp {
        check_directory(place)?;
    }
    match &inode.body {
        Body::Directory(_) if !wants_directory => Err(Errno::ISDIR.into()),
        Body::Directory(directory) => {
            require(directory.source.is_none() || is_of_real_tmp, Errno::BUSY)?;
            require(directory.entries.borrow().is_empty(), Errno::NOTEMPTY)
        }
        _ => require(!wants_directory, Errno::NOTDIR),
    }
}

fn note_lost_name(kernel: &mut Kernel, inode: &Inode) {
    inode.touch_status(kernel);
    if !inode.is_directory() {
        notify_self(kernel, inode, libc::IN_ATTRIB);
    }
    if inode.names.get() == 0 {
        notify_self(kernel, inode, libc::IN_DELETE_SELF);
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
    check_removal(place, &inode, wants_directory)?;
    if let Some(directory) = place.directory.stored.get() {
        kernel.output.call(&Call::Remove { directory, name: as_text(&place.name)?.into() });
    }
    place.directory.detach(&place.name);
    place.directory.touch(kernel);
    note_lost_name(kernel, &inode);
    notify_directory(kernel, &place.directory, &place.name, &inode, libc::IN_DELETE, 0);
    Ok(())
}

/// Whether `directory` is `ancestor`, or below it.
fn is_within(directory: &Rc<Inode>, ancestor: &Rc<Inode>) -> bool {
    let parent = directory.parent();
    Rc::ptr_eq(directory, ancestor) || !Rc::ptr_eq(directory, &parent) && is_within(&parent, ancestor)
}

pub(in crate::io) fn rename(kernel: &mut Kernel, from: &Place, to: &Place, may_replace: bool) -> Result<()> {
    require(Rc::ptr_eq(&from.directory.volume, &to.directory.volume), Errno::XDEV)?;
    require(!from.is_dot() && !to.is_dot(), Errno::BUSY)?;
    let inode = from.existing()?;
    require(may_replace || to.inode.is_none(), Errno::EXIST)?;
    require(inode.is_directory() || !to.ends_in_slash, Errno::NOTDIR)?;
    require(!is_within(&to.directory, &inode), Errno::INVAL)?;
    check_directory(from)?;
    check_directory(to)?;
    require(Rc::ptr_eq(&inode.volume, &to.directory.volume), Errno::XDEV)?;
    if let Some(replaced) = &to.inode {
        if Rc::ptr_eq(replaced, &inode) {
            return Ok(());
        }
        require(!is_within(&from.directory, replaced), Errno::NOTEMPTY)?;
        check_removal(to, replaced, inode.is_directory())?;
    }
    if let (Some(directory), Some(to_directory)) = (from.directory.stored.get(), to.directory.stored.get()) {
        let (name, to_name) = (as_text(&from.name)?, as_text(&to.name)?);
        kernel.output.call(&Call::Rename {
            directory,
            name: name.into(),
            to_directory,
            to_name: to_name.into(),
        });
    }
    from.directory.detach(&from.name);
    to.directory.attach(&to.name, &inode);
    let cookie = new_cookie(kernel);
    for (place, event) in [(from, libc::IN_MOVED_FROM), (to, libc::IN_MOVED_TO)] {
        place.directory.touch(kernel);
        notify_directory(kernel, &place.directory, &place.name, &inode, event, cookie);
    }
    inode.touch_status(kernel);
    notify_self(kernel, &inode, libc::IN_MOVE_SELF);
    if let Some(replaced) = &to.inode {
        note_lost_name(kernel, replaced);
    }
    Ok(())
}

pub(in crate::io) fn set_permissions(kernel: &mut Kernel, inode: &Inode, permissions: u32) -> Result<()> {
    require(inode.volume.is_writable(), Errno::ROFS)?;
    inode.mode.set(inode.kind() | permissions & 0o7777);
    if let Some(file) = inode.stored.get() {
        kernel.output.call(&Call::SetMode { file, mode: stored_mode(inode).1 });
    }
    inode.touch_status(kernel);
    notify(kernel, inode, libc::IN_ATTRIB);
    Ok(())
}

/// Ends the run if the files of a volume have more data than the simulator allows.
pub(super) fn check_data_limit(kernel: &Kernel, inode: &Inode) -> Result<()> {
    if inode.volume.usage.data_bytes.get() <= kernel.io.max_data {
        return Ok(());
    }
    let (path, limit) = (String::from_utf8_lossy(&inode.path()).into_owned(), kernel.io.max_data >> 20);
    Err(unsupported(format!(
        "with {path}, the files of the host have more than {limit} MiB of data; SEAWORTHY_MAX_DATA_MIB raises this limit"
    )))
}

fn note_change(kernel: &mut Kernel, inode: &Inode) {
    inode.touch(kernel);
    notify(kernel, inode, libc::IN_MODIFY);
}

/// Writes as much as the volume has room for, and returns that length.
pub(in crate::io) fn write(kernel: &mut Kernel, inode: &Inode, offset: u64, data: &[u8]) -> Result<usize> {
    require(offset < SIZE_MAX, Errno::FBIG)?;
    let mut content = inode.content()?.borrow_mut();
    let wanted = offset..SIZE_MAX.min(offset + data.len() as u64);
    let data = &data[..fitting_length(inode, &content, &wanted) as usize];
    require(!data.is_empty(), Errno::NOSPC)?;
    let mut known_size = content.size();
    let changed = content.write(offset, data)?;
    check_data_limit(kernel, inode)?;
    if let Some(file) = inode.stored.get() {
        for part in changed {
            known_size = known_size.max(offset + part.end as u64);
            // Blocks of zeros stay holes.
            if part.len() < data.len() {
                kernel.output.call(&Call::PartOfWrite { length: data.len() as u64 });
            }
            kernel.output.call(&Call::Write {
                file,
                offset: offset + part.start as u64,
                data: data[part].to_vec(),
            });
        }
        if known_size < content.size() {
            kernel.output.call(&Call::Resize { file, size: content.size() });
        }
    }
    note_change(kernel, inode);
    kernel.hooks.on_file_write(kernel, inode.id(), &|| inode.path(), data);
    Ok(data.len())
}

/// Tells the simulator what these bytes of a file are.
pub(super) fn report_bytes(
    kernel: &mut Kernel,
    file: u64,
    content: &Content,
    bytes: Range<u64>,
) -> Result<()> {
    for offset in bytes.clone().step_by(PART_SIZE) {
        let data = content.read(offset, PART_SIZE.min((bytes.end - offset) as usize))?;
        kernel.output.call(&Call::Write { file, offset, data });
    }
    Ok(())
}

pub(in crate::io) fn resize(kernel: &mut Kernel, inode: &Inode, size: u64) -> Result<()> {
    require(size <= SIZE_MAX, Errno::FBIG)?;
    let mut content = inode.content()?.borrow_mut();
    if let Some(file) = inode.stored.get().filter(|_| size != content.size()) {
        kernel.output.call(&Call::Resize { file, size });
    }
    content.resize(size)?;
    note_change(kernel, inode);
    Ok(())
}

/// Gives these bytes their space, without changing the size.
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
    if let Some(file) = inode.stored.get() {
        erased.into_iter().try_for_each(|part| report_bytes(kernel, file, &content, part))?;
    }
    note_change(kernel, inode);
    Ok(())
}
