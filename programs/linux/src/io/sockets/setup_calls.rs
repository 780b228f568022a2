//! Implements the system calls that create, bind, connect and shut down sockets.

use super::address::{Family, SocketAddress, store};
use super::connections::join;
use super::endpoint::socket_of;
use super::options::Side;
use super::socket::{Kind, Socket, State};
use crate::io::blocking::WaitLimit;
use crate::io::description::Description;
use crate::io::descriptors::{description, free_number, install, install_pair, with_description};
use crate::io::errors::{only_flags, require};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Stop};
use std::rc::Rc;

const FLAGS: i32 = libc::SOCK_NONBLOCK | libc::SOCK_CLOEXEC;
const KIND_MASK: i32 = 0xf;
/// Linux's `SOCK_MAX`, the first number that is no kind of socket.
const FIRST_INVALID_KIND: i32 = 11;

fn family_and_kind(kernel: &mut Kernel, family: i32, flags: i32, protocol: i32) -> Result<(Family, Kind)> {
    only_flags(flags, FLAGS | KIND_MASK)?;
    let family = match family {
        libc::AF_INET => Family::Ipv4,
        libc::AF_INET6 => Family::Ipv6,
        libc::AF_UNIX => Family::Unix,
        libc::AF_NETLINK => Family::Netlink,
        libc::AF_PACKET => return Err(Errno::PERM.into()),
        _ => return Err(kernel.lacks(&format!("sockets of the family {family}"), Errno::AFNOSUPPORT)),
    };
    let (kind, own_protocol) = match (family, flags & KIND_MASK) {
        // `NETLINK_ROUTE` is accepted too, because its number is 0.
        (Family::Netlink, libc::SOCK_RAW | libc::SOCK_DGRAM) => (Kind::Datagrams, libc::NETLINK_SOCK_DIAG),
        (Family::Unix, libc::SOCK_STREAM) => (Kind::Stream, libc::AF_UNIX),
        (Family::Unix, libc::SOCK_DGRAM | libc::SOCK_RAW) => (Kind::Datagrams, libc::AF_UNIX),
        (Family::Unix, libc::SOCK_SEQPACKET) => (Kind::Packets, libc::AF_UNIX),
        (Family::Ipv4 | Family::Ipv6, libc::SOCK_STREAM) => (Kind::Stream, libc::IPPROTO_TCP),
        (Family::Ipv4 | Family::Ipv6, libc::SOCK_DGRAM) => (Kind::Datagrams, libc::IPPROTO_UDP),
        (Family::Ipv4 | Family::Ipv6, libc::SOCK_RAW) => return Err(Errno::PERM.into()),
        (_, FIRST_INVALID_KIND..) => return Err(Errno::INVAL.into()),
        _ => return Err(Errno::SOCKTNOSUPPORT.into()),
    };
    // Other protocols fail as on a Linux that was built without SCTP or Multipath TCP.
    require(protocol == 0 || protocol == own_protocol, Errno::PROTONOSUPPORT)?;
    Ok((family, kind))
}

pub(crate) fn socket(kernel: &mut Kernel, family: i32, flags: i32, protocol: i32) -> Outcome {
    let (family, kind) = family_and_kind(kernel, family, flags, protocol)?;
    let socket = Socket::new(kernel, family, kind);
    if family == Family::Netlink {
        socket.netlink_protocol.set(protocol);
    }
    let description = socket.open(kernel, flags);
    install(kernel, description, flags)
}

pub(crate) fn socketpair(
    kernel: &mut Kernel,
    family: i32,
    flags: i32,
    protocol: i32,
    numbers: Address,
) -> Outcome {
    let (family, kind) = family_and_kind(kernel, family, flags, protocol)?;
    require(family == Family::Unix, Errno::OPNOTSUPP)?;
    let sockets = [Socket::new(kernel, family, kind), Socket::new(kernel, family, kind)];
    join(&sockets[0], &sockets[1]);
    let pair = sockets.map(|socket| {
        socket.peer_pid.set(kernel.pid());
        socket.open(kernel, flags)
    });
    install_pair(kernel, pair, flags, numbers)
}

pub(super) fn socket_at(kernel: &mut Kernel, fd: i32) -> Result<Rc<Socket>> {
    socket_of(&*description(kernel, fd)?)
}

pub(crate) fn bind(kernel: &mut Kernel, fd: i32, address: Address, length: i32) -> Outcome {
    let socket = socket_at(kernel, fd)?;
    let address = socket.family.read(kernel, address, length)?;
    let error = if socket.family.is_internet() { Errno::AFNOSUPPORT } else { Errno::INVAL };
    socket.bind(kernel, address.ok_or(error)?)?;
    socket.has_chosen_address.set(true);
    Ok(0)
}

pub(crate) fn listen(kernel: &mut Kernel, fd: i32, _backlog: i32) -> Outcome {
    socket_at(kernel, fd)?.listen(kernel)?;
    Ok(0)
}

