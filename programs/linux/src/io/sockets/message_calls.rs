//! Implements the `send` and `recv` families of system calls, which add flags, addresses and control messages to a
//! transfer.

use super::address::{Family, SocketAddress, as_ipv6, store};
use super::endpoint::{Sending, socket_of};
use super::inbox::{Envelope, Receipt};
use super::interfaces::{ETHERNET_INDEX, LOOPBACK_INDEX};
use super::options::{PASSES_CREDENTIALS, Side, WANTS_DESTINATION, WANTS_IPV6_DESTINATION};
use super::socket::{Kind, Socket};
use crate::io::blocking::{Transfer, WaitLimit};
use crate::io::buffers::Buffers;
use crate::io::description::Description;
use crate::io::descriptors::{any_description, install, with_description};
use crate::io::errors::require;
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Stop, unsupported};
use bytemuck::{Pod, Zeroable, bytes_of, pod_read_unaligned};
use std::mem::offset_of;
use std::net::IpAddr;
use std::rc::Rc;

const DESCRIPTIONS_MAX: usize = 253;
const CONTROL_SIZE_MAX: usize = 20 << 10;
const MESSAGES_MAX: u32 = 1024;
/// The size of an `mmsghdr`, which is a header followed by the length of its message.
const BATCH_ITEM_SIZE: u64 = size_of::<Header>() as u64 + 8;

/// A `msghdr`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct Header {
    name: Address,
    name_length: i32,
    padding: i32,
    parts: Address,
    part_count: usize,
    control: Address,
    control_length: usize,
    flags: i32,
    end_padding: i32,
}

/// A `cmsghdr`.
#[repr(C)]
#[derive(Clone, Copy, Pod, Zeroable)]
struct ControlHeader {
    length: usize,
    level: i32,
    kind: i32,
}

const CONTROL_HEADER_SIZE: usize = size_of::<ControlHeader>();
/// Each control message starts at a multiple of this.
const CONTROL_ALIGNMENT: usize = 8;
const FD_SIZE: usize = size_of::<i32>();

fn wait_limit(description: &Description, socket: &Socket, side: Side, flags: i32) -> WaitLimit {
    if flags & libc::MSG_DONTWAIT != 0 {
        WaitLimit::None
    } else {
        WaitLimit::of(description, socket.timeout(side))
    }
}

fn buffers_of(kernel: &mut Kernel, header: &Header) -> Result<Buffers> {
    require(header.part_count <= MESSAGES_MAX as usize, Errno::MSGSIZE)?;
    Buffers::vector(kernel, header.parts, header.part_count)
}

pub(crate) fn sendto(
    kernel: &mut Kernel,
    fd: i32,
    buffer: Address,
    count: usize,
    flags: i32,
    name: Address,
    name_length: i32,
) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        let header = Header { name, name_length, ..Header::zeroed() };
        send(kernel, description, Buffers::one(buffer, count)?, &header, flags)
    })
}

pub(crate) fn sendmsg(kernel: &mut Kernel, fd: i32, header: Address, flags: i32) -> Outcome {
    with_description(kernel, fd, |kernel, description| send_message(kernel, description, header, flags))
}

pub(crate) fn sendmmsg(kernel: &mut Kernel, fd: i32, headers: Address, count: u32, flags: i32) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        batch(kernel, headers, count, |kernel, header, more_flags| {
            send_message(kernel, description, header, flags | more_flags)
        })
    })
}

fn send_message(kernel: &mut Kernel, description: &Description, header: Address, flags: i32) -> Outcome {
    let header: Header = kernel.memory.read(header)?;
    let buffers = buffers_of(kernel, &header)?;
    send(kernel, description, buffers, &header, flags)
}

