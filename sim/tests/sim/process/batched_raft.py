"""examples/python/raft.py with batches, broken by the Python statement in its first argument.

The statement runs after each step. It sees `nodes`, `node`, `event` and `output`. The second argument is the key of an
input that names its run, or "" to declare no batches. The size of each batch is appended to the file `batches`.
"""

import json
import os
import sys
import time
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[4] / "examples/python"))
import raft  # noqa: E402

STATEMENT = compile(sys.argv[1], "statement", "exec")
RUN_KEY = sys.argv[2]


def answer(runs: dict[int, dict[int, raft.Node]], event: dict[str, Any]) -> dict[str, Any]:
    nodes = runs.setdefault(event.get(RUN_KEY, 0), {})
    if event["type"] == "hello":
        return {"protocol": 1, "name": "batched", "batches": bool(RUN_KEY)}
    if event["type"] == "flush":
        return {"flushed": True}
    if event["type"] == "reset":
        nodes.clear()
        return {}
    if event["type"] == "start":
        nodes[event["node"]] = raft.Node(event)
    if event["node"] not in nodes:
        return {"error": "no such node"}
    node = nodes[event["node"]]
    names = {"os": os, "time": time, "nodes": nodes, "node": node, "event": event, "output": node.step(event)}
    exec(STATEMENT, names)
    return names["output"]


def main() -> None:
    runs: dict[int, dict[int, raft.Node]] = {}
    size = 0
    with open("batches", "a", buffering=1) as sizes:
        for line in sys.stdin:
            event = json.loads(line)
            size += "run" in event
            if event["type"] == "flush":
                print(size, file=sizes)
                size = 0
            print(json.dumps(answer(runs, event)), flush="run" not in event)


main()
