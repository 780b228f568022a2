"""A last-writer-wins map that spreads by gossip. It has a bug, which `sweep` finds; the argument --fixed mends it.

Every node takes reads and writes. A write gets a version: the node's logical clock, then its number. Of two writes to
a key, the one with the higher version wins. See "Systems other than Raft" in docs/process-protocol.md.
"""

import sys
from typing import TypedDict

from seaworthy_sim import Json, Node, Request, Start, serve


class Entry(TypedDict):
    value: int
    version: list[int]


class Map(Node):
    def __init__(self, start: Start) -> None:
        super().__init__(start)
        self.entries: dict[str, Entry] = start["disk"]
        self.every(self.settings["election_timeout_min"], self.gossip)
        # The bug: after a restart the clock is behind the versions on the disk.
        self.clock = 0
        if "--fixed" in sys.argv:
            self.clock = max((entry["version"][0] for entry in self.entries.values()), default=0)
        self.show()

    def on_request(self, request: Request) -> None:
        """A reply leaves when all writes so far are durable."""
        token, command = request["token"], request["command"]
        key = command["key"]
        if command["type"] == "read":
            self.reply(token, self.entries[key]["value"] if key in self.entries else None)
            return
        self.clock += 1
        version = [self.clock, self.id]
        if key in self.entries:
            self.note(f"version {version} replaces {self.entries[key]['version']}")
        self.store(key, {"value": command["value"], "version": version})
        self.reply(token, "ok", versions={key: version})

    def on_message(self, sender: int, message: Json) -> None:
        for key, entry in message["entries"].items():
            self.clock = max(self.clock, entry["version"][0])
            if key not in self.entries or self.entries[key]["version"] < entry["version"]:
                self.store(key, entry)
            elif entry["version"] < self.entries[key]["version"]:
                self.mark("ignored an older write")

    def gossip(self) -> None:
        keys = list(self.entries)[:1] if self.fault_point("gossips one key") else list(self.entries)
        for peer in self.peers:
            self.send(peer, "Gossip", entries={key: self.entries[key] for key in keys})

    def store(self, key: str, entry: Entry) -> None:
        self.entries[key] = entry
        self.write(key, entry, text=f"{key} = {entry['value']} at {entry['version']}")
        self.show()

    def show(self) -> None:
        values = {key: entry["value"] for key, entry in self.entries.items()}
        self.show_value(values)
        self.show_versions({key: entry["version"] for key, entry in self.entries.items()})
        self.show_state(f"clock {self.clock}, {values}")


if __name__ == "__main__":
    serve(
        Map,
        name="last_writer_wins.py",
        guarantee="convergence",
        commands=[{"type": "write", "key": "$key", "value": "$random"}, {"type": "read", "key": "$key"}],
        unique_versions=True,
        marks=["ignored an older write"],
        fault_points=["gossips one key"],
    )
