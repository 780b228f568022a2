//! Implements the `stall` and `short_stall` fault points, which pause one thread between two instructions while the
//! others keep running.
//!
//! Once per step, a node *asks* the simulator whether these points fire. A [`Firing`] then sets breakpoints, and waits
//! for a thread to reach one of them. The breakpoints take no virtual time and draw no random numbers, so only the
//! stall itself changes the run.

mod firing;
mod sites;
mod places;
mod pace;
mod visits;
mod without_sites;
mod preemptions;

pub(crate) use without_sites::Followed;

use crate::kernel::Kernel;
use crate::machine::OPERATOR;
use crate::memory::{Address, CodePage};
use crate::outcome::Wait;
use crate::real::cpu::{Fault, Trap};
use crate::simulator::protocol::{Input, Start};
use crate::time::clock::SECOND;
use firing::Firing;
use pace::Pace;
use seaworthy_shared_types::PlaceUse;
use seaworthy_shared_types::SHORT_STALL;
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::stalls::StallReport;
use sites::Sites;
use std::collections::{BTreeMap, VecDeque};
use visits::{Spot, Visits};

/// A short program finishes within its first step. So if a point fires at the start, the host asks this many more times
/// before it runs any thread.
const EARLY_QUESTIONS: u32 = 48;
// The most firings that can wait at once, for each fault point. A further one replaces the oldest.
const FIRINGS_MAX: usize = 64;
const SHORT_FIRINGS_MAX: usize = 16;
/// The most short stalls at once. With more, few threads would be left to overtake the stalled ones.
const SHORT_STALLS_MAX: usize = 2;
/// A page that the program reads this often has a table among its code, and loses its breakpoints until the next
/// firing.
const READS_MAX: u32 = 16;

#[derive(Default)]
pub(crate) struct Stalls {
    pub(crate) seed: u64,
    /// The longest election timeout, in nanoseconds.
    timeout: u64,
    /// The fault points that this host asks about.
    points: &'static [&'static str],
    /// Whether the current step asks about them.
    asks: bool,
    /// Whether another host has ever sent data to this one.
    is_networked: bool,
    /// How many steps have asked so far.
    questions: u64,
    /// Whether a point fired at the start, which triggers the [`EARLY_QUESTIONS`].
    asks_early: bool,
    early_questions_left: u32,
    /// The firings that are waiting for a thread, oldest first.
    firings: VecDeque<Firing>,
    /// The end times of the recent stalls. `short_ends` has the same for short stalls.
    ends: Vec<u64>,
    short_ends: Vec<u64>,
    /// The time at which the [`preemptions`] so far will be back within their share.
    preempted_until: u64,
    pace: Pace,
    visits: Visits,
    sites: Sites,
    /// How often each guarded page was read since the last firing, by address.
    reads: BTreeMap<Address, u32>,
}

/// An ongoing stall of one thread.
pub(crate) struct Stall {
    end: u64,
    /// Where the thread stalls. It is `None` for a preemption, and empty unless the run is recorded.
    place: Option<String>,
}

impl Stalls {
    pub(crate) fn new(start: &Start, allowed: &'static [&'static str]) -> Self {
        let points = if start.node < OPERATOR { allowed } else { &[] };
        let timeout = start.settings["election_timeout_max"].as_u64().map_or(2 * SECOND, |time| time * 1_000);
        let asks_early = points.iter().any(|point| names_point(&start.fires, point));
        let early_questions_left = if asks_early { EARLY_QUESTIONS } else { 0 };
        Self {
            seed: start.seed,
            timeout,
            points,
            asks: true,
            asks_early,
            early_questions_left,
            ..Self::default()
        }
    }

    /// The fault points that this step asks about.
    pub(crate) fn asked(&self) -> &'static [&'static str] {
        if self.asks { self.points } else { &[] }
    }

    /// Whether the step must end before any thread runs, because early questions remain.
    pub(crate) fn asks_again(&self) -> bool {
        0 < self.early_questions_left
    }

    /// Expires old firings and adds the ones in `input`. `previous` is the time of the previous step.
    pub(crate) fn begin_step(&mut self, previous: u64, input: &Input) {
        let now = input.now * 1_000;
        // During a stall, only steps with events ask. Threads that poll for a stalled one cause many other steps. If
        // those asked, each stall would cause further ones, and removing it would renumber all later questions.
        self.asks = !input.events.is_empty() || self.ends.iter().all(|end| *end <= previous);
        let mut ends = self.ends.iter().chain(&self.short_ends);
        self.pace.follows_stall = input.events.is_empty() && ends.any(|end| previous < *end && *end <= now);
        let carries_data =
            |event: &HostEvent| matches!(event, HostEvent::Received { .. } | HostEvent::Datagram { .. });
        self.is_networked |= input.events.iter().any(carries_data);
        self.questions += u64::from(self.asks);
        self.early_questions_left = self.early_questions_left.saturating_sub(1);
        self.firings.retain(|firing| now <= firing.deadline);
        for point in self.asked().iter().filter(|point| names_point(&input.fires, point)) {
            let firing = Firing::new(self.seed, self.questions, now, self.timeout, input.place.clone());
            match *point {
                SHORT_STALL => {
                    self.add(firing.shortened(self.seed, self.pace.gap(), self.timeout), SHORT_FIRINGS_MAX)
                }
                _ => self.add(firing, FIRINGS_MAX),
            }
        }
    }

    /// Adds a firing. If its fault point has `count_max` firings already, it replaces the oldest.
    fn add(&mut self, firing: Firing, count_max: usize) {
        let mut same_point =
            (0..self.firings.len()).filter(|other| self.firings[*other].is_short == firing.is_short);
        if let Some(oldest) = same_point.nth_back(count_max - 1) {
            self.firings.remove(oldest);
        }
        self.firings.push_back(firing);
        self.reads.clear();
    }
}

