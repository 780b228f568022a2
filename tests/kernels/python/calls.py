"""The calls that Python has. A socket is its descriptor, as in the other interpreters."""

import fcntl
import importlib
import mmap
import os
import resource
import select
import signal
import socket
import stat
import struct
import time
from collections.abc import Callable
from typing import Any

_KINDS = {stat.S_IFREG: "file", stat.S_IFDIR: "directory", stat.S_IFLNK: "symlink", stat.S_IFIFO: "pipe"}
_KINDS |= {stat.S_IFSOCK: "socket"}
_LOCK = struct.Struct("hhqqi4x")


def _bytes(data: str | bytes) -> bytes:
    return data.encode() if isinstance(data, str) else data


def _field(status: os.stat_result, name: str) -> object:
    fields: dict[str, Callable[[], object]] = {
        "kind": lambda: _KINDS[stat.S_IFMT(status.st_mode)],
        "permissions": lambda: stat.S_IMODE(status.st_mode),
        "size": lambda: status.st_size,
        "bytes": lambda: status.st_blocks * 512,
        "links": lambda: status.st_nlink,
        "inode": lambda: status.st_ino,
        "modified": lambda: int(status.st_mtime),
    }
    return fields[name]()


def _lock_range(file: int, command: int, kind: int, start: int, length: int) -> list[int]:
    kind, _, start, length, pid = _LOCK.unpack(fcntl.fcntl(file, command, _LOCK.pack(kind, 0, start, length, 0)))
    return [kind, start, length, pid]


_FILE_CALLS: dict[str, Callable[..., object]] = {
    **{name: getattr(os, name) for name in "close dup dup2 read pread lseek ftruncate truncate".split()},
    **{name: getattr(os, name) for name in "mkdir rmdir unlink rename link symlink readlink chdir".split()},
    **{name: getattr(os, name) for name in "fsync fdatasync umask chmod getxattr sendfile pipe".split()},
    "open": lambda path, flags: os.open(path, flags, 0o666),
    "write": lambda file, data: os.write(file, _bytes(data)),
    "pwrite": lambda file, data, offset: os.pwrite(file, _bytes(data), offset),
    "writev": lambda file, *parts: os.writev(file, list(map(_bytes, parts))),
    "read_to_end": lambda file: b"".join(iter(lambda: os.read(file, 1 << 16), b"")),
    "fallocate": os.posix_fallocate,
    "list": lambda path: sorted(os.listdir(path)),
    "name_of_working_directory": lambda: os.path.basename(os.getcwd()),
    "stat": lambda path, name: _field(os.stat(path), name),
    "lstat": lambda path, name: _field(os.lstat(path), name),
    "fstat": lambda file, name: _field(os.fstat(file), name),
    "utime": lambda path, seconds: os.utime(path, (seconds, seconds)),
    "statfs": lambda path: os.statvfs(path).f_bavail,
    "setxattr": lambda path, name, value: os.setxattr(path, name, _bytes(value)),
    "flock": fcntl.flock,
    "lock_range": _lock_range,
}


def _on_socket(call: Callable[..., object]) -> Callable[..., object]:
    """The object lives only for the call, and leaves the descriptor open."""

    def with_object(descriptor: int, *arguments: Any) -> object:
        borrowed = socket.socket(fileno=descriptor)
        try:
            borrowed.setblocking(os.get_blocking(descriptor))
            return call(borrowed, *arguments)
        finally:
            borrowed.detach()

    return with_object


def _address(text: str) -> tuple[str, int] | str:
    ip, _, port = text.partition(":")
    return (ip, int(port)) if port else text


def _text(address: tuple[str, int] | str | None) -> str:
    return f"{address[0]}:{address[1]}" if isinstance(address, tuple) else address or ""


def _recvfrom(own: socket.socket, *arguments: int) -> list[object]:
    data, sender = own.recvfrom(*arguments)
    return [data, _text(sender)]


