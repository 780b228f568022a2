"""The releases with which today's code must stay compatible."""

import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CRATES = ["seaworthy-core", "seaworthy-executor", "seaworthy-history", "seaworthy-server", "seaworthy-sim"]
CRATES_WITH_FEATURES = ["seaworthy-core", "seaworthy-server", "seaworthy-sim"]
TOKIO = "seaworthy-tokio"
LINUX = "seaworthy-linux"


@dataclass(frozen=True, order=True)
class PublicPath:
    """A line of paths.txt, such as `field seaworthy_core::config::Config::pre_vote`."""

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


@dataclass(frozen=True)
class Release:
    name: str
    commit: str
    crates_with_features: list[str]
    has_signatures: bool = True
    has_sdks: bool = True
    # Those that have no features, and are not in `CRATES`.
    further_crates: tuple[str, ...] = ()

    def __str__(self) -> str:
        return self.name

    @property
    def folder(self) -> Path:
        return Path(__file__).resolve().with_name(self.name)

    @property
    def crates(self) -> list[str]:
        return sorted({*CRATES, *self.crates_with_features, *self.further_crates})

    def paths(self) -> list[PublicPath]:
        lines = (self.folder / "paths.txt").read_text().splitlines()
        return [PublicPath.parse(line) for line in lines if not line.startswith("#")]

    def extract(self, folder: Path, *paths: str) -> None:
        """Writes these files and folders of the release, or all of them, into `folder`."""
        archive = subprocess.run(["git", "archive", self.commit, *paths], cwd=ROOT, stdout=subprocess.PIPE, check=False)
        if archive.returncode != 0:
            sys.exit(f"this needs the commit {self}; in a shallow clone, run: git fetch --unshallow")
        folder.mkdir(parents=True, exist_ok=True)
        # With the times of the commit, cargo would take the files for those of another release that it has checked.
        subprocess.run(["tar", "--extract", "--touch"], cwd=folder, input=archive.stdout, check=True)


RELEASES = [
    # Some of its types have more variants or fields in the next release: see CHANGELOG.md.
    Release(
        "2111e44",
        "2111e44c5ea9b5b44637a6df3a99a17bc8adf4c5",
        ["seaworthy-core", "seaworthy-sim"],
        has_signatures=False,
        has_sdks=False,
    ),
    Release("681aaf6e", "681aaf6ea8f04f771cae34c8ebcf945d6dab3619", CRATES_WITH_FEATURES, has_sdks=False),
    Release("373902bf", "373902bf47608bb83d2e1f2ed014bc149c1b9ae8", CRATES_WITH_FEATURES),
    Release("d74d3336", "d74d3336523dd3c926eb462d31e65f98eeb197cb", [*CRATES_WITH_FEATURES, TOKIO]),
    Release(
        "280ac651",
        "280ac6511b53b183bc51336ddd9ae5d631a8c87d",
        [*CRATES_WITH_FEATURES, TOKIO],
        further_crates=(LINUX,),
    ),
    Release(
        "22c8f7f2",
        "22c8f7f2bbd023cc8b18a1be56d28eeb7415e4f1",
        [*CRATES_WITH_FEATURES, TOKIO],
        further_crates=(LINUX,),
    ),
    Release(
        "6dab60a3",
        "6dab60a36917a28c9220e623f297f6529aaccdfe",
        [*CRATES_WITH_FEATURES, TOKIO],
        further_crates=(LINUX,),
    ),
]
