//! Defines the state of one socket, and the network state that all of a host's sockets share.

use super::address::{Family, SocketAddress};
use super::inbox::{Envelope, Inbox};
use super::options::{OptionName, Options, Side};
use crate::io::wait_queue::{ANY_CHANGE, READABLE, WaitQueue};
use crate::kernel::Kernel;
use crate::outcome::{Errno, Result};
use crate::process::Pid;
use crate::process::scheduler::Channel;
use seaworthy_wire::host::HostStart;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, VecDeque};
use std::net::{IpAddr, SocketAddr};
use std::rc::{Rc, Weak};

const NANOSECONDS_PER_MICROSECOND: u64 = 1_000;

#[derive(Default)]
pub(in crate::io) struct Network {
    /// How many bytes a stream may send before the peer has read any.
    pub(super) window: usize,
    pub(super) faults: Faults,
    /// The connections to other hosts, by the number of their stream.
    pub(super) streams: BTreeMap<u64, Rc<Socket>>,
    pub(super) streams_opened: u64,
    /// The sockets that have an address. A TCP connection shares the port of its listener.
    pub(super) bound: BTreeMap<Binding, Vec<Rc<Socket>>>,
    /// The ports of TCP connections in TIME_WAIT, each with the time at which that ends.
    pub(super) lingering: BTreeMap<(u16, PortUse), u64>,
    /// The connections whose peer isn't reading, by channel, each with the time at which it times out.
    pub(super) user_timeouts: BTreeMap<Channel, (u64, Rc<Socket>)>,
    /// The ephemeral port that was chosen last.
    pub(super) last_port: Option<u16>,
}

/// The host faults that concern sockets.
#[derive(Clone, Copy, Default)]
pub(super) struct Faults {
    pub(super) short_write: bool,
    pub(super) refused_datagram: bool,
    pub(super) keep_alive_probes: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Binding {
    Port(Kind, u16),
    /// The id of the inode of a Unix socket.
    File(u64),
    AbstractName(Kind, Vec<u8>),
}

/// What decides whether two sockets can have the same port.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct PortUse {
    pub(super) ip: IpAddr,
    pub(super) only_ipv6: bool,
    pub(super) reuses_address: bool,
    pub(super) reuses_port: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Kind {
    Stream = libc::SOCK_STREAM as isize,
    Datagrams = libc::SOCK_DGRAM as isize,
    /// A Unix connection that preserves message boundaries.
    Packets = libc::SOCK_SEQPACKET as isize,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum State {
    Unconnected,
    Listening,
    Connecting,
    Connected,
    /// A TCP connection has failed, or both sides have ended it.
    Gone,
}

/// How a socket ends its connection.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Closing {
    Orderly,
    Reset,
}

/// How a socket reaches its peer.
#[derive(Clone, Default)]
pub(super) enum Link {
    #[default]
    None,
    Local(Weak<Socket>),
    /// A peer on another host, identified by the simulator's stream number.
    Remote(u64),
}

pub(in crate::io) struct Socket {
    pub(super) family: Family,
    pub(super) kind: Kind,
    pub(super) this: Weak<Self>,
    pub(super) queue: WaitQueue,
    pub(super) options: RefCell<Options>,
    pub(super) state: Cell<State>,
    pub(super) local: RefCell<SocketAddress>,
    pub(super) binding: RefCell<Option<Binding>>,
    /// Whether the socket got its address from `bind`.
    pub(super) has_chosen_address: Cell<bool>,
    pub(super) remote: RefCell<Option<SocketAddress>>,
    pub(super) link: RefCell<Link>,
    pub(super) inbox: RefCell<Inbox>,
    /// The connections of a listener that have not been accepted.
    pub(super) backlog: RefCell<VecDeque<Rc<Self>>>,
    /// An error that no call has reported yet.
    pub(super) error: Cell<Option<Errno>>,
    /// Whether a `connect` has begun whose result no `connect` has reported.
    pub(super) owes_connect_result: Cell<bool>,
    /// Whether nothing more can arrive, because the peer has closed or the program has shut down this direction.
    pub(super) receives_no_more: Cell<bool>,
    pub(super) sends_no_more: Cell<bool>,
    pub(super) peer_has_ended: Cell<bool>,
    /// Whether this side closed the connection first, which leaves its port in TIME_WAIT.
    pub(super) has_ended_first: Cell<bool>,
    /// How many bytes were sent to another host that it hasn't yet reported as read.
    pub(super) unconfirmed: Cell<usize>,
    /// How many bytes were read but not yet reported to the simulator.
    pub(super) unreported: Cell<usize>,
    /// The Unix sockets that are waiting for room in this socket's inbox.
    pub(super) blocked_senders: RefCell<Vec<Weak<Self>>>,
    /// The process that called `listen`, or the one at the other end of a Unix connection.
    pub(super) peer_pid: Cell<Pid>,
    /// The protocol of a netlink socket, and 0 for any other socket.
    pub(super) netlink_protocol: Cell<i32>,
}

impl Network {
    /// Whether a socket waits for clients, or is connected to another host.
    pub(in crate::io) fn is_reachable(&self) -> bool {
        let serves =
            |socket: &Rc<Socket>| socket.state.get() == State::Listening || socket.kind == Kind::Datagrams;
        !self.streams.is_empty() || self.bound.values().flatten().any(serves)
    }

