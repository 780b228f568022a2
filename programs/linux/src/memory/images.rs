//! Captures and restores the address spaces for a checkpoint of the host.
//!
//! Real processes can't be forked together, because they share their descriptors, so only the one with the largest
//! space is forked. Every other space leaves an image in the heap, from which a new real process rebuilds it when it is
//! first needed.

use super::map::Mapping;
use super::reuse::SpareZeros;
use super::spaces::Holder;
use super::{Address, Memory, PAGE, SpaceId};
use crate::real::pages;
use libc::PROT_READ;
use rustix::io::Errno;
use std::collections::BTreeMap;
use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt;

/// A search for written pages in a larger space would take longer than most starts.
const SEARCHED_BYTES_MAX: u64 = 64 << 30;
/// How many entries of the page table are read at once.
const PAGES_PER_READ: u64 = 8 << 10;

/// The private pages that differ from their files, or from zeros.
pub(crate) type Image = BTreeMap<Address, Box<[u8]>>;

impl Memory {
    /// The spaces that must be [imaged](Self::take_image) for a checkpoint, each in its turn. The last one is forked.
    ///
    /// Returns `None` if a checkpoint wouldn't behave like the original, or would take too long.
    pub(crate) fn spaces_to_checkpoint(&self) -> Option<Vec<SpaceId>> {
        let held = self.spaces.iter().filter(|(id, space)| {
            !matches!(space.holder, Holder::Nothing(_)) && (0 < space.users || **id == self.first)
        });
        let mut ids = Vec::from_iter(held.map(|(id, _)| *id));
        ids.sort_by_key(|id| self.mapped_size(*id));
        let is_small = ids.iter().rev().skip(1).all(|id| self.mapped_size(*id) <= SEARCHED_BYTES_MAX);
        let fork_loses_pages = self.spaces.values().any(|space| space.layout.is_wiped_on_fork);
        if is_small && !fork_loses_pages { Some(ids) } else { None }
    }

    /// Captures the current address space. If it will be forked, this includes only the pages that the checkpoint must
    /// map again.
    pub(crate) fn take_image(&mut self, is_forked: bool) -> Result<Image, Errno> {
        self.find_used_pages();
        let parts = self.space().layout.map.parts();
        self.image_of(parts.filter(|(_, mapping)| !is_forked || mapping.has_file_in_memory()), usize::MAX)
    }

    /// Captures these parts of mappings. Fails if they contain more than `pages_max` written pages.
    pub(super) fn image_of<'a>(
        &self,
        parts: impl Iterator<Item = (Range<Address>, &'a Mapping)>,
        pages_max: usize,
    ) -> Result<Image, Errno> {
        let table = PageTable::open()?;
        let mut image = Image::new();
        for (range, mapping) in parts.filter(|(_, mapping)| !mapping.is_shared) {
            let written = table.written_pages(&range)?;
            if pages_max < image.len() + written.len() {
                return Err(Errno::NOMEM);
            }
            let may_be_unreadable =
                !written.is_empty() && !mapping.is_private_and_writable() && mapping.protection != PROT_READ;
            if may_be_unreadable {
                pages::protect(&range, mapping.protection | PROT_READ)?;
            }
            for page in written {
                let mut bytes = vec![0; PAGE as usize].into_boxed_slice();
                pages::read(page, &mut bytes);
                // Leave out a page of zeros that was only read, because restoring it would make it a used one.
                let is_unused =
                    self.tracks_usage && mapping.file.is_none() && !self.space().layout.used.contains(page);
                if !is_unused || bytes.iter().any(|byte| *byte != 0) {
                    image.insert(page, bytes);
                }
            }
            if may_be_unreadable {
                pages::protect(&range, mapping.protection)?;
                self.space().layout.breakpoints.protect_again(&range);
            }
        }
        Ok(image)
    }

    /// The pages in a private mapping of the current space that may differ from their file, or from zeros. Returns
    /// `None` if Linux doesn't expose the page table.
    pub(crate) fn written_pages(&self, range: &Range<Address>) -> Option<Vec<Address>> {
        PageTable::open().ok()?.written_pages(range).ok()
    }

    /// Sets up the spaces in a new checkpoint's only real process, from the images of
    /// [`spaces_to_checkpoint`](Self::spaces_to_checkpoint).
    pub(crate) fn begin_checkpoint(&mut self, mut images: BTreeMap<SpaceId, Image>) {
        self.first = self.current;
        // Remains may have mappings of the original's files.
        if self.space().remains.is_some() {
            self.clear();
        }
        for (id, space) in &mut self.spaces {
            space.faults_at_search = None;
            let image = images.remove(id).unwrap_or_default();
            if *id == self.current {
                for (range, mapping) in
                    space.layout.map.parts().filter(|(_, mapping)| mapping.has_file_in_memory())
                {
                    space
                        .spare
                        .map_with(range.start, mapping, &image)
                        .expect("the original has the same mapping");
                    space.layout.breakpoints.protect_again(&range);
                }
            } else if !matches!(space.holder, Holder::Nothing(_)) {
                space.holder = Holder::Nothing(image);
                space.remains = None;
                space.spare = SpareZeros::default();
            }
        }
    }
}

/// `/proc/self/pagemap`, which has one word for each page of this real process.
pub(super) struct PageTable(File);

impl PageTable {
    const PRESENT: u64 = 1 << 63;
    const SWAPPED: u64 = 1 << 62;
    const OF_FILE: u64 = 1 << 61;
    const EXCLUSIVE: u64 = 1 << 56;

    pub(super) fn open() -> Result<Self, Errno> {
        File::open("/proc/self/pagemap").map(Self).map_err(|_| Errno::NOENT)
    }

    pub(super) fn written_pages(&self, range: &Range<Address>) -> Result<Vec<Address>, Errno> {
        self.pages_with(range, Self::PRESENT | Self::SWAPPED)
    }

    /// The pages that only this process maps, which excludes the shared zero page.
    pub(super) fn exclusive_pages(&self, range: &Range<Address>) -> Result<Vec<Address>, Errno> {
        self.pages_with(range, Self::EXCLUSIVE | Self::SWAPPED)
    }

    /// The pages that have any of these bits, and belong to no file.
    fn pages_with(&self, range: &Range<Address>, bits: u64) -> Result<Vec<Address>, Errno> {
        let end = range.end / PAGE;
        let mut written = Vec::new();
        for first in (range.start / PAGE..end).step_by(PAGES_PER_READ as usize) {
            let mut words = vec![0_u64; (end - first).min(PAGES_PER_READ) as usize];
            self.0.read_exact_at(bytemuck::cast_slice_mut(&mut words), first * 8).map_err(|_| Errno::IO)?;
            let own = (first..).zip(words).filter(|(_, word)| word & bits != 0 && word & Self::OF_FILE == 0);
            written.extend(own.map(|(number, _)| number * PAGE));
        }
        Ok(written)
    }
}
