//! Reads and writes regular files at a position, including direct and synchronous I/O.

use super::buffers::Buffers;
use super::description::{Description, View};
use super::errors::require;
use super::files::changes::{self, PART_SIZE};
use super::files::failed_reads::readable_length;
use super::files::inode::Body;
use super::files::mappings::report_mapped_writes;
use super::files::reports::report_read;
use super::files::status::SECTOR;
use super::files::syncs::{self, Request, Scope};
use super::files::volume::VolumeKind;
use super::files::watches::notify;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Outcome, Result, Stop};

/// Reads up to `most` bytes at `offset`.
pub(super) fn read_at(
    kernel: &mut Kernel,
    description: &Description,
    offset: u64,
    most: usize,
) -> Result<Vec<u8>> {
    match &description.inode.body {
        _ if let Ok(content) = description.inode.content() => content.borrow().read(offset, most),
        Body::Input(input) => input.read(kernel, offset, most),
        Body::Text(text) => {
            let mut view = description.view.borrow_mut();
            if offset == 0 || !matches!(*view, View::Text(_)) {
                *view = View::Text(text.read(kernel));
            }
            let View::Text(bytes) = &*view else { unreachable!("it has just been set") };
            Ok(bytes.iter().skip(offset as usize).take(most).copied().collect())
        }
        _ => Err(Errno::ISDIR.into()),
    }
}

fn check_range(buffers: &Buffers, offset: u64) -> Result<()> {
    let end = offset.checked_add(buffers.left() as u64);
    require(end.is_some_and(|end| i64::try_from(end).is_ok()), Errno::INVAL)
}

fn check_alignment(description: &Description, buffers: &Buffers, offset: u64) -> Result<()> {
    let is_direct = description.has_flag(libc::O_DIRECT) && description.inode.volume.kind == VolumeKind::Disk;
    if !is_direct {
        return Ok(());
    }
    require(offset.is_multiple_of(SECTOR) && buffers.is_aligned(SECTOR as usize), Errno::INVAL)
}

/// Repeats a step that returns whether more can follow. An error counts only if no byte has been transferred.
fn in_parts(buffers: &mut Buffers, mut step: impl FnMut(&mut Buffers) -> Result<bool>) -> Outcome {
    loop {
        match step(buffers) {
            Ok(true) if buffers.left() > 0 => {}
            Ok(_) => return Ok(buffers.done() as u64),
            Err(Stop::Error(_)) if buffers.done() > 0 => return Ok(buffers.done() as u64),
            Err(stop) => return Err(stop),
        }
    }
}

/// Reads into the buffers. Without a `position`, it uses and advances the description's offset.
pub(super) fn read(
    kernel: &mut Kernel,
    description: &Description,
    buffers: &mut Buffers,
    position: Option<u64>,
) -> Outcome {
    let offset = position.unwrap_or(description.offset.get());
    check_range(buffers, offset)?;
    // The end of a file need not be aligned.
    if offset < description.inode.size() {
        check_alignment(description, buffers, offset)?;
    }
    report_read(kernel, &description.inode);
    let length = readable_length(kernel, description, offset, buffers.left())?;
    let count = in_parts(buffers, |buffers| {
        let most = (length - buffers.done()).min(PART_SIZE);
        let bytes = read_at(kernel, description, offset + buffers.done() as u64, most)?;
        Ok(buffers.fill(kernel, &bytes)? == PART_SIZE)
    })?;
    if position.is_none() {
        description.offset.set(offset + count);
    }
    if count > 0 {
        notify(kernel, &description.inode, libc::IN_ACCESS);
    }
    Ok(count)
}

/// Returns the file size that `RLIMIT_FSIZE` allows. If that is less than `needed`, it raises `SIGXFSZ` and fails.
pub(super) fn check_size_limit(kernel: &mut Kernel, needed: u64) -> Result<u64> {
    let limit = kernel.process().limits[libc::RLIMIT_FSIZE as usize].soft;
    if limit < needed {
        kernel.raise(libc::SIGXFSZ);
        return Err(Errno::FBIG.into());
    }
    Ok(limit)
}

/// Writes the buffers, and then syncs them if the flags ask for it. `flags` can add `O_APPEND`, `O_SYNC` or `O_DSYNC`
/// to the description's flags. `on_written` is called with the number of bytes before any sync.
pub(super) fn write(
    kernel: &mut Kernel,
    description: &Description,
    buffers: &mut Buffers,
    position: Option<u64>,
    flags: i32,
    on_written: impl FnOnce(&mut Kernel, u64) -> Result<()>,
) -> Outcome {
    if let Some(outcome) = syncs::resume(kernel) {
        return outcome;
    }
    let inode = &description.inode;
    let flags = flags | description.flags.get();
    if let Body::Text(text) = &inode.body {
        let bytes = buffers.take(kernel, PART_SIZE)?;
        text.write(kernel, &bytes);
        return Ok(bytes.len() as u64);
    }
    let offset =
        if flags & libc::O_APPEND != 0 { inode.size() } else { position.unwrap_or(description.offset.get()) };
    check_range(buffers, offset)?;
    check_alignment(description, buffers, offset)?;
    if buffers.left() == 0 {
        return Ok(0);
    }
    // Fail only if not even one byte fits. Otherwise the write stops at the limit.
    let limit = check_size_limit(kernel, offset + 1)?;
    report_mapped_writes(kernel)?;
    let count = in_parts(buffers, |buffers| {
        let start = offset + buffers.done() as u64;
        let bytes = buffers.peek(kernel, (limit - start).min(PART_SIZE as u64) as usize)?;
        let count = changes::write(kernel, inode, start, &bytes)?;
        buffers.advance(count);
        Ok(count == PART_SIZE)
    })?;
    if position.is_none() {
        description.offset.set(offset + count);
    }
    on_written(kernel, count)?;
    // `O_SYNC` includes the bit of `O_DSYNC`, so it masks both.
    let scope = inode.on_disk().and_then(|file| match flags & libc::O_SYNC {
        libc::O_SYNC => Some(Scope::File(file)),
        libc::O_DSYNC => Some(Scope::Data { file, offset, length: count }),
        _ => None,
    });
    syncs::begin(kernel, scope.map(|scope| Request { scope, description: Some(description.id) }), count)
}
