"""Turns a behaviour into the plans that the interpreters follow, and into a scenario.

The steps of two nodes have one order. Whenever the turn passes from one to the other, both sleep until all packets have
arrived. So two hosts keep that order in virtual time, and one thread can also take the steps of both.
"""

import json
import random
import socket
from dataclasses import dataclass
from pathlib import Path

from steps import Address, Behaviour, Step

_FIRST_PORT = 21_000
_IP_MINTTL = 21
_SECOND, _DAY = 1000, 86_400_000


@dataclass(frozen=True)
class Placement:
    """Where the two nodes of a behaviour are."""

    name: str
    ips: tuple[str, str]
    is_simulated: bool = True

    @property
    def has_two_hosts(self) -> bool:
        return self.ips[0] != self.ips[1]

    @property
    def turn_ms(self) -> int:
        return 100 if self.is_simulated else 2

    def text_of(self, address: Address) -> str:
        return f"{self.ips[address.node - 1]}:{address.port and _FIRST_PORT + 10 * address.node + address.port}"


ONE_HOST = Placement("on one host", ("127.0.0.1", "127.0.0.1"))
TWO_HOSTS = Placement("on two hosts", ("10.0.0.1", "10.0.0.2"))


def native_placement() -> Placement:
    """Its address on loopback is new, so no other run has left a connection there. Raises if a port is taken."""
    ip = ".".join(["127", *(str(random.randrange(1, 255)) for _ in range(3))])
    for port in range(_FIRST_PORT + 11, _FIRST_PORT + 30):
        for kind in [socket.SOCK_STREAM, socket.SOCK_DGRAM]:
            with socket.socket(type=kind) as probe:
                probe.bind((ip, port))
    return Placement("on Linux", (ip, ip), is_simulated=False)


def simulated_placements(behaviour: Behaviour) -> list[Placement]:
    """A kernel has its own code for loopback, so two nodes are also tried on one host, unless an event parts them."""
    if all(step.node.number == 1 for step in behaviour.steps):
        return [ONE_HOST]
    return [TWO_HOSTS] if behaviour.has("restart") or behaviour.has("disconnect") else [ONE_HOST, TWO_HOSTS]


EVENTS = ("restart", "disconnect", "step_wall_clock")
"""The steps that no interpreter takes."""


class Plans:
    def __init__(self, behaviour: Behaviour, placement: Placement) -> None:
        self.behaviour, self.placement = behaviour, placement
        # For each host, the steps of each of its starts.
        self.starts: dict[int, list[list[object]]] = {1: [[]], 2: [[]]}
        self._timeline: list[object] = []
        self._now_ms, turn = 0, 1
        for step in behaviour.steps:
            if step.node.number != turn:
                self._sleep(placement.turn_ms)
                turn = step.node.number
            if step.call in EVENTS:
                self._add_event(step)
            else:
                self._add_call(step)
        if placement.is_simulated:
            # An exit would be a violation.
            self._sleep_at(list(self.starts), _DAY)

    def write(self, folder: Path) -> Path:
        """Makes the folder, with `n1.json`, `n2.json` and `scenario.json`."""
        folder.mkdir(parents=True)
        for host, starts in self.starts.items():
            (folder / f"n{host}.json").write_text(json.dumps(starts, separators=(",", ":")))
        scenario = {
            "name": self.behaviour.name.replace("_", "-"),
            "claim": "The host behaves as Linux does.",
            "duration": f"{self._now_ms + 60 * _SECOND}ms",
            "cluster": {"nodes": 2},
            "network": {"latency": {"uniform": {"min": "1ms", "max": "2ms"}}},
            "liveness": {"check": False},
            "timeline": self._timeline,
        }
        faults = {"host_faults": self.behaviour.host_faults} if self.behaviour.host_faults else {}
        (folder / "scenario.json").write_text(json.dumps(scenario | faults))
        return folder

    def _host_of(self, step: Step) -> int:
        return step.node.number if self.placement.has_two_hosts else 1

    def _encoded(self, argument: object) -> object:
        if isinstance(argument, Step):
            return f"${argument.number}"
        return self.placement.text_of(argument) if isinstance(argument, Address) else argument

    def _add_call(self, step: Step) -> None:
        host = self._host_of(step)
        self.starts[host][-1].append([step.number, step.call, *map(self._encoded, step.arguments)])
        if step.call == "sleep":
            (milliseconds,) = step.arguments
            assert isinstance(milliseconds, int)
            self._sleep_at([other for other in self.starts if other != host], milliseconds)
            self._now_ms += milliseconds

    def _add_event(self, step: Step) -> None:
        host, turn_ms = self._host_of(step), self.placement.turn_ms
        if step.call == "restart":
            self._sleep_at([host], _DAY if self.placement.is_simulated else 0)
            self._schedule(turn_ms, {"kill": [host]})
            self._schedule(2 * turn_ms, {"restart": [host]})
            self.starts[host].append([])
            self._sleep_at([other for other in self.starts if other != host], 2 * turn_ms)
            self._now_ms += 2 * turn_ms
            return
        if step.call == "step_wall_clock":
            (seconds,) = step.arguments
            assert isinstance(seconds, int)
            action = "wall_clock_back" if seconds < 0 else "wall_clock_forward"
            self._schedule(turn_ms, {action: {"node": host, "by": f"{abs(seconds)}s"}})
        elif self.placement.is_simulated:
            self._schedule(turn_ms, {"isolate": host})
        else:
            # The socket drops each packet without an answer, since none has such a time to live.
            deaf = self._encoded(step.arguments[0])
            self.starts[host][-1].append([step.number, "setsockopt", deaf, socket.IPPROTO_IP, _IP_MINTTL, 255])
        self._sleep(2 * turn_ms)

    def _schedule(self, after_ms: int, action: object) -> None:
        self._timeline.append({"at": f"{self._now_ms + after_ms}ms", "do": action})

    def _sleep(self, milliseconds: int) -> None:
        self._sleep_at(list(self.starts), milliseconds)
        self._now_ms += milliseconds

    def _sleep_at(self, hosts: list[int], milliseconds: int) -> None:
        for host in hosts:
            self.starts[host][-1].append([0, "sleep", milliseconds])
