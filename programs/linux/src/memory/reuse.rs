//! Keeps an ended program's memory in its real process, and reuses it for the next program of the same [`Family`].
//!
//! Copying a page costs a tenth as much as a page fault, and code that stays mapped causes no faults at all. A program
//! can't tell whether its memory was reused, so the choices here may depend on the real machine.

use super::images::PageTable;
use super::map::Mapping;
use super::spaces::{Holder, Layout};
use super::{Address, Image, Memory, PAGE, SpaceId};
use crate::real::pages::{self, MAPPABLE};
use libc::PROT_NONE;
use rangemap::{RangeMap, RangeSet};
use rustix::io::Errno;
use std::ops::Range;
use std::os::fd::AsFd;

/// With more writable bytes than this, searching for the written pages would cost more than it saves.
const WRITABLE_BYTES_MAX: u64 = 512 << 20;
/// The limit on written pages in all of a host's remains together.
const KEPT_PAGES_MAX: usize = 16 << 10;
/// The limit on written pages in a space that is copied instead of forked.
const COPIED_PAGES_MAX: usize = 2 << 10;

const WAS_ALLOWED_BEFORE: &str = "the real machine has allowed the same mapping before";

/// Identifies the spaces that descend from one load of a program, through forks and snapshots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Family(u64);

/// For each mapped address, the number of the last change of its mapping. Where two spaces agree, they have the same mapping,
/// and the same bytes unless it is writable.
pub(super) type Changes = RangeMap<Address, u64>;

/// What a real process still holds of its last program.
#[derive(Debug)]
pub(super) struct Remains {
    pub(super) family: Family,
    changes: Changes,
    /// The writable pages without a file.
    anonymous: RangeSet<Address>,
    /// The private, writable pages that may differ from their files, or from zeros.
    written: Vec<Address>,
    /// The mappings of files that aren't inputs. They keep those files in memory.
    pub(super) of_node: Vec<Range<Address>>,
}

/// An address space that can be restored many times.
pub(crate) struct Snapshot {
    layout: Layout,
    image: Image,
}

impl Snapshot {
    pub(crate) fn family(&self) -> Option<Family> {
        self.layout.family
    }
}

impl Remains {
    pub(super) fn unmap_files_of_node(&mut self) {
        for range in self.of_node.drain(..) {
            pages::unmap(&range).expect(WAS_ALLOWED_BEFORE);
            self.changes.remove(range);
        }
    }

    /// The addresses at which the real process already has the same mappings as `layout`.
    fn in_common_with(&self, layout: &Layout) -> RangeSet<Address> {
        let mut common = RangeSet::new();
        for (range, change) in layout.changes.iter() {
            let same = self.changes.overlapping(range).filter(|(_, own)| *own == change);
            common.extend(same.map(|(own, _)| overlap(own, range)));
        }
        common
    }
}

impl Memory {
    pub(super) fn note_change(&mut self, range: &Range<Address>) {
        self.last_change += 1;
        let change = self.last_change;
        self.space_mut().layout.changes.insert(range.clone(), change);
    }

    /// The current space's family. If it has none, it starts a new one.
    pub(super) fn family(&mut self) -> Family {
        self.last_change += 1;
        let new = Family(self.last_change);
        *self.space_mut().layout.family.get_or_insert(new)
    }

    /// Captures the current space. Returns `None` if the real machine doesn't show which pages were written.
    pub(crate) fn take_snapshot(&mut self) -> Option<Snapshot> {
        // Start a family if the space has none, so that the snapshot belongs to one.
        self.family();
        self.find_used_pages();
        let image = self.image_of(self.space().layout.map.parts(), usize::MAX).ok()?;
        Some(Snapshot { layout: self.space().layout.clone(), image })
    }

    /// Replaces all of the current space.
    pub(crate) fn restore(&mut self, snapshot: &Snapshot) {
        self.space_mut().layout = snapshot.layout.clone();
        self.realize(&snapshot.image);
    }

    /// Makes an unused space a copy of the current one, if that is cheaper than a fork.
    pub(super) fn copy_into_remains(&mut self) -> Option<SpaceId> {
        let family = self.family();
        let layout = &self.space().layout;
        let id = self.unused_space(Some(family))?;
        if !can_be_reused(layout) {
            return None;
        }
        let common = self.spaces[&id].remains.as_ref()?.in_common_with(layout);
        // Copy what the program may have written, and what the other real process doesn't have yet.
        let parts = layout.map.parts().flat_map(|(range, mapping)| {
            let parts =
                if mapping.is_private_and_writable() { vec![range] } else { common.gaps(&range).collect() };
            parts.into_iter().map(move |part| (part, mapping))
        });
        let image = self.image_of(parts, COPIED_PAGES_MAX).ok()?;
        let layout = layout.clone();
        let space = self.spaces.get_mut(&id)?;
        space.users = 1;
        space.layout = layout;
        space.holder = Holder::Unprepared(image);
        Some(id)
    }

    /// The remains of the current space, whose last user has left, if they are worth keeping.
    pub(super) fn find_remains(&mut self) -> Option<Remains> {
        if self.tracks_usage {
            return None;
        }
        let kept_pages: usize =
            self.spaces.values().flat_map(|space| &space.remains).map(|remains| remains.written.len()).sum();
        let layout = &mut self.space_mut().layout;
        let family = layout.family?;
        if !can_be_reused(layout) {
            return None;
        }
        layout.breakpoints.release(&MAPPABLE[0]);
        let changes = std::mem::take(&mut layout.changes);
        let mut remains =
            Remains { family, changes, anonymous: RangeSet::new(), written: Vec::new(), of_node: Vec::new() };
        let table = PageTable::open().ok()?;
        for (range, mapping) in layout.map.parts() {
            if mapping.has_file_in_memory() {
                remains.of_node.push(range.clone());
            }
            if mapping.is_watched() {
                remains.changes.remove(range);
            } else if mapping.is_private_and_writable() {
                remains.written.extend(table.written_pages(&range).ok()?);
                if mapping.file.is_none() {
                    remains.anonymous.insert(range);
                }
            }
        }
        (kept_pages + remains.written.len() <= KEPT_PAGES_MAX).then_some(remains)
    }

