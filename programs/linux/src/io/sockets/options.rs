//! Lists the supported socket options with their defaults and limits, and stores the values that a program has set.

use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, SOL_NETLINK, SOL_SOCKET};
use std::collections::BTreeMap;

/// A level and a name.
pub(super) type OptionName = (i32, i32);

pub(super) const REUSES_ADDRESS: OptionName = (SOL_SOCKET, libc::SO_REUSEADDR);
pub(super) const REUSES_PORT: OptionName = (SOL_SOCKET, libc::SO_REUSEPORT);
pub(super) const KEEPS_ALIVE: OptionName = (SOL_SOCKET, libc::SO_KEEPALIVE);
pub(super) const MAY_BROADCAST: OptionName = (SOL_SOCKET, libc::SO_BROADCAST);
pub(super) const PASSES_CREDENTIALS: OptionName = (SOL_SOCKET, libc::SO_PASSCRED);
pub(super) const RECEIVE_BUFFER: OptionName = (SOL_SOCKET, libc::SO_RCVBUF);
pub(super) const SEND_BUFFER: OptionName = (SOL_SOCKET, libc::SO_SNDBUF);
pub(super) const LOW_WATER: OptionName = (SOL_SOCKET, libc::SO_RCVLOWAT);
pub(super) const IDLE_SECONDS: OptionName = (IPPROTO_TCP, libc::TCP_KEEPIDLE);
pub(super) const PROBE_SECONDS: OptionName = (IPPROTO_TCP, libc::TCP_KEEPINTVL);
pub(super) const PROBE_COUNT: OptionName = (IPPROTO_TCP, libc::TCP_KEEPCNT);
pub(super) const USER_TIMEOUT: OptionName = (IPPROTO_TCP, libc::TCP_USER_TIMEOUT);
pub(super) const BINDS_FREELY: OptionName = (IPPROTO_IP, libc::IP_FREEBIND);
pub(super) const WANTS_DESTINATION: OptionName = (IPPROTO_IP, libc::IP_PKTINFO);
pub(super) const WANTS_IPV6_DESTINATION: OptionName = (IPPROTO_IPV6, libc::IPV6_RECVPKTINFO);
pub(super) const ONLY_IPV6: OptionName = (IPPROTO_IPV6, libc::IPV6_V6ONLY);

/// The values that an `int` option accepts.
#[derive(Clone, Copy)]
pub(super) enum Values {
    /// Either 0 or 1, with a default of 0.
    Switch,
    /// A number within limits.
    Range { default: i32, min: i32, max: i32 },
    /// A buffer size.
    Size { min: i32 },
}

/// The default buffer size, which is also the most that a program can request.
pub(super) const BUFFER_SIZE: i32 = 212_992;

/// The values that an option accepts. Options without a constant above only tune things that the simulator decides, so
/// they are just stored and read back.
pub(super) fn values_of(option: OptionName) -> Option<Values> {
    Some(match option {
        REUSES_ADDRESS | REUSES_PORT | KEEPS_ALIVE | MAY_BROADCAST | PASSES_CREDENTIALS | BINDS_FREELY => {
            Values::Switch
        }
        WANTS_DESTINATION | WANTS_IPV6_DESTINATION | ONLY_IPV6 => Values::Switch,
        (SOL_SOCKET, libc::SO_OOBINLINE | libc::SO_DONTROUTE | libc::SO_NO_CHECK | libc::SO_DEBUG) => {
            Values::Switch
        }
        (IPPROTO_TCP, libc::TCP_NODELAY | libc::TCP_CORK | libc::TCP_THIN_LINEAR_TIMEOUTS) => Values::Switch,
        (IPPROTO_IP, libc::IP_RECVERR | libc::IP_RECVTOS | libc::IP_BIND_ADDRESS_NO_PORT) => Values::Switch,
        (IPPROTO_IPV6, libc::IPV6_RECVERR | libc::IPV6_RECVTCLASS | libc::IPV6_DONTFRAG) => Values::Switch,
        (SOL_NETLINK, libc::NETLINK_EXT_ACK | libc::NETLINK_GET_STRICT_CHK | libc::NETLINK_CAP_ACK) => {
            Values::Switch
        }
        RECEIVE_BUFFER => Values::Size { min: 2304 },
        SEND_BUFFER => Values::Size { min: 4608 },
        IDLE_SECONDS => Values::Range { default: 7200, min: 1, max: 32767 },
        PROBE_SECONDS => Values::Range { default: 75, min: 1, max: 32767 },
        PROBE_COUNT => Values::Range { default: 9, min: 1, max: 127 },
        USER_TIMEOUT => Values::Range { default: 0, min: 0, max: i32::MAX },
        (SOL_SOCKET, libc::SO_PRIORITY) => Values::Range { default: 0, min: 0, max: 6 },
        LOW_WATER => Values::Range { default: 1, min: i32::MIN, max: i32::MAX },
        (IPPROTO_TCP, libc::TCP_MAXSEG) => Values::Range { default: 1448, min: 0, max: 32767 },
        (IPPROTO_TCP, libc::TCP_SYNCNT) => Values::Range { default: 6, min: 1, max: 127 },
        (IPPROTO_TCP, libc::TCP_LINGER2) => Values::Range { default: 60, min: i32::MIN, max: i32::MAX },
        (IPPROTO_TCP, libc::TCP_QUICKACK) => Values::Range { default: 1, min: i32::MIN, max: i32::MAX },
        (IPPROTO_TCP, libc::TCP_DEFER_ACCEPT | libc::TCP_NOTSENT_LOWAT) => {
            Values::Range { default: 0, min: i32::MIN, max: i32::MAX }
        }
        (IPPROTO_TCP, libc::TCP_FASTOPEN | libc::TCP_WINDOW_CLAMP) => {
            Values::Range { default: 0, min: 0, max: i32::MAX }
        }
        (IPPROTO_IP, libc::IP_TOS) | (IPPROTO_IPV6, libc::IPV6_TCLASS) => {
            Values::Range { default: 0, min: -1, max: 255 }
        }
        (IPPROTO_IP, libc::IP_TTL) | (IPPROTO_IPV6, libc::IPV6_UNICAST_HOPS) => {
            Values::Range { default: 64, min: -1, max: 255 }
        }
        (IPPROTO_IP, libc::IP_MTU_DISCOVER) | (IPPROTO_IPV6, libc::IPV6_MTU_DISCOVER) => {
            Values::Range { default: 1, min: 0, max: 5 }
        }
        (IPPROTO_IP, libc::IP_MULTICAST_TTL | libc::IP_MULTICAST_LOOP | libc::IP_MULTICAST_ALL)
        | (IPPROTO_IPV6, libc::IPV6_MULTICAST_HOPS | libc::IPV6_MULTICAST_LOOP | libc::IPV6_MULTICAST_ALL) => {
            Values::Range { default: 1, min: -1, max: 255 }
        }
        _ => return None,
    })
}

