//! Implements the timers that send a signal: `alarm`, interval timers and POSIX timers.
//!
//! Computation takes no virtual time, so a CPU-time timer counts only system calls, clock reads and spin loops.

use super::clock::{self, SECOND, Timespec, Timeval};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result};
use crate::process::Pid;
use crate::process::scheduler::Alarm;
use crate::signals::{self, SignalInfo};
use bytemuck::{Pod, Zeroable};

/// The CPU time that reading a CPU-time timer costs, so that a loop that computes and polls the timer ends soon.
const POLLING_TIME: u64 = SECOND / 1_000;

const NANOSECOND: u64 = 1;
const MICROSECOND: u64 = 1_000;
/// The interval of a timer that expires only once.
const NO_INTERVAL: u64 = 0;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Timer {
    clock: i32,
    /// The signal to send, whose number is 0 if the timer sends none.
    information: SignalInfo,
    /// The specific thread that receives the signal, if any.
    thread: Option<Pid>,
    /// When the timer expires, on the scale of [`Kernel::time_of`].
    expiry: Option<u64>,
    interval: u64,
    /// How many expiries the last signal stands for, besides its own.
    overruns: u64,
}

/// Linux's `sigevent`.
#[derive(Clone, Copy, Pod, Zeroable)]
#[repr(C)]
struct Notification {
    value: u64,
    signal: i32,
    kind: i32,
    thread: Pid,
    padding: i32,
}

impl Timer {
    fn new(clock: i32, information: SignalInfo, thread: Option<Pid>) -> Self {
        Self { clock, information, thread, expiry: None, interval: NO_INTERVAL, overruns: 0 }
    }

    fn counts_cpu(&self) -> bool {
        self.expiry.is_some() && clock::is_cpu_clock(self.clock)
    }

    /// The interval, and the time until the next expiry. The latter is at least `unit` while the timer is armed.
    fn setting(&self, now: u64, unit: u64) -> [u64; 2] {
        [self.interval, self.expiry.map_or(0, |expiry| expiry.saturating_sub(now).max(unit))]
    }
}

impl Kernel {
    /// The current time on a timer's clock: CPU time, or else the time since the beginning of the run.
    fn time_of(&self, timer: &Timer) -> u64 {
        // The clock of a thread that has ended reads 0, so its timer never expires.
        if clock::is_cpu_clock(timer.clock) {
            clock::read_any(self, timer.clock).unwrap_or(0)
        } else {
            self.clock.now()
        }
    }

    /// Adds to the CPU time of the current thread.
    pub(crate) fn use_cpu(&mut self, duration: u64) {
        self.thread_mut().cpu_time += duration;
        let timers = self.process().timers.iter().filter(|(_, timer)| timer.counts_cpu());
        for (id, now) in Vec::from_iter(timers.map(|(id, timer)| (*id, self.time_of(timer)))) {
            self.expire_timer(self.pid(), id, now);
        }
    }

    /// Returns the [setting](Timer::setting) of a timer.
    fn poll_timer(&mut self, id: i32, unit: u64) -> Result<[u64; 2]> {
        let timer = *self.timer(id)?;
        let setting = timer.setting(self.time_of(&timer), unit);
        if timer.counts_cpu() {
            self.use_cpu(POLLING_TIME);
        }
        Ok(setting)
    }

    pub(crate) fn expire_timer(&mut self, pid: Pid, id: i32, now: u64) {
        let Some(timer) = self.processes.get_mut(&pid).and_then(|process| process.timers.get_mut(&id)) else {
            return;
        };
        // The alarm may be that of a timer which `execve` has deleted.
        let Some(expiry) = timer.expiry.take_if(|expiry| *expiry <= now) else { return };
        // Arm the timer again if it has an interval. The division fails for `NO_INTERVAL`.
        if let Some(overruns) = (now - expiry).checked_div(timer.interval) {
            let next = expiry.saturating_add((overruns + 1) * timer.interval);
            timer.overruns = overruns;
            timer.expiry = Some(next);
            if !timer.counts_cpu() {
                self.scheduler.set_alarm(next, Alarm::Timer(pid, id));
            }
        }
        let Timer { information, thread, .. } = *timer;
        self.send_signal(pid, thread, information);
    }

    fn timer(&mut self, id: i32) -> Result<&mut Timer> {
        Ok(self.process_mut().timers.get_mut(&id).ok_or(Errno::INVAL)?)
    }

    fn set_timer(&mut self, id: i32, expiry: Option<u64>, interval: u64) -> Result<()> {
        let alarm = Alarm::Timer(self.pid(), id);
        let timer = self.timer(id)?;
        let is_cpu_timer = clock::is_cpu_clock(timer.clock);
        let old = std::mem::replace(&mut timer.expiry, expiry);
        timer.interval = interval;
        if let Some(time) = old {
            self.scheduler.cancel_alarm(time, alarm);
        }
        match expiry {
            Some(_) if is_cpu_timer => self.does_without("the time of its computing in a timer of CPU time"),
            Some(time) => {
                self.note_timer(time);
                self.scheduler.set_alarm(time, alarm);
            }
            None => {}
        }
        Ok(())
    }

