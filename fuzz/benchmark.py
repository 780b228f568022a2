#!/usr/bin/env python3
"""Measures how many injected bugs the target `message_orders` finds from an empty corpus, in a budget of CPU time.

The rows `judged`, `tuned` and `rare` are the groups in hard-bugs.txt. Builds the fuzzers, and the programs that confirm
their failures and that sweep. Needs cargo-fuzz.
"""

import argparse
import json
import math
import os
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
ROWS = ["catalogue", "calm", "state-transfer", "rare-branches", "judged", "tuned", "rare", "yardstick"]

# CPU seconds per search.
CATALOGUE_BUDGET, STATE_TRANSFER_BUDGET, RARE_BRANCH_BUDGET, HARD_BUDGET = 10, 60, 30, 60
YARDSTICK_BUDGET = 20

# The command of each fuzz target that has no program of its own name.
COMMANDS = {"message_orders": ["seaworthy"], "raft_harms": ["seaworthy", "--harms-only"]}

# No generator restores a backup, so that no random run can show this bug.
NOT_BY_RANDOM_RUNS = "lost_acknowledgement_ignored"

# The only bug whose runs differ, and what the fuzzer then says.
DOES_NOT_REPEAT, NOT_DETERMINISTIC = "address_leak", "the system is not deterministic"


def build(programs: Path, fuzzers: Path) -> None:
    packages = ["-pseaworthy-sim", "-pseaworthy-examples", "-pseaworthy-yardstick-raft"]
    subprocess.run(["cargo", "build", "--profile=dist", *packages], check=True)
    options = ["-O", "--sanitizer", "none", "--no-trace-compares", "--target-dir", str(ROOT / "fuzz/target")]
    subprocess.run(["cargo", "fuzz", "build", *options, "message_orders"], check=True)
    subprocess.run(["cargo", "fuzz", "build", *options, "--fuzz-dir", "examples/fuzz"], check=True)
    if not (programs / "seaworthy").exists() or not (fuzzers / "message_orders").exists():
        sys.exit(f"the builds are not in {programs} and {fuzzers}")


@dataclass
class Target:
    fuzzer: Path
    program: Path
    flags: list[str]


def objects(*command: str | Path) -> list[dict[str, object]]:
    output = subprocess.run([*command, "--format=json"], stdout=subprocess.PIPE, text=True, check=False).stdout
    return [json.loads(line) for line in output.splitlines()]


def bugs_of(target: Target) -> list[str]:
    return [str(bug["name"]) for bug in objects(target.program, "list", "bugs")]


def is_confirmed(target: Target, bug: str, folder: Path) -> bool:
    """Whether the fuzzer's artifact fails, and the same run passes without the bug."""

    def replay(*arguments: str | Path) -> int:
        command: list[str | Path] = [target.program, "replay", *target.flags, *arguments, "--out", folder / "replayed"]
        return subprocess.run(command, capture_output=True, check=False).returncode

    if NOT_DETERMINISTIC in (folder / "log").read_text():
        return bug == DOES_NOT_REPEAT
    [artifact], [saved] = folder.glob("crash-*"), folder.glob("seaworthy.out/*/result.json")
    seed = json.loads(saved.read_text())["seed"]
    return (replay(artifact), replay(f"{saved.parent}/scenario.json#without-bugs", f"--seed={seed}")) == (1, 0)


def limited(command: list[str | Path], budget: int, folder: Path, environment: dict[str, str]) -> tuple[int, float]:
    """The exit code and the CPU seconds of a command that is killed at the budget. Its output is in `folder`."""
    with (folder / "out").open("w") as out, (folder / "log").open("w") as log:
        command = ["prlimit", f"--cpu={budget}", *command]
        child = subprocess.Popen(command, cwd=folder, env=os.environ | environment, stdout=out, stderr=log)
    _, status, usage = os.wait4(child.pid, 0)
    child.returncode = os.waitstatus_to_exitcode(status)
    return child.returncode, usage.ru_utime + usage.ru_stime