fn names_point(fires: &[String], point: &str) -> bool {
    fires.iter().any(|name| name == point)
}

impl Kernel {
    /// Before the current thread runs, closes the pages in which new firings want breakpoints.
    pub(crate) fn prepare_breakpoints(&mut self) {
        let Some(newest) = self.stalls.firings.back().map(|firing| firing.number) else { return };
        let known = self.memory.last_firing();
        let is_up_to_date = newest <= known && !self.memory.has_new_code();
        if is_up_to_date || !self.can_stall() {
            return;
        }
        self.memory.guard_code();
        self.find_places();
        let new = Vec::from_iter(self.stalls.firings.iter().filter(|firing| known < firing.number));
        let selected =
            self.memory.open_pages().filter(|page| new.iter().any(|firing| firing.selects_page(page)));
        for page in Vec::from_iter(selected) {
            self.memory.close_page(page.address);
        }
        self.memory.set_last_firing(newest.max(known));
    }

    /// Whether another thread can see what the current one does to its memory.
    fn can_stall(&self) -> bool {
        let process = self.process();
        let mut mappings = self.memory.mappings().map(|(_, mapping)| mapping);
        process.job == self.server_job
            && (1 < process.threads.len()
                || mappings.any(|mapping| mapping.is_shared && mapping.protection & libc::PROT_WRITE != 0))
    }

    /// Returns whether the fault comes from a breakpoint or a guarded page, and not from the program.
    pub(crate) fn on_breakpoint_fault(&mut self, fault: &Fault) -> bool {
        if fault.is_breakpoint() {
            let address = self.thread().context.registers.rip - 1;
            let Some(page) = self.memory.code_page(address) else { return false };
            let is_stall_breakpoint = self
                .memory
                .breakpoints_in(page.address)
                .is_some_and(|mut breakpoints| breakpoints.any(|breakpoint| breakpoint == address));
            if !is_stall_breakpoint {
                return false;
            }
            self.thread_mut().context.registers.rip = address;
            self.at_site(&page, address - page.address);
        } else if let Some(page) = self.page_in_the_way(fault) {
            if fault.is_fetch() {
                self.open_with_breakpoints(&page);
            } else {
                *self.stalls.reads.entry(page.address).or_default() += 1;
                self.step_without_breakpoints(page.address);
            }
        } else {
            return false;
        }
        true
    }

    /// The guarded page that caused a fault, by being closed or execute-only.
    fn page_in_the_way(&self, fault: &Fault) -> Option<CodePage> {
        if !fault.is_of_page() {
            return None;
        }
        let page = self.memory.code_page(fault.address)?;
        let breakpoints = self.memory.breakpoints_in(page.address);
        let is_in_the_way = match breakpoints {
            Some(mut addresses) => addresses.next().is_some(),
            None => fault.is_fetch(),
        };
        is_in_the_way.then_some(page)
    }

    fn open_with_breakpoints(&mut self, page: &CodePage) {
        let is_table = self.stalls.reads.get(&page.address).is_some_and(|reads| READS_MAX <= *reads);
        let mut addresses = Vec::new();
        if !self.can_stall() {
            // Treat all firings as new again, so that the page is closed if the process starts a thread later.
            self.memory.set_last_firing(0);
        } else if !is_table && self.stalls.firings.iter().any(|firing| firing.selects_page(page)) {
            let Stalls { sites, firings, visits, .. } = &mut self.stalls;
            let firings = Vec::from_iter(firings.iter().filter(|firing| firing.selects_page(page)));
            let sites = sites.in_page(page, &self.memory).into_iter();
            let selected =
                sites.filter(|site| firings.iter().any(|firing| firing.selects(page, *site, visits)));
            addresses.extend(selected.map(|(distance, _)| page.address + distance));
        }
        self.memory.open_page(page.address, &addresses);
    }

