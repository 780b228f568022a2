//! Keeps the host's virtual time, in nanoseconds, and implements the system calls that read clocks and sleep.

use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Wait};
use crate::real::vdso::ClockPage;
use crate::simulator::protocol::Start;
use bytemuck::{Pod, Zeroable};
use libc::{CLOCK_BOOTTIME, CLOCK_MONOTONIC, CLOCK_MONOTONIC_COARSE, CLOCK_MONOTONIC_RAW};
use libc::{CLOCK_REALTIME, CLOCK_REALTIME_COARSE, CLOCK_TAI};
use std::sync::atomic::Ordering::Relaxed;

pub(crate) const SECOND: u64 = 1_000_000_000;
/// The unit of `times`.
const TICK: u64 = SECOND / 100;

/// The clocks of a host. A program advances them too, whenever it reads one through the vDSO.
pub(crate) struct Clock {
    pub(crate) page: &'static ClockPage,
    /// The wall clock at the beginning of the run.
    date: u64,
}

impl Clock {
    pub(crate) fn new(page: &'static ClockPage, start: &Start, date: u64, monotonic_base: u64) -> Self {
        page.monotonic_base.store(monotonic_base, Relaxed);
        page.now.store(start.now * 1_000, Relaxed);
        page.readings.store(0, Relaxed);
        let mut clock = Self { page, date };
        clock.set_wall_offset(start.host.wall_offset);
        clock
    }

    /// The time since the beginning of the run. All deadlines use this scale.
    pub(crate) fn now(&self) -> u64 {
        self.page.now.load(Relaxed)
    }

    /// The time since 1970.
    pub(crate) fn wall(&self) -> u64 {
        self.page.wall_base.load(Relaxed) + self.now()
    }

    /// The time since the machine booted.
    pub(crate) fn uptime(&self) -> u64 {
        self.page.monotonic_base.load(Relaxed).wrapping_add(self.now())
    }

    /// Reads a wall or monotonic clock by its id.
    pub(crate) fn read(&self, clock: i32) -> Result<u64> {
        match clock {
            CLOCK_REALTIME | CLOCK_REALTIME_COARSE | CLOCK_TAI => Ok(self.wall()),
            CLOCK_MONOTONIC | CLOCK_MONOTONIC_COARSE | CLOCK_MONOTONIC_RAW | CLOCK_BOOTTIME => {
                Ok(self.uptime())
            }
            _ => Err(Errno::INVAL.into()),
        }
    }

    /// The deadline at which `clock` will show `time`, unless it is set in the meantime.
    pub(crate) fn deadline_at(&self, clock: i32, time: u64) -> Result<u64> {
        Ok(time.saturating_add(self.now()).saturating_sub(self.read(clock)?))
    }

    /// Advances the time by the duration of a trap, and returns the new time.
    pub(crate) fn spend(&mut self, duration: u64) -> u64 {
        self.page.readings.store(0, Relaxed);
        self.advance_to(self.now() + duration);
        self.now()
    }

    /// Publishes the current processor's number in the clock page, where the vDSO reads it.
    pub(crate) fn show_processor(&self, processor: u32) {
        self.page.processor.store(processor.into(), Relaxed);
    }

    pub(crate) fn advance_to(&mut self, time: u64) {
        self.page.now.store(self.now().max(time), Relaxed);
    }

    pub(crate) fn set_wall_offset(&mut self, microseconds: i64) {
        let base = self.date.saturating_add_signed(microseconds.saturating_mul(1_000));
        self.page.wall_base.store(base, Relaxed);
    }
}

#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
#[repr(C)]
pub(crate) struct Timespec {
    pub(crate) seconds: i64,
    pub(crate) nanoseconds: i64,
}

#[derive(Clone, Copy, Debug, Default, Pod, Zeroable)]
#[repr(C)]
pub(crate) struct Timeval {
    pub(crate) seconds: i64,
    pub(crate) microseconds: i64,
}

impl Timespec {
    pub(crate) fn of(nanoseconds: u64) -> Self {
        Self { seconds: (nanoseconds / SECOND) as i64, nanoseconds: (nanoseconds % SECOND) as i64 }
    }

    /// Validates and converts the value. The result is at most `i64::MAX`, so that adding it to a time can't overflow.
    pub(crate) fn nanoseconds(self) -> Result<u64> {
        if self.seconds < 0 || !(0..SECOND as i64).contains(&self.nanoseconds) {
            return Err(Errno::INVAL.into());
        }
        Ok(self.seconds.saturating_mul(SECOND as i64).saturating_add(self.nanoseconds) as u64)
    }
}

impl Timeval {
    pub(crate) fn of(nanoseconds: u64) -> Self {
        Self { seconds: (nanoseconds / SECOND) as i64, microseconds: (nanoseconds % SECOND / 1_000) as i64 }
    }

