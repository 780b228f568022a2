//! Implements the older file system calls, such as `open` and `stat`, by calling their newer variants with fixed
//! arguments.

use super::{metadata, names, opening};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::Outcome;
use libc::{AT_FDCWD, AT_SYMLINK_NOFOLLOW};

pub(crate) fn open(kernel: &mut Kernel, path: Address, flags: i32, mode: u32) -> Outcome {
    opening::openat(kernel, AT_FDCWD, path, flags, mode)
}

pub(crate) fn creat(kernel: &mut Kernel, path: Address, mode: u32) -> Outcome {
    open(kernel, path, libc::O_CREAT | libc::O_WRONLY | libc::O_TRUNC, mode)
}

pub(crate) fn pipe(kernel: &mut Kernel, numbers: Address) -> Outcome {
    opening::pipe2(kernel, numbers, 0)
}

pub(crate) fn stat(kernel: &mut Kernel, path: Address, status: Address) -> Outcome {
    metadata::fstatat(kernel, AT_FDCWD, path, status, 0)
}

pub(crate) fn lstat(kernel: &mut Kernel, path: Address, status: Address) -> Outcome {
    metadata::fstatat(kernel, AT_FDCWD, path, status, AT_SYMLINK_NOFOLLOW)
}

pub(crate) fn access(kernel: &mut Kernel, path: Address, access: i32) -> Outcome {
    faccessat(kernel, AT_FDCWD, path, access)
}

pub(crate) fn faccessat(kernel: &mut Kernel, at: i32, path: Address, access: i32) -> Outcome {
    metadata::faccessat2(kernel, at, path, access, 0)
}

pub(crate) fn chmod(kernel: &mut Kernel, path: Address, mode: u32) -> Outcome {
    fchmodat(kernel, AT_FDCWD, path, mode)
}

pub(crate) fn fchmodat(kernel: &mut Kernel, at: i32, path: Address, mode: u32) -> Outcome {
    metadata::fchmodat2(kernel, at, path, mode, 0)
}

pub(crate) fn chown(kernel: &mut Kernel, path: Address, user: u32, group: u32) -> Outcome {
    metadata::fchownat(kernel, AT_FDCWD, path, user, group, 0)
}

pub(crate) fn lchown(kernel: &mut Kernel, path: Address, user: u32, group: u32) -> Outcome {
    metadata::fchownat(kernel, AT_FDCWD, path, user, group, AT_SYMLINK_NOFOLLOW)
}

pub(crate) fn utimes(kernel: &mut Kernel, path: Address, times: Address) -> Outcome {
    metadata::futimesat(kernel, AT_FDCWD, path, times)
}

pub(crate) fn mkdir(kernel: &mut Kernel, path: Address, mode: u32) -> Outcome {
    names::mkdirat(kernel, AT_FDCWD, path, mode)
}

pub(crate) fn mknod(kernel: &mut Kernel, path: Address, mode: u32) -> Outcome {
    names::mknodat(kernel, AT_FDCWD, path, mode)
}

pub(crate) fn symlink(kernel: &mut Kernel, target: Address, path: Address) -> Outcome {
    names::symlinkat(kernel, target, AT_FDCWD, path)
}

pub(crate) fn link(kernel: &mut Kernel, path: Address, new_path: Address) -> Outcome {
    names::linkat(kernel, AT_FDCWD, path, AT_FDCWD, new_path, 0)
}

pub(crate) fn unlink(kernel: &mut Kernel, path: Address) -> Outcome {
    names::unlinkat(kernel, AT_FDCWD, path, 0)
}

pub(crate) fn rmdir(kernel: &mut Kernel, path: Address) -> Outcome {
    names::unlinkat(kernel, AT_FDCWD, path, libc::AT_REMOVEDIR)
}

pub(crate) fn rename(kernel: &mut Kernel, path: Address, new_path: Address) -> Outcome {
    renameat(kernel, AT_FDCWD, path, AT_FDCWD, new_path)
}

pub(crate) fn renameat(
    kernel: &mut Kernel,
    at: i32,
    path: Address,
    new_at: i32,
    new_path: Address,
) -> Outcome {
    names::renameat2(kernel, at, path, new_at, new_path, 0)
}

pub(crate) fn readlink(kernel: &mut Kernel, path: Address, buffer: Address, room: i32) -> Outcome {
    names::readlinkat(kernel, AT_FDCWD, path, buffer, room)
}
