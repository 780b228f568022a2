"""Exceptions that the program has not handled."""

from typing import Any, NoReturn

from ..errors import describe
from . import step


def fail(error: BaseException) -> NoReturn:
    step.end(error=step.without_addresses(describe(_members(error)[0], step.short_path)))


def fail_if_bug(error: BaseException) -> None:
    """A correct server may leave it to its runtime to log that a connection has broken or that a peer is slow."""
    import asyncio

    faults = (OSError, EOFError, asyncio.TimeoutError, asyncio.CancelledError)
    for member in _members(error):
        if not isinstance(member, faults):
            fail(member)


def _members(error: BaseException) -> list[BaseException]:
    """The exceptions in a group, which have the places that matter."""
    is_group = any(base.__name__ == "BaseExceptionGroup" for base in type(error).__mro__)
    group: Any = error
    return [member for inner in group.exceptions for member in _members(inner)] if is_group else [error]
