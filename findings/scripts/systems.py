"""The rows and columns of the crash test, and how each system is built and run."""

import json
import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

# The exit code with which a script says that its tools are not installed.
TOOLS_MISSING = 77
# Set by .ci/run: whatever would be skipped is an error.
FAIL_ON_SKIP = "FAIL_ON_SKIP" in os.environ

# The column of the default search. Each of its seeds stands for up to 100 runs of these generators.
MIX = "mix"
GENERATORS = [
    "swarm",
    "message-orders",
    "transitions",
    "staged",
    "leader-changes",
    "reconfigurations",
    "aftermaths",
    "storms",
    "storage-histories",
    "handovers",
    "recoveries",
]

# The argument of `seaworthy sweep` for each column, with its heading and its number of seeds.
COLUMNS = {
    "crash-test/loss": ("loss", 200),
    "crash-test/reordering": ("reordering", 200),
    "crash-test/duplicates": ("duplicates", 200),
    "crash-test/partial-partitions": ("partial partitions", 200),
    "crash-test/crashes": ("crashes", 200),
    "crash-test/disks": ("disks", 200),
    "crash-test/clocks": ("clocks", 200),
    "crash-test/membership": ("membership", 200),
    "crash-test/snapshots": ("snapshots", 200),
    "crash-test/transfers": ("transfers", 200),
    "swarm": ("swarm", 1_000),
    MIX: ("the mix", 100),
}


@dataclass
class System:
    name: str
    # For a system in another process: the folder with its scripts `install`, `build` and `test`.
    folder: str | None = None
    columns: tuple = tuple(COLUMNS)
    # Its program in target/nodes with arguments, if that is not its name.
    program: str | None = None
    # A new process costs about a CPU-second, as a JVM does, so `--check` starts few.
    starts_slowly: bool = False

    def script(self, name, may_fail=False):
        """Runs one of its scripts, if it has it. Returns whether the tools for it are installed."""
        if self.folder is None or not (path := ROOT / self.folder / name).exists():
            return True
        result = subprocess.run([path])
        if result.returncode == TOOLS_MISSING:
            self.skip(f"{self.folder}/{name}: its tools are missing")
        elif result.returncode != 0:
            self.report(f"FAILED {self.folder}/{name}: exit code {result.returncode}")
            if FAIL_ON_SKIP or not may_fail:
                sys.exit(1)
        return result.returncode == 0

    def skip(self, what):
        self.report(f"SKIPPED {what}")
        if FAIL_ON_SKIP:
            sys.exit("FAIL_ON_SKIP is set")

    def report(self, line):
        # One write, so that the lines of two systems do not mix.
        print(f"{self.name}: {line}\n", end="", flush=True)

    def command(self, profile="release"):
        if self.folder is None:
            return [f"target/{profile}/{self.name}"]
        return [f"target/{profile}/seaworthy", "--system", f"target/nodes/{self.program or self.name}"]

    def notes(self):
        """What is written by hand: the library's name, the limits of its test, and its findings."""
        return json.loads((ROOT / "findings/notes" / f"{self.name}.json").read_text())

    def results_file(self):
        return ROOT / "findings/crash-test/results" / f"{self.name}.json"

    def results(self):
        return json.loads(self.results_file().read_text())

    def picture(self, finding):
        return f"findings/crash-test/pictures/{self.name}-{Path(finding['scenario']).stem}.png"


SYSTEMS = [
    System("etcd", "findings/adapters/etcd"),
    System("etcd-async", "findings/adapters/etcd", program="etcd --async"),
    System("hashicorp", "findings/adapters/hashicorp"),
    System("dqlite", "findings/adapters/dqlite"),
    System("raft-rs"),
    System("raft-rs-0-4"),
    System("openraft"),
    System("omnipaxos"),
    System("omnipaxos-on-any-links", columns=("crash-test/reordering", "crash-test/duplicates")),
    System("pysyncobj", "findings/adapters/pysyncobj"),
    System("microraft", "findings/adapters/microraft", starts_slowly=True),
    System("kafka", "findings/adapters/kafka", starts_slowly=True),
    System("typescript", "examples/typescript"),
    System("python", "examples/python"),
    System("seaworthy"),
]

# Whole servers, which have only a page. servers.py repeats their findings.
SERVERS = ["etcd-server", "nats-server"]
