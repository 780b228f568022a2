//! UDP sockets.

use super::addresses::{Route, address, covers};
use super::{Event, Kernel, fail};
use seaworthy_sim::host::{Call, HostId};
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;

const DATAGRAM_MAX: usize = 65_507;

/// Linux's default for the bytes that may wait in a socket. It drops further datagrams.
const QUEUED_MAX: usize = 212_992;

pub(crate) struct Mailbox {
    pub(crate) local: SocketAddr,
    /// The address to which it is connected.
    pub(crate) peer: Option<SocketAddr>,
    datagrams: VecDeque<(SocketAddr, Vec<u8>)>,
    queued: usize,
    /// A datagram to its peer has found no socket, and no operation has reported that.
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
    pub(crate) fn open_mailbox(&mut self, wanted: SocketAddr) -> io::Result<u64> {
        let taken = Vec::from_iter(self.mailboxes.values().map(|mailbox| mailbox.local));
        let (local, number) = (self.claim(wanted, &taken)?, self.new_number());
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

    pub(crate) fn choose_peer(&mut self, number: u64, peer: SocketAddr) -> io::Result<()> {
        let local = self.mailbox(number).local;
        let Route { from, to, .. } = self.route(local, peer)?;
        let mailbox = self.mailbox(number);
        (mailbox.local, mailbox.peer) = (from, Some(to));
        Ok(())
    }

    /// Sends to `to`, or else to the peer.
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
        } else if DATAGRAM_MAX < data.len() {
            return fail(libc::EMSGSIZE);
        }
        mailbox.take_error()?;
        let (Route { from, to, host }, length, data) = match self.route(local, to) {
            // A sender learns nothing of a host that does not answer.
            Err(error) if error.raw_os_error() == Some(libc::EHOSTUNREACH) => return Ok(data.len()),
            route => (route?, data.len(), data.to_vec()),
        };
        if let Some(host) = host {
            self.calls.push(Call::Datagram { to: host, port: to.port(), from_port: from.port(), data });
        } else if !self.deliver(from, to, data) {
            self.on_refused(from, to);
        }
        Ok(length)
    }

    pub(super) fn on_datagram(&mut self, port: u16, from: HostId, from_port: u16, data: Vec<u8>) {
        if !self.deliver(address(from, from_port), address(self.id, port), data)
            && self.faults.refused_datagram
        {
            self.calls.push(Call::RefuseDatagram { to: from, port: from_port, from_port: port });
        }
    }

    /// Only a socket that is connected to `to` learns of it.
    pub(super) fn on_refused(&mut self, from: SocketAddr, to: SocketAddr) {
        let has_sent = |mailbox: &Mailbox| mailbox.local == from && mailbox.peer == Some(to);
        if let Some((&number, mailbox)) = self.mailboxes.iter_mut().find(|(_, mailbox)| has_sent(mailbox)) {
            mailbox.was_refused = true;
            self.signal(Event::Readable(number));
        }
    }

    /// Returns whether a socket is there.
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
