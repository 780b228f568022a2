#!/usr/bin/env python3
"""Measures how many bugs the default search finds within a budget of CPU time per bug.

Needs the programs of `findings/scripts/run --install --check` and `cargo build --release -p seaworthy-examples`.
"""

import argparse
import json
import re
import statistics
import subprocess
import sys
from collections import Counter
from typing import Any

from rediscovery import SEEDS_PER_SEARCH, defects, last_object, median, record, search
from systems import GENERATORS, ROOT

ROWS = ["defects", "protocols", "mistakes", "catalogue", "generators"]

# CPU seconds per search.
DEFECT_BUDGET, LONG_BUDGET, PROTOCOL_BUDGET, MISTAKE_BUDGET, CATALOGUE_BUDGET = 15, 300, 10, 15, 2
# The same for one generator alone: on our Raft, and on the other protocols.
ALONE_BUDGETS = (0.2, 1.0)

PROTOCOLS = ["viewstamped", "chain_replication"]
# Mistakes that were reported for other systems. `bounded_resources` is off, because few systems report their usage.
MISTAKES = [
    "sole_voter_ignores_read_index",
    "compacts_past_sent_snapshot",
    "unknown_candidate_refused",
    "refusal_restarts_timer",
    "new_leader_drops_reads",
    "retry_cache_outlives_leader",
    "learner_promotes_itself",
    "snapshot_restarts_after_loss",
    "learners_keep_leader",
    "snapshot_without_checksum",
]


def program(options: argparse.Namespace, name: str) -> str:
    path = f"target/{options.built}/{name}"
    if not (ROOT / path).exists():
        sys.exit(f"{path} is not built\n{__doc__}")
    return path


def bugs_command(options: argparse.Namespace, name: str) -> list[str]:
    """`bugs` for all bugs of a program, except those of an example that are there to measure the fuzzer."""
    path = program(options, name)
    hard = [line.split()[1:] for line in (ROOT / "fuzz/hard-bugs.txt").read_text().splitlines()]
    listed = subprocess.run([ROOT / path, "list", "bugs", "--format=json"], capture_output=True, text=True, check=True)
    names = [json.loads(line)["name"] for line in listed.stdout.splitlines()]
    return [path, "bugs", *(bug for bug in names if [name, bug] not in hard)]


def crash_test(options: argparse.Namespace) -> None:
    wanted = [defect for defect in defects(options.built) if re.search(options.only, defect.name)]
    if not wanted:
        sys.exit(f"no defect matches {options.only}")
    for defect in wanted:
        program(options, defect.command[0].rsplit("/", 1)[1])
    found_in: Counter[str] = Counter()
    missed = []
    for defect in wanted:
        result = median(defect, options.searches, DEFECT_BUDGET)
        print(f"  {defect.name:55} {result.seconds:5.1f} CPU-s  {result.found_in or 'MISSED'}", flush=True)
        if options.record:
            record(defect, result, DEFECT_BUDGET, is_long=False)
        if result.found_in:
            found_in[result.found_in] += 1
        else:
            missed.append(defect)
    found = len(wanted) - len(missed)
    print(f"defects, {DEFECT_BUDGET} s: {found} of {len(wanted)}, in {dict(found_in.most_common())}", flush=True)
    if options.long:
        for defect in missed:
            result = search(defect, options.searches * SEEDS_PER_SEARCH, options.long)
            print(f"  {defect.name:55} {result.seconds:5.1f} CPU-s  {result.found_in or 'MISSED'}", flush=True)
            if options.record:
                record(defect, result, options.long, is_long=True)
            found += result.found_in is not None
        print(f"defects, with one search of {options.long:g} s for each miss: {found} of {len(wanted)}", flush=True)


def times(command: list[str], budget: float, searches: int) -> dict[str, float | None]:
    """For each injected bug, the median CPU seconds until random runs find it; `None` above the budget."""
    # The limit is in real time, which passes faster on a busy machine.
    limit = f"--for={int(3000 * budget)}ms"
    bugs: list[dict[str, Any]] = last_object([*command, "--swarm-only", limit, f"--searches={searches}"])["bugs"]
    medians = {bug["bug"]: bug["cpu_seconds"]["median"] for bug in bugs}
    return {name: None if seconds is None or budget < seconds else seconds for name, seconds in medians.items()}


def injected(title: str, command: list[str], budget: float, options: argparse.Namespace) -> None:
    seconds = times(command, budget, options.searches)
    for name, time in seconds.items():
        if time is None or len(seconds) <= len(MISTAKES):
            print(f"  {name:55} {'MISSED' if time is None else f'{time:5.2f} CPU-s'}")
    found = [time for time in seconds.values() if time is not None]
    middle = statistics.median([*found, *[float("inf")] * (len(seconds) - len(found))])
    print(f"{title}, {budget} s: {len(found)} of {len(seconds)}, median {1000 * middle:.0f} ms", flush=True)


def generators(options: argparse.Namespace) -> None:
    """What each generator finds alone at equal CPU time, and what no other one does."""
    for names, budget in zip((["seaworthy"], PROTOCOLS), ALONE_BUDGETS, strict=True):
        found: dict[str, set[str]] = {}
        for generator in GENERATORS:
            # The other protocols take no changes of the membership.
            for name in [] if (names, generator) == (PROTOCOLS, "reconfigurations") else names:
                seconds = times([*bugs_command(options, name), f"--in={generator}"], budget, 1)
                found.setdefault(generator, set()).update(bug for bug, time in seconds.items() if time is not None)
        print(f"generators on {', '.join(names)}, {budget} s each:")
        for generator, bugs in found.items():
            others = [found[other] for other in found if other != generator]
            print(f"  {generator:40} {len(bugs):3} bugs, {len(bugs.difference(*others)):2} by no other", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("rows", nargs="*", metavar="ROW", help=f"some of {', '.join(ROWS)} [all]")
    parser.add_argument("--searches", type=int, default=3, help="searches per bug; the median counts [3]")
    parser.add_argument("--long", type=float, default=LONG_BUDGET, help="CPU seconds for each missed defect [300]")
    parser.add_argument("--only", default="", help="regular expression for the SYSTEM/DEFECT of the crash test")
    parser.add_argument("--record", action="store_true", help="keep the times of the defects for the pages")
    parser.add_argument("--built", default="release", help="the folder below target/ that has the programs [release]")
    options = parser.parse_args()
    if options.searches < 1 or options.long < 0:
        parser.error("--searches must be above 0, and --long at least 0")
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"there is no row {unknown.pop()}")
    rows = options.rows or ROWS
    if "defects" in rows:
        crash_test(options)
    for name in PROTOCOLS if "protocols" in rows else []:
        injected(name, bugs_command(options, name), PROTOCOL_BUDGET, options)
    if "mistakes" in rows:
        command = [program(options, "seaworthy"), "bugs", *MISTAKES, "--without=bounded_resources"]
        injected("reported mistakes", command, MISTAKE_BUDGET, options)
        injected("without Raft's state", bugs_command(options, "opaque_raft"), MISTAKE_BUDGET, options)
    if "catalogue" in rows:
        injected("catalogue", [program(options, "seaworthy"), "bugs"], CATALOGUE_BUDGET, options)
    if "generators" in rows:
        generators(options)


if __name__ == "__main__":
    main()
