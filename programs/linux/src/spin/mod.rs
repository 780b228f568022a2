//! Detects a thread that busy-waits for another one without making system calls.
//!
//! Real time is only used as a hint: a thread that hasn't trapped for a whole tick is single-stepped. It is preempted
//! only if one iteration of its loop leaves its registers *and all memory* unchanged. Such a thread would spin forever,
//! and the number of iterations leaves no trace. It is always stopped at the state in the loop that has the lowest
//! hash, wherever the tick caught it, so the run doesn't depend on real time.
//!
//! The one exception is a [counter](counters) that the loop doesn't depend on. In that case, the loop is advanced to an
//! iteration whose number doesn't depend on real time either.
//!
//! A loop that changes anything else is never interrupted. If it doesn't finish on its own, the simulator's time limit
//! ends the run as undecided.

mod counters;

use crate::inspection::Pace;
use crate::kernel::Kernel;
use crate::memory::{Address, PAGE};
use crate::outcome::Wait;
use crate::real::cpu::{Registers, TRAP_FLAG, Trap};
use crate::real::{pages, turns};
use counters::Uses;
use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic};
use std::collections::BTreeMap;
use std::ops::Range;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// How many instructions are single-stepped per tick. That many take about a fortieth of a tick.
const STEPS_PER_TICK: u64 = 16;
/// A loop whose round writes to more pages doesn't count as a spin loop.
const WRITTEN_PAGES_MAX: usize = 32;
/// The first pause of a spinning thread, in nanoseconds. It doubles while the thread keeps spinning.
const FIRST_PAUSE: u64 = 20_000;
const PAUSE_DOUBLINGS_MAX: u32 = 9;
/// How often a host whose thread doesn't trap checks that the simulator still exists.
const TICKS_PER_ORPHAN_CHECK: u64 = 64;
const INSTRUCTION_LENGTH_MAX: usize = 15;

#[derive(Debug, Default)]
pub(crate) struct SpinSearch {
    /// The number of ticks since the last trap.
    ticks: u64,
    /// The instructions in the longest round so far. A program tends to spin in the same loop again.
    longest_round: u64,
}

impl SpinSearch {
    pub(crate) fn restart(&mut self) {
        self.ticks = 0;
    }
}

/// The result of a search step. The error is the trap that ended the search, or [`NO_LOOP`].
type Search<T> = Result<T, Trap>;

/// Ends a search that has found nothing. The thread then goes on as after any tick.
const NO_LOOP: Trap = Trap::Tick;

/// What is known about one round, or iteration, of a loop while it is single-stepped.
struct Round {
    uses: Uses,
    /// The words that do not count as a change.
    counters: Vec<Address>,
    /// The pages that it has written, each with the hash of its bytes at the beginning.
    written: BTreeMap<Address, u64>,
}

/// A hash of the general registers, and a hash of the vector registers and memory, which only breaks ties.
type StateHash = (u64, u64);

