"""Searches for the defects of the crash test with the default search, with one workaround off at a time.

A failure counts only if the same run passes with the workaround. A defect without one counts if a failure has its
symptom. Defects that share a workaround count once.
"""

import json
import os
import re
import resource
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from typing import Any

from systems import ROOT, SYSTEMS

# The first seeds of two searches are this far apart.
SEEDS_PER_SEARCH = 100_000
# The times that the pages show.
RECORD = ROOT / "findings/crash-test/results/search.json"


@dataclass(frozen=True)
class Defect:
    name: str
    command: list[str]
    # The injected bug that switches its workaround off.
    bug: str | None
    # Without a workaround: a pattern for `property: detail`.
    symptom: str
    # Properties whose violations do not count. If a workaround changes the timing of every run, another defect can show
    # only without it.
    without: list[str]


@dataclass(frozen=True)
class Result:
    seconds: float
    # The kind of random scenario that found the defect.
    found_in: str | None


def cause(finding: dict[str, Any]) -> str:
    """The injected bug that switches the workaround of a finding off, or else the name of its scenario."""
    path = ROOT / finding["scenario"]
    return str(next(iter(json.loads(path.read_text()).get("injected", [])), path.stem))


def recorded() -> dict[str, dict[str, Any]]:
    """For each defect, the median search, and under `long` the long search after a miss."""
    return dict(json.loads(RECORD.read_text()))


def record(defect: Defect, result: Result, budget: float, is_long: bool) -> None:
    times = recorded()
    entry = {"seconds": round(result.seconds if result.found_in else float(budget), 1), "found_in": result.found_in}
    times[defect.name] = times[defect.name] | {"long": entry} if is_long else entry
    lines = [f"  {json.dumps(name)}: {json.dumps(times[name])}" for name in sorted(times)]
    RECORD.write_text("{\n" + ",\n".join(lines) + "\n}\n")


def defects(profile: str) -> list[Defect]:
    by_cause: dict[tuple[str, str], Defect] = {}
    for system in SYSTEMS:
        for finding in system.notes()["findings"]:
            if finding["kind"] == "defect":
                path = ROOT / finding["scenario"]
                bug = next(iter(json.loads(path.read_text()).get("injected", [])), None)
                symptom = re.sub(r"^\S+ seed \S+: ", "", finding.get("symptom", ""))
                without = finding.get("search_without", [])
                defect = Defect(f"{system.name}/{path.stem}", system.command(profile), bug, symptom, without)
                by_cause.setdefault((system.name, cause(finding)), defect)
    return list(by_cause.values())


def cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def last_object(command: list[str]) -> dict[str, Any]:
    """The last JSON object that a command prints."""
    with tempfile.TemporaryDirectory() as out:
        environment = {**os.environ, "SEAWORTHY_OUT": out, "SEAWORTHY_SYSTEM_TIMEOUT": "60s"}
        words = [*command, "--jobs=1", "--quiet", "--format=json"]
        ended = subprocess.run(words, capture_output=True, text=True, cwd=ROOT, env=environment, check=False)
    if ended.returncode not in (0, 1, 3):
        sys.exit(f"{' '.join(words)} exited with {ended.returncode}:\n{ended.stderr}")
    return dict(json.loads(ended.stdout.splitlines()[-1]))


def try_seeds(defect: Defect, seeds: str) -> str | None:
    """The kind of random scenario in which these seeds show the defect."""
    if defect.bug:
        options = ["--searches=1", f"--seeds={seeds}", *(f"--without={name}" for name in defect.without)]
        bug = last_object([*defect.command, "bugs", defect.bug, *options])["bugs"][0]
        return str(bug["first_source"]) if bug["found"] else None
    failures = last_object([*defect.command, "sweep", "--seeds=0..0", f"--swarm-seeds={seeds}"])["failures"]
    for failure in failures:
        is_random = "/" not in failure["argument"]
        detail = failure["detail"].removesuffix(f" [{failure['rule']}]")
        if is_random and re.fullmatch(defect.symptom, f"{failure['property']}: {detail}", re.DOTALL):
            return str(failure["argument"])
    return None


def search(defect: Defect, first: int, budget: float) -> Result:
    """Tries more and more seeds at once, because each start of a process has its cost."""
    start, seed, count = cpu_seconds(), first, 1
    while True:
        found_in = try_seeds(defect, f"{seed}..{seed + count}")
        seed, seconds = seed + count, cpu_seconds() - start
        if budget < seconds:
            return Result(seconds, None)
        if found_in:
            return Result(seconds, found_in)
        that_fit = int((budget - seconds) / seconds * (seed - first))
        # `bugs` ends at its first find. A sweep goes on, so a find counts only if all of its seeds fit.
        count = max(1, min(8 * (seed - first), that_fit + 1 if defect.bug else that_fit // 2))


def median(defect: Defect, searches: int, budget: float) -> Result:
    results: list[Result] = []
    for number in range(searches):
        results.append(search(defect, number * SEEDS_PER_SEARCH, budget))
        if searches // 2 < sum(result.found_in is None for result in results):
            return results[-1]
    return sorted(results, key=lambda result: result.seconds)[searches // 2]
