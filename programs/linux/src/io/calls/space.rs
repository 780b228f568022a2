//! Implements the system calls that resize a file, allocate its space, or sync it to the disk.

use super::arguments::inode_at;
use crate::io::descriptors::description;
use crate::io::errors::{only_flags, require};
use crate::io::files::changes::{self, SIZE_MAX};
use crate::io::files::content::BLOCK;
use crate::io::files::inode::Inode;
use crate::io::files::layers::store_bytes;
use crate::io::files::mappings::report_mapped_writes;
use crate::io::files::syncs::{self, Request, Scope};
use crate::io::files::volume::VolumeKind;
use crate::io::regular::check_size_limit;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};

pub(crate) fn truncate(kernel: &mut Kernel, path: Address, size: i64) -> Outcome {
    require(0 <= size, Errno::INVAL)?;
    let inode = inode_at(kernel, libc::AT_FDCWD, path, 0)?;
    require(!inode.is_directory(), Errno::ISDIR)?;
    inode.check_access(kernel.credentials(), libc::W_OK)?;
    store_bytes(kernel, &inode)?;
    resize(kernel, &inode, size as u64)
}

pub(crate) fn ftruncate(kernel: &mut Kernel, fd: i32, size: i64) -> Outcome {
    require(0 <= size, Errno::INVAL)?;
    let description = description(kernel, fd)?;
    require(description.is_writable(), Errno::INVAL)?;
    resize(kernel, &description.inode, size as u64)
}

fn resize(kernel: &mut Kernel, inode: &Inode, size: u64) -> Outcome {
    if inode.content()?.borrow().size() < size {
        check_size_limit(kernel, size)?;
    }
    report_mapped_writes(kernel)?;
    changes::resize(kernel, inode, size).map(|()| 0)
}

pub(crate) fn fallocate(kernel: &mut Kernel, fd: i32, mode: i32, offset: i64, length: i64) -> Outcome {
    const PUNCH_HOLE: i32 = libc::FALLOC_FL_PUNCH_HOLE | libc::FALLOC_FL_KEEP_SIZE;
    let description = description(kernel, fd)?;
    require(0 <= offset && 0 < length, Errno::INVAL)?;
    if mode == libc::FALLOC_FL_COLLAPSE_RANGE || mode == libc::FALLOC_FL_INSERT_RANGE {
        return Err(kernel.lacks("moving the blocks of a file", Errno::OPNOTSUPP));
    }
    let only_allocates_or_zeroes = mode & !(libc::FALLOC_FL_KEEP_SIZE | libc::FALLOC_FL_ZERO_RANGE) == 0;
    require(mode == PUNCH_HOLE || only_allocates_or_zeroes, Errno::OPNOTSUPP)?;
    require(description.is_writable(), Errno::BADF)?;
    let inode = &description.inode;
    let bytes = offset as u64..offset as u64 + length as u64;
    require(inode.kind() != libc::S_IFIFO, Errno::SPIPE)?;
    require(inode.content().is_ok(), Errno::NODEV)?;
    require(bytes.end <= SIZE_MAX, Errno::FBIG)?;
    report_mapped_writes(kernel)?;
    if mode != PUNCH_HOLE {
        changes::allocate(inode, &bytes)?;
    }
    if mode == PUNCH_HOLE || mode & libc::FALLOC_FL_ZERO_RANGE != 0 {
        changes::erase(kernel, inode, &bytes, mode == PUNCH_HOLE)?;
    }
    if mode & libc::FALLOC_FL_KEEP_SIZE == 0 && inode.size() < bytes.end {
        resize(kernel, inode, bytes.end)
    } else {
        Ok(0)
    }
}

/// Begins the syncs that `scopes` returns, or resumes the ones that an earlier attempt of this call began.
fn sync_scopes<S: IntoIterator<Item = Request>>(
    kernel: &mut Kernel,
    scopes: impl FnOnce(&mut Kernel) -> Result<S>,
) -> Outcome {
    syncs::resume(kernel).unwrap_or_else(|| {
        let scopes = scopes(kernel)?;
        syncs::begin(kernel, scopes, 0)
    })
}

