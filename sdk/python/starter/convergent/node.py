"""A counter that converges by gossip. It has a bug, which the test finds.

Each node counts what its own clients add, and sends the others every count it knows. The value is their sum.
"""

from seaworthy_sim import Json, Node, Request, Start, serve


class Counter(Node):
    def __init__(self, start: Start) -> None:
        """Runs at startup and after every crash. Only the disk survives a crash."""
        super().__init__(start)
        self.counts: dict[str, int] = start["disk"]
        self.every(self.settings["election_timeout_min"], self.gossip)

    def on_request(self, request: Request) -> None:
        if request["command"]["type"] == "read":
            self.reply(request["token"], sum(self.counts.values()))
            return
        own = f"n{self.id}"
        self.raise_count(own, self.counts.get(own, 0) + request["command"]["amount"])
        # The bug: an early reply does not wait for the disk. To fix it, remove the last argument.
        self.reply(request["token"], "ok", versions={own: self.counts[own]}, early=True)

    def on_message(self, sender: int, message: Json) -> None:
        for node, count in message["counts"].items():
            self.raise_count(node, count)

    def gossip(self) -> None:
        for peer in self.peers:
            self.send(peer, "Gossip", counts=self.counts)

    def raise_count(self, node: str, count: int) -> None:
        if self.counts.get(node, 0) < count:
            self.counts[node] = count
            self.write(node, count)

    def observe(self) -> None:
        # The values must converge, and every node must reach the versions of every acknowledged update.
        self.show_value(sum(self.counts.values()))
        self.show_versions(self.counts)


if __name__ == "__main__":
    commands = [{"type": "add", "amount": "$small"}, {"type": "read"}]
    serve(Counter, name="my-protocol", guarantee="convergence", commands=commands, unique_versions=True)
