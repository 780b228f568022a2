//! Stores the bytes of a file as a sparse map of sectors.

use super::PAGE;
use super::extent_store::Slot;
use seaworthy_wire::host::Extent;
use seaworthy_wire::host::shared_extents::{SLOT_SIZE, SharedExtent};
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;

/// The number of bytes that a disk writes atomically.
pub(super) const SECTOR: u64 = 512;

/// The content of a sector, where `None` stands for zeros. The cache, the disk and the pending writes share sectors.
pub(super) type Sector = Option<Rc<[u8; SECTOR as usize]>>;

/// A *part* of a file is as large as a slot of the store.
const SECTORS_PER_PART: u64 = SLOT_SIZE / SECTOR;

/// The extents of a part, in the store.
pub(super) type SharedPart = Rc<[(SharedExtent, Slot)]>;

/// The content of one file. All bytes from `size` on are zeros.
#[derive(Clone, Debug, Default)]
pub(super) struct Content {
    pub(super) size: u64,
    sectors: BTreeMap<u64, Rc<[u8; SECTOR as usize]>>,
    /// The parts that have not changed since they were shared, by their numbers.
    shared: BTreeMap<u64, SharedPart>,
}

impl Content {
    /// Writes `data`, and calls `changed` for each sector with the range that was written, the sector's new content,
    /// and the file's size up to there.
    pub(super) fn write(
        &mut self,
        mut offset: u64,
        mut data: &[u8],
        mut changed: impl FnMut(Range<u64>, Sector, u64),
    ) {
        while !data.is_empty() {
            let number = offset / SECTOR;
            let start = (offset % SECTOR) as usize;
            let (part, rest) = data.split_at(data.len().min(SECTOR as usize - start));
            let mut bytes = self.sectors.get(&number).map_or([0; SECTOR as usize], |old| **old);
            bytes[start..start + part.len()].copy_from_slice(part);
            offset += part.len() as u64;
            data = rest;
            let sector = (bytes != [0; SECTOR as usize]).then(|| Rc::new(bytes));
            let end = self.size.clamp(offset, (number + 1) * SECTOR);
            self.put(number, sector.clone(), end);
            changed(offset - part.len() as u64..offset, sector, end);
        }
    }

    /// Replaces a sector, and grows the file to `end` if it is shorter.
    pub(super) fn put(&mut self, number: u64, sector: Sector, end: u64) {
        self.shared.remove(&(number / SECTORS_PER_PART));
        match sector {
            Some(bytes) => self.sectors.insert(number, bytes),
            None => self.sectors.remove(&number),
        };
        self.size = self.size.max(end);
    }

    pub(super) fn resize(&mut self, size: u64) {
        self.shared.split_off(&(size / SLOT_SIZE));
        self.sectors.split_off(&size.div_ceil(SECTOR));
        if let Some(last) = self.sectors.get_mut(&(size / SECTOR)) {
            cut(last, size);
        }
        self.size = size;
    }

    /// Makes this content equal to `other`. Parts that are already equal stay shared.
    pub(super) fn revert_to(&mut self, other: &Self) {
        let is_same = |numbers: Range<u64>| {
            let [own, others] = [&self.sectors, &other.sectors].map(|sectors| {
                sectors.range(numbers.clone()).map(|(number, bytes)| (*number, Rc::as_ptr(bytes)))
            });
            own.eq(others)
        };
        if !is_same(0..u64::MAX) {
            self.shared.retain(|part, _| is_same(sectors_of(*part)));
            self.sectors = other.sectors.clone();
        }
        self.size = other.size;
    }

    /// Puts the parts that have changed into the extent store, and returns all parts. An extent may end with zeros
    /// beyond the file's size.
    pub(super) fn share(&mut self) -> Option<impl Iterator<Item = &SharedPart>> {
        let mut next = 0;
        while let Some((number, _)) = self.sectors.range(next..).next() {
            let part = number / SECTORS_PER_PART;
            if !self.shared.contains_key(&part) {
                self.shared.insert(part, self.store_part(part)?);
            }
            next = sectors_of(part).end;
        }
        Some(self.shared.values())
    }

    /// Stores one part as extents. Only a whole page of zeros ends an extent, so that there are few of them, and a host
    /// still sees the holes.
    fn store_part(&self, part: u64) -> Option<SharedPart> {
        let sectors = Vec::from_iter(self.sectors.range(sectors_of(part)));
        let page_of = |sector: u64| sector * SECTOR / PAGE;
        let extents = sectors.chunk_by(|(one, _), (next, _)| page_of(**next) <= page_of(**one) + 1);
        let stored = extents.map(|sectors| {
            let (first_number, _) = sectors[0];
            let mut bytes = Vec::with_capacity(sectors.len() * SECTOR as usize);
            for (number, sector) in sectors {
                bytes.resize(((*number - first_number) * SECTOR) as usize, 0);
                bytes.extend_from_slice(&sector[..]);
            }
            let slot = Slot::with(&bytes)?;
            let mut extent = SharedExtent::default();
            extent.offset = first_number * SECTOR;
            extent.length = bytes.len() as u64;
            extent.slot = slot.number();
            Some((extent, slot))
        });
        stored.collect()
    }

    /// The numbers of the sectors that are not all zeros.
    pub(super) fn written_sectors(&self) -> impl ExactSizeIterator<Item = u64> {
        self.sectors.keys().copied()
    }

    pub(super) fn byte(&self, offset: u64) -> u8 {
        self.sectors.get(&(offset / SECTOR)).map_or(0, |bytes| bytes[(offset % SECTOR) as usize])
    }

    pub(super) fn read(&self, offset: u64, length: u64) -> Vec<u8> {
        let first = offset / SECTOR;
        let end = offset.saturating_add(length).min(self.size).max(offset);
        let mut bytes = Vec::new();
        for number in first..end.div_ceil(SECTOR) {
            bytes.extend_from_slice(self.sectors.get(&number).map_or(&[0; SECTOR as usize], |it| &it[..]));
        }
        bytes.truncate((end - first * SECTOR) as usize);
        bytes.split_off((offset % SECTOR) as usize)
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

fn sectors_of(part: u64) -> Range<u64> {
    part * SECTORS_PER_PART..(part + 1) * SECTORS_PER_PART
}

/// Zeroes the end of the sector in which a file of this `size` ends.
pub(super) fn cut(sector: &mut Rc<[u8; SECTOR as usize]>, size: u64) {
    Rc::make_mut(sector)[(size % SECTOR) as usize..].fill(0);
}
