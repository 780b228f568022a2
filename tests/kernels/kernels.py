"""How to build and run the interpreter of each kernel. A folder has the plans and the scenario of one run."""

import json
import os
import shlex
import subprocess
import sys
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

from results import UNDECIDED, KeptDifference, Run

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
# Only a program that hangs reaches it.
_SECONDS_MAX = 600


@dataclass
class Kernel:
    native_command: Callable[[Path], list[str | Path]]
    """Follows `n1.json` of a folder on real Linux, in the working directory."""
    simulate: Callable[[list[Path]], list[Run]]
    kept_differences: dict[str, KeptDifference] = field(default_factory=dict)
    """By the behaviours that it cannot get, because kept scenarios would have other runs."""


def start(command: list[str | Path], folder: Path, **variables: str | Path) -> Run:
    environment = os.environ | {"SEAWORTHY_SYSTEM_TIMEOUT": "120s"} | variables
    process = subprocess.run(
        command, cwd=folder, env=environment, capture_output=True, text=True, umask=0o022, timeout=_SECONDS_MAX
    )
    return Run(process.stdout, f"exit code {process.returncode}\n{process.stderr}" if process.returncode else "")


def _build(command: list[str | Path], folder: Path, **variables: str | Path) -> None:
    if failure := start(command, folder, CGO_ENABLED="0", **variables).ending:
        sys.exit(f"cannot build an interpreter: {failure}")


def _traced_runs(seaworthy: Path, system: str | Path, folders: list[Path]) -> Iterator[Run]:
    scenarios = [folder / "scenario.json" for folder in folders]
    output = start([seaworthy, "--system", system, "run", *scenarios, "--trace", "--format", "json"], folders[0])
    trace, count = [], 0
    for record in map(json.loads, output.printed.splitlines()):
        if record["type"] == "trace":
            trace.append(record["text"])
            continue
        is_undecided = record.get("cutoff") == "unsupported"
        # The interpreter only prints, so a run that passes is unchecked.
        ending = "" if record.get("verdict") in ("ok", "unchecked") else json.dumps(record.get("violation") or record)
        yield Run("\n".join(trace), UNDECIDED if is_undecided else ending, frozenset(record.get("marks", ())))
        trace, count = [], count + 1
    if count != len(folders):
        sys.exit(f"{count} of {len(folders)} runs of {system} have ended: {output.ending}")


def _shell(*words: str | Path) -> str:
    return shlex.join(map(str, words))


def _one_by_one(seaworthy: Path, system_of: Callable[[Path], str | Path]) -> Callable[[list[Path]], list[Run]]:
    return lambda folders: [run for each in folders for run in _traced_runs(seaworthy, system_of(each), [each])]


def _go(seaworthy: Path, work: Path) -> Kernel:
    sdk, tool, native, server = ROOT / "sdk/go", work / "seaworthy-go", work / "native", work / "server"
    _build(["go", "build", "-o", native], HERE / "go")
    _build(["go", "build", "-o", tool, "./cmd/seaworthy-go"], sdk)
    _build([tool, "build", "-o", server], HERE / "go", SEAWORTHY_GO_SDK=sdk)
    simulate = _one_by_one(seaworthy, lambda folder: _shell(server, "serve", folder))
    return Kernel(lambda folder: [native, folder / "n1.json"], simulate)


def _asyncio(seaworthy: Path, _: Path) -> Kernel:
    interpreter = [sys.executable, "-S", HERE / "python/interpreter.py"]

    def simulate(folders: list[Path]) -> list[Run]:
        """The launcher takes longer than ten runs. So all share one, and each injects its folder's name as a bug."""
        for folder in folders:
            scenario = folder / "scenario.json"
            scenario.write_text(json.dumps(json.loads(scenario.read_text()) | {"injected": [folder.name]}))
        system = _shell("env", f"PYTHONPATH={ROOT / 'sdk/python'}", *interpreter, "serve", folders[0].parent)
        return list(_traced_runs(seaworthy, system, folders))

    return Kernel(lambda folder: [*interpreter, folder / "n1.json"], simulate)


def _tokio(tests: Path, _: Path) -> Kernel:
    """The program is that of the tests in tokio/tests/hosts, which has the simulator too."""

    def command(variable: str, folder: Path) -> list[str | Path]:
        return ["env", f"{variable}={folder}", tests, "--exact", "suite::the_kernel_behaves_as_linux", "--nocapture"]

    def simulate(folder: Path) -> Run:
        run = start(command("SIMULATED_PLANS", folder), folder)
        return Run(run.printed, UNDECIDED) if "needs what cannot be simulated" in run.ending else run

    return Kernel(
        lambda folder: command("NATIVE_PLANS", folder),
        lambda folders: list(map(simulate, folders)),
        kept_differences={"a_large_write_takes_time": KeptDifference("elapsed", 0)},
    )


def _linux(seaworthy: Path, work: Path) -> Kernel:
    """The host of Linux programs runs the very program that runs on real Linux."""
    native = work / "native"
    _build(["go", "build", "-o", native], HERE / "go")

    def system_file(folder: Path) -> Path:
        command = f"cd /data; exec {_shell(native)} {_shell(folder)}/n$ID.json"
        file = folder / "system.toml"
        file.write_text(f'name = "interpreter"\ncluster_sizes = [1, 2]\nstart = {json.dumps(command)}\n')
        return file

    return Kernel(lambda folder: [native, folder / "n1.json"], _one_by_one(seaworthy, system_file))


KERNELS: dict[str, Callable[[Path, Path], Kernel]] = {
    "Go": _go,
    "asyncio": _asyncio,
    "tokio": _tokio,
    "programs": _linux,
}
"""By their columns in the table. Each gets the program on the command line, and an empty folder."""
