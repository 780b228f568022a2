//! Sends and receives on connectionless sockets: UDP, Unix datagram sockets and netlink.

use super::address::{Family, SocketAddress, broadcast_of, host_at, is_local};
use super::bindings::{socket_at, socket_named};
use super::inbox::{Envelope, Receipt};
use super::interfaces::answer_netlink;
use super::name_server;
use super::options::{MAY_BROADCAST, RECEIVE_BUFFER, SEND_BUFFER};
use super::socket::{Kind, Link, Socket, State};
use crate::io::buffers::Buffers;
use crate::io::errors::require;
use crate::io::files::mappings::report_mapped_writes;
use crate::io::wait_queue::WRITABLE;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};
use seaworthy_shared_types::host_with_number;
use seaworthy_wire::host::Call;
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::{Rc, Weak};

const UDP_SIZE_MAX: usize = 65507;

/// The UDP socket at `to` that accepts datagrams from `from`.
fn receiver_at(kernel: &Kernel, from: SocketAddr, to: SocketAddr) -> Option<Rc<Socket>> {
    let accepts = |socket: &Socket| {
        socket.remote.borrow().as_ref().is_none_or(|remote| remote.internet() == Some(from))
    };
    socket_at(kernel, Kind::Datagrams, from, to, accepts)
}

/// Delivers a datagram, and returns whether a socket is bound at `to`. The datagram is dropped if that socket's buffer
/// is full.
pub(super) fn deliver_udp(kernel: &mut Kernel, from: SocketAddr, to: SocketAddr, bytes: Vec<u8>) -> bool {
    let Some(socket) = receiver_at(kernel, from, to) else { return false };
    if !socket.is_full() {
        let envelope = Envelope {
            from: Some(SocketAddress::Internet(from)),
            destination: Some(to.ip()),
            ..Envelope::default()
        };
        socket.deliver(kernel, bytes, envelope);
    }
    true
}

/// Handles a datagram that found no socket at `to`. The sender gets an error only if it is connected to that address.
pub(super) fn on_refused(kernel: &mut Kernel, from: SocketAddr, to: SocketAddr) {
    // The sender is the socket that would receive a reply.
    if let Some(sender) = receiver_at(kernel, to, from)
        && sender.state.get() == State::Connected
    {
        sender.set_error(kernel, Errno::CONNREFUSED);
    }
}

impl Socket {
    pub(super) fn is_full(&self) -> bool {
        self.option(RECEIVE_BUFFER) as usize <= self.inbox.borrow().unread()
    }

    /// Sets or clears the default destination. UDP accepts any IPv4 address, because programs connect to a public one
    /// to learn their own address.
    pub(super) fn choose_peer(&self, kernel: &mut Kernel, peer: Option<SocketAddress>) -> Result<()> {
        let (link, remote) = match peer {
            Some(SocketAddress::Internet(to)) => {
                let (from, to) = self.route_to(kernel, to)?;
                self.local.replace(SocketAddress::Internet(from));
                (Link::None, Some(SocketAddress::Internet(to)))
            }
            Some(SocketAddress::Unix(name)) => {
                let peer = socket_named(kernel, self.kind, &name)?;
                (Link::Local(Rc::downgrade(&peer)), Some(peer.local.borrow().clone()))
            }
            other => (Link::None, other),
        };
        // Clearing the destination also gives up a port that the socket didn't get from `bind`.
        if remote.is_none() && self.family.is_internet() && !self.has_chosen_address.get() {
            self.unbind(kernel);
            self.local.replace(self.family.no_address());
        }
        self.state.set(if remote.is_some() { State::Connected } else { State::Unconnected });
        self.link.replace(link);
        self.remote.replace(remote);
        Ok(())
    }

    pub(super) fn receive_datagram(
        &self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        peeks: bool,
    ) -> Result<Receipt> {
        self.check_error()?;
        require(!self.inbox.borrow().is_empty() || self.receives_no_more.get(), Errno::AGAIN)?;
        let receipt = self.inbox.borrow_mut().read_message(kernel, buffers, peeks)?;
        self.wake_senders(kernel);
        Ok(receipt)
    }

    pub(super) fn wake_senders(&self, kernel: &mut Kernel) {
        for sender in self.blocked_senders.take().iter().filter_map(Weak::upgrade) {
            sender.queue.wake(kernel, WRITABLE);
        }
    }

    /// Whether a Unix `receiver` has room for a datagram. If not, this socket is woken when that may have changed.
    pub(super) fn has_room_at(&self, receiver: &Self) -> bool {
        let mut blocked = receiver.blocked_senders.borrow_mut();
        if receiver.is_full() && !blocked.iter().any(|sender| sender.ptr_eq(&self.this)) {
            blocked.push(self.this.clone());
        }
        !receiver.is_full()
    }

