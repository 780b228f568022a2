"""The CPU time of all processes that this one has started."""

import ctypes
import os
import time
from pathlib import Path

PR_SET_CHILD_SUBREAPER = 36


def adopt_orphans() -> None:
    """Their time would be lost otherwise."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def children(pid: int) -> list[int]:
    return [int(word) for file in Path(f"/proc/{pid}/task").glob("*/children") for word in file.read_text().split()]


def seconds_below(pid: int) -> float:
    """Of all descendants, running or ended."""
    ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[13:15]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(seconds_from, children(pid)))


def seconds_from(pid: int) -> float:
    try:
        # That is how Linux numbers the clock of a process.
        return time.clock_gettime(~pid << 3 | 2) + seconds_below(pid)
    except OSError:
        return 0