def fuzz(target: Target, bug: str, budget: int, seed: int, start: str = "random") -> float:
    """The CPU seconds until a fuzzer with libFuzzer's default flags has saved a failure; infinite above the budget."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        environment = {"SEAWORTHY_INJECT": bug, "SEAWORTHY_FUZZ_START": start, "SEAWORTHY_OUT": "seaworthy.out"}
        code, seconds = limited([target.fuzzer, f"-seed={seed}"], budget, folder, environment)
        output = (folder / "log").read_text()[-2000:]
        if not any(folder.glob("crash-*")):
            if code >= 0:
                sys.exit(f"{target.fuzzer} has ended without a failure:\n{output}")
            return math.inf
        if not is_confirmed(target, bug, folder):
            sys.exit(f"{bug}, -seed={seed}: the failure does not come from the bug:\n{output}")
        return seconds


def sweep(target: Target, bug: str, budget: int, seed: int) -> float:
    """The same for random runs. The time lacks the start of the program and the report, unlike the fuzzer's."""
    seeds = f"--seeds={seed * 10_000}..{(seed + 1) * 10_000}"
    options = [*target.flags, "--swarm-only", seeds, "--searches=1", "--jobs=1", "--format=json"]
    with tempfile.TemporaryDirectory() as name:
        _, used = limited([target.program, "bugs", bug, *options], budget, Path(name), {})
        results = [json.loads(line) for line in Path(name, "out").read_text().splitlines()]
        if not results or results[-1]["type"] != "bugs":
            # The supervisor of a killed search reports a crash.
            return math.inf if budget / 2 < used else sys.exit(Path(name, "log").read_text())
        seconds: float | None = results[-1]["bugs"][0]["cpu_seconds"]["median"]
        return math.inf if seconds is None else seconds


def measure(title: str, bugs: list[tuple[Target, str]], budget: int, seeds: range) -> None:
    """Searches for each bug with the fuzzer and with a sweep, in turn. The row `calm` has no sweep."""
    times: dict[str, list[list[float]]] = {"fuzzer": []} if title == "calm" else {"fuzzer": [], "sweep": []}
    for target, bug in bugs:
        for searches in times.values():
            searches.append([])
        for seed in seeds:
            times["fuzzer"][-1].append(fuzz(target, bug, budget, seed, "calm" if title == "calm" else "random"))
            if "sweep" in times:
                times["sweep"][-1].append(sweep(target, bug, budget, seed))
        if len(bugs) < 20 or any(math.inf in searches[-1] for searches in times.values()):
            cells = (f"{name} {' '.join(f'{time:5.2f}' for time in all_[-1])}" for name, all_ in times.items())
            print(f"  {bug:40} {'   '.join(cells)}", flush=True)
    for name, searches in times.items():
        medians = [statistics.median(of_bug) for of_bug in searches]
        successes = sum(time < math.inf for of_bug in searches for time in of_bug)
        print(
            f"{title}, {name}, {budget} s: {sum(time < math.inf for time in medians)} of {len(bugs)} bugs, "
            f"{successes} of {len(bugs) * len(seeds)} searches, median {statistics.median(medians):.3f} s",
            flush=True,
        )


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", metavar="ROW", help=f"some of {', '.join(ROWS)} [all]")
    parser.add_argument("--searches", type=int, default=3, help="searches per bug; the median counts [3]")
    parser.add_argument("--first-seed", type=int, default=1, help="the seed of the first search [1]")
    parser.add_argument("--built", nargs=2, type=Path, metavar=("PROGRAMS", "FUZZERS"), help="take them from there")
    options = parser.parse_args()
    if options.searches < 1 or options.first_seed < 1:
        parser.error("--searches and --first-seed must be above 0")
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"there is no row {unknown.pop()}")
    if options.built:
        programs, fuzzers = (folder.resolve() for folder in options.built)
    else:
        os.chdir(ROOT)
        host = subprocess.run(["rustc", "--print", "host-tuple"], stdout=subprocess.PIPE, text=True, check=True).stdout
        programs, fuzzers = ROOT / "target/dist", ROOT / "fuzz/target" / host.strip() / "release"
        build(programs, fuzzers)

    def target(name: str) -> Target:
        program, *flags = COMMANDS.get(name, [name])
        return Target(fuzzers / name, programs / program, flags)

    raft, log, yardstick = target("message_orders"), target("optimized_log"), target("yardstick_raft")
    catalogue = [(raft, bug) for bug in bugs_of(raft) if bug != NOT_BY_RANDOM_RUNS]
    rows = {
        "catalogue": (catalogue, CATALOGUE_BUDGET),
        "calm": (catalogue, CATALOGUE_BUDGET),
        "state-transfer": ([(target("viewstamped"), "truncates_before_state_transfer")], STATE_TRANSFER_BUDGET),
        "rare-branches": ([(log, bug) for bug in bugs_of(log)], RARE_BRANCH_BUDGET),
        "yardstick": ([(yardstick, bug) for bug in bugs_of(yardstick)], YARDSTICK_BUDGET),
    }
    for line in (ROOT / "fuzz/hard-bugs.txt").read_text().splitlines():
        if not line.startswith("#"):
            group, name, bug = line.split()
            rows.setdefault(group, ([], HARD_BUDGET))[0].append((target(name), bug))
    for row in options.rows or ROWS:
        measure(row, *rows[row], range(options.first_seed, options.first_seed + options.searches))


if __name__ == "__main__":
    main()