impl Kernel {
    /// Occasionally searches for a spin loop. Returns `None` if the current thread spins, and otherwise the trap to
    /// handle.
    pub(crate) fn on_tick(&mut self) -> Option<Trap> {
        self.spin_search.ticks += 1;
        let SpinSearch { ticks, longest_round } = self.spin_search;
        if ticks.is_multiple_of(TICKS_PER_ORPHAN_CHECK) {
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
        let pause = FIRST_PAUSE << thread.spins.min(PAUSE_DOUBLINGS_MAX);
        let place = thread.context.registers.rip;
        thread.spins = thread.spins.saturating_add(1);
        self.memory.fingerprint.add(place);
        self.trace_line(self.tid(), || format!("spins at {place:#x}"));
        self.scheduler.park(Wait::forever().until(self.clock.now() + pause));
        self.use_cpu(pause);
    }

    /// Succeeds if the current thread is in a round of at most `limit` instructions that changes nothing but counters.
    fn find_loop(&mut self, limit: u64) -> Search<()> {
        const ALL_BITS: i32 = !0;
        // Decoding is slow and watching memory is slower, so first check that the registers repeat.
        self.repeat_registers(limit, |kernel| kernel.step(None))?;
        // Decode a second round, to find the counters.
        let mut uses = Uses::new();
        self.repeat_registers(limit, |kernel| {
            kernel.note_instruction(&mut uses);
            kernel.step(None)
        })?;
        let mut round = Round { counters: uses.counters(), uses, written: BTreeMap::new() };
        let before = self.values_of(&round.counters);
        let writable =
            self.memory.mappings().filter(|(_, mapping)| mapping.protection & libc::PROT_WRITE != 0);
        let writable = Vec::from_iter(writable.map(|(start, map)| (start..map.end, map.real_protection())));
        // Run a third round in which the first write to each page traps.
        protect_all(&writable, !libc::PROT_WRITE);
        let hashes = self.measure_round(limit, &mut round);
        protect_all(&writable, ALL_BITS);
        let hashes = hashes?;
        let after = self.values_of(&round.counters);
        let increments = after.iter().zip(before).map(|(after, before)| after.wrapping_sub(before));
        let counters = Vec::from_iter(
            round.counters.into_iter().zip(increments).filter(|(_, increment)| *increment != 0),
        );
        self.spin_search.longest_round = self.spin_search.longest_round.max(hashes.len() as u64);
        let steps_to_lowest_hash = (0..hashes.len()).min_by_key(|index| hashes[*index]).unwrap_or(0);
        self.take_steps(steps_to_lowest_hash)?;
        self.skip_rounds(&counters, hashes.len())
    }

    fn repeat_registers(&mut self, limit: u64, mut step: impl FnMut(&mut Self) -> Search<()>) -> Search<()> {
        let registers = |kernel: &Self| kernel.thread().context.registers.without_arithmetic_flags();
        let first = registers(self);
        self.step_until(limit, |kernel| step(kernel).map(|()| registers(kernel) == first))
    }

    /// Steps until the registers and memory are back in their initial state. Returns the hash of each state in that
    /// round.
    fn measure_round(&mut self, limit: u64, round: &mut Round) -> Search<Vec<StateHash>> {
        let now = self.clock.now();
        let mut hashes = vec![self.state_hash(round)];
        self.step_until(limit, |kernel| {
            kernel.note_instruction(&mut round.uses);
            kernel.step(Some(round))?;
            hashes.push(kernel.state_hash(round));
            Ok(hashes.first() == hashes.last() && kernel.clock.now() == now)
        })?;
        if round.uses.counters() != round.counters {
            return Err(NO_LOOP);
        }
        // The last state is the first one again.
        hashes.pop();
        // So far each hash is relative to the memory at the beginning, which depends on the tick.
        let base = round.written.values().fold(0, |sum, hash| sum ^ hash);
        Ok(hashes.into_iter().map(|(registers, rest)| (registers, rest ^ base)).collect())
    }

    /// Fast-forwards a loop of `length` instructions. Each counter comes with the amount that one round adds.
    fn skip_rounds(&mut self, counters: &[(Address, i64)], length: usize) -> Search<()> {
        let Some(&(first, step)) = counters.first() else { return Ok(()) };
        let rounds = counters::rounds_to_skip(self.value_at(first), step).ok_or(NO_LOOP)?;
        for (word, step) in counters {
            let value = self.value_at(*word).wrapping_add(rounds.wrapping_mul(*step));
            self.memory.poke(*word, &value.to_ne_bytes()).expect("the loop has written it");
        }
        // Run one more round, because the flags may still describe an old value.
        self.take_steps(length)
    }

    fn values_of(&self, words: &[Address]) -> Vec<i64> {
        words.iter().map(|word| self.value_at(*word)).collect()
    }

    fn value_at(&self, word: Address) -> i64 {
        self.memory.peek(word).expect("the loop has added to it")
    }

    /// Records the uses of the instruction that runs next.
    fn note_instruction(&self, uses: &mut Uses) {
        let context = &self.thread().context;
        uses.note(&self.instruction_at(context.registers.rip), context);
    }

    pub(crate) fn instruction_at(&self, address: Address) -> Instruction {
        let mut code = [0; INSTRUCTION_LENGTH_MAX];
        // The read may fail partway, if a shorter instruction is at the end of its mapping.
        let _ = self.memory.peek_into(address, &mut code);
        Decoder::with_ip(64, &code, address, DecoderOptions::NONE).decode()
    }

    /// Clears the trap flag that a single-stepped `pushf` has stored. Otherwise the program would get SIGTRAP on
    /// restoring it.
    pub(crate) fn hide_trap_flag(&mut self, before: &Registers) {
        let top = self.thread().context.registers.rsp;
        if top < before.rsp
            && let Ok(flags) = self.memory.peek::<u16>(top)
            && flags & TRAP_FLAG as u16 != 0
            && matches!(self.instruction_at(before.rip).mnemonic(), Mnemonic::Pushf | Mnemonic::Pushfq)
        {
            let flags = flags & !(TRAP_FLAG as u16);
            self.memory.poke(top, &flags.to_ne_bytes()).expect("the instruction has written it");
        }
    }

    /// Runs `count` instructions, unless one of them traps.
    pub(crate) fn take_steps(&mut self, mut count: usize) -> Search<()> {
        while 0 < count {
            match self.step(None) {
                Ok(()) => count -= 1,
                // Allow a write to a watched page and try again, because `protect_all` made those read-only again too.
                Err(Trap::Fault(fault))
                    if fault.is_write() && self.memory.allow_watched_write(fault.address) => {}
                Err(trap) => return Err(trap),
            }
        }
        Ok(())
    }

    fn step_until(&mut self, limit: u64, mut step: impl FnMut(&mut Self) -> Search<bool>) -> Search<()> {
        for _ in 0..limit {
            if step(self)? {
                return Ok(());
            }
        }
        Err(NO_LOOP)
    }

    /// Runs one instruction. If a `round` is given, all memory is read-only, and this function allows and records the
    /// writes.
    fn step(&mut self, mut round: Option<&mut Round>) -> Search<()> {
        loop {
            let before = self.thread().context.registers;
            match (self.execute(Pace::OneInstruction), &mut round) {
                (Trap::Stepped, _) => {
                    self.hide_trap_flag(&before);
                    return Ok(());
                }
                // The tick came before the instruction ran, so try again.
                (Trap::Tick, _) if self.thread().context.registers == before => {}
                (Trap::Fault(fault), Some(Round { written, counters, .. })) if fault.is_write() => {
                    let page = fault.address - fault.address % PAGE;
                    let mapping = self.memory.mapping_at(page).map(|(_, mapping)| mapping);
                    let protection = mapping.map_or(0, |mapping| mapping.protection);
                    // If the fault is the program's own, it happens again after the search.
                    if protection & libc::PROT_WRITE == 0
                        || written.len() == WRITTEN_PAGES_MAX
                        || written.contains_key(&page)
                    {
                        return Err(NO_LOOP);
                    }
                    written.insert(page, self.page_hash(page, counters));
                    if !self.memory.allow_watched_write(page) {
                        pages::protect(&(page..page + PAGE), protection).map_err(|_| NO_LOOP)?;
                    }
                }
                (trap, _) => return Err(trap),
            }
        }
    }

    /// Hashes the thread's state. Memory contributes only its difference from the start of the round.
    fn state_hash(&self, Round { uses, counters, written }: &Round) -> StateHash {
        let context = &self.thread().context;
        let registers = if uses.has_flags_of(counters) {
            context.registers.without_arithmetic_flags()
        } else {
            context.registers
        };
        let memory =
            written.iter().fold(0, |sum, (page, first)| sum ^ first ^ self.page_hash(*page, counters));
        (xxh3_64(bytemuck::bytes_of(&registers)), memory ^ xxh3_64(&context.floats.to_bytes()))
    }

    fn page_hash(&self, page: Address, counters: &[Address]) -> u64 {
        let mut bytes = self.memory.peek(page).unwrap_or([0; PAGE as usize]);
        for word in counters.iter().filter(|word| (page..page + PAGE).contains(word)) {
            bytes[(word - page) as usize..][..counters::SIZE as usize].fill(0);
        }
        xxh3_64_with_seed(&bytes, page)
    }
}

/// Sets each range's real protection to its normal one, limited to the bits in `mask`.
fn protect_all(ranges: &[(Range<Address>, i32)], mask: i32) {
    for (range, protection) in ranges {
        pages::protect(range, protection & mask).expect("the real machine can protect a whole mapping");
    }
}
