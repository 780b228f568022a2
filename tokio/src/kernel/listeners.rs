//! How the simulated kernel establishes TCP connections: listening, accepting and connecting.

use super::addresses::{Route, address, covers};
use super::streams::{Stream, StreamOptions};
use super::{Event, Kernel, fail};
use seaworthy_sim::host::Call;
use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;

/// The idle time after which Linux sends a keep-alive probe: two hours, in microseconds.
const KEEP_ALIVE: u64 = 7_200_000_000;

pub(super) struct Listener {
    local: SocketAddr,
    options: StreamOptions,
    /// The connections that are waiting to be accepted.
    backlog: VecDeque<u64>,
}

impl Kernel {
    /// Returns the address that a TCP socket gets when it binds to `wanted`.
    pub(crate) fn claim_for_stream(&mut self, wanted: SocketAddr) -> io::Result<SocketAddr> {
        let taken = Vec::from_iter(self.listeners.values().map(|listener| listener.local));
        self.claim(wanted, &taken)
    }

    /// Opens a listener, and returns its number and address.
    pub(crate) fn listen(
        &mut self,
        wanted: SocketAddr,
        options: StreamOptions,
    ) -> io::Result<(u64, SocketAddr)> {
        let local = self.claim_for_stream(wanted)?;
        let number = self.new_number();
        self.listeners.insert(number, Listener { local, options, backlog: VecDeque::new() });
        if !local.ip().is_loopback() {
            self.calls.push(Call::Listen { port: local.port() });
        }
        Ok((number, local))
    }

    /// Closes a listener, and resets the connections in its backlog.
    pub(crate) fn close_listener(&mut self, number: u64) {
        self.forget_waiting_tasks(number);
        let Some(Listener { local, backlog, .. }) = self.listeners.remove(&number) else { return };
        if !local.ip().is_loopback() {
            self.calls.push(Call::StopListening { port: local.port() });
        }
        for stream in backlog {
            self.stream(stream).options.resets_at_close = true;
            self.close_stream(stream);
        }
    }

    /// Takes the next connection from the backlog, and returns its stream number and the address of its peer.
    pub(crate) fn accept(&mut self, listener: u64) -> io::Result<(u64, SocketAddr)> {
        match self.listeners.get_mut(&listener).and_then(|listener| listener.backlog.pop_front()) {
            Some(stream) => Ok((stream, self.stream(stream).remote())),
            None => fail(libc::EAGAIN),
        }
    }

    /// Begins to connect, and returns the number of the stream.
    pub(crate) fn connect(
        &mut self,
        from: SocketAddr,
        to: SocketAddr,
        options: StreamOptions,
    ) -> io::Result<u64> {
        let from = self.claim_for_stream(from)?;
        let Route { from, to, host } = self.route(from, to)?;
        let number = self.new_number();
        let mut stream = Stream::new(from, to, options);
        if let Some(host) = host {
            stream.is_connected = false;
            self.calls.push(Call::Connect {
                stream: number,
                to: host,
                port: to.port(),
                from_port: from.port(),
            });
        } else {
            let twin = self.new_number();
            if !self.add_to_backlog(twin, to, from, Some(number)) {
                return fail(libc::ECONNREFUSED);
            }
            stream.twin = Some(twin);
        }
        self.add_stream(number, stream);
        Ok(number)
    }

    pub(super) fn on_accepted(&mut self, stream: u64, port: u16, from: SocketAddr) {
        // The listener may have been closed since the connection was made.
        if !self.add_to_backlog(stream, address(self.id, port), from, None) {
            self.calls.push(Call::Reset { stream });
        }
    }

    /// Adds an incoming connection to the backlog of the listener at `local`. Returns false if there is no such listener.
    fn add_to_backlog(
        &mut self,
        stream: u64,
        local: SocketAddr,
        remote: SocketAddr,
        twin: Option<u64>,
    ) -> bool {
        let found = self.listeners.iter_mut().find(|(_, listener)| covers(listener.local, local));
        let Some((&number, listener)) = found else { return false };
        listener.backlog.push_back(stream);
        let mut accepted = Stream::new(local, remote, listener.options);
        accepted.twin = twin;
        self.add_stream(stream, accepted);
        self.signal(Event::Readable(number));
        true
    }

    fn add_stream(&mut self, number: u64, stream: Stream) {
        if stream.options.keep_alive && stream.twin.is_none() {
            self.calls.push(Call::SetTimeouts { stream: number, keep_alive: KEEP_ALIVE, user_timeout: 0 });
        }
        self.streams.insert(number, stream);
    }
}
