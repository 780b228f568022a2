"""The modules `time` and `datetime`, on the host's clock."""

import datetime
import errno
import os
import time
from collections.abc import Callable
from typing import Any

from ..lines import Json
from . import scheduler, step
from .patching import assign_in_builtin_type, replace

_EPOCH = 1_735_689_600_000_000  # 1 January 2025


def wall_ns() -> int:
    """For this package. The other functions are for the program, which may poll them."""
    return (_EPOCH + step.now + step.wall_offset + step.ahead) * 1000


def _wall_microseconds() -> int:
    scheduler.count_read_of_clock()
    return wall_ns() // 1000


def _monotonic_microseconds() -> int:
    scheduler.count_read_of_clock()
    return step.monotonic + step.ahead


def wall() -> float:
    return _wall_microseconds() / 1e6


def monotonic() -> float:
    return _monotonic_microseconds() / 1e6


def _monotonic_ns() -> int:
    return _monotonic_microseconds() * 1000


def _clock_ns(clock: int) -> int:
    if clock in (time.CLOCK_PROCESS_CPUTIME_ID, time.CLOCK_THREAD_CPUTIME_ID):
        return 0
    if clock >= 16:  # Linux has no more.
        raise OSError(errno.EINVAL, os.strerror(errno.EINVAL))
    return _wall_microseconds() * 1000 if clock == time.CLOCK_REALTIME else _monotonic_ns()


def _now_by_default(convert: Callable[[float], object]) -> Callable[..., object]:
    return lambda seconds=None, /: convert(wall() if seconds is None else seconds)


def _utcnow(cls: type[datetime.datetime]) -> datetime.datetime:
    return cls.fromtimestamp(wall(), datetime.timezone.utc).replace(tzinfo=None)


def _on_wall_clock(event: Json) -> None:
    step.wall_offset = event["offset"]


def _on_late_timers(_: Json) -> None:
    step.holds_timers = True


def install() -> None:
    step.handlers.update(wall_clock=_on_wall_clock, late_timers=_on_late_timers)
    asctime, strftime = time.asctime, time.strftime
    replace(time, time=wall, time_ns=lambda: _wall_microseconds() * 1000, sleep=scheduler.sleep)
    replace(time, monotonic=monotonic, perf_counter=monotonic)
    replace(time, monotonic_ns=_monotonic_ns, perf_counter_ns=_monotonic_ns)
    replace(time, process_time=lambda: 0.0, thread_time=lambda: 0.0, process_time_ns=lambda: 0)
    replace(time, thread_time_ns=lambda: 0, clock_gettime_ns=_clock_ns, clock_gettime=lambda id: _clock_ns(id) / 1e9)
    replace(time, **{name: _now_by_default(getattr(time, name)) for name in ["gmtime", "localtime", "ctime"]})
    replace(time, asctime=lambda moment=None, /: asctime(moment or time.localtime()))
    replace(time, strftime=lambda format, moment=None, /: strftime(format, moment or time.localtime()))

    def now(cls: Any, tz: datetime.tzinfo | None = None) -> Any:
        return cls.fromtimestamp(wall(), tz)

    assign_in_builtin_type(datetime.datetime, now=classmethod(now), utcnow=classmethod(_utcnow))
    assign_in_builtin_type(datetime.date, today=classmethod(lambda cls: cls.fromtimestamp(wall())))
