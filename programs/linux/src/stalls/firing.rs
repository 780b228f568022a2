//! Decides where one firing of the `stall` or `short_stall` fault point pauses a thread, and for how long.
//!
//! A firing selects some [sites](super::sites) by hashing their file offsets, and stalls the first thread that reaches
//! one. A site that runs once therefore has about the same chance as one in a hot loop, and the choice doesn't change
//! when `shrink` removes other firings.
//!
//! If the firing's rule names a place and the program has that function, the firing selects one site there instead. A
//! short firing also avoids the places of earlier stalls, and may select system calls instead of sites.

use super::sites::{Function, Kind};
use super::visits::{Spot, Visits};
use crate::machine::random::Random;
use crate::memory::{CodePage, PAGE};
use seaworthy_shared_types::CodePlace;
use std::ops::RangeInclusive;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// How often a thread that no other could overtake passes a selected site before it stalls there.
const LONE_PASSES: u64 = 32;

/// A short stall lasts at most the longest election timeout divided by this.
const SHORT_STALLS_PER_TIMEOUT: u64 = 16;

/// One firing in this many lets threads pass its sites a few times first, to reach the later rounds of a loop.
const LATER_PASS_ODDS: u64 = 4;
/// If a function has both its own sites and inlined copies, one aimed firing in this many picks an inlined one.
const INLINED_SITE_ODDS: u64 = 2;
/// If a place lies between two sites, one aimed firing in this many picks the later one.
const LATER_SITE_ODDS: u64 = 8;
/// In one run in this many, stalls ignore the lengths that their places specify.
const DRAWN_LENGTH_ODDS: u64 = 4;

/// A page is selected as if its file had at least one in this many of the code pages in its address space.
const SMALLEST_FILE_SHARE: u64 = 8;
/// The length of a stall is a multiple of this many nanoseconds.
const LENGTH_UNIT: u64 = 100_000;

/// What kind of place a firing stalls a thread at, unless it is aimed at a specific site.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    Sites,
    SystemCalls,
    /// The code after a system call. In a program that has generated none, it stalls the thread at that call.
    GeneratedCode {
        /// Whether the call must have read something, which is how most requests begin.
        needs_input: bool,
    },
}

pub(super) struct Firing {
    pub(super) is_short: bool,
    pub(super) reach: Reach,
    /// Which evaluation of the fault point this is, counted since the host started.
    pub(super) number: u64,
    /// The time after which the firing expires.
    pub(super) deadline: u64,
    /// How many more times threads may pass its sites without stalling, so that it can reach the later rounds of a
    /// loop.
    passes_left: u64,
    /// Like `passes_left`, for a thread that no other could overtake. This saves the firing for a later phase of the
    /// program.
    lone_passes_left: u64,
    /// The length of the stall, in nanoseconds.
    pub(super) length: u64,
    /// The seed of the hashes that select pages and sites.
    key: u64,
    /// Roughly how many pages of each file are selected, so that a large program costs no more than a small one.
    pages: u64,
    /// In these pages, one site in this many is selected, among those of `kind` or a rarer kind.
    one_in: u64,
    kind: Kind,
    pub(super) place: Option<CodePlace>,
    /// The site chosen for `place`, as a file's inode and an offset in that file.
    target: Option<(u64, u64)>,
}

impl Firing {
    /// Draws the firing for evaluation `number`. `timeout` is the longest election timeout.
    pub(super) fn new(seed: u64, number: u64, now: u64, timeout: u64, place: Option<CodePlace>) -> Self {
        let mut random = Random::new(seed, &format!("stall {number}"));
        // There is no way to know how many sites a program passes, so the selected share varies widely. The four kinds
        // have the weights 1, 2, 3 and 3.
        let (kind, least_pages, one_in) = match random.below(9) {
            0 => (Kind::Store, 32, power_of_two(&mut random, 4..=256)),
            1 | 2 => (Kind::Call, 32, power_of_two(&mut random, 4..=256)),
            3..6 => (Kind::Lock, 32, power_of_two(&mut random, 2..=64)),
            _ => (Kind::Publication, 256, power_of_two(&mut random, 1..=4)),
        };
        // A value that is published too early causes harm only when a periodic task or a crash intervenes, so those
        // stalls last longer.
        let halvings = random.below(if kind == Kind::Publication { 3 } else { 8 });
        let most_passes =
            if random.below(LATER_PASS_ODDS) == 0 { power_of_two(&mut random, 2..=128) } else { 1 };
        Self {
            is_short: false,
            reach: Reach::Sites,
            number,
            deadline: now + timeout,
            passes_left: random.below(most_passes),
            lone_passes_left: LONE_PASSES,
            length: length_of(seed, place.as_ref(), (timeout / 2) >> halvings, timeout),
            key: random.next(),
            pages: least_pages * power_of_two(&mut random, 1..=8),
            one_in,
            kind,
            place,
            target: None,
        }
    }

