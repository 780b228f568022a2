"""The host's copy of its files. Each change here is also a call to the simulator."""

import binascii
import errno
import itertools
import operator
import os
import stat
from collections.abc import Callable

from . import clock, scheduler, step
from .content import BLOCK, Content, blocks_of
from .descriptors import failure

FOLDER = "/data"
FILE_SIZE_MAX = (1 << 44) - BLOCK  # That of ext4.
_WRITE_MAX = 1 << 20


class Inode:
    def __init__(self, number: int, mode: int) -> None:
        self.number, self.mode = number, mode
        self.modified = clock.wall_ns()
        self.entries: dict[str, Inode] = {}
        self.content = Content()
        # It keeps its space while it has names or descriptions.
        self.names = self.uses = 0

    def is_directory(self) -> bool:
        return stat.S_ISDIR(self.mode)

    def change(self, method: Callable[..., None], *arguments: object) -> None:
        """Calls a method of the content, and keeps the totals of the disk."""
        global _used_blocks, _written_bytes
        blocks, written = self.content.allocated_blocks, self.content.written_bytes
        method(self.content, *arguments)
        _used_blocks += self.content.allocated_blocks - blocks
        _written_bytes += self.content.written_bytes - written

    def stat(self) -> os.stat_result:
        seconds = self.modified // 10**9
        links = 2 + sum(child.is_directory() for child in self.entries.values()) if self.is_directory() else self.names
        size, blocks = (BLOCK, 1) if self.is_directory() else (self.content.size, self.content.allocated_blocks)
        more: dict[str, float] = {"st_blksize": BLOCK, "st_blocks": blocks * 8, "st_rdev": 0}
        for name in ["st_atime", "st_mtime", "st_ctime"]:
            more |= {name: self.modified / 1e9, f"{name}_ns": self.modified}
        return os.stat_result((self.mode, self.number, 1, links, 0, 0, size, seconds, seconds, seconds), more)


root = Inode(1, stat.S_IFDIR | 0o755)
is_installing = False
"""While it holds, the disk has room and syncs take no time."""

_next_file = 2
_used_blocks = _written_bytes = 0
_is_full = False
_sync_ids = itertools.count(1)
_failed_by_sync: dict[int, bool] = {}


def boot() -> None:
    global _next_file, _is_full, is_installing
    host = step.start["host"]
    _next_file, _is_full = host["next_file"], host["is_full"]
    inodes = {root.number: root}
    for file in host["files"]:
        kind = stat.S_IFDIR if file["kind"] == "directory" else stat.S_IFREG
        inode = inodes.setdefault(file["file"], Inode(file["file"], kind | file["mode"]))
        for extent in file.get("extents", ()):
            inode.change(Content.write, extent["offset"], binascii.a2b_base64(extent["data"]))
        inode.change(Content.resize, file.get("size", 0))
    for file in host["files"]:
        for name, number in file.get("entries", {}).items():
            _attach(inodes[file["file"]], name, inodes[number])
    if FOLDER[1:] not in root.entries:
        is_installing = True
        create(root, FOLDER[1:], stat.S_IFDIR | 0o755)
        finish_installing()


def finish_installing() -> None:
    global is_installing
    is_installing = False
    _call("install")


def _has_disk() -> bool:
    """The files of a client are only in memory."""
    return bool(step.start["node"] < step.OPERATOR)


def _call(type_name: str, /, **fields: object) -> None:
    if _has_disk():
        step.call(type_name, **fields)


def free_blocks() -> int:
    if _is_full and not is_installing:
        return 0
    return max(0, total_blocks() - _used_blocks)


def total_blocks() -> int:
    return int(step.start["host"]["disk_size"]) // BLOCK


def _attach(directory: Inode, name: str, inode: Inode) -> None:
    if any("\ud800" <= letter <= "\udfff" for letter in name):
        step.unsupported("a file name that is not UTF-8")
    directory.entries[name], directory.modified = inode, clock.wall_ns()
    inode.names += 1


def _detach(directory: Inode, name: str) -> None:
    inode, directory.modified = directory.entries.pop(name), clock.wall_ns()
    inode.names -= 1
    free_if_unused(inode)


