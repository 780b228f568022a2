"""The systems whose runs .ci/compare-runs compares, and what each of them needs."""

import platform
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
EXAMPLES = ROOT / "examples"
# The servers are built here and kept, so that the printed commands still work after the comparison.
SERVERS = ROOT / "target/compare-runs"
TYPESCRIPT = EXAMPLES / "typescript/dist/raft.js"

# These examples need downloads or a long build. Their own test scripts install them.
NOT_INCLUDED = ["application", "programs", "servers", "tokio"]


@dataclass(frozen=True)
class System:
    name: str
    # The program to start from each build, and its `--system` option if it needs one.
    program: str = "seaworthy"
    option: str | None = None
    # Builds what the system needs. If this machine cannot run the system, it returns the reason.
    prepare: Callable[[], str | None] = lambda: None
    # Whether it gets as few seeds as a system in another process.
    is_slow: bool = False

    def command(self, programs: Path) -> list[str]:
        return [str(programs / self.program), *(["--system", self.option] if self.option else [])]


def in_repository() -> list[System]:
    programs = [System(file.stem, program=file.stem) for file in sorted(EXAMPLES.glob("src/bin/*.rs"))]
    scripts = [
        System(f"python/{name}", option=shlex.join([sys.executable, "-B", f"{EXAMPLES}/python/{name}.py"]))
        for name in ["raft", "last_writer_wins"]
    ]
    typescript = System("typescript/raft", option=shlex.join(["node", str(TYPESCRIPT)]), prepare=find_typescript)
    clusters = [
        System(f"yardstick/{name}", option=f"{SERVERS}/yardstick/{name}/seaworthy.toml", prepare=build_yardstick)
        for name in sorted(file.parent.name for file in EXAMPLES.glob("yardstick/*/seaworthy.toml"))
    ]
    stored = [
        System(f"stored/{name}", option=f"{SERVERS}/stored/{file}", prepare=build_stored_server)
        for name, file in {"settings": "varied.toml", "application": "retry.toml", "suite": "suite.toml"}.items()
    ]
    # The kernel for tokio is the only one that runs inside the simulator's process.
    tokio = System("tokio/starter", program="examples/tokio_starter", is_slow=True)
    return [System("raft"), *programs, tokio, *scripts, typescript, *clusters, *stored]


def find_typescript() -> str | None:
    if shutil.which("node") and TYPESCRIPT.exists():
        return None
    return "it needs Node.js, examples/typescript/install and examples/typescript/build"


def missing_for_servers(*tools: str) -> str | None:
    if (platform.system(), platform.machine()) != ("Linux", "x86_64"):
        return "system files need Linux on x86-64"
    return next((f"it needs {tool}" for tool in tools if not shutil.which(tool)), None)


@cache
def build_yardstick() -> str | None:
    if reason := missing_for_servers("cc", "make"):
        return reason
    folder = SERVERS / "yardstick"
    shutil.copytree(EXAMPLES / "yardstick", folder, dirs_exist_ok=True, ignore=shutil.ignore_patterns("bin"))
    subprocess.run(["make", "--silent"], cwd=folder, check=True)
    return None


@cache
def build_stored_server() -> str | None:
    """Builds a small server from the files of 0.1.6. Unlike examples/application, it needs no container images."""
    if reason := missing_for_servers("cc"):
        return reason
    folder = SERVERS / "stored"
    shutil.unpack_archive(ROOT / "sim/tests/released/6dab60a3/sdk-settings-and-suites.tar.gz", folder)
    subprocess.run(["./build"], cwd=folder, check=True)
    return None
