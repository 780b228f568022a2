"""Programs with files, in the working directory."""

import asyncio
import dbm.dumb
import fcntl
import glob
import gzip
import logging
import os
import random
import shutil
import stat
import tempfile
from pathlib import Path

from outcomes import outcome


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


async def buffers_and_positions():
    with open("buffered", "wb") as file:
        file.write(b"abc")
        yield os.path.getsize("buffered"), file.flush(), os.path.getsize("buffered")
        yield await asyncio.to_thread(os.fsync, file.fileno()), os.fdatasync(file)
    fd = os.open("buffered", os.O_RDWR | os.O_SYNC)
    yield os.pwrite(fd, b"z", 6), os.ftruncate(fd, 9), os.pread(fd, 20, 1), os.lseek(fd, -2, os.SEEK_END)
    copy = os.dup(fd)
    yield os.write(copy, b"end"), os.lseek(fd, 0, os.SEEK_CUR), outcome(os.lseek, fd, -1, os.SEEK_SET)
    os.posix_fallocate(fd, 0, 5000)
    os.remove("buffered")
    yield os.fstat(fd).st_nlink, os.stat(fd).st_size, os.pread(fd, 12, 0), os.close(fd), os.close(copy)
    yield outcome(os.fsync, fd), outcome(os.close, fd)


async def messages_of_errors():
    for call in [lambda: open("missing"), lambda: os.replace("missing", Path("other")), lambda: open(".", "w")]:
        try:
            call()
        except OSError as error:
            yield str(error)


async def locks():
    with open("lock", "w") as first, open("lock") as second:
        fcntl.flock(first, fcntl.LOCK_EX)
        yield outcome(fcntl.flock, second, fcntl.LOCK_SH | fcntl.LOCK_NB), fcntl.lockf(first, fcntl.LOCK_EX)
        fcntl.flock(first, fcntl.LOCK_SH)
        yield outcome(fcntl.flock, second, fcntl.LOCK_SH | fcntl.LOCK_NB)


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


async def random_calls():
    """Few names, so that most calls meet one that exists, in the wrong kind as often as in the right one."""
    choices = random.Random(1)
    os.mkdir("random")
    os.chdir("random")

    def path():
        return "/".join(choices.choices("abc", k=choices.choice([1, 1, 1, 2, 2, 3])))

    def write(name):
        with open(name, choices.choice(["wb", "ab", "xb", "r+b"])) as file:
            return file.seek(choices.randrange(4)), file.write(choices.randbytes(2))

    calls = [write, write, os.mkdir, os.mkdir, os.rmdir, os.remove, lambda name: os.truncate(name, 3)]
    calls += [lambda name: os.rename(name, path()), lambda name: os.link(name, path())]
    calls += [lambda name: sorted(os.listdir(name)), lambda name: (Path(name).read_bytes(), os.stat(name).st_nlink)]
    for _ in range(1500):
        index, name = choices.randrange(len(calls)), path()
        yield index, name, outcome(calls[index], name)
    os.chdir("..")


PROGRAMS = [modes_of_open, buffers_and_positions, messages_of_errors, locks, libraries, random_calls]