fn send(
    kernel: &mut Kernel,
    description: &Description,
    mut buffers: Buffers,
    header: &Header,
    flags: i32,
) -> Outcome {
    let socket = socket_of(description)?;
    if flags & libc::MSG_FASTOPEN != 0 {
        return Err(kernel.lacks("TCP Fast Open", Errno::OPNOTSUPP));
    } else if flags & libc::MSG_OOB != 0 {
        return Err(unsupported("urgent data"));
    } else if flags & libc::MSG_MORE != 0 && !socket.has_connections() {
        return Err(unsupported("MSG_MORE for a datagram"));
    }
    let mut sending = Sending { suppresses_sigpipe: flags & libc::MSG_NOSIGNAL != 0, ..Sending::default() };
    let has_destination = header.name != 0 && header.name_length != 0;
    if has_destination && !socket.has_connections() {
        sending.to = socket.family.read(kernel, header.name, header.name_length)?;
    }
    // Skip the control messages if an earlier attempt made progress. It sent the descriptions with its first bytes.
    if kernel.attempt().progress == 0 {
        sending.envelope.descriptions = read_control(kernel, &socket, header)?;
    }
    let transfer = Transfer {
        description,
        wait_limit: wait_limit(description, &socket, Side::Sending, flags),
        wants_all: true,
    };
    transfer.run(kernel, &mut buffers, |kernel, buffers| socket.send(kernel, buffers, &mut sending))
}

/// Parses the control messages, and returns the descriptions that they pass. IP control messages only choose a source
/// or a priority, so they are ignored.
fn read_control(kernel: &mut Kernel, socket: &Socket, header: &Header) -> Result<Vec<Rc<Description>>> {
    require(header.control_length <= CONTROL_SIZE_MAX, Errno::NOBUFS)?;
    let bytes = kernel.memory.read_bytes(header.control, header.control_length)?;
    let mut rest = &bytes[..];
    let mut descriptions = Vec::new();
    while let Some(raw) = rest.get(..CONTROL_HEADER_SIZE) {
        let ControlHeader { length, level, kind } = pod_read_unaligned(raw);
        let body = rest.get(CONTROL_HEADER_SIZE..length).ok_or(Errno::INVAL)?;
        match (level, kind) {
            (libc::SOL_SOCKET, libc::SCM_RIGHTS) if socket.family == Family::Unix => {
                for fd in body.as_chunks::<FD_SIZE>().0 {
                    descriptions.push(any_description(kernel, pod_read_unaligned(fd))?);
                }
            }
            (libc::SOL_SOCKET, libc::SCM_CREDENTIALS) if socket.family == Family::Unix => {
                let own = kernel.credentials();
                require(body.len() == size_of::<[u32; 3]>(), Errno::INVAL)?;
                let [pid, user, group]: [u32; 3] = pod_read_unaligned(body);
                let is_own = pid == kernel.pid() as u32 && own.user.has(user) && own.group.has(group);
                require(is_own, Errno::PERM)?;
            }
            (libc::SOL_SOCKET, libc::SCM_RIGHTS | libc::SCM_CREDENTIALS)
            | (libc::IPPROTO_IP | libc::IPPROTO_IPV6, _) => {}
            (libc::IPPROTO_UDP, _) => return Err(kernel.lacks("UDP segmentation", Errno::INVAL)),
            _ => return Err(Errno::INVAL.into()),
        }
        rest = rest.get(length.next_multiple_of(CONTROL_ALIGNMENT)..).unwrap_or_default();
    }
    require(descriptions.len() <= DESCRIPTIONS_MAX, Errno::INVAL)?;
    Ok(descriptions)
}

/// Handles several messages, and returns their number. Only the first one may wait, so `handle` gets the address of
/// each header and the flags to add.
fn batch(
    kernel: &mut Kernel,
    headers: Address,
    count: u32,
    mut handle: impl FnMut(&mut Kernel, Address, i32) -> Outcome,
) -> Outcome {
    let count = u64::from(count.min(MESSAGES_MAX));
    for index in 0..count {
        let header = headers.wrapping_add(index * BATCH_ITEM_SIZE);
        let more_flags = if index == 0 { 0 } else { libc::MSG_DONTWAIT };
        match handle(kernel, header, more_flags) {
            Ok(length) => kernel.memory.write(header + size_of::<Header>() as u64, &(length as u32))?,
            Err(Stop::Error(_)) if index > 0 => return Ok(index),
            Err(stop) => return Err(stop),
        }
        // The next message starts at its first byte.
        kernel.attempt_mut().progress = 0;
    }
    Ok(count)
}

