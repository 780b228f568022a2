//! Implements `signalfd`, a descriptor from which a thread reads its pending signals.

use crate::io::buffers::Buffers;
use crate::io::description::{Description, Endpoint};
use crate::io::descriptors::{description, install};
use crate::io::errors::{only_flags, require};
use crate::io::wait_queue::{Events, READABLE, WaitQueue, events_if};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Wait};
use crate::process::scheduler::Channel;
use crate::signals::SignalInfo;
use std::cell::Cell;

/// The size of a `signalfd_siginfo`.
const RECORD_SIZE: usize = 128;

struct Signals {
    wanted: Cell<u64>,
    /// The pending signals for which the queue has already been woken.
    announced: Cell<u64>,
    queue: WaitQueue,
}

pub(crate) fn signalfd(kernel: &mut Kernel, fd: i32, set: Address, size: usize) -> Outcome {
    signalfd4(kernel, fd, set, size, 0)
}

pub(crate) fn signalfd4(kernel: &mut Kernel, fd: i32, set: Address, size: usize, flags: i32) -> Outcome {
    require(size == 8, Errno::INVAL)?;
    let wanted = kernel.memory.read::<u64>(set)? & !(1 << (libc::SIGKILL - 1) | 1 << (libc::SIGSTOP - 1));
    only_flags(flags, libc::SFD_CLOEXEC | libc::SFD_NONBLOCK)?;
    if fd != -1 {
        let signals = description(kernel, fd)?.endpoint_as::<Signals>().ok_or(Errno::INVAL)?;
        signals.wanted.set(wanted);
        signals.queue.wake(kernel, READABLE);
        return Ok(fd as u64);
    }
    let signals =
        Signals { wanted: Cell::new(wanted), announced: Cell::new(0), queue: WaitQueue::new(kernel) };
    let description = Description::anonymous(kernel, "[signalfd]", signals, flags);
    install(kernel, description, flags)
}

/// Encodes a `signalfd_siginfo`.
fn record(information: &SignalInfo) -> [u32; RECORD_SIZE / 4] {
    let SignalInfo { signal, error, code, pid, user, value, .. } = *information;
    let mut record = [0; RECORD_SIZE / 4];
    record[..5].copy_from_slice(&[signal as u32, error as u32, code as u32, pid as u32, user]);
    if signal == libc::SIGCHLD {
        // This is `ssi_status`.
        record[10] = value as u32;
    } else {
        // The value is stored twice, as `ssi_int` and as `ssi_ptr`.
        record[11..14].copy_from_slice(&[value as u32, value as u32, (value >> 32) as u32]);
    }
    record
}

impl Endpoint for Signals {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        require(RECORD_SIZE <= buffers.left(), Errno::INVAL)?;
        while RECORD_SIZE <= buffers.left()
            && let Some(information) = kernel.take_signal(self.wanted.get())
        {
            self.announced.set(0);
            buffers.fill(kernel, bytemuck::bytes_of(&record(&information)))?;
        }
        require(buffers.done() > 0, Errno::AGAIN)
    }

    fn readiness(&self, kernel: &mut Kernel) -> Events {
        let pending = kernel.pending_signals() & self.wanted.get();
        if pending & !self.announced.replace(pending) != 0 {
            self.queue.wake(kernel, READABLE);
        }
        events_if(pending != 0, libc::EPOLLIN as Events)
    }

    fn queue(&self) -> Option<&WaitQueue> {
        Some(&self.queue)
    }

    fn changes_silently(&self) -> bool {
        true
    }

    fn add_causes(&self, _: &Kernel, wait: &mut Wait) {
        wait.channels.extend([self.queue.channel, Channel::SIGNALS]);
    }
}
