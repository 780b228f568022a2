//! Implements futexes, which let threads wait on a word of memory, including robust and priority-inheriting locks.

use crate::kernel::Kernel;
use crate::memory::{Address, WordId};
use crate::outcome::{Errno, Outcome, Result, Wait, unsupported};
use crate::process::Pid;
use crate::time::clock::Timespec;
use libc::{FUTEX_CLOCK_REALTIME, FUTEX_CMP_REQUEUE, FUTEX_PRIVATE_FLAG, FUTEX_REQUEUE};
use libc::{FUTEX_LOCK_PI, FUTEX_TRYLOCK_PI, FUTEX_UNLOCK_PI};
use libc::{FUTEX_WAIT, FUTEX_WAIT_BITSET, FUTEX_WAKE, FUTEX_WAKE_BITSET, FUTEX_WAKE_OP};

const ALL_BITS: u32 = u32::MAX;
// The word of a robust or priority-inheriting lock contains its owner's id and these two bits.
const HAS_WAITERS: u32 = 1 << 31;
const OWNER_DIED: u32 = 1 << 30;
const OWNER: u32 = OWNER_DIED - 1;
const ROBUST_HEAD_SIZE: u64 = 24;

// The operations from the first of these to the last aren't supported.
const FUTEX_WAIT_REQUEUE_PI: i32 = 11;
const FUTEX_LOCK_PI2: i32 = 13;

/// The waiting threads, in the order of their arrival.
#[derive(Debug, Default)]
pub(crate) struct Futexes(Vec<Waiter>);

#[derive(Debug)]
struct Waiter {
    word: WordId,
    bits: u32,
    tid: Pid,
}

impl Futexes {
    pub(crate) fn has(&self, tid: Pid) -> bool {
        self.0.iter().any(|waiter| waiter.tid == tid)
    }

    /// Removes a thread from the queue, and returns whether it was waiting.
    pub(crate) fn remove(&mut self, tid: Pid) -> bool {
        let Some(index) = self.0.iter().position(|waiter| waiter.tid == tid) else { return false };
        self.0.remove(index);
        true
    }
}

pub(crate) fn futex(kernel: &mut Kernel, address: Address, operation: i32, value: u32) -> Outcome {
    // These arguments are read here because few operations use them, and unused registers must stay out of the
    // fingerprint.
    let registers = &kernel.thread().context.registers;
    let timeout = registers.r10;
    // For the operations on two words, the timeout argument holds the most waiters to move to or wake at the second.
    let other_count = timeout as u32;
    let other_address = registers.r8;
    let third_value = registers.r9 as u32;
    let is_private = operation & FUTEX_PRIVATE_FLAG != 0;
    let word = kernel.memory.word_id(address, is_private)?;
    let command = operation & !(FUTEX_PRIVATE_FLAG | FUTEX_CLOCK_REALTIME);
    let clock =
        if operation & FUTEX_CLOCK_REALTIME == 0 { libc::CLOCK_MONOTONIC } else { libc::CLOCK_REALTIME };
    match command {
        FUTEX_WAIT_BITSET | FUTEX_WAKE_BITSET if third_value == 0 => Err(Errno::INVAL.into()),
        FUTEX_WAIT | FUTEX_WAIT_BITSET => {
            let is_relative = command == FUTEX_WAIT;
            let deadline = deadline(kernel, timeout, if is_relative { None } else { Some(clock) })?;
            if kernel.attempt().is_first {
                require_value(kernel, address, value)?;
                let bits = if is_relative { ALL_BITS } else { third_value };
                kernel.futexes.0.push(Waiter { word, bits, tid: kernel.tid() });
            }
            wait(kernel, deadline)
        }
        FUTEX_WAKE => Ok(wake(kernel, word, ALL_BITS, value.max(1))),
        FUTEX_WAKE_BITSET => Ok(wake(kernel, word, third_value, value.max(1))),
        FUTEX_REQUEUE | FUTEX_CMP_REQUEUE => {
            let target = kernel.memory.word_id(other_address, is_private)?;
            if command == FUTEX_CMP_REQUEUE {
                require_value(kernel, address, third_value)?;
            }
            let woken = wake(kernel, word, ALL_BITS, value);
            let waiters = kernel.futexes.0.iter_mut().filter(|waiter| waiter.word == word);
            let mut moved = 0;
            for waiter in waiters.take(other_count as usize) {
                waiter.word = target;
                moved += 1;
            }
            Ok(woken + moved)
        }
        FUTEX_WAKE_OP => {
            let other = kernel.memory.word_id(other_address, is_private)?;
            let wakes_other = change_and_compare(kernel, other_address, third_value)?;
            let woken = wake(kernel, word, ALL_BITS, value.max(1));
            let woken_at_other =
                if wakes_other { wake(kernel, other, ALL_BITS, other_count.max(1)) } else { 0 };
            Ok(woken + woken_at_other)
        }
        FUTEX_LOCK_PI | FUTEX_TRYLOCK_PI => {
            let waits = command == FUTEX_LOCK_PI;
            let deadline = if waits { deadline(kernel, timeout, Some(libc::CLOCK_REALTIME))? } else { None };
            lock(kernel, address, word, waits, deadline)
        }
        FUTEX_UNLOCK_PI => {
            if kernel.memory.read::<u32>(address)? & OWNER != kernel.tid() as u32 {
                return Err(Errno::PERM.into());
            }
            kernel.memory.write(address, &0_u32)?;
            wake(kernel, word, ALL_BITS, u32::MAX);
            Ok(0)
        }
        FUTEX_WAIT_REQUEUE_PI..=FUTEX_LOCK_PI2 => Err(unsupported(format!("the futex operation {command}"))),
        _ => Err(Errno::NOSYS.into()),
    }
}

