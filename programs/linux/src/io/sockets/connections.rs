//! Establishes stream connections: listening, connecting and accepting, within this host or with another one.

use super::address::{Family, SocketAddress, host_at, is_local, own_ip, route};
use super::bindings::{is_public, listener_at, socket_named};
use super::name_server;
use super::options::{KEEPS_ALIVE, ONLY_IPV6, USER_TIMEOUT};
use super::socket::{Binding, Closing, Link, Socket, State};
use crate::io::errors::require;
use crate::io::wait_queue::{ANY_CHANGE, READABLE};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result, unsupported};
use seaworthy_shared_types::host_with_number;
use seaworthy_wire::host::Call;
use std::net::SocketAddr;
use std::rc::Rc;

/// Connects two sockets of this host.
pub(super) fn join(first: &Socket, second: &Socket) {
    for (socket, peer) in [(first, second), (second, first)] {
        socket.link.replace(Link::Local(peer.this.clone()));
        socket.remote.replace(Some(peer.local.borrow().clone()));
        socket.state.set(State::Connected);
    }
}

/// Adds a connection from another host to its listener's backlog, or resets it if nothing is listening.
pub(super) fn on_accepted(kernel: &mut Kernel, stream: u64, from: SocketAddr, port: u16) {
    let to = SocketAddr::new(own_ip(kernel), port);
    let Some(listener) = listener_at(kernel, from, to) else {
        return kernel.output.call(&Call::Reset { stream });
    };
    let socket = listener.add_to_backlog(kernel, SocketAddress::Internet(to));
    socket.remote.replace(Some(SocketAddress::Internet(from)));
    socket.state.set(State::Connected);
    socket.attach_stream(kernel, stream);
}

impl Socket {
    /// Starts listening. The backlog is unlimited.
    pub(super) fn listen(&self, kernel: &mut Kernel) -> Result<()> {
        require(self.has_connections(), Errno::OPNOTSUPP)?;
        require(matches!(self.state.get(), State::Unconnected | State::Listening), Errno::INVAL)?;
        self.bind_if_needed(kernel)?;
        require(self.is_bound(), Errno::INVAL)?;
        self.peer_pid.set(kernel.pid());
        if let Some(address) = self.internet_address() {
            // Sockets with SO_REUSEADDR can share a port until one of them listens.
            self.check_port(kernel, address)?;
        }
        self.set_listening(kernel, State::Listening);
        Ok(())
    }

    pub(super) fn stop_listening(&self, kernel: &mut Kernel) {
        self.set_listening(kernel, State::Unconnected);
        for socket in self.backlog.take() {
            socket.end(kernel, Closing::Reset);
        }
        self.queue.wake(kernel, ANY_CHANGE);
    }

    /// Changes the state, and tells the simulator if that opens or closes the port to other hosts.
    fn set_listening(&self, kernel: &mut Kernel, state: State) {
        let Some(port) = self.internet_address().map(|address| address.port()) else {
            return self.state.set(state);
        };
        let was_public = is_public(kernel, port);
        self.state.set(state);
        match (was_public, is_public(kernel, port)) {
            (false, true) => kernel.output.call(&Call::Listen { port }),
            (true, false) => kernel.output.call(&Call::StopListening { port }),
            _ => {}
        }
    }

    /// Releases the connection, binding and unread messages of a socket that isn't listening.
    pub(super) fn end(&self, kernel: &mut Kernel, closing: Closing) {
        if self.has_connections() {
            self.disconnect(kernel, closing);
        }
        self.unbind(kernel);
        self.inbox.take().discard(kernel);
    }

    /// Adds the socket for a new connection to this listener's backlog, and returns it. The caller must still set its
    /// peer.
    fn add_to_backlog(&self, kernel: &mut Kernel, local: SocketAddress) -> Rc<Self> {
        let socket = Self::new(kernel, self.family, self.kind);
        socket.options.replace(self.options.borrow().clone());
        match local.internet() {
            Some(address) => socket.register(kernel, Binding::Port(self.kind, address.port()), local),
            None => drop(socket.local.replace(local)),
        }
        self.backlog.borrow_mut().push_back(Rc::clone(&socket));
        self.queue.wake(kernel, READABLE);
        socket
    }

