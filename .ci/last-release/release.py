"""The files of the last release, as they are once a user has followed the changelog's upgrade steps."""

import re
import subprocess
import sys
import tomllib
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
COMMIT = (HERE / "commit").read_text().strip()


def extract(folder: Path) -> Path:
    archive = subprocess.run(["git", "archive", COMMIT], cwd=ROOT, stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        sys.exit(f"this needs the commit {COMMIT}; in a shallow clone, run: git fetch --unshallow")
    subprocess.run(["tar", "--extract"], cwd=folder, input=archive.stdout, check=True)
    steps = upgrade_steps()
    for edit in tomllib.loads((HERE / "upgrades.toml").read_text()).get("edit", []):
        if not edit["step"].strip() or " ".join(edit["step"].split()) not in steps:
            sys.exit(f'upgrades.toml: the newest "Upgrading" list in CHANGELOG.md lacks this step: {edit["step"]}')
        file = folder / edit["file"]
        if edit["old"] not in file.read_text():
            sys.exit(f"upgrades.toml: {edit['file']} in the release lacks this text: {edit['old']}")
        file.write_text(file.read_text().replace(edit["old"], edit["new"]))
    return folder


def upgrade_steps() -> str:
    """The upgrade steps of the changelog's first version, on one line."""
    version = (ROOT / "CHANGELOG.md").read_text().split("\n## ")[1]
    steps = re.search(r"^### Upgrading\n(.*?)(?=^### |\Z)", version, re.DOTALL | re.MULTILINE)
    return " ".join(steps[1].split()) if steps else ""
