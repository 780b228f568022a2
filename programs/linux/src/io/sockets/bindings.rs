//! Binds sockets to ports and Unix names, detects conflicts, and finds the socket that an address leads to.

use super::address::{SocketAddress, is_local, own_ip};
use super::options::{BINDS_FREELY, ONLY_IPV6, REUSES_ADDRESS, REUSES_PORT};
use super::socket::{Binding, Kind, PortUse, Socket, State};
use crate::io::descriptors::table;
use crate::io::errors::require;
use crate::io::files::changes::create;
use crate::io::files::inode::Body;
use crate::io::files::paths::{FOLLOWS_LINK, Lookup, find, resolve};
use crate::io::files::shared_volumes::report_endpoint;
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};
use crate::time::clock::SECOND;
use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::rc::Rc;

pub(in crate::io) const EPHEMERAL_PORTS: RangeInclusive<u16> = 32768..=60999;
const TIME_WAIT: u64 = 60 * SECOND;

impl PortUse {
    /// Whether this binding can receive traffic for `ip`.
    fn covers(self, ip: IpAddr) -> bool {
        let has_family = if self.ip.is_ipv4() { ip.is_ipv4() } else { ip.is_ipv6() || !self.only_ipv6 };
        self.ip == ip || self.ip.is_unspecified() && has_family
    }

    /// Whether the two bindings can't share a port.
    fn excludes(self, other: Self, other_listens: bool) -> bool {
        let overlaps = self.covers(other.ip) || other.covers(self.ip);
        let shares_port = self.reuses_port && other.reuses_port;
        let shares_address = self.reuses_address && other.reuses_address && !other_listens;
        overlaps && !shares_port && !shares_address
    }
}

fn bound_to<'a>(kernel: &'a Kernel, binding: &Binding) -> &'a [Rc<Socket>] {
    kernel.io.network.bound.get(binding).map_or(&[], Vec::as_slice)
}

/// The socket that receives what `from` sends to `to`, among those for which `accepts` is true. The most specific
/// binding wins.
pub(super) fn socket_at(
    kernel: &Kernel,
    kind: Kind,
    from: SocketAddr,
    to: SocketAddr,
    accepts: impl Fn(&Socket) -> bool,
) -> Option<Rc<Socket>> {
    let sockets = bound_to(kernel, &Binding::Port(kind, to.port())).iter().filter(|socket| accepts(socket));
    let mut fitting: Vec<_> =
        sockets.filter(|socket| socket.port_use().is_some_and(|port_use| port_use.covers(to.ip()))).collect();
    // Being connected counts more than being bound to the exact address.
    let exactness = |socket: &Socket| {
        let is_connected = socket.remote.borrow().is_some();
        let has_exact_ip = socket.port_use().is_some_and(|port_use| port_use.ip == to.ip());
        (is_connected, has_exact_ip)
    };
    let best = fitting.iter().map(|socket| exactness(socket)).max()?;
    fitting.retain(|socket| exactness(socket) == best);
    // Sockets with SO_REUSEPORT divide the senders among themselves. Otherwise the one that was bound last wins.
    let index = if fitting[0].has_option(REUSES_PORT) {
        usize::from(from.port()) % fitting.len()
    } else {
        fitting.len() - 1
    };
    Some(Rc::clone(fitting[index]))
}

pub(super) fn listener_at(kernel: &Kernel, from: SocketAddr, to: SocketAddr) -> Option<Rc<Socket>> {
    socket_at(kernel, Kind::Stream, from, to, |socket| socket.state.get() == State::Listening)
}

/// Whether other hosts can connect to a port.
pub(super) fn is_public(kernel: &Kernel, port: u16) -> bool {
    let address = SocketAddr::new(own_ip(kernel), port);
    listener_at(kernel, address, address).is_some()
}

/// The Unix socket with this name.
pub(super) fn socket_named(kernel: &mut Kernel, kind: Kind, name: &[u8]) -> Result<Rc<Socket>> {
    require(!name.is_empty(), Errno::INVAL)?;
    let binding = if is_abstract(name) {
        Binding::AbstractName(kind, name.to_vec())
    } else {
        let start = Rc::clone(&table(kernel).directory);
        let inode = find(kernel, start, name, FOLLOWS_LINK)?;
        require(inode.kind() == libc::S_IFSOCK, Errno::CONNREFUSED)?;
        inode.check_access(kernel.credentials(), libc::W_OK)?;
        report_endpoint(kernel, &inode);
        Binding::File(inode.id())
    };
    let socket = bound_to(kernel, &binding).first().ok_or(Errno::CONNREFUSED)?;
    require(socket.kind == kind, Errno::PROTOTYPE)?;
    Ok(Rc::clone(socket))
}

/// Whether a Unix socket's name exists outside the file system.
fn is_abstract(name: &[u8]) -> bool {
    name.first() == Some(&0)
}

/// An ephemeral port that no socket of this kind has. The first search starts at a random port, and each later one
/// after the previous result.
fn free_port(kernel: &mut Kernel, kind: Kind) -> Option<u16> {
    let first = *EPHEMERAL_PORTS.start();
    let count = EPHEMERAL_PORTS.len() as u16;
    let previous = match kernel.io.network.last_port {
        Some(port) => port,
        None => first + kernel.random.below(count.into()) as u16,
    };
    let mut ports = (1..=count).map(|step| first + (previous - first + step) % count);
    let port = ports.find(|port| bound_to(kernel, &Binding::Port(kind, *port)).is_empty())?;
    kernel.io.network.last_port = Some(port);
    Some(port)
}

impl Socket {
    fn port_use(&self) -> Option<PortUse> {
        self.internet_address().map(|address| self.port_use_at(address.ip()))
    }

