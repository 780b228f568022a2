//! Stores the bytes of a writable file, and accounts for its disk space.
//!
//! The bytes are in a memfd, so that a program can map them and a kill leaves nothing behind. Bytes that the file
//! already had when the host started stay in the simulator's store, unless the file is mapped.

use crate::outcome::{Errno, Result, Stop, unsupported};
use rangemap::{RangeMap, RangeSet};
use rustix::fs::{FallocateFlags, MemfdFlags};
use seaworthy_wire::host::shared_extents::{SLOT_SIZE, SharedExtent};
use std::cell::Cell;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::rc::Rc;

pub(in crate::io) const BLOCK: u64 = 4096;
const ZEROS: [u8; BLOCK as usize] = [0; BLOCK as usize];

/// The total space that a volume's files use.
#[derive(Default)]
pub(in crate::io) struct Usage {
    pub(in crate::io) blocks: Cell<u64>,
    /// The bytes of data, excluding holes and blocks of zeros.
    pub(in crate::io) data_bytes: Cell<u64>,
}

pub(in crate::io) struct Content {
    size: u64,
    /// The memfd, which is as long as the file. It is `None` while the file contains only zeros and shared bytes.
    memory: Option<Rc<OwnedFd>>,
    /// The byte ranges that are still in `store`, each with its position there minus its file offset, wrapping.
    shared: RangeMap<u64, u64>,
    /// The simulator's file of extents, if `shared` refers to it.
    store: Option<Rc<OwnedFd>>,
    /// The numbers of the blocks that take space.
    allocated: RangeSet<u64>,
    /// The allocated blocks that have been written to. `lseek` treats the others as holes.
    filled: RangeSet<u64>,
    /// The numbers of the blocks to which something other than zeros has been written.
    written: RangeSet<u64>,
    /// Whether a mapping may have changed blocks that are not in `written`.
    is_mapped: bool,
    usage: Rc<Usage>,
    own_usage: FileUsage,
}

/// What one file contributes to its volume's [`Usage`].
#[derive(Clone, Copy, Default)]
struct FileUsage {
    blocks: u64,
    data_bytes: u64,
}

/// The numbers of the blocks that overlap these bytes.
pub(in crate::io) fn blocks_of(bytes: &Range<u64>) -> Range<u64> {
    bytes.start / BLOCK..bytes.end.div_ceil(BLOCK)
}

fn count_blocks(blocks: &RangeSet<u64>) -> u64 {
    blocks.iter().map(|range| range.end - range.start).sum()
}

/// Ends the run after a memfd error. It comes from the real machine's limits, so the program must not see it.
fn refused(error: Errno) -> Stop {
    unsupported(format!("the real machine has refused memory or a descriptor for a file ({error})"))
}

/// Reads exactly `length` bytes from a real file, or returns `None` if it can't.
pub(in crate::io) fn read_exactly(real: &OwnedFd, offset: u64, length: usize) -> Option<Vec<u8>> {
    let mut bytes = vec![0; length];
    read_into(real, offset, &mut bytes).map(|()| bytes)
}

fn read_into(real: &OwnedFd, offset: u64, bytes: &mut [u8]) -> Option<()> {
    let mut done = 0;
    while done < bytes.len() {
        match rustix::io::pread(real, &mut bytes[done..], offset + done as u64) {
            Ok(0) | Err(_) => return None,
            Ok(count) => done += count,
        }
    }
    Some(())
}

impl Content {
    pub(in crate::io) fn new(usage: &Rc<Usage>) -> Self {
        Self {
            size: 0,
            memory: None,
            shared: RangeMap::new(),
            store: None,
            allocated: RangeSet::new(),
            filled: RangeSet::new(),
            written: RangeSet::new(),
            is_mapped: false,
            usage: Rc::clone(usage),
            own_usage: FileUsage::default(),
        }
    }

    pub(in crate::io) fn size(&self) -> u64 {
        self.size
    }

    pub(in crate::io) fn blocks(&self) -> u64 {
        self.own_usage.blocks
    }

