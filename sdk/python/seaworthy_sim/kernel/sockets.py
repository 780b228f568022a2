"""Stands in for the module `_socket`, on which `socket` is built."""

import _socket
import errno
import os
import stat
import struct
from _socket import AF_INET, AF_UNIX, SOCK_DGRAM, SOCK_STREAM, SOL_SOCKET
from collections.abc import Callable, Iterable
from types import FunctionType
from typing import Any, TypeVar

from . import descriptors, mistakes, network, scheduler, step, streams
from .datagrams import DatagramEndpoint
from .descriptors import failure
from .network import Address, Endpoint
from .patching import assign, replace
from .streams import StreamEndpoint

_Result = TypeVar("_Result")
_PROTOCOLS = {SOCK_STREAM: _socket.IPPROTO_TCP, SOCK_DGRAM: _socket.IPPROTO_UDP}
_OPTION_MAX = 127


class Socket:
    __slots__ = ("__number", "__timeout", "family", "type", "proto")

    def __new__(cls, *_: Any, **__: Any) -> "Socket":
        self = super().__new__(cls)
        self.__number = -1
        return self

    def __init__(self, family: int = -1, type: int = -1, proto: int = -1, fileno: int | None = None) -> None:
        is_nonblocking = type != -1 and type & _socket.SOCK_NONBLOCK
        if fileno is None:
            kind = SOCK_STREAM if type == -1 else type & ~(_socket.SOCK_NONBLOCK | _socket.SOCK_CLOEXEC)
            fileno = descriptors.add(_new_endpoint(AF_INET if family == -1 else family, kind))
        elif 0 <= fileno < descriptors.FIRST:
            step.unsupported("a real socket")
        endpoint = _endpoint(fileno)
        self.__number, self.__timeout = fileno, 0.0 if is_nonblocking else _socket.getdefaulttimeout()
        # The subclass hides these slots behind properties.
        for name, value in [("family", endpoint.family), ("type", endpoint.kind), ("proto", max(0, proto))]:
            vars(Socket)[name].__set__(self, int(value))

    def __del__(self) -> None:
        if self.__number in descriptors.table:
            Socket.close(self)

    def fileno(self) -> int:
        return self.__number

    def detach(self) -> int:
        number, self.__number = self.__number, -1
        return number

    def close(self) -> None:
        if self.__number != -1:
            descriptors.close(Socket.detach(self))

    def gettimeout(self) -> float | None:
        return self.__timeout

    timeout = property(gettimeout)

    def settimeout(self, seconds: float | None, /) -> None:
        if seconds is not None and seconds < 0:
            raise ValueError("Timeout value out of range")
        _endpoint(self.__number).is_blocking = seconds is None
        self.__timeout = None if seconds is None else float(seconds)

    def getblocking(self) -> bool:
        return self.__timeout != 0

    def setblocking(self, blocks: bool, /) -> None:
        Socket.settimeout(self, None if blocks else 0)

    def getsockname(self) -> Address | str:
        endpoint = _endpoint(self.__number)
        return "" if endpoint.family == AF_UNIX else endpoint.local

    def getpeername(self) -> Address | str:
        endpoint = _endpoint(self.__number)
        if not endpoint.is_connected():
            raise failure(errno.ENOTCONN)
        return endpoint.remote or ""

    def setsockopt(self, level: int, name: int, value: Any, /) -> None:
        """Most options only tune what the simulator decides, and are just read back."""
        if (level, name) == (_socket.IPPROTO_IP, _socket.IP_ADD_MEMBERSHIP):
            step.unsupported("multicast")
        is_unix = _endpoint(self.__number).family == AF_UNIX
        if is_unix and level != SOL_SOCKET:
            raise failure(errno.EOPNOTSUPP)
        if is_unix and name == _socket.SO_SNDBUF:
            step.unsupported("SO_SNDBUF of a Unix socket")
        if level == _socket.IPPROTO_IPV6 or name > _OPTION_MAX:
            raise failure(errno.ENOPROTOOPT)
        if level == SOL_SOCKET and name in (_socket.SO_RCVTIMEO, _socket.SO_SNDTIMEO) and any(bytes(value)):
            step.unsupported("SO_RCVTIMEO or SO_SNDTIMEO in place of `settimeout`")
        value, second = (value, 0) if isinstance(value, int) else struct.unpack_from("ii", bytes(value) + bytes(8))
        if level == SOL_SOCKET and name == _socket.SO_LINGER and value and not second:
            value = streams.LINGER_RESETS
        elif level == SOL_SOCKET and name in (_socket.SO_RCVBUF, _socket.SO_SNDBUF):
            value *= 2  # Linux adds as much for its bookkeeping.
        _endpoint(self.__number).set_option(level, name, int(value))

    def getsockopt(self, level: int, name: int, size: int = 0, /) -> int | bytes:
        endpoint = _endpoint(self.__number)
        value = endpoint.option(level, name)
        if level == SOL_SOCKET:
            state = {_socket.SO_TYPE: endpoint.kind, _socket.SO_ACCEPTCONN: int(endpoint.is_listening)}
            value = endpoint.take_error() if name == _socket.SO_ERROR else state.get(name, value)
        return struct.pack("i", value).ljust(size, b"\0")[:size] if size else value

    def bind(self, address: Any, /) -> None:
        _endpoint(self.__number).bind(network.parse(address))

    def listen(self, backlog: int = 0, /) -> None:
        _stream(self.__number, errno.EOPNOTSUPP).listen()

    def _accept(self) -> tuple[int, Address | None]:
        listener = _stream(self.__number, errno.EOPNOTSUPP)
        accepted = self.__attempt(listener.accept, listener.is_readable)
        return descriptors.add(accepted), accepted.remote

    def connect(self, address: Any, /) -> None:
        endpoint = _endpoint(self.__number)
        endpoint.connect(network.parse(address))
        if endpoint.kind == SOCK_DGRAM:
            return
        if self.__timeout == 0:
            raise failure(errno.EINPROGRESS)
        if not scheduler.wait(endpoint.is_writable, self.__timeout):
            raise TimeoutError("timed out")
        if endpoint.error:
            raise failure(endpoint.take_error())

    def connect_ex(self, address: Any, /) -> int:
        try:
            Socket.connect(self, address)
        except _socket.gaierror:
            raise
        except OSError as error:
            return error.errno or errno.EAGAIN
        return 0

    def shutdown(self, how: int, /) -> None:
        _stream(self.__number, errno.ENOTCONN).shutdown(how)

    def send(self, data: Any, flags: int = 0, /) -> int:
        return self.__send(data, flags, None)

    def sendto(self, data: Any, /, *flags_and_address: Any) -> int:
        *flags, address = flags_and_address
        return self.__send(data, sum(flags), network.parse(address))

    def sendmsg(self, buffers: Iterable[Any], ancillary: Any = (), flags: int = 0, address: Any = None, /) -> int:
        if ancillary:
            step.unsupported("ancillary data of a socket")
        return self.__send(b"".join(buffers), flags, address and network.parse(address))

    def sendall(self, data: Any, flags: int = 0, /) -> None:
        rest = memoryview(data).cast("B")
        while rest := rest[self.__send(rest, flags, None) :]:
            pass

    def recv(self, size: int, flags: int = 0, /) -> bytes:
        return self.__receive(size, flags)[0]

    def recvfrom(self, size: int, flags: int = 0, /) -> tuple[bytes, Address | None]:
        return self.__receive(size, flags)

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return Socket.recvfrom_into(self, buffer, nbytes, flags)[0]

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Address | None]:
        view = memoryview(buffer).cast("B")
        if view.readonly or nbytes > len(view):
            raise TypeError("the buffer must be writable") if view.readonly else ValueError("the buffer is too small")
        data, sender = self.__receive(nbytes or len(view), flags)
        view[: len(data)] = data
        return len(data), sender

    def recvmsg(self, *_: Any) -> None:
        step.unsupported("recvmsg")

    recvmsg_into = recvmsg

    def __send(self, data: Any, flags: int, to: Address | None) -> int:
        endpoint, rest = _endpoint(self.__number), bytes(memoryview(data))
        size = len(rest)
        while step.is_full():
            scheduler.sleep(1e-6)

        def send() -> int:
            return endpoint.send(rest, to)

        # Only a socket without a timeout waits until all is sent.
        while rest := rest[self.__attempt(send, endpoint.is_writable, flags) :]:
            if self.__timeout is not None or flags & _socket.MSG_DONTWAIT:
                break
        return size - len(rest)

    def __receive(self, size: int, flags: int) -> tuple[bytes, Address | None]:
        endpoint, peeks = _endpoint(self.__number), bool(flags & _socket.MSG_PEEK)
        if size < 0:
            raise ValueError("negative buffersize in recv")
        data, sender = self.__attempt(lambda: endpoint.receive(size, peeks), endpoint.is_readable, flags)
        while flags & _socket.MSG_WAITALL and not peeks and endpoint.kind == SOCK_STREAM and 0 < len(data) < size:
            if self.__timeout is not None or not (more := self.__receive(size - len(data), 0)[0]):
                break
            data += more
        return data, sender

    def __attempt(self, action: Callable[[], _Result], is_ready: Callable[[], bool], flags: int = 0) -> _Result:
        if flags & _socket.MSG_OOB:
            step.unsupported("urgent data of TCP")
        if self.__timeout != 0 and not flags & _socket.MSG_DONTWAIT and not is_ready():
            if not scheduler.wait(is_ready, self.__timeout):
                raise TimeoutError("timed out")
        return action()


