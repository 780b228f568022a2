"""A primary with backups. It has a bug, which the test finds.

Node 1 is always the primary. It appends each command to its log, and copies the log to all other nodes. An entry is
committed when all backups have it on their disks.
"""

from seaworthy_sim import Json, Node, Request, Start, serve

PRIMARY = 1


class PrimaryBackup(Node):
    def __init__(self, start: Start) -> None:
        """Runs at startup and after every crash. Only the disk survives a crash."""
        super().__init__(start)
        self.log: list[Json] = [start["disk"][str(index)] for index in range(len(start["disk"]))]
        self.applied = 0
        self.registers: dict[str, int] = {}
        # The length of each backup's log, as far as the primary knows.
        self.stored = {backup: 0 for backup in self.peers}
        # The tokens of the unanswered requests, by their index in the log.
        self.waiting: dict[int, int] = {}
        self.leads = self.id == PRIMARY
        if self.leads:
            self.every(self.settings["heartbeat_interval"], self.heartbeat)

    def on_request(self, request: Request) -> None:
        if not self.leads:
            self.refuse(request["token"], leader=PRIMARY)
            return
        self.waiting[len(self.log)] = request["token"]
        self.append(request["command"])
        for backup in self.peers:
            self.send_entries(backup, len(self.log) - 1)

    def on_message(self, sender: int, message: Json) -> None:
        if message["type"] == "Append":
            # Entries after a gap are ignored. The next heartbeat resends them.
            for index, command in enumerate(message["entries"], message["first"]):
                if index == len(self.log):
                    self.append(command)
            self.apply(message["commit"])
            self.send(sender, "Stored", length=len(self.log))
        else:
            self.stored[sender] = max(self.stored[sender], message["length"])
            self.apply(min(self.stored.values()))

    def heartbeat(self) -> None:
        for backup, length in self.stored.items():
            self.send_entries(backup, length)

    def send_entries(self, backup: int, first: int) -> None:
        entries = self.log[first : first + 64]
        # The bug: an early message does not wait for the disk. To fix it, remove the last argument.
        self.send(backup, "Append", first=first, commit=self.applied, entries=entries, early=True)

    def append(self, command: Json) -> None:
        self.write(str(len(self.log)), command)
        self.log.append(command)

    def apply(self, commit: int) -> None:
        for command in self.log[self.applied : commit]:
            # The simulator checks that all nodes agree.
            self.fact(f"entry {self.applied}", command)
            if command["type"] == "write":
                self.registers[command["key"]] = command["value"]
            if self.applied in self.waiting:
                self.reply(self.waiting.pop(self.applied), self.registers.get(command["key"]))
            self.applied += 1

    def observe(self) -> None:
        self.show_state(f"{len(self.log)} entries, {self.applied} applied")


if __name__ == "__main__":
    serve(PrimaryBackup, name="my-protocol", guarantee="linearizability")
