//! Implements `setsockopt` and `getsockopt`. The values that each option accepts are defined in `options`.

use super::address::Family;
use super::options::{self, BUFFER_SIZE, OptionName, Side, Values, is_optional, values_of};
use super::setup_calls::socket_at;
use super::socket::{Socket, State};
use crate::io::errors::require;
use crate::io::wait_queue::{READABLE, WRITABLE};
use crate::kernel::Kernel;
use crate::memory::Address;
use crate::outcome::{Errno, Outcome, Result, Stop, unsupported};
use crate::time::clock::Timeval;
use bytemuck::bytes_of;
use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_SOCKET};
use std::mem::offset_of;

/// Linux has no option with a higher number.
const NAME_MAX: i32 = 127;

fn check_level(socket: &Socket, level: i32) -> Result<()> {
    let has_level = match level {
        SOL_SOCKET => true,
        IPPROTO_IP => socket.family.is_internet(),
        IPPROTO_IPV6 => socket.family == Family::Ipv6,
        IPPROTO_TCP => socket.is_tcp(),
        libc::IPPROTO_UDP => socket.family.is_internet() && !socket.is_tcp(),
        libc::SOL_NETLINK => socket.family == Family::Netlink,
        _ => false,
    };
    require(has_level, if socket.family == Family::Unix { Errno::OPNOTSUPP } else { Errno::NOPROTOOPT })
}

/// The result of using an option that the host doesn't implement.
fn missing_option(kernel: &mut Kernel, option @ (level, name): OptionName) -> Stop {
    if !(1..=NAME_MAX).contains(&name) {
        return Errno::NOPROTOOPT.into();
    }
    let what = format!("the socket option {name} of the level {level}");
    match option {
        (IPPROTO_IP, libc::IP_ADD_MEMBERSHIP | libc::IP_MULTICAST_IF | libc::MCAST_JOIN_GROUP)
        | (IPPROTO_IPV6, libc::IPV6_ADD_MEMBERSHIP | libc::IPV6_MULTICAST_IF | libc::MCAST_JOIN_GROUP) => {
            kernel.lacks("multicast", Errno::NODEV)
        }
        _ if is_optional(option) => kernel.lacks(&what, Errno::NOPROTOOPT),
        _ => unsupported(what),
    }
}

fn side_of(name: i32) -> Side {
    if name == libc::SO_RCVTIMEO { Side::Receiving } else { Side::Sending }
}

