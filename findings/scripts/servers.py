#!/usr/bin/env python3
"""Repeats each finding of a whole server, with the command that its page shows. `run --only page` writes that page.

Usage: findings/scripts/servers.py SEAWORTHY_PROGRAM [WORD]...
With words, it runs only the commands that contain one of them.
"""

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any

from systems import ROOT

NOTES = ROOT / "findings/notes/servers.json"
FAILED = 1


def servers() -> list[dict[str, Any]]:
    """Each has its `findings`. Their `command` must fail, or end with their `code`, and print what it `shows`.

    The command in `control` must pass.
    """
    listed = list(json.loads(NOTES.read_text()))
    for finding in (finding for server in listed for finding in server["findings"]):
        # A change of the search could lose a finding that a generator has to make.
        if not any("/scenarios" in word and (ROOT / word).exists() for word in finding["command"].split()):
            sys.exit(f"this command runs no kept scenario: {finding['command']}")
    return listed


def in_full(command: str) -> str:
    """By default, a sweep shows only as much of a failure as fits on one screen."""
    return command.replace(" sweep ", " sweep --all-rows ")


def has_result(command: str, code: int, text: str, environment: dict[str, str]) -> bool:
    shell = ["bash", "-ec", f"exec 2>&1\n{command}"]
    result = subprocess.run(shell, cwd=ROOT, env=environment, stdout=subprocess.PIPE, text=True, check=False)
    # A report wraps its lines.
    is_right = result.returncode == code and text in " ".join(result.stdout.split())
    if not is_right:
        print(f"{result.stdout[-6000:]}\nIt has ended with {result.returncode}; expected were {code} and: {text}")
    print("ok    " if is_right else "FAILED", command.replace("\n", "; "), flush=True)
    return is_right


def main(program: str, *words: str) -> None:
    findings = [finding for server in servers() for finding in server["findings"]]
    chosen = [finding for finding in findings if not words or any(word in finding["command"] for word in words)]
    if not chosen:
        sys.exit(f"no command contains {' or '.join(words)}")
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "seaworthy").symlink_to(Path(program).resolve(strict=True))
        environment = os.environ | {"PATH": f"{folder}:{os.environ['PATH']}", "SEAWORTHY_OUT": f"{folder}/out"}
        environment.setdefault("SEAWORTHY_SYSTEM_TIMEOUT", "120s")
        checks = [(in_full(finding["command"]), finding.get("code", FAILED), finding["shows"]) for finding in chosen]
        checks += [(finding["control"], 0, "") for finding in chosen if "control" in finding]
        results = [has_result(*check, environment) for check in checks]
    if not all(results):
        sys.exit(f"{results.count(False)} of {len(results)} commands do not show what the page says")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    main(*sys.argv[1:])
