"""Signals and limits of the process, and the library of its language."""

from resource import RLIMIT_NOFILE
from signal import SIGHUP, SIGINT, SIGTERM

from steps import Node, behaviour


@behaviour("a signal to the own process")
def signals(n1: Node) -> None:
    n1.raise_and_catch(SIGTERM).gives(SIGTERM)
    n1.ignore_signal(SIGHUP)
    n1.kill(n1.getpid(), SIGHUP)


@behaviour("resource limits")
def resource_limits(n1: Node) -> None:
    _, hard = n1.getrlimit(RLIMIT_NOFILE).both()
    n1.setrlimit(RLIMIT_NOFILE, 900, hard)
    n1.getrlimit(RLIMIT_NOFILE).gives([900, hard])
    n1.setrlimit(RLIMIT_NOFILE, hard, hard)


@behaviour("system calls by their numbers")
def rare_calls_of_a_process(n1: Node) -> None:
    n1.syscall("prlimit64", 0, RLIMIT_NOFILE, n1.words(2, 1)).fails("EINVAL")
    n1.syscall("prlimit64", 0, RLIMIT_NOFILE, n1.words(0, 1 << 40)).fails("EPERM")
    n1.syscall("prlimit64", 0, 99, 0, n1.words()).fails("EINVAL")
    n1.syscall("nanosleep", n1.words(0, 2_000_000_000)).fails("EINVAL")
    ignoring = n1.words(1)
    n1.syscall("rt_sigaction", SIGINT, ignoring, 0, 8)
    n1.kill(n1.getpid(), SIGINT)


@behaviour("the library of the language")
def library(n1: Node) -> None:
    """Each interpreter has its own programs for this, which use types such as streams, threads and HTTP clients."""
    n1.library().as_natively()