def _setsockopt(own: socket.socket, level: int, name: int, *words: int) -> None:
    own.setsockopt(level, name, struct.pack(f"{len(words)}i", *words))


def _watching(poller: Any, descriptor: int, events: int) -> Any:
    poller.register(descriptor, events)
    return poller


def _events(ready: list[tuple[int, int]]) -> int:
    return sum(events for _, events in ready)


_SOCKET_CALLS: dict[str, Callable[..., object]] = {
    "socket": lambda family, kind: socket.socket(family, kind).detach(),
    "socketpair": lambda kind: [end.detach() for end in socket.socketpair(type=kind)],
    "bind": _on_socket(lambda own, address: own.bind(_address(address))),
    "connect": _on_socket(lambda own, address: own.connect(_address(address))),
    "accept": _on_socket(lambda own: own.accept()[0].detach()),
    "getsockname": _on_socket(lambda own: _text(own.getsockname())),
    "getpeername": _on_socket(lambda own: _text(own.getpeername())),
    "send": _on_socket(lambda own, data, flags=0: own.send(_bytes(data), flags)),
    "sendto": _on_socket(lambda own, data, address: own.sendto(_bytes(data), _address(address))),
    "recvfrom": _on_socket(_recvfrom),
    "recvmsg": _on_socket(lambda own, size: own.recvmsg(size)[::2]),
    "setsockopt": _on_socket(_setsockopt),
    **{name: _on_socket(getattr(socket.socket, name)) for name in ["listen", "shutdown", "recv", "getsockopt"]},
    "set_nonblocking": lambda descriptor: os.set_blocking(descriptor, False),
    "poll": lambda descriptor, events, wait: _events(_watching(select.poll(), descriptor, events).poll(wait)),
    "epoll": lambda descriptor, events: _watching(select.epoll(), descriptor, events),
    "epoll_wait": lambda poller, wait: _events(poller.poll(wait / 1000)),
}


def _stopwatch(clock: int) -> Callable[[], int]:
    now = time.time_ns if clock == time.CLOCK_REALTIME else time.monotonic_ns
    began = now()
    return lambda: (now() - began) // 1000


def _raise_and_catch(number: int) -> int:
    caught: list[int] = []
    signal.signal(number, lambda received, _: caught.append(received))
    os.kill(os.getpid(), number)
    while not caught:
        time.sleep(0.001)
    return caught[0]


def _store(mapping: mmap.mmap, offset: int, text: str) -> None:
    mapping[offset : offset + len(text)] = _bytes(text)


_PROCESS_CALLS: dict[str, Callable[..., object]] = {
    "item": lambda pair, index: pair[index],
    "repeat": lambda text, times: _bytes(text) * times,
    "length": len,
    "library": lambda: importlib.import_module("library").use(),
    "sleep": lambda milliseconds: time.sleep(milliseconds / 1000),
    "stopwatch": _stopwatch,
    "elapsed": lambda stopwatch: stopwatch(),
    "clock_gettime": lambda clock: int(time.clock_gettime(clock)),
    "getpid": os.getpid,
    "kill": os.kill,
    "ignore_signal": lambda number: signal.signal(number, signal.SIG_IGN),
    "raise_and_catch": _raise_and_catch,
    "getrlimit": resource.getrlimit,
    "setrlimit": lambda kind, soft, hard: resource.setrlimit(kind, (soft, hard)),
    "mmap": lambda length, protection, flags, file: mmap.mmap(file, length, flags, protection),
    "munmap": lambda mapping, _: mapping.close(),
    "madvise": lambda mapping, length, advice: mapping.madvise(advice, 0, length),
    "msync": lambda mapping, length: mapping.flush(0, length),
    "store": _store,
    "load": lambda mapping, offset, length: mapping[offset : offset + length],
}

CALLS = _FILE_CALLS | _SOCKET_CALLS | _PROCESS_CALLS
