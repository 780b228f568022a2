"""Sockets for TCP, and pairs of Unix sockets. A connection within the host takes no time."""

import _socket
import binascii
import errno
import itertools
import select
from _socket import IPPROTO_TCP, SOL_SOCKET
from collections import deque

from ..lines import Json
from . import network, step
from .descriptors import failure
from .network import Address, Endpoint

LINGER_RESETS = -1
"""The value of SO_LINGER that stands for a time of 0."""

_ERRORS = {"refused": errno.ECONNREFUSED, "reset": errno.ECONNRESET, "timed_out": errno.ETIMEDOUT}
# What the peer takes at once, before the buffer of the sender fills.
_FIRST_WINDOW = 1 << 16
# What one send takes with the fault `short_write`.
_SEND_BUFFER = 32 << 10
_numbers = itertools.count(1, 2)
# The connections to other hosts.
_by_number: dict[int, "StreamEndpoint"] = {}


def _window() -> int:
    return int(step.start["host"]["window"]) if step.start else 1 << 18


class _Link:
    """The way to the other end, through the simulator."""

    def __init__(self, number: int, own: "StreamEndpoint") -> None:
        self.number, self.consumed, self.timeouts = number, 0, (0, 0)
        self.probes = network.DEFAULT_PROBES
        _by_number[number] = own

    def send(self, data: bytes) -> None:
        step.send(self.number, data)

    def consume(self, count: int) -> None:
        self.consumed += count
        if self.consumed >= _window() // 4:
            step.call("consume", stream=self.number, bytes=self.consumed)
            self.consumed = 0

    def shutdown(self) -> None:
        step.call("shutdown", stream=self.number)

    def close(self, resets: bool) -> None:
        del _by_number[self.number]
        step.call("reset" if resets else "close", stream=self.number)


class _LocalLink:
    def __init__(self, own: "StreamEndpoint", peer: "StreamEndpoint") -> None:
        self.own, self.peer = own, peer

    def send(self, data: bytes) -> None:
        if self.peer.is_gone:
            self.own.fail(errno.ECONNRESET)
        else:
            self.peer.inbox += data

    def consume(self, count: int) -> None:
        self.peer.room += count

    def shutdown(self) -> None:
        self.peer.has_ended = True

    def close(self, resets: bool) -> None:
        if self.peer.is_gone:
            return
        if resets or self.own.family == _socket.AF_UNIX:
            self.peer.fail(errno.ECONNRESET if resets else 0)
        else:
            # With TCP, only its next write shows the peer that nothing reads.
            self.shutdown()