    pub(super) fn send_datagram(
        &self,
        kernel: &mut Kernel,
        buffers: &mut Buffers,
        to: Option<&SocketAddress>,
        envelope: &mut Envelope,
    ) -> Result<()> {
        self.check_error()?;
        require(!self.sends_no_more.get(), Errno::PIPE)?;
        let size_max =
            if self.family.is_internet() { UDP_SIZE_MAX } else { self.option(SEND_BUFFER) as usize };
        require(buffers.left() <= size_max, Errno::MSGSIZE)?;
        match self.family {
            Family::Ipv4 | Family::Ipv6 => {
                let to = to
                    .or(self.remote.borrow().as_ref())
                    .and_then(SocketAddress::internet)
                    .ok_or(Errno::DESTADDRREQ)?;
                self.send_udp(kernel, buffers, to)
            }
            Family::Unix => {
                let receiver = self.unix_receiver(kernel, to)?;
                require(self.has_room_at(&receiver), Errno::AGAIN)?;
                let bytes = buffers.take(kernel, size_max)?;
                let from = self.is_bound().then(|| self.local.borrow().clone());
                let envelope = Envelope { from, sender: kernel.pid(), ..std::mem::take(envelope) };
                receiver.deliver(kernel, bytes, envelope);
                Ok(())
            }
            Family::Netlink => self.ask_netlink(kernel, buffers),
        }
    }

    /// The socket named `to`, or else the connected one. Fails if it doesn't accept datagrams from this socket.
    fn unix_receiver(&self, kernel: &mut Kernel, to: Option<&SocketAddress>) -> Result<Rc<Self>> {
        let receiver = match to {
            Some(SocketAddress::Unix(name)) => socket_named(kernel, self.kind, name)?,
            _ if self.state.get() == State::Connected => self.local_peer().ok_or(Errno::CONNREFUSED)?,
            _ => return Err(Errno::NOTCONN.into()),
        };
        let is_connected_elsewhere = receiver.local_peer().is_some_and(|peer| !std::ptr::eq(&*peer, self));
        require(!is_connected_elsewhere, Errno::PERM)?;
        require(!receiver.receives_no_more.get(), Errno::PIPE)?;
        Ok(receiver)
    }

    /// Sends a UDP datagram. One to an address that no host has is dropped without an error.
    fn send_udp(&self, kernel: &mut Kernel, buffers: &mut Buffers, to: SocketAddr) -> Result<()> {
        require(to.port() != 0, Errno::INVAL)?;
        let is_broadcast =
            to.ip() == broadcast_of(kernel.machine.address()) || to.ip() == Ipv4Addr::BROADCAST;
        require(!is_broadcast || self.has_option(MAY_BROADCAST), Errno::ACCESS)?;
        if is_broadcast || to.ip().is_multicast() {
            // A real host without a route for these addresses fails in the same way.
            return Err(kernel.lacks(if is_broadcast { "broadcast" } else { "multicast" }, Errno::NETUNREACH));
        }
        let (from, to) = self.route_to(kernel, to)?;
        let bytes = buffers.take(kernel, UDP_SIZE_MAX)?;
        if name_server::is_at(kernel, to) {
            if let Some(reply) = name_server::reply(kernel, &bytes) {
                deliver_udp(kernel, to, from, reply);
            }
        } else if is_local(kernel, to.ip()) {
            let has_receiver = deliver_udp(kernel, from, to, bytes);
            if !has_receiver {
                on_refused(kernel, from, to);
            }
        } else if let Ok(host) = host_at(kernel, to.ip()) {
            report_mapped_writes(kernel)?;
            kernel.output.call(&Call::Datagram {
                to: host_with_number(host),
                port: to.port(),
                from_port: from.port(),
                data: bytes,
            });
        }
        Ok(())
    }

    fn ask_netlink(&self, kernel: &mut Kernel, buffers: &mut Buffers) -> Result<()> {
        let request = buffers.take(kernel, usize::MAX)?;
        // An unbound socket gets its process id as its port.
        let port = match *self.local.borrow() {
            SocketAddress::Netlink { port: port @ 1.. } => port,
            _ => kernel.pid() as u32,
        };
        self.local.replace(SocketAddress::Netlink { port });
        for answer in answer_netlink(kernel, self.netlink_protocol.get(), &request, port) {
            let envelope = Envelope { from: Some(self.family.no_address()), ..Envelope::default() };
            self.deliver(kernel, answer, envelope);
        }
        Ok(())
    }
}
