"""Threads are real, but take turns. Queues, events and executors are written in Python, on top of this lock."""

import sys
import threading
from typing import Any

from . import clock, exceptions, mistakes, scheduler, step
from .patching import assign, hide_modules, replace

running: list[threading.Thread] = []

_start, _join = threading.Thread.start, threading.Thread.join


class Lock:
    def __init__(self) -> None:
        self._is_locked = False

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if self._is_locked:
            seconds = 0 if not blocking else None if timeout < 0 else timeout
            if not scheduler.wait(lambda: not self._is_locked, seconds):
                return False
        self._is_locked = True
        return True

    def release(self) -> None:
        if not self._is_locked:
            mistakes.throw(RuntimeError("release unlocked lock"))
        self._is_locked = False

    def locked(self) -> bool:
        return self._is_locked

    __enter__ = acquire

    def __exit__(self, *_: object) -> None:
        self.release()

    _at_fork_reinit = __init__


def _start_thread(thread: Any) -> None:
    if not step.start:
        step.unsupported("a thread")
    if thread.ident is not None:
        mistakes.throw(RuntimeError("threads can only be started once"))
    turn, bootstrap, call_hook = scheduler.add_thread(), thread._bootstrap, thread._invoke_excepthook

    def take_turns() -> None:
        try:
            scheduler.begin_thread(turn)
            del thread._bootstrap
            bootstrap()
            running.remove(thread)
            scheduler.end_thread()
        except Exception as error:
            exceptions.fail(error)

    def on_exception(thread: threading.Thread) -> None:
        """It comes before `threading.excepthook`, which the program may replace."""
        if (error := sys.exc_info()[1]) and not isinstance(error, SystemExit):
            exceptions.fail_if_bug(error)
        call_hook(thread)

    thread._bootstrap, thread._invoke_excepthook = take_turns, on_exception
    running.append(thread)
    _start(thread)


def _join_thread(thread: threading.Thread, timeout: float | None = None) -> None:
    if thread is threading.current_thread():
        mistakes.throw(RuntimeError("cannot join current thread"))
    if scheduler.wait(lambda: not _is_alive(thread), timeout):
        _join(thread)


def _is_alive(thread: threading.Thread) -> bool:
    return thread in running or thread is threading.main_thread()


def install() -> None:
    assign(threading, Lock=Lock, _allocate_lock=Lock, _CRLock=None)
    replace(threading, _time=clock.monotonic)
    assign(threading.Thread, start=_start_thread, join=_join_thread, is_alive=_is_alive)
    hide_modules("_queue")
