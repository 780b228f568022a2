"""Programs with sockets. A dialogue talks to the servers of `listen`, which may be on another host."""

import asyncio
import contextlib
import hashlib
import os
import socket
import struct
import time
import urllib.request
from typing import NamedTuple

from outcomes import awaited, outcome

LARGE = bytes(range(256)) * 4096
_kept = []


class Ports(NamedTuple):
    tcp: int = 0
    udp: int = 0
    closed: int = 0


class Echo(asyncio.DatagramProtocol):
    def connection_made(self, transport):
        self.transport = transport

    def datagram_received(self, data, sender):
        self.transport.sendto(data.upper(), sender)


async def handle(reader, writer):
    with contextlib.closing(writer):
        match (await reader.readline()).split()[0]:
            case b"digest":
                writer.write(hashlib.sha1(await reader.read()).hexdigest().encode())
            case b"large":
                writer.writelines([LARGE, LARGE])
                await writer.drain()
            case b"reset":
                writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            case b"stall":
                _kept.append(writer.get_extra_info("socket").dup())
            case b"GET":
                await reader.readuntil(b"\r\n\r\n")
                writer.write(b"HTTP/1.0 200 OK\r\n\r\nhello")


async def listen(host, ports=None):
    ports = ports or Ports()
    server = await asyncio.start_server(handle, host, ports.tcp)
    transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(Echo, local_addr=(host, ports.udp))
    closed = socket.socket()
    closed.bind((host, ports.closed))
    _kept.extend([server, transport, closed])
    return Ports(server.sockets[0].getsockname()[1], transport.get_extra_info("sockname")[1], closed.getsockname()[1])


@contextlib.asynccontextmanager
async def asked(host, ports, request):
    reader, writer = await asyncio.open_connection(host, ports.tcp)
    writer.write(request + b"\n")
    yield reader, writer
    writer.transport.abort()


async def half_closed_upload(host, ports):
    async with asked(host, ports, b"digest") as (reader, writer):
        writer.write(LARGE)
        await writer.drain()
        writer.write_eof()
        yield await reader.read(), reader.at_eof()
        yield writer.get_extra_info("peername")[1] == ports.tcp


async def download(host, ports):
    async with asked(host, ports, b"large") as (reader, _):
        yield await reader.readexactly(2 * len(LARGE)) == 2 * LARGE
        yield await awaited(reader.readexactly(1))


async def refusal_and_reset(host, ports):
    yield await awaited(asyncio.open_connection(host, ports.closed))
    async with asked(host, ports, b"reset") as (reader, _):
        yield await awaited(reader.read())


async def stalled_reader(host, ports):
    async with asked(host, ports, b"stall") as (reader, writer):
        writer.write(64 * LARGE)
        yield await awaited(asyncio.wait_for(writer.drain(), 0.1))
        yield await awaited(asyncio.wait_for(reader.read(1), 0.01))


async def writes_after_the_end(host, ports):
    def talk():
        with socket.create_connection((host, ports.tcp)) as connection:
            connection.sendall(b"close\n")
            seen = [connection.recv(10), connection.send(b"a")]
            # The reset for that byte needs a round trip.
            while (sent := outcome(connection.send, b"b")) == 1:
                time.sleep(0.001)
            return [*seen, sent, connection.recv(10)]

    yield await asyncio.to_thread(talk)


async def datagrams(host, ports):
    def talk():
        with socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.sendto(b"abc", (host, ports.udp))
            seen = [udp.recv(9, socket.MSG_PEEK), udp.recvfrom(9)[1][1] == ports.udp]
            udp.connect((host, ports.udp))
            udp.send(b"too long")
            seen += [outcome(udp.send, bytes(70_000)), udp.recv(3)]
            udp.settimeout(0.01)
            return [*seen, outcome(udp.recv, 9)]

    yield await asyncio.to_thread(talk)


async def blocking_http_client(host, ports):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    yield await asyncio.to_thread(lambda: opener.open(f"http://{host}:{ports.tcp}/").read())


async def states_of_a_socket():
    with socket.socket() as first, socket.socket() as second:
        yield first.family, first.type, first.getsockname(), first.gettimeout(), first.getblocking()
        yield [outcome(call) for call in [first.getpeername, first.accept, lambda: first.recv(1)]]
        yield outcome(first.send, b"a"), outcome(first.bind, ("127.0.0.1", -1))
        first.bind(("127.0.0.1", 0))
        first.listen()
        yield outcome(second.bind, first.getsockname()), outcome(first.bind, ("127.0.0.1", 0))
        first.setblocking(False)
        yield outcome(first.accept), first.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN)
        first.setblocking(True)
        second.connect(first.getsockname())
        accepted, address = first.accept()
        yield address == second.getsockname(), outcome(second.connect, first.getsockname())
        second.sendall(b"unread")
        yield accepted.recv(2, socket.MSG_WAITALL)
        accepted.close()
        yield outcome(second.recv, 1), outcome(second.send, b"a")
    yield first.fileno(), outcome(first.recv, 1)
    with socket.socket() as unconnected:
        yield outcome(unconnected.shutdown, socket.SHUT_WR)


async def refused_datagram():
    with socket.socket(type=socket.SOCK_DGRAM) as udp, socket.socket(type=socket.SOCK_DGRAM) as peer:
        peer.bind(("127.0.0.1", 0))
        yield outcome(udp.send, b"a")
        udp.connect(peer.getsockname())
        peer.close()
        yield udp.send(b"a"), outcome(udp.recv, 1)


async def pairs_and_pipes():
    first, second = socket.socketpair()
    with first, second, second.makefile() as lines:
        await asyncio.get_running_loop().sock_sendall(first, b"one\ntwo")
        first.close()
        yield lines.readlines(), outcome(second.send, b"a")
    reading, writing = os.pipe()
    os.set_blocking(reading, False)
    yield outcome(os.read, reading, 9), os.write(writing, b"abc"), os.close(writing)
    yield os.read(reading, 9), os.read(reading, 9), os.close(reading)


async def names():
    yield socket.getaddrinfo("127.0.0.1", 80, type=socket.SOCK_STREAM), socket.gethostbyname("localhost")
    yield socket.getaddrinfo(None, "80", socket.AF_INET, socket.SOCK_DGRAM, flags=socket.AI_PASSIVE)


DIALOGUES = [half_closed_upload, download, refusal_and_reset, stalled_reader, writes_after_the_end]
DIALOGUES += [datagrams, blocking_http_client]
PROGRAMS = [states_of_a_socket, refused_datagram, pairs_and_pipes, names]
