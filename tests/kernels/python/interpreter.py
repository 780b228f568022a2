"""The interpreter of plans in Python. ../README.md describes plans and calls.

Usage: interpreter.py PLAN            on Linux, in the working directory
       interpreter.py serve FOLDER    as a server. The injected bug names the folder in it with n1.json and n2.json.
"""

import json
import os
import sys
import threading
import time
import zlib
from typing import Any

from calls import CALLS

_BYTES_MAX, _PIECE_MAX = 64, 400


class Background(threading.Thread):
    def __init__(self, *words: Any) -> None:
        super().__init__(daemon=True)
        self.words = words
        self.start()

    def run(self) -> None:
        self.result = perform(*self.words)

    def finish(self) -> object:
        self.join()
        return self.result


def until_error(*words: Any) -> OSError:
    while not isinstance(result := perform(*words), OSError):
        time.sleep(0.001)
    return result


_ALL_CALLS = CALLS | {"start": Background, "join": Background.finish, "until_error": until_error}


def perform(name: str, *arguments: Any) -> object:
    try:
        return _ALL_CALLS[name](*arguments)
    except OSError as error:
        return error


def shown(value: object) -> object:
    """Gets the values that JSON lacks."""
    if isinstance(value, bytes) and len(value) > _BYTES_MAX:
        return f"{len(value)} bytes with the CRC {zlib.crc32(value)}"
    if isinstance(value, bytes):
        return value.decode()
    return {"error": value.errno} if isinstance(value, OSError) else None


def follow(plan: str) -> None:
    with open(plan) as file:
        starts = json.load(file)
    start = 0
    while perform("mkdir", f"start-{start}"):
        start += 1
    results: dict[str, object] = {}
    for number, name, *words in starts[start]:
        if name not in _ALL_CALLS:
            print(f"step {number}: {{}}|")
            return
        arguments = [results.get(word, word) for word in words]
        failure = next((each for each in arguments if isinstance(each, OSError)), None)
        results[f"${number}"] = result = failure or perform(name, *arguments)
        text = json.dumps(result, default=shown)
        for offset in range(0, len(text), _PIECE_MAX):
            print(f"step {number}: {text[offset : offset + _PIECE_MAX]}|")


def follow_on_host(host: Any) -> None:
    follow(f"{sys.argv[2]}/{host.bugs[0]}/{host.node.name}.json")
    # An exit would be a violation.
    threading.Event().wait()


if sys.argv[1] == "serve":
    from seaworthy_sim.aio import serve

    serve(follow_on_host, name="interpreter", clients=False, bugs=sorted(os.listdir(sys.argv[2])))
else:
    follow(sys.argv[1])