/// The name of an option that would delay data or events on Linux, but has no effect here.
pub(super) fn ignored_delay(option: OptionName) -> Option<&'static str> {
    match option {
        (IPPROTO_TCP, libc::TCP_CORK) => Some("`TCP_CORK`"),
        (IPPROTO_TCP, libc::TCP_DEFER_ACCEPT) => Some("`TCP_DEFER_ACCEPT`"),
        (IPPROTO_TCP, libc::TCP_NOTSENT_LOWAT) => Some("`TCP_NOTSENT_LOWAT`"),
        _ => None,
    }
}

/// Whether programs cope with a Linux that lacks an option. These options only make a socket faster or report more
/// about it.
pub(super) fn is_optional(option: OptionName) -> bool {
    match option {
        (SOL_SOCKET, name) => [
            libc::SO_TIMESTAMP,
            libc::SO_TIMESTAMPNS,
            libc::SO_TIMESTAMPING,
            libc::SO_ZEROCOPY,
            libc::SO_BUSY_POLL,
            libc::SO_INCOMING_CPU,
            libc::SO_INCOMING_NAPI_ID,
            libc::SO_MAX_PACING_RATE,
            libc::SO_RXQ_OVFL,
            libc::SO_TXTIME,
            libc::SO_MEMINFO,
            libc::SO_COOKIE,
            libc::SO_PEERSEC,
            libc::SO_PEERGROUPS,
            libc::SO_BINDTODEVICE,
            libc::SO_MARK,
        ]
        .contains(&name),
        (IPPROTO_IP, name) => {
            [libc::IP_MTU, libc::IP_RECVTTL, libc::IP_OPTIONS, libc::SO_ORIGINAL_DST].contains(&name)
        }
        (IPPROTO_IPV6, name) => [libc::IPV6_MTU, libc::IPV6_RECVHOPLIMIT].contains(&name),
        (level, _) => [IPPROTO_TCP, libc::IPPROTO_UDP, SOL_NETLINK].contains(&level),
    }
}

#[derive(Clone, Copy)]
pub(in crate::io) enum Side {
    Receiving,
    Sending,
}

#[derive(Clone, Default)]
pub(super) struct Options {
    pub(super) numbers: BTreeMap<OptionName, i32>,
    /// The timeouts in nanoseconds, indexed by [`Side`].
    pub(super) timeouts: [Option<u64>; 2],
    /// The seconds of `SO_LINGER`. With 0, closing resets the connection.
    pub(super) linger: Option<i32>,
}

impl Options {
    pub(super) fn get(&self, option: OptionName) -> i32 {
        self.numbers.get(&option).copied().unwrap_or_else(|| match values_of(option) {
            Some(Values::Range { default, .. }) => default,
            Some(Values::Size { .. }) => BUFFER_SIZE,
            Some(Values::Switch) | None => 0,
        })
    }
}
