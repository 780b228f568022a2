//! Turns this real process into two, of which the new one is the first process of a host of its own.
//!
//! A fork copies only private memory. So the checkpoint gets new files in place of all that are in memory, among them the heap.

use super::{call, heap, turns, vdso};
use rustix::fs::{MemfdFlags, OFlags, SeekFrom};
use rustix::io::Errno;
use std::io::{Read, Write};
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};

/// Which of the two hosts a process belongs to after a checkpoint.
pub(crate) enum Side {
    /// With the real id of the new host's process, and the bytes of the files that were copied.
    Original { copy: u32, bytes: u64 },
    /// The new host, whose mappings of in-memory files still refer to the original's files.
    Checkpoint,
}

/// Whether a checkpoint gets a file of its own in place of this one. Inputs are open only for reading.
fn is_in_memory(file: BorrowedFd<'_>) -> bool {
    rustix::fs::fcntl_getfl(file).is_ok_and(|flags| flags.contains(OFlags::RDWR))
        && rustix::fs::fcntl_get_seals(file).is_ok()
}

/// The checkpoint has these as its stdin, stdout and stderr, and joins this process group or leads a new one.
/// It is no child of the original.
///
/// # Safety
/// No mutable reference into the heap may be in use: the compiler could keep its changes from memory until after the checkpoint.
pub(super) unsafe fn checkpoint_host(streams: &[OwnedFd; 3], group: Option<u32>) -> Result<Side, Errno> {
    let mut files = Vec::new();
    for number in open_descriptors()?.into_iter().filter(|number| is_in_memory(borrow(*number))) {
        files.push((number, rustix::fs::memfd_create(c"copy", MemfdFlags::CLOEXEC)?));
    }
    let (mut from_copy, mut to_original) = std::io::pipe().map_err(|_| Errno::MFILE)?;
    // From here to the forks, the heap must not change.
    let bytes =
        files.iter().map(|(number, new)| copy_file(borrow(*number), new.as_fd())).sum::<Result<_, _>>()?;
    // The first process can give the copy its own parent. Any other needs a second fork, so that the copy is adopted.
    let is_first = turns::is_first();
    let child = fork(if is_first { libc::CLONE_PARENT } else { 0 })?;
    if child != 0 {
        drop(to_original);
        let mut id = [0; 4];
        let answer = from_copy.read_exact(&mut id);
        if !is_first {
            // SAFETY: It changes no memory.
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
    // SAFETY: It changes no memory.
    unsafe { call(libc::SYS_setpgid, [0, group.unwrap_or(0).into()]) }.map(drop)
}

/// Returns 0 in the child, which has a table of descriptors of its own.
fn fork(flags: i32) -> Result<u64, Errno> {
    // SAFETY: The process has one thread, and the callers keep the two from using one heap at once.
    unsafe { call(libc::SYS_clone, [(flags | libc::SIGCHLD) as u64]) }
}

/// Without the standard streams.
fn open_descriptors() -> Result<Vec<RawFd>, Errno> {
    let entries = std::fs::read_dir("/proc/self/fd").map_err(|_| Errno::NOENT)?;
    let listed = Vec::from_iter(entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()));
    // SAFETY: It changes no memory. The list has the descriptor by which it was read, which is closed by now.
    let is_open =
        |number: RawFd| unsafe { call(libc::SYS_fcntl, [number as u64, libc::F_GETFD as u64]) }.is_ok();
    Ok(listed.into_iter().filter(|number| 2 < *number && is_open(*number)).collect())
}

fn borrow(number: RawFd) -> BorrowedFd<'static> {
    // SAFETY: It is one of the open descriptors, and none is closed during a checkpoint.
    unsafe { BorrowedFd::borrow_raw(number) }
}

/// Keeps the holes, and returns the number of the other bytes. It does not use the heap.
fn copy_file(from: BorrowedFd<'_>, to: BorrowedFd<'_>) -> Result<u64, Errno> {
    rustix::fs::ftruncate(to, rustix::fs::fstat(from)?.st_size as u64)?;
    let (mut position, mut bytes) = (0, 0);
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