    /// The id of an interval timer, which is created on first use. These ids are negative, unlike those of POSIX
    /// timers.
    fn interval_timer(&mut self, kind: i32) -> Result<i32> {
        let (clock, signal) = match kind {
            libc::ITIMER_REAL => (libc::CLOCK_MONOTONIC, libc::SIGALRM),
            libc::ITIMER_VIRTUAL => (libc::CLOCK_PROCESS_CPUTIME_ID, libc::SIGVTALRM),
            libc::ITIMER_PROF => (libc::CLOCK_PROCESS_CPUTIME_ID, libc::SIGPROF),
            _ => return Err(Errno::INVAL.into()),
        };
        let timer = Timer::new(clock, SignalInfo::from_kernel(signal), None);
        let id = -1 - kind;
        self.process_mut().timers.entry(id).or_insert(timer);
        Ok(id)
    }
}

pub(crate) fn alarm(kernel: &mut Kernel, seconds: u32) -> Outcome {
    let id = kernel.interval_timer(libc::ITIMER_REAL)?;
    let now = kernel.clock.now();
    let [_, left] = kernel.timer(id)?.setting(now, SECOND);
    let expiry = if seconds == 0 { None } else { Some(now + u64::from(seconds) * SECOND) };
    kernel.set_timer(id, expiry, NO_INTERVAL)?;
    Ok((left + SECOND / 2) / SECOND)
}

pub(crate) fn getitimer(kernel: &mut Kernel, kind: i32, old: Address) -> Outcome {
    let id = kernel.interval_timer(kind)?;
    let setting = kernel.poll_timer(id, MICROSECOND)?;
    kernel.memory.write(old, &setting.map(Timeval::of))?;
    Ok(0)
}

pub(crate) fn setitimer(kernel: &mut Kernel, kind: i32, new: Address, old: Address) -> Outcome {
    let [interval, value] = kernel.memory.read_optional::<[Timeval; 2]>(new)?.unwrap_or_default();
    let interval = interval.nanoseconds()?;
    let value = value.nanoseconds()?;
    if old != 0 {
        getitimer(kernel, kind, old)?;
    }
    let id = kernel.interval_timer(kind)?;
    let timer = *kernel.timer(id)?;
    let expiry = if value == 0 { None } else { Some(kernel.time_of(&timer) + value) };
    kernel.set_timer(id, expiry, interval)?;
    Ok(0)
}

pub(crate) fn timer_create(kernel: &mut Kernel, clock: i32, event: Address, id_address: Address) -> Outcome {
    /// The C library's clock id for the calling thread's CPU time. A specific thread's id goes above the low three
    /// bits.
    const OF_CALLER: i32 = -2;
    // Check that the clock exists.
    clock::read_any(kernel, clock)?;
    // Name the calling thread in its clock, because other threads read the timer too.
    let clock = if [OF_CALLER, libc::CLOCK_THREAD_CPUTIME_ID].contains(&clock) {
        OF_CALLER ^ (kernel.tid() << 3)
    } else {
        clock
    };
    let id = kernel.process().timers.last_key_value().map_or(0, |(last, _)| (last + 1).max(0));
    let default_event = Notification { value: id as u64, signal: libc::SIGALRM, ..Notification::zeroed() };
    let event = kernel.memory.read_optional(event)?.unwrap_or(default_event);
    let (signal, thread) = match event.kind {
        libc::SIGEV_NONE => (0, None),
        _ if !signals::SIGNALS.contains(&event.signal) => return Err(Errno::INVAL.into()),
        libc::SIGEV_SIGNAL | libc::SIGEV_THREAD => (event.signal, None),
        libc::SIGEV_THREAD_ID if kernel.process().threads.contains(&event.thread) => {
            (event.signal, Some(event.thread))
        }
        _ => return Err(Errno::INVAL.into()),
    };
    kernel.memory.write(id_address, &id)?;
    let information = SignalInfo::from_timer(signal, id, event.value);
    kernel.process_mut().timers.insert(id, Timer::new(clock, information, thread));
    Ok(0)
}

fn posix_timer(kernel: &mut Kernel, id: i32) -> Result<Timer> {
    if id < 0 { Err(Errno::INVAL.into()) } else { kernel.timer(id).copied() }
}

pub(crate) fn timer_settime(kernel: &mut Kernel, id: i32, flags: i32, new: Address, old: Address) -> Outcome {
    let timer = posix_timer(kernel, id)?;
    let now = kernel.time_of(&timer);
    let [interval, value] = kernel.memory.read_optional::<[Timespec; 2]>(new)?.ok_or(Errno::INVAL)?;
    let interval = interval.nanoseconds()?;
    let value = value.nanoseconds()?;
    let expiry = match flags & libc::TIMER_ABSTIME {
        0 => now + value,
        _ if clock::is_cpu_clock(timer.clock) => value,
        _ => kernel.clock.deadline_at(timer.clock, value)?,
    };
    kernel.set_timer(id, (value != 0).then_some(expiry), interval)?;
    kernel.memory.write_optional(old, &timer.setting(now, NANOSECOND).map(Timespec::of))?;
    Ok(0)
}

pub(crate) fn timer_gettime(kernel: &mut Kernel, id: i32, old: Address) -> Outcome {
    posix_timer(kernel, id)?;
    let setting = kernel.poll_timer(id, NANOSECOND)?;
    kernel.memory.write(old, &setting.map(Timespec::of))?;
    Ok(0)
}

pub(crate) fn timer_getoverrun(kernel: &mut Kernel, id: i32) -> Outcome {
    Ok(posix_timer(kernel, id)?.overruns.min(i32::MAX as u64))
}

pub(crate) fn timer_delete(kernel: &mut Kernel, id: i32) -> Outcome {
    posix_timer(kernel, id)?;
    kernel.set_timer(id, None, NO_INTERVAL)?;
    kernel.process_mut().timers.remove(&id);
    Ok(0)
}