    /// Gives the real process the layout of the current space, with the pages of an image.
    pub(super) fn realize(&mut self, image: &Image) {
        let common = match self.space_mut().remains.take() {
            Some(remains) => self.clean(remains, image),
            None => RangeSet::new(),
        };
        let space = self.space_mut();
        for (range, mapping) in space.layout.map.parts() {
            for part in common.gaps(&range) {
                let mapping = Mapping { end: part.end, ..mapping.after(part.start - range.start) };
                space.spare.map_with(part.start, &mapping, image).expect(WAS_ALLOWED_BEFORE);
            }
            // The parts that stay mapped already have the right bytes, unless they are writable.
            if !mapping.is_private_and_writable() {
                continue;
            }
            for part in common.overlapping(&range) {
                for (page, bytes) in image.range(overlap(part, &range)) {
                    pages::write(*page, bytes);
                }
            }
        }
        space.layout.breakpoints.set_again();
    }

    /// Removes all traces of the last program, except in pages that the image will replace. Returns the mappings that stay.
    fn clean(&mut self, remains: Remains, image: &Image) -> RangeSet<Address> {
        let space = self.space_mut();
        let common = remains.in_common_with(&space.layout);
        let spare = RangeSet::from_iter(remains.anonymous.iter().flat_map(|range| common.gaps(range)));
        for page in remains.written {
            if spare.contains(&page) {
                pages::write(page, &[0; PAGE as usize]);
            } else if common.contains(&page) && !image.contains_key(&page) {
                let (start, mapping) = space.layout.map.at(page).expect("it has a change");
                undo_writes(page, &mapping.after(page - start));
            }
        }
        for range in MAPPABLE.iter().flat_map(|area| common.gaps(area)) {
            spare.gaps(&range).for_each(|gap| pages::unmap(&gap).expect(WAS_ALLOWED_BEFORE));
        }
        spare.iter().for_each(|range| pages::protect(range, PROT_NONE).expect(WAS_ALLOWED_BEFORE));
        space.spare = SpareZeros(spare);
        common
    }
}

/// Zeroed pages that a real process keeps mapped but inaccessible, because a later program tends to map the same
/// addresses.
#[derive(Clone, Debug, Default)]
pub(super) struct SpareZeros(RangeSet<Address>);

impl SpareZeros {
    /// Creates a real mapping, reusing spare pages where possible.
    pub(super) fn map(&mut self, start: Address, mapping: &Mapping) -> Result<(), Errno> {
        let range = start..mapping.end;
        let protection = mapping.real_protection();
        if let Some(file) = &mapping.file {
            self.forget(&range);
            let real = file.marked.as_ref().map_or(&file.real, |copy| &copy.real);
            return pages::map(&range, protection, mapping.is_shared, Some((real.as_fd(), mapping.offset)));
        }
        self.0.gaps(&range).try_for_each(|gap| pages::map(&gap, protection, false, None))?;
        if protection != PROT_NONE && self.0.overlaps(&range) {
            self.forget(&range);
            pages::protect(&range, protection)?;
        }
        Ok(())
    }

    /// Like `map`, but also restores the pages that `image` has in that range.
    pub(super) fn map_with(&mut self, start: Address, mapping: &Mapping, image: &Image) -> Result<(), Errno> {
        let range = start..mapping.end;
        let protection = libc::PROT_READ | libc::PROT_WRITE;
        if image.range(range.clone()).next().is_none() {
            return self.map(start, mapping);
        }
        self.map(start, &Mapping { protection, ..mapping.clone() })?;
        for (page, bytes) in image.range(range.clone()) {
            pages::write(*page, bytes);
        }
        if mapping.protection == protection { Ok(()) } else { pages::protect(&range, mapping.protection) }
    }

    /// Stops treating a range as spare. It must accompany every other change to the real mappings.
    pub(super) fn forget(&mut self, range: &Range<Address>) {
        self.0.remove(range.clone());
    }
}

fn can_be_reused(layout: &Layout) -> bool {
    let writable = layout.map.parts().filter(|(_, mapping)| mapping.is_private_and_writable());
    !layout.is_wiped_on_fork
        && writable.map(|(range, _)| range.end - range.start).sum::<u64>() <= WRITABLE_BYTES_MAX
}

/// Restores the original contents of `page`, which is the first page of `mapping`.
fn undo_writes(page: Address, mapping: &Mapping) {
    let mut bytes = [0; PAGE as usize];
    let has_original_bytes = match &mapping.file {
        Some(file) => file.is_input && rustix::io::pread(&file.real, &mut bytes, mapping.offset).is_ok(),
        None => true,
    };
    if has_original_bytes {
        pages::write(page, &bytes);
    } else {
        // Drop the private copy, so that the page shows the file again, including its later changes.
        pages::advise(&(page..page + PAGE), libc::MADV_DONTNEED).expect(WAS_ALLOWED_BEFORE);
    }
}

fn overlap(one: &Range<Address>, other: &Range<Address>) -> Range<Address> {
    one.start.max(other.start)..one.end.min(other.end)
}
