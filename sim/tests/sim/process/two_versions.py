"""A primary with backups, in two versions. The arguments are `old` or `new`, and the mistakes of that version.

The new version stores and sends its commands in a shorter form. It reads both forms, and sends the short one only to a
node that has said that it knows it.
"""

import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parents[4] / "sdk" / "python"))

from seaworthy_sim import Json, Node, Request, Start, serve

IS_NEW, MISTAKES = sys.argv[1] == "new", sys.argv[2:]
PRIMARY = 1


def encode(command: Json, is_short: bool) -> Json:
    return [command["type"], command["key"], command.get("value")] if is_short else command


def decode(entry: Json) -> Json:
    if IS_NEW and isinstance(entry, list):
        return {"type": entry[0], "key": entry[1], "value": entry[2]}
    return {"type": entry["type"], "key": entry["key"], "value": entry.get("value")}


class PrimaryBackup(Node):
    def __init__(self, start: Start) -> None:
        super().__init__(start)
        stored = [start["disk"][str(index)] for index in range(len(start["disk"]))]
        if "stored_format" in MISTAKES:
            stored = [[entry[0], entry[1], entry[2]] for entry in stored]
        self.log = [decode(entry) for entry in stored]
        self.applied = 0
        self.registers: dict[str, Json] = {}
        self.stored = dict.fromkeys(self.peers, 0)
        self.knows_short_form = dict.fromkeys(self.peers, "message" in MISTAKES)
        self.waiting: dict[int, int] = {}
        self.leads = self.id == PRIMARY
        if self.leads:
            self.every(self.settings["heartbeat_interval"], self.heartbeat)

    def on_request(self, request: Request) -> None:
        if not self.leads:
            self.refuse(request["token"], leader=PRIMARY)
            return
        self.waiting[len(self.log)] = request["token"]
        command = decode(request["command"])
        # This version marks a plain read with a value. To it, a read without one also clears the register.
        if "meaning" in MISTAKES and command["type"] == "read":
            command["value"] = 1
        self.append(command)
        for backup in self.peers:
            self.send_entries(backup, len(self.log) - 1)

    def on_message(self, sender: int, message: Json) -> None:
        if message["type"] == "Append":
            for index, entry in enumerate(message["entries"], message["first"]):
                if index == len(self.log):
                    self.append(decode(entry))
            self.apply(message["commit"])
            self.send(sender, "Stored", length=len(self.log), **({"short": True} if IS_NEW else {}))
        else:
            self.knows_short_form[sender] |= IS_NEW and "short" in message
            self.stored[sender] = max(self.stored[sender], message["length"])
            self.apply(min(self.stored.values()))

    def heartbeat(self) -> None:
        for backup, length in self.stored.items():
            self.send_entries(backup, length)

    def send_entries(self, backup: int, first: int) -> None:
        entries = [encode(command, self.knows_short_form[backup]) for command in self.log[first : first + 64]]
        self.send(backup, "Append", first=first, commit=self.applied, entries=entries, early="early" in MISTAKES)

    def append(self, command: Json) -> None:
        self.write(str(len(self.log)), encode(command, IS_NEW))
        self.log.append(command)

    def apply(self, commit: int) -> None:
        for command in self.log[self.applied : commit]:
            key, value = command["key"], command["value"]
            if command["type"] == "write":
                self.registers[key] = value
            if self.applied in self.waiting:
                self.reply(self.waiting.pop(self.applied), self.registers.get(key))
            if "meaning" in MISTAKES and value is None:
                self.registers.pop(key, None)
            self.applied += 1


serve(PrimaryBackup, name="two-versions", guarantee="linearizability")
