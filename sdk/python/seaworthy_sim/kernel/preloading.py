"""Keeps the modules of `preload` from using files: they are imported in the launcher, which has no simulated disk."""

import contextlib
import os
import posix
import stat
import sys
from collections.abc import Iterator
from typing import Any

from . import paths, step

_CHANGES = ("os.mkdir", "os.rename", "os.link", "os.symlink", "os.remove", "os.truncate", "sqlite3.connect")

_is_watching = False


@contextlib.contextmanager
def watch() -> Iterator[None]:
    global _is_watching
    before = _files_open_for_writing()
    sys.addaudithook(_audit)
    _is_watching = True
    yield
    _is_watching = False
    # All hosts would share it.
    for path in sorted(_files_open_for_writing() - before):
        step.unsupported(f"the real file {path}, which stays open for writing")


def _audit(event: str, arguments: tuple[Any, ...]) -> None:
    if _is_watching and (event in _CHANGES or event == "open" and arguments[2] & (os.O_ACCMODE | os.O_CREAT)):
        if not isinstance(arguments[0], int) and arguments[0] not in ("", ":memory:"):
            path = paths.absolute(arguments[0])
            # A relative name in a removal comes with the descriptor of a real directory, as in `shutil.rmtree`.
            if paths.is_simulated(path) and (event != "os.remove" or arguments[1] == -1):
                step.unsupported(f"writing to {path} on import")


def _files_open_for_writing() -> set[str]:
    files = set()
    for link in (f"/proc/self/fd/{number}" for number in posix.listdir("/proc/self/fd")):
        with contextlib.suppress(OSError):
            file = posix.stat(link)
            if stat.S_ISREG(file.st_mode) and file.st_nlink and posix.lstat(link).st_mode & stat.S_IWUSR:
                files.add(posix.readlink(link))
    return files


def boot() -> None:
    for path, place in paths.early_lookups.items():
        if paths.exists(path):
            step.end(unsupported=f"reading {path} on import (take the module out of `preload`), at {place}")
