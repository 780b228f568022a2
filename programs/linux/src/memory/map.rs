//! Records what is mapped where in one address space. The kernel chooses all addresses from this map, so the real
//! Linux's choices don't affect a run.

use super::Address;
use seaworthy_wire::blocks::ProgramId;
use std::collections::BTreeMap;
use std::ops::Range;
use std::os::fd::OwnedFd;
use std::rc::Rc;

/// A file that can be mapped or executed.
#[derive(Clone, Debug)]
pub(crate) struct MappedFile {
    /// The real descriptor, which is an input file or a memfd.
    pub(crate) real: Rc<OwnedFd>,
    /// The path as the program sees it, with symbolic links resolved.
    pub(crate) path: Vec<u8>,
    /// An inode id that is unique on the host.
    pub(crate) inode: u64,
    /// Whether this is a file on the real machine, which never changes.
    pub(crate) is_input: bool,
    /// Whether [`take_written_pages`](super::Memory::take_written_pages) reports writes to its shared mappings.
    pub(crate) watches_writes: bool,
    /// The id of the description from which it was mapped.
    pub(crate) description: Option<u64>,
    /// Whether the description prevents shared mappings from becoming writable.
    pub(crate) is_read_only: bool,
    /// The copy that is really mapped instead, if a sweep measures the program's coverage.
    pub(crate) marked: Option<MarkedCopy>,
}

/// A copy of a program with a breakpoint at the start of each block.
#[derive(Clone, Debug)]
pub(crate) struct MarkedCopy {
    pub(crate) real: Rc<OwnedFd>,
    pub(crate) program: ProgramId,
}

/// Consecutive pages with the same protection and backing.
#[derive(Clone, Debug)]
pub(crate) struct Mapping {
    pub(crate) end: Address,
    /// The protection that the program asked for.
    pub(crate) protection: i32,
    /// A shared mapping always has a file.
    pub(crate) is_shared: bool,
    pub(crate) file: Option<Rc<MappedFile>>,
    /// The file offset of the first page.
    pub(crate) offset: u64,
}

impl Mapping {
    pub(crate) fn zeros(end: Address, protection: i32) -> Self {
        Self { end, protection, is_shared: false, file: None, offset: 0 }
    }

    pub(super) fn is_private_and_writable(&self) -> bool {
        !self.is_shared && self.protection & libc::PROT_WRITE != 0
    }

    pub(super) fn has_file_in_memory(&self) -> bool {
        self.file.as_ref().is_some_and(|file| !file.is_input)
    }

    pub(crate) fn is_watched(&self) -> bool {
        self.is_shared && self.file.as_ref().is_some_and(|file| file.watches_writes)
    }

    /// The protection to give the real pages. A watched page is read-only, so that its first write traps.
    pub(crate) fn real_protection(&self) -> i32 {
        if self.is_watched() && self.protection & libc::PROT_WRITE != 0 {
            self.protection & !libc::PROT_WRITE | libc::PROT_READ
        } else {
            self.protection
        }
    }

    /// The part after the first `length` bytes.
    pub(super) fn after(&self, length: u64) -> Self {
        Self { offset: if self.file.is_some() { self.offset + length } else { 0 }, ..self.clone() }
    }

    /// Whether `next` can be merged with this mapping, which has `length` bytes and ends where `next` begins.
    fn continues_in(&self, length: u64, next: &Self) -> bool {
        let place = |mapping: &Self| {
            (mapping.file.as_ref().map(|file| (file.inode, file.description)), mapping.offset)
        };
        (self.protection, self.is_shared) == (next.protection, next.is_shared)
            && place(&self.after(length)) == place(next)
    }
}

/// Mappings by start address. They never overlap, and compatible neighbours are merged.
#[derive(Clone, Debug, Default)]
pub(crate) struct Map(BTreeMap<Address, Mapping>);

