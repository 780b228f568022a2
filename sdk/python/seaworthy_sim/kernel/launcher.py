"""The process that answers `hello`, and forks the process of each start.

Python needs far longer to start and to import asyncio than a host needs for most runs. So the `command` of a start is
only a shell that tells the launcher its id, and waits. A fork of the launcher takes over the pipes of that shell and
joins its process group, with which the simulator kills it. The fork then runs the program from its first line, so hosts
share no state of the program.
"""

import contextlib
import functools
import gc
import importlib
import json
import os
import posix
import signal
import site
import sys
from collections.abc import Callable
from importlib.machinery import SourceFileLoader
from select import select
from types import CodeType, ModuleType
from typing import NoReturn

from ..lines import Json
from . import (
    clock,
    datagrams,
    descriptors,
    disk,
    exceptions,
    limits,
    mistakes,
    network,
    open_files,
    orders,
    paths,
    preloading,
    process,
    randomness,
    signals,
    sockets,
    step,
    streams,
    threads,
)
from .patching import assign

_ALWAYS_PRELOADED = ["seaworthy_sim.aio.running", "concurrent.futures.thread", "encodings.idna", "traceback"]
_UNGUARDED_THREAD = "a file, a socket or a subprocess in a thread that code in C has started or that blocks all signals"
_open_real = open
_boot_guard: Callable[[], None]


def main() -> NoReturn:
    """The argument is a descriptor, from which it reads what `seaworthy_sim.aio` knows about the program."""
    with _open_real(int(sys.argv[1])) as file:
        program: Json = json.load(file)
    outputs = posix.dup(1)
    posix.dup2(2, 1)
    _prepare(program)
    # A shell writes its id to the first pipe, and reads from the second, which ends with this process.
    (requests, requests_end), (lifeline, lifeline_end) = posix.pipe(), posix.pipe()
    pipes = f"/proc/{posix.getpid()}/fd"
    command = f"exec 3<&0 4>&1; echo $$ >{pipes}/{requests_end}; read -r _ <{pipes}/{lifeline}"
    program["hello"]["server"]["command"] = command
    shells: dict[int, int] = {}
    unanswered = b""
    while True:
        readable, _, _ = select([0, requests], [], [], 0.2)
        _end_shells_of_ended_hosts(shells)
        if 0 in readable:
            *lines, unanswered = (unanswered + (posix.read(0, 1 << 16) or posix._exit(0))).split(b"\n")
            for line in lines:
                answer = program["hello"] if json.loads(line)["type"] == "hello" else {}
                posix.write(outputs, f"{json.dumps(answer)}\n".encode())
        # An id is written at once, and no more of them wait than the simulator has threads.
        for shell in map(int, posix.read(requests, 1 << 16).split() if requests in readable else []):
            if (host := posix.fork()) == 0:
                for descriptor in [outputs, requests, requests_end, lifeline, lifeline_end]:
                    posix.close(descriptor)
                _become_host(shell, program)
            shells[host] = shell


def _prepare(program: Json) -> None:
    gc.disable()
    for part in [randomness, clock, threads, descriptors, disk, open_files, paths, streams, datagrams, sockets]:
        part.install()
    orders.install()
    signals.install()
    descriptors.install_after_standard_library()
    limits.install()
    _install_guard()
    from . import event_loop

    event_loop.install()
    # It was put off, since a `.pth` file can import anything.
    site.main()
    process.install()
    sys.path[:], sys.argv[:] = program["path"], program["arguments"]
    paths.find_code_folders()
    # Its search would write to the real folder.
    assign(importlib.import_module("tempfile"), tempdir=disk.FOLDER)
    try:
        with preloading.watch():
            for name in _ALWAYS_PRELOADED + program["preload"]:
                importlib.import_module(name)
            # Those of the standard library and of `preload` that the program uses. A few are hidden here.
            for name in program["loaded_modules"]:
                with contextlib.suppress(ImportError):
                    importlib.import_module(name)
        assign(sys.modules["tempfile"], tempdir=None)
    except Exception as error:
        exceptions.fail(error)
    _compile_once([(name, path) for name, path in program["sources"] if name == "__main__" or name not in sys.modules])
    gc.collect()
    gc.freeze()


def _install_guard() -> None:
    global _boot_guard
    try:
        from . import guard

        guard.install()
        _boot_guard = guard.boot
    except (ImportError, OSError) as error:
        _boot_guard = functools.partial(mistakes.throw, OSError(str(error)))


def _compile_once(sources: list[tuple[str, str]]) -> None:
    """This also keeps an edit from reaching a sweep that is running."""
    load = SourceFileLoader.get_code
    codes = {path: load(SourceFileLoader(name, path), name) for name, path in sources}

    def get_code(loader: SourceFileLoader, name: str) -> CodeType | None:
        return codes.get(loader.path) or load(loader, name)

    assign(SourceFileLoader, get_code=get_code)


def _end_shells_of_ended_hosts(shells: dict[int, int]) -> None:
    """The simulator sees only the shell. One that it has killed along with its host is gone, and its id is free."""
    while shells and (ended := posix.waitpid(-1, os.WNOHANG))[0]:
        shell, code = shells.pop(ended[0], None), os.waitstatus_to_exitcode(ended[1])
        if shell and code == -signal.SIGSYS:
            with contextlib.suppress(OSError), _open_real(f"/proc/{shell}/fd/4", "w") as outputs:
                print(json.dumps({"unsupported": _UNGUARDED_THREAD, "deadline": None}), file=outputs)
        elif shell and code != -signal.SIGKILL:
            with contextlib.suppress(ProcessLookupError):
                posix.kill(shell, -code if code < 0 else signal.SIGTERM)


def _become_host(shell: int, program: Json) -> NoReturn:
    try:
        posix.setpgid(0, posix.getpgid(shell))
        inputs, outputs = _open_real(f"/proc/{shell}/fd/3", "rb"), _open_real(f"/proc/{shell}/fd/4", "wb")
        stderr = posix.open(f"/proc/{shell}/fd/2", os.O_WRONLY)
        for source, target in [(posix.open(os.devnull, os.O_RDONLY), 0), (stderr, 1), (stderr, 2)]:
            posix.dup2(source, target)
    except OSError as error:
        posix.write(2, f"cannot take over the pipes of a host: {error}\n".encode())
        posix._exit(2)
    step.begin(inputs, outputs)
    process.run(lambda: _run_program(program))


def _run_program(program: Json) -> None:
    try:
        for part in [signals, randomness, disk, network, paths, preloading, process, limits]:
            part.boot()
        try:
            _boot_guard()
        except OSError as error:
            step.add("notes", f"code in C can reach real files on this machine: {error}")
    except Exception as error:
        mistakes.report(error)
    module = sys.modules["__main__"] = ModuleType("__main__")
    module.__file__, module.__package__ = program["main"], program["package"]
    exec(SourceFileLoader("__main__", program["main"]).get_code("__main__") or "", vars(module))