class StreamEndpoint(Endpoint):
    kind = _socket.SOCK_STREAM

    def __init__(self, family: int) -> None:
        super().__init__(family)
        self.backlog: deque[StreamEndpoint] = deque()
        self.link: _Link | _LocalLink | None = None
        self.inbox = bytearray()
        # How many more bytes it may send before the peer consumes some.
        self.room = _window()
        self.is_connecting = self.is_gone = False
        self.has_ended = self.sends_no_more = False

    def is_readable(self) -> bool:
        if self.is_listening:
            return bool(self.backlog)
        return bool(self.inbox) or self.has_ended or self.is_gone or not self.link

    def is_writable(self) -> bool:
        return not self.is_connecting and (self.room > 0 or self.is_gone or self.sends_no_more)

    def events(self) -> int:
        is_over = self.is_gone or self.has_ended and self.sends_no_more or not self.link and not self.is_listening
        events = super().events() | (select.POLLHUP if is_over else 0)
        events |= select.POLLRDHUP if self.has_ended or self.is_gone else 0
        return events & ~select.POLLOUT if self.is_listening else events

    def is_connected(self) -> bool:
        return bool(self.link) and not self.is_connecting and not self.is_gone

    def listen(self) -> None:
        if self.link:
            raise failure(errno.EINVAL)
        if not self.local[1]:
            self.bind(self.local)
        self.require_no_rival(self.local)
        was_public = _is_public(self.local[1])
        self.is_listening = True
        if not was_public and _is_public(self.local[1]):
            step.call("listen", port=self.local[1])

    def accept(self) -> "StreamEndpoint":
        if not self.backlog:
            raise failure(errno.EAGAIN if self.is_listening else errno.EINVAL)
        return self.backlog.popleft()

    def arrive(self, local: Address, remote: Address) -> "StreamEndpoint":
        """The socket of a new connection, which still needs its link."""
        accepted = StreamEndpoint(self.family)
        accepted.local, accepted.remote, accepted.options = local, remote, dict(self.options)
        self.backlog.append(accepted)
        return accepted

    def connect(self, to: Address) -> None:
        """Unless it fails at once, the socket becomes writable with the result in `error`."""
        if self.is_listening or self.link and not self.is_gone:
            raise failure(errno.EALREADY if self.is_connecting else errno.EISCONN)
        self.local, to = self.route(to)
        self.remote, self.is_gone = to, False
        if not network.is_local(to[0]):
            if (host := network.host_at(to[0])) is None:
                raise failure(errno.EHOSTUNREACH if to[0].startswith("10.0.") else errno.ENETUNREACH)
            self.link, self.is_connecting = _Link(next(_numbers), self), True
            step.call("connect", stream=self.link.number, to=host, port=to[1], from_port=self.local[1])
            self.report_timeouts()
        elif listener := _listener_at(to):
            join(self, listener.arrive(to, self.local))
        else:
            self.fail(errno.ECONNREFUSED)

    def send(self, data: bytes, to: Address | None) -> int:
        if self.error or self.is_gone or self.sends_no_more or not self.link:
            raise failure(self.take_error() or errno.EPIPE)
        if self.is_connecting or data and self.room == 0:
            raise failure(errno.EAGAIN)
        count = min(len(data), self.room, max(0, self.option(SOL_SOCKET, _socket.SO_SNDBUF)) + _FIRST_WINDOW)
        if count > _SEND_BUFFER and self.family != _socket.AF_UNIX and step.has_fault("short_write"):
            count = _SEND_BUFFER
        if count:
            self.room -= count
            self.link.send(data[:count])
        return count

    def receive(self, size: int, peeks: bool) -> tuple[bytes, None]:
        if self.inbox:
            data = bytes(self.inbox[:size])
            if not peeks:
                del self.inbox[:size]
                if self.link and not self.is_gone:
                    self.link.consume(len(data))
            return data, None
        if self.error and not self.has_ended or not self.link:
            raise failure(self.take_error() or errno.ENOTCONN)
        if not self.is_readable() and size:
            raise failure(errno.EAGAIN)
        return b"", None

    def shutdown(self, how: int) -> None:
        if not self.link or not self.is_connected():
            raise failure(errno.ENOTCONN)
        if how != _socket.SHUT_RD and not self.sends_no_more:
            self.note_end_of_sending()
            self.link.shutdown()
        self.has_ended |= how != _socket.SHUT_WR

    def note_end_of_sending(self) -> None:
        if self.family != _socket.AF_UNIX and self.is_connected() and not self.has_ended and not self.sends_no_more:
            self.begin_time_wait()
        self.sends_no_more = True

    def fail(self, error: int) -> None:
        self.is_gone, self.is_connecting = True, False
        self.error = errno.EPIPE if self.has_ended and error == errno.ECONNRESET else error

    def set_option(self, level: int, name: int, value: int) -> None:
        super().set_option(level, name, value)
        self.report_timeouts()

    def report_timeouts(self) -> None:
        if not isinstance(self.link, _Link) or self.is_gone:
            return
        probes = self.option(IPPROTO_TCP, _socket.TCP_KEEPINTVL), self.option(IPPROTO_TCP, _socket.TCP_KEEPCNT)
        if probes != self.link.probes and step.has_fault("keep_alive_probes"):
            self.link.probes = probes
            step.call("set_probes", stream=self.link.number, interval=probes[0] * 10**6, count=probes[1])
        idle = self.option(IPPROTO_TCP, _socket.TCP_KEEPIDLE) if self.option(SOL_SOCKET, _socket.SO_KEEPALIVE) else 0
        timeouts = idle * 10**6, self.option(IPPROTO_TCP, _socket.TCP_USER_TIMEOUT) * 1000
        if timeouts != self.link.timeouts:
            self.link.timeouts = timeouts
            step.call("set_timeouts", stream=self.link.number, keep_alive=timeouts[0], user_timeout=timeouts[1])

    def close(self) -> None:
        was_public = self.is_listening and _is_public(self.local[1])
        super().close()
        if was_public and not _is_public(self.local[1]):
            step.call("stop_listening", port=self.local[1])
        while self.backlog:
            self.backlog.popleft().disconnect(resets=True)
        self.disconnect(resets=bool(self.inbox) or self.option(SOL_SOCKET, _socket.SO_LINGER) == LINGER_RESETS)

    def disconnect(self, resets: bool) -> None:
        if self.link and not self.is_gone:
            if not resets:
                self.note_end_of_sending()
            self.link.close(resets)
        self.is_gone = True


def join(first: StreamEndpoint, second: StreamEndpoint) -> None:
    first.link, second.link = _LocalLink(first, second), _LocalLink(second, first)


def _listener_at(address: Address) -> StreamEndpoint | None:
    endpoints = network.endpoints_at(address)
    return next((each for each in endpoints if isinstance(each, StreamEndpoint) and each.is_listening), None)


def _is_public(port: int) -> bool:
    return _listener_at((network.own_ip(), port)) is not None


def _on_accepted(event: Json) -> None:
    local = network.own_ip(), event["port"]
    if listener := _listener_at(local):
        accepted = listener.arrive(local, (step.ip_of(event["from"]), event["from_port"]))
        accepted.link = _Link(event["stream"], accepted)
        accepted.report_timeouts()
    else:
        step.call("reset", stream=event["stream"])


def _on_stream_event(event: Json) -> None:
    if not (endpoint := _by_number.get(event["stream"])):
        return
    match event["type"]:
        case "connected":
            endpoint.is_connecting = False
        case "received":
            endpoint.inbox += binascii.a2b_base64(event["data"])
        case "writable":
            endpoint.room += event["bytes"]
        case "ended":
            endpoint.has_ended = True
        case "failed":
            del _by_number[event["stream"]]
            endpoint.fail(_ERRORS[event["error"]])


def install() -> None:
    step.handlers["accepted"] = _on_accepted
    step.handlers.update(dict.fromkeys(["connected", "received", "writable", "ended", "failed"], _on_stream_event))
