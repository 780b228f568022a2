"""Programs with the streams of asyncio and the objects of `socket`. A dialogue talks to the servers of `listen`."""

import asyncio
import contextlib
import hashlib
import socket
import struct
import urllib.request
from typing import NamedTuple

from .outcomes import awaited, outcome

LARGE = bytes(range(256)) * 4096
_kept = []


class Ports(NamedTuple):
    tcp: int
    udp: int
    closed: int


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


async def listen(host):
    server = await asyncio.start_server(handle, host, 0)
    transport, _ = await asyncio.get_running_loop().create_datagram_endpoint(Echo, local_addr=(host, 0))
    closed = socket.socket()
    closed.bind((host, 0))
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


async def datagrams(host, ports):
    def talk():
        with socket.socket(type=socket.SOCK_DGRAM) as udp:
            udp.sendto(b"abc", (host, ports.udp))
            seen = [udp.recv(9)]
            udp.settimeout(0.01)
            return [*seen, outcome(udp.recv, 9)]

    yield await asyncio.to_thread(talk)


async def blocking_http_client(host, ports):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    yield await asyncio.to_thread(lambda: opener.open(f"http://{host}:{ports.tcp}/").read())


async def attributes():
    with socket.socket() as tcp:
        yield tcp.family, tcp.type, tcp.gettimeout(), tcp.getblocking(), outcome(tcp.bind, ("127.0.0.1", -1))
    yield tcp.fileno(), outcome(tcp.recv, 1)


async def pairs():
    first, second = socket.socketpair()
    with first, second, second.makefile() as lines:
        await asyncio.get_running_loop().sock_sendall(first, b"one\ntwo")
        first.close()
        yield lines.readlines()


async def names():
    yield socket.getaddrinfo("127.0.0.1", 80, type=socket.SOCK_STREAM), socket.gethostbyname("localhost")
    yield socket.getaddrinfo(None, "80", socket.AF_INET, socket.SOCK_DGRAM, flags=socket.AI_PASSIVE)


async def dialogues():
    ports = await listen("127.0.0.1")
    for dialogue in [half_closed_upload, download, refusal_and_reset, stalled_reader, datagrams, blocking_http_client]:
        async for seen in dialogue("127.0.0.1", ports):
            yield seen


PROGRAMS = [dialogues, attributes, pairs, names]
