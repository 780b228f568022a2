"""The functions of `os` and `fcntl` on the descriptor of a file."""

import errno
import fcntl
import operator
import os
from collections.abc import Callable
from typing import Any

from . import descriptors, disk, scheduler, step
from .descriptors import Description, failure, replace_for_descriptors
from .patching import replace

_SECTOR = 512
_FICLONE = 0x40049409


class OpenFile(Description):
    def __init__(self, inode: disk.Inode, path: str, flags: int) -> None:
        self.inode, self.path, self.flags = inode, path, flags
        self.position = 0
        self.lock = fcntl.LOCK_UN
        inode.uses += 1

    def read(self, size: int) -> bytes:
        data = self.read_at(size, self.position)
        self.position += len(data)
        return data

    def read_at(self, size: int, offset: int) -> bytes:
        if self.flags & os.O_ACCMODE == os.O_WRONLY:
            raise failure(errno.EBADF)
        if self.inode.is_directory():
            raise failure(errno.EISDIR)
        if size < 0 or offset < 0:
            raise failure(errno.EINVAL)
        self._require_alignment(offset, size)
        return self.inode.content.read(offset, size)

    def write(self, data: bytes) -> int:
        offset = self.inode.content.size if self.flags & os.O_APPEND else self.position
        count = self.write_at(data, offset)
        self.position = offset + count
        return count

    def write_at(self, data: Any, offset: int) -> int:
        self._require_writing(errno.EBADF)
        if offset < 0:
            raise failure(errno.EINVAL)
        # On Linux, O_APPEND also overrides the offset of pwrite.
        offset = self.inode.content.size if self.flags & os.O_APPEND else operator.index(offset)
        self._require_alignment(offset, memoryview(data).nbytes)
        count = disk.write(self.inode, offset, bytes(data))
        # O_SYNC includes the bit of O_DSYNC.
        if self.flags & os.O_SYNC == os.O_SYNC:
            self.sync()
        elif self.flags & os.O_DSYNC:
            disk.sync_data(self.inode, offset, count)
        return count

    def seek(self, offset: int, whence: int) -> int:
        content, offset = self.inode.content, operator.index(offset)
        if whence in (os.SEEK_DATA, os.SEEK_HOLE):
            found = content.next_data(offset) if whence == os.SEEK_DATA else content.next_hole(offset)
            if found is None or not 0 <= offset < content.size:
                raise failure(errno.ENXIO)
            offset, whence = found, os.SEEK_SET
        bases = {os.SEEK_SET: 0, os.SEEK_CUR: self.position, os.SEEK_END: content.size}
        if whence not in bases or not 0 <= bases[whence] + offset <= disk.FILE_SIZE_MAX:
            raise failure(errno.EINVAL)
        self.position = bases[whence] + offset
        return self.position

    def truncate(self, size: int) -> None:
        self._require_writing(errno.EINVAL)
        disk.resize(self.inode, size)

    def allocate(self, offset: int, size: int) -> None:
        if offset < 0 or size <= 0:
            raise failure(errno.EINVAL)
        self._require_writing(errno.EBADF)
        disk.reserve(self.inode, offset, size)

    def sync(self) -> None:
        disk.sync(self.inode.number)

    def flock(self, operation: int) -> None:
        kind = operation & ~fcntl.LOCK_NB
        if kind not in (fcntl.LOCK_SH, fcntl.LOCK_EX, fcntl.LOCK_UN):
            raise failure(errno.EINVAL)

        def is_free() -> bool:
            files = [file for file in descriptors.table.values() if isinstance(file, OpenFile) and file is not self]
            held = {file.lock for file in files if file.inode is self.inode} - {fcntl.LOCK_UN}
            return kind == fcntl.LOCK_UN or not held or held == {kind} == {fcntl.LOCK_SH}

        self.lock = fcntl.LOCK_UN
        if not is_free() and not scheduler.wait(is_free, 0 if operation & fcntl.LOCK_NB else None):
            raise failure(errno.EAGAIN)
        self.lock = kind

    def stat(self) -> os.stat_result:
        return self.inode.stat()

    def close(self) -> None:
        self.inode.uses -= 1
        disk.free_if_unused(self.inode)

    def _require_alignment(self, offset: int, size: int) -> None:
        if self.flags & os.O_DIRECT and (offset % _SECTOR or size % _SECTOR):
            raise failure(errno.EINVAL)

    def _require_writing(self, code: int) -> None:
        if self.flags & os.O_ACCMODE == os.O_RDONLY:
            raise failure(code)


def _of_file(method: Callable[..., Any], code: int = errno.ESPIPE) -> Callable[..., Any]:
    def call(description: Description, *arguments: Any, **keywords: Any) -> Any:
        if not isinstance(description, OpenFile):
            raise failure(code)
        return method(description, *arguments, **keywords)

    return call


def _fcntl(_: Description, command: int, argument: object = 0) -> int:
    """Nothing is inherited, since a host has one process."""
    if command not in (fcntl.F_GETFD, fcntl.F_SETFD):
        step.unsupported(f"the command {command} of fcntl")
    return fcntl.FD_CLOEXEC if command == fcntl.F_GETFD else 0


def is_for_terminal(request: int) -> bool:
    """Whether a request of `ioctl` asks for the settings or the size of a terminal."""
    return request & 0xFFFF in (0x5401, 0x5413, 0x542A)


def _ioctl(_: Description, request: int, *__: object) -> None:
    # `shutil` first asks the file system to share the blocks of a copy, which ext4 cannot.
    if request == _FICLONE or is_for_terminal(request):
        raise failure(errno.ENOTTY)
    step.unsupported(f"the request {request:#x} of ioctl")


def install() -> None:
    replace_for_descriptors(
        os,
        pread=_of_file(OpenFile.read_at),
        pwrite=_of_file(OpenFile.write_at),
        lseek=_of_file(OpenFile.seek),
        posix_fallocate=_of_file(OpenFile.allocate),
        posix_fadvise=_of_file(lambda *_: None),
        ftruncate=_of_file(OpenFile.truncate, errno.EINVAL),
        fsync=_of_file(OpenFile.sync, errno.EINVAL),
        fdatasync=_of_file(lambda file: disk.sync_data(file.inode, 0, 0), errno.EINVAL),
        fchmod=_of_file(lambda file, mode: disk.set_mode(file.inode, mode), errno.EINVAL),
    )
    for name in ["readv", "preadv", "pwritev", "dup2", "fchdir", "fchown", "fstatvfs"]:
        replace_for_descriptors(os, **{name: lambda *_, name=name: step.unsupported(f"os.{name}")})
    replace(os, sync=lambda: disk.sync(0))
    # The locks of lockf exclude only other processes.
    replace_for_descriptors(os, lockf=lambda *_: None)
    replace_for_descriptors(fcntl, flock=_of_file(OpenFile.flock, errno.EINVAL), lockf=lambda *_: None, fcntl=_fcntl)
    replace_for_descriptors(fcntl, ioctl=_ioctl)