def _new_endpoint(family: int, kind: int) -> Endpoint:
    if family == _socket.AF_INET6:
        raise failure(errno.EAFNOSUPPORT)
    if family != AF_INET or kind not in _PROTOCOLS:
        step.unsupported("a Unix socket" if family == AF_UNIX else f"a socket of the family {family:d}, type {kind:d}")
    return StreamEndpoint(family) if kind == SOCK_STREAM else DatagramEndpoint(family)


def _endpoint(number: int) -> Endpoint:
    if not isinstance(description := descriptors.find(number), Endpoint):
        raise failure(errno.ENOTSOCK)
    return description


def _stream(number: int, code: int) -> StreamEndpoint:
    if not isinstance(endpoint := _endpoint(number), StreamEndpoint):
        raise failure(code)
    return endpoint


class _PipeEnd(StreamEndpoint):
    def __init__(self, writes: bool) -> None:
        super().__init__(AF_UNIX)
        self.writes = writes

    def write(self, data: bytes) -> int:
        if not self.writes:
            raise failure(errno.EBADF)
        return super().write(data)

    def stat(self) -> os.stat_result:
        return os.stat_result((stat.S_IFIFO | 0o600, 0, 0, 1, 0, 0, 0, 0, 0, 0), {"st_blksize": 4096})

    def close(self) -> None:
        # Unread data resets only a socket.
        self.inbox.clear()
        super().close()