pub(crate) fn recvfrom(
    kernel: &mut Kernel,
    fd: i32,
    buffer: Address,
    count: usize,
    flags: i32,
    name: Address,
    name_length: Address,
) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        let socket = socket_of(description)?;
        let (length, mut receipt) =
            receive(kernel, description, &socket, &mut Buffers::one(buffer, count)?, flags)?;
        let from = receipt.envelope.from.take();
        receipt.envelope.discard(kernel);
        store_sender(kernel, &socket, from, name, name_length)?;
        Ok(length)
    })
}

pub(crate) fn recvmsg(kernel: &mut Kernel, fd: i32, header: Address, flags: i32) -> Outcome {
    with_description(kernel, fd, |kernel, description| receive_message(kernel, description, header, flags))
}

pub(crate) fn recvmmsg(kernel: &mut Kernel, fd: i32, headers: Address, count: u32, flags: i32) -> Outcome {
    with_description(kernel, fd, |kernel, description| {
        let returns_early = flags & (libc::MSG_WAITFORONE | libc::MSG_DONTWAIT) != 0
            || description.has_flag(libc::O_NONBLOCK);
        if count > 1 && !returns_early {
            return Err(unsupported("a wait for several messages"));
        }
        batch(kernel, headers, count, |kernel, header, more_flags| {
            receive_message(kernel, description, header, flags | more_flags)
        })
    })
}

fn receive_message(kernel: &mut Kernel, description: &Description, address: Address, flags: i32) -> Outcome {
    let socket = socket_of(description)?;
    let header: Header = kernel.memory.read(address)?;
    let mut buffers = buffers_of(kernel, &header)?;
    let (length, mut receipt) = receive(kernel, description, &socket, &mut buffers, flags)?;
    let from = receipt.envelope.from.take();
    let mut control = Control { bytes: Vec::new(), room: header.control_length, is_cut: false };
    control.add_envelope(kernel, &socket, receipt.envelope, flags);
    kernel.memory.write_bytes(header.control, &control.bytes)?;
    let data_cut = if buffers.done() < receipt.whole_length { libc::MSG_TRUNC } else { 0 };
    let control_cut = if control.is_cut { libc::MSG_CTRUNC } else { 0 };
    let result_flags = data_cut | control_cut | flags & libc::MSG_CMSG_CLOEXEC;
    kernel.memory.write(address + offset_of!(Header, control_length) as u64, &control.bytes.len())?;
    kernel.memory.write(address + offset_of!(Header, flags) as u64, &result_flags)?;
    store_sender(kernel, &socket, from, header.name, address + offset_of!(Header, name_length) as u64)?;
    Ok(length)
}

/// Receives into the buffers, and returns the call's result together with the message's metadata.
fn receive(
    kernel: &mut Kernel,
    description: &Description,
    socket: &Socket,
    buffers: &mut Buffers,
    flags: i32,
) -> Result<(u64, Receipt)> {
    require(flags & libc::MSG_OOB == 0, Errno::INVAL)?;
    require(flags & libc::MSG_ERRQUEUE == 0, Errno::AGAIN)?;
    let peeks = flags & libc::MSG_PEEK != 0;
    let is_stream = socket.kind == Kind::Stream;
    let wait_limit = wait_limit(description, socket, Side::Receiving, flags);
    let wants_all = is_stream && flags & libc::MSG_WAITALL != 0;
    if socket.is_tcp() && peeks && wants_all {
        return Err(unsupported("MSG_PEEK with MSG_WAITALL on a TCP socket"));
    } else if socket.is_tcp() && flags & libc::MSG_TRUNC != 0 {
        buffers.discard_all();
    }
    let mut receipt = Receipt::default();
    let transfer = Transfer { description, wait_limit, wants_all: wants_all && !peeks };
    socket.await_low_water(kernel, &transfer, buffers)?;
    let count = transfer.run(kernel, buffers, |kernel, buffers| {
        // A step without progress ends the read. It ends once it has received descriptions, and it leaves an error that
        // follows some bytes for the next call.
        let has_descriptions = !receipt.envelope.descriptions.is_empty();
        let is_error_next = buffers.done() > 0 && socket.has_only_error();
        if !has_descriptions && !is_error_next {
            receipt = socket.receive(kernel, buffers, peeks)?;
        }
        Ok(())
    })?;
    let wants_whole_length = flags & libc::MSG_TRUNC != 0 && !is_stream;
    let length = if wants_whole_length { receipt.whole_length as u64 } else { count };
    Ok((length, receipt))
}

