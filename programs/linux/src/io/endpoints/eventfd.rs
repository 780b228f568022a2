//! Implements `eventfd`, a counter that programs read and write through a descriptor.

use crate::io::buffers::Buffers;
use crate::io::description::{Description, Endpoint};
use crate::io::descriptors::install;
use crate::io::errors::{only_flags, require};
use crate::io::wait_queue::{Events, READABLE, WRITABLE, WaitQueue, events_if};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Outcome, Result};
use std::cell::Cell;

struct Counter {
    value: Cell<u64>,
    is_semaphore: bool,
    queue: WaitQueue,
}

pub(crate) fn eventfd(kernel: &mut Kernel, value: u32) -> Outcome {
    eventfd2(kernel, value, 0)
}

pub(crate) fn eventfd2(kernel: &mut Kernel, value: u32, flags: i32) -> Outcome {
    only_flags(flags, libc::EFD_CLOEXEC | libc::EFD_NONBLOCK | libc::EFD_SEMAPHORE)?;
    let is_semaphore = flags & libc::EFD_SEMAPHORE != 0;
    let counter = Counter { value: Cell::new(value.into()), is_semaphore, queue: WaitQueue::new(kernel) };
    let description = Description::anonymous(kernel, "[eventfd]", counter, flags);
    install(kernel, description, flags)
}

impl Endpoint for Counter {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        require(8 <= buffers.left(), Errno::INVAL)?;
        require(self.value.get() > 0, Errno::AGAIN)?;
        let taken = if self.is_semaphore { 1 } else { self.value.get() };
        self.value.update(|value| value - taken);
        self.queue.wake(kernel, WRITABLE);
        buffers.fill(kernel, &taken.to_ne_bytes()).map(drop)
    }

    fn write(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        require(buffers.left() == 8, Errno::INVAL)?;
        let added: u64 = bytemuck::pod_read_unaligned(&buffers.peek(kernel, 8)?);
        require(added < u64::MAX, Errno::INVAL)?;
        require(added < u64::MAX - self.value.get(), Errno::AGAIN)?;
        buffers.advance(8);
        self.value.update(|value| value + added);
        self.queue.wake(kernel, READABLE);
        Ok(())
    }

    fn readiness(&self, _: &mut Kernel) -> Events {
        events_if(self.value.get() > 0, libc::EPOLLIN as Events)
            | events_if(self.value.get() < u64::MAX - 1, libc::EPOLLOUT as Events)
    }

    fn queue(&self) -> Option<&WaitQueue> {
        Some(&self.queue)
    }
}
