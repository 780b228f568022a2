//! Decodes and encodes socket addresses, and maps IP addresses to hosts.

use crate::io::errors::require;
use crate::kernel::Kernel;
use crate::machine::OPERATOR;
use crate::memory::Address;
use crate::outcome::{Errno, Result};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// The prefix length of a host's subnet. A host can also reach hosts in other subnets.
pub(in crate::io) const SUBNET_BITS: u8 = 16;

/// The size of the family, with which every `sockaddr` begins.
const FAMILY_SIZE: usize = 2;

// The sizes of `sockaddr_in`, `sockaddr_in6` without its scope, `sockaddr_nl`, `sockaddr_storage` and `sockaddr_un`.
const IPV4_SIZE: usize = 16;
const IPV6_SIZE_MIN: usize = 24;
const NETLINK_SIZE: usize = 12;
const STORAGE_SIZE: usize = 128;
const UNIX_SIZE: usize = 110;

/// The number of the other host that has this IP address.
pub(super) fn host_at(kernel: &Kernel, ip: IpAddr) -> Result<u64> {
    let IpAddr::V4(ip) = ip else { return Err(Errno::NETUNREACH.into()) };
    let machine = &kernel.machine;
    if let Some(node) = machine.nodes.iter().find(|node| machine.names.address_of(**node) == ip) {
        return Ok(*node);
    }
    // The operator and the clients have addresses of this form.
    if let [10, _, 1, client] = ip.octets() {
        let host = OPERATOR + u64::from(client);
        if machine.names.address_of(host) == ip {
            return Ok(host);
        }
    }
    let is_in_subnet = broadcast_of(ip) == broadcast_of(machine.address());
    Err(if is_in_subnet { Errno::HOSTUNREACH } else { Errno::NETUNREACH }.into())
}

pub(super) fn broadcast_of(ip: Ipv4Addr) -> Ipv4Addr {
    ip | Ipv4Addr::from_bits(u32::MAX >> SUBNET_BITS)
}

pub(super) fn own_ip(kernel: &Kernel) -> IpAddr {
    kernel.machine.address().into()
}

