//! The simulated versions of tokio's `TcpListener` and `TcpSocket`.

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
pub struct TcpSocket(Mutex<Unconnected>);

#[derive(Clone, Copy, Debug)]
struct Unconnected {
    local: SocketAddr,
    options: StreamOptions,
    reuses_address: bool,
}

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
        let local = (Ipv4Addr::UNSPECIFIED, 0).into();
        let options = StreamOptions::default();
        Ok(Self(Mutex::new(Unconnected { local, options, reuses_address: false })))
    }

    pub fn new_v6() -> io::Result<Self> {
        fail(libc::EAFNOSUPPORT)
    }

    /// Sets `SO_REUSEADDR`, which only matters with the `time_wait` host fault. [`TcpListener::bind`] always sets it.
    pub fn set_reuseaddr(&self, reuseaddr: bool) -> io::Result<()> {
        self.state().reuses_address = reuseaddr;
        Ok(())
    }

    pub fn set_keepalive(&self, keepalive: bool) -> io::Result<()> {
        self.state().options.keep_alive = keepalive;
        Ok(())
    }

    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.state().options.no_delay = nodelay;
        Ok(())
    }

    pub fn bind(&self, address: SocketAddr) -> io::Result<()> {
        let kernel = SharedKernel::current()?;
        let mut state = self.state();
        if !state.reuses_address {
            kernel.lock().check_no_connection_at(address)?;
        }
        state.local = kernel.lock().claim_for_stream(address)?;
        Ok(())
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.state().local)
    }

    pub async fn connect(self, address: SocketAddr) -> io::Result<TcpStream> {
        let Unconnected { local, options, .. } = *self.state();
        TcpStream::connect_from(local, address, options).await
    }

    /// Starts listening. The backlog is unlimited, so the argument is ignored.
    pub fn listen(self, _backlog: u32) -> io::Result<TcpListener> {
        let Unconnected { local, options, .. } = *self.state();
        TcpListener::new(local, options)
    }

    fn state(&self) -> MutexGuard<'_, Unconnected> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