pub(crate) fn accept(kernel: &mut Kernel, fd: i32, address: Address, length: Address) -> Outcome {
    accept4(kernel, fd, address, length, 0)
}

pub(crate) fn accept4(
    kernel: &mut Kernel,
    fd: i32,
    address: Address,
    length: Address,
    flags: i32,
) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        only_flags(flags, FLAGS)?;
        let listener = socket_of(description)?;
        require(listener.has_connections(), Errno::OPNOTSUPP)?;
        // Without a free descriptor, fail before a connection leaves the backlog.
        free_number(kernel, 0)?;
        require(listener.state.get() == State::Listening, Errno::INVAL)?;
        let Some(socket) = listener.backlog.borrow_mut().pop_front() else {
            require(!listener.receives_no_more.get(), Errno::INVAL)?;
            return Err(
                WaitLimit::of(description, listener.timeout(Side::Receiving)).wait(kernel, description)
            );
        };
        let peer = socket.remote.borrow().as_ref().map_or_else(Vec::new, |peer| socket.family.encode(peer));
        let accepted = socket.open(kernel, flags);
        if address != 0
            && let Err(stop) = store(kernel, &peer, address, length)
        {
            accepted.release(kernel);
            return Err(stop);
        }
        install(kernel, accepted, flags)
    })
}

pub(crate) fn connect(kernel: &mut Kernel, fd: i32, address: Address, length: i32) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        let socket = socket_of(description)?;
        match socket.family.read(kernel, address, length)? {
            peer if !socket.has_connections() => socket.choose_peer(kernel, peer)?,
            Some(SocketAddress::Unix(name)) => socket.connect_unix(kernel, &name)?,
            Some(SocketAddress::Internet(to)) => connect_tcp(kernel, description, &socket, to)?,
            // The address is `AF_UNSPEC`, which returns a TCP socket to its unconnected state.
            _ if !socket.is_tcp() => return Err(Errno::INVAL.into()),
            _ if socket.state.get() == State::Listening => socket.stop_listening(kernel),
            _ => socket.forget_connection(kernel),
        }
        Ok(0)
    })
}

fn connect_tcp(
    kernel: &mut Kernel,
    description: &Description,
    socket: &Socket,
    to: std::net::SocketAddr,
) -> Result<()> {
    let wait_limit = WaitLimit::of(description, socket.timeout(Side::Sending));
    if !socket.owes_connect_result.get() {
        require(socket.state.get() == State::Unconnected, Errno::ISCONN)?;
        socket.begin_connecting(kernel, to)?;
        // A nonblocking call fails this way even on loopback, where the result is already known.
        require(!matches!(wait_limit, WaitLimit::None), Errno::INPROGRESS)?;
    }
    match socket.state.get() {
        State::Connecting => Err(match wait_limit.wait(kernel, description) {
            // A call that can't wait at all has found an earlier `connect` under way. Any other one has timed out.
            Stop::Error(_) if kernel.attempt().is_first => Errno::ALREADY.into(),
            Stop::Error(_) => Errno::INPROGRESS.into(),
            wait => wait,
        }),
        State::Gone => {
            socket.forget_connection(kernel);
            Err(socket.error.take().unwrap_or(Errno::CONNABORTED).into())
        }
        _ => {
            socket.owes_connect_result.set(false);
            Ok(())
        }
    }
}

pub(crate) fn shutdown(kernel: &mut Kernel, fd: i32, how: i32) -> Outcome {
    let socket = socket_at(kernel, fd)?;
    require((libc::SHUT_RD..=libc::SHUT_RDWR).contains(&how), Errno::INVAL)?;
    let receiving = how != libc::SHUT_WR;
    let sending = how != libc::SHUT_RD;
    match socket.state.get() {
        State::Listening if socket.is_tcp() && receiving => socket.stop_listening(kernel),
        State::Listening if socket.is_tcp() => {}
        State::Connecting => {
            socket.forget_connection(kernel);
            socket.set_error(kernel, Errno::CONNRESET);
        }
        State::Unconnected | State::Gone if socket.is_tcp() => return Err(Errno::NOTCONN.into()),
        state => {
            // Shut down even if the call then fails, because programs do that to wake the reader of a UDP socket.
            socket.shut_down(kernel, receiving, sending);
            require(state == State::Connected || socket.family == Family::Unix, Errno::NOTCONN)?;
        }
    }
    Ok(0)
}

pub(crate) fn getsockname(kernel: &mut Kernel, fd: i32, address: Address, length: Address) -> Outcome {
    let socket = socket_at(kernel, fd)?;
    store(kernel, &socket.family.encode(&socket.local.borrow()), address, length)?;
    Ok(0)
}

pub(crate) fn getpeername(kernel: &mut Kernel, fd: i32, address: Address, length: Address) -> Outcome {
    let socket = socket_at(kernel, fd)?;
    require(socket.state.get() == State::Connected, Errno::NOTCONN)?;
    let peer = socket.remote.borrow().clone().ok_or(Errno::NOTCONN)?;
    store(kernel, &socket.family.encode(&peer), address, length)?;
    Ok(0)
}
