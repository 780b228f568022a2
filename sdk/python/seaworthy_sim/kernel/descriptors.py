"""The table of open files and sockets, and the functions that take a descriptor of either kind."""

import errno
import itertools
import os
import select
from collections.abc import Callable, Iterable
from typing import Any

from . import scheduler, step
from .patching import remove, replace

FIRST = 1000
"""Lower descriptors are real."""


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
    return file if isinstance(file, int) else int(file.fileno())


def replace_for_descriptors(module: object, **functions: Callable[..., Any]) -> None:
    """Each function gets the description. A real descriptor still goes to the real function."""

    def dispatcher(real: Callable[..., Any], simulated: Callable[..., Any]) -> Callable[..., Any]:
        def dispatch(fd: Any, *arguments: Any) -> Any:
            number = number_of(fd)
            return real(fd, *arguments) if number < FIRST else simulated(find(number), *arguments)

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
    if description.is_blocking and not description.is_writable():
        scheduler.wait(description.is_writable)
    return description.write(bytes(memoryview(data)))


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
