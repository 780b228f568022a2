"""The loop that answers the lines of the simulator."""

import json
import os
import random
import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, Any, BinaryIO, Protocol

from .errors import describe
from .lines import Hello, Json

if TYPE_CHECKING:
    from typing_extensions import Unpack

_encode = json.JSONEncoder(separators=(",", ":"), allow_nan=False).encode


class Steps(Protocol):
    """A `Node`, a `RaftNode`, or an object that makes the outputs of the protocol itself."""

    def step(self, event: Json, /) -> Json | list[Json]: ...


def serve(new_node: Callable[[Any], Steps], *, name: str, **hello: Unpack[Hello]) -> None:
    """Answers the simulator until stdin closes. `new_node`, usually a class, is called for each start of a node.

    What the program prints goes to the trace, and an exception fails the run. Unless PYTHONHASHSEED is a number, the
    program first starts again with it, because the order of a set of strings would differ between processes.
    """
    if sys.stdin.isatty():
        sys.exit(f"this program is for the simulator: seaworthy --system '{' '.join(sys.orig_argv)}' sweep")
    if not os.environ.get("PYTHONHASHSEED", "").isdigit():
        os.execve(sys.executable, [sys.executable, *sys.orig_argv[1:]], os.environ | {"PYTHONHASHSEED": "0"})
    server = _Server(new_node, {"protocol": 1, "name": name, "batches": True, **hello})
    if "SEAWORTHY_BREAK" in os.environ:
        server.hello["has_debugger"] = True
    with _take_stdout() as outputs:
        for line in sys.stdin.buffer:
            event = json.loads(line.decode())
            try:
                output = _encode(server.debug(event) if "break" in event else server.answer(event))
            except Exception as error:
                output = _encode({"error": describe(error, _shown_path)})
            outputs.write(f"{output}\n".encode())
            if not event.get("run"):
                sys.stderr.flush()
                outputs.flush()


class _Server:
    def __init__(self, new_node: Callable[[Any], Steps], hello: Json) -> None:
        self.new_node = new_node
        self.hello = hello
        self.runs: dict[int, dict[int, _RunningNode]] = {}

    def answer(self, event: Json) -> Json | list[Json]:
        kind, run = event["type"], event.get("run") or 0
        if kind == "hello":
            return self.hello
        if kind == "flush":
            return {"flushed": True}
        if kind == "reset":
            for node in self.runs.pop(run, {}).values():
                node.close()
            return {}
        nodes, number = self.runs.setdefault(run, {}), event["node"]
        if kind == "start":
            if number in nodes:
                nodes.pop(number).close()
            nodes[number] = _RunningNode(self.new_node, event)
        if number not in nodes:
            return {"error": f"node {number} has not been started"}
        return nodes[number].step(event)

    def debug(self, event: Json) -> Json | list[Json]:
        # Few processes need pdb, which is slow to load.
        from .debugger import debug

        return debug(lambda: self.answer(event), event.pop("break"))


class _RunningNode:
    """A node, for each of whose steps the module `random` is seeded: libraries use it, and all nodes share it."""

    def __init__(self, new_node: Callable[[Any], Steps], start: Json) -> None:
        self.seed: int = start["seed"]
        self.seed_module()
        self.node = new_node(start)

    def seed_module(self) -> None:
        self.seed += 1 << 32
        random.seed(self.seed)

    def step(self, event: Json) -> Json | list[Json]:
        self.seed_module()
        return self.node.step(event)

    def close(self) -> None:
        if hasattr(self.node, "close"):
            self.node.close()


def _take_stdout() -> BinaryIO:
    """The pipe to the simulator. All other code, also in C, prints to stderr afterwards."""
    pipe = open(os.dup(1), "wb", buffering=1 << 16)
    os.dup2(2, 1)
    sys.stdout.flush()
    sys.stdout = sys.stderr
    return pipe


def _shown_path(path: str) -> str | None:
    return None if os.path.dirname(path) == os.path.dirname(__file__) else path.removeprefix(sys.path[0] + os.sep)