pub(super) fn is_local(kernel: &Kernel, ip: IpAddr) -> bool {
    ip.is_loopback() || ip.is_unspecified() || ip == own_ip(kernel)
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Family {
    Ipv4 = libc::AF_INET as isize,
    Ipv6 = libc::AF_INET6 as isize,
    Unix = libc::AF_UNIX as isize,
    Netlink = libc::AF_NETLINK as isize,
}

#[derive(Clone, PartialEq, Eq)]
pub(super) enum SocketAddress {
    /// An IPv4 or IPv6 address. An IPv4-mapped address is always stored as plain IPv4.
    Internet(SocketAddr),
    /// A Unix socket's name, which is empty if it has none. An abstract name begins with a zero byte.
    Unix(Vec<u8>),
    /// A netlink address. Port 0 is the kernel.
    Netlink { port: u32 },
}

impl Family {
    pub(super) fn is_internet(self) -> bool {
        matches!(self, Self::Ipv4 | Self::Ipv6)
    }

    /// The address of an unbound socket.
    pub(super) fn no_address(self) -> SocketAddress {
        match self {
            Self::Ipv4 => SocketAddress::Internet((Ipv4Addr::UNSPECIFIED, 0).into()),
            Self::Ipv6 => SocketAddress::Internet((Ipv6Addr::UNSPECIFIED, 0).into()),
            Self::Unix => SocketAddress::Unix(Vec::new()),
            Self::Netlink => SocketAddress::Netlink { port: 0 },
        }
    }

    /// Reads a `sockaddr` from the program's memory. Returns `None` for `AF_UNSPEC`.
    pub(super) fn read(
        self,
        kernel: &mut Kernel,
        address: Address,
        length: i32,
    ) -> Result<Option<SocketAddress>> {
        require((FAMILY_SIZE as i32..=STORAGE_SIZE as i32).contains(&length), Errno::INVAL)?;
        let raw = kernel.memory.read_bytes(address, length as usize)?;
        let family = i32::from(u16::from_ne_bytes([raw[0], raw[1]]));
        if family == libc::AF_UNSPEC {
            return Ok(None);
        }
        let valid_sizes = match self {
            Self::Ipv4 => IPV4_SIZE..=STORAGE_SIZE,
            Self::Ipv6 => IPV6_SIZE_MIN..=STORAGE_SIZE,
            Self::Unix => FAMILY_SIZE..=UNIX_SIZE,
            Self::Netlink => NETLINK_SIZE..=STORAGE_SIZE,
        };
        require(valid_sizes.contains(&raw.len()), Errno::INVAL)?;
        let wrong_family_error = if self.is_internet() { Errno::AFNOSUPPORT } else { Errno::INVAL };
        require(family == self as i32, wrong_family_error)?;
        let internet = |ip: IpAddr| {
            let port = u16::from_be_bytes([raw[2], raw[3]]);
            SocketAddress::Internet((ip.to_canonical(), port).into())
        };
        Ok(Some(match self {
            Self::Ipv4 => internet(bytemuck::pod_read_unaligned::<[u8; 4]>(&raw[4..8]).into()),
            Self::Ipv6 => internet(bytemuck::pod_read_unaligned::<[u8; 16]>(&raw[8..24]).into()),
            // An abstract name may contain zeros, whereas a path ends at the first one.
            Self::Unix if raw.get(FAMILY_SIZE) == Some(&0) => {
                SocketAddress::Unix(raw[FAMILY_SIZE..].to_vec())
            }
            Self::Unix => SocketAddress::Unix(
                raw[FAMILY_SIZE..].iter().copied().take_while(|byte| *byte != 0).collect(),
            ),
            Self::Netlink => SocketAddress::Netlink { port: bytemuck::pod_read_unaligned(&raw[4..8]) },
        }))
    }

    /// The bytes of a `sockaddr`. Only a path gets a terminating zero, and all other zeros are padding or unused fields.
    pub(super) fn encode(self, address: &SocketAddress) -> Vec<u8> {
        let family = &(self as u16).to_ne_bytes()[..];
        match address {
            SocketAddress::Internet(address) => {
                let port = &address.port().to_be_bytes();
                match (self, address.ip()) {
                    (Self::Ipv4, IpAddr::V4(ip)) => [family, port, &ip.octets(), &[0; 8]].concat(),
                    (_, ip) => [family, port, &[0; 4], &as_ipv6(ip).octets(), &[0; 4]].concat(),
                }
            }
            SocketAddress::Unix(name) if name.first().is_none_or(|byte| *byte == 0) => {
                [family, name].concat()
            }
            SocketAddress::Unix(path) => [family, path, &[0]].concat(),
            SocketAddress::Netlink { port } => [family, &[0; 2], &port.to_ne_bytes(), &[0; 4]].concat(),
        }
    }
}

impl SocketAddress {
    pub(super) fn internet(&self) -> Option<SocketAddr> {
        match self {
            Self::Internet(address) => Some(*address),
            _ => None,
        }
    }
}

pub(super) fn as_ipv6(ip: IpAddr) -> Ipv6Addr {
    match ip {
        IpAddr::V4(ip) => ip.to_ipv6_mapped(),
        IpAddr::V6(ip) => ip,
    }
}

/// Writes an encoded address to the program's buffer. `length` points to the buffer's size, and receives the address's
/// full size.
pub(super) fn store(kernel: &mut Kernel, raw: &[u8], address: Address, length: Address) -> Result<()> {
    let room = usize::try_from(kernel.memory.read::<i32>(length)?).map_err(|_| Errno::INVAL)?;
    kernel.memory.write_bytes(address, &raw[..room.min(raw.len())])?;
    kernel.memory.write(length, &(raw.len() as i32))
}

/// Fills in an unspecified source or destination of a connection or datagram.
pub(super) fn route(kernel: &Kernel, mut from: SocketAddr, mut to: SocketAddr) -> (SocketAddr, SocketAddr) {
    let loopback = if to.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() };
    if to.ip().is_unspecified() {
        to.set_ip(loopback);
    }
    if from.ip().is_unspecified() {
        from.set_ip(if to.ip().is_loopback() { loopback } else { own_ip(kernel) });
    }
    (from, to)
}
