//! The simulated kernel's TCP streams: sending, receiving, flow control and closing.

use super::{Event, Kernel, fail};
use seaworthy_sim::host::{Call, SEND_BUFFER, StreamError, WINDOW};
use std::collections::VecDeque;
use std::io::{self, IoSlice};
use std::net::SocketAddr;

/// One end of a connection.
pub(crate) struct Stream {
    pub(crate) local: SocketAddr,
    remote: SocketAddr,
    pub(crate) options: StreamOptions,
    /// The number of the other end, if it is on this host. Such a loopback connection has no delay.
    pub(super) twin: Option<u64>,
    pub(super) is_connected: bool,
    inbox: VecDeque<u8>,
    /// The number of bytes that have been read, but not yet returned to the peer's send window.
    unreported: usize,
    /// The send window: how many more bytes this end may send before the peer reads some.
    room: usize,
    /// Whether the peer has shut down its sending side.
    peer_has_ended: bool,
    /// Whether this end has shut down its sending side.
    has_ended: bool,
    /// Whether the connection was refused, was reset or timed out.
    is_gone: bool,
    /// Why the stream failed, until an operation has reported the error.
    error: Option<i32>,
}

/// The socket options of a stream. An accepted stream inherits them from its listener.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct StreamOptions {
    /// `TCP_NODELAY`. It is stored but has no effect, because data is always sent at once.
    pub(crate) no_delay: bool,
    pub(crate) keep_alive: bool,
    pub(crate) resets_at_close: bool,
}

impl Stream {
    pub(super) fn new(local: SocketAddr, remote: SocketAddr, options: StreamOptions) -> Self {
        Self {
            local,
            remote,
            options,
            twin: None,
            is_connected: true,
            inbox: VecDeque::new(),
            unreported: 0,
            room: WINDOW as usize,
            peer_has_ended: false,
            has_ended: false,
            is_gone: false,
            error: None,
        }
    }

    pub(super) fn remote(&self) -> SocketAddr {
        self.remote
    }

    pub(crate) fn peer(&self) -> io::Result<SocketAddr> {
        if self.is_gone { fail(libc::ENOTCONN) } else { Ok(self.remote) }
    }

    /// Returns the local address if closing now would make this the first end to close, which enters TIME_WAIT.
    fn address_if_it_ends_first(&self) -> Option<SocketAddr> {
        (self.is_connected && !self.is_gone && !self.has_ended && !self.peer_has_ended).then_some(self.local)
    }

    pub(crate) fn take_error(&mut self) -> io::Result<()> {
        self.error.take().map_or(Ok(()), fail)
    }

    pub(crate) fn check_connected(&mut self) -> io::Result<()> {
        // A reset after the connection was made is reported by the first read or write.
        if self.is_connected {
            Ok(())
        } else if self.is_gone {
            self.take_error()
        } else {
            fail(libc::EAGAIN)
        }
    }

    pub(crate) fn check_readable(&self) -> io::Result<()> {
        let is_ready = !self.inbox.is_empty() || self.peer_has_ended || self.is_gone;
        if is_ready { Ok(()) } else { fail(libc::EAGAIN) }
    }

    pub(crate) fn check_writable(&self) -> io::Result<()> {
        if 0 < self.room || self.has_ended || self.is_gone { Ok(()) } else { fail(libc::EAGAIN) }
    }

    /// Passes up to `limit` bytes to `put`, in pieces, and returns their number.
    pub(crate) fn peek(&mut self, limit: usize, mut put: impl FnMut(&[u8])) -> io::Result<usize> {
        self.check_readable()?;
        // An error is reported only after the data, and not at all if the peer ended the stream in order.
        if self.inbox.is_empty() && !self.peer_has_ended {
            self.take_error()?;
        }
        let count = limit.min(self.inbox.len());
        let (first, second) = self.inbox.as_slices();
        put(&first[..count.min(first.len())]);
        put(&second[..count.saturating_sub(first.len())]);
        Ok(count)
    }
}

impl Kernel {
    pub(crate) fn stream(&mut self, number: u64) -> &mut Stream {
        self.streams.get_mut(&number).expect("a stream stays until its owner closes it")
    }

