"""Tells a mistake in this package, which is an internal error, from an exception that Python would raise too."""

import functools
import traceback
from collections.abc import Callable
from typing import Any, NoReturn, TypeVar

from . import step

_Result = TypeVar("_Result")

_LIKE_LINUX = (OSError, MemoryError, RecursionError, StopIteration, Warning)
_OF_ARGUMENTS = (TypeError, ValueError, OverflowError, BufferError)


def throw(error: Exception) -> NoReturn:
    """Raises what the real function raises in this case. An OSError can simply be raised."""
    raise error


def call(function: Callable[..., _Result], /, *arguments: Any, **keywords: Any) -> _Result:
    """Calls a function for the program, such as the real one for a real file. Its exceptions are the program's."""
    return function(*arguments, **keywords)


def guarded(function: Callable[..., _Result], probe: Callable[..., object] | None = None) -> Callable[..., _Result]:
    """For a function that the program calls. An internal error ends the run before the program can catch it.

    After an exception, `probe` gives the same arguments to the real function, with a file that does not exist. If that
    rejects them, they are the cause. Without a probe, only the type of the exception can show that.
    """

    @functools.wraps(function)
    def guard(*arguments: Any, **keywords: Any) -> _Result:
        try:
            return function(*arguments, **keywords)
        except Exception as error:
            if not probe or isinstance(error, _LIKE_LINUX) or _has_passed_through_program(error):
                report_if_internal(error)
                raise
            suspect = error
        try:
            call(probe, *arguments, **keywords)
        except OSError:
            pass
        report(suspect)

    return guard


def probe_of(real: Callable[..., object], *missing_files: object) -> Callable[..., object]:
    """The files take the place of the first arguments."""
    return lambda *arguments, **keywords: call(real, *missing_files, *arguments[len(missing_files) :], **keywords)


def report_if_internal(error: BaseException) -> None:
    if isinstance(error, Exception) and not isinstance(error, _LIKE_LINUX + _OF_ARGUMENTS):
        codes = [frame.f_code for frame, _ in traceback.walk_tb(error.__traceback__)]
        if codes and codes[-1].co_filename.startswith(step.PACKAGE) and codes[-1] not in _FOR_PROGRAM:
            report(error)


def report(error: BaseException) -> NoReturn:
    """Ends the run with an internal error, which shows all frames."""
    frames = traceback.extract_tb(error.__traceback__)
    if error.__traceback__ and (caller := error.__traceback__.tb_frame.f_back):
        frames[:0] = traceback.extract_stack(caller)
    lines = [f"{type(error).__name__}: {error}"]
    for frame in frames[:-31:-1]:
        path = step.short_path(frame.filename) or frame.filename.replace(step.PACKAGE, "seaworthy_sim/")
        lines.append(f"  at {path}:{frame.lineno} in {frame.name}: {frame.line}")
    step.abandon(internal_error=step.without_addresses("\n".join(lines)))


def _has_passed_through_program(error: Exception) -> bool:
    codes = (frame.f_code for frame, _ in traceback.walk_tb(error.__traceback__))
    return any(code in _FOR_PROGRAM or step.short_path(code.co_filename) for code in codes)


_FOR_PROGRAM = (throw.__code__, call.__code__)
