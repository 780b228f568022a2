//! The simulated kernel's UDP sockets: binding, connecting, sending and receiving.

use super::addresses::{Route, address, covers};
use super::{Event, Kernel, fail};
use seaworthy_sim::host::{Call, HostId};
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;

/// The largest UDP payload over IPv4, in bytes.
const DATAGRAM_MAX: usize = 65_507;

/// Linux's default for the bytes that may wait in a socket. It drops further datagrams.
const QUEUED_MAX: usize = 212_992;

/// The state of one UDP socket.
pub(crate) struct Mailbox {
    pub(crate) local: SocketAddr,
    /// The address to which it is connected.
    pub(crate) peer: Option<SocketAddr>,
    /// The datagrams that haven't been read yet, each with its sender.
    datagrams: VecDeque<(SocketAddr, Vec<u8>)>,
    /// The total size of `datagrams`, in bytes.
    queued: usize,
    /// Whether a datagram to the peer found no socket there, and the error hasn't been reported yet.
    was_refused: bool,
}

impl Mailbox {
    pub(crate) fn take_error(&mut self) -> io::Result<()> {
        if std::mem::take(&mut self.was_refused) { fail(libc::ECONNREFUSED) } else { Ok(()) }
    }

    pub(crate) fn check_readable(&self) -> io::Result<()> {
        if self.was_refused || !self.datagrams.is_empty() { Ok(()) } else { fail(libc::EAGAIN) }
    }

    /// Copies as much of the next datagram as fits. Returns that length and the sender.
    pub(crate) fn peek(&mut self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.take_error()?;
        let Some((from, data)) = self.datagrams.front() else { return fail(libc::EAGAIN) };
        let count = buffer.len().min(data.len());
        buffer[..count].copy_from_slice(&data[..count]);
        Ok((count, *from))
    }

    pub(crate) fn receive(&mut self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        let result = self.peek(buffer)?;
        self.queued -= self.datagrams.pop_front().map_or(0, |(_, data)| data.len());
        Ok(result)
    }
}

impl Kernel {
    /// Binds a new socket, and returns its number.
    pub(crate) fn open_mailbox(&mut self, wanted: SocketAddr) -> io::Result<u64> {
        let taken = Vec::from_iter(self.mailboxes.values().map(|mailbox| mailbox.local));
        let local = self.claim(wanted, &taken)?;
        let number = self.new_number();
        let mailbox =
            Mailbox { local, peer: None, datagrams: VecDeque::new(), queued: 0, was_refused: false };
        self.mailboxes.insert(number, mailbox);
        Ok(number)
    }

    pub(crate) fn mailbox(&mut self, number: u64) -> &mut Mailbox {
        self.mailboxes.get_mut(&number).expect("a socket stays until its owner closes it")
    }

    pub(crate) fn close_mailbox(&mut self, number: u64) {
        self.forget_waiting_tasks(number);
        self.mailboxes.remove(&number);
    }

    /// Connects a socket to `peer`.
    pub(crate) fn choose_peer(&mut self, number: u64, peer: SocketAddr) -> io::Result<()> {
        let local = self.mailbox(number).local;
        let Route { from, to, .. } = self.route(local, peer)?;
        let mailbox = self.mailbox(number);
        mailbox.local = from;
        mailbox.peer = Some(to);
        Ok(())
    }

    /// Sends a datagram to `to`, or to the socket's peer if `to` is `None`.
    pub(crate) fn send_datagram(
        &mut self,
        number: u64,
        data: &[u8],
        to: Option<SocketAddr>,
    ) -> io::Result<usize> {
        let mailbox = self.mailbox(number);
        let local = mailbox.local;
        let Some(to) = to.or(mailbox.peer) else { return fail(libc::EDESTADDRREQ) };
        if to.port() == 0 {
            return fail(libc::EINVAL);
        }
        if DATAGRAM_MAX < data.len() {
            return fail(libc::EMSGSIZE);
        }
        mailbox.take_error()?;
        let Route { from, to, host } = match self.route(local, to) {
            // A sender learns nothing of a host that does not answer.
            Err(error) if error.raw_os_error() == Some(libc::EHOSTUNREACH) => return Ok(data.len()),
            route => route?,
        };
        let length = data.len();
        let data = data.to_vec();
        if let Some(host) = host {
            self.calls.push(Call::Datagram { to: host, port: to.port(), from_port: from.port(), data });
        } else if !self.deliver(from, to, data) {
            self.on_refused(from, to);
        }
        Ok(length)
    }

    pub(super) fn on_datagram(&mut self, port: u16, from: HostId, from_port: u16, data: Vec<u8>) {
        let was_delivered = self.deliver(address(from, from_port), address(self.id, port), data);
        if !was_delivered && self.faults.refused_datagram {
            self.calls.push(Call::RefuseDatagram { to: from, port: from_port, from_port: port });
        }
    }

    /// Handles a datagram that found no socket at `to`. The sender gets an error only if it is connected to `to`.
    pub(super) fn on_refused(&mut self, from: SocketAddr, to: SocketAddr) {
        let has_sent = |mailbox: &Mailbox| mailbox.local == from && mailbox.peer == Some(to);
        if let Some((&number, mailbox)) = self.mailboxes.iter_mut().find(|(_, mailbox)| has_sent(mailbox)) {
            mailbox.was_refused = true;
            self.signal(Event::Readable(number));
        }
    }

    /// Queues a datagram at the socket for `to`, unless its queue is full. Returns whether there is such a socket.
    fn deliver(&mut self, from: SocketAddr, to: SocketAddr, data: Vec<u8>) -> bool {
        let takes =
            |mailbox: &Mailbox| covers(mailbox.local, to) && mailbox.peer.is_none_or(|peer| peer == from);
        let found = self.mailboxes.iter_mut().find(|(_, mailbox)| takes(mailbox));
        let Some((&number, mailbox)) = found else { return false };
        if mailbox.queued < QUEUED_MAX {
            mailbox.queued += data.len();
            mailbox.datagrams.push_back((from, data));
            self.signal(Event::Readable(number));
        }
        true
    }
}
