//! The bytes of a file, as sparse sectors.

use crate::interface::host::{Extent, ExtentExt};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

/// The bytes that a disk writes whole or not at all.
pub(super) const SECTOR: u64 = 512;

/// `None` stands for zeros. The cache, the disk and the writes between them share sectors.
pub(super) type Sector = Option<Rc<[u8; SECTOR as usize]>>;

/// Invariant: all bytes from `size` on are zeros.
#[derive(Clone, Debug, Default)]
pub(super) struct Content {
    pub(super) size: u64,
    sectors: BTreeMap<u64, Rc<[u8; SECTOR as usize]>>,
}

impl Content {
    /// Writes `data`, and calls `changed` for each sector: with the bytes that were written, its new content, and the size up to there.
    pub(super) fn write(
        &mut self,
        mut offset: u64,
        mut data: &[u8],
        mut changed: impl FnMut(Range<u64>, Sector, u64),
    ) {
        while !data.is_empty() {
            let (number, start) = (offset / SECTOR, (offset % SECTOR) as usize);
            let (part, rest) = data.split_at(data.len().min(SECTOR as usize - start));
            let mut bytes = self.sectors.get(&number).map_or([0; SECTOR as usize], |old| **old);
            bytes[start..start + part.len()].copy_from_slice(part);
            (offset, data) = (offset + part.len() as u64, rest);
            let sector = (bytes != [0; SECTOR as usize]).then(|| Rc::new(bytes));
            let end = self.size.clamp(offset, (number + 1) * SECTOR);
            self.put(number, sector.clone(), end);
            changed(offset - part.len() as u64..offset, sector, end);
        }
    }

    /// Replaces a sector, and grows the file to `end` if it is shorter.
    pub(super) fn put(&mut self, number: u64, sector: Sector, end: u64) {
        match sector {
            Some(bytes) => self.sectors.insert(number, bytes),
            None => self.sectors.remove(&number),
        };
        self.size = self.size.max(end);
    }

    pub(super) fn resize(&mut self, size: u64) {
        self.sectors.split_off(&size.div_ceil(SECTOR));
        if let Some(last) = self.sectors.get_mut(&(size / SECTOR)) {
            cut(last, size);
        }
        self.size = size;
    }

    /// The numbers of the sectors that are not all zeros.
    pub(super) fn written_sectors(&self) -> impl ExactSizeIterator<Item = u64> {
        self.sectors.keys().copied()
    }

    pub(super) fn byte(&self, offset: u64) -> u8 {
        self.sectors.get(&(offset / SECTOR)).map_or(0, |bytes| bytes[(offset % SECTOR) as usize])
    }

    pub(super) fn extents(&self) -> Vec<Extent> {
        let mut extents: Vec<Extent> = Vec::new();
        for (number, bytes) in &self.sectors {
            let offset = number * SECTOR;
            let bytes = &bytes[..(self.size - offset).min(SECTOR) as usize];
            match extents.last_mut().filter(|last| last.offset + last.data.len() as u64 == offset) {
                Some(last) => last.data.extend_from_slice(bytes),
                None => extents.push(Extent::new(offset, bytes.to_vec())),
            }
        }
        extents
    }
}

/// Zeroes the end of the sector in which a file of this `size` ends.
pub(super) fn cut(sector: &mut Rc<[u8; SECTOR as usize]>, size: u64) {
    Rc::make_mut(sector)[(size % SECTOR) as usize..].fill(0);
}