def free_if_unused(inode: Inode) -> None:
    if inode.names == inode.uses == 0:
        inode.change(Content.resize, 0)


def create(directory: Inode, name: str, mode: int) -> Inode:
    global _next_file
    inode = Inode(_next_file, mode)
    if inode.is_directory() and free_blocks() == 0:
        raise failure(errno.ENOSPC)
    _next_file += 1
    _attach(directory, name, inode)
    kind = "directory" if inode.is_directory() else "file"
    _call("create", directory=directory.number, name=name, file=inode.number, kind=kind, mode=stat.S_IMODE(mode))
    return inode


def link(directory: Inode, name: str, inode: Inode) -> None:
    _attach(directory, name, inode)
    _call("link", directory=directory.number, name=name, file=inode.number)


def remove(directory: Inode, name: str) -> None:
    _detach(directory, name)
    _call("remove", directory=directory.number, name=name)


def rename(directory: Inode, name: str, to_directory: Inode, to_name: str) -> None:
    if to_name in to_directory.entries:
        _detach(to_directory, to_name)
    _attach(to_directory, to_name, directory.entries[name])
    _detach(directory, name)
    _call("rename", directory=directory.number, name=name, to_directory=to_directory.number, to_name=to_name)


def write(inode: Inode, offset: int, data: bytes) -> int:
    """Returns how many bytes have found room."""
    count = 0
    while count < len(data):
        while step.is_full():
            scheduler.sleep(1e-6)
        size = min(len(data) - count, _WRITE_MAX, FILE_SIZE_MAX - offset - count)
        if size <= 0 or not (room := inode.content.room(offset + count, size, free_blocks())):
            if count == 0:
                raise failure(errno.EFBIG if size <= 0 else errno.ENOSPC)
            break
        part = data[count : count + room]
        inode.change(Content.write, offset + count, part)
        step.require_within("max_data", _written_bytes, "in its files")
        # A program may divide by the time that a large write has taken.
        step.ahead += room // BLOCK
        inode.modified = clock.wall_ns()
        _call("write", file=inode.number, offset=offset + count, data=part)
        count += room
    return count


def resize(inode: Inode, size: int) -> None:
    if not 0 <= (size := operator.index(size)) <= FILE_SIZE_MAX:
        raise failure(errno.EINVAL if size < 0 else errno.EFBIG)
    inode.modified = clock.wall_ns()
    if size != inode.content.size:
        inode.change(Content.resize, size)
        _call("resize", file=inode.number, size=size)


def reserve(inode: Inode, offset: int, size: int) -> None:
    if offset + size > FILE_SIZE_MAX:
        raise failure(errno.EFBIG)
    if inode.content.unallocated(blocks := blocks_of(offset, size)) > free_blocks():
        raise failure(errno.ENOSPC)
    resize(inode, max(offset + size, inode.content.size))
    inode.change(Content.allocate, blocks)


def set_mode(inode: Inode, mode: int) -> None:
    inode.mode = stat.S_IFMT(inode.mode) | stat.S_IMODE(mode)
    _call("set_mode", file=inode.number, mode=stat.S_IMODE(mode))


def sync(number: int) -> None:
    """Waits for the disk. The number 0 stands for all files."""
    _await_sync("sync", number)


def sync_data(inode: Inode, offset: int, length: int) -> None:
    """For the calls that promise only data. The length 0 stands for all up to the end."""
    _await_sync("sync_data", inode.number, offset=offset, length=length)


def _await_sync(type_name: str, number: int, **fields: int) -> None:
    if is_installing or not _has_disk():
        return
    sync_id = next(_sync_ids)
    step.call(type_name, file=number, id=sync_id, **fields)
    scheduler.wait(lambda: sync_id in _failed_by_sync)
    if _failed_by_sync.pop(sync_id) and number != 0:
        raise failure(errno.EIO)


def _set_full(is_full: bool) -> None:
    global _is_full
    _is_full = is_full


def install() -> None:
    step.handlers["synced"] = lambda event: _failed_by_sync.update({event["id"]: bool(event.get("failed"))})
    step.handlers["disk"] = lambda event: _set_full(event["is_full"])
