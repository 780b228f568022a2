//! Turns this real process into two, of which the new one is the first process of a host of its own.
//!
//! A fork copies only private memory. So the checkpoint gets new files in place of all that are in memory, among them the heap.

use super::{call, heap, turns, vdso};
use rustix::fs::{MemfdFlags, OFlags, SeekFrom};
use rustix::io::Errno;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};

/// Which of the two hosts a process belongs to after a checkpoint.
pub(crate) enum Side {
    /// With the bytes of the files that were copied.
    Original(u64),
    /// The new host, whose mappings of in-memory files still refer to the original's files.
    Checkpoint,
}

/// Whether a checkpoint gets a file of its own in place of this one. Inputs are open only for reading.
fn is_in_memory(file: BorrowedFd<'_>) -> bool {
    rustix::fs::fcntl_getfl(file).is_ok_and(|flags| flags.contains(OFlags::RDWR))
        && rustix::fs::fcntl_get_seals(file).is_ok()
}

/// The checkpoint has these as its stdin, stdout and stderr, and joins this process group. It is no child of the original.
///
/// # Safety
/// No mutable reference into the heap may be in use: the compiler could keep its changes from memory until after the checkpoint.
pub(super) unsafe fn checkpoint_host(streams: &[OwnedFd; 3], group: u32) -> Result<Side, Errno> {
    let mut files = Vec::new();
    for number in open_descriptors()?.into_iter().filter(|number| is_in_memory(borrow(*number))) {
        files.push((number, rustix::fs::memfd_create(c"copy", MemfdFlags::CLOEXEC)?));
    }
    // From here to the forks, the heap must not change.
    let bytes =
        files.iter().map(|(number, new)| copy_file(borrow(*number), new.as_fd())).sum::<Result<_, _>>()?;
    let middle = fork()?;
    if middle != 0 {
        let mut status = 0_i32;
        // SAFETY: The status is valid during the call.
        unsafe { call(libc::SYS_wait4, [middle, &raw mut status as u64, 0]) }?;
        return if status == 0 { Ok(Side::Original(bytes)) } else { Err(Errno::AGAIN) };
    }
    // The original waits meanwhile, so the heap that this process still shares with it stays as it is.
    let new_files = files.iter().map(|(number, new)| (*number, new));
    match separate(new_files.chain((0..).zip(streams)), group).and_then(|()| fork()) {
        Ok(0) => turns::become_first(),
        result => turns::exit(result.is_err().into()),
    }
    Ok(Side::Checkpoint)
}

/// Gives each descriptor its new file, and leaves the original's memory and group.
fn separate<'a>(files: impl Iterator<Item = (RawFd, &'a OwnedFd)>, group: u32) -> Result<(), Errno> {
    for (number, new) in files {
        // SAFETY: The descriptor stays open, for a file with the same bytes or for a stream of the same use.
        unsafe { call(libc::SYS_dup2, [new.as_raw_fd() as u64, number as u64]) }?;
    }
    // SAFETY: The new file of the heap has the same bytes as the old one.
    unsafe { heap::map_again() }?;
    vdso::unshare_clock()?;
    // SAFETY: It changes no memory.
    unsafe { call(libc::SYS_setpgid, [0, group.into()]) }.map(drop)
}

/// Returns 0 in the child, which has a table of descriptors of its own.
fn fork() -> Result<u64, Errno> {
    // SAFETY: The process has one thread, and the callers keep the two from using one heap at once.
    unsafe { call(libc::SYS_clone, [libc::SIGCHLD as u64]) }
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
