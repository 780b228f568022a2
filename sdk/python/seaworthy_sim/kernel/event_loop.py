"""The few changes to asyncio. Import this only when the rest of the kernel is installed."""

import asyncio
import functools
import socket
import weakref
from collections.abc import Callable
from typing import Any

from . import exceptions
from .patching import assign

# How long a task that the program still holds may keep an exception to itself.
_RETRIEVAL_SECONDS = 1.0

_init_loop, _init_task = asyncio.BaseEventLoop.__init__, asyncio.Task.__init__


class _Reporter:
    """The method `call_exception_handler`. It checks the exception before any code of the program can hide it."""

    def __init__(self, method: Callable[..., None]) -> None:
        self.method = method

    def __get__(self, loop: Any, _: object = None) -> Callable[..., None]:
        if loop is None:
            return self.method
        # The program may have wrapped what it has got here, so that is fixed now.
        handle = vars(loop).get("_own_reporter") or functools.partial(self.method, loop)

        def report(context: dict[str, Any]) -> None:
            if isinstance(error := context.get("exception"), BaseException):
                exceptions.fail_if_bug(error)
            handle(context)

        return report

    def __set__(self, loop: Any, function: Callable[..., None]) -> None:
        vars(loop)["_own_reporter"] = function


def _init_watched_loop(loop: asyncio.BaseEventLoop) -> None:
    """By now, the program has defined its subclass or patched the class."""
    assign(type(loop), call_exception_handler=_Reporter(type(loop).call_exception_handler))
    _init_loop(loop)


def _init_watched_task(task: asyncio.Task[Any], *arguments: Any, **keywords: Any) -> None:
    _init_task(task, *arguments, **keywords)
    task.add_done_callback(_on_task_done)


def _on_task_done(task: asyncio.Task[Any]) -> None:
    if _is_unretrieved(task):
        task.get_loop().call_later(_RETRIEVAL_SECONDS, _report_if_unretrieved, weakref.ref(task))


def _report_if_unretrieved(reference: weakref.ref[asyncio.Task[Any]]) -> None:
    """asyncio does this only when the task is destroyed, which for that of a server's main loop is never."""
    if (task := reference()) and _is_unretrieved(task):
        context = {"message": "Task exception was never retrieved", "exception": task.exception(), "future": task}
        task.get_loop().call_exception_handler(context)


def _is_unretrieved(task: Any) -> bool:
    return bool(task._log_traceback)


async def _getaddrinfo(_: asyncio.BaseEventLoop, host: Any, port: Any, **keywords: Any) -> list[Any]:
    """Without the original's thread, which costs more than the rest of a connection."""
    await asyncio.sleep(0)
    return socket.getaddrinfo(host, port, **keywords)


def install() -> None:
    assign(asyncio.BaseEventLoop, __init__=_init_watched_loop, getaddrinfo=_getaddrinfo)
    assign(asyncio.Task, __init__=_init_watched_task)
