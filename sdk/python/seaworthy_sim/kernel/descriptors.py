"""The table of open files and sockets, and the functions that take a descriptor of either kind."""

import errno
import importlib
import itertools
import operator
import os
import select
from collections.abc import Callable, Iterable
from typing import Any

from . import mistakes, scheduler, step
from .patching import assign, remove, replace

FIRST = 1000
"""Lower descriptors are real."""
_NEVER_OPEN = (1 << 31) - 1
_PART_MAX = 1 << 20


def failure(code: int, *paths: object) -> OSError:
    """The subclass and the text that Python has for an error of the kernel."""
    return OSError(code, os.strerror(code), *paths[:1], *([None, paths[1]] if paths[1:] else []))


class Description:
    """What one or more descriptors refer to. Its methods raise BlockingIOError instead of waiting for a peer."""

    uses = 0
    is_blocking = True

    def is_readable(self) -> bool:
        return True

    def is_writable(self) -> bool:
        return True

    def events(self) -> int:
        """The result of `poll`."""
        return select.POLLIN * self.is_readable() | select.POLLOUT * self.is_writable()

    def read(self, size: int) -> bytes:
        raise NotImplementedError

    def write(self, data: bytes) -> int:
        raise NotImplementedError

    def stat(self) -> os.stat_result:
        raise NotImplementedError

    def close(self) -> None:
        raise NotImplementedError


table: dict[int, Description] = {}


def add(description: Description) -> int:
    number = next(number for number in itertools.count(FIRST) if number not in table)
    table[number] = description
    description.uses += 1
    return number


def find(number: int) -> Description:
    if number not in table:
        raise failure(errno.EBADF)
    return table[number]


def close(number: int) -> None:
    description = find(number)
    del table[number]
    description.uses -= 1
    if description.uses == 0:
        description.close()


def number_of(file: Any) -> int:
    if isinstance(file, int):
        return file
    return operator.index(mistakes.call(file.fileno) if hasattr(file, "fileno") else file)


def replace_for_descriptors(module: object, **functions: Callable[..., Any]) -> None:
    """Each function gets the description. A real descriptor still goes to the real function."""

    def dispatcher(real: Callable[..., Any], simulated: Callable[..., Any]) -> Callable[..., Any]:
        simulated = mistakes.guarded(simulated, mistakes.probe_of(real, _NEVER_OPEN))

        def dispatch(fd: Any, *arguments: Any, **keywords: Any) -> Any:
            if (number := number_of(fd)) < FIRST:
                return mistakes.call(real, fd, *arguments, **keywords)
            return simulated(find(number), *arguments, **keywords)

        return dispatch

    for name, function in functions.items():
        if hasattr(module, name):
            replace(module, **{name: dispatcher(getattr(module, name), function)})


def _read(description: Description, size: int) -> bytes:
    if description.is_blocking and not description.is_readable():
        scheduler.wait(description.is_readable)
    return description.read(size)


def _read_into(description: Description, buffer: Any) -> int:
    view = memoryview(buffer).cast("B")
    data = _read(description, len(view))
    view[: len(data)] = data
    return len(data)


def _write(description: Description, data: Any) -> int:
    whole, count = bytes(memoryview(data)), 0
    while True:
        if description.is_blocking and not description.is_writable():
            scheduler.wait(description.is_writable)
        try:
            count += description.write(whole[count : count + _PART_MAX] if count else whole)
        except OSError:
            if count:
                return count
            raise
        # A blocking write ends early only with an error.
        if count == len(whole) or not description.is_blocking:
            return count


def _sendfile(out_fd: int, in_fd: int, offset: int | None, count: int) -> int:
    position = os.lseek(in_fd, 0, os.SEEK_CUR) if offset is None else offset
    sent = os.write(out_fd, os.pread(in_fd, min(count, _PART_MAX), position))
    if offset is None:
        os.lseek(in_fd, position + sent, os.SEEK_SET)
    return sent


def _select(
    readers: Iterable[Any], writers: Iterable[Any], _: Iterable[Any], timeout: float | None = None, /
) -> tuple[list[Any], list[Any], list[Any]]:
    def watched(file: Any) -> Description:
        if 0 <= (number := number_of(file)) < FIRST:
            step.unsupported("waiting for a real descriptor")
        return find(number)

    reads = [(file, watched(file).is_readable) for file in readers]
    writes = [(file, watched(file).is_writable) for file in writers]
    both = reads + writes

    def is_any_ready() -> bool:
        # This is the hottest loop of a host, and a generator would make it slower.
        for _, is_ready in both:
            if is_ready():
                return True
        return False

    if not scheduler.wait(is_any_ready, timeout):
        return [], [], []
    return [file for file, is_ready in reads if is_ready()], [file for file, is_ready in writes if is_ready()], []


class _Poll:
    """Stands in for the result of `select.poll`."""

    def __init__(self) -> None:
        self._events: dict[int, int] = {}

    def register(self, fd: Any, eventmask: int = select.POLLIN | select.POLLPRI | select.POLLOUT, /) -> None:
        self._events[number_of(fd)] = eventmask

    def modify(self, fd: Any, eventmask: int, /) -> None:
        if number_of(fd) not in self._events:
            raise failure(errno.ENOENT)
        self.register(fd, eventmask)

    def unregister(self, fd: Any, /) -> None:
        mistakes.call(self._events.pop, number_of(fd))

    def poll(self, timeout: float | None = None, /) -> list[tuple[int, int]]:
        if any(number < FIRST for number in self._events):
            step.unsupported("waiting for a real descriptor")
        scheduler.wait(self._ready, None if timeout is None or timeout < 0 else timeout / 1000)
        return self._ready()

    def _ready(self) -> list[tuple[int, int]]:
        ready = []
        for number, wanted in self._events.items():
            events = table[number].events() if number in table else select.POLLNVAL
            if events := events & (wanted | select.POLLERR | select.POLLHUP | select.POLLNVAL):
                ready.append((number, events))
        return ready


assign(_Poll, __name__="poll")


def install_after_standard_library() -> None:
    """Functions that `selectors`, `shutil` and `socket` would prefer, though the simpler ones are faster here."""
    for name in ["shutil", "socket"]:
        importlib.import_module(name)
    selectors = importlib.import_module("selectors")
    replace(os, sendfile=_sendfile)
    replace(select, poll=_Poll)
    events = {"_selector_cls": _Poll, "_EVENT_READ": select.POLLIN, "_EVENT_WRITE": select.POLLOUT}
    assign(selectors, PollSelector=type("PollSelector", (selectors._PollLikeSelector,), events))


def install() -> None:
    close_real = os.close
    replace(os, close=lambda fd: close_real(fd) if fd < FIRST else close(fd))
    replace_for_descriptors(
        os,
        read=_read,
        readinto=_read_into,
        write=_write,
        writev=lambda description, buffers: _write(description, b"".join(buffers)),
        fstat=lambda description: description.stat(),
        dup=add,
        isatty=lambda _: False,
        get_blocking=lambda description: description.is_blocking,
        set_blocking=lambda description, blocking: setattr(description, "is_blocking", bool(blocking)),
        get_inheritable=lambda _: False,
        set_inheritable=lambda *_: None,
    )
    remove(os, "sendfile", "copy_file_range", "splice", "eventfd")
    # The module `selectors`, and with it asyncio, takes the best that is left.
    remove(select, "epoll", "poll")
    replace(select, select=_select)