pub(crate) fn setsockopt(
    kernel: &mut Kernel,
    fd: i32,
    level: i32,
    name: i32,
    value: Address,
    length: i32,
) -> Outcome {
    let socket = socket_at(kernel, fd)?;
    check_level(&socket, level)?;
    match (level, name) {
        (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => {
            require(size_of::<Timeval>() as i32 <= length, Errno::INVAL)?;
            let time: Timeval = kernel.memory.read(value)?;
            require((0..1_000_000).contains(&time.microseconds), Errno::DOM)?;
            // A time of 0 means no limit. A negative one, which can't be converted, expires at once.
            let timeout = match time.nanoseconds() {
                Ok(0) => None,
                Ok(timeout) => Some(timeout),
                Err(_) => Some(0),
            };
            socket.options.borrow_mut().timeouts[side_of(name) as usize] = timeout;
        }
        (SOL_SOCKET, libc::SO_LINGER) => {
            require(size_of::<[i32; 2]>() as i32 <= length, Errno::INVAL)?;
            let [is_on, seconds] = kernel.memory.read::<[i32; 2]>(value)?;
            socket.options.borrow_mut().linger = (is_on != 0).then_some(seconds);
        }
        (SOL_SOCKET, libc::SO_RCVBUFFORCE | libc::SO_SNDBUFFORCE) => return Err(Errno::PERM.into()),
        // These options can only be read.
        (
            SOL_SOCKET,
            libc::SO_TYPE | libc::SO_ERROR | libc::SO_DOMAIN | libc::SO_PROTOCOL | libc::SO_ACCEPTCONN,
        )
        | (SOL_SOCKET, libc::SO_PEERCRED | libc::SO_SNDLOWAT) => return Err(Errno::NOPROTOOPT.into()),
        option => {
            let values = values_of(option).ok_or_else(|| missing_option(kernel, option))?;
            // The value is an `int`, but the IP level also accepts a single byte.
            let number = match length {
                4.. => kernel.memory.read::<i32>(value)?,
                1.. if level == IPPROTO_IP => kernel.memory.read::<u8>(value)?.into(),
                _ => return Err(Errno::INVAL.into()),
            };
            set_number(kernel, &socket, option, values, number)?;
        }
    }
    Ok(0)
}

fn set_number(
    kernel: &mut Kernel,
    socket: &Socket,
    option: OptionName,
    values: Values,
    number: i32,
) -> Result<()> {
    if number != 0
        && let Some(name) = options::ignored_delay(option)
    {
        kernel.does_without(name);
    }
    require(option != options::ONLY_IPV6 || !socket.is_bound(), Errno::INVAL)?;
    let number = match values {
        _ if option == options::LOW_WATER => {
            // Cap the mark, because the peer must be able to send that much before anything is read.
            let most = kernel.io.network.window as u32 / 4;
            if most < number as u32 {
                kernel.does_without("a large `SO_RCVLOWAT`");
            }
            (number as u32).clamp(1, most) as i32
        }
        Values::Switch => (number != 0).into(),
        Values::Range { min, max, .. } => {
            require((min..=max).contains(&number), Errno::INVAL)?;
            number
        }
        // Linux doubles the value to leave room for its bookkeeping.
        Values::Size { min } => (2 * (number as u32).min(BUFFER_SIZE as u32) as i32).max(min),
    };
    let has_changed = number != socket.option(option);
    socket.options.borrow_mut().numbers.insert(option, number);
    if option == options::SEND_BUFFER {
        socket.queue.wake(kernel, WRITABLE);
    } else if option == options::LOW_WATER {
        socket.queue.wake(kernel, READABLE);
    } else if option == options::USER_TIMEOUT && has_changed {
        socket.stop_user_timeout(kernel);
        socket.start_user_timeout(kernel);
    }
    let configures_probes =
        [options::IDLE_SECONDS, options::PROBE_SECONDS, options::PROBE_COUNT].contains(&option);
    let affects_timeouts = (configures_probes && socket.has_option(options::KEEPS_ALIVE))
        || [options::KEEPS_ALIVE, options::USER_TIMEOUT].contains(&option);
    if affects_timeouts && has_changed {
        socket.report_timeouts(kernel);
    }
    Ok(())
}

pub(crate) fn getsockopt(
    kernel: &mut Kernel,
    fd: i32,
    level: i32,
    name: i32,
    value: Address,
    length: Address,
) -> Outcome {
    let socket = socket_at(kernel, fd)?;
    check_level(&socket, level)?;
    let room = usize::try_from(kernel.memory.read::<i32>(length)?).map_err(|_| Errno::INVAL)?;
    let mut bytes =
        encode(kernel, &socket, (level, name)).ok_or_else(|| missing_option(kernel, (level, name)))?;
    if (level, name) == (IPPROTO_TCP, libc::TCP_INFO) {
        kernel.does_without("the times and counters of `TCP_INFO`");
    }
    bytes.truncate(room);
    kernel.memory.write_bytes(value, &bytes)?;
    kernel.memory.write(length, &(bytes.len() as i32))?;
    Ok(0)
}

/// The value of an option as `getsockopt` stores it, or `None` if the host doesn't implement the option.
fn encode(kernel: &Kernel, socket: &Socket, option: OptionName) -> Option<Vec<u8>> {
    let number = match option {
        (SOL_SOCKET, name @ (libc::SO_RCVTIMEO | libc::SO_SNDTIMEO)) => {
            return Some(bytes_of(&Timeval::of(socket.timeout(side_of(name)).unwrap_or(0))).to_vec());
        }
        (SOL_SOCKET, libc::SO_LINGER) => {
            let linger = socket.options.borrow().linger.map_or([0, 0], |seconds| [1, seconds]);
            return Some(bytes_of(&linger).to_vec());
        }
        (SOL_SOCKET, libc::SO_PEERCRED) => {
            let pid = if socket.family == Family::Unix { socket.peer_pid.get() as u32 } else { 0 };
            // Without a peer, the process id is 0, and the user and the group are -1.
            let [_, user, _, group] =
                if pid == 0 { [u32::MAX; 4] } else { kernel.credentials_of(pid as i32).shown_ids() };
            return Some(bytes_of(&[pid, user, group]).to_vec());
        }
        (IPPROTO_TCP, libc::TCP_INFO) => return Some(tcp_information(socket)),
        (IPPROTO_IP, libc::IP_OPTIONS) => return Some(Vec::new()),
        (SOL_SOCKET, libc::SO_TYPE) => socket.kind as i32,
        (SOL_SOCKET, libc::SO_DOMAIN) => socket.family as i32,
        (SOL_SOCKET, libc::SO_PROTOCOL) if socket.is_tcp() => IPPROTO_TCP,
        (SOL_SOCKET, libc::SO_PROTOCOL) if socket.family.is_internet() => libc::IPPROTO_UDP,
        (SOL_SOCKET, libc::SO_PROTOCOL) => socket.netlink_protocol.get(),
        (SOL_SOCKET, libc::SO_ACCEPTCONN) => (socket.state.get() == State::Listening).into(),
        (SOL_SOCKET, libc::SO_ERROR) => socket.error.take().map_or(0, Errno::raw_os_error),
        (SOL_SOCKET, libc::SO_SNDLOWAT) => 1,
        _ if values_of(option).is_some() => socket.option(option),
        _ => return None,
    };
    Some(bytes_of(&number).to_vec())
}

fn tcp_state(socket: &Socket) -> u8 {
    const ESTABLISHED: u8 = 1;
    const SYN_SENT: u8 = 2;
    const FIN_WAIT_2: u8 = 5;
    const CLOSED: u8 = 7;
    const CLOSE_WAIT: u8 = 8;
    const LISTEN: u8 = 10;
    match socket.state.get() {
        State::Unconnected | State::Gone => CLOSED,
        State::Listening => LISTEN,
        State::Connecting => SYN_SENT,
        State::Connected if socket.peer_has_ended.get() => CLOSE_WAIT,
        State::Connected if socket.sends_no_more.get() => FIN_WAIT_2,
        State::Connected => ESTABLISHED,
    }
}

/// A `tcp_info` with zero times and counters. The sizes are those of a new connection, because programs divide by them.
fn tcp_information(socket: &Socket) -> Vec<u8> {
    const FIRST_CONGESTION_WINDOW: i32 = 10;
    const TCP_INFO_SIZE: usize = 232;
    let mut bytes = vec![0; TCP_INFO_SIZE];
    let segment = socket.option((IPPROTO_TCP, libc::TCP_MAXSEG));
    bytes[0] = tcp_state(socket);
    for (offset, value) in [
        (offset_of!(libc::tcp_info, tcpi_snd_mss), segment),
        (offset_of!(libc::tcp_info, tcpi_rcv_mss), segment),
        (offset_of!(libc::tcp_info, tcpi_snd_cwnd), FIRST_CONGESTION_WINDOW),
    ] {
        bytes[offset..][..4].copy_from_slice(&value.to_ne_bytes());
    }
    bytes
}