    fn attach_stream(&self, kernel: &mut Kernel, stream: u64) {
        self.link.replace(Link::Remote(stream));
        kernel.io.network.streams.insert(stream, self.shared());
        if self.has_option(KEEPS_ALIVE) || self.has_option(USER_TIMEOUT) {
            self.report_timeouts(kernel);
        }
    }

    pub(super) fn connect_unix(&self, kernel: &mut Kernel, name: &[u8]) -> Result<()> {
        let listener = socket_named(kernel, self.kind, name)?;
        require(listener.state.get() == State::Listening, Errno::CONNREFUSED)?;
        require(self.state.get() != State::Connected, Errno::ISCONN)?;
        require(self.state.get() == State::Unconnected, Errno::INVAL)?;
        let accepted = listener.add_to_backlog(kernel, listener.local.borrow().clone());
        join(self, &accepted);
        self.peer_pid.set(listener.peer_pid.get());
        accepted.peer_pid.set(kernel.pid());
        self.queue.wake(kernel, ANY_CHANGE);
        Ok(())
    }

    /// Binds the socket if necessary, and returns the source and destination addresses for sending to `to`.
    pub(super) fn route_to(&self, kernel: &mut Kernel, to: SocketAddr) -> Result<(SocketAddr, SocketAddr)> {
        let lacks_route = if to.is_ipv4() { self.has_option(ONLY_IPV6) } else { !is_local(kernel, to.ip()) };
        require(!lacks_route, Errno::NETUNREACH)?;
        self.bind_if_needed(kernel)?;
        let (from, to) = route(kernel, self.internet_address().ok_or(Errno::AFNOSUPPORT)?, to);
        // A socket that is bound to a loopback address can't reach other hosts.
        require(is_local(kernel, to.ip()) || !from.ip().is_loopback(), Errno::INVAL)?;
        Ok((from, to))
    }

    /// Begins a TCP connection.
    pub(super) fn begin_connecting(&self, kernel: &mut Kernel, to: SocketAddr) -> Result<()> {
        let (from, to) = self.route_to(kernel, to)?;
        if name_server::is_at(kernel, to) {
            return Err(unsupported("DNS over TCP; the name server of a host answers only over UDP"));
        }
        let other_host = if is_local(kernel, to.ip()) { None } else { Some(host_at(kernel, to.ip())?) };
        self.local.replace(SocketAddress::Internet(from));
        self.remote.replace(Some(SocketAddress::Internet(to)));
        self.state.set(State::Connecting);
        self.owes_connect_result.set(true);
        if let Some(host) = other_host {
            // The streams that a host opens have odd numbers.
            let stream = 2 * kernel.io.network.streams_opened + 1;
            kernel.io.network.streams_opened += 1;
            kernel.output.call(&Call::Connect {
                stream,
                to: host_with_number(host),
                port: to.port(),
                from_port: from.port(),
            });
            self.attach_stream(kernel, stream);
        } else if let Some(listener) = listener_at(kernel, from, to) {
            join(self, &listener.add_to_backlog(kernel, SocketAddress::Internet(to)));
            self.queue.wake(kernel, ANY_CHANGE);
        } else {
            self.fail(kernel, Errno::CONNREFUSED);
        }
        Ok(())
    }

    /// Resets a TCP socket to its unconnected state. It keeps its port.
    pub(super) fn forget_connection(&self, kernel: &mut Kernel) {
        debug_assert!(self.family != Family::Unix, "a Unix socket connects only once");
        self.disconnect(kernel, Closing::Reset);
        self.inbox.take();
        self.remote.take();
        self.state.set(State::Unconnected);
        self.owes_connect_result.set(false);
        self.receives_no_more.set(false);
        self.sends_no_more.set(false);
        self.peer_has_ended.set(false);
        self.unconfirmed.take();
        self.unreported.take();
    }
}
