//! Implements `poll`, `select` and their variants, which wait until one of several descriptors is ready.

use crate::io::description::{limit_wait, timeout_in_nanoseconds};
use crate::io::descriptors::description;
use crate::io::errors::require;
use crate::io::wait_queue::{Events, FAILED, HUNG_UP, READABLE, WRITABLE};
use crate::io::withheld::await_next_part;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Stop, Wait};
use crate::time::clock::{Timespec, Timeval};
use bytemuck::{Pod, Zeroable};

/// A `pollfd`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct Entry {
    fd: i32,
    wanted: u16,
    found: u16,
}

/// The events that make a descriptor ready in each of the three sets of `select`.
const EVENTS_OF_SETS: [Events; 3] =
    [READABLE | HUNG_UP | FAILED, WRITABLE | FAILED, libc::EPOLLPRI as Events];

/// A set of `select` is an array of words, with one bit for each descriptor.
const WORD_BITS: usize = 64;
const MICROSECONDS_PER_SECOND: i64 = 1_000_000;

/// How many nanoseconds remain of the current call's timeout.
fn time_left(kernel: &Kernel, timeout: u64) -> u64 {
    (kernel.attempt().began + timeout).saturating_sub(kernel.clock.now())
}

/// Returns the number of `ready` descriptors, or 0 after the timeout. Otherwise it waits for a change in the
/// descriptors `numbers`.
fn await_any(
    kernel: &mut Kernel,
    ready: usize,
    numbers: impl Iterator<Item = i32>,
    timeout: Option<u64>,
) -> Outcome {
    if ready > 0 {
        return Ok(ready as u64);
    }
    let mut wait = Wait::forever().never_restarted();
    for fd in numbers {
        if let Ok(description) = description(kernel, fd) {
            if description.has_withheld(kernel) {
                return Err(await_next_part());
            }
            description.add_causes(kernel, &mut wait);
        }
    }
    if timeout.is_some_and(|timeout| time_left(kernel, timeout) == 0) {
        return Ok(0);
    }
    limit_wait(&mut wait, timeout.map(|timeout| kernel.attempt().began + timeout));
    Err(wait.into())
}

/// Stores what is left of a timeout once the call ends. Like Linux, it ignores a bad pointer.
fn store_time_left<T: Pod>(
    kernel: &mut Kernel,
    outcome: &Outcome,
    timeout: Option<u64>,
    address: Address,
    encode: fn(u64) -> T,
) {
    let has_ended = !matches!(outcome, Err(Stop::Wait(_))) || kernel.is_interrupted();
    if has_ended
        && let Some(timeout) = timeout
        && timeout > 0
    {
        let _ = kernel.memory.write(address, &encode(time_left(kernel, timeout)));
    }
}

pub(crate) fn poll(kernel: &mut Kernel, entries: Address, count: u32, milliseconds: i32) -> Outcome {
    poll_entries(kernel, entries, count, timeout_in_nanoseconds(milliseconds))
}

pub(crate) fn ppoll(
    kernel: &mut Kernel,
    entries: Address,
    count: u32,
    time: Address,
    mask: Address,
    size: u64,
) -> Outcome {
    let timeout = kernel.memory.read_optional::<Timespec>(time)?.map(Timespec::nanoseconds).transpose()?;
    kernel.use_signal_mask(mask, size)?;
    let outcome = poll_entries(kernel, entries, count, timeout);
    store_time_left(kernel, &outcome, timeout, time, Timespec::of);
    outcome
}

fn poll_entries(kernel: &mut Kernel, address: Address, count: u32, timeout: Option<u64>) -> Outcome {
    require(u64::from(count) <= kernel.descriptor_limit(), Errno::INVAL)?;
    let mut entries = kernel.memory.read_array::<Entry>(address, count as usize)?;
    for entry in &mut entries {
        entry.found = match description(kernel, entry.fd) {
            Ok(description) => {
                (description.readiness(kernel) & (Events::from(entry.wanted) | FAILED | HUNG_UP)) as u16
            }
            Err(_) if entry.fd < 0 => 0,
            Err(_) => libc::POLLNVAL as u16,
        };
    }
    kernel.memory.write_bytes(address, bytemuck::cast_slice(&entries))?;
    let ready = entries.iter().filter(|entry| entry.found != 0).count();
    await_any(kernel, ready, entries.iter().map(|entry| entry.fd), timeout)
}

pub(crate) fn select(
    kernel: &mut Kernel,
    limit: i32,
    reading: Address,
    writing: Address,
    urgent: Address,
    time: Address,
) -> Outcome {
    // Unlike other calls, `select` accepts a million microseconds or more.
    let carry_into_seconds = |Timeval { seconds, microseconds }| Timeval {
        seconds: seconds.saturating_add(microseconds / MICROSECONDS_PER_SECOND),
        microseconds: microseconds % MICROSECONDS_PER_SECOND,
    };
    let timeout = match kernel.memory.read_optional::<Timeval>(time)? {
        Some(given) => Some(carry_into_seconds(given).nanoseconds()?),
        None => None,
    };
    let outcome = select_sets(kernel, limit, [reading, writing, urgent], timeout);
    store_time_left(kernel, &outcome, timeout, time, Timeval::of);
    outcome
}

pub(crate) fn pselect(
    kernel: &mut Kernel,
    limit: i32,
    reading: Address,
    writing: Address,
    urgent: Address,
    time: Address,
    mask: Address,
) -> Outcome {
    let timeout = kernel.memory.read_optional::<Timespec>(time)?.map(Timespec::nanoseconds).transpose()?;
    if let Some([mask, size]) = kernel.memory.read_optional::<[u64; 2]>(mask)? {
        kernel.use_signal_mask(mask, size)?;
    }
    let outcome = select_sets(kernel, limit, [reading, writing, urgent], timeout);
    store_time_left(kernel, &outcome, timeout, time, Timespec::of);
    outcome
}

fn select_sets(kernel: &mut Kernel, limit: i32, addresses: [Address; 3], timeout: Option<u64>) -> Outcome {
    require(0 <= limit, Errno::INVAL)?;
    // Programs pass a limit beyond the size of their sets, and rely on Linux to stop at the end of its descriptor
    // table.
    let table_size =
        crate::io::descriptors::table(kernel).slots.len().next_multiple_of(WORD_BITS).max(WORD_BITS);
    let limit = (limit as usize).min(table_size);
    let mut watched = Vec::new();
    let mut results = Vec::new();
    let mut ready = 0;
    for (address, events) in addresses.into_iter().zip(EVENTS_OF_SETS).filter(|(address, _)| *address != 0) {
        let wanted = kernel.memory.read_array::<u64>(address, limit.div_ceil(WORD_BITS))?;
        let mut found = vec![0_u64; wanted.len()];
        for fd in 0..limit {
            let word = fd / WORD_BITS;
            let bit = 1_u64 << (fd % WORD_BITS);
            if wanted[word] & bit == 0 {
                continue;
            }
            watched.push(fd as i32);
            if description(kernel, fd as i32)?.readiness(kernel) & events != 0 {
                found[word] |= bit;
                ready += 1;
            }
        }
        results.push((address, found));
    }
    let count = await_any(kernel, ready, watched.into_iter(), timeout)?;
    for (address, found) in results {
        kernel.memory.write_bytes(address, bytemuck::cast_slice(&found))?;
    }
    Ok(count)
}
