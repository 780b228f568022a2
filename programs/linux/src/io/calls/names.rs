//! Implements the system calls that create, remove and rename directory entries, read links, and change the working
//! directory.

use super::arguments::{inode_at, place_at};
use crate::io::descriptors::{any_description, table};
use crate::io::errors::{only_flags, require};
use crate::io::files::changes;
use crate::io::files::inode::{Body, Directory, Inode};
use crate::io::files::paths::Lookup;
use crate::io::pipe::Pipe;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, unsupported};
use crate::users::capability::SYS_CHROOT;
use std::rc::Rc;

pub(crate) fn mkdirat(kernel: &mut Kernel, at: i32, path: Address, mode: u32) -> Outcome {
    let place = place_at(kernel, at, path, Lookup::NEW_NAME)?;
    let mode = libc::S_IFDIR | mode & 0o1777 & !table(kernel).umask;
    changes::create(kernel, &place, mode, Body::Directory(Directory::default()))?;
    Ok(0)
}

pub(crate) fn mknodat(kernel: &mut Kernel, at: i32, path: Address, mode: u32) -> Outcome {
    let place = place_at(kernel, at, path, Lookup::NEW_NAME)?;
    let (kind, body) = match mode & libc::S_IFMT {
        0 | libc::S_IFREG => (libc::S_IFREG, Body::empty_file(&place.directory.volume)),
        libc::S_IFIFO => (libc::S_IFIFO, Body::Pipe(Pipe::new(kernel))),
        libc::S_IFSOCK => (libc::S_IFSOCK, Body::Other),
        libc::S_IFCHR | libc::S_IFBLK | libc::S_IFDIR => return Err(Errno::PERM.into()),
        _ => return Err(Errno::INVAL.into()),
    };
    let mode = kind | mode & 0o7777 & !table(kernel).umask;
    changes::create(kernel, &place, mode, body)?;
    Ok(0)
}

pub(crate) fn symlinkat(kernel: &mut Kernel, target: Address, at: i32, path: Address) -> Outcome {
    let target = kernel.memory.read_path(target)?;
    require(!target.is_empty(), Errno::NOENT)?;
    let place = place_at(kernel, at, path, Lookup::NEW_NAME)?;
    changes::create(kernel, &place, libc::S_IFLNK | 0o777, Body::Link(target))?;
    Ok(0)
}

pub(crate) fn linkat(
    kernel: &mut Kernel,
    at: i32,
    path: Address,
    new_at: i32,
    new_path: Address,
    flags: i32,
) -> Outcome {
    only_flags(flags, libc::AT_SYMLINK_FOLLOW | libc::AT_EMPTY_PATH)?;
    let following = if flags & libc::AT_SYMLINK_FOLLOW == 0 { libc::AT_SYMLINK_NOFOLLOW } else { 0 };
    let inode = inode_at(kernel, at, path, flags | following)?;
    let place = place_at(kernel, new_at, new_path, Lookup::NEW_NAME)?;
    require(inode.names.get() > 0 || inode.stored.get().is_none(), Errno::NOENT)?;
    changes::link(kernel, &inode, &place)?;
    Ok(0)
}

pub(crate) fn unlinkat(kernel: &mut Kernel, at: i32, path: Address, flags: i32) -> Outcome {
    only_flags(flags, libc::AT_REMOVEDIR)?;
    let place = place_at(kernel, at, path, Lookup::EXISTING_NAME)?;
    changes::remove(kernel, &place, flags == libc::AT_REMOVEDIR)?;
    Ok(0)
}

pub(crate) fn renameat2(
    kernel: &mut Kernel,
    at: i32,
    path: Address,
    new_at: i32,
    new_path: Address,
    flags: u32,
) -> Outcome {
    if flags == libc::RENAME_EXCHANGE {
        return Err(kernel.lacks("RENAME_EXCHANGE", Errno::INVAL));
    }
    only_flags(flags as i32, libc::RENAME_NOREPLACE as i32)?;
    let from = place_at(kernel, at, path, Lookup::EXISTING_NAME)?;
    let to = place_at(kernel, new_at, new_path, Lookup::NEW_NAME)?;
    changes::rename(kernel, &from, &to, flags == 0)?;
    Ok(0)
}

pub(crate) fn readlinkat(kernel: &mut Kernel, at: i32, path: Address, buffer: Address, room: i32) -> Outcome {
    require(room > 0, Errno::INVAL)?;
    let is_empty = kernel.memory.read::<u8>(path)? == 0;
    let inode = inode_at(kernel, at, path, libc::AT_SYMLINK_NOFOLLOW | libc::AT_EMPTY_PATH)?;
    let mut target = match &inode.body {
        Body::Link(target) => target.clone(),
        Body::Shortcut(inode) if inode.is_removed() => [inode.path(), b" (deleted)".to_vec()].concat(),
        Body::Shortcut(inode) => inode.path(),
        _ => return Err(if is_empty { Errno::NOENT } else { Errno::INVAL }.into()),
    };
    target.truncate(room as usize);
    kernel.memory.write_bytes(buffer, &target)?;
    Ok(target.len() as u64)
}

pub(crate) fn chdir(kernel: &mut Kernel, path: Address) -> Outcome {
    let inode = inode_at(kernel, libc::AT_FDCWD, path, 0)?;
    enter(kernel, inode)
}

pub(crate) fn fchdir(kernel: &mut Kernel, fd: i32) -> Outcome {
    let inode = Rc::clone(&any_description(kernel, fd)?.inode);
    enter(kernel, inode)
}

fn enter(kernel: &mut Kernel, inode: Rc<Inode>) -> Outcome {
    inode.directory()?;
    inode.check_access(kernel.credentials(), libc::X_OK)?;
    table(kernel).directory = inode;
    Ok(0)
}

/// Supports only the current root, because container entrypoints switch users with `chroot --userspec=USER /`.
pub(crate) fn chroot(kernel: &mut Kernel, path: Address) -> Outcome {
    let inode = inode_at(kernel, libc::AT_FDCWD, path, 0)?;
    inode.directory()?;
    require(kernel.credentials().may(SYS_CHROOT), Errno::PERM)?;
    if Rc::ptr_eq(&inode, &kernel.io.root()) {
        Ok(0)
    } else {
        Err(unsupported("a change of the root directory"))
    }
}

pub(crate) fn getcwd(kernel: &mut Kernel, buffer: Address, room: usize) -> Outcome {
    let directory = &table(kernel).directory;
    require(!directory.is_removed(), Errno::NOENT)?;
    let path = [directory.path(), vec![0]].concat();
    require(path.len() <= room, Errno::RANGE)?;
    kernel.memory.write_bytes(buffer, &path)?;
    Ok(path.len() as u64)
}

pub(crate) fn umask(kernel: &mut Kernel, mask: u32) -> Outcome {
    Ok(std::mem::replace(&mut table(kernel).umask, mask & 0o777).into())
}
