//! The devices of `/dev`, and the log.

use crate::io::buffers::Buffers;
use crate::io::description::Endpoint;
use crate::io::files::inode::Device;
use crate::io::wait_queue::{Events, READABLE, WRITABLE, WaitQueue};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};

const PART_SIZE: usize = 64 << 10;

pub(in crate::io) struct OpenDevice {
    device: Device,
    /// Programs add their output to epoll, if it looks like a pipe.
    queue: Option<WaitQueue>,
}

impl OpenDevice {
    pub(in crate::io) fn new(kernel: &mut Kernel, device: Device) -> Self {
        Self { device, queue: (device == Device::Log).then(|| WaitQueue::new(kernel)) }
    }
}

impl Endpoint for OpenDevice {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        while buffers.left() > 0 && !matches!(self.device, Device::Null | Device::Log) {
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
}
