"""The content of files, their attributes, and their descriptors."""

import os
from os import O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY, SEEK_CUR, SEEK_END, SEEK_SET

from steps import Node, behaviour

from .setup import GIB, KIB, MIB, NEVER_OPEN, POSITIVE, create, has_content


@behaviour("reads and writes")
def reads_and_writes(n1: Node) -> None:
    file = create(n1, "a", "hello")
    n1.lseek(file, 0, SEEK_CUR).gives(5)
    n1.read(file, 9).gives("")
    n1.lseek(file, 8, SEEK_SET).gives(8)
    n1.fstat(file, "size").gives(5)
    n1.write(file, "x").gives(1)
    has_content(n1, "a", "hello\0\0\0x")
    n1.lseek(file, -2, SEEK_END).gives(7)
    n1.lseek(file, -20, SEEK_CUR).fails("EINVAL")
    n1.read(file, 4).gives("\0x")
    n1.ftruncate(file, 2)
    n1.ftruncate(file, 4)
    n1.fsync(file)
    n1.fdatasync(file)
    has_content(n1, "a", "he\0\0")
    n1.lseek(file, 0, SEEK_CUR).gives(9)
    n1.fstat(n1.open("a", O_WRONLY | O_TRUNC), "size").gives(0)


@behaviour("reads and writes")
def modes_of_access(n1: Node) -> None:
    create(n1, "a", "text")
    appender = n1.open("a", O_WRONLY | O_APPEND)
    n1.lseek(appender, 0, SEEK_SET)
    n1.write(appender, "!").gives(1)
    n1.read(appender, 1).fails("EBADF")
    reader = n1.open("a", O_RDONLY)
    n1.write(reader, "x").fails("EBADF")
    n1.ftruncate(reader, 0).fails("EINVAL")
    n1.fsync(reader)
    n1.read(reader, 9).gives("text!")
    n1.open("a", O_RDWR | O_CREAT | O_EXCL).fails("EEXIST")


@behaviour("reads and writes")
def large_file(n1: Node) -> None:
    data, file = n1.repeat("0123456", 100_000), create(n1, "a")
    n1.write(file, data).gives(700_000)
    n1.lseek(file, 0, SEEK_SET)
    n1.read(file, MIB).gives(data)
    n1.lseek(file, 9 * GIB - 1, SEEK_SET)
    n1.write(file, "far")
    n1.lseek(file, -6, SEEK_END)
    n1.read(file, 9).gives("\0\0\0far")


@behaviour("reads and writes")
def duplicates_share_an_offset(n1: Node) -> None:
    create(n1, "a", "0123456789")
    first = n1.open("a", O_RDONLY)
    second = n1.dup(first)
    n1.read(first, 3).gives("012")
    n1.close(first)
    n1.read(second, 3).gives("345")


@behaviour("reads and writes")
def files_survive_their_process(n1: Node) -> None:
    create(n1, "a", "not synced")
    n1.restart()
    has_content(n1, "a", "not synced")


@behaviour("`pread`, `pwrite`, `writev`, `truncate`, `O_SYNC`")
def other_reads_and_writes(n1: Node) -> None:
    file = create(n1, "a")
    n1.writev(file, "he", "llo").gives(5)
    n1.pwrite(file, "x", 8).gives(1)
    n1.pread(file, 4, 7).gives("\0x")
    n1.lseek(file, 0, SEEK_CUR).gives(5)
    n1.pread(file, 1, -1).fails("EINVAL")
    n1.ftruncate(file, -1).fails("EINVAL")
    n1.truncate("a", 3)
    n1.truncate(".", 0).fails("EISDIR")
    for flag in [os.O_SYNC, os.O_DSYNC]:
        # With O_APPEND, Linux ignores the offset.
        n1.pwrite(n1.open("a", O_WRONLY | O_APPEND | flag), "!", 0).gives(1)
    has_content(n1, "a", "hel!!")


