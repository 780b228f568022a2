"""The node of a system other than Raft."""

from typing import Any

from .base_node import BaseNode
from .json_copy import json_copy
from .lines import Json, Request, Start, Versions


class Node(BaseNode):
    """A node that answers its clients itself, and has a disk of keys and values."""

    peers: list[int]
    """All other nodes."""
    leads: bool
    """Whether faults that aim at the leader should hit this node."""

    def __init__(self, start: Start) -> None:
        if "nodes" not in start:
            raise TypeError("pass `guarantee` or `clients=False` to serve, or derive a Raft from RaftNode")
        super().__init__(start)
        self.peers = [node for node in start["nodes"] if node != self.id]
        self.leads = False

    def on_request(self, request: Request) -> None:
        """A client's command arrives. Pass its token to `reply` or `refuse`, in this step or a later one."""
        raise self._missing_handler("on_request")

    def reply(self, token: int, answer: Any, *, versions: Versions | None = None, early: bool = False) -> None:
        """Answers a request when all writes so far and of this step are durable; with `early`, at once."""
        reply = {"token": token, "answer": json_copy(answer), "versions": json_copy(versions), "early": early}
        self._add_to_output("replies", reply)

    def refuse(self, token: int, *, leader: int | None = None) -> None:
        """Promises that the request never takes effect. The client asks `leader` next."""
        self._add_to_output("replies", {"token": token, "refused": True, "leader": leader})

    def write(self, key: str, value: Any, *, text: str | None = None) -> None:
        """Stores a value; None removes the key. Writes become durable later, in order. Traces show `text`, if given."""
        self.writes.append({"key": key, "value": json_copy(value), "text": text})

    def show_term(self, term: int) -> None:
        """Sets the node's term until it restarts. With `one_leader_per_term`, no two nodes may lead in one term."""
        self._output_fields["shown_term"] = term

    def show_value(self, value: Any) -> None:
        """With convergence: what must become equal on all nodes. The order of a list counts."""
        self._output_fields["value"] = json_copy(value)

    def show_versions(self, versions: Versions) -> None:
        """With convergence: which updates the node has."""
        self._output_fields["versions"] = json_copy(versions)

    def output(self) -> Json:
        return super().output() | {"leads": self.leads}

    def _dispatch_input(self, event: Json) -> None:
        if event["type"] == "request":
            token, command = event["token"], event["command"]
            self.on_request(Request(token=token, client=event["client"], sequence=event["sequence"], command=command))
