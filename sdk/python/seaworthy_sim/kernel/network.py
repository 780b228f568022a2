"""Names, addresses and ports, and what sockets for TCP and UDP have in common. A host has only IPv4."""

import _socket
import errno
import os
import select
import stat
from _socket import SO_REUSEADDR, SO_REUSEPORT, SOL_SOCKET
from typing import Any

from . import descriptors, mistakes, randomness, step
from .descriptors import Description, failure
from .step import ip_of, name_of

Address = tuple[str, int]
ANY, LOOPBACK = "0.0.0.0", "127.0.0.1"
DEFAULT_PROBES = 75, 9
"""The seconds between two probes of keep-alive, and how many may stay without an answer."""

_EPHEMERAL_PORTS = range(32768, 61000)
_TIME_WAIT = 60_000_000
_DEFAULT_OPTIONS = {
    (SOL_SOCKET, _socket.SO_RCVBUF): 212992,
    (SOL_SOCKET, _socket.SO_SNDBUF): 212992,
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPIDLE): 7200,
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPINTVL): DEFAULT_PROBES[0],
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPCNT): DEFAULT_PROBES[1],
}
# These options are at least 1.
_OPTION_MAXIMA = {
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPIDLE): 32767,
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPINTVL): 32767,
    (_socket.IPPROTO_TCP, _socket.TCP_KEEPCNT): 127,
}

# The sockets that have taken each port.
_bound: dict[int, list["Endpoint"]] = {}
# For each address and setting of SO_REUSEADDR: until when a connection that this side has closed first takes it.
_time_waits: dict[tuple[Address, bool], int] = {}


def boot() -> None:
    """The options of the connections of earlier processes are unknown, so these allow any reuse."""
    for lingering in step.start["host"].get("lingering", ()):
        _time_waits[(own_ip(), lingering["port"]), True] = step.monotonic + lingering["left"]


def own_ip() -> str:
    return ip_of(step.start.get("node", 0))


def host_at(ip: str) -> int | None:
    subnet, _, number = ip.rpartition(".")
    if subnet == "10.0.1":
        return step.OPERATOR + int(number)
    return int(number) if subnet == "10.0.0" and int(number) in step.start["nodes"] else None


def is_local(ip: str) -> bool:
    return ip.startswith("127.") or ip in (ANY, own_ip())


def resolve(name: str | bytes) -> str:
    """The IP address for a name or for an address in text."""
    if not isinstance(name, (str, bytes, bytearray)):
        mistakes.throw(TypeError(f"str, bytes or bytearray expected, not {type(name).__name__}"))
    name = name if isinstance(name, str) else name.decode(errors="replace")
    try:
        return _socket.inet_ntoa(mistakes.call(_socket.inet_aton, name))
    except OSError:
        pass
    known = {"": ANY, "<broadcast>": "255.255.255.255", "localhost": LOOPBACK, "operator": ip_of(step.OPERATOR)}
    known |= {name_of(node): ip_of(node) for node in step.start.get("nodes", ())}
    if name[:1] == "c" and name[1:].isdecimal() and int(name[1:]) < 256:
        return ip_of(step.OPERATOR + int(name[1:]))
    if name.lower() not in known:
        raise _socket.gaierror(_socket.EAI_NONAME, "Name or service not known")
    return known[name.lower()]


def parse(address: Any) -> Address:
    if not isinstance(address, tuple) or len(address) != 2 or not isinstance(address[1], int):
        mistakes.throw(TypeError(f"AF_INET address must be a pair (host, port), not {address!r}"))
    if not 0 <= address[1] <= 65535:
        mistakes.throw(OverflowError("port must be 0-65535."))
    ip = resolve(address[0])
    if int(ip.partition(".")[0]) >= 224 or ip == "10.0.255.255":
        step.unsupported("multicast or broadcast")
    return ip, address[1]


