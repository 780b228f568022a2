//! The simulated version of tokio's `TcpStream`. It is a thin handle to a stream in the simulated kernel.

use super::lookup::{ToSocketAddrs, no_address};
use crate::kernel::streams::StreamOptions;
use crate::kernel::{Event, Kernel, SharedKernel};
use bytes::BufMut;
use std::future::poll_fn;
use std::io::{self, IoSlice};
use std::net::{Ipv4Addr, SocketAddr};
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use tokio::io::{AsyncRead, AsyncWrite, Interest, ReadBuf, Ready};

/// The simulated [`tokio::net::TcpStream`], which documents the methods.
#[derive(Debug)]
pub struct TcpStream {
    pub(super) kernel: SharedKernel,
    pub(super) number: u64,
}

#[allow(missing_docs)]
impl TcpStream {
    pub async fn connect<A: ToSocketAddrs>(address: A) -> io::Result<Self> {
        let mut error = no_address();
        let from = (Ipv4Addr::UNSPECIFIED, 0).into();
        for to in address.addresses()? {
            match Self::connect_from(from, to, StreamOptions::default()).await {
                Ok(stream) => return Ok(stream),
                Err(last) => error = last,
            }
        }
        Err(error)
    }

    pub(super) async fn connect_from(
        from: SocketAddr,
        to: SocketAddr,
        options: StreamOptions,
    ) -> io::Result<Self> {
        let kernel = SharedKernel::current()?;
        let number = kernel.lock().connect(from, to, options)?;
        let stream = Self { kernel, number };
        stream.kernel.wait(Event::Writable(number), |kernel| kernel.stream(number).check_connected()).await?;
        Ok(stream)
    }

    pub fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.kernel.lock().stream(self.number).local)
    }

    pub fn peer_addr(&self) -> io::Result<SocketAddr> {
        self.kernel.lock().stream(self.number).peer()
    }

    pub fn take_error(&self) -> io::Result<Option<io::Error>> {
        Ok(self.kernel.lock().stream(self.number).take_error().err())
    }

    pub fn nodelay(&self) -> io::Result<bool> {
        Ok(self.kernel.lock().stream(self.number).options.no_delay)
    }

    pub fn set_nodelay(&self, nodelay: bool) -> io::Result<()> {
        self.kernel.lock().stream(self.number).options.no_delay = nodelay;
        Ok(())
    }

    pub fn set_zero_linger(&self) -> io::Result<()> {
        self.kernel.lock().stream(self.number).options.resets_at_close = true;
        Ok(())
    }

    pub async fn ready(&self, interest: Interest) -> io::Result<Ready> {
        poll_fn(|context| {
            let mut ready = Ready::EMPTY;
            if interest.is_readable() && self.poll_read_ready(context)?.is_ready() {
                ready |= Ready::READABLE;
            }
            if interest.is_writable() && self.poll_write_ready(context)?.is_ready() {
                ready |= Ready::WRITABLE;
            }
            if ready.is_empty() { Poll::Pending } else { Poll::Ready(Ok(ready)) }
        })
        .await
    }

    pub async fn readable(&self) -> io::Result<()> {
        poll_fn(|context| self.poll_read_ready(context)).await
    }

    pub async fn writable(&self) -> io::Result<()> {
        poll_fn(|context| self.poll_write_ready(context)).await
    }

    pub fn poll_read_ready(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll(context, Event::Readable, |kernel| kernel.stream(self.number).check_readable())
    }

    pub fn poll_write_ready(&self, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.poll(context, Event::Writable, |kernel| kernel.stream(self.number).check_writable())
    }

    pub fn try_read(&self, mut buffer: &mut [u8]) -> io::Result<usize> {
        self.try_read_buf(&mut buffer)
    }

    pub fn try_read_buf<B: BufMut>(&self, buffer: &mut B) -> io::Result<usize> {
        self.kernel.lock().receive(self.number, buffer.remaining_mut(), |piece| buffer.put_slice(piece))
    }

    pub fn try_write(&self, data: &[u8]) -> io::Result<usize> {
        self.try_write_vectored(&[IoSlice::new(data)])
    }

    pub fn try_write_vectored(&self, pieces: &[IoSlice<'_>]) -> io::Result<usize> {
        self.kernel.lock().send(self.number, pieces)
    }

    pub async fn peek(&self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut buffer = ReadBuf::new(buffer);
        poll_fn(|context| self.poll_peek(context, &mut buffer)).await
    }

    pub fn poll_peek(&self, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<usize>> {
        self.poll(context, Event::Readable, |kernel| {
            kernel.stream(self.number).peek(buffer.remaining(), |piece| buffer.put_slice(piece))
        })
    }

    pub(super) fn poll_receive(
        &self,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        ready!(self.poll(context, Event::Readable, |kernel| {
            kernel.receive(self.number, buffer.remaining(), |piece| buffer.put_slice(piece))
        }))?;
        Poll::Ready(Ok(()))
    }

    pub(super) fn poll_send(
        &self,
        context: &mut Context<'_>,
        pieces: &[IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        self.poll(context, Event::Writable, |kernel| kernel.send(self.number, pieces))
    }

    pub(super) fn shut_down(&self) {
        self.kernel.lock().shut_down(self.number);
    }

    fn poll<T>(
        &self,
        context: &mut Context<'_>,
        event: fn(u64) -> Event,
        operation: impl FnOnce(&mut Kernel) -> io::Result<T>,
    ) -> Poll<io::Result<T>> {
        self.kernel.poll(context, event(self.number), operation)
    }
}

impl Drop for TcpStream {
    fn drop(&mut self) {
        self.kernel.lock().close_stream(self.number);
    }
}

/// Implements `AsyncRead` for a stream, or for a type that dereferences to one.
macro_rules! readable {
    ($type:ty) => {
        impl AsyncRead for $type {
            fn poll_read(
                self: Pin<&mut Self>,
                context: &mut Context<'_>,
                buffer: &mut ReadBuf<'_>,
            ) -> Poll<io::Result<()>> {
                self.poll_receive(context, buffer)
            }
        }
    };
}

/// Implements `AsyncWrite` for a stream, or for a type that dereferences to one.
macro_rules! writable {
    ($type:ty) => {
        impl AsyncWrite for $type {
            fn poll_write(
                self: Pin<&mut Self>,
                context: &mut Context<'_>,
                data: &[u8],
            ) -> Poll<io::Result<usize>> {
                self.poll_send(context, &[IoSlice::new(data)])
            }

            fn poll_write_vectored(
                self: Pin<&mut Self>,
                context: &mut Context<'_>,
                pieces: &[IoSlice<'_>],
            ) -> Poll<io::Result<usize>> {
                self.poll_send(context, pieces)
            }

            fn is_write_vectored(&self) -> bool {
                true
            }

            fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                Poll::Ready(Ok(()))
            }

            fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
                self.shut_down();
                Poll::Ready(Ok(()))
            }
        }
    };
}

pub(super) use {readable, writable};

readable!(TcpStream);
writable!(TcpStream);
