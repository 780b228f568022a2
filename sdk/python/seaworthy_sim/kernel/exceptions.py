"""Exceptions that the program has not handled."""

import traceback
from typing import Any, NoReturn

from ..errors import describe
from . import mistakes, step
from .patching import removed_part


def fail(error: BaseException) -> NoReturn:
    error = _members(error)[0]
    mistakes.report_if_internal(error)
    if name := removed_part(error):
        frames = reversed(traceback.extract_tb(error.__traceback__))
        places = (f"{path}:{at.lineno} in {at.name}" for at in frames if (path := step.short_path(at.filename)))
        step.end(unsupported=f"{name}, at {next(places, 'an unknown place')}")
    try:
        text = describe(error, step.short_path)
    except Exception:
        # Its `__str__` is the program's code.
        text = f"{type(error).__name__}, whose message cannot be printed"
    step.end(error=step.without_addresses(text))


def fail_if_bug(error: BaseException) -> None:
    """A correct server may leave it to its runtime to log that a connection has broken or that a peer is slow."""
    import asyncio

    faults = (OSError, EOFError, asyncio.CancelledError)
    for member in _members(error):
        if not isinstance(member, faults):
            fail(member)


def _members(error: BaseException) -> list[BaseException]:
    """The exceptions in a group, which have the places that matter."""
    is_group = any(base.__name__ == "BaseExceptionGroup" for base in type(error).__mro__)
    group: Any = error
    return [member for inner in group.exceptions for member in _members(inner)] if is_group else [error]
