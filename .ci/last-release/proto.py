"""Compares the store's .proto file with the release's. Routes, messages and fields may be added, but not changed."""

import json
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

from release import ROOT

# Changes that must be noticed.
CONTROLS = {
    "a renamed route": (r"rpc Status\(", "rpc Renamed("),
    "a renamed field": (r"uint64 term =", "uint64 renamed ="),
    "a field with another type": (r"uint64 term =", "string term ="),
    "a field with another number": (r"uint64 term = \d+", "uint64 term = 999"),
}


def failures(checkout: Path) -> Iterator[str]:
    old, changed = checkout / "server/proto", checkout / "changed"
    changed.mkdir()
    for name, (pattern, replacement) in CONTROLS.items():
        text = re.sub(pattern, replacement, (old / "seaworthy.proto").read_text(), count=1)
        (changed / "seaworthy.proto").write_text(text)
        if not breaking_changes(old, changed):
            sys.exit(f"control: {name} is not noticed")
    yield from breaking_changes(old, ROOT / "server/proto")
    print("compared the routes and fields of the .proto file")


def breaking_changes(old: Path, new: Path) -> list[str]:
    command = [str(ROOT / ".ci/tool"), "buf=1.66.0", "breaking", str(new), "--against", str(old)]
    command += ["--config", json.dumps({"version": "v1", "breaking": {"use": ["FILE"]}})]
    result = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    if result.returncode != 0 and not result.stdout:
        sys.exit(f"buf exited with {result.returncode}")
    return result.stdout.splitlines()