    /// Like [`Stream::peek`], but consumes the bytes.
    pub(crate) fn receive(&mut self, number: u64, limit: usize, put: impl FnMut(&[u8])) -> io::Result<usize> {
        let stream = self.stream(number);
        let count = stream.peek(limit, put)?;
        stream.inbox.drain(..count);
        stream.unreported += count;
        // Reopen the peer's window in batches of at least a quarter.
        if WINDOW as usize / 4 <= stream.unreported && !stream.is_gone {
            let bytes = std::mem::take(&mut stream.unreported);
            match stream.twin {
                Some(twin) => self.on_writable(twin, bytes),
                None => self.calls.push(Call::Consume { stream: number, bytes: bytes as u64 }),
            }
        }
        Ok(count)
    }

    /// Sends as much as the window allows, and returns the number of bytes sent.
    pub(crate) fn send(&mut self, number: u64, pieces: &[IoSlice<'_>]) -> io::Result<usize> {
        let limit = if self.faults.short_write { SEND_BUFFER } else { usize::MAX };
        let stream = self.stream(number);
        stream.check_writable()?;
        stream.take_error()?;
        if stream.has_ended || stream.is_gone {
            return fail(libc::EPIPE);
        }
        let count = stream.room.min(limit).min(pieces.iter().map(|piece| piece.len()).sum());
        stream.room -= count;
        let mut data = Vec::with_capacity(count);
        for piece in pieces {
            data.extend_from_slice(&piece[..piece.len().min(count - data.len())]);
        }
        let twin = stream.twin;
        match twin {
            _ if count == 0 => {}
            Some(twin) if self.streams.contains_key(&twin) => self.on_received(twin, data),
            // The other end has been closed, and answers the data with a reset.
            Some(_) => self.on_failed(number, StreamError::Reset),
            None => self.calls.push(Call::Send { stream: number, data }),
        }
        Ok(count)
    }

    /// Shuts down the sending side. As in tokio, it is no error if the connection is already gone.
    pub(crate) fn shut_down(&mut self, number: u64) {
        if let Some(local) = self.stream(number).address_if_it_ends_first() {
            self.begin_time_wait(local);
        }
        let stream = self.stream(number);
        if !stream.is_gone && !stream.has_ended {
            stream.has_ended = true;
            match stream.twin {
                Some(twin) => self.on_ended(twin),
                None => self.calls.push(Call::Shutdown { stream: number }),
            }
        }
    }

    pub(crate) fn close_stream(&mut self, number: u64) {
        self.forget_waiting_tasks(number);
        let Some(stream) = self.streams.remove(&number).filter(|stream| !stream.is_gone) else { return };
        // As on Linux, closing with unread data resets the connection.
        let resets = stream.options.resets_at_close || !stream.inbox.is_empty();
        if !resets && let Some(local) = stream.address_if_it_ends_first() {
            self.begin_time_wait(local);
        }
        match (stream.twin, resets) {
            (Some(twin), true) => self.on_failed(twin, StreamError::Reset),
            (Some(twin), false) => self.on_ended(twin),
            (None, true) => self.calls.push(Call::Reset { stream: number }),
            (None, false) => self.calls.push(Call::Close { stream: number }),
        }
    }

    pub(super) fn on_connected(&mut self, number: u64) {
        self.change(Event::Writable, number, |stream| stream.is_connected = true);
    }

    pub(super) fn on_received(&mut self, number: u64, data: Vec<u8>) {
        self.change(Event::Readable, number, |stream| {
            if stream.inbox.is_empty() {
                stream.inbox = data.into();
            } else {
                stream.inbox.extend(&data);
            }
        });
    }

    pub(super) fn on_ended(&mut self, number: u64) {
        self.change(Event::Readable, number, |stream| stream.peer_has_ended = true);
    }

    pub(super) fn on_writable(&mut self, number: u64, bytes: usize) {
        self.change(Event::Writable, number, |stream| stream.room += bytes);
    }

    pub(super) fn on_failed(&mut self, number: u64, error: StreamError) {
        self.signal(Event::Readable(number));
        self.change(Event::Writable, number, |stream| {
            stream.is_gone = true;
            stream.error = Some(match error {
                StreamError::Refused => libc::ECONNREFUSED,
                StreamError::TimedOut => libc::ETIMEDOUT,
                _ if stream.peer_has_ended => libc::EPIPE,
                _ => libc::ECONNRESET,
            });
        });
    }

    /// Changes a stream and signals `event`, unless the stream has been closed.
    fn change(&mut self, event: fn(u64) -> Event, number: u64, change: impl FnOnce(&mut Stream)) {
        if let Some(stream) = self.streams.get_mut(&number) {
            change(stream);
            self.signal(event(number));
        }
    }
}
