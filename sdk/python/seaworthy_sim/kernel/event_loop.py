"""The few changes to asyncio. Import this only when the rest of the kernel is installed."""

import asyncio
import socket
import weakref
from typing import Any

from . import exceptions
from .patching import assign

# How long a task that the program still holds may keep an exception to itself.
_RETRIEVAL_SECONDS = 1.0

_log_exception, _init_task = asyncio.BaseEventLoop.default_exception_handler, asyncio.Task.__init__


def _handle_exception(loop: asyncio.BaseEventLoop, context: dict[str, Any]) -> None:
    # A handler of the program's own may pass an exception on, to have it logged.
    if context.get("exception") and not loop.get_exception_handler():
        exceptions.fail_if_bug(context["exception"])
    _log_exception(loop, context)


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
    assign(asyncio.BaseEventLoop, default_exception_handler=_handle_exception, getaddrinfo=_getaddrinfo)
    assign(asyncio.Task, __init__=_init_watched_task)
