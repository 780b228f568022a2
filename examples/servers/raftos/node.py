"""RaftOS, unchanged, with its own UDP transport and files. It is a library, so this adds a port for clients."""

import asyncio
import contextlib
import json

import raftos
from seaworthy_sim.aio import Client, Host, Operation, Refused, serve

# RaftOS is written for Python 3.5, and uses two features that asyncio has lost since.
vars(asyncio.futures)["InvalidStateError"] = asyncio.InvalidStateError
raftos.server.asyncio = type("asyncio", (), {**vars(asyncio), "Queue": lambda loop: asyncio.Queue()})


async def start(host: Host) -> None:
    raftos.configure({"log_path": "/data/raftos", "heartbeat_interval": host.settings["heartbeat_interval"] / 1e6})
    raftos.configure({"serializer": raftos.serializers.JSONSerializer, "cryptor": raftos.cryptors.DummyCryptor})
    await raftos.register(f"{host.node.ip}:8000", cluster=[f"{peer.ip}:8000" for peer in host.peers])
    state = raftos.server.Node.nodes[0].state
    host.watch_leader(lambda: isinstance(state.state, raftos.state.Leader))
    raftos.config.on_leader = lambda: host.fact(f"the leader of term {state.storage.term}", host.node.name)
    await asyncio.start_server(answer, port=7000)


async def answer(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.closing(writer):
        kind, key, value = json.loads(await reader.readuntil())
        # RaftOS answers a read from the leader's memory. A write before it confirms that this node still leads.
        try:
            await raftos.State.set_value(key if kind == "write" else "barrier", value)
        except raftos.exceptions.NotALeaderException:
            writer.write(b"refused")
            return
        with contextlib.suppress(raftos.exceptions.NotALeaderException):
            writer.write(b"=" + (await raftos.Replicated(key).get() or "").encode())


async def perform(client: Client, op: Operation) -> bytes:
    reader, writer = await asyncio.wait_for(asyncio.open_connection(op.node.ip, 7000), 1)
    with contextlib.closing(writer):
        writer.write(json.dumps([op.type, op.key, op.value]).encode() + b"\n")
        reply = await asyncio.wait_for(reader.read(), 2)
    if not reply.startswith(b"="):
        raise Refused() if reply else EOFError()
    return reply[1:]


timeouts = {"heartbeat_interval": 50_000, "election_timeout_min": 250_000, "election_timeout_max": 750_000}
serve(start, perform, name="raftos", guarantee="linearizability", timeouts=timeouts, preload=["raftos"],
      unsupported_faults=["corrupt_disk", "fill_disk"])
