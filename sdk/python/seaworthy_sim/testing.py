"""Sweeps in tests, for pytest and unittest."""

import os
import re
import shlex
import shutil
import subprocess
import sys
import warnings
from collections.abc import Sequence

StrPath = str | os.PathLike[str]


def sweep(
    system: StrPath | Sequence[StrPath],
    *scenarios: StrPath,
    seeds: int | None = None,
    swarm_seeds: int | None = None,
    options: Sequence[str] = (),
) -> None:
    """Runs `seaworthy sweep`, and raises AssertionError with the first report and the command that replays it.

    `system` is a Python file that calls `serve`, or a command as a list of words. `scenarios` are files, folders or
    names, each run with `seeds` seeds. Without any, the bundled ones run, and about 100 random ones for each of
    `swarm_seeds`. `options` are further flags of the sweep. The defaults are those of its flag `--test-defaults`.

    A sweep without a verdict, for example because nothing was run, raises RuntimeError. One that passes shows its
    warnings, and the checks that the system does not get.
    """
    __tracebackhide__ = True
    words: Sequence[StrPath] = [sys.executable, system] if isinstance(system, (str, os.PathLike)) else system
    given = {option.partition("=")[0] for option in options}
    flags = {"--seeds": seeds, "--swarm-seeds": swarm_seeds}
    program = _program()
    command = [program, "--system", shlex.join(str(word) for word in words), "sweep", *map(str, scenarios), *options]
    command += ["--test-defaults"]
    command += [f"{flag}={value}" for flag, value in flags.items() if value is not None and flag not in given]
    environment = os.environ | {"SEAWORTHY_COMMAND": shlex.quote(program)}
    result = subprocess.run(
        command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8", check=False
    )
    report = f"{result.stderr}\n{result.stdout}".strip()
    # A violation, or two runs of one seed that differ.
    if result.returncode in (1, 5):
        # The summary of pytest shows only the first line.
        headline = re.search(r"^(VIOLATION |error: ).*\n", report, re.MULTILINE)
        raise AssertionError(f"{headline[0]}\n{report}" if headline and headline.start() else report)
    if result.returncode != 0:
        raise RuntimeError(f"{shlex.join(command)} has ended with exit code {result.returncode}:\n{report}")
    if notes := result.stderr.strip():
        # pytest lists this although the test passes. Unlike `warnings.warn`, no filter can make it an error.
        caller = sys._getframe(1)
        warnings.showwarning(UserWarning(notes), UserWarning, caller.f_code.co_filename, caller.f_lineno)


def _program() -> str:
    """The variable SEAWORTHY, or else the program that is installed beside this Python, or else that on the path."""
    if named := os.environ.get("SEAWORTHY"):
        if not shutil.which(named):
            raise FileNotFoundError(f"the variable SEAWORTHY names {named}, which is no program")
        return named
    beside, on_path = shutil.which("seaworthy", path=os.path.dirname(sys.executable)), shutil.which("seaworthy")
    if beside and beside != on_path:
        return beside
    if not on_path:
        raise FileNotFoundError("the program seaworthy is not on the path: install it, or set the variable SEAWORTHY")
    return "seaworthy"
