"""Programs for host faults and declarations. The first argument names one. With "mistake", some of them have one."""

import asyncio
import contextlib
import os
import socket
import sys
import threading
import time
from pathlib import Path

from seaworthy_sim.aio import serve

HAS_MISTAKE = "mistake" in sys.argv
PAGE = 4096


def connection(host):
    """Between nodes 1 and 2."""
    if host.node.id == 1:
        return socket.create_server(("", 80)).accept()[0]
    time.sleep(0.01)
    return socket.create_connection(("n1", 80))


def send(host):
    """The mistake ignores the count."""
    with connection(host) as stream:
        if host.node.id == 2:
            stream.settimeout(1)
            (stream.send if HAS_MISTAKE else stream.sendall)(bytes(100_000))
        elif (count := len(stream.makefile("rb").read())) != 100_000:
            sys.exit(f"the message has {count} bytes")


def listen(host):
    """The mistake lacks SO_REUSEADDR."""
    if host.node.id == 2:
        return connection(host).recv(1)
    listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, not HAS_MISTAKE)
    listener.bind(("", 80))
    listener.listen()
    listener.accept()[0].close()


def listen_again(host):
    """The mistake lacks SO_REUSEADDR, while a connection of its first listener is open."""
    with connection(host), socket.socket() as listener:
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, not HAS_MISTAKE)
        listener.bind(("", 80))
        time.sleep(0.1)


def heartbeats(host):
    """The mistake expects no error. Node 1 has no socket."""
    with socket.socket(type=socket.SOCK_DGRAM) as sender:
        sender.connect(("n1", 80))
        for _ in range(3 * (host.node.id == 2)):
            with contextlib.suppress(() if HAS_MISTAKE else ConnectionRefusedError):
                sender.send(b"alive")
            time.sleep(0.05)


def keep_alive(host):
    """The mistake sets only the idle time."""
    stream = connection(host)
    stream.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 0)
    options = [(socket.TCP_KEEPIDLE, 1), (socket.TCP_KEEPINTVL, 1), (socket.TCP_KEEPCNT, 3)]
    for name, value in options[:1] if HAS_MISTAKE else options:
        stream.setsockopt(socket.IPPROTO_TCP, name, value)
    stream.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, 1)
    stream.settimeout(20)
    try:
        stream.recv(1)
    except TimeoutError as error:
        if error.errno is None:
            sys.exit("the dead peer is not noticed")


def lease(host):
    """The mistake leaves the end of its lease to a timer, for which a request waits a moment."""
    stream, revoked, end = connection(host), threading.Event(), time.monotonic() + 0.25
    if host.node.id == 2:
        time.sleep(0.3)
        return stream.send(b"x")
    threading.Timer(0.25, revoked.set).start()
    stream.recv(1)
    for _ in range(100):
        time.sleep(0)
    if not revoked.is_set() and (HAS_MISTAKE or time.monotonic() < end):
        sys.exit("it serves after its lease")


def ranges(_):
    """The mistake takes a write with O_DSYNC for a sync of the whole file."""
    if Path("pages").exists():
        if Path("pages").read_bytes()[::PAGE] != b"ab":
            sys.exit("a page is lost")
        return
    plain = os.open("pages", os.O_WRONLY | os.O_CREAT)
    os.write(plain, bytes(2 * PAGE))
    os.fsync(plain)
    os.pwrite(plain, b"a", 0)
    os.pwrite(os.open("pages", os.O_WRONLY | (os.O_DSYNC if HAS_MISTAKE else os.O_SYNC)), b"b", PAGE)


def clocks(_):
    wall, monotonic = time.time(), time.monotonic()
    print("it starts at", time.strftime("%H:%M:%S"))
    asyncio.run(asyncio.sleep(0.3))
    print(f"monotonic {time.monotonic() - monotonic:.2f}, wall {time.time() - wall:.2f}")


def join(host):
    """It ends until node 1 listens. The mistake does not catch the exception."""
    time.sleep(0.05 * (host.node.id == 1))
    with contextlib.suppress(() if HAS_MISTAKE else ConnectionRefusedError):
        connection(host)
        return print("it has joined")
    sys.exit("it cannot join")


def disk(_):
    print("it finds", sorted(os.listdir()))
    Path("written").touch()
    os.sync()


def start(host):
    host.fact("nodes", len(host.nodes))
    globals()[sys.argv[1]](host)
    time.sleep(1000)


serve(
    start,
    name="faults",
    clients=False,
    install=lambda _: Path("installed").touch(),
    supervised="supervised" in sys.argv,
    survives_lost_disk="loses_disks" in sys.argv,
    cluster_sizes=[1] if "alone" in sys.argv else [1, 2],
)