    pub(in crate::io) fn read(&self, offset: u64, most: usize) -> Result<Vec<u8>> {
        let length = self.size.saturating_sub(offset).min(most as u64) as usize;
        let wanted = offset..offset + length as u64;
        let mut bytes = vec![0; length];
        let mut copy_part = |part: &Range<u64>, source: &OwnedFd, shift: u64| {
            let start = part.start.max(wanted.start);
            let end = part.end.min(wanted.end);
            let target = &mut bytes[(start - offset) as usize..(end - offset) as usize];
            read_into(source, start.wrapping_add(shift), target).ok_or_else(|| refused(Errno::IO))
        };
        // Without a memfd, the bytes outside the store are zeros.
        if let Some(memory) = &self.memory {
            for gap in self.shared.gaps(&wanted) {
                copy_part(&gap, memory, 0)?;
            }
        }
        if let Some(store) = &self.store {
            for (part, shift) in self.shared.overlapping(&wanted) {
                copy_part(part, store, *shift)?;
            }
        }
        Ok(bytes)
    }

    /// Writes `data`, and returns the parts that may have changed the file. Whole blocks of zeros written over zeros
    /// are skipped.
    pub(in crate::io) fn write(&mut self, offset: u64, data: &[u8]) -> Result<Vec<Range<usize>>> {
        let end = offset + data.len() as u64;
        let mut changed: Vec<Range<usize>> = Vec::new();
        for block in blocks_of(&(offset..end)) {
            let part_start = (block * BLOCK).max(offset) - offset;
            let part_end = ((block + 1) * BLOCK).min(end) - offset;
            let part = part_start as usize..part_end as usize;
            let stays_zeros =
                !self.is_mapped && data[part.clone()] == ZEROS && !self.written.contains(&block);
            if stays_zeros {
                continue;
            }
            match changed.last_mut() {
                Some(last) if last.end == part.start => last.end = part.end,
                _ => changed.push(part),
            }
        }
        for part in &changed {
            let in_file = offset + part.start as u64..offset + part.end as u64;
            self.write_to_memory(in_file.start, &data[part.clone()])?;
            self.size = self.size.max(in_file.end);
            self.written.insert(blocks_of(&in_file));
        }
        if self.size < end {
            self.resize(end)?;
        }
        self.mark_filled(&(offset..end));
        Ok(changed)
    }

    fn write_to_memory(&mut self, offset: u64, data: &[u8]) -> Result<()> {
        let memory = self.memory()?;
        let mut done = 0;
        while done < data.len() {
            done += rustix::io::pwrite(&memory, &data[done..], offset + done as u64).map_err(refused)?;
        }
        self.unshare(offset..offset + data.len() as u64);
        Ok(())
    }

    /// Adds an extent of the simulator's store without copying it. The file must already be large enough.
    pub(super) fn add_shared(&mut self, store: &Rc<OwnedFd>, extent: &SharedExtent) {
        let bytes = extent.offset..extent.offset + extent.length;
        self.store = Some(Rc::clone(store));
        self.mark_written(&bytes);
        self.shared.insert(bytes, (extent.slot * SLOT_SIZE).wrapping_sub(extent.offset));
    }

    /// Stops reading these bytes from the simulator's store.
    fn unshare(&mut self, bytes: Range<u64>) {
        if !self.shared.is_empty() && !bytes.is_empty() {
            self.shared.remove(bytes);
        }
    }

    pub(in crate::io) fn resize(&mut self, size: u64) -> Result<()> {
        if let Some(memory) = &self.memory {
            rustix::fs::ftruncate(memory, size).map_err(refused)?;
        }
        if size <= self.size {
            self.unshare(size..self.size);
            self.free_blocks(size.div_ceil(BLOCK)..u64::MAX);
        }
        self.size = size;
        self.update_usage();
        Ok(())
    }

    /// How many of these bytes can be written if only `free_blocks` more blocks are available.
    pub(in crate::io) fn fitting_length(&self, bytes: &Range<u64>, mut free_blocks: u64) -> u64 {
        for gap in self.allocated.gaps(&blocks_of(bytes)) {
            match free_blocks.checked_sub(gap.end - gap.start) {
                Some(left) => free_blocks = left,
                None => return ((gap.start + free_blocks) * BLOCK).saturating_sub(bytes.start),
            }
        }
        bytes.end - bytes.start
    }

    pub(in crate::io) fn allocate(&mut self, bytes: &Range<u64>) {
        if !bytes.is_empty() {
            self.allocated.insert(blocks_of(bytes));
            self.update_usage();
        }
    }

    /// Notes that a mapping has changed these bytes.
    pub(in crate::io) fn mark_written(&mut self, bytes: &Range<u64>) {
        self.written.insert(blocks_of(bytes));
        self.mark_filled(bytes);
    }

