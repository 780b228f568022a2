//! The names, addresses and ports of hosts. Node 2 is `n2` at 10.0.0.2, and client 2 is `c2` at 10.0.1.2.

use super::{Kernel, fail};
use seaworthy_sim::host::HostId;
use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::ops::RangeInclusive;

const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// The addresses to which the number of a node or a client is added.
const NODE_BASE: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 0);
const CLIENT_BASE: Ipv4Addr = Ipv4Addr::new(10, 0, 1, 0);

/// The ephemeral ports, from which Linux picks one for a socket that asks for port 0.
const EPHEMERAL_PORTS: RangeInclusive<u16> = 32_768..=60_999;

/// Returns the socket address of a port on a host.
pub(crate) fn address(host: HostId, port: u16) -> SocketAddr {
    let bits = match host.node() {
        Some(node) => NODE_BASE.to_bits() + node.get() as u32,
        None => CLIENT_BASE.to_bits() + host.client().unwrap_or_default(),
    };
    (Ipv4Addr::from_bits(bits), port).into()
}

/// Whether a socket that is bound to `bound` gets what is sent to `to`.
pub(super) fn covers(bound: SocketAddr, to: SocketAddr) -> bool {
    bound.port() == to.port() && (bound.ip().is_unspecified() || bound.ip() == to.ip())
}

/// The two ends of a connection or of a datagram.
pub(super) struct Route {
    pub(super) from: SocketAddr,
    pub(super) to: SocketAddr,
    /// The destination host, or `None` if it is this one.
    pub(super) host: Option<HostId>,
}

impl Kernel {
    /// Resolves `localhost`, the name of a node, or this host's own name.
    pub(crate) fn look_up(&self, name: &str) -> Option<IpAddr> {
        if name.eq_ignore_ascii_case("localhost") {
            return Some(LOOPBACK);
        }
        let mut hosts = self.nodes.iter().chain([&self.id]);
        hosts.find(|host| host.to_string().eq_ignore_ascii_case(name)).map(|host| address(*host, 0).ip())
    }

    /// Checks the address for a new socket, and picks a free port if it asks for port 0. `taken` lists the addresses
    /// that are in use.
    pub(super) fn claim(&mut self, mut wanted: SocketAddr, taken: &[SocketAddr]) -> io::Result<SocketAddr> {
        if wanted.is_ipv6() {
            return fail(libc::EAFNOSUPPORT);
        }
        if !self.is_own(wanted.ip()) {
            return fail(libc::EADDRNOTAVAIL);
        }
        let wants_any_port = wanted.port() == 0;
        let attempts = if wants_any_port { EPHEMERAL_PORTS.len() } else { 1 };
        for _ in 0..attempts {
            if wants_any_port {
                wanted.set_port(self.next_port());
            }
            if !taken.iter().any(|other| covers(*other, wanted) || covers(wanted, *other)) {
                return Ok(wanted);
            }
        }
        fail(libc::EADDRINUSE)
    }

    /// Finds the route from a socket that is bound to `from` to the address `to`, and fills in unspecified IP addresses.
    pub(super) fn route(&self, mut from: SocketAddr, mut to: SocketAddr) -> io::Result<Route> {
        let IpAddr::V4(ip) = to.ip() else { return fail(libc::EAFNOSUPPORT) };
        if ip.is_unspecified() {
            to.set_ip(LOOPBACK);
        }
        if from.ip().is_unspecified() {
            from.set_ip(if to.ip().is_loopback() { LOOPBACK } else { address(self.id, 0).ip() });
        }
        let host = match ip.octets() {
            _ if self.is_own(to.ip()) => None,
            _ if from.ip().is_loopback() => return fail(libc::EINVAL),
            [10, 0, 1, client] => Some(HostId::of_client(client.into())),
            [10, 0, ..] => match self.nodes.iter().find(|node| address(**node, 0).ip() == ip) {
                Some(node) => Some(*node),
                None => return fail(libc::EHOSTUNREACH),
            },
            _ => return fail(libc::ENETUNREACH),
        };
        Ok(Route { from, to, host })
    }

    fn is_own(&self, ip: IpAddr) -> bool {
        ip.is_loopback() || ip.is_unspecified() || ip == address(self.id, 0).ip()
    }

    fn next_port(&mut self) -> u16 {
        let next = self.last_port + 1;
        self.last_port = if EPHEMERAL_PORTS.contains(&next) { next } else { *EPHEMERAL_PORTS.start() };
        self.last_port
    }
}