    /// Turns this into a firing of `short_stall`. `gap` is the typical gap in the server's [pace](super::pace).
    pub(super) fn shortened(self, seed: u64, gap: u64, timeout: u64) -> Self {
        let mut random = Random::new(self.key, "short");
        // Out of 16 firings, 2 follow generated code, 3 stall at system calls, and 11 stall at sites.
        let (reach, kind, one_in) = match random.below(16) {
            0 => (Reach::GeneratedCode { needs_input: true }, self.kind, 1),
            1 => (Reach::GeneratedCode { needs_input: false }, self.kind, power_of_two(&mut random, 4..=16)),
            2..5 => (Reach::SystemCalls, self.kind, power_of_two(&mut random, 2..=16)),
            5 => (Reach::Sites, Kind::Store, power_of_two(&mut random, 16..=512)),
            6..11 => (Reach::Sites, Kind::Call, power_of_two(&mut random, 8..=256)),
            11..15 => (Reach::Sites, Kind::Lock, power_of_two(&mut random, 2..=32)),
            _ => (Reach::Sites, Kind::Publication, power_of_two(&mut random, 1..=4)),
        };
        let paced = (gap << (1 + random.below(4))).min(timeout / SHORT_STALLS_PER_TIMEOUT);
        let length = length_of(seed, self.place.as_ref(), paced, timeout);
        Self {
            is_short: true,
            reach,
            kind,
            one_in,
            length,
            key: random.next(),
            pages: power_of_two(&mut random, 32..=128),
            ..self
        }
    }

    /// Whether the firing stalls the thread at this system call, or starts following it there.
    pub(super) fn selects_spot(&self, spot: Spot, has_read: bool, visits: &Visits) -> bool {
        match self.reach {
            _ if self.needs_sites() => false,
            Reach::GeneratedCode { needs_input: true } => has_read,
            _ => spot.hash(self.key).is_multiple_of(self.one_in) && self.accepts(spot, visits),
        }
    }

    pub(super) fn accepts(&self, spot: Spot, visits: &Visits) -> bool {
        !self.is_short || visits.allow(spot, self.key)
    }

    fn needs_sites(&self) -> bool {
        self.reach == Reach::Sites || self.is_aimed()
    }

    pub(super) fn is_aimed(&self) -> bool {
        self.target.is_some()
    }

    /// Chooses a site in the function that `place` names. If the function has changed, sites near the offset are
    /// preferred.
    pub(super) fn aim(&mut self, file: u64, function: Function, place: &CodePlace) {
        let Function { start, is_unchanged, mut sites, inlined } = function;
        let mut random = Random::new(self.key, "place");
        let uses_inlined = sites.is_empty() || (!inlined.is_empty() && random.below(INLINED_SITE_ODDS) == 0);
        let site = match place.offset {
            _ if uses_inlined => inlined[random.below(inlined.len() as u64) as usize],
            None => start + sites[random.below(sites.len() as u64) as usize],
            Some(offset) if is_unchanged => {
                let before = sites.partition_point(|site| *site <= offset).saturating_sub(1);
                // Between two sites, the thread was in a library. The stall may belong after that call.
                let is_after = sites[before] != offset && random.below(LATER_SITE_ODDS) == 0;
                start + sites[(before + usize::from(is_after)).min(sites.len() - 1)]
            }
            Some(offset) => {
                sites.sort_by_key(|site| site.abs_diff(offset));
                let nearest_count = power_of_two(&mut random, 2..=64);
                sites.truncate(nearest_count as usize);
                start + sites[random.below(sites.len() as u64) as usize]
            }
        };
        self.target = Some((file, site));
    }

    /// Counts a thread passing one of the selected sites, and returns whether it stalls there.
    pub(super) fn is_due(&mut self, is_alone: bool) -> bool {
        let left = if is_alone { &mut self.lone_passes_left } else { &mut self.passes_left };
        if *left == 0 {
            return true;
        }
        *left -= 1;
        false
    }

    pub(super) fn selects_page(&self, page: &CodePage) -> bool {
        if let Some((file, offset)) = self.target {
            return (file, offset - offset % PAGE) == (page.file.inode, page.offset);
        }
        // A small program must not be drowned out by its libraries, nor a large one by its many small libraries.
        let among = page.mapping_pages.max(page.space_pages / SMALLEST_FILE_SHARE);
        self.needs_sites() && xxh3_64_with_seed(&page.offset.to_le_bytes(), !self.key) % among < self.pages
    }

    /// Whether the firing selects a site, which is given by its distance from the start of its page and its kind.
    pub(super) fn selects(&self, page: &CodePage, (distance, kind): (u64, Kind), visits: &Visits) -> bool {
        if let Some(target) = self.target {
            return target == (page.file.inode, page.offset + distance);
        }
        self.kind <= kind
            && xxh3_64_with_seed(&(page.offset + distance).to_le_bytes(), self.key)
                .is_multiple_of(self.one_in)
            && self.selects_page(page)
            && self.accepts(Spot::of_site(page, distance), visits)
    }
}

/// Draws one of the powers of two in `range`, whose ends must be such powers. All are equally likely.
fn power_of_two(random: &mut Random, range: RangeInclusive<u64>) -> u64 {
    let doublings_max = (range.end() / range.start()).ilog2();
    range.start() << random.below(u64::from(doublings_max) + 1)
}

/// The length of a stall in nanoseconds. It is usually the one that its place specifies, if any, and otherwise `drawn`.
fn length_of(seed: u64, place: Option<&CodePlace>, drawn: u64, timeout: u64) -> u64 {
    let run_uses_given_lengths = || Random::new(seed, "lengths of stalls").below(DRAWN_LENGTH_ODDS) != 0;
    let length = match place.and_then(|place| place.microseconds) {
        Some(microseconds) if run_uses_given_lengths() => microseconds.saturating_mul(1_000).min(timeout / 2),
        _ => drawn,
    };
    length.max(1).next_multiple_of(LENGTH_UNIT)
}