@behaviour("holes and `fallocate`")
def holes(n1: Node) -> None:
    """File systems differ in the size of their blocks, so that some results are ranges."""
    file = create(n1, "a")
    n1.pwrite(file, "x", 9 * GIB)
    n1.fstat(file, "bytes").gives(range(MIB))
    n1.lseek(file, 0, os.SEEK_DATA).gives(9 * GIB)
    n1.lseek(file, 7, os.SEEK_HOLE).gives(7)
    n1.lseek(file, 9 * GIB, os.SEEK_HOLE).gives(9 * GIB + 1)
    n1.ftruncate(file, 20 * GIB)
    n1.lseek(file, 9 * GIB, os.SEEK_HOLE).gives(range(9 * GIB + 1, 10 * GIB))
    n1.lseek(file, 10 * GIB, os.SEEK_DATA).fails("ENXIO")
    n1.lseek(file, 20 * GIB, os.SEEK_HOLE).fails("ENXIO")
    n1.fallocate(file, 0, 0).fails("EINVAL")
    n1.fallocate(file, 1024 * GIB, 2 * MIB)
    n1.fstat(file, "size").gives(1024 * GIB + 2 * MIB)
    n1.fstat(file, "bytes").gives(range(2 * MIB, 3 * MIB))
    n1.ftruncate(file, 1024 * GIB + MIB)
    n1.fstat(file, "bytes").gives(range(MIB, 2 * MIB))
    n1.ftruncate(file, 1)
    n1.fstat(file, "bytes").gives(range(MIB))
    n1.pread(file, 9, 0).gives("\0")


@behaviour("punching a hole")
def punching_a_hole(n1: Node) -> None:
    keep_size, punch_hole = 1, 2
    file = create(n1, "a", "x" * 8 * KIB)
    n1.syscall("fallocate", file, keep_size | punch_hole, 0, 4 * KIB)
    n1.pread(file, 2, 4 * KIB - 1).gives("\0x")
    n1.fstat(file, "size").gives(8 * KIB)


@behaviour("permissions, times and free space")
def attributes(n1: Node) -> None:
    n1.umask(0o027).gives(0o022)
    file = create(n1, "a")
    n1.mkdir("folder")
    n1.stat("a", "permissions").gives(0o640)
    n1.stat("folder", "permissions").gives(0o750)
    n1.chmod("a", 0o751)
    n1.fstat(file, "permissions").gives(0o751)
    n1.utime("a", 1_000_000_000)
    n1.stat("a", "modified").gives(1_000_000_000)
    n1.statfs(".").gives(POSITIVE)
    n1.statfs("missing").fails("ENOENT")


@behaviour("extended attributes")
def extended_attributes(n1: Node) -> None:
    create(n1, "a")
    n1.setxattr("a", "user.colour", "red")
    n1.getxattr("a", "user.colour").gives("red")


@behaviour("the numbers of descriptors")
def numbers_of_descriptors(n1: Node) -> None:
    first = create(n1, "a")
    second = n1.dup(first)
    n1.close(first)
    n1.read(first, 1).fails("EBADF")
    n1.fsync(first).fails("EBADF")
    n1.close(first).fails("EBADF")
    n1.dup(second).gives(first)
    n1.listen(second).fails("ENOTSOCK")


@behaviour("`dup2`")
def replacing_a_descriptor(n1: Node) -> None:
    first, second = create(n1, "a"), create(n1, "b")
    n1.dup2(first, second)
    n1.write(second, "text")
    has_content(n1, "a", "text")


@behaviour("`/dev/null`")
def null_device(n1: Node) -> None:
    null = n1.open("/dev/null", O_RDWR)
    n1.write(null, "text").gives(4)
    n1.read(null, 9).gives("")
    n1.lseek(null, 5, SEEK_SET).gives(0)
    n1.pread(null, 1, 5).gives("")


@behaviour("`/dev/urandom`")
def random_device(n1: Node) -> None:
    n1.length(n1.read(n1.open("/dev/urandom", O_RDONLY), 100)).gives(100)


@behaviour("system calls by their numbers")
def rare_calls_on_files(n1: Node) -> None:
    file = create(n1, "a", "text")
    n1.syscall("dup3", file, file, 0).fails("EINVAL")
    n1.syscall("sync_file_range", NEVER_OPEN, 0, 0, 7).fails("EBADF")
    n1.syscall("fchown", NEVER_OPEN, -1, -1).fails("EBADF")
    n1.syscall("readahead", NEVER_OPEN).fails("EBADF")
    n1.syscall("listxattr", "missing").fails("ENOENT")
    n1.getxattr("missing", "user.colour").fails("ENOENT")
    n1.ftruncate(n1.open("/dev/null", O_RDWR), 0).fails("EINVAL")
    n1.symlink("a", "link")
    only_a_path = n1.open("link", os.O_PATH | os.O_NOFOLLOW)
    n1.read(only_a_path, 1).fails("EBADF")
    n1.fsync(only_a_path).fails("EBADF")
