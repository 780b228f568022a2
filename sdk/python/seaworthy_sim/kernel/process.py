"""The identity, the output, the signals and the exit of the process."""

import atexit
import contextlib
import errno
import io
import os
import posix
import signal
import sys
import threading
import time
from collections.abc import Callable
from typing import Any, NoReturn

from . import descriptors, disk, exceptions, mistakes, paths, randomness, scheduler, step, threads
from .descriptors import failure
from .patching import replace

_CPUS = 4
_IGNORED_BY_DEFAULT = (signal.SIGCHLD, signal.SIGCONT, signal.SIGURG, signal.SIGWINCH)

is_terminating = False
"""Whether the process has got SIGTERM."""
_pid = 2
_wakeup_descriptor = -1


class _Log(io.RawIOBase):
    """Stdout or stderr."""

    def __init__(self, number: int) -> None:
        self.number, self.name, self.partial_line = number, f"<std{'out' if number == 1 else 'err'}>", bytearray()

    def writable(self) -> bool:
        return True

    def fileno(self) -> int:
        return self.number

    def write(self, data: Any) -> int:
        *ends, rest = bytes(data).split(b"\n")
        for end in ends:
            line, self.partial_line = self.partial_line + end, bytearray()
            step.log(line.decode(errors="replace"))
        self.partial_line += rest
        step.require_room_in_log(len(self.partial_line))
        return len(data)


_logs = [_Log(1), _Log(2)]


def run(main: Callable[[], object]) -> NoReturn:
    """Calls the main function, and ends as the interpreter would."""
    code: object = 0
    try:
        main()
    except SystemExit as exit:
        code = exit.code or 0
    except BaseException as error:
        # A server may stop by cancelling its main task.
        if not is_terminating or isinstance(error, Exception):
            exceptions.fail(error)
        code = 1
    try:
        _finalize(code)
    except BaseException as error:
        exceptions.fail(error)


def _finalize(code: object) -> NoReturn:
    if not isinstance(code, int):
        print(code, file=sys.stderr)
    for stop_executor in reversed(vars(threading)["_threading_atexits"]):
        stop_executor()
    scheduler.wait(lambda: all(thread.daemon for thread in threads.running))
    atexit._run_exitfuncs()
    for file in list(paths.file_objects.values()):
        with contextlib.suppress(OSError, ValueError):
            file.flush()
    _exit(code if isinstance(code, int) else 1)


def _exit(code: int) -> NoReturn:
    for log in _logs:
        if log.partial_line:
            log.write(b"\n")
    step.end(exit={"code": code & 0xFF, "text": "\n".join(step.last_lines)[-4096:]})


def _raise(number: int) -> None:
    global is_terminating
    is_terminating |= number == signal.SIGTERM
    handler = None if number == signal.SIGKILL else signal.getsignal(number)
    if callable(handler):
        if _wakeup_descriptor != -1:
            with contextlib.suppress(OSError):
                descriptors.find(_wakeup_descriptor).write(bytes([number]))
        scheduler.interruptions.append(lambda: mistakes.call(handler, number, sys._getframe()))
    elif handler != signal.SIG_IGN and number not in _IGNORED_BY_DEFAULT:
        _exit(128 + number)


def _kill(pid: int, number: int, /) -> None:
    if abs(pid) not in (0, _pid):
        raise failure(errno.ESRCH)
    if number:
        _raise(number)
        scheduler.sleep(0)


def _set_wakeup_descriptor(number: int, /, *, warn_on_full_buffer: bool = True) -> int:
    global _wakeup_descriptor
    previous, _wakeup_descriptor = _wakeup_descriptor, number
    return previous


def boot() -> None:
    global _pid
    # Each start has another one, as a program that keeps it in a file expects.
    _pid = randomness.source.randrange(2, 1 << 15)
    step.last_lines.clear()
    # A signal that the simulator's own parent ignores would be ignored here too.
    signal.signal(signal.SIGTERM, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    os.environ["HOSTNAME"] = step.name_of(step.start["node"])


def install() -> None:
    os.environ.clear()
    os.environ.update(HOME=disk.FOLDER, TMPDIR=disk.FOLDER, PATH="/usr/bin:/bin", USER="root", TZ="UTC")
    time.tzset()
    sys.stdout, sys.stderr = (io.TextIOWrapper(log, "utf-8", "backslashreplace", write_through=True) for log in _logs)
    machine = posix.uname().machine
    replace(os, getpid=lambda: _pid, getppid=lambda: 1, kill=_kill, _exit=_exit, abort=lambda: _exit(134))
    replace(os, cpu_count=lambda: _CPUS, sched_getaffinity=lambda pid: set(range(_CPUS)))
    replace(os, uname=lambda: os.uname_result(("Linux", os.environ.get("HOSTNAME", ""), "6.1.0", "#1 SMP", machine)))
    replace(signal, set_wakeup_fd=_set_wakeup_descriptor, raise_signal=lambda number: _kill(0, number))
    step.handlers["terminate"] = lambda _: _raise(signal.SIGTERM)
