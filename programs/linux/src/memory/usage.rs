//! Measures how much memory an address space uses, for a host with a memory limit. It counts the anonymous pages that
//! programs have written.
//!
//! The real resident size differs between two identical runs, but this set of pages doesn't. The real page table shows
//! a page as exclusive from its first write until the next real fork. A page that was only read is Linux's shared zero
//! page, which is never exclusive. This leads to three rules:
//!
//! - A space searches for new pages before anything forks or copies its real process, and remembers them until they are unmapped.
//! - Only the current space can have pages that no search has found. Each of them has caused a real page fault.
//! - Only a program's write may give a real process a page, so huge pages and the reuse of remains are turned off.

use super::forked_pages::ForkedPages;
use super::images::PageTable;
use super::spaces::SpaceId;
use super::{Address, Memory, PAGE};
use crate::real::pages;
use rangemap::RangeSet;
use std::ops::Range;

/// A search in a larger mapping would take seconds, so its pages don't count. Sanitizers reserve terabytes.
const LARGEST_MAPPING: u64 = 128 << 30;

#[derive(Clone, Debug, Default)]
pub(super) struct UsedPages {
    pages: RangeSet<Address>,
    bytes: u64,
    /// The subset of `pages` that other spaces may share.
    pub(super) forked: ForkedPages,
}

impl UsedPages {
    pub(super) fn contains(&self, page: Address) -> bool {
        self.pages.contains(&page)
    }

    pub(super) fn remove(&mut self, range: &Range<Address>) {
        self.forked.remove(range);
        self.take(range);
    }

    /// Removes `range`, and returns the parts of it that were used.
    fn take(&mut self, range: &Range<Address>) -> Vec<Range<Address>> {
        let parts =
            self.pages.overlapping(range).map(|part| part.start.max(range.start)..part.end.min(range.end));
        let parts = Vec::from_iter(parts.filter(|part| !part.is_empty()));
        for part in &parts {
            self.bytes -= part.end - part.start;
            self.pages.remove(part.clone());
        }
        parts
    }

    /// Follows a mapping that moves, and may change its size.
    pub(super) fn relocate(&mut self, old: &Range<Address>, new: &Range<Address>) {
        self.forked.relocate(old, new);
        let parts = self.take(old);
        self.take(new);
        for part in parts {
            self.add(part.start - old.start + new.start..(part.end - old.start + new.start).min(new.end));
        }
    }

    /// Marks all used pages as shared. It must be called before the current space is copied.
    pub(super) fn share_with_child(&mut self) {
        self.forked.share(self.pages.iter().flat_map(|range| range.clone().step_by(PAGE as usize)));
    }

    fn add(&mut self, range: Range<Address>) {
        if !range.is_empty() {
            self.bytes += self.pages.gaps(&range).map(|gap| gap.end - gap.start).sum::<u64>();
            self.pages.insert(range);
        }
    }
}

impl Memory {
    /// Starts tracking usage, and returns whether the real machine supports it. Call it before the first program runs.
    pub(crate) fn track_usage(&mut self) -> bool {
        self.tracks_usage =
            PageTable::open().is_ok() && rustix::thread::disable_transparent_huge_pages(true).is_ok();
        self.tracks_usage
    }

    /// The bytes that a space uses. For the current space, this is exact only after
    /// [`find_used_pages`](Self::find_used_pages).
    pub(super) fn used_bytes(&self, id: SpaceId) -> u64 {
        self.spaces[&id].layout.used.bytes
    }

    /// Like `used_bytes`, for several spaces. A page that they share counts once.
    pub(super) fn used_bytes_together(&self, ids: impl Iterator<Item = SpaceId> + Clone) -> u64 {
        let all = ids.map(|id| &self.spaces[&id].layout.used);
        let own: u64 = all.clone().map(|used| used.bytes - used.forked.bytes()).sum();
        own + ForkedPages::bytes_of_all(all.map(|used| &used.forked))
    }

    /// The most bytes that a search could add to the current space. This depends on the real machine.
    pub(crate) fn most_unfound_bytes(&self) -> u64 {
        self.space().faults_at_search.map_or(u64::MAX, |faults| (pages::fault_count() - faults) * PAGE)
    }

    pub(crate) fn find_used_pages(&mut self) {
        let unfound = if self.tracks_usage { self.most_unfound_bytes() } else { 0 };
        if 0 < unfound {
            self.unmeasured_bytes = self.unmeasured_bytes.saturating_add(unfound);
            self.find_used_pages_in(&(0..Address::MAX));
            self.space_mut().faults_at_search = Some(pages::fault_count());
        }
    }

    /// Searches a range for newly used pages. It covers only writable mappings, so it must also be called before a
    /// mapping stops being writable.
    pub(super) fn find_used_pages_in(&mut self, range: &Range<Address>) {
        if !self.tracks_usage {
            return;
        }
        let layout = &mut self.space_mut().layout;
        let mut table = None;
        for (start, mapping) in layout.map.within(range) {
            if !mapping.is_private_and_writable()
                || mapping.file.is_some()
                || LARGEST_MAPPING < mapping.end - start
            {
                continue;
            }
            let part = start.max(range.start)..mapping.end.min(range.end);
            for gap in Vec::from_iter(layout.used.pages.gaps(&part)) {
                let table =
                    table.get_or_insert_with(|| PageTable::open().expect("it was opened at the start"));
                let found = table.exclusive_pages(&gap).expect("a process can read its own page table");
                for run in found.chunk_by(|page, next| page + PAGE == *next) {
                    layout.used.add(run[0]..run[run.len() - 1] + PAGE);
                }
            }
        }
    }
}
