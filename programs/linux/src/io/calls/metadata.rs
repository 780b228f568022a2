//! Implements the system calls that read and set the permissions, owners and times of files.

use super::arguments::inode_at;
use crate::io::descriptors::{any_description, description};
use crate::io::errors::{only_flags, require};
use crate::io::files::inode::Times;
use crate::io::files::layers::store;
use crate::io::files::permissions::{set_owner, set_permissions};
use crate::io::files::status::{Status, VolumeStatus};
use crate::io::files::times::file_time;
use crate::io::files::watches::notify;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};
use crate::time::clock::{SECOND, Timespec, Timeval};
use std::rc::Rc;

const LOOKUP_FLAGS: i32 = libc::AT_SYMLINK_NOFOLLOW | libc::AT_EMPTY_PATH;
const STATUS_FLAGS: i32 = LOOKUP_FLAGS | libc::AT_NO_AUTOMOUNT | libc::AT_STATX_SYNC_TYPE;

pub(crate) fn fstat(kernel: &mut Kernel, fd: i32, status: Address) -> Outcome {
    let description = any_description(kernel, fd)?;
    kernel.memory.write(status, &Status::of(&description.inode)).map(|()| 0)
}

pub(crate) fn fstatat(kernel: &mut Kernel, at: i32, path: Address, status: Address, flags: i32) -> Outcome {
    only_flags(flags, STATUS_FLAGS)?;
    let inode = inode_at(kernel, at, path, flags)?;
    kernel.memory.write(status, &Status::of(&inode)).map(|()| 0)
}

pub(crate) fn statx(
    kernel: &mut Kernel,
    at: i32,
    path: Address,
    flags: i32,
    mask: i32,
    status: Address,
) -> Outcome {
    only_flags(flags, STATUS_FLAGS)?;
    require(0 <= mask, Errno::INVAL)?;
    let inode = inode_at(kernel, at, path, flags)?;
    kernel.memory.write(status, &Status::of(&inode).extended(inode.times.get().created)).map(|()| 0)
}

pub(crate) fn statfs(kernel: &mut Kernel, path: Address, status: Address) -> Outcome {
    let inode = inode_at(kernel, libc::AT_FDCWD, path, 0)?;
    kernel.memory.write(status, &VolumeStatus::of(&inode)).map(|()| 0)
}

pub(crate) fn fstatfs(kernel: &mut Kernel, fd: i32, status: Address) -> Outcome {
    let description = any_description(kernel, fd)?;
    kernel.memory.write(status, &VolumeStatus::of(&description.inode)).map(|()| 0)
}

pub(crate) fn faccessat2(kernel: &mut Kernel, at: i32, path: Address, access: i32, flags: i32) -> Outcome {
    only_flags(access, libc::R_OK | libc::W_OK | libc::X_OK)?;
    only_flags(flags, LOOKUP_FLAGS | libc::AT_EACCESS)?;
    let own_credentials = Rc::clone(&kernel.thread().credentials);
    // Without `AT_EACCESS`, the check uses the real user instead of the effective one.
    if flags & libc::AT_EACCESS == 0 {
        kernel.thread_mut().credentials = Rc::new(own_credentials.of_real_user());
    }
    let result =
        inode_at(kernel, at, path, flags).and_then(|inode| inode.check_access(kernel.credentials(), access));
    kernel.thread_mut().credentials = own_credentials;
    result.map(|()| 0)
}

pub(crate) fn fchmod(kernel: &mut Kernel, fd: i32, mode: u32) -> Outcome {
    let description = description(kernel, fd)?;
    set_permissions(kernel, &description.inode, mode).map(|()| 0)
}

pub(crate) fn fchmodat2(kernel: &mut Kernel, at: i32, path: Address, mode: u32, flags: i32) -> Outcome {
    only_flags(flags, LOOKUP_FLAGS)?;
    let inode = inode_at(kernel, at, path, flags)?;
    require(inode.kind() != libc::S_IFLNK, Errno::OPNOTSUPP)?;
    set_permissions(kernel, &inode, mode).map(|()| 0)
}

pub(crate) fn fchown(kernel: &mut Kernel, fd: i32, user: u32, group: u32) -> Outcome {
    let description = description(kernel, fd)?;
    set_owner(kernel, &description.inode, [user, group]).map(|()| 0)
}

pub(crate) fn fchownat(
    kernel: &mut Kernel,
    at: i32,
    path: Address,
    user: u32,
    group: u32,
    flags: i32,
) -> Outcome {
    only_flags(flags, LOOKUP_FLAGS)?;
    let inode = inode_at(kernel, at, path, flags)?;
    set_owner(kernel, &inode, [user, group]).map(|()| 0)
}

pub(crate) fn utimensat(kernel: &mut Kernel, at: i32, path: Address, times: Address, flags: i32) -> Outcome {
    let times = kernel.memory.read_optional(times)?;
    set_times(kernel, at, path, times, flags)
}

pub(crate) fn futimesat(kernel: &mut Kernel, at: i32, path: Address, times: Address) -> Outcome {
    let convert = |time: Timeval| Timespec {
        seconds: time.seconds,
        nanoseconds: time.microseconds.saturating_mul(1_000),
    };
    let times = kernel.memory.read_optional::<[Timeval; 2]>(times)?.map(|times| times.map(convert));
    set_times(kernel, at, path, times, 0)
}

pub(crate) fn utime(kernel: &mut Kernel, path: Address, times: Address) -> Outcome {
    let convert = |seconds| Timespec { seconds, nanoseconds: 0 };
    let times = kernel.memory.read_optional::<[i64; 2]>(times)?.map(|times| times.map(convert));
    set_times(kernel, libc::AT_FDCWD, path, times, 0)
}

/// Sets a file's access and modification times, in that order. `None` sets both to the current time.
fn set_times(
    kernel: &mut Kernel,
    at: i32,
    path: Address,
    times: Option<[Timespec; 2]>,
    flags: i32,
) -> Outcome {
    only_flags(flags, LOOKUP_FLAGS)?;
    let inode = if path == 0 && at != libc::AT_FDCWD {
        Rc::clone(&description(kernel, at)?.inode)
    } else {
        inode_at(kernel, at, path, flags)?
    };
    let now = file_time(kernel);
    let before = inode.times.get();
    // Resolves one of the two requested times. `old` is the file's current value of it.
    let new_time = |index: usize, old: i64| -> Result<i64> {
        let Some(Timespec { seconds, nanoseconds }) = times.map(|times| times[index]) else { return Ok(now) };
        match nanoseconds {
            libc::UTIME_NOW => Ok(now),
            libc::UTIME_OMIT => Ok(old),
            0..1_000_000_000 => Ok(seconds.saturating_mul(SECOND as i64).saturating_add(nanoseconds)),
            _ => Err(Errno::INVAL.into()),
        }
    };
    let is_touch = times.iter().flatten().all(|time| time.nanoseconds == libc::UTIME_NOW);
    let times = Times {
        accessed: new_time(0, before.accessed)?,
        modified: new_time(1, before.modified)?,
        changed: now,
        ..before
    };
    if inode.kind() != libc::S_IFCHR {
        inode.check_mount()?;
    }
    if !kernel.credentials().acts_as(inode.owner.get()) {
        // Other users may only set both times to now, and need write access for that.
        require(is_touch, Errno::PERM)?;
        inode.check_access(kernel.credentials(), libc::W_OK)?;
    }
    store(kernel, &inode)?;
    inode.set_times(kernel, times);
    notify(kernel, &inode, libc::IN_ATTRIB);
    Ok(0)
}
