"""Programs with single calls whose result is easy to get wrong."""

import fcntl
import io
import os
import select
import selectors
import signal
import socket
import threading
import time

from outcomes import outcome


def _pair():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        client = socket.create_connection(listener.getsockname())
        return client, listener.accept()[0]


async def holes():
    """File systems differ in their blocks, so it counts whole MiB."""
    fd = os.open("holes", os.O_RDWR | os.O_CREAT)

    def sizes():
        return os.fstat(fd).st_size, os.fstat(fd).st_blocks >> 11

    yield os.pwrite(fd, b"x", 9 << 30), sizes(), os.pread(fd, 3, (9 << 30) - 1)
    yield os.lseek(fd, 0, os.SEEK_DATA), os.lseek(fd, 0, os.SEEK_HOLE), os.lseek(fd, 9 << 30, os.SEEK_HOLE)
    yield os.ftruncate(fd, 20 << 30), sizes(), outcome(os.lseek, fd, 10 << 30, os.SEEK_DATA)
    yield os.posix_fallocate(fd, 30 << 30, 2 << 20), sizes(), outcome(os.posix_fallocate, fd, 0, 0)
    yield os.ftruncate(fd, (30 << 30) + (1 << 20)), sizes(), os.ftruncate(fd, 1), sizes(), os.pread(fd, 9, 0)
    os.remove("holes")


async def modes_and_time_of_writes():
    previous, began = os.umask(0o077), time.monotonic()
    with open("secret", "wb", 0) as file:
        file.write(bytes(1 << 20))
    yield previous, os.umask(previous), os.stat("secret").st_mode, time.monotonic() > began


async def polling_the_clock():
    for clock in [time.time, time.monotonic]:
        end = clock() + 0.01
        while clock() < end:
            pass
        yield clock() < end + 60


async def time_wait():
    for reuses in [0, 1]:
        client, accepted = _pair()
        address = accepted.getsockname()
        accepted.close()
        client.recv(1)
        client.close()
        with socket.socket() as again:
            again.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, reuses)
            yield outcome(again.bind, address)


async def poll():
    client, accepted = _pair()
    poller = select.poll()
    poller.register(accepted, select.POLLIN)
    yield poller.poll(1), client.send(b"x"), [events for _, events in poller.poll()]
    poller.modify(accepted, select.POLLOUT)
    yield [events for _, events in poller.poll()], outcome(poller.unregister, client), outcome(poller.modify, client, 1)
    with selectors.PollSelector() as selector:
        selector.register(accepted, selectors.EVENT_READ, "data")
        yield [(key.data, events) for key, events in selector.select()]


async def large_writes():
    client, accepted = _pair()
    with open("sent", "w+b", 0) as file:
        file.write(b"abc")
        yield os.sendfile(client.fileno(), file.fileno(), 1, 9), accepted.recv(9), file.tell()
    client.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 4096)
    client.setblocking(False)
    yield client.send(bytes(250_000)) < 250_000
    reader, writer = os.pipe()
    thread = threading.Thread(target=lambda: list(iter(lambda: os.read(reader, 1 << 20), b"")))
    thread.start()
    yield os.write(writer, bytes(300_000)), os.close(writer), thread.join()


async def wrong_arguments():
    """None of these is an internal error."""
    fd, (client, _) = os.open("arguments", os.O_RDWR | os.O_CREAT), _pair()
    calls = [(os.write, fd, "text"), (os.pwrite, fd, b"x", 1.5), (os.pwrite, fd, 5, 0), (os.read, fd, None)]
    calls += [(os.read, "fd", 1), (os.lseek, fd, 1.5, 0), (os.ftruncate, fd, 1.5), (os.fsync, None), (os.fsync, fd, 1)]
    calls += [(os.open, "arguments", "r"), (os.mkdir, "folder", "mode"), (os.truncate, "arguments", None)]
    calls += [(os.stat, "a\0"), (os.rename, "arguments", None), (os.utime, "arguments", 5), (os.chmod, "arguments")]
    calls += [(open, "arguments", "r", -1, "no such encoding"), (open, os.devnull, "r", -1, "no such encoding")]
    calls += [(io.FileIO, None), (fcntl.flock, fd, "lock"), (time.sleep, "1"), (time.sleep, -1), (os.urandom, -1)]
    calls += [(client.send, "text"), (client.recv, -1), (client.recv_into, b"x"), (client.settimeout, -1)]
    calls += [(client.setsockopt, 1, 2, "x"), (client.sendto, b"x"), (socket.socket().bind, "address")]
    calls += [(socket.socket().bind, (None, 1)), (socket.socket().bind, ("", -1)), (socket.gethostbyname, None)]
    calls += [(select.select, [None], [], []), (signal.signal, 1000, print), (threading.Lock().release,)]
    for call in calls:
        yield outcome(*call)


PROGRAMS = [holes, modes_and_time_of_writes, polling_the_clock, time_wait, poll, large_writes, wrong_arguments]
