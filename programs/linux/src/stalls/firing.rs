//! What one firing of `stall` or `short_stall` waits for.
//!
//! It selects some sites by a hash of their places in their files, and stalls the first thread that gets to one. So a site that
//! is passed once has about the same chance as one in a hot loop, and the choice stays when `shrink` removes other firings.
//! A firing with a place selects one site there instead, if the program has that function.
//! A short firing also shuns the places of earlier stalls, and may select system calls in place of sites.

use super::sites::{Function, Kind};
use super::visits::{Spot, Visits};
use crate::machine::random::Random;
use crate::memory::{CodePage, PAGE};
use seaworthy_terms::CodePlace;
use xxhash_rust::xxh3::xxh3_64_with_seed;

const LONE_PASSES: u64 = 32;

/// A short stall lasts at most this part of the longest election timeout.
const SHORT_STALLS_PER_TIMEOUT: u64 = 16;

/// Where a firing stalls a thread, unless it has found its place.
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
    /// The time after which it waits no longer.
    pub(super) deadline: u64,
    /// How often threads may still pass its sites. That reaches the later rounds of a loop.
    passes_left: u64,
    /// Like `passes_left`, for a thread that no other could overtake. This saves the firing for a later phase of the
    /// program.
    lone_passes_left: u64,
    /// The length of the stall, in nanoseconds.
    pub(super) length: u64,
    key: u64,
    /// About so many pages of each file are selected, so that a large program costs no more than a small one.
    pages: u64,
    /// In these pages, one site in so many is selected, of this kind or a rarer one.
    one_in: u64,
    kind: Kind,
    pub(super) place: Option<CodePlace>,
    /// The site for its place: the inode of a file, and an offset in it.
    target: Option<(u64, u64)>,
}

impl Firing {
    /// `timeout` is the longest election timeout.
    pub(super) fn new(seed: u64, number: u64, now: u64, timeout: u64, place: Option<CodePlace>) -> Self {
        let mut random = Random::new(seed, &format!("stall {number}"));
        // Nothing tells how many sites a program passes, so the share of the selected ones varies widely.
        let (kind, least_pages, one_in) = match random.below(9) {
            0 => (Kind::Store, 32, 4 << random.below(7)),
            1 | 2 => (Kind::Call, 32, 4 << random.below(7)),
            3..6 => (Kind::Lock, 32, 2 << random.below(6)),
            _ => (Kind::Publication, 256, 1 << random.below(3)),
        };
        // What is published too early does its harm when a periodic task or a crash comes in between, which takes long.
        let halvings = random.below(if kind == Kind::Publication { 3 } else { 8 });
        let most_passes = if random.below(4) == 0 { 2 << random.below(7) } else { 1 };
        Self {
            is_short: false,
            reach: Reach::Sites,
            number,
            deadline: now + timeout,
            passes_left: random.below(most_passes),
            lone_passes_left: LONE_PASSES,
            length: length_of(seed, place.as_ref(), (timeout / 2) >> halvings, timeout),
            key: random.next(),
            pages: least_pages << random.below(4),
            one_in,
            kind,
            place,
            target: None,
        }
    }

    /// Turns it into a firing of `short_stall`. `gap` is that of the server's [pace](super::pace).
    pub(super) fn shortened(self, seed: u64, gap: u64, timeout: u64) -> Self {
        let mut random = Random::new(self.key, "short");
        let (reach, kind, one_in) = match random.below(16) {
            0 => (Reach::GeneratedCode { needs_input: true }, self.kind, 1),
            1 => (Reach::GeneratedCode { needs_input: false }, self.kind, 4 << random.below(3)),
            2..5 => (Reach::SystemCalls, self.kind, 2 << random.below(4)),
            5 => (Reach::Sites, Kind::Store, 16 << random.below(6)),
            6..11 => (Reach::Sites, Kind::Call, 8 << random.below(6)),
            11..15 => (Reach::Sites, Kind::Lock, 2 << random.below(5)),
            _ => (Reach::Sites, Kind::Publication, 1 << random.below(3)),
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
            pages: 32 << random.below(3),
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

    /// Chooses a site of the function that `place` names. If the function has changed, those near the offset are the likeliest.
    pub(super) fn aim(&mut self, file: u64, function: Function, place: &CodePlace) {
        let Function { start, is_unchanged, mut sites, inlined } = function;
        let mut random = Random::new(self.key, "place");
        let site = match place.offset {
            _ if sites.is_empty() || !inlined.is_empty() && random.below(2) == 0 => {
                inlined[random.below(inlined.len() as u64) as usize]
            }
            None => start + sites[random.below(sites.len() as u64) as usize],
            Some(offset) if is_unchanged => {
                let before = sites.partition_point(|site| *site <= offset).saturating_sub(1);
                // Between two sites, the thread was in a library. The stall may belong after that call.
                let is_after = sites[before] != offset && random.below(8) == 0;
                start + sites[(before + usize::from(is_after)).min(sites.len() - 1)]
            }
            Some(offset) => {
                sites.sort_by_key(|site| site.abs_diff(offset));
                sites.truncate(2 << random.below(6));
                start + sites[random.below(sites.len() as u64) as usize]
            }
        };
        self.target = Some((file, site));
    }

    /// Counts a pass of one of its sites. Returns whether the thread stalls there.
    pub(super) fn is_due(&mut self, is_alone: bool) -> bool {
        let left = if is_alone { &mut self.lone_passes_left } else { &mut self.passes_left };
        std::mem::replace(left, left.saturating_sub(1)) == 0
    }

    pub(super) fn selects_page(&self, page: &CodePage) -> bool {
        if let Some((file, offset)) = self.target {
            return (file, offset - offset % PAGE) == (page.file.inode, page.offset);
        }
        // A small program must not vanish beside its libraries, nor a large one beside its many small ones.
        let among = page.of_mapping.max(page.of_space / 8);
        self.needs_sites() && xxh3_64_with_seed(&page.offset.to_le_bytes(), !self.key) % among < self.pages
    }

    /// A site is given by its distance from the start of its page.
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

/// The nanoseconds of a stall: mostly those of its place, if that has any, and otherwise those that are `drawn`.
fn length_of(seed: u64, place: Option<&CodePlace>, drawn: u64, timeout: u64) -> u64 {
    let given = place.and_then(|place| place.microseconds);
    let given = given.filter(|_| Random::new(seed, "lengths of stalls").below(4) != 0);
    let length = given.map_or(drawn, |given| given.saturating_mul(1_000).min(timeout / 2));
    length.max(1).next_multiple_of(100_000)
}
