"""Locks on files."""

from fcntl import F_OFD_GETLK, F_OFD_SETLK, F_RDLCK, F_SETLK, F_UNLCK, F_WRLCK, LOCK_EX, LOCK_NB, LOCK_SH, LOCK_UN
from os import O_RDONLY, O_RDWR

from steps import Node, behaviour

from .setup import create


@behaviour("`flock`")
def locks_of_whole_files(n1: Node) -> None:
    first, second = create(n1, "a"), n1.open("a", O_RDONLY)
    n1.flock(first, LOCK_SH | LOCK_NB)
    n1.flock(second, LOCK_SH | LOCK_NB)
    # An upgrade that fails loses the shared lock.
    n1.flock(second, LOCK_EX | LOCK_NB).fails("EAGAIN")
    n1.flock(first, LOCK_EX | LOCK_NB)
    n1.flock(second, LOCK_SH | LOCK_NB).fails("EAGAIN")
    duplicate = n1.dup(first)
    n1.close(first)
    n1.flock(second, LOCK_SH | LOCK_NB).fails("EAGAIN")
    n1.flock(duplicate, LOCK_SH)
    n1.flock(second, LOCK_SH | LOCK_NB)
    waiting = n1.start("flock", second, LOCK_EX)
    n1.sleep(2)
    n1.close(duplicate)
    n1.join(waiting)
    n1.flock(second, LOCK_UN)
    n1.flock(second, 64).fails("EINVAL")


@behaviour("`flock`")
def a_lock_ends_with_its_process(n1: Node) -> None:
    n1.flock(create(n1, "a"), LOCK_EX)
    n1.restart()
    n1.flock(n1.open("a", O_RDONLY), LOCK_EX | LOCK_NB)


@behaviour("the locks of `fcntl`")
def locks_of_ranges(n1: Node) -> None:
    first, second = create(n1, "a"), n1.open("a", O_RDWR)
    n1.lock_range(first, F_OFD_SETLK, F_WRLCK, 0, 100)
    n1.lock_range(second, F_OFD_SETLK, F_RDLCK, 99, 0).fails("EAGAIN")
    n1.lock_range(second, F_OFD_SETLK, F_WRLCK, 100, 1)
    n1.lock_range(first, F_OFD_SETLK, F_UNLCK, 10, 10)
    n1.lock_range(second, F_OFD_SETLK, F_WRLCK, 10, 10)
    n1.lock_range(second, F_OFD_SETLK, F_WRLCK, 10, 11).fails("EAGAIN")
    n1.lock_range(second, F_OFD_GETLK, F_RDLCK, 50, 1).gives([F_WRLCK, 20, 80, -1])
    # The locks of one process do not exclude each other, and any close frees them.
    n1.lock_range(first, F_SETLK, F_WRLCK, 200, 1)
    n1.lock_range(second, F_SETLK, F_WRLCK, 200, 1)
    n1.lock_range(second, F_OFD_SETLK, F_WRLCK, 200, 1).fails("EAGAIN")
    reader = n1.open("a", O_RDONLY)
    n1.lock_range(reader, F_OFD_SETLK, F_WRLCK, 300, 1).fails("EBADF")
    n1.close(reader)
    n1.lock_range(second, F_OFD_SETLK, F_WRLCK, 200, 1)
    n1.flock(second, LOCK_EX | LOCK_NB)