fn sync_file(kernel: &mut Kernel, fd: i32, scope: fn(&Inode, u64) -> Scope) -> Outcome {
    sync_scopes(kernel, |kernel| {
        let description = description(kernel, fd)?;
        let inode = &description.inode;
        let is_file = description.endpoint.is_none() || inode.kind() == libc::S_IFREG;
        require(is_file && inode.volume.kind != VolumeKind::Proc, Errno::INVAL)?;
        Ok(inode
            .on_disk()
            .map(|file| Request { scope: scope(inode, file), description: Some(description.id) }))
    })
}

pub(crate) fn fsync(kernel: &mut Kernel, fd: i32) -> Outcome {
    sync_file(kernel, fd, |_, file| Scope::File(file))
}

/// For a directory, this is a full sync, because its entries are its data.
pub(crate) fn fdatasync(kernel: &mut Kernel, fd: i32) -> Outcome {
    const TO_END: u64 = 0;
    sync_file(kernel, fd, |inode, file| {
        if inode.is_directory() { Scope::File(file) } else { Scope::Data { file, offset: 0, length: TO_END } }
    })
}

pub(crate) fn syncfs(kernel: &mut Kernel, fd: i32) -> Outcome {
    sync_scopes(kernel, |kernel| {
        let description = description(kernel, fd)?;
        let request = Request { scope: Scope::Everything, description: Some(description.id) };
        Ok(description.inode.on_disk().is_some().then_some(request))
    })
}

/// Unlike `fsync`, `sync` has no way to report an I/O error.
pub(crate) fn sync(kernel: &mut Kernel) -> Outcome {
    let request = Request { scope: Scope::Everything, description: None };
    let outcome =
        sync_scopes(kernel, |kernel| Ok(kernel.io.fixed().data.on_disk().is_some().then_some(request)));
    if crate::io::errors::is_error(&outcome, Errno::IO) { Ok(0) } else { outcome }
}

pub(crate) fn msync(kernel: &mut Kernel, address: Address, length: u64, flags: i32) -> Outcome {
    const SYNC_AND_ASYNC: i32 = libc::MS_SYNC | libc::MS_ASYNC;
    only_flags(flags, SYNC_AND_ASYNC | libc::MS_INVALIDATE)?;
    require(flags & SYNC_AND_ASYNC != SYNC_AND_ASYNC && address.is_multiple_of(BLOCK), Errno::INVAL)?;
    sync_scopes(kernel, |kernel| {
        let parts = kernel.memory.files_in(address, length)?;
        if flags & libc::MS_SYNC == 0 {
            return Ok(Vec::new());
        }
        let scopes = parts.into_iter().filter_map(|(mapped, offset, length)| {
            let (file, description) = kernel.io.mappings.origin(&mapped)?;
            Some(Request { scope: Scope::Data { file, offset, length }, description })
        });
        Ok(Vec::from_iter(scopes))
    })
}

/// This call doesn't flush the disk's cache, so it makes nothing durable.
pub(crate) fn sync_file_range(kernel: &mut Kernel, fd: i32, offset: i64, length: i64, flags: i32) -> Outcome {
    const KNOWN: u32 =
        libc::SYNC_FILE_RANGE_WAIT_BEFORE | libc::SYNC_FILE_RANGE_WRITE | libc::SYNC_FILE_RANGE_WAIT_AFTER;
    only_flags(flags, KNOWN as i32)?;
    advise(kernel, fd, 0 <= offset && 0 <= length)
}

pub(crate) fn fadvise(kernel: &mut Kernel, fd: i32, _offset: i64, length: i64, advice: i32) -> Outcome {
    advise(kernel, fd, 0 <= length && (libc::POSIX_FADV_NORMAL..=libc::POSIX_FADV_NOREUSE).contains(&advice))
}

pub(crate) fn readahead(kernel: &mut Kernel, fd: i32) -> Outcome {
    let description = description(kernel, fd)?;
    require(description.is_readable(), Errno::BADF)?;
    require(description.inode.kind() == libc::S_IFREG, Errno::INVAL).map(|()| 0)
}

/// Validates a cache hint, which has no other effect.
fn advise(kernel: &mut Kernel, fd: i32, is_valid: bool) -> Outcome {
    require(description(kernel, fd)?.inode.kind() != libc::S_IFIFO, Errno::SPIPE)?;
    require(is_valid, Errno::INVAL).map(|()| 0)
}
