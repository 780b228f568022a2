//! Implements a pipe's buffer, and counts its open readers and writers.

use super::buffers::Buffers;
use super::errors::require;
use super::wait_queue::{ANY_CHANGE, READABLE, WRITABLE, WaitQueue};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::rc::Rc;

const DEFAULT_CAPACITY: usize = 64 << 10;

/// A write of at most this many bytes is never split.
pub(super) const ATOMIC_SIZE: usize = libc::PIPE_BUF;

pub(super) struct Pipe {
    bytes: RefCell<VecDeque<u8>>,
    pub(super) capacity: Cell<usize>,
    pub(super) readers: Ends,
    pub(super) writers: Ends,
    pub(super) queue: WaitQueue,
}

/// Counts either the readers or the writers of a pipe.
#[derive(Default)]
pub(super) struct Ends {
    pub(super) open: Cell<u64>,
    pub(super) ever_opened: Cell<u64>,
}

impl Pipe {
    pub(super) fn new(kernel: &mut Kernel) -> Rc<Self> {
        Rc::new(Self {
            bytes: RefCell::default(),
            capacity: Cell::new(DEFAULT_CAPACITY),
            readers: Ends::default(),
            writers: Ends::default(),
            queue: WaitQueue::new(kernel),
        })
    }

    /// Opens an end. `ends` is this pipe's `readers` or `writers`.
    pub(super) fn open_end(&self, kernel: &mut Kernel, ends: &Ends) {
        ends.open.update(|count| count + 1);
        ends.ever_opened.update(|count| count + 1);
        kernel.scheduler.wake(self.queue.channel);
    }

    pub(super) fn close_end(&self, kernel: &mut Kernel, ends: &Ends) {
        ends.open.update(|count| count - 1);
        if ends.open.get() == 0 {
            self.queue.wake(kernel, ANY_CHANGE);
        }
        if self.readers.open.get() + self.writers.open.get() == 0 {
            self.bytes.take();
        }
    }

    pub(super) fn len(&self) -> usize {
        self.bytes.borrow().len()
    }

    pub(super) fn is_writable(&self) -> bool {
        ATOMIC_SIZE <= self.room()
    }

    fn room(&self) -> usize {
        self.capacity.get().saturating_sub(self.len())
    }

    pub(super) fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        if self.len() == 0 {
            return require(self.writers.open.get() == 0 || buffers.left() == 0, Errno::AGAIN);
        }
        let was_writable = self.is_writable();
        let mut bytes = self.bytes.borrow_mut();
        let count = buffers.fill(kernel, bytes.make_contiguous())?;
        bytes.drain(..count);
        drop(bytes);
        if !was_writable {
            self.queue.wake(kernel, WRITABLE);
        }
        Ok(())
    }

    pub(super) fn write(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        if buffers.left() == 0 {
            return Ok(());
        }
        if self.readers.open.get() == 0 {
            kernel.raise(libc::SIGPIPE);
            return Err(Errno::PIPE.into());
        }
        require(buffers.left().min(ATOMIC_SIZE) <= self.room(), Errno::AGAIN)?;
        let bytes = buffers.take(kernel, self.room())?;
        self.push(kernel, &bytes);
        Ok(())
    }

    /// Adds bytes, whether or not there is room.
    pub(super) fn push(&self, kernel: &mut Kernel, bytes: &[u8]) {
        self.bytes.borrow_mut().extend(bytes);
        self.queue.wake(kernel, READABLE);
    }

    pub(super) fn take_all(&self, kernel: &mut Kernel) -> Vec<u8> {
        if !self.is_writable() {
            self.queue.wake(kernel, WRITABLE);
        }
        self.bytes.take().into()
    }
}
