"""Programs with files, in the working directory."""

import asyncio
import dbm.dumb
import fcntl
import glob
import gzip
import logging
import os
import shutil
import stat
import tempfile
from pathlib import Path

from .outcomes import outcome


async def modes_of_open():
    for mode in ["r", "x", "x", "r+", "a+", "w+", "ab", "rb", "rw"]:
        file = outcome(open, "modes", mode)
        if isinstance(file, tuple):
            yield file
            continue
        with file:
            yield type(file).__name__, file.name, file.mode, file.tell(), outcome(file.read)
            yield outcome(file.write, b"bytes\n" if "b" in mode else "text é\n"), file.seek(2), outcome(file.readline)
        yield Path("modes").read_bytes(), outcome(file.read)


async def buffers():
    with open("buffered", "wb") as file:
        file.write(b"abc")
        yield os.path.getsize("buffered"), file.flush(), os.path.getsize("buffered")
        yield await asyncio.to_thread(os.fsync, file.fileno()), os.fdatasync(file)
        yield fcntl.flock(file, fcntl.LOCK_EX), fcntl.lockf(file, fcntl.LOCK_EX), os.stat(file.fileno()).st_size


async def messages_of_errors():
    for call in [lambda: open("missing"), lambda: os.replace("missing", Path("other")), lambda: open(".", "w")]:
        try:
            call()
        except OSError as error:
            yield str(error)


async def libraries():
    Path("tree/a/b").mkdir(parents=True)
    Path("tree/a/b/one.txt").write_text("one")
    with tempfile.NamedTemporaryFile("w", dir="tree", delete=False) as file:
        file.write("two")
    Path(file.name).replace("tree/two.txt")
    directory = os.open("tree", os.O_RDONLY | os.O_DIRECTORY)
    yield os.fsync(directory), os.stat("two.txt", dir_fd=directory).st_size, os.close(directory)
    shutil.copytree("tree", "copy")
    yield sorted(map(str, Path("copy").rglob("*"))), sorted(glob.glob("copy/*.txt")), sorted(os.listdir(b"copy"))
    yield stat.filemode(os.stat("copy/two.txt").st_mode), Path("copy/a/../two.txt").resolve().read_text()
    shutil.rmtree("tree")
    yield os.path.exists("tree"), os.access("tree", os.R_OK), sorted(folder for folder, _, _ in os.walk("copy"))
    with tempfile.TemporaryDirectory(dir=".") as folder, tempfile.TemporaryFile(dir=folder) as file:
        yield file.write(b"abc"), os.listdir(folder)
    with gzip.open("packed", "wt") as file:
        file.write("packed")
    with dbm.dumb.open("table") as table:
        table["a"] = gzip.decompress(Path("packed").read_bytes())
    with dbm.dumb.open("table") as table:
        yield table["a"]
    handler = logging.FileHandler("log")
    handler.emit(logging.makeLogRecord({"msg": "logged"}))
    yield handler.close(), Path("log").read_text()


PROGRAMS = [modes_of_open, buffers, messages_of_errors, libraries]
