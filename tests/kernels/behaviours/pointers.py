"""Each call that takes a pointer gets addresses that cannot be read."""

from collections.abc import Callable
from fcntl import F_GETLK, F_SETLK
from mmap import MADV_RANDOM, MAP_ANONYMOUS, MAP_PRIVATE, PROT_READ
from os import O_RDONLY, O_RDWR, SEEK_CUR
from resource import RLIMIT_NOFILE
from signal import SIGUSR2
from socket import AF_INET, AF_UNIX, SO_REUSEADDR, SOCK_DGRAM, SOCK_NONBLOCK, SOCK_STREAM, SOL_SOCKET

from steps import Node, Step, behaviour

from .setup import NEVER_OPEN, connected, create, listening

_TITLE = "system calls by their numbers"
_HERE, _MS_SYNC = -100, 4


def _page(n1: Node, protection: int) -> Step:
    return n1.syscall("mmap", 0, 4096, protection, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)


def _bad_addresses(n1: Node) -> list[int | Step]:
    return [0, 8, _page(n1, 0)]


def _caller(n1: Node) -> Callable[..., Step]:
    return lambda *arguments: n1.syscall(*arguments).as_natively()


@behaviour(_TITLE)
def bad_paths(n1: Node) -> None:
    call, room, file = _caller(n1), n1.words(), create(n1, "a", "text")
    for bad in _bad_addresses(n1):
        for name in ["mkdirat", "unlinkat", "openat", "faccessat", "fchmodat", "fchownat", "utimensat"]:
            call(name, _HERE, bad)
        for name in ["chdir", "truncate", "listxattr"]:
            call(name, bad)
        for name in ["renameat", "linkat"]:
            call(name, _HERE, bad, _HERE, "b")
            call(name, _HERE, "a", _HERE, bad)
        call("symlinkat", bad, _HERE, "b")
        call("symlinkat", "a", _HERE, bad)
        call("readlinkat", _HERE, bad, room, 9)
        call("statfs", bad, room)
        call("utimensat", file, bad)


@behaviour(_TITLE)
def bad_results_about_files(n1: Node) -> None:
    call, file = _caller(n1), create(n1, "a", "text")
    n1.symlink("a", "link")
    for bad in _bad_addresses(n1):
        for path in ["link", "a"]:
            call("readlinkat", _HERE, path, bad, 9)
        for name, subject in [("fstat", file), ("fstat", NEVER_OPEN), ("statfs", "."), ("fstatfs", file)]:
            call(name, subject, bad)
        call("utimensat", _HERE, "a", bad)
        call("getcwd", bad, 4096)
        call("getcwd", bad, 0)
        call("getdents64", n1.open(".", O_RDONLY), bad, 4096)
        call("fcntl", file, F_GETLK, bad)
        call("fcntl", file, F_SETLK, bad)
    read_only, file = _page(n1, PROT_READ), n1.open("a", O_RDWR)
    n1.syscall("read", file, read_only, 1).fails("EFAULT")
    n1.syscall("fstat", file, read_only).fails("EFAULT")
    n1.syscall("write", file, read_only, 1).gives(1)


@behaviour(_TITLE)
def bad_buffers(n1: Node) -> None:
    call, addresses, null = _caller(n1), _bad_addresses(n1), n1.open("/dev/null", O_RDWR)
    create(n1, "a", "text")
    for bad in addresses:
        file = n1.open("a", O_RDWR)
        for name in ["read", "write", "pread64", "pwrite64"]:
            for descriptor, length in [(file, 2), (file, 0), (NEVER_OPEN, 2), (null, 2)]:
                call(name, descriptor, bad, length)
        for name in ["readv", "writev", "preadv", "pwritev"]:
            for vector, parts in [(bad, 1), (bad, 0), (bad, -1), (n1.words(bad, 2), 1)]:
                call(name, file, vector, parts)
        call("pread64", file, bad, 2, 4)
        n1.lseek(file, 0, SEEK_CUR).gives(0)
        call("pipe2", bad)
        reader, writer = n1.pipe().both()
        n1.set_nonblocking(reader)
        call("read", reader, bad, 1)
        n1.write(writer, "x")
        call("read", reader, bad, 1)
        n1.read(reader, 1).gives("x")


@behaviour(_TITLE)
def bad_addresses_of_sockets(n1: Node) -> None:
    call, addresses, room, listener = _caller(n1), _bad_addresses(n1), n1.words(), listening(n1)
    for bad in addresses:
        socket = n1.socket(AF_INET, SOCK_DGRAM)
        call("bind", socket, bad, 16)
        call("connect", socket, bad, 16)
        call("sendto", socket, room, 1, 0, bad, 16)
        call("getsockname", socket, bad, n1.words(16))
        call("getsockname", socket, room, bad)
        for length in [4, 0]:
            call("setsockopt", socket, SOL_SOCKET, SO_REUSEADDR, bad, length)
        call("getsockopt", socket, SOL_SOCKET, SO_REUSEADDR, bad, n1.words(16))
        call("getsockopt", socket, SOL_SOCKET, SO_REUSEADDR, room, bad)
        call("socketpair", AF_UNIX, SOCK_STREAM, 0, bad)
        connected(n1, n1)
        call("accept4", listener, room, bad)


@behaviour(_TITLE)
def bad_messages(n1: Node) -> None:
    call, room = _caller(n1), n1.words()
    for bad in _bad_addresses(n1):
        for kind in [SOCK_STREAM, SOCK_DGRAM]:
            first, second = n1.socketpair(kind | SOCK_NONBLOCK).both()
            call("getpeername", first, bad, n1.words(16))
            call("getpeername", first, room, bad)
            for name in ["sendmsg", "recvmsg"]:
                # The third and fourth words of a message are its vector and the number of parts.
                for message in [bad, n1.words(0, 0, bad, 1), n1.words(0, 0, n1.words(bad, 1), 1)]:
                    call(name, first, message)
            for buffer in [bad, room]:
                call("sendto", first, buffer, 1)
                call("recvfrom", second, bad, 1)
            call("recvfrom", second, room, 1)
            call("sendto", first, room, 1)
            call("recvfrom", second, room, 1, 0, room, bad)


@behaviour(_TITLE)
def bad_results_about_the_process(n1: Node) -> None:
    call = _caller(n1)
    for bad in _bad_addresses(n1):
        for name in ["uname", "sysinfo", "gettimeofday", "nanosleep"]:
            call(name, bad)
        for name in ["getrusage", "gettimeofday", "clock_gettime"]:
            call(name, 0, bad)
        call("getrlimit", RLIMIT_NOFILE, bad)
        call("setrlimit", RLIMIT_NOFILE, bad)
        call("prlimit64", 0, RLIMIT_NOFILE, bad)
        call("prlimit64", 0, RLIMIT_NOFILE, 0, bad)
        call("nanosleep", n1.words(0, 1000), bad)
        call("rt_sigaction", SIGUSR2, bad, 0, 8)
        call("rt_sigaction", SIGUSR2, 0, bad, 8)
        call("msync", bad, 4096, _MS_SYNC)
        call("madvise", bad, 4096, MADV_RANDOM)
        call("munlock", bad, 1)
