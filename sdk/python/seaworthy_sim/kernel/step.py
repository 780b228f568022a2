"""The exchange with the simulator: collects the output of a step, and hands out the next input."""

import binascii
import gc
import json
import os
import posix
import re
import sys
from collections import deque
from collections.abc import Callable
from types import FrameType
from typing import BinaryIO, NoReturn

from ..lines import Json

OPERATOR = 100
"""The number of the operator's host. Nodes are below it, and client K is K above it."""

_BYTES_MAX = 4 << 20  # A line of the protocol has at most 16 MiB.
_STEPS_PER_COLLECTION = 500
_MONOTONIC_START = 1_000_000_000  # Programs assume that the time 0 is long ago.
_PACKAGE = os.path.dirname(os.path.dirname(__file__)) + os.sep
_STANDARD_LIBRARY = os.path.dirname(os.__file__) + os.sep

_encode = json.JSONEncoder(
    separators=(",", ":"), allow_nan=False, default=lambda data: binascii.b2a_base64(data, newline=False).decode()
).encode

start: Json = {}
"""The input `start`. It is empty until this process is a host."""
handlers: dict[str, Callable[[Json], object]] = {}
"""For each type of event, and for the input `request`. A handler must not block."""
watchers: list[Callable[[], object]] = []
"""They add to the output at the end of each step."""
output: Json = {}
fires: list[str] = []
now = 0
"""The host's clock, in microseconds. A fault can set it back."""
monotonic = _MONOTONIC_START
last_lines: deque[str] = deque(maxlen=12)

_inputs: BinaryIO
_outputs: BinaryIO
_bytes = 0
_count = 0


def name_of(host: int) -> str:
    return f"n{host}" if host < OPERATOR else "operator" if host == OPERATOR else f"c{host - OPERATOR}"


def ip_of(host: int) -> str:
    return f"10.0.0.{host}" if host < OPERATOR else f"10.0.1.{host - OPERATOR}"


def begin(inputs: BinaryIO, outputs: BinaryIO) -> None:
    global _inputs, _outputs, now, fires
    _inputs, _outputs = inputs, outputs
    start.update(_read())
    now, fires = start["now"], start.get("fires") or []


def add(field: str, item: object) -> None:
    output.setdefault(field, []).append(item)


def call(type_name: str, /, **fields: object) -> None:
    global _bytes
    if isinstance(data := fields.get("data"), bytes):
        _bytes += len(data)
    add("calls", {"type": type_name, **fields})


def send(stream: int, data: bytes) -> None:
    """Consecutive writes to a stream become one call."""
    global _bytes
    last = output["calls"][-1] if "calls" in output else {}
    if last.get("type") != "send" or last["stream"] != stream:
        add("calls", last := {"type": "send", "stream": stream, "data": bytearray()})
    last["data"] += data
    _bytes += len(data)


def is_full() -> bool:
    """Whether a program that writes more must go on in the next step."""
    return _bytes >= _BYTES_MAX


def log(line: str) -> None:
    line = without_addresses(line)
    last_lines.append(line)
    if start and start["host"]["keeps_log"]:
        add("log", line)


def without_addresses(text: str) -> str:
    """Python shows many objects with their address, which does not repeat."""
    return re.sub(r"\b0x[0-9a-f]{9,12}\b", "0x…", text) if "0x" in text else text


def exchange(deadline: int | None) -> None:
    """Ends the step, and begins the next one: at this value of `monotonic`, or earlier."""
    global now, monotonic, fires, _count
    for watcher in watchers:
        watcher()
    _write(None if deadline is None else deadline - monotonic + now)
    line = _read()
    monotonic += max(0, line["now"] - now)
    now, fires = line["now"], line.get("fires") or []
    for event in [line] if line["type"] == "request" else line.get("events", ()):
        handlers[event["type"]](event)
    # The collector's own rhythm depends on all that the process has done before it became a host.
    _count += 1
    if _count % _STEPS_PER_COLLECTION == 0:
        gc.collect()


def _read() -> Json:
    line: Json = json.loads(_inputs.readline().decode() or posix._exit(0))
    return line


def _write(deadline: int | None) -> None:
    global _bytes
    output["deadline"] = deadline
    _outputs.write(f"{_encode(output)}\n".encode())
    _outputs.flush()
    output.clear()
    _bytes = 0


def end(**last_fields: object) -> NoReturn:
    """Ends the process. No further code of the program runs, so none can catch this."""
    if not start:
        ((field, text),) = last_fields.items()
        posix.write(2, f"a module cannot be in `preload`: {field}: {text}\n".encode())
        posix._exit(2)
    output.update(last_fields)
    _write(None)
    while _inputs.readline():
        _write(None)
    posix._exit(0)


def unsupported(name: str) -> NoReturn:
    frame: FrameType | None = sys._getframe()
    while frame and not short_path(frame.f_code.co_filename):
        frame = frame.f_back
    if frame:
        name += f", at {short_path(frame.f_code.co_filename)}:{frame.f_lineno} in {frame.f_code.co_name}"
    end(unsupported=name)


def short_path(path: str) -> str | None:
    """A source file without the folder from which it is imported. None for this package and the standard library."""
    is_standard = path.startswith(_STANDARD_LIBRARY) and "-packages/" not in path
    if is_standard or path.startswith((_PACKAGE, "<")):
        return None
    return min((path.removeprefix(folder + os.sep) for folder in sys.path), key=len)
