//! The fault `fail_read`: the disk cannot read one block of a file.
//!
//! Linux may write a page back and evict it at any time, so any read of stored data can reach the disk. If that fails, the read returns
//! the bytes before the block, and `EIO` only if there are none. A hole needs no disk. Linux does not remember the error, so a later
//! read tries again, and here it succeeds.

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
    /// The file is the simulator's number. The block stays bad until a read has failed with `EIO`.
    Block { file: u64, start: u64 },
}

/// How many of the `wanted` bytes at `offset` a read can return.
pub(in crate::io) fn readable_length(
    kernel: &mut Kernel,
    description: &Description,
    offset: u64,
    wanted: usize,
) -> Result<usize> {
    // The commands that check a node are not what is tested.
    let fault = kernel.io.failing_read.filter(|_| kernel.process().job == kernel.server_job);
    let (Some(fault), Some(file), Ok(content)) =
        (fault, description.inode.on_disk(), description.inode.content())
    else {
        return Ok(wanted);
    };
    let bytes = offset..offset + wanted as u64;
    let stored = content.borrow().filled_parts(&bytes);
    let start = match fault {
        _ if stored.is_empty() => return Ok(wanted),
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

/// Returns the start of a block that has some of these bytes. In half of the cases it is the first one, or a large read would hardly
/// ever fail outright.
fn choose_block(kernel: &mut Kernel, parts: &[Range<u64>]) -> u64 {
    let blocks = Vec::from_iter(parts.iter().flat_map(blocks_of));
    let position = if kernel.random.below(2) == 0 { 0 } else { kernel.random.below(blocks.len() as u64) };
    blocks[position as usize] * BLOCK
}
