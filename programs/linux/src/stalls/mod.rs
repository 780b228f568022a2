//! Implements the `stall` and `short_stall` fault points, which pause one thread between two instructions while the
//! others keep running.
//!
//! A node evaluates these points once per step. A [`Firing`] then sets breakpoints, and waits for a thread to reach one
//! of them. The breakpoints take no virtual time and draw no random numbers, so only the stall itself changes the run.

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
use seaworthy_terms::PlaceUse;
use seaworthy_terms::SHORT_STALL;
use seaworthy_wire::host::HostEvent;
use seaworthy_wire::stalls::StallReport;
use sites::Sites;
use std::collections::{BTreeMap, VecDeque};
use visits::{Spot, Visits};

/// A short program is over within its first step. So a firing in that step only makes the host ask so often before it begins.
const EARLY_QUESTIONS: u32 = 48;
/// A further firing replaces the oldest one of its fault point.
const MOST_FIRINGS: usize = 64;
const MOST_SHORT_FIRINGS: usize = 16;
/// With more at once, few threads would be left to overtake them.
const MOST_SHORT_STALLS: usize = 2;
/// A page that the program reads so often has a table among its code, and loses its breakpoints until the next firing.
const MOST_READS: u32 = 16;

#[derive(Default)]
pub(crate) struct Stalls {
    pub(crate) seed: u64,
    /// The longest election timeout, in nanoseconds.
    timeout: u64,
    /// The fault points that it asks.
    points: &'static [&'static str],
    /// Whether this step asks.
    asks: bool,
    /// Whether another host has ever sent data to this one.
    is_networked: bool,
    questions: u64,
    asks_early: bool,
    early_questions_left: u32,
    /// The oldest first.
    firings: VecDeque<Firing>,
    /// When the latest stalls end.
    ends: Vec<u64>,
    short_ends: Vec<u64>,
    /// The time at which the [`preemptions`] so far are within their share.
    preempted_until: u64,
    pace: Pace,
    visits: Visits,
    sites: Sites,
    /// By the address of their page, since the last firing.
    reads: BTreeMap<Address, u32>,
}

/// An ongoing stall of one thread.
pub(crate) struct Stall {
    end: u64,
    /// `None` for a preemption. Only a recorded run has the text.
    place: Option<String>,
}

impl Stalls {
    pub(crate) fn new(start: &Start, allowed: &'static [&'static str]) -> Self {
        let points = if start.node < OPERATOR { allowed } else { &[] };
        let timeout = start.settings["election_timeout_max"].as_u64().map_or(2 * SECOND, |time| time * 1_000);
        let asks_early = points.iter().any(|point| has(&start.fires, point));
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

    /// The fault points of this step.
    pub(crate) fn asked(&self) -> &'static [&'static str] {
        if self.asks { self.points } else { &[] }
    }

    /// Whether the step must end before a thread runs.
    pub(crate) fn asks_again(&self) -> bool {
        0 < self.early_questions_left
    }

    /// `previous` is the time of the step before.
    pub(crate) fn begin_step(&mut self, previous: u64, input: &Input) {
        let now = input.now * 1_000;
        // Threads that poll for a stalled one make many steps. If these asked, each stall would cause further ones, and removing
        // it would change the numbers of all later questions.
        self.asks = !input.events.is_empty() || self.ends.iter().all(|end| *end <= previous);
        let mut ends = self.ends.iter().chain(&self.short_ends);
        self.pace.follows_stall = input.events.is_empty() && ends.any(|end| previous < *end && *end <= now);
        self.is_networked |= input
            .events
            .iter()
            .any(|event| matches!(event, HostEvent::Received { .. } | HostEvent::Datagram { .. }));
        self.questions += u64::from(self.asks);
        self.early_questions_left = self.early_questions_left.saturating_sub(1);
        self.firings.retain(|firing| now <= firing.deadline);
        for point in self.asked().iter().filter(|point| has(&input.fires, point)) {
            let firing = Firing::new(self.seed, self.questions, now, self.timeout, input.place.clone());
            match *point {
                SHORT_STALL => {
                    self.add(firing.shortened(self.seed, self.pace.gap(), self.timeout), MOST_SHORT_FIRINGS)
                }
                _ => self.add(firing, MOST_FIRINGS),
            }
        }
    }

    fn add(&mut self, firing: Firing, most: usize) {
        let mut of_point =
            (0..self.firings.len()).filter(|other| self.firings[*other].is_short == firing.is_short);
        if let Some(oldest) = of_point.nth_back(most - 1) {
            self.firings.remove(oldest);
        }
        self.firings.push_back(firing);
        self.reads.clear();
    }
}

fn has(fires: &[String], point: &str) -> bool {
    fires.iter().any(|name| name == point)
}

