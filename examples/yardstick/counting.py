"""Runs a search for a given CPU time, and counts the failures that it reports for each injected bug."""

import contextlib
import ctypes
import json
import os
import resource
import select
import shlex
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Generator, Iterator
from pathlib import Path
from typing import Any

from rates import Count, Counts

PR_SET_CHILD_SUBREAPER = 36
# The seeds of two turns are this far apart.
SEEDS_PER_TURN = 1_000_000
# More failures would add little precision, and would let an easy bug outweigh the others.
FAILURES_MAX = 10
# Real seconds between two looks at the CPU time, and until a sweep that was asked to stop is killed.
POLL_SECONDS, STOP_SECONDS = 0.2, 30
# The resolution of the CPU time of a running process.
TICK_SECONDS = 1 / os.sysconf("SC_CLK_TCK")


def adopt_orphans() -> None:
    """A process that outlives its parent becomes our child, so that its CPU time counts."""
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0):
        sys.exit("cannot adopt the processes of a search")


def cpu_seconds() -> float:
    """The CPU time of all processes below this one, whether they run or have ended."""
    children: dict[int, list[tuple[int, int]]] = {}
    for name in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            fields = Path(f"/proc/{name}/stat").read_bytes().rpartition(b")")[2].split()
            children.setdefault(int(fields[1]), []).append((int(name), sum(map(int, fields[11:15]))))

    def ticks_below(parent: int) -> int:
        return sum(ticks + ticks_below(child) for child, ticks in children.get(parent, []))

    ended = resource.getrusage(resource.RUSAGE_CHILDREN)
    return ended.ru_utime + ended.ru_stime + ticks_below(os.getpid()) * TICK_SECONDS


class Search:
    def __init__(self, command: str) -> None:
        self.words = shlex.split(command)
        if not self.words:
            raise ValueError(command)
        self.is_sweep = "sweep" in self.words
        self.is_sweep_in_target = self.words[0] == "sweep-in"

    def count(self, bugs: list[str], seconds: float, seed: int) -> Counts:
        """After a guided failure, a search would fail again and again in the same place, so that bug counts no more."""
        counts = {bug: Count() for bug in bugs}
        open_bugs = set(bugs)
        with contextlib.closing(self.watch(bugs, seed)) as events:
            for used, failure in events:
                for bug in open_bugs:
                    counts[bug].seconds = max(used, TICK_SECONDS)
                if failure and failure["bug"] in open_bugs:
                    count = counts[failure["bug"]]
                    count.failures += 1
                    count.of_mutants += failure["origin"] != "fresh"
                    if failure["origin"] == "guided" or count.failures == FAILURES_MAX:
                        open_bugs.remove(failure["bug"])
                if seconds <= used or not open_bugs:
                    break
        return counts

    def command(self, bugs: list[str], seed: int, folder: str) -> tuple[list[str], dict[str, str]]:
        first = seed * SEEDS_PER_TURN
        if self.is_sweep:
            options = ["--count-failures", "--jobs=1", "--quiet", "--format=jsonl", f"--out={folder}"]
            after_sweep = self.words[self.words.index("sweep") + 1 :]
            seeds = "--seeds" if after_sweep and not after_sweep[0].startswith("-") else "--swarm-seeds"
            options += [f"{seeds}={first}..{first + SEEDS_PER_TURN}", *(f"--inject={bug}" for bug in bugs)]
            return self.words + options, {}
        counted = str(first) if self.is_sweep_in_target else "fuzzer"
        words = [*self.words[self.is_sweep_in_target :], f"-seed={seed}", f"-artifact_prefix={folder}/"]
        return words, {"SEAWORTHY_INJECT": ",".join(bugs), "SEAWORTHY_FUZZ_COUNT": counted}

    def watch(self, bugs: list[str], seed: int) -> Generator[tuple[float, dict[str, Any] | None], None, None]:
        """Yields the CPU seconds that the search has used, with each failure and now and then without one."""
        with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as errors:
            words, variables = self.command(bugs, seed, folder)
            start, real_start, rerun_seconds = cpu_seconds(), time.monotonic(), 0.0
            try:
                process = subprocess.Popen(words, env=os.environ | variables, stdout=subprocess.PIPE, stderr=errors)
            except OSError as error:
                sys.exit(f"cannot start {words[0]}: {error.strerror}")
            try:
                for failure in failures_of(process):
                    # Reruns are reported in real time, so they get their share of the CPU time.
                    rerun_seconds += failure["rerun_seconds"] if failure else 0
                    yield (cpu_seconds() - start) * (1 - rerun_seconds / (time.monotonic() - real_start)), failure
            finally:
                stop(process)
            errors.seek(0)
            sys.exit(f"{shlex.join(words)} has ended early, with {process.returncode}:\n{errors.read()[-2000:]}")


def failures_of(process: subprocess.Popen[bytes]) -> Iterator[dict[str, Any] | None]:
    """Yields `None` whenever the process has been silent for a while. Ends when the process does."""
    assert process.stdout
    rest = b""
    while True:
        if not select.select([process.stdout], [], [], POLL_SECONDS)[0]:
            yield None
            continue
        read = os.read(process.stdout.fileno(), 1 << 16)
        if not read:
            return
        *lines, rest = (rest + read).split(b"\n")
        for line in map(json.loads, lines):
            yield line if line["type"] == "counted_failure" else None


def stop(process: subprocess.Popen[bytes]) -> None:
    """A sweep needs a signal that it can handle, so that it removes the processes and files of its servers."""
    process.send_signal(signal.SIGTERM)
    try:
        process.communicate(timeout=STOP_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        process.communicate()
    with contextlib.suppress(ChildProcessError):
        while True:
            os.wait()
