"""Mapped files and memory."""

from mmap import MADV_DONTNEED, MAP_ANONYMOUS, MAP_PRIVATE, MAP_SHARED, PROT_READ, PROT_WRITE
from os import O_RDONLY

from steps import Node, behaviour

from .setup import GIB, MIB, create, has_content

_WRITABLE = PROT_READ | PROT_WRITE


@behaviour("`mmap` of a file")
def stores_to_a_mapping(n1: Node) -> None:
    file = create(n1, "a", "12345678")
    shared, private = n1.mmap(8, _WRITABLE, MAP_SHARED, file), n1.mmap(8, _WRITABLE, MAP_PRIVATE, file)
    n1.store(shared, 4, "s")
    n1.store(private, 0, "p")
    n1.load(shared, 0, 8).gives("1234s678")
    n1.load(private, 0, 8).gives("p234s678")
    has_content(n1, "a", "1234s678")
    n1.store(shared, 5, "y")
    n1.msync(shared, 8)
    n1.store(shared, 6, "u")
    n1.close(file)
    n1.munmap(shared, 8)
    n1.munmap(private, 8)
    has_content(n1, "a", "1234syu8")
    n1.mmap(8, _WRITABLE, MAP_SHARED, n1.open("a", O_RDONLY)).fails("EACCES")


@behaviour("`mmap` of a file")
def stores_survive_their_process(n1: Node) -> None:
    n1.store(n1.mmap(4, _WRITABLE, MAP_SHARED, create(n1, "a", "text")), 0, "n")
    n1.restart()
    has_content(n1, "a", "next")


@behaviour("`mmap` of a file")
def a_mapping_follows_its_file(n1: Node) -> None:
    file = create(n1, "a", "hello")
    n1.syscall("mmap", 0, 8, PROT_READ, MAP_SHARED, file, 1).fails("EINVAL")
    view = n1.syscall("mmap", 0, 10 * GIB, PROT_READ, MAP_SHARED, file, 0)
    n1.load(view, 0, 7).gives("hello\0\0")
    n1.load(view, MIB, 1).fails("EFAULT")
    n1.pwrite(file, "J", 0)
    n1.pwrite(file, "far", MIB)
    n1.load(view, 0, 5).gives("Jello")
    n1.load(view, MIB, 3).gives("far")
    n1.ftruncate(file, 3)
    n1.load(view, 0, 5).gives("Jel\0\0")
    n1.load(view, MIB, 1).fails("EFAULT")


@behaviour("`mmap` of a file")
def a_mapping_grows(n1: Node) -> None:
    may_move, file = 1, create(n1, "a")
    n1.ftruncate(file, MIB)
    n1.store(n1.syscall("mremap", n1.mmap(8, _WRITABLE, MAP_SHARED, file), 8, MIB, may_move), MIB - 1, "e")
    n1.pread(file, 9, MIB - 2).gives("\0e")


@behaviour("`mmap` of memory")
def anonymous_memory(n1: Node) -> None:
    memory = n1.mmap(MIB, _WRITABLE, MAP_PRIVATE | MAP_ANONYMOUS, -1)
    n1.store(memory, 0, "x")
    n1.load(memory, 0, 2).gives("x\0")
    n1.madvise(memory, MIB, MADV_DONTNEED)
    n1.load(memory, 0, 2).gives("\0\0")
    n1.munmap(memory, MIB)


@behaviour("system calls by their numbers")
def protected_memory(n1: Node) -> None:
    memory = n1.mmap(MIB, _WRITABLE, MAP_PRIVATE | MAP_ANONYMOUS, -1)
    n1.syscall("mprotect", memory, MIB, 0)
    n1.load(memory, 0, 1).fails("EFAULT")