    fn mark_filled(&mut self, bytes: &Range<u64>) {
        if !bytes.is_empty() {
            self.filled.insert(blocks_of(bytes));
        }
        self.allocate(bytes);
    }

    /// Turns bytes into zeros, and frees the blocks that they cover completely.
    pub(in crate::io) fn punch_hole(&mut self, bytes: &Range<u64>) -> Result<()> {
        if let Some(memory) = &self.memory {
            let flags = FallocateFlags::PUNCH_HOLE | FallocateFlags::KEEP_SIZE;
            rustix::fs::fallocate(memory, flags, bytes.start, bytes.end - bytes.start).map_err(refused)?;
        }
        self.unshare(bytes.clone());
        let whole = bytes.start.div_ceil(BLOCK)..bytes.end / BLOCK;
        if !whole.is_empty() {
            self.free_blocks(whole);
            self.update_usage();
        }
        Ok(())
    }

    fn free_blocks(&mut self, blocks: Range<u64>) {
        self.allocated.remove(blocks.clone());
        self.filled.remove(blocks.clone());
        self.written.remove(blocks);
    }

    /// The parts of these bytes that may be nonzero, up to the end of the file.
    pub(in crate::io) fn written_parts(&self, bytes: &Range<u64>) -> Vec<Range<u64>> {
        self.parts_in(&self.written, bytes)
    }

    /// The parts of these bytes that aren't holes, up to the end of the file.
    pub(in crate::io) fn filled_parts(&self, bytes: &Range<u64>) -> Vec<Range<u64>> {
        self.parts_in(&self.filled, bytes)
    }

    fn parts_in(&self, blocks: &RangeSet<u64>, bytes: &Range<u64>) -> Vec<Range<u64>> {
        let end = bytes.end.min(self.size);
        let parts = blocks
            .iter()
            .map(|blocks| (blocks.start * BLOCK).max(bytes.start)..(blocks.end * BLOCK).min(end));
        parts.filter(|part| !part.is_empty()).collect()
    }

    /// The next hole or the next data at or after `offset`. The end of the file counts as a hole.
    pub(in crate::io) fn seek(&self, offset: u64, wants_hole: bool) -> Option<u64> {
        let rest = blocks_of(&(offset..self.size));
        let block = if self.is_mapped {
            // A mapping may have written to any block, so the whole file counts as data.
            if wants_hole { rest.end } else { rest.start }
        } else if wants_hole {
            self.filled.gaps(&rest).next().map_or(rest.end, |gap| gap.start)
        } else {
            self.filled.overlapping(&rest).next()?.start
        };
        Some((block * BLOCK).clamp(offset, self.size))
    }

    /// The memfd, after the bytes that were still in the store have been copied into it.
    pub(in crate::io) fn memory_to_map(&mut self) -> Result<Rc<OwnedFd>> {
        self.is_mapped = true;
        while let Some((bytes, _)) = self.shared.first_range_value() {
            self.write_to_memory(bytes.start, &self.read(bytes.start, (bytes.end - bytes.start) as usize)?)?;
        }
        self.memory()
    }

    fn memory(&mut self) -> Result<Rc<OwnedFd>> {
        if let Some(memory) = &self.memory {
            return Ok(Rc::clone(memory));
        }
        let memory = rustix::fs::memfd_create(c"file", MemfdFlags::CLOEXEC).map_err(refused)?;
        if self.size > 0 {
            rustix::fs::ftruncate(&memory, self.size).map_err(refused)?;
        }
        Ok(Rc::clone(self.memory.insert(Rc::new(memory))))
    }

    fn update_usage(&mut self) {
        let blocks = count_blocks(&self.allocated);
        let data_bytes = self.size.min(count_blocks(&self.written) * BLOCK);
        self.set_own_usage(FileUsage { blocks, data_bytes });
    }

    fn set_own_usage(&mut self, new: FileUsage) {
        let old = std::mem::replace(&mut self.own_usage, new);
        self.usage.blocks.update(|sum| sum - old.blocks + new.blocks);
        self.usage.data_bytes.update(|sum| sum - old.data_bytes + new.data_bytes);
    }
}

/// A file keeps its space while a name, a description or a mapping refers to it.
impl Drop for Content {
    fn drop(&mut self) {
        self.set_own_usage(FileUsage::default());
    }
}
