"""examples/python/raft.py with another legal design. The arguments are the fields of `hello`, and names of classes."""

import json
import sys
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
sys.path.append(str(Path(__file__).parents[4] / "examples/python"))
import raft  # noqa: E402

Json = dict[str, Any]


class Eager(raft.Node):
    """Campaigns at boot."""

    def step(self, event: Json) -> Json:
        return super().step(dict(event, type="campaign") if event["type"] == "start" else event)


class Lingering(raft.Node):
    """Appends proposals with its next heartbeat."""

    waiting: tuple[str, ...] = ()

    def step(self, event: Json) -> Json:
        if event["type"] == "propose":
            self.waiting += (event["data"],)
            event = dict(event, type="nothing")
        super().step(event)
        if event["type"] == "timeout":
            for data in self.waiting if self.role == "leader" else ():
                self.propose(data)
            self.waiting = ()
        return self.output()


class Slow(raft.Node):
    """Has its own timeouts."""

    def __init__(self, start: Json) -> None:
        start["settings"].update(heartbeat_interval=10**6)
        start["settings"].update(election_timeout_min=4 * 10**6, election_timeout_max=8 * 10**6)
        super().__init__(start)


class Flexible(raft.Node):
    """Commits on half of an even number of voters."""

    def majority(self) -> int:
        return (len(self.peers) + 2) // 2 if self.role == "leader" else super().majority()


class Forgetful(raft.Node):
    """Stores the leader as its vote, or none if that is its vote already."""

    def on_append_entries(self, leader: int, request: Json) -> None:
        if request["term"] == self.term and self.leader is None:
            self.save_term(self.term, None if self.vote == leader else leader)
        super().on_append_entries(leader, request)

    def may_vote_for(self, candidate: int) -> bool:
        return self.leader is None and super().may_vote_for(candidate)


class Pulling(raft.Node):
    """Followers fetch on a timer, and the leader has none. Only the last node gets votes, and no output reports one."""

    fetch_at = 0

    def step(self, event: Json) -> Json:
        fetches = event["type"] == "timeout" and event["now"] < self.deadline
        output = super().step(dict(event, type="nothing") if fetches else event)
        if fetches:
            self.fetch_at = self.now + self.settings["heartbeat_interval"]
            for peer in self.peers:
                self.send(peer, "Fetch")
        elif event.get("message", {}).get("type") == "Fetch" and self.role == "leader":
            self.replicate_to(event["from"])
        return dict(output, vote=None, deadline=None if self.role == "leader" else min(self.deadline, self.fetch_at))

    def replicate_to_all(self) -> None:
        pass

    def may_vote_for(self, candidate: int) -> bool:
        return candidate == len(self.peers) + 1 and super().may_vote_for(candidate)


class Searching(raft.Node):
    """Asks another node for the leader, without a pause, until it knows one."""

    def step(self, event: Json) -> Json:
        output = super().step(event)
        kind = event.get("message", event)["type"]
        if kind == "WhoLeads":
            self.send(event["from"], "NotMe")
        elif kind in ("start", "NotMe") and self.leader is None:
            self.send(self.peers[0], "WhoLeads")
        return output


class Final(raft.Node):
    """Only records changes of the membership, and ignores all messages once its removal is committed."""

    def step(self, event: Json) -> Json:
        committed = self.log[: self.commit + 1]
        if any(self.id not in entry["membership"]["voters"] for entry in committed if "membership" in entry):
            return dict(super().step(dict(event, type="nothing")), deadline=None)
        return super().step(event)

    def on_change_membership(self, changes: list[Json]) -> None:
        for change in changes:
            voters = [node for node in (1, 2, 3) if node != change["node"] or change["becomes"] == "voter"]
            self.show_membership(dict(voters=voters))
            self.save_entries(len(self.log), [dict(term=self.term, data="", membership=dict(voters=voters))])


class Strict(raft.Node):
    """Needs five voters, a disk that it has written itself, and no input while it syncs."""

    syncs = False

    def step(self, event: Json) -> Json:
        assert len(self.peers) == 4 and self.syncs == (event["type"] == "persisted")
        assert event["type"] != "start" or event["other"] or not event["log"]
        output = super().step(event)
        if event["type"] == "start":
            self.writes.append(dict(type="other", value="formatted"))
        self.syncs = bool(self.writes)
        return output


raft.serve(type("Node", tuple(globals()[name] for name in sys.argv[2:]), {}), name="design", **json.loads(sys.argv[1]))
