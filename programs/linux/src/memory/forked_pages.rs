//! Tracks the used pages that an address space shares with others after a fork, so that a memory limit counts them
//! once.
//!
//! Linux copies such a page on its first write. The real page table can't show that reproducibly, because checkpoints
//! also share and copy real pages. Instead, a page counts as copied once its bytes differ from what they were at the
//! fork.

use super::{Address, PAGE};
use crate::real::pages;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::Range;
use std::rc::Rc;
use xxhash_rust::xxh3::xxh3_64;

/// A space that keeps running compares its pages again after this many nanoseconds.
const COMPARISON_INTERVAL: u64 = 1_000_000_000;

#[derive(Clone, Debug, Default)]
pub(super) struct ForkedPages {
    pages: BTreeMap<Address, Rc<ForkedPage>>,
    /// How many different pages this space and its relatives have in their `pages`.
    count: Rc<Cell<u64>>,
    calls_since_fork: u64,
    next_comparison: u64,
}

#[derive(Debug)]
struct ForkedPage {
    /// The hash of the page at the fork, or `None` if it couldn't be read.
    hash: Option<u64>,
    count: Rc<Cell<u64>>,
}

impl ForkedPages {
    pub(super) fn bytes(&self) -> u64 {
        self.pages.len() as u64 * PAGE
    }

    /// The total size of these spaces' shared pages, counting each page once.
    pub(super) fn bytes_of_all<'a>(spaces: impl Iterator<Item = &'a Self>) -> u64 {
        let counts = BTreeMap::from_iter(spaces.map(|it| (Rc::as_ptr(&it.count), it.count.get())));
        counts.values().sum::<u64>() * PAGE
    }

    /// Records the `used` pages as shared, just before the current space is copied.
    pub(super) fn share(&mut self, used: impl Iterator<Item = Address>) {
        self.compare();
        for address in used {
            self.pages.entry(address).or_insert_with(|| {
                self.count.update(|count| count + 1);
                Rc::new(ForkedPage { hash: hash_of(address), count: Rc::clone(&self.count) })
            });
        }
        self.calls_since_fork = 0;
    }

    /// Counts a system call, and returns whether to compare the pages now. A comparison reads all shared pages, so they
    /// become rarer after a fork.
    pub(super) fn is_comparison_due(&mut self, now: u64) -> bool {
        self.calls_since_fork += 1;
        let is_due = self.calls_since_fork.is_power_of_two() || self.next_comparison <= now;
        if is_due {
            self.next_comparison = now + COMPARISON_INTERVAL;
        }
        is_due && !self.pages.is_empty()
    }

    /// Forgets the pages that the current space has changed, or that no other space has any more.
    pub(super) fn compare(&mut self) {
        self.pages.retain(|address, page| 1 < Rc::strong_count(page) && !page.has_changed(*address));
    }

    pub(super) fn remove(&mut self, range: &Range<Address>) {
        self.pages.extract_if(range.clone(), |_, _| true).for_each(drop);
    }

    /// Follows a mapping that moves, and may change its size.
    pub(super) fn relocate(&mut self, old: &Range<Address>, new: &Range<Address>) {
        let moved = Vec::from_iter(self.pages.extract_if(old.clone(), |_, _| true));
        self.remove(new);
        let moved = moved.into_iter().map(|(address, page)| (address - old.start + new.start, page));
        self.pages.extend(moved.filter(|(address, _)| new.contains(address)));
    }
}

impl ForkedPage {
    fn has_changed(&self, address: Address) -> bool {
        self.hash.zip(hash_of(address)).is_some_and(|(at_fork, now)| at_fork != now)
    }
}

impl Drop for ForkedPage {
    fn drop(&mut self) {
        self.count.update(|count| count - 1);
    }
}

fn hash_of(page: Address) -> Option<u64> {
    let mut bytes = [0; PAGE as usize];
    (pages::read(page, &mut bytes) == bytes.len()).then(|| xxh3_64(&bytes))
}
