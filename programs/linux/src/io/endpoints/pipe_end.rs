//! Implements an open end of an anonymous or named pipe. The buffer that both ends share is a [`Pipe`].

use crate::io::buffers::Buffers;
use crate::io::description::{Description, Endpoint, nameless_inode};
use crate::io::files::inode::{Body, Inode};
use crate::io::pipe::Pipe;
use crate::io::wait_queue::{Events, FAILED, HUNG_UP, READABLE, WRITABLE, WaitQueue, events_if};
use crate::kernel::Kernel;
use crate::outcome::Result;
use std::rc::Rc;

pub(in crate::io) struct PipeEnd {
    pub(in crate::io) pipe: Rc<Pipe>,
    reads: bool,
    writes: bool,
    /// How many ends of the other side had been opened and closed before this one.
    earlier_partners: u64,
}

pub(in crate::io) fn pipe_inode(kernel: &mut Kernel, pipe: &Rc<Pipe>) -> Rc<Inode> {
    nameless_inode(kernel, libc::S_IFIFO | 0o600, Body::Pipe(Rc::clone(pipe)), |number| {
        format!("pipe:[{number}]")
    })
}

impl PipeEnd {
    /// Opens one end of `pipe`, whose inode is `inode`. With `O_RDWR`, it counts as both ends.
    pub(in crate::io) fn open(
        kernel: &mut Kernel,
        inode: &Rc<Inode>,
        pipe: &Rc<Pipe>,
        flags: i32,
    ) -> Rc<Description> {
        let access = flags & libc::O_ACCMODE;
        let reads = access != libc::O_WRONLY;
        let writes = access != libc::O_RDONLY;
        let partners = if reads { &pipe.writers } else { &pipe.readers };
        let earlier_partners = partners.ever_opened.get() - u64::from(partners.open.get() > 0);
        if reads {
            pipe.open_end(kernel, &pipe.readers);
        }
        if writes {
            pipe.open_end(kernel, &pipe.writers);
        }
        let end = Self { pipe: Rc::clone(pipe), reads, writes, earlier_partners };
        Description::new(kernel, Rc::clone(inode), Some(Rc::new(end)), flags)
    }

    /// Whether the other side has been open since this end was opened.
    pub(in crate::io) fn has_met_partner(&self) -> bool {
        let partners = if self.reads { &self.pipe.writers } else { &self.pipe.readers };
        self.earlier_partners < partners.ever_opened.get()
    }
}

impl Endpoint for PipeEnd {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        self.pipe.read(kernel, buffers)
    }

    fn write(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        self.pipe.write(kernel, buffers)
    }

    fn readiness(&self, _: &mut Kernel) -> Events {
        let pipe = &self.pipe;
        events_if(self.reads && pipe.len() > 0, READABLE)
            | events_if(self.reads && pipe.writers.open.get() == 0 && self.has_met_partner(), HUNG_UP)
            | events_if(self.writes && pipe.is_writable(), WRITABLE)
            | events_if(self.writes && pipe.readers.open.get() == 0, FAILED)
    }

    fn queue(&self) -> Option<&WaitQueue> {
        Some(&self.pipe.queue)
    }

    fn unread_bytes(&self) -> Result<usize> {
        Ok(self.pipe.len())
    }

    fn close(&self, kernel: &mut Kernel) {
        if self.reads {
            self.pipe.close_end(kernel, &self.pipe.readers);
        }
        if self.writes {
            self.pipe.close_end(kernel, &self.pipe.writers);
        }
    }
}
