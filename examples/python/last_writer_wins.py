"""A last-writer-wins map that spreads by gossip. It has a bug, which `sweep` finds; the argument --fixed mends it.

Every node takes reads and writes. A write gets a version: the node's logical clock, then its number. Of two writes to
a key, the one with the higher version wins. See "Systems other than Raft" in docs/process-protocol.md.
"""

import json
import sys
from typing import Any, TypedDict

Json = dict[str, Any]


class Entry(TypedDict):
    value: int
    version: list[int]


HELLO: Json = {
    "protocol": 1,
    "name": "last_writer_wins.py",
    "guarantee": "convergence",
    "commands": [{"type": "write", "key": "$key", "value": "$random"}, {"type": "read", "key": "$key"}],
    "unique_versions": True,
    "marks": ["ignored an older write"],
    "fault_points": ["gossips one key"],
    "batches": True,
}


class Node:
    def __init__(self, start: Json) -> None:
        self.id: int = start["node"]
        self.peers: list[int] = [node for node in start["nodes"] if node != self.id]
        self.entries: dict[str, Entry] = start["disk"]
        self.interval: int = start["settings"]["election_timeout_min"]
        self.deadline: int = start["now"] + self.interval
        self.output: Json = {}
        # The bug: after a restart the clock is behind the versions on the disk.
        self.clock = 0
        if "--fixed" in sys.argv:
            self.clock = max((entry["version"][0] for entry in self.entries.values()), default=0)

    def step(self, event: Json) -> Json:
        self.output = {}
        if event["type"] == "request":
            self.answer(event["token"], event["command"])
        elif event["type"] == "message":
            self.merge(event["message"]["entries"])
        elif event["type"] == "timeout":
            self.deadline = event["now"] + self.interval
            self.gossip(event.get("fires", []))
        # Fields that are left out keep their last value.
        if event["type"] == "start" or "writes" in self.output:
            values = {key: entry["value"] for key, entry in self.entries.items()}
            self.output["value"] = values
            self.output["versions"] = {key: entry["version"] for key, entry in self.entries.items()}
            self.output["state_text"] = f"clock {self.clock}, {values}"
        return self.output | {"deadline": self.deadline}

    def answer(self, token: int, command: Json) -> None:
        """A reply leaves when all writes so far are durable."""
        key = command["key"]
        if command["type"] == "read":
            self.add("replies", {"token": token, "answer": self.entries[key]["value"] if key in self.entries else None})
            return
        self.clock += 1
        version = [self.clock, self.id]
        if key in self.entries:
            self.add("notes", f"version {version} replaces {self.entries[key]['version']}")
        self.store(key, {"value": command["value"], "version": version})
        self.add("replies", {"token": token, "answer": "ok", "versions": {key: version}})

    def merge(self, entries: dict[str, Entry]) -> None:
        for key, entry in entries.items():
            self.clock = max(self.clock, entry["version"][0])
            if key not in self.entries or self.entries[key]["version"] < entry["version"]:
                self.store(key, entry)
            elif entry["version"] < self.entries[key]["version"]:
                self.add("marks", "ignored an older write")

    def gossip(self, fires: list[str]) -> None:
        self.add("asked", "gossips one key")
        keys = list(self.entries)[:1] if "gossips one key" in fires else list(self.entries)
        for peer in self.peers:
            self.add("sends", {"to": peer, "type": "Gossip", "entries": {key: self.entries[key] for key in keys}})

    def store(self, key: str, entry: Entry) -> None:
        self.entries[key] = entry
        self.add("writes", {"key": key, "value": entry, "text": f"{key} = {entry['value']} at {entry['version']}"})

    def add(self, field: str, item: Json | str) -> None:
        self.output.setdefault(field, []).append(item)


def serve() -> None:
    runs: dict[int, dict[int, Node]] = {}
    for line in sys.stdin:
        event: Json = json.loads(line)
        output: Json = {}
        if event["type"] == "hello":
            output = HELLO
        elif event["type"] == "flush":
            output = {"flushed": True}
        elif event["type"] == "reset":
            runs.pop(event.get("run", 0), None)
        else:
            nodes = runs.setdefault(event.get("run", 0), {})
            if event["type"] == "start":
                nodes[event["node"]] = Node(event)
            output = nodes[event["node"]].step(event)
        print(json.dumps(output), flush="run" not in event)


if __name__ == "__main__":
    serve()
