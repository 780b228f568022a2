"""What the nodes of a Raft and of other systems have in common."""

import binascii
import math
import random
from collections.abc import Callable
from typing import Any, cast

from .json_copy import json_copy
from .lines import BaseStart, Json, Settings
from .timers import Timer, TimerQueue


def payload_of(message: Json) -> bytes:
    """The bytes that the sender has passed to `send_payload`."""
    return binascii.a2b_base64(message["payload"])


class _EarlyMessage(Json):
    """A message that was sent early. It lacks the field `early`, with which a relay would skip the wait for its disk.

    A program that asks for the field by its name still gets it.
    """

    def __init__(self, message: Json) -> None:
        super().__init__(message)
        self.__early = self.pop("early")

    def __missing__(self, key: str) -> Any:
        if key != "early":
            raise KeyError(key)
        return self.__early

    def get(self, key: str, default: Any = None, /) -> Any:
        return super().get(key, self.__early if key == "early" else default)


class BaseNode:
    """A node from a start to its crash. Its constructor may already write, send and set timers."""

    id: int
    now: int
    """The time of this step, on the node's own clock."""
    settings: Settings
    random: random.Random
    """Random numbers that repeat with the run."""
    deadline: int | None
    """When `on_timeout` is called. For code that computes its next timeout; other code uses `after` and `every`."""
    writes: list[Json]
    """The records of this step so far."""
    sends: list[Json]
    """The messages of this step so far."""

    def __init__(self, start: BaseStart) -> None:
        self.id, self.now, self.settings = start["node"], start["now"], start["settings"]
        self.random = random.Random(start["seed"])
        self.deadline = None
        self.__timers = TimerQueue()
        self.__fires: list[str] = cast(Json, start).get("fires") or []
        self._begin_output()

    def on_message(self, sender: int, message: Json) -> None:
        """A message arrives. `message["type"]` is its kind."""
        raise self._missing_handler("on_message")

    def on_timeout(self) -> None:
        """`deadline` has passed, and is None until it is set again."""
        raise self._missing_handler("on_timeout")

    def on_persisted(self, count: int) -> None:
        """With the feature `persisted`: the first `count` records since the start are durable."""

    def observe(self) -> None:
        """Is called at the end of each step: the place to show the state, and to call `unmet`."""

    def close(self) -> None:
        """Releases what the garbage collector cannot, some time after the crash or the end of the run."""

    def send(self, to: int, kind: str, /, **fields: Any) -> None:
        """The message leaves when all writes so far and of this step are durable; with `early=True`, at once."""
        if "to" in fields or "type" in fields:
            raise ValueError("the fields `to` and `type` of a message are its receiver and its kind: rename yours")
        self.sends.append({"to": to, "type": kind, **json_copy(fields)})

    def send_payload(self, to: int, kind: str, payload: bytes, text: str = "", **fields: Any) -> None:
        """Sends bytes, which the receiver gets from `payload_of`. Traces show `text` instead."""
        self.send(to, kind, **fields, text=text, payload=binascii.b2a_base64(payload, newline=False).decode())

    def atomic(self) -> None:
        """A crash keeps all writes of this step or none."""
        self._output_fields["atomic"] = True

    def after(self, microseconds: int, callback: Callable[[], object]) -> Timer:
        """Calls the function once, in a later step."""
        return self.__timers.add(self.now, Timer(callback, microseconds, repeats=False))

    def every(self, microseconds: int, callback: Callable[[], object]) -> Timer:
        """Calls the function after each interval. Calls that a pause has missed are not made up for."""
        return self.__timers.add(self.now, Timer(callback, microseconds, repeats=True))

    def mark(self, name: str) -> None:
        """Counts that something has happened. A sweep lists the declared `marks` that no run has reached."""
        self._add_to_output("marks", name)

    def fault_point(self, name: str) -> bool:
        """Whether to take a rare, legal path. The answer holds for the step. Declare the name in `fault_points`."""
        if name not in self._output_fields.get("asked", ()):
            self._add_to_output("asked", name)
        return name in self.__fires

    def fact(self, key: str, value: Any) -> None:
        """States a value on which all nodes must agree, for the whole run."""
        self._add_to_output("facts", {"key": key, "value": json_copy(value)})

    def unmet(self, name: str, text: str | None = None, *, if_healthy_for: int | None = None) -> None:
        """Says that one of the declared `properties` is false until the next step."""
        self._add_to_output("unmet", {"name": name, "text": text, "if_healthy_for": if_healthy_for})

    def note(self, text: str) -> None:
        """Adds a line to the trace."""
        self._add_to_output("notes", text)

    def show_state(self, text: str) -> None:
        """Describes the node in a line, for traces and reports."""
        self._output_fields["state_text"] = text

    def step(self, event: Json) -> Json | list[Json]:
        """Answers one input of the protocol. `serve` calls it."""
        kind = event["type"]
        if kind != "start":
            self.now, self.__fires = event["now"], event.get("fires") or []
            self._begin_output()
        if kind == "message":
            message = event["message"]
            self.on_message(event["from"], _EarlyMessage(message) if "early" in message else message)
        elif kind == "timeout":
            self.__timers.call_due(self.now)
            if self.deadline is not None and self.deadline <= self.now:
                self.deadline = None
                self.on_timeout()
        elif kind == "persisted":
            self.on_persisted(event["count"])
        else:
            self._dispatch_input(event)
        self.observe()
        return self.output()

    def output(self) -> Json:
        """The output of the protocol for this step so far."""
        deadline = self.__timers.deadline()
        if self.deadline is not None and (deadline is None or self.deadline < deadline):
            deadline = math.ceil(self.deadline)
        return {"deadline": deadline, "writes": self.writes, "sends": self.sends, **self._output_fields}

    def _dispatch_input(self, event: Json) -> None:
        """Handles the inputs that only one kind of system gets."""

    def _begin_output(self) -> None:
        self.writes, self.sends = [], []
        self._output_fields: Json = {}

    def _add_to_output(self, field: str, item: Json | str) -> None:
        self._output_fields.setdefault(field, []).append(item)

    def _missing_handler(self, name: str) -> NotImplementedError:
        return NotImplementedError(f"{type(self).__name__} needs the method {name}")
