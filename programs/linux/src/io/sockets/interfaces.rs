//! Describes a host's two network interfaces, `lo` and `eth0`, to programs that ask through netlink or `ioctl`.

use super::address::SUBNET_BITS;
use crate::io::errors::require;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome};
use bytemuck::{Pod, Zeroable, bytes_of};
use std::net::Ipv4Addr;

pub(super) const LOOPBACK_INDEX: u32 = 1;
pub(super) const ETHERNET_INDEX: u32 = 2;

pub(in crate::io) struct Interface {
    pub(in crate::io) index: u32,
    pub(in crate::io) name: &'static str,
    pub(in crate::io) flags: u32,
    pub(in crate::io) hardware_kind: u16,
    pub(in crate::io) hardware_address: [u8; 6],
    pub(in crate::io) mtu: u32,
    ip: Ipv4Addr,
    prefix_bits: u8,
}

pub(in crate::io) fn interfaces(kernel: &Kernel) -> [Interface; 2] {
    let ip = kernel.machine.address();
    let up = libc::IFF_UP | libc::IFF_RUNNING;
    let [a, b, c, d] = ip.octets();
    [
        Interface {
            index: LOOPBACK_INDEX,
            name: "lo",
            flags: (up | libc::IFF_LOOPBACK) as u32,
            hardware_kind: libc::ARPHRD_LOOPBACK,
            hardware_address: [0; 6],
            mtu: 65536,
            ip: Ipv4Addr::LOCALHOST,
            prefix_bits: 8,
        },
        Interface {
            index: ETHERNET_INDEX,
            name: "eth0",
            flags: (up | libc::IFF_BROADCAST) as u32,
            hardware_kind: libc::ARPHRD_ETHER,
            // The first byte marks a locally administered address.
            hardware_address: [2, 0, a, b, c, d],
            mtu: 1500,
            ip,
            prefix_bits: SUBNET_BITS,
        },
    ]
}

impl Interface {
    fn mask(&self) -> Ipv4Addr {
        Ipv4Addr::from_bits(u32::MAX << (32 - self.prefix_bits))
    }

    fn is_loopback(&self) -> bool {
        self.ip.is_loopback()
    }

    fn broadcast(&self) -> Ipv4Addr {
        if self.is_loopback() { Ipv4Addr::UNSPECIFIED } else { self.ip | !self.mask() }
    }

    fn terminated_name(&self) -> Vec<u8> {
        [self.name.as_bytes(), &[0]].concat()
    }

    /// The body of `RTM_NEWLINK`.
    fn link_message(&self) -> Vec<u8> {
        const STATE_IS_UP: u8 = 6;
        // An `ifinfomsg`: no family and the hardware kind, the index, the flags, and no changed flags.
        let head =
            [u32::from(self.hardware_kind) << 16, self.index, self.flags | libc::IFF_LOWER_UP as u32, 0];
        let attributes = [
            attribute(libc::IFLA_IFNAME, &self.terminated_name()),
            attribute(libc::IFLA_MTU, bytes_of(&self.mtu)),
            attribute(libc::IFLA_ADDRESS, &self.hardware_address),
            attribute(libc::IFLA_OPERSTATE, &[STATE_IS_UP]),
        ];
        [bytes_of(&head), &attributes.concat()].concat()
    }

    /// The body of `RTM_NEWADDR`.
    fn address_message(&self) -> Vec<u8> {
        let scope = if self.is_loopback() { libc::RT_SCOPE_HOST } else { libc::RT_SCOPE_UNIVERSE };
        // An `ifaddrmsg`, up to its index.
        let head = [libc::AF_INET as u8, self.prefix_bits, libc::IFA_F_PERMANENT as u8, scope];
        let mut attributes =
            [libc::IFA_ADDRESS, libc::IFA_LOCAL].map(|kind| attribute(kind, &self.ip.octets())).concat();
        if !self.is_loopback() {
            attributes.extend(attribute(libc::IFA_BROADCAST, &self.broadcast().octets()));
        }
        [&head, bytes_of(&self.index), &attributes, &attribute(libc::IFA_LABEL, &self.terminated_name())]
            .concat()
    }

    /// The body of `RTM_NEWROUTE` for the default route.
    fn route_message(&self) -> Vec<u8> {
        let table = libc::RT_TABLE_MAIN;
        let scope = libc::RT_SCOPE_LINK;
        // An `rtmsg`, whose prefix lengths, type of service and flags are 0.
        let head =
            [libc::AF_INET as u8, 0, 0, 0, table, libc::RTPROT_BOOT, scope, libc::RTN_UNICAST, 0, 0, 0, 0];
        [
            &head[..],
            &attribute(libc::RTA_OIF, bytes_of(&self.index)),
            &attribute(libc::RTA_PREFSRC, &self.ip.octets()),
        ]
        .concat()
    }
}

/// An `rtattr` with its value.
fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    const HEADER_SIZE: u16 = 4;
    const ALIGNMENT: usize = 4;
    let mut bytes = [bytes_of(&[HEADER_SIZE + value.len() as u16, kind]), value].concat();
    bytes.resize(bytes.len().next_multiple_of(ALIGNMENT), 0);
    bytes
}

/// An `nlmsghdr`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct Header {
    length: u32,
    kind: u16,
    flags: u16,
    sequence: u32,
    port: u32,
}

