"""The language of behaviours. A behaviour calls the methods of one or two nodes, which only record its steps."""

import inspect
from collections.abc import Callable
from dataclasses import dataclass, field
from enum import Enum, auto
from pathlib import Path


class Expectation(Enum):
    SUCCESS = auto()
    ANYTHING = auto()
    NATIVE_RESULT = auto()


@dataclass(frozen=True)
class Error:
    """The result of a call that has failed, such as `Error("ENOENT")`."""

    name: str

    def __repr__(self) -> str:
        return self.name


@dataclass(frozen=True)
class Address:
    """One of the ports 1 to 9 of a node, or 0 for any. The real address depends on where the behaviour runs."""

    node: int
    port: int


@dataclass(eq=False)
class Step:
    """One call. As an argument or an expectation, it stands for its result. By default, it must succeed."""

    node: Node
    number: int
    call: str
    arguments: tuple[object, ...]
    place: str
    expected: object = Expectation.SUCCESS
    expected_in_simulation: object = None

    def gives(self, expected: object, *, simulated: object = None) -> Step:
        """Expects a value, a range, or any member of a set. Where Linux may vary, `simulated` narrows that down."""
        self.expected, self.expected_in_simulation = expected, simulated
        return self

    def fails(self, error: str) -> Step:
        return self.gives(Error(error))

    def may_fail(self) -> Step:
        """A step that takes the result of a failed step fails with the same error."""
        return self.gives(Expectation.ANYTHING)

    def as_natively(self) -> Step:
        """Expects whatever real Linux gives. It is for generated steps."""
        return self.gives(Expectation.NATIVE_RESULT)

    def both(self) -> tuple[Step, Step]:
        """The parts of a result that is a pair."""
        return self.node.item(self, 0), self.node.item(self, 1)


class Node:
    """Any other method is a call of the interpreters, or an event. See README.md."""

    def __init__(self, number: int, steps: list[Step]) -> None:
        self.number, self._steps = number, steps

    def address(self, port: int = 1) -> Address:
        return Address(self.number, port)

    def __getattr__(self, call: str) -> Callable[..., Step]:
        def record(*arguments: object) -> Step:
            self._steps.append(Step(self, len(self._steps) + 1, call, arguments, _place()))
            return self._steps[-1]

        return record


def _place() -> str:
    """The line of the behaviour, even if a function that it has called records the step."""
    frame = inspect.currentframe()
    while frame and frame.f_back and frame.f_back.f_code is not Behaviour.of.__code__:
        frame = frame.f_back
    assert frame
    return f"{Path(frame.f_code.co_filename).name}:{frame.f_lineno}"


@dataclass
class Behaviour:
    name: str
    title: str
    """Its row in the table, which several behaviours may share."""
    host_faults: tuple[str, ...]
    steps: list[Step] = field(default_factory=list)

    @staticmethod
    def of(function: Callable[..., None], title: str, host_faults: tuple[str, ...]) -> Behaviour:
        recorded = Behaviour(function.__name__, title, host_faults)
        function(*(Node(number, recorded.steps) for number in range(1, function.__code__.co_argcount + 1)))
        return recorded

    def has(self, call: str) -> bool:
        return any(step.call == call for step in self.steps)


BEHAVIOURS: list[Behaviour] = []


def behaviour(title: str, *host_faults: str) -> Callable[[Callable[..., None]], None]:
    """Adds a function of one or two nodes to the suite. Its scenario has these host faults."""
    return lambda function: BEHAVIOURS.append(Behaviour.of(function, title, host_faults))
