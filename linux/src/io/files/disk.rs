//! The disk of a node: the files with which it starts, and those that an installation puts there.

use super::changes::{report_bytes, report_creation, report_link};
use super::content::BLOCK;
use super::inode::{Body, Directory, Inode, Times};
use super::volume::{DISK_DEVICE, Volume, VolumeKind};
use crate::io::pipe::Pipe;
use crate::kernel::Kernel;
use crate::outcome::Result;
use seaworthy_protocol::host::{Call, FileKind, HostStart, StoredFile};
use std::collections::BTreeMap;
use std::rc::Rc;

/// The simulator's number of the directory `/data`.
const TOP: u64 = 1;

/// Returns the directory `/data`. The simulator keeps no times, so all files seem to have been written at this start.
pub(in crate::io) fn load(kernel: &mut Kernel, host: &HostStart) -> Result<Rc<Inode>> {
    let volume = Volume::new(VolumeKind::Disk, DISK_DEVICE, host.disk_size);
    volume.next_number.set(host.next_file);
    volume.is_full.set(host.is_full);
    // The simulator cannot tell a hole from space that was allocated. Only files that would not fit are taken for sparse.
    let is_dense =
        host.files.iter().map(|file| file.size.div_ceil(BLOCK)).sum::<u64>() <= volume.total_blocks;
    let mut inodes = BTreeMap::new();
    for stored in &host.files {
        let inode = load_file(kernel, &volume, stored)?;
        if let Some(content) = inode.content().ok().filter(|_| is_dense) {
            content.borrow_mut().allocate(&(0..stored.size));
        }
        inodes.insert(stored.file, Rc::new(inode));
    }
    for stored in &host.files {
        for (name, file) in &stored.entries {
            inodes[&stored.file].attach(name.as_bytes(), &inodes[file]);
        }
    }
    Ok(inodes.remove(&TOP).expect("the simulator lists the top directory"))
}

#[deny(clippy::wildcard_enum_match_arm)]
fn load_file(kernel: &mut Kernel, volume: &Rc<Volume>, stored: &StoredFile) -> Result<Inode> {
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
    }
    let inode = Inode::new(volume, stored.file, kind | stored.mode, body);
    inode.stored.set(Some(stored.file));
    inode.times.set(Times::all(kernel.clock.wall() as i64));
    Ok(inode)
}

/// From now on, the blank disk `top` is only in memory.
pub(in crate::io) fn begin_install(top: &Inode) {
    top.stored.set(None);
}

/// Gives the simulator all files at once, with numbers from `first_number` on.
pub(in crate::io) fn finish_install(kernel: &mut Kernel, top: &Rc<Inode>, first_number: u64) -> Result<()> {
    top.stored.set(Some(TOP));
    kernel.output.call(&Call::SetMode { file: TOP, mode: top.mode.get() & !libc::S_IFMT });
    let mut file = first_number;
    let mut directories = vec![(TOP, Rc::clone(top))];
    while let Some((directory, parent)) = directories.pop() {
        for (name, inode) in parent.directory()?.entries.borrow().iter() {
            if let Some(known) = inode.stored.get() {
                report_link(kernel, directory, name, known)?;
                continue;
            }
            report_creation(kernel, directory, name, inode, file)?;
            match &inode.body {
                Body::Directory(_) => directories.push((file, Rc::clone(inode))),
                Body::File(content) if inode.size() > 0 => {
                    let content = content.borrow();
                    kernel.output.call(&Call::Resize { file, size: content.size() });
                    for part in content.written_parts(&(0..content.size())) {
                        report_bytes(kernel, file, &content, part)?;
                    }
                }
                _ => {}
            }
            file += 1;
        }
    }
    kernel.output.call(&Call::Install);
    Ok(())
}
