"""A server whose node 1 runs the function that the first argument names. It has no real counterpart."""

import asyncio
import contextlib
import datetime
import importlib
import mmap
import os
import random
import secrets
import signal
import socket
import sqlite3
import ssl
import sys
import threading
import time
import uuid
from pathlib import Path

from seaworthy_sim.aio import Refused, serve

AT_IMPORT = uuid.uuid4().hex


async def identity(host):
    print(socket.gethostname(), host.node.ip, socket.gethostbyname(host.peers[0].name), os.getcwd(), os.listdir())


async def repeats(host):
    class Peer:
        pass

    peers = {Peer(): number for number in range(20)}
    tasks = {asyncio.ensure_future(asyncio.to_thread(time.sleep, 0.01)): number for number in range(8)}
    done, _ = await asyncio.wait(tasks)
    orders = [peers[peer] for peer in set(peers)], [tasks[task] for task in done], list(set("abcdefgh"))
    numbers = random.random(), random.Random().random(), secrets.token_hex(4), os.urandom(4), os.getpid(), AT_IMPORT
    host.note(f"seen {orders} {numbers} {time.time()} {datetime.datetime.now()} {Peer()}")


async def survives(host):
    print("found", {path.name: path.stat().st_size for path in sorted(Path().iterdir())})
    with open("temporary", "wb") as file:
        file.write(bytes(range(256)) * 40_000)
        file.flush()
        os.fsync(file)
    os.replace("temporary", "large")


async def writes(host):
    with open("log", "ab", buffering=0) as file:
        while True:
            try:
                file.write(bytes(5000))
                await asyncio.to_thread(os.fsync, file)
            except OSError as error:
                print(error)
            await asyncio.sleep(0.05)


async def sync_blocks_the_loop(host):
    with open("log", "w") as file:
        for sync in [lambda: asyncio.sleep(0, os.fsync(file)), lambda: asyncio.to_thread(os.fsync, file)]:
            before = time.monotonic()
            asyncio.get_running_loop().call_soon(lambda since=before: print("waited", time.monotonic() > since))
            await sync()


async def graceful(host):
    stop = asyncio.Event()
    asyncio.get_running_loop().add_signal_handler(signal.SIGTERM, stop.set)
    await stop.wait()
    print("stopping", end="")


async def idle(host):
    pass


async def _fail():
    raise ValueError("it has gone wrong")


async def dropped_task(host):
    asyncio.create_task(_fail())


async def held_task(host):
    host.task = asyncio.create_task(_fail())
    await asyncio.Future()


async def own_handler(host):
    asyncio.get_running_loop().set_exception_handler(lambda _, context: print("ignored", context["exception"]))
    await held_task(host)


async def own_handler_of_faults(host):
    asyncio.get_running_loop().set_exception_handler(lambda _, context: print("ignored", context["exception"]))
    await broken_connection(host)


async def broken_connection(host):
    asyncio.create_task(asyncio.open_connection("n2", 1))


async def callback(host):
    asyncio.get_running_loop().call_later(0.1, lambda: 1 / 0)


async def thread(host):
    threading.Thread(target=lambda: {}["key"]).start()


async def exits(host):
    sys.exit("its last words")


async def segfault(host):
    await asyncio.sleep(0.1)
    importlib.import_module("ctypes").string_at(0)


async def wrong_watcher(host):
    host.watch_leader(lambda: host.no_such_field)
    with contextlib.suppress(AttributeError):
        time.sleep(1)


async def subprocess(host):
    await asyncio.create_subprocess_exec("true")


async def real_file(host):
    open(Path(sys.argv[2], "outside"), "w")


async def database(host):
    sqlite3.connect("/data/database")


async def mapped(host):
    with open("mapped", "w+") as file:
        mmap.mmap(file.fileno(), 1)


async def tls(host):
    ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), ssl.MemoryBIO())


async def unix_socket(host):
    await asyncio.start_unix_server(print, "socket")


async def watched(host):
    value = []
    host.watch_leader(lambda: host.node.id == 3)
    host.watch_value(lambda: value)
    await asyncio.start_server(lambda _, writer: value.append(writer.get_extra_info("peername")[0]), port=1)


async def connect(_, node):
    await asyncio.open_connection(node.name, 1)


async def perform(client, op):
    if sys.argv[1] == "refusing":
        raise Refused("not now")
    if sys.argv[1] == "timing_out":
        raise TimeoutError
    return op.no_such_field


async def start(host):
    host.fact("nodes", len(host.nodes))
    if host.node.id == 1:
        await globals().get(sys.argv[1], idle)(host)


if sys.argv[1] == "watched":
    serve(watched, name="hosts", guarantee="convergence", clients=False, operator_commands={"connect": connect})
elif sys.argv[1] in globals():
    serve(start, name="hosts", clients=False, install=lambda _: Path("installed").write_text("text"))
else:
    serve(start, perform, name="hosts", guarantee="linearizability")
