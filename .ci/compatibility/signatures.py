"""Asks the compiler whether released items still have their variants, fields, signatures, bounds and traits.

A line of a file signatures.txt is a claim, a tab, and Rust code that compiles only if the claim holds. The code names
items by their public paths, so it does not matter where they are defined.
"""

import sys
import tempfile
import tomllib
from pathlib import Path

from compiler import Libraries, compile_library, wrong_lines

CONTROL = Path(__file__).with_name("control")


def claims(file: Path) -> dict[str, str]:
    """The claim of each line of code."""
    lines = [line.split("\t") for line in file.read_text().splitlines() if not line.startswith("#")]
    return {code: claim for claim, code in lines}


def broken(file: Path, libraries: Libraries) -> list[str]:
    """The claims that do not hold for these libraries, each with the compiler's error."""
    claim_of = claims(file)
    return [f"{claim_of[code]}: {error}" for code, error in wrong_lines(list(claim_of), libraries).items()]


def broken_by(old: str, new: str) -> list[str]:
    source = (CONTROL / "library.rs").read_text()
    if source.count(old) != 1:
        sys.exit(f"control: library.rs must contain this exactly once: {old}")
    with tempfile.TemporaryDirectory() as folder:
        return broken(CONTROL / "signatures.txt", compile_library("library", source.replace(old, new), Path(folder)))


def control() -> None:
    """Changes a small library in each way that must be noticed, and in ways that must pass."""
    changes = tomllib.loads((CONTROL / "changes.toml").read_text())
    for name, (old, new) in changes["allowed"].items():
        if found := broken_by(old, new):
            sys.exit(f"control: {name} is taken for a break: {found}")
    for name, (old, new, claim) in changes["breaking"].items():
        if not any(claim in line for line in broken_by(old, new)):
            sys.exit(f"control: {name} is not noticed")
    print(f"control: {len(changes['breaking'])} breaking changes are noticed, {len(changes['allowed'])} others pass")
