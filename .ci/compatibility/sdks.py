"""Compares the public interface of an SDK with that of a release.

A program in `interfaces` prints an interface as statements that an addition leaves true. So each statement about the
sources of the release must also be printed for today's.
"""

import shutil
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

from release import RELEASES, ROOT

HERE = Path(__file__).resolve().parent
LISTERS: dict[str, list[str | Path]] = {
    "python": [sys.executable, HERE / "interfaces/list_python.py"],
    "typescript": ["node", HERE / "interfaces/list-typescript.mjs"],
    "go": ["go", "run", HERE / "interfaces/list.go"],
    "java": [sys.executable, HERE / "interfaces/list_java.py"],
}


def check(language: str) -> None:
    today = statements(language, ROOT / "sdk" / language)
    for release in (release for release in RELEASES if release.has_sdks):
        with tempfile.TemporaryDirectory() as folder:
            release.extract(Path(folder), f"sdk/{language}")
            sources = Path(folder, "sdk", language)
            released = statements(language, sources)
            if broken := sorted(released - today):
                lines = "".join(f"broken: {statement}\n" for statement in broken)
                sys.exit(f"{lines}programs that were written against sdk/{language} of {release} would break")
            print(f"{len(released)} statements about sdk/{language} of {release} hold")
            if release is RELEASES[-1]:
                control(language, sources, released)


def statements(language: str, folder: Path) -> set[str]:
    result = subprocess.run([*LISTERS[language], folder], stdout=subprocess.PIPE, encoding="utf-8", check=False)
    if result.returncode != 0:
        sys.exit(f"the interface of {folder} cannot be listed")
    return set(result.stdout.splitlines())


def statements_after(language: str, sources: Path, edits: list[list[str]]) -> set[str]:
    with tempfile.TemporaryDirectory() as folder:
        copy = shutil.copytree(sources, Path(folder, "sdk"))
        for file, old, new, *_ in edits:
            text = (copy / file).read_text("utf-8")
            if text.count(old) != 1:
                sys.exit(f"control: {file} must contain this exactly once: {old}")
            (copy / file).write_text(text.replace(old, new), "utf-8")
        return statements(language, copy)


def control(language: str, sources: Path, released: set[str]) -> None:
    """Changes the released sources in each way that must be noticed, and in ways that must pass."""
    changes = tomllib.loads((HERE / "control/sdks.toml").read_text())[language]
    if lost := released - statements_after(language, sources, list(changes["allowed"].values())):
        sys.exit(f"control: an addition is taken for a break: {sorted(lost)}")
    lost = released - statements_after(language, sources, list(changes["breaking"].values()))
    for name, (*_, statement) in changes["breaking"].items():
        if not any(statement in line for line in lost):
            sys.exit(f"control: {name} is not noticed; lost are only: {sorted(lost)}")
    print(f"control: {len(changes['breaking'])} breaking changes are noticed, {len(changes['allowed'])} others pass")
