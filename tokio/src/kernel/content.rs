//! The contents of a sparse file, stored in blocks. A block that was never written reads as zeros.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

pub(super) const BLOCK: usize = 4096;

/// The bytes of one file. Any bytes that its blocks hold beyond `size` are always zero.
#[derive(Default)]
pub(super) struct Content {
    pub(super) size: u64,
    blocks: BTreeMap<u64, Box<[u8; BLOCK]>>,
}

impl Content {
    pub(super) fn used_blocks(&self) -> u64 {
        self.blocks.len() as u64
    }

    /// Reads from `offset`, and returns the number of bytes read. It fills the buffer unless it reaches the end of the file.
    pub(super) fn read(&self, offset: u64, buffer: &mut [u8]) -> usize {
        let count = self.size.saturating_sub(offset).min(buffer.len() as u64) as usize;
        let mut done = 0;
        while done < count {
            let Piece { number, start, length } = Piece::first_of(offset + done as u64, count - done);
            let target = &mut buffer[done..done + length];
            match self.blocks.get(&number) {
                Some(block) => target.copy_from_slice(&block[start..start + length]),
                None => target.fill(0),
            }
            done += length;
        }
        count
    }

    /// Writes as much as `free_blocks` allow, and returns that length.
    pub(super) fn write(&mut self, offset: u64, data: &[u8], mut free_blocks: u64) -> usize {
        let mut done = 0;
        while done < data.len() {
            let Piece { number, start, length } = Piece::first_of(offset + done as u64, data.len() - done);
            let block = match self.blocks.entry(number) {
                Entry::Occupied(entry) => entry.into_mut(),
                Entry::Vacant(_) if free_blocks == 0 => break,
                Entry::Vacant(entry) => {
                    free_blocks -= 1;
                    entry.insert(Box::new([0; BLOCK]))
                }
            };
            block[start..start + length].copy_from_slice(&data[done..done + length]);
            done += length;
            self.size = self.size.max(offset + done as u64);
        }
        done
    }

    pub(super) fn resize(&mut self, size: u64) {
        self.size = size;
        // Drop the blocks beyond the end, and zero the rest of the block in which the file ends.
        self.blocks.split_off(&size.div_ceil(BLOCK as u64));
        let Piece { number, start, .. } = Piece::first_of(size, 0);
        if let Some(block) = self.blocks.get_mut(&number) {
            block[start..].fill(0);
        }
    }
}

/// A range of bytes within one block.
struct Piece {
    /// The number of the block.
    number: u64,
    /// The offset within the block.
    start: usize,
    length: usize,
}

impl Piece {
    /// The part of the `length` bytes at `offset` that lies in their first block.
    fn first_of(offset: u64, length: usize) -> Self {
        let start = (offset % BLOCK as u64) as usize;
        Self { number: offset / BLOCK as u64, start, length: length.min(BLOCK - start) }
    }
}
