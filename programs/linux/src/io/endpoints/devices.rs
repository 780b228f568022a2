//! Implements the open devices: the ones in `/dev`, the host's log, `/proc/seaworthy`, and the files that receive SDK
//! messages.

use crate::io::buffers::Buffers;
use crate::io::description::Endpoint;
use crate::io::files::inode::Device;
use crate::io::wait_queue::{Events, READABLE, WRITABLE, WaitQueue};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, unsupported};
use std::cell::RefCell;

const PART_SIZE: usize = 64 << 10;
const LINE_MAX: usize = 64 << 20;

pub(in crate::io) struct OpenDevice {
    device: Device,
    /// The id of its inode.
    id: u64,
    /// The unfinished line of a statement or SDK message.
    open_line: RefCell<Vec<u8>>,
    /// Only the log has a queue, because programs add their output to epoll if it looks like a pipe.
    queue: Option<WaitQueue>,
}

impl OpenDevice {
    pub(in crate::io) fn new(kernel: &mut Kernel, device: Device, id: u64) -> Self {
        let queue = (device == Device::Log).then(|| WaitQueue::new(kernel));
        Self { device, id, open_line: RefCell::default(), queue }
    }

    fn end_line(&self, kernel: &mut Kernel) {
        let line = self.open_line.take();
        match self.device {
            Device::Statements => kernel.hooks.on_statement(kernel, &line),
            Device::SdkMessages => kernel.hooks.on_sdk_message(kernel, &line, line.ends_with(b"\n")),
            _ => {}
        }
    }
}

impl Endpoint for OpenDevice {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        while buffers.left() > 0 && matches!(self.device, Device::Zero | Device::Full | Device::Random) {
            let mut bytes = vec![0; buffers.left().min(PART_SIZE)];
            if self.device == Device::Random {
                kernel.random.fill(&mut bytes);
            }
            buffers.fill(kernel, &bytes)?;
        }
        Ok(())
    }

    fn write(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        match self.device {
            Device::Full => return Err(Errno::NOSPC.into()),
            Device::Null | Device::Zero | Device::Random => buffers.advance(buffers.left()),
            Device::Log => {
                while buffers.left() > 0 {
                    let bytes = buffers.take(kernel, PART_SIZE)?;
                    kernel.output.print(&bytes);
                    kernel.hooks.on_print(kernel, self.id, &bytes);
                }
            }
            Device::Statements | Device::SdkMessages => {
                while buffers.left() > 0 {
                    for piece in buffers.take(kernel, PART_SIZE)?.split_inclusive(|byte| *byte == b'\n') {
                        self.open_line.borrow_mut().extend_from_slice(piece);
                        if piece.ends_with(b"\n") {
                            self.end_line(kernel);
                        }
                        check_length(self.open_line.borrow().len())?;
                    }
                }
            }
        }
        Ok(())
    }

    fn readiness(&self, _: &mut Kernel) -> Events {
        if self.device == Device::Log { WRITABLE } else { READABLE | WRITABLE }
    }

    fn queue(&self) -> Option<&WaitQueue> {
        self.queue.as_ref()
    }

    fn close(&self, kernel: &mut Kernel) {
        self.end_line(kernel);
    }
}

/// The special system call through which the SDKs' library sends a message.
pub(crate) fn sdk_message(kernel: &mut Kernel, message: Address, length: usize) -> Outcome {
    check_length(length)?;
    let bytes = kernel.memory.read_bytes(message, length)?;
    kernel.hooks.on_sdk_message(kernel, &bytes, true);
    Ok(0)
}

fn check_length(length: usize) -> Result<()> {
    if LINE_MAX < length {
        return Err(unsupported(format!("an assertion or an event of more than {} MiB", LINE_MAX >> 20)));
    }
    Ok(())
}
