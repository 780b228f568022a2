//! Provides the TCP connections over which the driver sends a system file's requests. They belong to no process and
//! never block.

use super::address::Family;
use super::inbox::Envelope;
use super::socket::{Closing, Kind, Socket, State};
use crate::kernel::Kernel;
use crate::outcome::Errno;
use seaworthy_wire::host::Call;
use std::net::SocketAddr;
use std::rc::Rc;

/// A TCP connection that keeps its port until [`DriverStream::close`] is called.
pub(crate) struct DriverStream(Rc<Socket>);

impl DriverStream {
    pub(crate) fn connect(kernel: &mut Kernel, to: SocketAddr) -> Self {
        let socket = Socket::new(kernel, Family::Ipv4, Kind::Stream);
        if socket.begin_connecting(kernel, to).is_err() {
            socket.fail(kernel, Errno::HOSTUNREACH);
        }
        Self(socket)
    }

    /// Sends as many bytes as there is room for, and returns that number.
    pub(crate) fn send(&self, kernel: &mut Kernel, bytes: &[u8]) -> usize {
        let socket = &self.0;
        let count = bytes.len().min(socket.room(kernel));
        if count == 0 || socket.state.get() != State::Connected || self.end().is_some() {
            return 0;
        }
        let data = bytes[..count].to_vec();
        if let Some(stream) = socket.stream() {
            socket.unconfirmed.update(|unconfirmed| unconfirmed + count);
            kernel.output.call(&Call::Send { stream, data });
        } else if let Some(peer) = socket.local_peer() {
            peer.deliver(kernel, data, Envelope::default());
        }
        count
    }

    /// Appends everything that has arrived to `bytes`.
    pub(crate) fn receive(&self, kernel: &mut Kernel, bytes: &mut Vec<u8>) {
        let inbox = self.0.inbox.take();
        self.0.confirm(kernel, inbox.unread(), inbox.unread());
        inbox.append_to(bytes);
    }

    /// How the connection ended: `Ok` if the peer closed it cleanly, and `None` while more data can still arrive.
    pub(crate) fn end(&self) -> Option<Result<(), Errno>> {
        if self.0.peer_has_ended.get() { Some(Ok(())) } else { self.0.error.get().map(Err) }
    }

    pub(crate) fn close(&self, kernel: &mut Kernel) {
        self.0.end(kernel, Closing::Orderly);
    }
}
