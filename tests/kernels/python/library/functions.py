"""Programs with single functions whose result is easy to get wrong."""

import fcntl
import io
import os
import select
import selectors
import signal
import socket
import threading
import time

from .outcomes import outcome


def _pair():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        client = socket.create_connection(listener.getsockname())
        return client, listener.accept()[0]


async def polling_the_clock():
    for clock in [time.time, time.monotonic]:
        end = clock() + 0.01
        while clock() < end:
            pass
        yield clock() < end + 60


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


PROGRAMS = [polling_the_clock, poll, wrong_arguments]
