//! Finds a thread that waits for another one in a loop without a system call.
//!
//! Real time only suggests where to look: a thread that has not trapped for a whole tick is stepped. It is taken off
//! the processor only if one round of its loop leaves its registers *and all memory* as they were. Such a thread would go
//! round forever, and the number of its rounds leaves no trace. It stops in the state of the round that has the lowest
//! hash, wherever the tick has found it. So the run does not depend on real time.
//!
//! A loop that changes anything, such as a counter, is never interrupted. If it does not end by itself, the simulator's
//! time limit ends the run undecided.

use crate::kernel::Kernel;
use crate::memory::{Address, PAGE};
use crate::outcome::Wait;
use crate::real::cpu::{self, Trap};
use crate::real::{pages, turns};
use std::collections::BTreeMap;
use std::ops::Range;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// The instructions that are stepped for each tick. Stepping so many takes about a tenth of a tick.
const STEPS_PER_TICK: u64 = 64;
/// A round that writes to more pages is no spin loop.
const MOST_PAGES: usize = 32;
/// The first pause of a spinning thread, in nanoseconds. It doubles up to 2^9 times this while the thread spins on.
const FIRST_PAUSE: u64 = 20_000;

#[derive(Debug, Default)]
pub(crate) struct SpinSearch {
    /// Since the last trap.
    ticks: u64,
    /// The instructions in the longest round so far. A program tends to spin in the same loop again.
    longest_round: u64,
}

impl SpinSearch {
    pub(crate) fn restart(&mut self) {
        self.ticks = 0;
    }
}

/// The error is the trap that has ended the search. `Trap::Tick` means that nothing was found.
type Search<T> = Result<T, Trap>;

/// The pages that a round has written, each with the hash of its bytes at the beginning.
type WrittenPages = BTreeMap<Address, u64>;

/// The hash of the general registers, and that of the floats and the memory, which only breaks a tie.
type StateHash = (u64, u64);

impl Kernel {
    /// Returns `None` if the current thread spins, and otherwise the trap to handle.
    pub(crate) fn on_tick(&mut self) -> Option<Trap> {
        self.spin_search.ticks += 1;
        let SpinSearch { ticks, longest_round } = self.spin_search;
        if ticks.is_multiple_of(64) {
            turns::quit_if_orphaned();
        }
        if ticks < 2 || !ticks.is_power_of_two() {
            return Some(Trap::Tick);
        }
        self.find_loop((STEPS_PER_TICK * ticks).max(longest_round)).err()
    }

    /// Like [`on_tick`](Self::on_tick), for a thread that was spinning. It probably still is.
    pub(crate) fn resume_spinning(&mut self) -> Option<Trap> {
        self.find_loop(self.spin_search.longest_round).err()
    }

    /// Lets the other threads run for a while.
    pub(crate) fn park_spinning(&mut self) {
        let thread = self.thread_mut();
        let (pause, place) = (FIRST_PAUSE << thread.spins.min(9), thread.context.registers.rip);
        thread.spins = thread.spins.saturating_add(1);
        self.memory.fingerprint.add(place);
        self.trace_line(self.tid(), || format!("spins at {place:#x}"));
        self.scheduler.park(Wait::forever().until(self.clock.now() + pause));
    }

