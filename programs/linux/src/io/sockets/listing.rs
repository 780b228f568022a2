//! Generates the socket tables in `/proc/net`, which `ss`, `netstat` and `lsof` read.

use super::address::{Family, SocketAddress};
use super::socket::{Kind, Socket, State};
use crate::kernel::Kernel;
use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;

type Describe = fn(&mut Kernel) -> String;

pub(in crate::io) const TABLES: [(&str, Describe); 7] = [
    ("net/tcp", |kernel| internet_table(kernel, Family::Ipv4, Kind::Stream)),
    ("net/tcp6", |kernel| internet_table(kernel, Family::Ipv6, Kind::Stream)),
    ("net/udp", |kernel| internet_table(kernel, Family::Ipv4, Kind::Datagrams)),
    ("net/udp6", |kernel| internet_table(kernel, Family::Ipv6, Kind::Datagrams)),
    ("net/raw", |_| INTERNET_HEADER.into()),
    ("net/raw6", |_| INTERNET_HEADER.into()),
    ("net/unix", unix_table),
];

const INTERNET_HEADER: &str =
    "  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n";

/// The open sockets of a family with their inode numbers, followed by the unaccepted connections with the number 0.
fn sockets(kernel: &Kernel, family: Family) -> Vec<(u64, Rc<Socket>)> {
    let descriptors = kernel
        .io
        .tables
        .values()
        .flat_map(|table| table.numbers().into_iter().filter_map(|number| table.get(number)));
    let open = BTreeMap::from_iter(descriptors.filter_map(|descriptor| {
        Some((descriptor.description.inode.shown_number, descriptor.description.endpoint_as::<Socket>()?))
    }));
    let waiting = Vec::from_iter(open.values().flat_map(|socket| socket.backlog.borrow().clone()));
    let all = open.into_iter().chain(waiting.into_iter().map(|socket| (0, socket)));
    all.filter(|(_, socket)| socket.family == family).collect()
}

fn internet_table(kernel: &Kernel, family: Family, kind: Kind) -> String {
    let of_kind = sockets(kernel, family).into_iter().filter(|(_, socket)| socket.kind == kind);
    let lines = of_kind.filter_map(|(inode, socket)| {
        let state = state_number(&socket)?;
        let local = socket.internet_address().filter(|address| address.port() != 0)?;
        let remote = socket.remote.borrow().as_ref().unwrap_or(&family.no_address()).internet()?;
        let local = in_hexadecimal(local, family);
        let remote = in_hexadecimal(remote, family);
        let user = kernel.credentials().user.effective;
        let unsent = socket.unsent_bytes();
        let unread = socket.inbox.borrow().unread() + socket.backlog.borrow().len();
        Some(format!("{local} {remote} {state:02X} {unsent:08X}:{unread:08X} 00:00000000 00000000 {user:5} {:8} {inode} 1 {:016} 0", 0, 0))
    });
    lines.enumerate().fold(INTERNET_HEADER.into(), |text, (slot, line)| text + &format!("{slot:4}: {line}\n"))
}

/// Linux's number for the socket's state, or `None` if Linux wouldn't list the socket.
fn state_number(socket: &Socket) -> Option<u8> {
    const ESTABLISHED: u8 = 1;
    const SYN_SENT: u8 = 2;
    const FIN_WAIT2: u8 = 5;
    const CLOSE: u8 = 7;
    const CLOSE_WAIT: u8 = 8;
    const LISTEN: u8 = 10;
    match socket.state.get() {
        _ if !socket.is_tcp() => Some(if socket.remote.borrow().is_some() { ESTABLISHED } else { CLOSE }),
        State::Unconnected | State::Gone => None,
        State::Listening => Some(LISTEN),
        State::Connecting => Some(SYN_SENT),
        State::Connected if socket.peer_has_ended.get() => Some(CLOSE_WAIT),
        State::Connected if socket.sends_no_more.get() => Some(FIN_WAIT2),
        State::Connected => Some(ESTABLISHED),
    }
}

/// Formats an address as Linux does, with each group of four bytes printed as a little-endian number.
fn in_hexadecimal(address: SocketAddr, family: Family) -> String {
    let bytes = match address.ip() {
        IpAddr::V4(ip) if family == Family::Ipv4 => ip.octets().to_vec(),
        IpAddr::V4(ip) => ip.to_ipv6_mapped().octets().to_vec(),
        IpAddr::V6(ip) => ip.octets().to_vec(),
    };
    let words = bytes.as_chunks().0.iter().map(|word| format!("{:08X}", u32::from_le_bytes(*word)));
    format!("{}:{:04X}", String::from_iter(words), address.port())
}

fn unix_table(kernel: &mut Kernel) -> String {
    const ACCEPTS: u32 = 1 << 16;
    const UNCONNECTED: u8 = 1;
    const CONNECTED: u8 = 3;
    let mut text = "Num       RefCount Protocol Flags    Type St Inode Path\n".to_owned();
    for (inode, socket) in sockets(kernel, Family::Unix) {
        let flags = if socket.state.get() == State::Listening { ACCEPTS } else { 0 };
        let state = if socket.state.get() == State::Connected { CONNECTED } else { UNCONNECTED };
        let path = match &*socket.local.borrow() {
            SocketAddress::Unix(name) if !name.is_empty() => {
                format!(" {}", String::from_utf8_lossy(name).replace('\0', "@"))
            }
            _ => String::new(),
        };
        text += &format!(
            "{:016}: 00000002 00000000 {flags:08X} {:04X} {state:02X} {inode:5}{path}\n",
            0, socket.kind as u8
        );
    }
    text
}
