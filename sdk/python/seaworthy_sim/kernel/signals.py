"""Two real signals that this package needs. The program's handlers for them get only simulated signals."""

import _signal
import posix
import signal
import sys
from collections.abc import Callable
from typing import Any

from . import scheduler, step
from .patching import replace

_handlers: dict[int, Any] = dict.fromkeys([signal.SIGSYS, signal.SIGWINCH], _signal.SIG_DFL)
_set_real, _get_real, _mask_real = _signal.signal, _signal.getsignal, _signal.pthread_sigmask


def _tell_place(*_: object) -> None:
    """The simulator asks for it with SIGWINCH, before it gives up a step that takes too long."""
    if place := step.place(sys._current_frames().get(scheduler.current_thread())):
        posix.write(2, f"\nseaworthy: at {place}\n".encode(errors="backslashreplace"))


def _set_handler(number: int, handler: Any, /) -> Any:
    if number not in _handlers:
        return _set_real(number, handler)
    previous, _handlers[number] = _handlers[number], handler
    return previous


def _unless_reserved(real: Callable[..., object]) -> Callable[..., object]:
    return lambda number, *arguments: None if number in _handlers else real(number, *arguments)


def boot() -> None:
    _mask_real(signal.SIG_UNBLOCK, _handlers)
    _set_real(signal.SIGWINCH, _tell_place)


def install() -> None:
    replace(_signal, signal=_set_handler, getsignal=lambda number: _handlers.get(number, _get_real(number)))
    replace(_signal, pthread_sigmask=lambda how, mask: _mask_real(how, set(mask) - set(_handlers)))
    replace(signal, siginterrupt=_unless_reserved(signal.siginterrupt))
