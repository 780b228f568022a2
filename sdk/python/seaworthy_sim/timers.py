"""The timers of one node, which share the one deadline of the protocol."""

import heapq
from collections.abc import Callable


class Timer:
    """A call in the future. A crash cancels it."""

    def __init__(self, callback: Callable[[], object], delay: int, repeats: bool) -> None:
        if 0 < delay < 1:
            raise ValueError(f"a delay is in microseconds, and {delay} looks like seconds")
        self._callback = callback
        # Each timeout must move the deadline on.
        self._delay = max(int(delay), 1)
        self._repeats = repeats
        self._is_cancelled = False

    def cancel(self) -> None:
        """Prevents all further calls. It may be called at any time, also from the callback."""
        self._is_cancelled = True


class TimerQueue:
    """Timers in the order of their times, and at equal times in the order in which they were set."""

    def __init__(self) -> None:
        self._heap: list[tuple[int, int, Timer]] = []
        self._count = 0

    def add(self, now: int, timer: Timer) -> Timer:
        self._count += 1
        heapq.heappush(self._heap, (now + timer._delay, self._count, timer))
        return timer

    def deadline(self) -> int | None:
        while self._heap and self._heap[0][2]._is_cancelled:
            heapq.heappop(self._heap)
        return self._heap[0][0] if self._heap else None

    def call_due(self, now: int) -> None:
        while (deadline := self.deadline()) is not None and deadline <= now:
            timer = heapq.heappop(self._heap)[2]
            if timer._repeats:
                self.add(now, timer)
            timer._callback()