impl Kernel {
    /// Before the current thread runs, closes the pages in which new firings want breakpoints.
    pub(crate) fn prepare_breakpoints(&mut self) {
        let Some(newest) = self.stalls.firings.back().map(|firing| firing.number) else { return };
        let known = self.memory.last_firing();
        if newest <= known && !self.memory.has_new_code() || !self.can_stall() {
            return;
        }
        self.memory.guard_code();
        self.find_places();
        let new = Vec::from_iter(self.stalls.firings.iter().filter(|firing| known < firing.number));
        let selected = self.memory.open_pages().filter(|page| new.iter().any(|one| one.selects_page(page)));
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
            if !self.memory.breakpoints_in(page.address).is_some_and(|mut all| all.any(|one| one == address))
            {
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

    /// The page that has caused a fault by being closed, or execute-only.
    fn page_in_the_way(&self, fault: &Fault) -> Option<CodePage> {
        let page = self.memory.code_page(fault.address).filter(|_| fault.is_of_page())?;
        let breakpoints = self.memory.breakpoints_in(page.address);
        breakpoints.map_or(fault.is_fetch(), |mut all| all.next().is_some()).then_some(page)
    }

    fn open_with_breakpoints(&mut self, page: &CodePage) {
        let is_table = self.stalls.reads.get(&page.address).is_some_and(|reads| MOST_READS <= *reads);
        let mut addresses = Vec::new();
        if !self.can_stall() {
            // If it starts a thread later, the page must be closed again.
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

    fn at_site(&mut self, page: &CodePage, distance: u64) {
        self.memory.close_page(page.address);
        let sites = self.stalls.sites.in_page(page, &self.memory);
        let site = sites.into_iter().find(|(other, _)| *other == distance).filter(|_| self.can_stall());
        let is_waiting =
            |firing: &Firing| site.is_some_and(|site| firing.selects(page, site, &self.stalls.visits));
        let is_alone = !self.stalls.is_networked
            && self.scheduler.is_alone_until(self.clock.now() + self.stalls.timeout / 2);
        let firings = &mut self.stalls.firings;
        let due = firings.iter_mut().position(|firing| is_waiting(firing) && firing.is_due(is_alone));
        if let Some(firing) = due.and_then(|position| firings.remove(position)) {
            self.stall_unless_crowded(&firing, Spot::of_site(page, distance));
        } else if firings.iter().any(is_waiting) {
            self.step_without_breakpoints(page.address);
        }
    }

    /// Runs one instruction, for which this page and any other that it needs are ordinary. No other thread slips through meanwhile.
    fn step_without_breakpoints(&mut self, page: Address) {
        let mut pages = vec![page];
        self.memory.open_page(page, &[]);
        let trap = loop {
            match self.take_steps(1) {
                Err(Trap::Fault(fault)) if let Some(further) = self.page_in_the_way(&fault) => {
                    self.memory.open_page(further.address, &[]);
                    pages.push(further.address);
                }
                result => break result.err(),
            }
        };
        pages.into_iter().for_each(|page| self.memory.close_page(page));
        if let Some(trap @ (Trap::Call | Trap::ForeignCall | Trap::Fault(_))) = trap {
            self.on_trap(trap);
        }
    }

    /// The firing is spent also if too many other threads stall.
    fn stall_unless_crowded(&mut self, firing: &Firing, spot: Spot) {
        let now = self.clock.now();
        if let Some(place) = firing.place.clone().filter(|_| firing.is_aimed()) {
            self.output.push_uncounted("stalls", &StallReport::Used(place, PlaceUse::Reached));
        }
        self.stalls.ends.retain(|end| now < *end);
        self.stalls.short_ends.retain(|end| now < *end);
        let Stalls { ends, short_ends, is_networked, .. } = &self.stalls;
        let is_crowded = match firing.is_short {
            true => MOST_SHORT_STALLS <= short_ends.len(),
            // The runtimes of servers have one worker per processor. If all stalled, nothing could overtake them.
            false => *is_networked && self.machine.processors.max(2) as usize - 1 <= ends.len(),
        };
        if !is_crowded {
            self.stall(firing, spot);
        }
    }

    fn stall(&mut self, firing: &Firing, spot: Spot) {
        let (now, length, is_short) = (self.clock.now(), firing.length, firing.is_short);
        // Otherwise the first stalls of a short program would use up the time of all other firings.
        if self.stalls.asks_early && !self.stalls.is_networked {
            self.stalls.firings.iter_mut().for_each(|firing| firing.deadline += length);
        }
        let (tid, end, rip) = (self.tid(), now + length, self.thread().context.registers.rip);
        [tid as u64, end, rip].into_iter().for_each(|word| self.memory.fingerprint.add(word));
        self.trace_line(tid, || format!("stalls at {rip:#x}"));
        let place = if self.output.is_recorded() { self.source_place() } else { String::new() };
        let length = std::time::Duration::from_nanos(length);
        self.output.record("notes", &format!("a thread stalls for {length:?} at {place}"));
        if let Some(mut place) = self.output.is_recorded().then(|| self.code_place()).flatten() {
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

    /// Lets the current thread wait until its stall is over. Its signals wait too, as for a thread without a processor.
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
