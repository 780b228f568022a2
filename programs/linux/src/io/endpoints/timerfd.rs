//! Implements `timerfd`, a timer whose expirations a program reads from a descriptor.

use crate::io::buffers::Buffers;
use crate::io::description::{Description, Endpoint, limit_wait};
use crate::io::descriptors::{description, install};
use crate::io::errors::{only_flags, require};
use crate::io::wait_queue::{Events, READABLE, WaitQueue, events_if};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Wait};
use crate::time::clock::Timespec;
use std::cell::Cell;
use std::rc::Rc;

struct Timer {
    clock: i32,
    setting: Cell<Option<Setting>>,
    /// The expirations that have not been read.
    expirations: Cell<u64>,
    /// The last [`wall_offset`] that the timer saw, if it has `TFD_TIMER_CANCEL_ON_SET`.
    watched_offset: Cell<Option<u64>>,
    is_canceled: Cell<bool>,
    queue: WaitQueue,
}

#[derive(Clone, Copy)]
struct Setting {
    /// The clock that `expiry` refers to. A relative time uses the monotonic clock, regardless of the timer's own
    /// clock.
    clock: i32,
    /// The time of the next expiry.
    expiry: u64,
    /// 0 for a timer that expires only once.
    interval: u64,
}

pub(crate) fn timerfd_create(kernel: &mut Kernel, clock: i32, flags: i32) -> Outcome {
    only_flags(flags, libc::TFD_CLOEXEC | libc::TFD_NONBLOCK)?;
    require(
        matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_MONOTONIC | libc::CLOCK_BOOTTIME),
        Errno::INVAL,
    )?;
    let timer = Timer {
        clock,
        setting: Cell::new(None),
        expirations: Cell::new(0),
        watched_offset: Cell::new(None),
        is_canceled: Cell::new(false),
        queue: WaitQueue::new(kernel),
    };
    let description = Description::anonymous(kernel, "[timerfd]", timer, flags);
    install(kernel, description, flags)
}

pub(crate) fn timerfd_settime(
    kernel: &mut Kernel,
    fd: i32,
    flags: i32,
    new: Address,
    old: Address,
) -> Outcome {
    let [interval, value] = kernel.memory.read::<[Timespec; 2]>(new)?;
    let interval = interval.nanoseconds()?;
    let value = value.nanoseconds()?;
    only_flags(flags, libc::TFD_TIMER_ABSTIME | libc::TFD_TIMER_CANCEL_ON_SET)?;
    let timer = timer(kernel, fd)?;
    let before = timer.remaining(kernel)?;
    let setting = if flags & libc::TFD_TIMER_ABSTIME == 0 {
        Setting { clock: libc::CLOCK_MONOTONIC, expiry: kernel.clock.uptime() + value, interval }
    } else {
        Setting { clock: timer.clock, expiry: value, interval }
    };
    // A value of 0 disarms the timer.
    timer.setting.set((value > 0).then_some(setting));
    kernel.note_timer(kernel.clock.deadline_at(setting.clock, setting.expiry).unwrap_or(0));
    timer.expirations.set(0);
    timer.is_canceled.set(false);
    let watches_clock = flags & libc::TFD_TIMER_CANCEL_ON_SET != 0 && setting.clock == libc::CLOCK_REALTIME;
    timer.watched_offset.set(watches_clock.then(|| wall_offset(kernel)));
    // Wake the waiting threads, so that they pick up the new deadline.
    timer.queue.wake(kernel, READABLE);
    kernel.memory.write_optional(old, &before)?;
    Ok(0)
}

pub(crate) fn timerfd_gettime(kernel: &mut Kernel, fd: i32, current: Address) -> Outcome {
    let remaining = timer(kernel, fd)?.remaining(kernel)?;
    kernel.memory.write(current, &remaining)?;
    Ok(0)
}

fn timer(kernel: &mut Kernel, fd: i32) -> Result<Rc<Timer>> {
    Ok(description(kernel, fd)?.endpoint_as().ok_or(Errno::INVAL)?)
}

/// The wall clock's offset from the monotonic one, which changes when the wall clock is set.
fn wall_offset(kernel: &Kernel) -> u64 {
    kernel.clock.wall() - kernel.clock.now()
}

impl Timer {
    /// Catches up with the clock. Nothing runs when a timer expires, so each use of the timer calls this.
    fn count_expirations(&self, kernel: &mut Kernel) {
        let was_clock_set = self.watched_offset.get().is_some_and(|offset| offset != wall_offset(kernel));
        if was_clock_set {
            self.watched_offset.set(Some(wall_offset(kernel)));
            self.is_canceled.set(true);
            self.expirations.set(1);
            self.queue.wake(kernel, READABLE);
        }
        if kernel.holds_timers {
            return;
        }
        let Some(setting) = self.setting.get() else { return };
        let Ok(now) = kernel.clock.read(setting.clock) else { return };
        let Some(overdue_by) = now.checked_sub(setting.expiry) else { return };
        let count = 1 + overdue_by.checked_div(setting.interval).unwrap_or(0);
        let next = Setting { expiry: setting.expiry + count * setting.interval, ..setting };
        self.setting.set((setting.interval > 0).then_some(next));
        let unread = self.expirations.get();
        self.expirations.set(unread + count);
        if unread == 0 {
            self.queue.wake(kernel, READABLE);
        }
    }

    /// The interval, and the time until the next expiry.
    fn remaining(&self, kernel: &mut Kernel) -> Result<[Timespec; 2]> {
        self.count_expirations(kernel);
        let Some(Setting { clock, expiry, interval }) = self.setting.get() else {
            return Ok(Default::default());
        };
        Ok([interval, expiry.saturating_sub(kernel.clock.read(clock)?)].map(Timespec::of))
    }
}

impl Endpoint for Timer {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        require(size_of::<u64>() <= buffers.left(), Errno::INVAL)?;
        self.count_expirations(kernel);
        require(self.expirations.get() > 0, Errno::AGAIN)?;
        let count = self.expirations.take();
        require(!self.is_canceled.take(), Errno::CANCELED)?;
        buffers.fill(kernel, &count.to_ne_bytes()).map(drop)
    }

    fn readiness(&self, kernel: &mut Kernel) -> Events {
        self.count_expirations(kernel);
        events_if(self.expirations.get() > 0, libc::EPOLLIN as Events)
    }

    fn queue(&self) -> Option<&WaitQueue> {
        Some(&self.queue)
    }

    fn changes_silently(&self) -> bool {
        true
    }

    fn add_causes(&self, kernel: &Kernel, wait: &mut Wait) {
        wait.channels.push(self.queue.channel);
        let deadline = |setting: Setting| kernel.clock.deadline_at(setting.clock, setting.expiry).ok();
        limit_wait(wait, self.setting.get().and_then(deadline));
    }
}