    fn port_use_at(&self, ip: IpAddr) -> PortUse {
        PortUse {
            ip,
            only_ipv6: self.has_option(ONLY_IPV6),
            reuses_address: self.has_option(REUSES_ADDRESS),
            reuses_port: self.has_option(REUSES_PORT),
        }
    }

    pub(super) fn is_bound(&self) -> bool {
        self.binding.borrow().is_some()
    }

    pub(super) fn bind(&self, kernel: &mut Kernel, address: SocketAddress) -> Result<()> {
        match address {
            SocketAddress::Internet(address) => self.bind_port(kernel, address),
            SocketAddress::Unix(name) => self.bind_name(kernel, name),
            SocketAddress::Netlink { port } => {
                let port = if port == 0 { kernel.pid() as u32 } else { port };
                self.local.replace(SocketAddress::Netlink { port });
                Ok(())
            }
        }
    }

    /// Gives an unbound Internet socket an ephemeral port.
    pub(super) fn bind_if_needed(&self, kernel: &mut Kernel) -> Result<()> {
        match self.internet_address() {
            Some(address) if !self.is_bound() => self.bind_port(kernel, address),
            _ => Ok(()),
        }
    }

    fn bind_port(&self, kernel: &mut Kernel, mut address: SocketAddr) -> Result<()> {
        if address.ip().is_multicast() {
            return Err(kernel.lacks("multicast", Errno::ADDRNOTAVAIL));
        }
        require(is_local(kernel, address.ip()) || self.has_option(BINDS_FREELY), Errno::ADDRNOTAVAIL)?;
        require(!self.is_bound(), Errno::INVAL)?;
        require(address.is_ipv6() || !self.has_option(ONLY_IPV6), Errno::INVAL)?;
        if address.port() == 0 {
            address.set_port(free_port(kernel, self.kind).ok_or(Errno::ADDRINUSE)?);
        } else {
            self.check_port(kernel, address)?;
            self.check_time_wait(kernel, address)?;
        }
        self.register(kernel, Binding::Port(self.kind, address.port()), SocketAddress::Internet(address));
        Ok(())
    }

    /// Fails if a connection in TIME_WAIT prevents this TCP socket from using `address`.
    fn check_time_wait(&self, kernel: &mut Kernel, address: SocketAddr) -> Result<()> {
        let now = kernel.clock.now();
        let lingering = &mut kernel.io.network.lingering;
        lingering.retain(|_, end| now < *end);
        if self.kind != Kind::Stream {
            return Ok(());
        }
        let wanted = self.port_use_at(address.ip());
        let other_listens = false;
        let is_taken = lingering
            .keys()
            .any(|(port, earlier)| *port == address.port() && wanted.excludes(*earlier, other_listens));
        require(!is_taken, Errno::ADDRINUSE)
    }

    /// Fails if another socket's binding prevents this socket from using `address`.
    pub(super) fn check_port(&self, kernel: &Kernel, address: SocketAddr) -> Result<()> {
        let wanted = self.port_use_at(address.ip());
        let mut others = bound_to(kernel, &Binding::Port(self.kind, address.port())).iter();
        let is_in_the_way = |other: &Rc<Self>| {
            let listens = other.state.get() == State::Listening;
            !std::ptr::eq(&**other, self)
                && other.port_use().is_some_and(|theirs| wanted.excludes(theirs, listens))
        };
        require(!others.any(is_in_the_way), Errno::ADDRINUSE)
    }

    fn bind_name(&self, kernel: &mut Kernel, mut name: Vec<u8>) -> Result<()> {
        require(!self.is_bound(), Errno::INVAL)?;
        if name.is_empty() {
            // Without a name, the socket gets an abstract one of five hexadecimal digits.
            name = format!("\0{:05x}", free_port(kernel, self.kind).ok_or(Errno::NOSPC)?).into_bytes();
        }
        let binding = if is_abstract(&name) {
            Binding::AbstractName(self.kind, name.clone())
        } else {
            let start = Rc::clone(&table(kernel).directory);
            let umask = table(kernel).umask;
            let place = resolve(kernel, start, &name, Lookup::NEW_NAME)?;
            require(place.inode.is_none(), Errno::ADDRINUSE)?;
            let inode = create(kernel, &place, libc::S_IFSOCK | 0o777 & !umask, Body::Other)?;
            report_endpoint(kernel, &inode);
            Binding::File(inode.id())
        };
        require(bound_to(kernel, &binding).is_empty(), Errno::ADDRINUSE)?;
        self.register(kernel, binding, SocketAddress::Unix(name));
        Ok(())
    }

    pub(super) fn register(&self, kernel: &mut Kernel, binding: Binding, address: SocketAddress) {
        kernel.io.network.bound.entry(binding.clone()).or_default().push(self.shared());
        self.binding.replace(Some(binding));
        self.local.replace(address);
    }

    /// Frees the socket's port or name. The port stays in TIME_WAIT if this side closed its connection first.
    pub(super) fn unbind(&self, kernel: &mut Kernel) {
        let Some(binding) = self.binding.take() else { return };
        let network = &mut kernel.io.network;
        if let Some(sockets) = network.bound.get_mut(&binding) {
            sockets.retain(|socket| !std::ptr::eq(&**socket, self));
            if sockets.is_empty() {
                network.bound.remove(&binding);
            }
        }
        if let Binding::Port(_, port) = binding
            && let Some(port_use) = self.port_use()
            && self.has_ended_first.get()
        {
            network.lingering.insert((port, port_use), kernel.clock.now() + TIME_WAIT);
        }
    }
}