/// Reads a timeout as a deadline. It is an absolute time on `clock`, or a duration if `clock` is `None`.
fn deadline(kernel: &mut Kernel, timeout: Address, clock: Option<i32>) -> Result<Option<u64>> {
    let Some(time) = kernel.memory.read_optional::<Timespec>(timeout)? else { return Ok(None) };
    Ok(Some(match clock {
        Some(clock) => kernel.clock.deadline_at(clock, time.nanoseconds()?)?,
        None => kernel.attempt().began + time.nanoseconds()?,
    }))
}

fn require_value(kernel: &mut Kernel, address: Address, value: u32) -> Result<()> {
    if kernel.memory.read::<u32>(address)? == value { Ok(()) } else { Err(Errno::AGAIN.into()) }
}

/// Waits until another thread has removed the current one from the queue.
fn wait(kernel: &mut Kernel, deadline: Option<u64>) -> Outcome {
    let tid = kernel.tid();
    if !kernel.futexes.has(tid) {
        return Ok(0);
    }
    let is_late = deadline.is_some_and(|time| time <= kernel.clock.now());
    if is_late || kernel.is_interrupted() {
        kernel.futexes.remove(tid);
    }
    match deadline {
        _ if is_late => Err(Errno::TIMEDOUT.into()),
        Some(time) => Err(Wait::forever().until(time).never_restarted().into()),
        None => Err(Wait::forever().into()),
    }
}

/// Wakes up to `count` threads that wait on `word` for any of these `bits`. Returns how many it woke.
fn wake(kernel: &mut Kernel, word: WordId, bits: u32, count: u32) -> u64 {
    let waiters = kernel.futexes.0.extract_if(.., |waiter| waiter.word == word && waiter.bits & bits != 0);
    let mut woken = 0;
    for waiter in waiters.take(count as usize) {
        kernel.scheduler.wake_thread(waiter.tid);
        woken += 1;
    }
    woken
}

/// Wakes all waiters in a file that another node has written to, perhaps through a mapping. That node's own wakes don't
/// reach this host, so each waiter must check its word again.
pub(crate) fn wake_all_in(kernel: &mut Kernel, file: u64) {
    let is_in_file =
        |waiter: &mut Waiter| matches!(waiter.word, WordId::Shared { inode, .. } if inode == file);
    kernel.futexes.0.extract_if(.., is_in_file).for_each(|waiter| kernel.scheduler.wake_thread(waiter.tid));
}

