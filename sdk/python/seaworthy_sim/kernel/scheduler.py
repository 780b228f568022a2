"""Lets one thread run at a time, until it blocks. When all are blocked, the step ends."""

import math
import random
from _thread import allocate_lock, get_ident
from collections import deque
from collections.abc import Callable

from . import mistakes, step

# Computing takes no time, so a program that polls would never reach the next step. After so many waits that have not
# blocked, a millisecond passes. That repeats after far fewer, for as long as the polling goes on.
_POLLS_AT_FIRST, _POLLS_LATER = 2000, 10
# The same for reads of a clock, which cost far less.
_READS_AT_FIRST, _READS_LATER = 100_000, 200
_FOREVER = 1e9


class Turn:
    """What a thread waits for."""

    def __init__(self) -> None:
        self.is_ready: Callable[[], object] = lambda: True
        self.deadline: int | None = None
        self.thread = get_ident()
        self.permission = allocate_lock()
        self.permission.acquire()

    def is_due(self) -> bool:
        return self.deadline is not None and _is_due(self.deadline)

    def can_run(self) -> bool:
        return bool(self.is_ready() or self.is_due() or interruptions and self is _main)


interruptions: deque[Callable[[], object]] = deque()
"""Handlers of signals, which the main thread calls while it waits."""
choices = random.Random(0)

_main = _current = Turn()
_turns = [_main]
_polls_left = _POLLS_AT_FIRST
_reads_left, _step_of_reads = _READS_AT_FIRST, 0


def wait(is_ready: Callable[[], object], seconds: float | None = None) -> bool:
    """Returns False if the time has passed first. Any thread may evaluate `is_ready`."""
    own = _current
    deadline = None if seconds is None or seconds > _FOREVER else step.monotonic + math.ceil(seconds * 1e6)
    if deadline is not None and deadline > step.monotonic:
        deadline += step.ahead
    while True:
        own.is_ready, own.deadline = is_ready, deadline
        if (following := _choose()) is not own:
            _pass_to(following)
            own.permission.acquire()
        while interruptions and own is _main:
            interruptions.popleft()()
        if is_ready():
            return True
        if deadline is not None and _is_due(deadline):
            return False


def _is_due(deadline: int) -> bool:
    """An event loop reads the clock itself, so once it has woken up for a socket, no timer of it can be held."""
    return deadline == step.monotonic if step.holds_timers else deadline <= step.monotonic


def sleep(seconds: float) -> None:
    if seconds < 0:
        mistakes.throw(ValueError("sleep length must be non-negative"))
    wait(lambda: False, seconds)


def count_read_of_clock() -> None:
    global _reads_left, _step_of_reads
    if _step_of_reads != step.count:
        _reads_left, _step_of_reads = _READS_AT_FIRST, step.count
    _reads_left -= 1
    if _reads_left < 0 and step.start and not step.is_exchanging and get_ident() == _current.thread:
        sleep(0.001)
        _reads_left, _step_of_reads = _READS_LATER, step.count


def current_thread() -> int:
    return _current.thread


def add_thread() -> Turn:
    """The new thread must pass the result to `begin_thread` before it does anything else."""
    _turns.append(Turn())
    return _turns[-1]


def begin_thread(turn: Turn) -> None:
    turn.permission.acquire()
    turn.thread = get_ident()


def end_thread() -> None:
    _turns.remove(_current)
    _pass_to(_choose())


def _choose() -> Turn:
    try:
        return _run_steps_until_ready()
    except RecursionError:
        raise
    except MemoryError:
        step.abandon(unsupported="more memory than Linux gives its process (raise `ulimit -v`)")
    except Exception as error:
        mistakes.report(error)


def _run_steps_until_ready() -> Turn:
    global _polls_left
    _polls_left -= 1
    while not (ready := [turn for turn in _turns if turn.can_run()]) or _polls_left < 0:
        if not step.start:
            step.unsupported("a call that blocks")
        deadlines = [turn.deadline for turn in _turns if turn.deadline is not None]
        _polls_left = _POLLS_LATER if ready else _POLLS_AT_FIRST
        step.exchange(step.monotonic + 1000 if ready else min(deadlines, default=None))
    return ready[0] if len(ready) == 1 else choices.choice(ready)


def _pass_to(turn: Turn) -> None:
    global _current
    _current = turn
    turn.permission.release()