impl Map {
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Address, &Mapping)> {
        self.0.iter().map(|(start, mapping)| (*start, mapping))
    }

    pub(super) fn parts(&self) -> impl Iterator<Item = (Range<Address>, &Mapping)> {
        self.0.iter().map(|(start, mapping)| (*start..mapping.end, mapping))
    }

    pub(crate) fn at(&self, address: Address) -> Option<(Address, &Mapping)> {
        let (start, mapping) = self.0.range(..=address).next_back()?;
        (address < mapping.end).then_some((*start, mapping))
    }

    /// The mappings that overlap `range`, without clipping them to it.
    pub(crate) fn within(
        &self,
        range: &Range<Address>,
    ) -> impl Iterator<Item = (Address, &Mapping)> + use<'_> {
        let first = self.at(range.start).map_or(range.start, |(start, _)| start);
        self.0.range(first..range.end.max(first)).map(|(start, mapping)| (*start, mapping))
    }

    pub(crate) fn is_free(&self, range: &Range<Address>) -> bool {
        self.within(range).next().is_none()
    }

    /// Whether all of `range` is mapped.
    pub(crate) fn covers(&self, range: &Range<Address>) -> bool {
        let mut covered_end = range.start;
        for (start, mapping) in self.within(range) {
            if covered_end < start {
                return false;
            }
            covered_end = mapping.end;
        }
        range.end <= covered_end
    }

    /// The first address in `area` that is a multiple of `alignment` and has `length` free bytes.
    pub(crate) fn find_gap(&self, area: Range<Address>, length: u64, alignment: u64) -> Option<Address> {
        let mut start = area.start.next_multiple_of(alignment);
        for (next, mapping) in self.within(&area) {
            if start + length <= next {
                break;
            }
            start = start.max(mapping.end.next_multiple_of(alignment));
        }
        (start + length <= area.end).then_some(start)
    }

    /// Adds a mapping, replacing whatever it overlaps.
    pub(crate) fn insert(&mut self, start: Address, mapping: Mapping) {
        let end = mapping.end;
        self.remove(&(start..end));
        self.0.insert(start, mapping);
        self.merge_at(start);
        self.merge_at(end);
    }

    /// Removes a range, and returns the parts of the mappings that were in it.
    pub(crate) fn remove(&mut self, range: &Range<Address>) -> Vec<(Address, Mapping)> {
        self.split_at(range.start);
        self.split_at(range.end);
        self.0.extract_if(range.clone(), |_, _| true).collect()
    }

    fn split_at(&mut self, address: Address) {
        if let Some((start, mapping)) = self.0.range_mut(..address).next_back()
            && address < mapping.end
        {
            let rest = mapping.after(address - start);
            mapping.end = address;
            self.0.insert(address, rest);
        }
    }

    fn merge_at(&mut self, address: Address) {
        let mut neighbours = self.0.range_mut(..=address).rev();
        if let (Some((&next_start, next)), Some((start, mapping))) = (neighbours.next(), neighbours.next())
            && mapping.end == address
            && next_start == address
            && mapping.continues_in(address - start, next)
        {
            mapping.end = next.end;
            self.0.remove(&address);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::random::Random;

    #[test]
    fn a_map_agrees_with_a_list_of_pages() {
        let mut random = Random::new(1, "test");
        let mut map = Map::default();
        let mut pages = [None; 48];
        for _ in 0..2_000 {
            let start = random.below(40);
            let range = start..start + 1 + random.below(8);
            let listed = &mut pages[range.start as usize..range.end as usize];
            assert_eq!(map.covers(&range), listed.iter().all(Option::is_some));
            assert_eq!(map.is_free(&range), listed.iter().all(Option::is_none));
            let protection = Some(random.below(3) as i32).filter(|protection| *protection != 0);
            listed.fill(protection);
            match protection {
                Some(protection) => map.insert(start, Mapping::zeros(range.end, protection)),
                None => drop(map.remove(&range)),
            }
            let found =
                Vec::from_iter((0..48).map(|page| map.at(page).map(|(_, mapping)| mapping.protection)));
            assert_eq!(found, pages);
            assert_eq!(
                map.iter().count(),
                pages.chunk_by(|a, b| a == b).filter(|run| run[0].is_some()).count()
            );
            let gap = (4..=45).step_by(2).find(|page| pages[*page..page + 3] == [None; 3]);
            assert_eq!(map.find_gap(3..48, 3, 2), gap.map(|page| page as u64));
        }
    }
}
