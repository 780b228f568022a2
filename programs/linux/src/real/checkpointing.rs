//! Forks this real process into a checkpoint, which becomes the first process of a separate host.
//!
//! A fork copies only private memory, so the checkpoint also gets its own copy of every in-memory file, including the
//! heap.

use super::{call, heap, turns, vdso};
use rustix::fs::{MemfdFlags, OFlags, SeekFrom};
use rustix::io::Errno;
use std::io::{Read, Write};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};

/// Which of the two hosts a process belongs to after a checkpoint.
pub(crate) enum Side {
    /// The existing host. `copy` is the real process id of the new host, and `bytes` is the size of the copied files.
    Original { copy: u32, bytes: u64 },
    /// The new host, whose mappings of in-memory files still refer to the original's files.
    Checkpoint,
}

/// Whether this is an in-memory file, which a checkpoint must copy. Inputs are excluded, because they are read-only.
fn is_in_memory(file: BorrowedFd<'_>) -> bool {
    rustix::fs::fcntl_getfl(file).is_ok_and(|flags| flags.contains(OFlags::RDWR))
        && rustix::fs::fcntl_get_seals(file).is_ok()
}

/// Creates a checkpoint with `streams` as its stdin, stdout and stderr. It joins the process `group` or leads a new
/// one, and isn't a child of the original.
///
/// # Safety
/// No mutable reference into the heap may be in use, because the compiler could delay its writes until after the
/// checkpoint.
pub(super) unsafe fn checkpoint_host(streams: &[OwnedFd; 3], group: Option<u32>) -> Result<Side, Errno> {
    let mut files = Vec::new();
    for number in open_descriptors()?.into_iter().filter(|number| is_in_memory(borrow(*number))) {
        files.push((number, rustix::fs::memfd_create(c"copy", MemfdFlags::CLOEXEC)?));
    }
    let (mut from_copy, mut to_original) = std::io::pipe().map_err(|_| Errno::MFILE)?;
    // From here to the forks, the heap must not change.
    let bytes =
        files.iter().map(|(number, new)| copy_file(borrow(*number), new.as_fd())).sum::<Result<_, _>>()?;
    // The first process can make the copy its sibling. Any other process needs a second fork, so that the copy is
    // orphaned and adopted.
    let is_first = turns::is_first();
    let child = fork(if is_first { libc::CLONE_PARENT } else { 0 })?;
    if child != 0 {
        drop(to_original);
        let mut id = [0; 4];
        let answer = from_copy.read_exact(&mut id);
        if !is_first {
            // SAFETY: The call changes no memory.
            unsafe { call(libc::SYS_wait4, [child]) }?;
        }
        return answer.map(|()| Side::Original { copy: u32::from_ne_bytes(id), bytes }).or(Err(Errno::AGAIN));
    }
    // The original waits for the id, so the heap that this process still shares with it stays as it is.
    let new_files = files.iter().map(|(number, new)| (*number, new)).chain((0..).zip(streams));
    let is_ready = (is_first || fork(0) == Ok(0))
        && separate(new_files, group).is_ok()
        && to_original.write_all(&std::process::id().to_ne_bytes()).is_ok();
    if !is_ready {
        turns::exit(0);
    }
    turns::become_first();
    Ok(Side::Checkpoint)
}

/// Gives each descriptor its new file, and leaves the original's memory and group.
fn separate<'a>(files: impl Iterator<Item = (RawFd, &'a OwnedFd)>, group: Option<u32>) -> Result<(), Errno> {
    for (number, new) in files {
        // SAFETY: The descriptor stays open, for a file with the same bytes or for a stream of the same use.
        unsafe { call(libc::SYS_dup2, [new.as_raw_fd() as u64, number as u64]) }?;
    }
    // SAFETY: The new file of the heap has the same bytes as the old one.
    unsafe { heap::map_again() }?;
    vdso::unshare_clock()?;
    // SAFETY: The call changes no memory.
    unsafe { call(libc::SYS_setpgid, [0, group.unwrap_or(0).into()]) }.map(drop)
}

/// Forks, and returns 0 in the child, which gets its own descriptor table.
fn fork(flags: i32) -> Result<u64, Errno> {
    // SAFETY: The process has one thread, and the callers keep the two from using one heap at once.
    unsafe { call(libc::SYS_clone, [(flags | libc::SIGCHLD) as u64]) }
}

/// The open descriptors, except for the standard streams.
fn open_descriptors() -> Result<Vec<RawFd>, Errno> {
    let entries = std::fs::read_dir("/proc/self/fd").map_err(|_| Errno::NOENT)?;
    let listed = Vec::from_iter(entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()));
    // SAFETY: The call changes no memory. The check is needed because the list includes the descriptor that was used to
    // read it, which is closed by now.
    let is_open =
        |number: RawFd| unsafe { call(libc::SYS_fcntl, [number as u64, libc::F_GETFD as u64]) }.is_ok();
    Ok(listed.into_iter().filter(|number| 2 < *number && is_open(*number)).collect())
}

fn borrow(number: RawFd) -> BorrowedFd<'static> {
    // SAFETY: It is one of the open descriptors, and none is closed during a checkpoint.
    unsafe { BorrowedFd::borrow_raw(number) }
}

/// Copies a file and preserves its holes, without using the heap. Returns the number of bytes copied.
fn copy_file(from: BorrowedFd<'_>, to: BorrowedFd<'_>) -> Result<u64, Errno> {
    rustix::fs::ftruncate(to, rustix::fs::fstat(from)?.st_size as u64)?;
    let mut position = 0;
    let mut bytes = 0;
    loop {
        position = match rustix::fs::seek(from, SeekFrom::Data(position)) {
            Err(Errno::NXIO) => return Ok(bytes),
            start => start?,
        };
        let end = rustix::fs::seek(from, SeekFrom::Hole(position))?;
        rustix::fs::seek(to, SeekFrom::Start(position))?;
        bytes += end - position;
        while position < end {
            let length = (end - position) as usize;
            if rustix::fs::sendfile(to, from, Some(&mut position), length)? == 0 {
                return Err(Errno::IO);
            }
        }
    }
}
