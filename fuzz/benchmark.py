#!/usr/bin/env python3
"""Measures how many injected bugs the target `message_orders` finds from an empty corpus, in a budget of CPU time.

Builds the fuzzers, and the programs that confirm their failures and that sweep. Needs cargo-fuzz.
"""

import argparse
import json
import math
import os
import resource
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
ROWS = ["catalogue", "calm", "state-transfer", "rare-branches"]

# CPU seconds per search.
CATALOGUE_BUDGET, STATE_TRANSFER_BUDGET, RARE_BRANCH_BUDGET = 10, 60, 30

# No generator restores a backup, so that no random run can show this bug.
NOT_BY_RANDOM_RUNS = "lost_acknowledgement_ignored"


def build(programs: Path, fuzzers: Path) -> None:
    subprocess.run(["cargo", "build", "--release", "-p", "seaworthy-sim", "-p", "seaworthy-examples"], check=True)
    options = ["-O", "--sanitizer", "none", "--no-trace-compares", "--target-dir", str(ROOT / "fuzz/target")]
    subprocess.run(["cargo", "fuzz", "build", *options, "message_orders"], check=True)
    subprocess.run(["cargo", "fuzz", "build", *options, "--fuzz-dir", "examples/fuzz"], check=True)
    if not (programs / "seaworthy").exists() or not (fuzzers / "message_orders").exists():
        sys.exit(f"the builds are not in {programs} and {fuzzers}")


def objects(*command: str | Path) -> list[dict[str, object]]:
    output = subprocess.run([*command, "--format=json"], stdout=subprocess.PIPE, text=True, check=False).stdout
    return [json.loads(line) for line in output.splitlines()]


def bugs_of(program: Path) -> list[str]:
    return [str(bug["name"]) for bug in objects(program, "list", "bugs")]


def is_confirmed(program: Path, folder: Path) -> bool:
    """Whether the fuzzer's artifact fails, and the same run passes without the bug."""

    def replay(*arguments: str | Path) -> int:
        command: list[str | Path] = [program, "replay", *arguments, "--out", folder / "replayed"]
        return subprocess.run(command, capture_output=True, check=False).returncode

    [artifact], [saved] = folder.glob("crash-*"), folder.glob("seaworthy.out/*/result.json")
    seed = json.loads(saved.read_text())["seed"]
    return (replay(artifact), replay(f"{saved.parent}/scenario.json#without-bugs", f"--seed={seed}")) == (1, 0)


def search(fuzzer: Path, program: Path, bug: str, budget: int, seed: int, start: str) -> float:
    """The CPU seconds until a fuzzer with libFuzzer's default flags has saved a failure; infinite above the budget."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        environment = {"SEAWORTHY_INJECT": bug, "SEAWORTHY_FUZZ_START": start, "SEAWORTHY_OUT": "seaworthy.out"}
        with (folder / "log").open("w") as log:
            child = subprocess.Popen([fuzzer, f"-seed={seed}"], cwd=folder, env=os.environ | environment, stderr=log)
        resource.prlimit(child.pid, resource.RLIMIT_CPU, (budget, budget))
        _, status, usage = os.wait4(child.pid, 0)
        child.returncode = os.waitstatus_to_exitcode(status)
        output = (folder / "log").read_text()[-2000:]
        if not any(folder.glob("crash-*")):
            if child.returncode >= 0:
                sys.exit(f"{fuzzer} has ended without a failure:\n{output}")
            return math.inf
        if not is_confirmed(program, folder):
            sys.exit(f"{bug}, -seed={seed}: the failure does not come from the bug:\n{output}")
        return usage.ru_utime + usage.ru_stime


def fuzz(fuzzer: Path, program: Path, bug: str, budget: int, searches: int, start: str = "random") -> float:
    times: list[float] = []
    # The median is infinite as soon as half of the searches have missed.
    while len(times) < searches and 2 * times.count(math.inf) < searches:
        times.append(search(fuzzer, program, bug, budget, len(times) + 1, start))
    return statistics.median(times + [math.inf] * (searches - len(times)))


def sweep(program: Path, bug: str, budget: int, searches: int) -> float:
    # The limit is in real time, which passes faster on a busy machine.
    result = objects(program, "bugs", bug, "--swarm-only", f"--for={2 * budget}s", f"--searches={searches}")[-1]
    assert isinstance(result["bugs"], list)
    seconds: float | None = result["bugs"][0]["cpu_seconds"]["median"]
    return math.inf if seconds is None or budget < seconds else seconds


def show(title: str, budget: int, seconds: dict[str, float]) -> None:
    for bug, time in seconds.items():
        if time == math.inf or len(seconds) < 10:
            print(f"  {bug:45} {'MISSED' if time == math.inf else f'{time:5.2f} CPU-s'}")
    found, middle = sum(time < math.inf for time in seconds.values()), statistics.median(seconds.values())
    print(f"{title}, {budget} s: {found} of {len(seconds)}, median {middle:.2f} s", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", metavar="ROW", help=f"some of {', '.join(ROWS)} [all]")
    parser.add_argument("--searches", type=int, default=3, help="searches per bug; the median counts [3]")
    parser.add_argument("--built", nargs=2, type=Path, metavar=("PROGRAMS", "FUZZERS"), help="take them from there")
    options = parser.parse_args()
    if options.searches < 1:
        parser.error("--searches must be above 0")
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"there is no row {unknown.pop()}")
    if options.built:
        programs, fuzzers = (folder.resolve() for folder in options.built)
    else:
        os.chdir(ROOT)
        host = subprocess.run(["rustc", "--print", "host-tuple"], stdout=subprocess.PIPE, text=True, check=True).stdout
        programs, fuzzers = ROOT / "target/release", ROOT / "fuzz/target" / host.strip() / "release"
        build(programs, fuzzers)
    rows, searches = options.rows or ROWS, options.searches
    for row, start in [("catalogue", "random"), ("calm", "calm")]:
        if row in rows:
            fuzzer, program, budget = fuzzers / "message_orders", programs / "seaworthy", CATALOGUE_BUDGET
            bugs = [bug for bug in bugs_of(program) if bug != NOT_BY_RANDOM_RUNS]
            show(row, budget, {bug: fuzz(fuzzer, program, bug, budget, searches, start) for bug in bugs})
    if "state-transfer" in rows:
        fuzzer, program, budget = fuzzers / "viewstamped", programs / "viewstamped", STATE_TRANSFER_BUDGET
        bug = "truncates_before_state_transfer"
        show("state transfer", budget, {bug: fuzz(fuzzer, program, bug, budget, searches)})
    if "rare-branches" in rows:
        fuzzer, program, budget = fuzzers / "optimized_log", programs / "optimized_log", RARE_BRANCH_BUDGET
        bugs = bugs_of(program)
        show("rare branches", budget, {bug: fuzz(fuzzer, program, bug, budget, searches) for bug in bugs})
        show("rare branches by a sweep", budget, {bug: sweep(program, bug, budget, searches) for bug in bugs})


if __name__ == "__main__":
    main()
