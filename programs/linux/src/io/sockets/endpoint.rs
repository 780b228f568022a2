//! Makes a socket usable as an open file, by implementing [`Endpoint`] for reading, writing, polling and closing it.

use super::address::SocketAddress;
use super::inbox::{Envelope, Receipt};
use super::options::LOW_WATER;
use super::socket::{Closing, Kind, Socket, State};
use crate::io::blocking::Transfer;
use crate::io::buffers::Buffers;
use crate::io::description::{Description, Endpoint, nameless_inode};
use crate::io::errors::{is_error, require};
use crate::io::files::inode::Body;
use crate::io::wait_queue::{ENDED, Events, FAILED, HUNG_UP, READABLE, WRITABLE, WaitQueue, events_if};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result, Stop};
use std::rc::Rc;

pub(super) fn socket_of(description: &Description) -> Result<Rc<Socket>> {
    Ok(description.endpoint_as().ok_or(Errno::NOTSOCK)?)
}

/// The parameters of a send, other than its bytes.
#[derive(Default)]
pub(super) struct Sending {
    pub(super) to: Option<SocketAddress>,
    pub(super) envelope: Envelope,
    /// Whether `MSG_NOSIGNAL` suppresses `SIGPIPE`.
    pub(super) suppresses_sigpipe: bool,
}

impl Socket {
    /// Creates a description for the socket. Among `flags`, only `O_NONBLOCK` is used.
    pub(super) fn open(self: Rc<Self>, kernel: &mut Kernel, flags: i32) -> Rc<Description> {
        let inode = nameless_inode(kernel, libc::S_IFSOCK | 0o777, Body::Other, |number| {
            format!("socket:[{number}]")
        });
        Description::new(kernel, inode, Some(self), libc::O_RDWR | flags & libc::O_NONBLOCK)
    }

    pub(super) fn receive(&self, kernel: &mut Kernel, buffers: &mut Buffers, peeks: bool) -> Result<Receipt> {
        if self.has_connections() {
            self.receive_from_peer(kernel, buffers, peeks)
        } else {
            self.receive_datagram(kernel, buffers, peeks)
        }
    }

    pub(super) fn send(
        &self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        sending: &mut Sending,
    ) -> Result<()> {
        if !self.has_connections() {
            return self.send_datagram(kernel, buffers, sending.to.as_ref(), &mut sending.envelope);
        }
        let result = self.send_to_peer(kernel, buffers, &mut sending.envelope);
        if is_error(&result, Errno::PIPE) && self.kind == Kind::Stream && !sending.suppresses_sigpipe {
            kernel.raise(libc::SIGPIPE);
        }
        result
    }

    /// How many unread bytes a stream needs before its reader is woken.
    fn low_water(&self) -> usize {
        let more_may_come = self.state.get() == State::Connected && !self.receives_no_more.get();
        if self.kind == Kind::Stream && more_may_come { self.option(LOW_WATER) as usize } else { 0 }
    }

    /// Makes a blocking read wait until as many bytes are available as `SO_RCVLOWAT` asks for.
    pub(in crate::io) fn await_low_water(
        &self,
        kernel: &Kernel,
        transfer: &Transfer<'_>,
        buffers: &Buffers,
    ) -> Result<()> {
        let unread = self.inbox.borrow().unread();
        let is_short = 0 < unread && unread < self.low_water().min(buffers.left());
        if is_short
            && !transfer.wants_all
            && !kernel.is_cut_short()
            && let Stop::Wait(wait) = transfer.wait_limit.wait(kernel, transfer.description)
        {
            return Err(wait.shortened_by_pause().into());
        }
        Ok(())
    }

    /// Linux ignores `SO_RCVLOWAT` when a Unix socket is polled.
    fn is_readable(&self) -> bool {
        let inbox = self.inbox.borrow();
        !inbox.is_empty() && (!self.is_tcp() || self.low_water() <= inbox.unread())
    }

    fn is_writable(&self, kernel: &Kernel) -> bool {
        match self.state.get() {
            _ if !self.has_connections() => self.local_peer().is_none_or(|peer| self.has_room_at(&peer)),
            State::Listening | State::Connecting => false,
            State::Connected => self.sends_no_more.get() || self.room(kernel) > 0,
            State::Unconnected | State::Gone => true,
        }
    }
}

impl Endpoint for Socket {
    fn read(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        if buffers.left() > 0 {
            let peeks = false;
            self.receive(kernel, buffers, peeks)?.envelope.discard(kernel);
        }
        Ok(())
    }

    fn write(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        self.send(kernel, buffers, &mut Sending::default())
    }

    fn readiness(&self, kernel: &mut Kernel) -> Events {
        let is_idle = self.has_connections() && self.state.get() == State::Unconnected;
        let is_shut_both_ways = self.receives_no_more.get() && self.sends_no_more.get();
        events_if(self.is_readable() || !self.backlog.borrow().is_empty(), READABLE)
            | events_if(self.receives_no_more.get(), READABLE | ENDED)
            | events_if(self.is_writable(kernel), WRITABLE)
            | events_if(is_idle || is_shut_both_ways, HUNG_UP)
            | events_if(self.error.get().is_some(), FAILED)
    }

    fn queue(&self) -> Option<&WaitQueue> {
        Some(&self.queue)
    }

    fn has_withheld(&self, kernel: &Kernel) -> bool {
        self.stream().is_some_and(|stream| kernel.io.withheld.streams.contains(&stream))
    }

    fn unread_bytes(&self) -> Result<usize> {
        require(self.state.get() != State::Listening, Errno::INVAL)?;
        let inbox = self.inbox.borrow();
        Ok(if self.has_connections() { inbox.unread() } else { inbox.next_length() })
    }

    fn close(&self, kernel: &mut Kernel) {
        if self.state.get() == State::Listening {
            self.stop_listening(kernel);
        }
        let resets = self.is_tcp() && self.options.borrow().linger == Some(0);
        self.end(kernel, if resets { Closing::Reset } else { Closing::Orderly });
        self.wake_senders(kernel);
    }
}
