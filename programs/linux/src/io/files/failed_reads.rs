//! Injects the `fail_read` fault, in which the disk can't read one block of a file.
//!
//! Linux may write a page back and evict it at any time, so any read of stored data can reach the disk. If the disk
//! fails, the read returns the bytes before the bad block, and `EIO` only if there are none. Reading a hole never
//! fails. Linux doesn't remember the error, so a later read tries again, and here it succeeds.

use super::content::{BLOCK, blocks_of};
use crate::io::description::Description;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};
use seaworthy_wire::host::machine::MachineChange;
use std::ops::Range;

#[derive(Clone, Copy)]
pub(in crate::io) enum FailingRead {
    /// Counts down to the read that chooses the block.
    Nth(u32),
    /// A bad block in the file with this simulator number. It stays bad until a read has failed with `EIO`.
    Block { file: u64, start: u64 },
}

/// How many of the `wanted` bytes at `offset` a read can return.
pub(in crate::io) fn readable_length(
    kernel: &mut Kernel,
    description: &Description,
    offset: u64,
    wanted: usize,
) -> Result<usize> {
    let Some(fault) = kernel.io.failing_read else { return Ok(wanted) };
    // Only the server is affected, because the commands that check a node aren't under test.
    if kernel.process().job != kernel.server_job {
        return Ok(wanted);
    }
    let Some(file) = description.inode.on_disk() else { return Ok(wanted) };
    let Ok(content) = description.inode.content() else { return Ok(wanted) };
    let bytes = offset..offset + wanted as u64;
    let stored = content.borrow().filled_parts(&bytes);
    if stored.is_empty() {
        return Ok(wanted);
    }
    let start = match fault {
        FailingRead::Nth(nth @ 2..) => {
            kernel.io.failing_read = Some(FailingRead::Nth(nth - 1));
            return Ok(wanted);
        }
        FailingRead::Nth(_) => choose_block(kernel, &stored),
        FailingRead::Block { file: bad, start }
            if bad == file && stored.iter().any(|part| blocks_of(part).contains(&(start / BLOCK))) =>
        {
            start
        }
        FailingRead::Block { .. } => return Ok(wanted),
    };
    // Direct I/O fails as a whole.
    let is_short = offset < start && !description.has_flag(libc::O_DIRECT);
    kernel.io.failing_read = is_short.then_some(FailingRead::Block { file, start });
    kernel.report(MachineChange::FailedRead { file, offset: start.max(offset), is_short });
    if is_short { Ok((start - offset) as usize) } else { Err(Errno::IO.into()) }
}

/// Picks a block that overlaps `parts`, and returns its start. Half of the time it picks the first one, because a large
/// read would otherwise rarely fail outright.
fn choose_block(kernel: &mut Kernel, parts: &[Range<u64>]) -> u64 {
    let blocks = Vec::from_iter(parts.iter().flat_map(blocks_of));
    let position = if kernel.random.below(2) == 0 { 0 } else { kernel.random.below(blocks.len() as u64) };
    blocks[position as usize] * BLOCK
}
