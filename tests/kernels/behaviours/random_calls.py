"""Random calls on a few names, so that most meet one that exists, of the wrong kind as often as of the right one."""

import random
from collections.abc import Callable
from os import O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY, SEEK_SET

from steps import Node, Step, behaviour

_WAYS_TO_WRITE = [O_WRONLY | O_CREAT | flag for flag in [O_TRUNC, O_APPEND, O_EXCL]] + [O_RDWR]


def _random_calls(n1: Node, seed: int, *further_calls: Callable[[str], Step]) -> None:
    """One behaviour has only 500, because its plan must fit on a command line."""
    choices = random.Random(seed)

    def path() -> str:
        return "/".join(choices.choices("abc", k=choices.choice([1, 1, 1, 2, 2, 3])))

    def write(name: str) -> Step:
        file = opened(name, choices.choice(_WAYS_TO_WRITE))
        n1.lseek(file, choices.randrange(4), SEEK_SET).as_natively()
        n1.write(file, str(choices.randrange(100))).as_natively()
        return n1.close(file)

    def read(name: str) -> Step:
        file = opened(name, O_RDONLY)
        n1.read(file, 60).as_natively()
        return n1.close(file)

    def opened(name: str, flags: int) -> Step:
        """The number of a descriptor may differ. An error shows in the steps that use it."""
        return n1.open(name, flags).may_fail()

    calls = [write, write, read, n1.mkdir, n1.mkdir, n1.rmdir, n1.unlink, n1.list, *further_calls]
    calls += [lambda name: n1.rename(name, path()), lambda name: n1.link(name, path())]
    for _ in range(500):
        choices.choice(calls)(path()).as_natively()


@behaviour("names and directories")
def random_calls(n1: Node) -> None:
    _random_calls(n1, 1)


@behaviour("names and directories")
def random_calls_with_kinds(n1: Node) -> None:
    _random_calls(n1, 2, lambda name: n1.stat(name, "kind"))


@behaviour("inodes and counts of links")
def random_calls_with_counts_of_links(n1: Node) -> None:
    def links_of_file(name: str) -> Step:
        """File systems differ in the count of a directory, which cannot be opened for writing."""
        return n1.fstat(n1.open(name, O_WRONLY).may_fail(), "links")

    _random_calls(n1, 3, links_of_file, lambda name: n1.truncate(name, 3))


@behaviour("symbolic links")
def random_calls_with_symbolic_links(n1: Node) -> None:
    _random_calls(n1, 4, lambda name: n1.symlink("a", name), lambda name: n1.symlink("b/c", name), n1.readlink)
