"""An API and its provider. The API does the work that `WORK` names, and is correct with `FIXED`."""

import contextlib
import itertools
import os
import signal
import socket
import sys
import threading
import time
from collections.abc import Callable

FIXED = os.environ["FIXED"]
POOL = threading.Semaphore(10)
STOPPING = threading.Event()
TICKS = itertools.count()
state = {"tick": "", "added": 0, "taken": 0, "done": 0}


def call(request: str, timeout: float | None = 2) -> str:
    with socket.create_connection(("provider", 80), timeout=2) as connection:
        connection.settimeout(timeout)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE, FIXED == "keep-alive")
        connection.sendall(f"{request} HTTP/1.0\r\n\r\n".encode())
        head, _, body = connection.recv(200).decode().partition("\r\n\r\n")
    if not head:
        raise ConnectionError(request)
    return body


def serve(handle: Callable[[str], object]) -> None:
    listener = socket.create_server(("", 80))
    while True:
        with listener.accept()[0] as connection, contextlib.suppress(OSError, IndexError):
            with connection.makefile() as lines:
                head = "".join(itertools.takewhile(str.strip, lines))
            body = handle(head.split()[1])
            connection.sendall(f"HTTP/1.0 200 OK\r\n\r\n{body}".encode())


def provide(path: str) -> object:
    if path == "/take" and state["taken"] < state["added"]:
        state["taken"] += 1
        return "job"
    if path in ("/added", "/done"):
        state[path[1:]] += 1
    return {"/tick": next(TICKS), "/open": state["added"] - state["done"]}.get(path, "")


def answer(path: str) -> object:
    if path != "/quote":
        return state["tick"]
    if not POOL.acquire(blocking=False):
        raise ConnectionError("the pool is empty")
    with contextlib.suppress(OSError) if FIXED else contextlib.nullcontext():
        call("GET /price")
    POOL.release()
    return "quoted"


def poll_without_timeout() -> None:
    while True:
        with contextlib.suppress(OSError):
            state["tick"] = call("GET /tick", 2 if FIXED == "timeout" else None)
        time.sleep(1)


def poll_until_ten_errors() -> None:
    errors = 0
    while FIXED or errors < 10:
        try:
            state["tick"] = call("GET /tick")
            errors = 0
        except OSError:
            errors += 1
        time.sleep(1)


def work() -> None:
    while not STOPPING.is_set():
        with contextlib.suppress(OSError):
            if call("POST /take"):
                time.sleep(0.1)
                call("POST /done")
        STOPPING.wait(4)
    os._exit(0)


def migrate() -> None:
    import sqlite3

    db = sqlite3.connect("/data/api.db", isolation_level=None)
    for version in range(db.execute("PRAGMA user_version").fetchone()[0] + 1, 21):
        steps = f"CREATE TABLE t{version} (id); PRAGMA user_version = {version}"
        db.executescript(f"BEGIN; {steps}; COMMIT" if FIXED or version < 20 else steps)


if sys.argv[1] == "provider":
    serve(provide)
match os.environ["WORK"]:
    case "migrate":
        migrate()
    case "pool":
        pass
    case name:
        if name == "work" and FIXED:
            signal.signal(signal.SIGTERM, lambda *_: STOPPING.set())
        threading.Thread(target=globals()[name], daemon=True).start()
serve(answer)
