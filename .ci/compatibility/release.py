"""The release with which today's code must stay compatible, and the list of its public paths."""

import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
COMMIT = "2111e44c5ea9b5b44637a6df3a99a17bc8adf4c5"
LIST = Path(__file__).parent / "2111e44/paths.txt"
CRATES = ["seaworthy-core", "seaworthy-executor", "seaworthy-history", "seaworthy-server", "seaworthy-sim"]
CRATES_WITH_FEATURES = ["seaworthy-core", "seaworthy-sim"]


@dataclass(frozen=True, order=True)
class PublicPath:
    """A line of the list, such as `field seaworthy_core::config::Config::pre_vote`."""

    path: str
    # One of the keys of `USES` in paths.py.
    kind: str
    needs_features: bool = False

    @classmethod
    def parse(cls, line: str) -> "PublicPath":
        kind, path, *mark = line.split()
        return cls(path, kind, needs_features=bool(mark))

    def __str__(self) -> str:
        return f"{self.kind} {self.path}" + (" (default-features)" if self.needs_features else "")

    def crate(self) -> str:
        return self.path.split("::")[0].replace("_", "-")


def extract(folder: Path, *paths: str) -> None:
    """Writes these files and folders of the release, or all of them, into `folder`."""
    archive = subprocess.run(["git", "archive", COMMIT, *paths], cwd=ROOT, stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        sys.exit(f"this needs the commit {COMMIT[:7]}; in a shallow clone, run: git fetch --unshallow")
    folder.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "--extract"], cwd=folder, input=archive.stdout, check=True)