/// The datagrams that answer a netlink request from the socket at `port`. Only listing links, addresses and routes is
/// supported.
pub(super) fn answer_netlink(kernel: &mut Kernel, protocol: i32, request: &[u8], port: u32) -> Vec<Vec<u8>> {
    let Some((raw_header, body)) = request.split_at_checked(size_of::<Header>()) else { return Vec::new() };
    let header: Header = bytemuck::pod_read_unaligned(raw_header);
    let message = |kind: u16, flags: i32, body: &[u8]| {
        let length = (size_of::<Header>() + body.len()) as u32;
        [bytes_of(&Header { length, kind, flags: flags as u16, sequence: header.sequence, port }), body]
            .concat()
    };
    let refusal =
        |error: i32| vec![message(libc::NLMSG_ERROR as u16, 0, &[bytes_of(&-error), raw_header].concat())];
    // Answer like a Linux without the socket diagnostics modules. `ss` then falls back to `/proc/net`.
    if protocol == libc::NETLINK_SOCK_DIAG {
        kernel.does_without("the list of sockets by netlink");
        return refusal(libc::ENOENT);
    }
    let all = interfaces(kernel);
    // The body begins with the family. No interface has an IPv6 address or route.
    let asks_for_ipv6 = body.first() == Some(&(libc::AF_INET6 as u8));
    let of_family: &[Interface] = if asks_for_ipv6 { &[] } else { &all };
    let is_dump = i32::from(header.flags) & libc::NLM_F_DUMP != 0;
    let (kind, bodies): (u16, Vec<Vec<u8>>) = match header.kind {
        libc::RTM_GETLINK if is_dump => {
            (libc::RTM_NEWLINK, all.iter().map(Interface::link_message).collect())
        }
        libc::RTM_GETADDR if is_dump => {
            (libc::RTM_NEWADDR, of_family.iter().map(Interface::address_message).collect())
        }
        libc::RTM_GETROUTE if is_dump => {
            // Skip `lo`, which has no default route.
            (libc::RTM_NEWROUTE, of_family.iter().skip(1).map(Interface::route_message).collect())
        }
        other => {
            kernel.lacks(&format!("the netlink request {other}"), Errno::OPNOTSUPP);
            return refusal(libc::EOPNOTSUPP);
        }
    };
    let listed: Vec<u8> = bodies.iter().flat_map(|body| message(kind, libc::NLM_F_MULTI, body)).collect();
    let done = message(libc::NLMSG_DONE as u16, libc::NLM_F_MULTI, &[0; 4]);
    if listed.is_empty() { vec![done] } else { vec![listed, done] }
}

/// An `ifreq`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct Request {
    name: [u8; 16],
    value: [u8; 24],
}

impl Request {
    fn new(interface: &Interface, value: &[u8]) -> Self {
        let mut request = Self::zeroed();
        request.name[..interface.name.len()].copy_from_slice(interface.name.as_bytes());
        request.value[..value.len()].copy_from_slice(value);
        request
    }
}

fn socket_address(ip: Ipv4Addr) -> Vec<u8> {
    [bytes_of(&[libc::AF_INET as u16, 0]), &ip.octets()].concat()
}

/// Performs an `ioctl` that queries an interface. Returns `None` for any other command.
pub(in crate::io) fn control(kernel: &mut Kernel, command: u64, argument: Address) -> Option<Outcome> {
    let value_of: fn(&Interface) -> Vec<u8> = match command {
        libc::SIOCGIFCONF => return Some(list(kernel, argument)),
        libc::SIOCGIFINDEX | libc::SIOCGIFNAME => |interface| bytes_of(&interface.index).to_vec(),
        libc::SIOCGIFFLAGS => |interface| bytes_of(&interface.flags).to_vec(),
        libc::SIOCGIFMTU => |interface| bytes_of(&interface.mtu).to_vec(),
        libc::SIOCGIFMETRIC | libc::SIOCGIFTXQLEN | libc::SIOCGIFMAP => |_| Vec::new(),
        libc::SIOCGIFHWADDR => {
            |interface| [bytes_of(&interface.hardware_kind), &interface.hardware_address].concat()
        }
        libc::SIOCGIFADDR | libc::SIOCGIFDSTADDR => |interface| socket_address(interface.ip),
        libc::SIOCGIFNETMASK => |interface| socket_address(interface.mask()),
        libc::SIOCGIFBRDADDR => |interface| socket_address(interface.broadcast()),
        libc::SIOCETHTOOL => return Some(Err(Errno::OPNOTSUPP.into())),
        _ => return None,
    };
    Some(kernel.memory.read::<Request>(argument).and_then(|request| {
        let is_requested = |interface: &Interface| match command {
            libc::SIOCGIFNAME => request.value.starts_with(bytes_of(&interface.index)),
            _ => request.name.starts_with(&interface.terminated_name()),
        };
        let interface = interfaces(kernel).into_iter().find(is_requested).ok_or(Errno::NODEV)?;
        kernel.memory.write(argument, &Request::new(&interface, &value_of(&interface)))?;
        Ok(0)
    }))
}

/// Performs `SIOCGIFCONF`, which lists the interfaces. Without a buffer, it only stores the required length.
fn list(kernel: &mut Kernel, argument: Address) -> Outcome {
    let [room, buffer] = kernel.memory.read::<[u64; 2]>(argument)?;
    let mut requests =
        interfaces(kernel).map(|interface| Request::new(&interface, &socket_address(interface.ip))).to_vec();
    if buffer != 0 {
        require(room as i32 >= 0, Errno::INVAL)?;
        requests.truncate(room as u32 as usize / size_of::<Request>());
        kernel.memory.write_bytes(buffer, bytemuck::cast_slice(&requests))?;
    }
    kernel.memory.write(argument, &(size_of_val(&requests[..]) as i32))?;
    Ok(0)
}