    pub(in crate::io) fn new(host: &HostStart, now: u64) -> Self {
        let has_fault = |name: &str| host.faults.contains(&name);
        // The options of the previous start's lingering connections are unknown. Assume that they allowed reuse, so
        // that SO_REUSEADDR on the new socket is enough.
        let earlier_use = PortUse {
            ip: std::net::Ipv4Addr::UNSPECIFIED.into(),
            only_ipv6: false,
            reuses_address: true,
            reuses_port: true,
        };
        Self {
            window: host.window as usize,
            faults: Faults {
                short_write: has_fault("short_write"),
                refused_datagram: has_fault("refused_datagram"),
                keep_alive_probes: has_fault("keep_alive_probes"),
            },
            lingering: host
                .lingering
                .iter()
                .map(|lingering| {
                    ((lingering.port, earlier_use), now + lingering.left * NANOSECONDS_PER_MICROSECOND)
                })
                .collect(),
            ..Self::default()
        }
    }
}

impl Socket {
    pub(super) fn new(kernel: &mut Kernel, family: Family, kind: Kind) -> Rc<Self> {
        Rc::new_cyclic(|this| Self {
            family,
            kind,
            this: Weak::clone(this),
            queue: WaitQueue::new(kernel),
            options: RefCell::default(),
            state: Cell::new(State::Unconnected),
            local: RefCell::new(family.no_address()),
            binding: RefCell::default(),
            has_chosen_address: Cell::default(),
            remote: RefCell::default(),
            link: RefCell::default(),
            inbox: RefCell::default(),
            backlog: RefCell::default(),
            error: Cell::default(),
            owes_connect_result: Cell::default(),
            receives_no_more: Cell::default(),
            sends_no_more: Cell::default(),
            peer_has_ended: Cell::default(),
            has_ended_first: Cell::default(),
            unconfirmed: Cell::default(),
            unreported: Cell::default(),
            blocked_senders: RefCell::default(),
            peer_pid: Cell::default(),
            netlink_protocol: Cell::default(),
        })
    }

    pub(super) fn shared(&self) -> Rc<Self> {
        self.this.upgrade().expect("a socket is always in an Rc")
    }

    pub(super) fn is_tcp(&self) -> bool {
        self.family.is_internet() && self.kind == Kind::Stream
    }

    pub(super) fn has_connections(&self) -> bool {
        self.kind != Kind::Datagrams
    }

    pub(super) fn option(&self, option: OptionName) -> i32 {
        self.options.borrow().get(option)
    }

    pub(super) fn has_option(&self, option: OptionName) -> bool {
        self.option(option) != 0
    }

    /// How long a blocking call may wait, in nanoseconds.
    pub(in crate::io) fn timeout(&self, side: Side) -> Option<u64> {
        self.options.borrow().timeouts[side as usize]
    }

    /// The socket's local address, if it is an Internet socket.
    pub(super) fn internet_address(&self) -> Option<SocketAddr> {
        self.local.borrow().internet()
    }

    /// The connected peer, if it is on this host and still open.
    pub(super) fn local_peer(&self) -> Option<Rc<Self>> {
        match &*self.link.borrow() {
            Link::Local(peer) => peer.upgrade(),
            _ => None,
        }
    }

    /// The simulator's number for the connection, if the peer is on another host.
    pub(super) fn stream(&self) -> Option<u64> {
        match *self.link.borrow() {
            Link::Remote(stream) => Some(stream),
            _ => None,
        }
    }

    /// Whether the next read would report an error.
    pub(super) fn has_only_error(&self) -> bool {
        self.error.get().is_some() && self.inbox.borrow().is_empty()
    }

    /// Reports the pending error, once.
    pub(super) fn check_error(&self) -> Result<()> {
        self.error.take().map_or(Ok(()), |error| Err(error.into()))
    }

    pub(super) fn set_error(&self, kernel: &mut Kernel, error: Errno) {
        self.error.set(Some(error));
        self.queue.wake(kernel, ANY_CHANGE);
    }

    pub(super) fn deliver(&self, kernel: &mut Kernel, bytes: Vec<u8>, envelope: Envelope) {
        self.inbox.borrow_mut().push(bytes, envelope);
        self.queue.wake(kernel, READABLE);
    }
}