    /// Handles a thread that has reached a breakpoint: stalls it if a firing is due, and otherwise lets it pass.
    fn at_site(&mut self, page: &CodePage, distance: u64) {
        self.memory.close_page(page.address);
        let sites = self.stalls.sites.in_page(page, &self.memory);
        let Some(site) = sites.into_iter().find(|(other, _)| *other == distance) else { return };
        if !self.can_stall() {
            return;
        }
        let selects_site = |firing: &Firing| firing.selects(page, site, &self.stalls.visits);
        let is_alone = !self.stalls.is_networked
            && self.scheduler.is_alone_until(self.clock.now() + self.stalls.timeout / 2);
        let firings = &mut self.stalls.firings;
        let due = firings.iter_mut().position(|firing| selects_site(firing) && firing.is_due(is_alone));
        if let Some(firing) = due.and_then(|position| firings.remove(position)) {
            self.stall_unless_crowded(&firing, Spot::of_site(page, distance));
        } else if firings.iter().any(selects_site) {
            self.step_without_breakpoints(page.address);
        }
    }

    /// Runs one instruction with the breakpoints removed from the pages that it needs. No other thread runs meanwhile.
    fn step_without_breakpoints(&mut self, page: Address) {
        const NO_BREAKPOINTS: &[Address] = &[];
        let mut pages = vec![page];
        self.memory.open_page(page, NO_BREAKPOINTS);
        let trap = loop {
            match self.take_steps(1) {
                Err(Trap::Fault(fault)) if let Some(further) = self.page_in_the_way(&fault) => {
                    self.memory.open_page(further.address, NO_BREAKPOINTS);
                    pages.push(further.address);
                }
                result => break result.err(),
            }
        };
        for page in pages {
            self.memory.close_page(page);
        }
        if let Some(trap @ (Trap::Call | Trap::ForeignCall | Trap::Fault(_))) = trap {
            self.on_trap(trap);
        }
    }

    /// Stalls the current thread, unless too many others are stalled already. The firing is used up either way.
    fn stall_unless_crowded(&mut self, firing: &Firing, spot: Spot) {
        let now = self.clock.now();
        if firing.is_aimed()
            && let Some(place) = firing.place.clone()
        {
            self.output.push_uncounted("stalls", &StallReport::Used(place, PlaceUse::Reached));
        }
        self.stalls.ends.retain(|end| now < *end);
        self.stalls.short_ends.retain(|end| now < *end);
        let Stalls { ends, short_ends, is_networked, .. } = &self.stalls;
        let is_crowded = if firing.is_short {
            SHORT_STALLS_MAX <= short_ends.len()
        } else {
            // Server runtimes have one worker per processor. If all of them stalled, nothing could overtake them.
            let stalls_max = self.machine.processors.max(2) as usize - 1;
            *is_networked && stalls_max <= ends.len()
        };
        if !is_crowded {
            self.stall(firing, spot);
        }
    }

    fn stall(&mut self, firing: &Firing, spot: Spot) {
        let now = self.clock.now();
        let Firing { length, is_short, .. } = *firing;
        // Extend the other firings' deadlines, or the first stalls of a short program would use up all their time.
        if self.stalls.asks_early && !self.stalls.is_networked {
            self.stalls.firings.iter_mut().for_each(|firing| firing.deadline += length);
        }
        let tid = self.tid();
        let end = now + length;
        let rip = self.thread().context.registers.rip;
        for word in [tid as u64, end, rip] {
            self.memory.fingerprint.add(word);
        }
        self.trace_line(tid, || format!("stalls at {rip:#x}"));
        let place = if self.output.is_recorded() { self.source_place() } else { String::new() };
        let length = std::time::Duration::from_nanos(length);
        self.output.record("notes", &format!("a thread stalls for {length:?} at {place}"));
        if self.output.is_recorded()
            && let Some(mut place) = self.code_place()
        {
            place.microseconds = Some(firing.length / 1_000);
            let later_questions = self.stalls.questions - firing.number;
            self.output.record("stalls", &StallReport::Begun { later_questions, place, is_short });
        }
        if is_short {
            self.stalls.visits.add(spot);
            self.stalls.short_ends.push(end);
        } else {
            self.stalls.ends.push(end);
        }
        self.thread_mut().stall = Some(Stall { end, place: Some(place) });
    }

    /// Keeps the current thread waiting until its stall is over. Its signals wait too, as for a descheduled thread.
    pub(crate) fn continue_stall(&mut self, stall: Stall) {
        if self.clock.now() < stall.end {
            let wait = Wait::forever().until(stall.end);
            self.thread_mut().stall = Some(stall);
            self.scheduler.park(wait);
        } else if let Some(place) = stall.place {
            self.output.record("notes", &format!("the stalled thread goes on at {place}"));
        }
    }
}
