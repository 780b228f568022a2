"""Runs the tests of the release's starters with today's program. Each starter has a bug, which its tests must find."""

import os
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from release import ROOT

TEST_COMMANDS = {
    "python": "python3 -m pytest --quiet",
    "typescript": "npm install --silent --no-audit && npm test",
    "go": "go test ./...",
    "java": "mvn --batch-mode --quiet test",
    "program": '"$SEAWORTHY" process check && "$SEAWORTHY" sweep --max-failures 1',
}
# The property that each starter's bug violates.
PROPERTIES = {"linearizable": "facts_agree", "convergent": "no_lost_updates", "server": "linearizability"}


def failures(checkout: Path, kind: str, program: Path) -> Iterator[str]:
    if kind == "program":
        yield from run(checkout / "programs/linux/starter", kind, "register", program)
        return
    released = checkout / "sdk" / kind
    for starter, violated in PROPERTIES.items():
        if (released / "starter" / starter).is_dir():
            for name, sdk in {"its-own-sdk": released, "todays-sdk": ROOT / "sdk" / kind}.items():
                project = checkout / f"{kind}-{starter}-with-{name}"
                create(project, released / "starter", starter, sdk)
                yield from run(project, kind, violated, program)


def create(project: Path, starters: Path, starter: str, sdk: Path) -> None:
    """Lays out a project as `seaworthy new` does."""
    for part in ["common", starter]:
        shutil.copytree(starters / part, project, dirs_exist_ok=True)
    # Python imports a package that lies beside the script.
    copy = project if sdk.name == "python" else project / "seaworthy-sdk"
    for file in (sdk / "files.txt").read_text().split():
        if not file.startswith("starter/"):
            (copy / file).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(sdk / file, copy / file)


def run(project: Path, kind: str, violated: str, program: Path) -> Iterator[str]:
    environment = os.environ | {"SEAWORTHY": str(program), "SEAWORTHY_JOBS": "1", "SEAWORTHY_SYSTEM_TIMEOUT": "120s"}
    command = ["sh", "-c", f"exec 2>&1; {TEST_COMMANDS[kind]}"]
    result = subprocess.run(command, cwd=project, env=environment, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode == 1 and f"VIOLATION {violated}" in result.stdout:
        print(f"{project.name} finds its bug")
    else:
        yield f"{project.name} exits with {result.returncode}, and should violate {violated}:\n{result.stdout[-4000:]}"
