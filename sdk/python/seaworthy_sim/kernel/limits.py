"""Ends the run when the program reaches past the simulator. Python announces most such calls as audit events.

These give the clearest names, and need nothing of Linux. The module `guard` stops the calls that have no event.
"""

import _posixsubprocess
import os
import select
import signal
import sys
from collections.abc import Callable
from typing import Any

from . import descriptors, disk, paths, step
from .patching import assign, hide_modules, replace

_CHANGES_OF_FILES = "rmdir remove rename link truncate chmod chown utime setxattr removexattr".split()
WRITABLE_DEVICES = ("/dev/null", "/dev/stdout", "/dev/stderr")
# Their code in C has its own sockets, threads or files.
_NATIVE_PACKAGES = ("grpc", "zmq", "lmdb", "plyvel", "rocksdict", "gevent")


def _open(path: Any, _: object, flags: int) -> str | None:
    if isinstance(path, int) or (path := os.fsdecode(path)) in WRITABLE_DEVICES:
        return None
    if path in ("/dev/random", "/dev/urandom"):
        return f"the device {path}"
    if flags & (os.O_ACCMODE | os.O_CREAT):
        return f"writing to {path}, " + ("by code in C" if paths.simulated(path) else f"which is not in {disk.FOLDER}")
    return None


def _subprocess(program: Any, arguments: Any, *_: object) -> str:
    return f"the subprocess {os.fsdecode(program or arguments[0])}"


def _start_thread(function: Any, *_: object) -> str | None:
    return None if getattr(function, "__module__", "").startswith(__package__ or "") else "a thread of `_thread`"


# For each event: the name of what is unsupported, or None.
_CHECKS: dict[str, Callable[..., str | None]] = {
    "open": _open,
    "subprocess.Popen": _subprocess,
    "os.exec": _subprocess,
    "os.posix_spawn": _subprocess,
    "os.system": lambda command: f"the subprocess {os.fsdecode(command)}",
    "os.fork": lambda: "a subprocess",
    "os.forkpty": lambda: "a subprocess",
    "os.mkdir": lambda path, *_: None if os.path.exists(path) else f"the folder {path}, which is not in {disk.FOLDER}",
    "os.symlink": lambda *_: "a symbolic link",
    "socket.__new__": lambda *_: "a real socket",
    "_thread.start_new_thread": _start_thread,
    "mmap.__new__": lambda number, *_: "mmap of a file" if number >= descriptors.FIRST else None,
    "sqlite3.connect": lambda path: None if path == ":memory:" else "a file of SQLite",
    "import": lambda name, *_: f"the package {name}" if name in _NATIVE_PACKAGES else None,
    **{f"os.{name}": lambda path, *_, name=name: f"os.{name} of {path}" for name in _CHANGES_OF_FILES},
}


def _audit(event: str, arguments: tuple[Any, ...]) -> None:
    # An empty path names no file.
    if event in _CHECKS and arguments[:1] != ("",) and (name := _CHECKS[event](*arguments)):
        step.unsupported(name)


def boot() -> None:
    sys.dont_write_bytecode = True
    sys.addaudithook(_audit)


def install() -> None:
    def refuse(name: str) -> Callable[..., None]:
        return lambda *_, **__: step.unsupported(name)

    hide_modules("uvloop", "aiodns")
    replace(signal, **{name: refuse(f"signal.{name}") for name in ["alarm", "setitimer", "pause", "sigwait"]})
    # Libraries name epoll on import. `selectors` has not found it, which is as well, since it tries what exists.
    replace(select, epoll=refuse("epoll"))
    replace(os, mkfifo=refuse("a named pipe"), mknod=refuse("os.mknod"))
    # `multiprocessing` starts its processes without an audit event.
    replace(_posixsubprocess, fork_exec=_start_process(_posixsubprocess.fork_exec))
    try:
        import ssl
    except ImportError:
        return
    # OpenSSL has its own random numbers, so that no handshake would repeat.
    assign(ssl.SSLContext, wrap_bio=refuse("TLS"), wrap_socket=refuse("TLS"))


def _start_process(real: Callable[..., int]) -> Callable[..., int]:
    return lambda *arguments: step.unsupported("a subprocess") if step.start else real(*arguments)
