"""The node of a Raft."""

from collections.abc import Sequence
from typing import Any, cast

from .base_node import BaseNode
from .json_copy import json_copy
from .lines import Change, Entry, Json, Membership, RaftStart, Role, Snapshot


class RaftNode(BaseNode):
    """A node that does consensus only. The simulator applies committed entries, and answers the clients.

    The checkers see the five attributes below after each step. An adapter of a library sets them in `observe`.
    """

    role: Role
    term: int
    vote: int | None
    leader: int | None
    commit: int

    def __init__(self, start: RaftStart) -> None:
        if "log" not in start:
            raise TypeError("a RaftNode has no `guarantee` and needs clients: derive other systems from Node")
        super().__init__(start)
        self.role, self.leader = "follower", None
        self.term, self.vote, self.commit = start["term"], start["vote"], start["commit"]
        self.__earlier_states: list[Json] = []

    def on_propose(self, data: str) -> None:
        """The leader gets a client's request. It appends it in this step, or drops it."""
        raise self._missing_handler("on_propose")

    def on_campaign(self) -> None:
        """The node acts as if its election timeout had passed."""
        raise self._missing_handler("on_campaign")

    def on_read(self, read_id: str) -> None:
        """With the feature `reads`: call `confirm_read`, in this step or a later one."""
        raise self._missing_handler("on_read")

    def on_snapshot(self, snapshot: Snapshot) -> None:
        """With the feature `snapshots`: the state after all applied entries, for `write_snapshot`."""
        raise self._missing_handler("on_snapshot")

    def on_transfer(self, to: int) -> None:
        """With the feature `transfers`: an operator asks for another leader."""
        raise self._missing_handler("on_transfer")

    def on_step_down(self) -> None:
        """With the feature `step_down`: an operator asks the leader to become a follower."""
        raise self._missing_handler("on_step_down")

    def on_change_membership(self, changes: list[Change]) -> None:
        """With the feature `membership_changes`: an operator asks until `show_membership` has the result."""
        raise self._missing_handler("on_change_membership")

    def send(self, to: int, kind: str, /, **fields: Any) -> None:
        """Like the `send` of any node, with `self.term` as the default of the field `term`."""
        super().send(to, kind, **{"term": self.term, **fields})

    def write_term(self, term: int, vote: int | None, *, commit: int | None = None) -> None:
        """Stores term and vote. Writes become durable later, in order."""
        self.writes.append({"type": "term", "term": term, "vote": vote} | ({"commit": commit} if commit else {}))

    def write_entries(self, index: int, entries: Sequence[Entry]) -> None:
        """Removes all stored entries from `index` on, which counts from 1, and appends these."""
        self.writes.append({"type": "append", "index": index, "entries": json_copy(entries)})

    def write_snapshot(self, snapshot: Snapshot) -> None:
        """Stores a snapshot. The whole log is removed if it lacks the snapshot's last entry."""
        self.writes.append(json_copy(snapshot) | {"type": "snapshot"})

    def write_other(self, value: Any) -> None:
        """Stores any JSON, which the next start has as `other`."""
        self.writes.append({"type": "other", "value": json_copy(value)})

    def confirm_read(self, read_id: str, index: int) -> None:
        """The read may be answered when `index` is applied."""
        self._add_to_output("reads", {"id": read_id, "index": index})

    def request_snapshot(self) -> None:
        """Asks for `on_snapshot`. Call it in `observe`, for as long as one is needed."""
        self._output_fields["wants_snapshot"] = True

    def show_follower(self, node: int, match_index: int, next_index: int) -> None:
        """In `observe` of a leader: with it, a wrong match index is found at once."""
        self._add_to_output("followers", {"node": node, "match_index": match_index, "next_index": next_index})

    def show_applied(self, index: int) -> None:
        """In `observe`: how far the log may be applied, if that is less than `commit`."""
        self._output_fields["applied"] = index

    def show_membership(self, membership: Membership) -> None:
        """Names the configuration in use from now on."""
        self._output_fields["membership"] = json_copy(membership)

    def end_state(self) -> None:
        """Shows the checkers a state in the middle of a step, such as that of a leader that is about to step down."""
        self.observe()
        self.__earlier_states.append(self.output())
        self._begin_output()

    def step(self, event: Json) -> Json | list[Json]:
        last = cast(Json, super().step(event))
        earlier, self.__earlier_states = self.__earlier_states, []
        return [*earlier, last] if earlier else last

    def output(self) -> Json:
        state = {"role": self.role, "term": self.term, "vote": self.vote, "leader": self.leader, "commit": self.commit}
        return state | super().output()

    def _dispatch_input(self, event: Json) -> None:
        match event["type"]:
            case "propose":
                self.on_propose(event["data"])
            case "campaign":
                self.on_campaign()
            case "read":
                self.on_read(event["id"])
            case "snapshot":
                self.on_snapshot(cast(Snapshot, {key: event[key] for key in Snapshot.__annotations__ if key in event}))
            case "transfer":
                self.on_transfer(event["to"])
            case "step_down":
                self.on_step_down()
            case "change_membership":
                self.on_change_membership(event["changes"])