    pub(crate) fn nanoseconds(self) -> Result<u64> {
        Timespec { seconds: self.seconds, nanoseconds: self.microseconds.saturating_mul(1_000) }.nanoseconds()
    }
}

/// Linux's `rusage`. Only the CPU time is counted.
#[derive(Clone, Copy, Pod, Zeroable)]
#[repr(C)]
pub(crate) struct Usage {
    user_time: Timeval,
    rest: [u64; 16],
}

impl Usage {
    pub(crate) fn of(cpu_time: u64) -> Self {
        Self { user_time: Timeval::of(cpu_time), rest: [0; 16] }
    }
}

/// Whether a clock counts CPU time. A negative clock id encodes a specific thread or process.
pub(crate) fn is_cpu_clock(clock: i32) -> bool {
    clock < 0 || clock == libc::CLOCK_PROCESS_CPUTIME_ID || clock == libc::CLOCK_THREAD_CPUTIME_ID
}

/// Reads any clock, including the CPU-time clocks.
pub(crate) fn read_any(kernel: &Kernel, clock: i32) -> Result<u64> {
    // A negative clock has the inverted id of its thread or process above its lowest bits. The id 0 means the caller.
    const THREAD_BIT: i32 = 4;
    const ID_SHIFT: u32 = 3;
    let (is_thread_clock, id) = match clock {
        libc::CLOCK_PROCESS_CPUTIME_ID => (false, 0),
        libc::CLOCK_THREAD_CPUTIME_ID => (true, 0),
        ..0 => (clock & THREAD_BIT != 0, !(clock >> ID_SHIFT)),
        _ => return kernel.clock.read(clock),
    };
    let time = if is_thread_clock {
        let tid = if id == 0 { kernel.tid() } else { id };
        kernel.threads.get(&tid).map(|thread| thread.cpu_time)
    } else {
        kernel.find_process(id).ok().map(|process| kernel.cpu_time(process))
    };
    Ok(time.ok_or(Errno::INVAL)?)
}

pub(crate) fn clock_gettime(kernel: &mut Kernel, clock: i32, time: Address) -> Outcome {
    kernel.memory.write(time, &Timespec::of(read_any(kernel, clock)?))?;
    Ok(0)
}

pub(crate) fn clock_getres(kernel: &mut Kernel, clock: i32, resolution: Address) -> Outcome {
    // Only check that the clock exists.
    read_any(kernel, clock)?;
    kernel.memory.write_optional(resolution, &Timespec::of(1))?;
    Ok(0)
}

pub(crate) fn gettimeofday(kernel: &mut Kernel, time: Address, zone: Address) -> Outcome {
    kernel.memory.write_optional(time, &Timeval::of(kernel.clock.wall()))?;
    kernel.memory.write_optional(zone, &0_u64)?;
    Ok(0)
}

pub(crate) fn time(kernel: &mut Kernel, time: Address) -> Outcome {
    let seconds = kernel.clock.wall() / SECOND;
    kernel.memory.write_optional(time, &seconds)?;
    Ok(seconds)
}

pub(crate) fn times(kernel: &mut Kernel, times: Address) -> Outcome {
    kernel.memory.write_optional(times, &[kernel.cpu_time(kernel.process()) / TICK, 0, 0, 0])?;
    Ok(kernel.clock.uptime() / TICK)
}

pub(crate) fn getrusage(kernel: &mut Kernel, who: i32, usage: Address) -> Outcome {
    let cpu_time = match who {
        libc::RUSAGE_SELF => kernel.cpu_time(kernel.process()),
        libc::RUSAGE_THREAD => kernel.thread().cpu_time,
        libc::RUSAGE_CHILDREN => 0,
        _ => return Err(Errno::INVAL.into()),
    };
    kernel.memory.write(usage, &Usage::of(cpu_time))?;
    Ok(0)
}

pub(crate) fn nanosleep(kernel: &mut Kernel, duration: Address, left: Address) -> Outcome {
    const RELATIVE: i32 = 0;
    clock_nanosleep(kernel, CLOCK_MONOTONIC, RELATIVE, duration, left)
}

pub(crate) fn clock_nanosleep(
    kernel: &mut Kernel,
    clock: i32,
    flags: i32,
    time: Address,
    left: Address,
) -> Outcome {
    let now = kernel.clock.now();
    let time = kernel.memory.read::<Timespec>(time)?.nanoseconds()?;
    // This also rejects an invalid clock for a relative sleep.
    let absolute = kernel.clock.deadline_at(clock, time)?;
    let is_absolute = flags & libc::TIMER_ABSTIME != 0;
    let deadline = if is_absolute { absolute } else { kernel.attempt().began + time };
    if deadline <= now {
        return Ok(0);
    }
    if !is_absolute && kernel.is_interrupted() {
        kernel.memory.write_optional(left, &Timespec::of(deadline - now))?;
    }
    Err(Wait::forever().until(deadline).never_restarted().into())
}
