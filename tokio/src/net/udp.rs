//! The simulated version of tokio's `UdpSocket`. It is a thin handle to a socket in the simulated kernel.

use super::lookup::{ToSocketAddrs, no_address, try_each};
use crate::kernel::{Event, Kernel, SharedKernel, fail};
use std::future::poll_fn;
use std::io;
use std::net::SocketAddr;
use std::task::{Context, Poll, ready};
use tokio::io::ReadBuf;

/// The simulated [`tokio::net::UdpSocket`], which documents the methods.
#[derive(Debug)]
pub struct UdpSocket {
    kernel: SharedKernel,
    number: u64,
}

#[allow(missing_docs)]
impl UdpSocket {
    pub async fn bind<A: ToSocketAddrs>(address: A) -> io::Result<Self> {
        let kernel = SharedKernel::current()?;
        let number = try_each(address, |address| kernel.lock().open_mailbox(address))?;
        Ok(Self { kernel, number })
    }

    pub async fn connect<A: ToSocketAddrs>(&self, address: A) -> io::Result<()> {
        try_each(address, |address| self.kernel.lock().choose_peer(self.number, address))
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.kernel.lock().mailbox(self.number).local)
    }

    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.kernel.lock().mailbox(self.number).peer.map_or_else(|| fail(libc::ENOTCONN), Ok)
    }

    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        Ok(self.kernel.lock().mailbox(self.number).take_error().err())
    }

    pub async fn send(&self, data: &[u8]) -> io::Result<usize> {
        poll_fn(|context| self.poll_send(context, data)).await
    }

    pub async fn send_to<A: ToSocketAddrs>(&self, data: &[u8], address: A) -> io::Result<usize> {
        let to = *address.addresses()?.first().ok_or_else(no_address)?;
        poll_fn(|context| self.poll_send_to(context, data, to)).await
    }

    pub fn poll_send(&self, context: &mut Context<'_>, data: &[u8]) -> Poll<io::Result<usize>> {
        self.poll(context, |kernel| kernel.send_datagram(self.number, data, None))
    }

    pub fn poll_send_to(
        &self,
        context: &mut Context<'_>,
        data: &[u8],
        to: SocketAddr,
    ) -> Poll<io::Result<usize>> {
        self.poll(context, |kernel| kernel.send_datagram(self.number, data, Some(to)))
    }

    pub fn try_send(&self, data: &[u8]) -> io::Result<usize> {
        self.kernel.lock().send_datagram(self.number, data, None)
    }

    pub fn try_send_to(&self, data: &[u8], to: SocketAddr) -> io::Result<usize> {
        self.kernel.lock().send_datagram(self.number, data, Some(to))
    }

    pub async fn writable(&self) -> io::Result<()> {
        poll_fn(|context| self.poll(context, |_| Ok(()))).await
    }

    pub async fn readable(&self) -> io::Result<()> {
        poll_fn(|context| self.poll(context, |kernel| kernel.mailbox(self.number).check_readable())).await
    }

    pub async fn recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.recv_from(buffer).await?.0)
    }

    pub async fn recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        poll_fn(|context| self.poll(context, |kernel| kernel.mailbox(self.number).receive(buffer))).await
    }

    pub async fn peek_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        poll_fn(|context| self.poll(context, |kernel| kernel.mailbox(self.number).peek(buffer))).await
    }

    pub fn poll_recv(&self, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        self.poll_recv_from(context, buffer).map_ok(drop)
    }

    pub fn poll_recv_from(
        &self,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<SocketAddr>> {
        let receive = |kernel: &mut Kernel| kernel.mailbox(self.number).receive(buffer.initialize_unfilled());
        let (count, from) = ready!(self.poll(context, receive))?;
        buffer.advance(count);
        Poll::Ready(Ok(from))
    }

    pub fn try_recv(&self, buffer: &mut [u8]) -> io::Result<usize> {
        Ok(self.try_recv_from(buffer)?.0)
    }

    pub fn try_recv_from(&self, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
        self.kernel.lock().mailbox(self.number).receive(buffer)
    }

    /// Polls an operation on this socket. Sending never blocks, so the only event to wait for is readability.
    fn poll<T>(
        &self,
        context: &mut Context<'_>,
        operation: impl FnOnce(&mut Kernel) -> io::Result<T>,
    ) -> Poll<io::Result<T>> {
        self.kernel.poll(context, Event::Readable(self.number), operation)
    }
}

impl Drop for UdpSocket {
    fn drop(&mut self) {
        self.kernel.lock().close_mailbox(self.number);
    }
}
