//! Reads, writes, maps and protects the program's part of this real process's memory. Every function refuses addresses
//! outside that part.

use super::cpu::seaworthy_copy;
use super::{HIGH_DATA, PROGRAM_END, call, vdso};
use rustix::io::Errno;
use std::fs::File;
use std::io;
use std::ops::{Deref, Range};
use std::os::fd::{AsRawFd, BorrowedFd};
use std::os::unix::fs::FileExt;

/// The addresses at which a program can map memory.
pub(crate) const MAPPABLE: [Range<u64>; 2] = [0x1_0000..vdso::ADDRESS, HIGH_DATA];

pub(crate) fn is_mappable(range: &Range<u64>) -> bool {
    MAPPABLE.iter().any(|area| area.start <= range.start && range.start <= range.end && range.end <= area.end)
}

fn is_in_program(address: u64, length: usize) -> bool {
    address.checked_add(length as u64).is_some_and(|end| end <= PROGRAM_END || is_mappable(&(address..end)))
}

/// Copies from the program's memory, and returns how many bytes were read before any fault.
pub(crate) fn read(address: u64, to: &mut [u8]) -> usize {
    if !is_in_program(address, to.len()) {
        return 0;
    }
    // SAFETY: The target is a slice, and a fault at the source ends the copy.
    to.len() - unsafe { seaworthy_copy(to.as_mut_ptr(), address as *const u8, to.len()) }
}

/// Copies to the program's memory, and returns how many bytes were written before any fault.
pub(crate) fn write(address: u64, from: &[u8]) -> usize {
    if !is_in_program(address, from.len()) {
        return 0;
    }
    // SAFETY: The target is the program's memory, and a fault there ends the copy.
    from.len() - unsafe { seaworthy_copy(address as *mut u8, from.as_ptr(), from.len()) }
}

/// Reads a page whatever its protection is, as a debugger does.
pub(crate) fn read_protected(address: u64, to: &mut [u8]) -> io::Result<()> {
    own_memory(address, to.len())?.read_exact_at(to, address)
}

/// Writes a private page whatever its protection is.
pub(crate) fn write_protected(address: u64, from: &[u8]) -> io::Result<()> {
    own_memory(address, from.len())?.write_all_at(from, address)
}

fn own_memory(address: u64, length: usize) -> io::Result<File> {
    if !is_in_program(address, length) {
        return Err(Errno::FAULT.into());
    }
    File::options().read(true).write(true).open("/proc/self/mem")
}

/// The start and length of a range, if it is mappable.
fn start_and_length(range: &Range<u64>) -> Result<(u64, u64), Errno> {
    if is_mappable(range) { Ok((range.start, range.end - range.start)) } else { Err(Errno::NOMEM) }
}

/// Refuses executable pages above [`PROGRAM_END`].
fn check_protection(range: &Range<u64>, protection: i32) -> Result<(), Errno> {
    if protection & libc::PROT_EXEC == 0 || range.end <= PROGRAM_END { Ok(()) } else { Err(Errno::PERM) }
}

/// Maps a file from an offset, or zeros, over whatever is in `range`.
pub(crate) fn map(
    range: &Range<u64>,
    protection: i32,
    is_shared: bool,
    file: Option<(BorrowedFd<'_>, u64)>,
) -> Result<(), Errno> {
    let (start, length) = start_and_length(range)?;
    check_protection(range, protection)?;
    let sharing = if is_shared { libc::MAP_SHARED } else { libc::MAP_PRIVATE };
    let (kind, fd, offset) = match file {
        Some((fd, offset)) => (libc::MAP_FILE, fd.as_raw_fd(), offset),
        None => (libc::MAP_ANONYMOUS, -1, 0),
    };
    let flags = libc::MAP_FIXED | libc::MAP_NORESERVE | sharing | kind;
    // SAFETY: The range is the program's.
    unsafe { call(libc::SYS_mmap, [start, length, protection as u64, flags as u64, fd as u64, offset]) }
        .map(drop)
}

pub(crate) fn unmap(range: &Range<u64>) -> Result<(), Errno> {
    let (start, length) = start_and_length(range)?;
    // SAFETY: The range is the program's.
    unsafe { call(libc::SYS_munmap, [start, length]) }.map(drop)
}

pub(crate) fn protect(range: &Range<u64>, protection: i32) -> Result<(), Errno> {
    check_protection(range, protection)?;
    let (start, length) = start_and_length(range)?;
    // SAFETY: The range is the program's.
    unsafe { call(libc::SYS_mprotect, [start, length, protection as u64]) }.map(drop)
}

pub(crate) fn advise(range: &Range<u64>, advice: i32) -> Result<(), Errno> {
    let (start, length) = start_and_length(range)?;
    // SAFETY: The range is the program's.
    unsafe { call(libc::SYS_madvise, [start, length, advice as u64]) }.map(drop)
}

/// Moves or resizes a mapping that has this protection.
pub(crate) fn remap(from: &Range<u64>, to: &Range<u64>, protection: i32) -> Result<(), Errno> {
    check_protection(to, protection)?;
    let (old, old_length) = start_and_length(from)?;
    let (new, new_length) = start_and_length(to)?;
    let flags = if old == new { 0 } else { libc::MREMAP_MAYMOVE | libc::MREMAP_FIXED };
    // SAFETY: Both ranges are the program's.
    unsafe { call(libc::SYS_mremap, [old, old_length, new_length, flags as u64, new]) }.map(drop)
}

/// How many page faults this real process has had.
pub(crate) fn fault_count() -> u64 {
    let mut usage = std::mem::MaybeUninit::<libc::rusage>::zeroed();
    // SAFETY: Linux writes only to `usage`, which has only integers and so is valid as zeros too.
    let usage = unsafe {
        call(libc::SYS_getrusage, [libc::RUSAGE_SELF as u64, usage.as_mut_ptr() as u64])
            .expect("the arguments are valid");
        usage.assume_init()
    };
    (usage.ru_minflt + usage.ru_majflt) as u64
}

/// The bytes of a file, mapped for the kernel. It exists only in this real process, so it must not outlive a turn.
///
/// It assumes that no process outside the host changes the file meanwhile, as Linux does for a loaded library. Copying
/// the file instead would cost the program's whole size for every backtrace and stall.
pub(crate) struct FileView {
    address: u64,
    length: usize,
}

impl FileView {
    pub(crate) fn of(file: BorrowedFd<'_>) -> Result<Self, Errno> {
        let length = rustix::fs::fstat(file)?.st_size as u64;
        let protection = libc::PROT_READ as u64;
        let flags = libc::MAP_PRIVATE as u64;
        // SAFETY: Linux chooses unused addresses.
        let address =
            unsafe { call(libc::SYS_mmap, [0, length, protection, flags, file.as_raw_fd() as u64]) }?;
        Ok(Self { address, length: length as usize })
    }
}

impl Deref for FileView {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        // SAFETY: The mapping lives as long as `self`. No program runs while the kernel looks at a file, and the type
        // states its assumption about other processes.
        unsafe { std::slice::from_raw_parts(self.address as *const u8, self.length) }
    }
}

impl Drop for FileView {
    fn drop(&mut self) {
        // SAFETY: No slice of the mapping is left.
        let _ = unsafe { call(libc::SYS_munmap, [self.address, self.length as u64]) };
    }
}