def _open_pair(first: StreamEndpoint, second: StreamEndpoint) -> tuple[int, int]:
    streams.join(first, second)
    return descriptors.add(first), descriptors.add(second)


def _socketpair(family: int = AF_UNIX, kind: int = SOCK_STREAM, proto: int = 0, /) -> tuple[Socket, ...]:
    if (family, kind) != (AF_UNIX, SOCK_STREAM):
        step.unsupported(f"a pair of sockets of the family {family:d}, type {kind:d}")
    return tuple(Socket(fileno=number) for number in _open_pair(StreamEndpoint(AF_UNIX), StreamEndpoint(AF_UNIX)))


def _getaddrinfo(host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0) -> list[Any]:
    if family not in (0, AF_INET) or host in ("", b""):
        raise _socket.gaierror(_socket.EAI_NONAME, "Name or service not known")
    ip = network.resolve(host) if host else network.ANY if flags & _socket.AI_PASSIVE else network.LOOPBACK
    port = os.fsdecode(port) if isinstance(port, bytes) else port or 0
    if not isinstance(port, (int, str)):
        raise OSError("Int or String expected")
    number = int(port) if isinstance(port, int) or port.isdecimal() else _socket.getservbyname(port)
    kinds = [(kind, each) for kind, each in _PROTOCOLS.items() if type in (0, kind) and proto in (0, each)]
    return [(AF_INET, kind, protocol, "", (ip, number)) for kind, protocol in kinds]


def _gethostbyaddr(name: str) -> tuple[str, list[str], list[str]]:
    ip = network.resolve(name)
    if ip.startswith("127."):
        return "localhost", [], [ip]
    if (host := network.host_at(ip)) is None:
        raise _socket.herror(1, "Unknown host")
    return step.name_of(host), [], [ip]


def _getnameinfo(address: Address, flags: int, /) -> tuple[str, str]:
    network.parse(address[:2])
    is_known = address[0].startswith("127.") or network.host_at(address[0]) is not None
    has_name = is_known and not flags & _socket.NI_NUMERICHOST
    return _gethostbyaddr(address[0])[0] if has_name else address[0], str(address[1])


def _guard_methods(real: Any) -> None:
    def probe_of(name: str) -> Callable[..., object]:
        # A socket that is not initialized has neither a descriptor nor a family, so it reaches nothing.
        return lambda _, *rest, **keywords: mistakes.call(getattr(real.__new__(real), name), *rest, **keywords)

    for name, method in list(vars(Socket).items()):
        if isinstance(method, FunctionType) and not name.startswith("_Socket"):
            # The real `sendmsg` would reject the address before it looks at the data.
            has_probe = not name.startswith("__") and name != "sendmsg"
            setattr(Socket, name, mistakes.guarded(method, probe_of(name) if has_probe else None))


def install() -> None:
    _guard_methods(_socket.socket)
    assign(_socket, socket=Socket, SocketType=Socket, has_ipv6=False)
    replace(
        _socket,
        socketpair=_socketpair,
        dup=lambda number: descriptors.add(descriptors.find(number)),
        close=descriptors.close,
        getaddrinfo=_getaddrinfo,
        getnameinfo=_getnameinfo,
        gethostname=lambda: step.name_of(step.start.get("node", 0)),
        gethostbyname=network.resolve,
        gethostbyname_ex=lambda name: (name, [], [network.resolve(name)]),
        gethostbyaddr=_gethostbyaddr,
        if_nameindex=lambda: [(1, "lo"), (2, "eth0")],
    )
    replace(os, pipe=lambda: _open_pair(_PipeEnd(writes=False), _PipeEnd(writes=True)))
