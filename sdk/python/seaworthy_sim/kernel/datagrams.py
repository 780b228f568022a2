"""Sockets for UDP."""

import _socket
import binascii
import errno
from collections import deque

from ..lines import Json
from . import network, step
from .descriptors import failure
from .network import Address, Endpoint

_BYTES_MAX = 65507


class DatagramEndpoint(Endpoint):
    kind = _socket.SOCK_DGRAM

    def __init__(self, family: int) -> None:
        super().__init__(family)
        self.inbox: deque[tuple[bytes, Address]] = deque()
        self.queued_bytes = 0

    def is_readable(self) -> bool:
        return bool(self.inbox or self.error)

    def connect(self, to: Address) -> None:
        """It accepts any address, because programs connect to a public one to learn their own."""
        self.local, self.remote = self.route(to)

    def send(self, data: bytes, to: Address | None) -> int:
        if self.error:
            raise failure(self.take_error())
        if not (to := to or self.remote):
            raise failure(errno.EDESTADDRREQ)
        if len(data) > _BYTES_MAX or to[1] == 0:
            raise failure(errno.EMSGSIZE if to[1] else errno.EINVAL)
        sender, to = self.route(to)
        if network.is_local(to[0]):
            if not _deliver(data, sender, to) and self.remote:
                self.error = errno.ECONNREFUSED
        elif (host := network.host_at(to[0])) is not None:
            step.call("datagram", to=host, port=to[1], from_port=sender[1], data=data)
        return len(data)

    def receive(self, size: int, peeks: bool) -> tuple[bytes, Address]:
        if self.error or not self.inbox:
            raise failure(self.take_error() or errno.EAGAIN)
        data, sender = self.inbox[0]
        if not peeks:
            self.inbox.popleft()
            self.queued_bytes -= len(data)
        return data[:size], sender


def _deliver(data: bytes, sender: Address, to: Address) -> bool:
    """Returns whether a socket is there. It drops the datagram if its buffer is full."""
    for endpoint in network.endpoints_at(to):
        if isinstance(endpoint, DatagramEndpoint) and endpoint.remote in (None, sender):
            if endpoint.queued_bytes < endpoint.option(_socket.SOL_SOCKET, _socket.SO_RCVBUF):
                endpoint.inbox.append((data, sender))
                endpoint.queued_bytes += len(data)
            return True
    return False


def _on_datagram(event: Json) -> None:
    sender = step.ip_of(event["from"]), event["from_port"]
    is_delivered = _deliver(binascii.a2b_base64(event["data"]), sender, (network.own_ip(), event["port"]))
    if not is_delivered and step.has_fault("refused_datagram"):
        step.call("refuse_datagram", to=event["from"], port=event["from_port"], from_port=event["port"])


def _on_refused(event: Json) -> None:
    for endpoint in network.endpoints_at((network.own_ip(), event["port"])):
        if isinstance(endpoint, DatagramEndpoint) and endpoint.remote == (step.ip_of(event["to"]), event["to_port"]):
            endpoint.error = errno.ECONNREFUSED
            return


def install() -> None:
    step.handlers.update(datagram=_on_datagram, datagram_refused=_on_refused)
