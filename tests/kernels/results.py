"""Reads what an interpreter has printed, and compares it with what the behaviour expects."""

import errno
import json
import re
from dataclasses import dataclass

from plans import EVENTS, Placement
from steps import Address, Behaviour, Error, Expectation, Step

YES, UNDECIDED, NO_CALL, DIFFERS = "yes", "undecided", "no call", "differs"
MARKED_ERROR = "an error, with a mark"

# The names of one number differ between the tools that print them.
_SYNONYMS = {"EWOULDBLOCK": "EAGAIN", "ENOTSUP": "EOPNOTSUPP"}


class Difference(Exception):
    """A run has not done what its behaviour says."""


@dataclass
class KeptDifference:
    """A call that gives another result on a kernel than on Linux."""

    call: str
    result: object


@dataclass
class Run:
    printed: str
    ending: str = ""
    """Empty if the run has passed. Otherwise `UNDECIDED`, or what has gone wrong."""
    marks: frozenset[str] = frozenset()

    def results(self) -> dict[int, object]:
        """By the number of the step. The trace would shorten a long line, so a result may come in pieces."""
        texts: dict[int, str] = {}
        for number, piece in re.findall(r"\bstep ([1-9]\d*): (.*)\|$", self.printed, re.MULTILINE):
            texts[int(number)] = texts.get(int(number), "") + piece
        return {number: json.loads(text, object_hook=_decoded) for number, text in texts.items()}


def _decoded(fields: dict[str, int]) -> object:
    if "error" not in fields:
        return NotImplemented
    name = errno.errorcode[fields["error"]]
    return Error(_SYNONYMS.get(name, name))


def compare(
    behaviour: Behaviour, placement: Placement, run: Run, native: Run, kept: KeptDifference | None = None
) -> str:
    """Returns `YES`, or the way in which the run lacks the behaviour. All steps before that must still agree."""
    results, native_results = run.results(), native.results()

    def value_of(expected: object) -> object:
        if isinstance(expected, list):
            return list(map(value_of, expected))
        if isinstance(expected, Address):
            return placement.text_of(expected)
        return results[expected.number] if isinstance(expected, Step) else expected

    cell = YES
    for step in behaviour.steps:
        if step.call in EVENTS and results.get(step.number) is not NotImplemented:
            continue
        if step.number not in results:
            if run.ending == UNDECIDED:
                return UNDECIDED
            raise Difference(f"{_described(step, placement)} does not return\n{run.ending}".strip())
        if (result := results[step.number]) is NotImplemented:
            return NO_CALL
        if isinstance(result, Error) and f"a program did without {behaviour.title}" in run.marks:
            return MARKED_ERROR
        if kept == KeptDifference(step.call, result):
            cell = DIFFERS
            continue
        is_native = step.expected is Expectation.NATIVE_RESULT
        expectations = [native_results[step.number] if is_native else value_of(step.expected)]
        if placement.is_simulated and step.expected_in_simulation is not None:
            expectations.append(step.expected_in_simulation)
        for expected in expectations:
            if not _agrees(result, expected):
                raise Difference(f"{_described(step, placement)} {_contrast(result, expected)}")
    if run.ending:
        raise Difference(f"{placement.name}, after the last step: {run.ending}")
    return cell


def _agrees(result: object, expected: object) -> bool:
    if isinstance(expected, Expectation):
        return expected is Expectation.ANYTHING or not isinstance(result, Error)
    if isinstance(expected, range):
        return isinstance(result, int) and result in expected
    return result in list(expected) if isinstance(expected, set) else result == expected


def _described(step: Step, placement: Placement) -> str:
    arguments = (f"<{each.call}>" if isinstance(each, Step) else repr(each)[:40] for each in step.arguments)
    return f"{step.place}: {placement.name}, n{step.node.number}.{step.call}({', '.join(arguments)})"


def _contrast(result: object, expected: object) -> str:
    if isinstance(result, list) and isinstance(expected, list) and len(result) == len(expected):
        result, expected = next(pair for pair in zip(result, expected, strict=True) if pair[0] != pair[1])
        return f"has the item {result!r}, and not {expected!r}"
    return f"gives {result!r}" + ("" if expected is Expectation.SUCCESS else f", and not {expected!r}")
