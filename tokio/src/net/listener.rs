//! The TCP sockets that are not connected.

use super::lookup::{ToSocketAddrs, try_each};
use super::stream::TcpStream;
use crate::kernel::streams::StreamOptions;
use crate::kernel::{Event, SharedKernel, fail};
use std::future::poll_fn;
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, ready};

/// The simulated [`tokio::net::TcpListener`], which documents the methods.
#[derive(Debug)]
pub struct TcpListener {
    kernel: SharedKernel,
    number: u64,
    local: SocketAddr,
}

/// The simulated [`tokio::net::TcpSocket`], which documents the methods. It takes its port only when it listens.
#[derive(Debug)]
pub struct TcpSocket(Mutex<(SocketAddr, StreamOptions)>);

#[allow(missing_docs)]
impl TcpListener {
    pub async fn bind<A: ToSocketAddrs>(address: A) -> io::Result<Self> {
        try_each(address, |address| Self::new(address, StreamOptions::default()))
    }

    fn new(address: SocketAddr, options: StreamOptions) -> io::Result<Self> {
        let kernel = SharedKernel::current()?;
        let (number, local) = kernel.lock().listen(address, options)?;
        Ok(Self { kernel, number, local })
    }

    pub async fn accept(&self) -> io::Result<(TcpStream, SocketAddr)> {
        poll_fn(|context| self.poll_accept(context)).await
    }

    pub fn poll_accept(&self, context: &mut Context<'_>) -> Poll<io::Result<(TcpStream, SocketAddr)>> {
        let accepted =
            self.kernel.poll(context, Event::Readable(self.number), |kernel| kernel.accept(self.number));
        let (number, peer) = ready!(accepted)?;
        Poll::Ready(Ok((TcpStream { kernel: self.kernel.clone(), number }, peer)))
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.local)
    }
}

impl Drop for TcpListener {
    fn drop(&mut self) {
        self.kernel.lock().close_listener(self.number);
    }
}

#[allow(missing_docs)]
impl TcpSocket {
    pub fn new_v4() -> io::Result<Self> {
        Ok(Self(Mutex::new(((Ipv4Addr::UNSPECIFIED, 0).into(), StreamOptions::default()))))
    }

    pub fn new_v6() -> io::Result<Self> {
        fail(libc::EAFNOSUPPORT)
    }

    /// A port is always free as soon as its listener is closed.
    pub fn set_reuseaddr(&self, _: bool) -> io::Result<()> {
        Ok(())
    }

    pub fn set_keepalive(&self, keepalive: bool) -> io::Result<()> {
        self.state().1.keep_alive = keepalive;
        Ok(())
    }

    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.state().1.no_delay = nodelay;
        Ok(())
    }

    pub fn bind(&self, address: SocketAddr) -> io::Result<()> {
        self.state().0 = SharedKernel::current()?.lock().claim_for_stream(address)?;
        Ok(())
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.state().0)
    }

    pub async fn connect(self, address: SocketAddr) -> io::Result<TcpStream> {
        let (local, options) = *self.state();
        TcpStream::connect_from(local, address, options).await
    }

    /// The queue of a listener has no limit.
    pub fn listen(self, _backlog: u32) -> io::Result<TcpListener> {
        let (local, options) = *self.state();
        TcpListener::new(local, options)
    }

    fn state(&self) -> MutexGuard<'_, (SocketAddr, StreamOptions)> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