class Endpoint(Description):
    """A socket, as the kernel sees it."""

    kind: int

    def __init__(self, family: int) -> None:
        self.family = family
        self.local: Address = (ANY, 0)
        self.remote: Address | None = None
        self.options: dict[tuple[int, int], int] = dict(_DEFAULT_OPTIONS)
        self.is_listening = False
        # The code of an error that no call has reported yet.
        self.error = 0

    def connect(self, to: Address) -> None:
        raise NotImplementedError

    def send(self, data: bytes, to: Address | None) -> int:
        raise NotImplementedError

    def receive(self, size: int, peeks: bool) -> tuple[bytes, Address | None]:
        raise NotImplementedError

    def is_connected(self) -> bool:
        return self.remote is not None

    def set_option(self, level: int, name: int, value: int) -> None:
        if (level, name) in _OPTION_MAXIMA and not 1 <= value <= _OPTION_MAXIMA[level, name]:
            raise failure(errno.EINVAL)
        self.options[level, name] = value

    def option(self, level: int, name: int) -> int:
        return self.options.get((level, name), 0)

    def events(self) -> int:
        return super().events() | (select.POLLERR if self.error else 0)

    def take_error(self) -> int:
        error, self.error = self.error, 0
        return error

    def read(self, size: int) -> bytes:
        return self.receive(size, peeks=False)[0]

    def write(self, data: bytes) -> int:
        return self.send(data, None)

    def stat(self) -> os.stat_result:
        return os.stat_result((stat.S_IFSOCK | 0o777, 0, 0, 1, 0, 0, 0, 0, 0, 0), {"st_blksize": 4096})

    def bind(self, address: Address) -> None:
        ip, port = address
        if self.local[1]:
            raise failure(errno.EINVAL)
        if not is_local(ip):
            raise failure(errno.EADDRNOTAVAIL)
        if port == 0:
            if len(_bound) >= len(_EPHEMERAL_PORTS):
                raise failure(errno.EADDRNOTAVAIL)
            while (port := randomness.source.choice(_EPHEMERAL_PORTS)) in _bound:
                pass
        elif self.kind == _socket.SOCK_STREAM:
            self.require_no_connection(address)
        self.require_no_rival((ip, port))
        self.local = ip, port
        _bound.setdefault(port, []).append(self)

    def begin_time_wait(self) -> None:
        _time_waits[self.local, self.reuses_address()] = step.monotonic + _TIME_WAIT

    def reuses_address(self) -> bool:
        return bool(self.option(SOL_SOCKET, SO_REUSEADDR) or self.option(SOL_SOCKET, SO_REUSEPORT))

    def require_no_connection(self, address: Address) -> None:
        users = [user for user, end in _time_waits.items() if step.monotonic < end]
        if step.has_fault("time_wait"):
            streams = [each for each in descriptors.table.values() if isinstance(each, type(self))]
            users += [(each.local, each.reuses_address()) for each in streams if each.is_connected()]
        for (ip, port), reuses in users:
            if port == address[1] and address[0] in (ip, ANY) and not (reuses and self.reuses_address()):
                raise failure(errno.EADDRINUSE)

    def require_no_rival(self, address: Address) -> None:
        for other in _bound.get(address[1], ()):
            shares_ip = other.local[0] == address[0] or ANY in (other.local[0], address[0])
            both = [self.option(SOL_SOCKET, n) and other.option(SOL_SOCKET, n) for n in (SO_REUSEPORT, SO_REUSEADDR)]
            may_share = both[0] or both[1] and not other.is_listening
            if other is not self and other.kind == self.kind and shares_ip and not may_share:
                raise failure(errno.EADDRINUSE)

    def route(self, to: Address) -> tuple[Address, Address]:
        """Binds the socket if it is not bound, and completes both addresses."""
        if not self.local[1]:
            self.bind((ANY, 0))
        ip, to_ip = self.local[0], LOOPBACK if to[0] == ANY else to[0]
        if ip == ANY:
            ip = LOOPBACK if to_ip.startswith("127.") else own_ip()
        elif ip.startswith("127.") and not is_local(to_ip):
            raise failure(errno.EINVAL)
        return (ip, self.local[1]), (to_ip, to[1])

    def close(self) -> None:
        port = self.local[1]
        if self in _bound.get(port, ()):
            _bound[port].remove(self)
            if not _bound[port]:
                del _bound[port]


def endpoints_at(address: Address) -> list[Endpoint]:
    """The sockets for what arrives at an address, the most specific first."""
    return [each for ip in (address[0], ANY) for each in _bound.get(address[1], ()) if each.local[0] == ip]