/// Applies the operation that `FUTEX_WAKE_OP` encodes to its second word, and returns the result of the comparison.
fn change_and_compare(kernel: &mut Kernel, address: Address, encoded: u32) -> Result<bool> {
    // From the highest bit: a flag (1 bit), the operation (3), the comparison (4), the operand (12) and the bound (12).
    // The last two are signed.
    let is_operand_a_shift = encoded >> 31 == 1;
    let operation = (encoded >> 28) as usize & 0b111;
    let comparison = (encoded >> 24) as usize & 0b1111;
    let operand = (encoded << 8) as i32 >> 20;
    let bound = (encoded << 20) as i32 >> 20;
    let operand = if is_operand_a_shift { 1 << (operand & 31) } else { operand };
    let old = kernel.memory.read::<i32>(address)?;
    // The indexes are the numbers of `FUTEX_OP_SET` and the other operations, and then of `FUTEX_OP_CMP_EQ` and so on.
    let results = [operand, old.wrapping_add(operand), old | operand, old & !operand, old ^ operand];
    kernel.memory.write(address, results.get(operation).ok_or(Errno::NOSYS)?)?;
    let comparisons = [old == bound, old != bound, old < bound, old <= bound, old > bound, old >= bound];
    Ok(*comparisons.get(comparison).ok_or(Errno::NOSYS)?)
}

/// Takes a priority-inheriting lock. An unlock wakes all waiters, and each of them tries again.
fn lock(kernel: &mut Kernel, address: Address, word: WordId, waits: bool, deadline: Option<u64>) -> Outcome {
    let tid = kernel.tid();
    let state = kernel.memory.read::<u32>(address)?;
    kernel.futexes.remove(tid);
    if state & OWNER == 0 {
        kernel.memory.write(address, &(state | HAS_WAITERS | tid as u32))?;
        return Ok(0);
    } else if state & OWNER == tid as u32 {
        return Err(Errno::DEADLK.into());
    } else if !waits {
        return Err(Errno::AGAIN.into());
    } else if deadline.is_some_and(|time| time <= kernel.clock.now()) {
        return Err(Errno::TIMEDOUT.into());
    }
    kernel.memory.write(address, &(state | HAS_WAITERS))?;
    kernel.futexes.0.push(Waiter { word, bits: ALL_BITS, tid });
    Err(Wait::forever().until(deadline).uninterruptible().into())
}

pub(crate) fn set_robust_list(kernel: &mut Kernel, head: Address, length: u64) -> Outcome {
    if length != ROBUST_HEAD_SIZE {
        return Err(Errno::INVAL.into());
    }
    kernel.thread_mut().robust_list = head;
    Ok(0)
}

pub(crate) fn get_robust_list(kernel: &mut Kernel, tid: Pid, head: Address, length: Address) -> Outcome {
    let thread = kernel.threads.get(&if tid == 0 { kernel.tid() } else { tid }).ok_or(Errno::SRCH)?;
    kernel.memory.write(head, &thread.robust_list)?;
    kernel.memory.write(length, &ROBUST_HEAD_SIZE)?;
    Ok(0)
}

impl Kernel {
    /// Wakes the threads that wait for an exiting thread of the current process, either for its robust locks or to join
    /// it.
    pub(crate) fn release_futexes(&mut self, tid: Pid) {
        self.futexes.remove(tid);
        let Some(thread) = self.threads.get_mut(&tid) else { return };
        let list = std::mem::take(&mut thread.robust_list);
        let cleared = std::mem::take(&mut thread.clear_tid);
        // As on Linux, a bad pointer ends the cleanup without an error.
        if list != 0 {
            let _ = self.release_robust_locks(tid, list);
        }
        if cleared != 0 {
            let _ = self.store_and_wake(cleared, 0);
        }
    }

    fn release_robust_locks(&mut self, tid: Pid, head: Address) -> Result<()> {
        const LOCKS_MAX: usize = 2048;
        let [mut entry, offset, pending] = self.memory.read::<[u64; 3]>(head)?;
        let mut entries = Vec::new();
        if pending != 0 {
            entries.push(pending);
        }
        // The lowest bit of a link isn't part of the address. It marks a priority-inheriting lock.
        let address_of = |link: u64| link & !1;
        while address_of(entry) != head && entries.len() < LOCKS_MAX {
            entries.push(entry);
            entry = self.memory.read(address_of(entry))?;
        }
        for address in entries.into_iter().map(|entry| address_of(entry).wrapping_add(offset)) {
            let state = self.memory.read::<u32>(address)?;
            if state & OWNER == tid as u32 {
                self.store_and_wake(address, state & HAS_WAITERS | OWNER_DIED)?;
            }
        }
        Ok(())
    }

    fn store_and_wake(&mut self, address: Address, value: u32) -> Outcome {
        self.memory.write(address, &value)?;
        let is_private = false;
        let word = self.memory.word_id(address, is_private)?;
        Ok(wake(self, word, ALL_BITS, 1))
    }
}