fn store_sender(
    kernel: &mut Kernel,
    socket: &Socket,
    from: Option<SocketAddress>,
    name: Address,
    length: Address,
) -> Result<()> {
    if name == 0 {
        return Ok(());
    }
    store(kernel, &from.map_or_else(Vec::new, |from| socket.family.encode(&from)), name, length)
}

/// The control messages of one read.
struct Control {
    bytes: Vec<u8>,
    /// The size of the program's buffer for them.
    room: usize,
    /// Whether something didn't fit.
    is_cut: bool,
}

impl Control {
    /// The most bytes that the body of the next message can have.
    fn body_room(&self) -> Option<usize> {
        self.room.checked_sub(self.bytes.len() + CONTROL_HEADER_SIZE)
    }

    fn add(&mut self, level: i32, kind: i32, body: &[u8]) {
        let Some(room) = self.body_room() else {
            self.is_cut = true;
            return;
        };
        self.is_cut |= room < body.len();
        let body = &body[..room.min(body.len())];
        let header = ControlHeader { length: CONTROL_HEADER_SIZE + body.len(), level, kind };
        self.bytes.extend(bytes_of(&header));
        self.bytes.extend(body);
        self.bytes.resize(self.bytes.len().next_multiple_of(CONTROL_ALIGNMENT).min(self.room), 0);
    }

    fn add_envelope(&mut self, kernel: &mut Kernel, socket: &Socket, envelope: Envelope, flags: i32) {
        if let Some(ip) = envelope.destination {
            self.add_destination(socket, ip);
        }
        if socket.family == Family::Unix && socket.has_option(PASSES_CREDENTIALS) {
            let [user, _, group, _] = kernel.credentials_of(envelope.sender).shown_ids();
            let credentials = [envelope.sender as u32, user, group];
            self.add(libc::SOL_SOCKET, libc::SCM_CREDENTIALS, bytes_of(&credentials));
        }
        self.add_descriptions(kernel, envelope.descriptions, flags);
    }

    /// Adds the address at which a datagram arrived, in each form that the socket has asked for.
    fn add_destination(&mut self, socket: &Socket, ip: IpAddr) {
        let interface_index = if ip.is_loopback() { LOOPBACK_INDEX } else { ETHERNET_INDEX };
        let interface: &[u8] = &interface_index.to_ne_bytes();
        if socket.has_option(WANTS_IPV6_DESTINATION) {
            let body = [&as_ipv6(ip).octets(), interface].concat();
            self.add(libc::IPPROTO_IPV6, libc::IPV6_PKTINFO, &body);
        }
        if let IpAddr::V4(ip) = ip
            && socket.has_option(WANTS_DESTINATION)
        {
            // An `in_pktinfo` has both the local address and the packet's destination, which are the same here.
            let body = [interface, &ip.octets(), &ip.octets()].concat();
            self.add(libc::IPPROTO_IP, libc::IP_PKTINFO, &body);
        }
    }

    /// Installs as many of the passed descriptions as there is room for, and releases the others.
    fn add_descriptions(&mut self, kernel: &mut Kernel, descriptions: Vec<Rc<Description>>, flags: i32) {
        let install_flags = if flags & libc::MSG_CMSG_CLOEXEC != 0 { libc::O_CLOEXEC } else { 0 };
        let sent = descriptions.len();
        let most = self.body_room().unwrap_or(0) / FD_SIZE;
        let mut numbers = Vec::new();
        for description in descriptions {
            if most <= numbers.len() {
                description.release(kernel);
            } else if let Ok(fd) = install(kernel, description, install_flags) {
                numbers.push(fd as i32);
            }
        }
        if !numbers.is_empty() {
            self.add(libc::SOL_SOCKET, libc::SCM_RIGHTS, bytemuck::cast_slice(&numbers));
        }
        self.is_cut |= numbers.len() < sent;
    }
}