    /// Succeeds if the current thread is in a round of at most `limit` instructions that changes nothing.
    fn find_loop(&mut self, limit: u64) -> Search<()> {
        // Watching the memory is slow, so the registers must repeat first.
        let first = self.thread().context.registers;
        self.step_until(limit, |kernel| {
            kernel.step(None)?;
            Ok(kernel.thread().context.registers == first)
        })?;
        let writable =
            self.memory.mappings().filter(|(_, mapping)| mapping.protection & libc::PROT_WRITE != 0);
        let writable = Vec::from_iter(writable.map(|(start, map)| (start..map.end, map.real_protection())));
        protect_all(&writable, !libc::PROT_WRITE);
        let round = self.measure_round(limit);
        protect_all(&writable, !0);
        let hashes = round?;
        self.spin_search.longest_round = self.spin_search.longest_round.max(hashes.len() as u64);
        let lowest = (0..hashes.len()).min_by_key(|index| hashes[*index]).unwrap_or(0);
        let mut steps = 0;
        while steps < lowest {
            match self.step(None) {
                Ok(()) => steps += 1,
                // Protecting all has also protected the watched pages again.
                Err(Trap::Fault(fault))
                    if fault.is_write() && self.memory.allow_watched_write(fault.address) => {}
                Err(trap) => return Err(trap),
            }
        }
        Ok(())
    }

    /// Steps until registers and memory are as at the beginning. Returns the hash of each state of that round.
    fn measure_round(&mut self, limit: u64) -> Search<Vec<StateHash>> {
        let (mut written, now) = (WrittenPages::new(), self.clock.now());
        let mut hashes = vec![self.state_hash(&written)];
        self.step_until(limit, |kernel| {
            kernel.step(Some(&mut written))?;
            hashes.push(kernel.state_hash(&written));
            Ok(hashes.first() == hashes.last() && kernel.clock.now() == now)
        })?;
        hashes.pop();
        // So far each hash is relative to the memory at the beginning, which depends on the tick.
        let base = written.values().fold(0, |sum, hash| sum ^ hash);
        Ok(hashes.into_iter().map(|(registers, rest)| (registers, rest ^ base)).collect())
    }

    fn step_until(&mut self, limit: u64, mut step: impl FnMut(&mut Self) -> Search<bool>) -> Search<()> {
        for _ in 0..limit {
            if step(self)? {
                return Ok(());
            }
        }
        Err(Trap::Tick)
    }

    /// Runs one instruction. With `written`, all memory is read-only, and this allows and records the writes.
    fn step(&mut self, mut written: Option<&mut WrittenPages>) -> Search<()> {
        loop {
            let before = self.thread().context.registers;
            match (cpu::step(&mut self.thread_mut().context), &mut written) {
                (Trap::Stepped, _) => return Ok(()),
                (Trap::Tick, _) if self.thread().context.registers == before => {}
                (Trap::Fault(fault), Some(written)) if fault.is_write() => {
                    let page = fault.address - fault.address % PAGE;
                    let mapping = self.memory.mapping_at(page).map(|(_, mapping)| mapping);
                    let protection = mapping.map_or(0, |mapping| mapping.protection);
                    // If the fault is the program's own, it happens again after the search.
                    if protection & libc::PROT_WRITE == 0
                        || written.len() == MOST_PAGES
                        || written.contains_key(&page)
                    {
                        return Err(Trap::Tick);
                    }
                    written.insert(page, self.page_hash(page));
                    if !self.memory.allow_watched_write(page) {
                        pages::protect(&(page..page + PAGE), protection).map_err(|_| Trap::Tick)?;
                    }
                }
                (trap, _) => return Err(trap),
            }
        }
    }

    /// Memory counts by how it differs from that at the beginning of the round.
    fn state_hash(&self, written: &WrittenPages) -> StateHash {
        let context = &self.thread().context;
        let memory = written.iter().fold(0, |sum, (page, first)| sum ^ first ^ self.page_hash(*page));
        (xxh3_64(bytemuck::bytes_of(&context.registers)), memory ^ xxh3_64(&context.floats.to_bytes()))
    }

    fn page_hash(&self, page: Address) -> u64 {
        xxh3_64_with_seed(&self.memory.peek(page).unwrap_or([0; PAGE as usize]), page)
    }
}

/// Gives each range those bits of its protection that are in `mask`.
fn protect_all(ranges: &[(Range<Address>, i32)], mask: i32) {
    for (range, protection) in ranges {
        pages::protect(range, protection & mask).expect("the real machine can protect a whole mapping");
    }
}
