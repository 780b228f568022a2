"""An ordinary server, which knows nothing about the simulator. Requests and answers are lines of JSON.

Each node keeps a version of each key in a journal. A write asks a majority for their versions, and stores a higher one
on a majority. A read stores the highest version that it finds on a majority too, so no later read can see an older one
(Attiya, Bar-Noy and Dolev).
"""

import asyncio
import contextlib
import json
import os
import random
import sys
from collections import defaultdict
from typing import Any

PORT = 7000
Message = dict[str, Any]
# A counter, a random number that orders writes with the same counter, and the value.
Version = tuple[int, int, str]
NO_VERSION = (0, 0, "")

idle_connections: dict[str, list[tuple[asyncio.StreamReader, asyncio.StreamWriter]]] = defaultdict(list)


async def call(host: str, request: Message, timeout: float) -> Message:
    async def exchange() -> Message:
        idle = idle_connections[host]
        reader, writer = idle.pop() if idle else await asyncio.open_connection(host, PORT)
        try:
            writer.write(json.dumps(request).encode() + b"\n")
            answer: Message = json.loads(await reader.readuntil())
        except BaseException:
            # The other connections to this host are probably broken too.
            for _, other in [(reader, writer), *idle_connections.pop(host, [])]:
                other.close()
            raise
        idle_connections[host].append((reader, writer))
        return answer

    return await asyncio.wait_for(exchange(), timeout)


class Store:
    def __init__(self, path: str, hosts: list[str]) -> None:
        self.hosts = hosts
        self.versions: dict[str, Version] = {}
        self.offers: set[asyncio.Task[Version | None]] = set()
        self.journal = open(path, "a+")
        self.journal.seek(0)
        for line in self.journal.readlines():
            # A crash may have torn the line.
            with contextlib.suppress(ValueError):
                key, counter, writer, value = json.loads(line)
                self.versions[key] = counter, writer, value
        # After a kill or a failed sync, a line can be readable but not yet durable.
        for key, version in self.versions.items():
            self.save(key, version)

    async def listen(self, port: int) -> None:
        async with await asyncio.start_server(self.handle, "0.0.0.0", port) as server:
            await server.serve_forever()

    async def handle(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            while True:
                request = json.loads(await reader.readuntil())
                answer = self.on_offer(request) if request["type"] == "offer" else await self.on_client(request)
                writer.write(json.dumps(answer).encode() + b"\n")

    async def on_client(self, request: Message) -> Message:
        try:
            latest = await self.offer_to_majority(request["key"], NO_VERSION)
        except ConnectionError:
            return {"refused": True}
        if request["type"] == "write":
            latest = latest[0] + 1, random.getrandbits(32), request["value"]
        await self.offer_to_majority(request["key"], latest)
        return {"value": latest[2]}

    async def offer_to_majority(self, key: str, version: Version) -> Version:
        """Returns the highest version that these nodes hold afterwards."""
        offers = [asyncio.create_task(self.offer(host, key, version)) for host in self.hosts]
        # The slower offers keep running, and asyncio does not keep a task alive by itself.
        self.offers = {offer for offer in self.offers if not offer.done()} | set(offers)
        kept = []
        for offer in asyncio.as_completed(offers):
            if answer := await offer:
                kept.append(answer)
            if len(kept) > len(self.hosts) // 2:
                return max(kept)
        raise ConnectionError("no majority has answered")

    async def offer(self, host: str, key: str, version: Version) -> Version | None:
        try:
            answer = await call(host, {"type": "offer", "key": key, "version": version}, timeout=0.5)
        except (OSError, EOFError) as error:
            print(f"no answer from {host}: {error!r}")
            return None
        return tuple(answer["version"])

    def on_offer(self, request: Message) -> Message:
        """Keeps the offered version if it is higher, and replies with the version that the node now holds."""
        key, offered = request["key"], tuple(request["version"])
        if offered > self.versions.get(key, NO_VERSION):
            print(f"storing {key}={offered[2]}")
            self.save(key, offered)
        return {"version": self.versions.get(key, NO_VERSION)}

    def save(self, key: str, version: Version) -> None:
        self.versions[key] = version
        try:
            self.journal.write(f"\n{json.dumps([key, *version])}\n")
            # The bug: a power loss can still undo the write. To fix it, add os.fsync(self.journal) after the flush.
            self.journal.flush()
        except OSError as error:
            print(f"cannot write the journal: {error}", file=sys.stderr)
            os._exit(1)
