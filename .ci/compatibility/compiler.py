"""Compiles lines of Rust against compiled libraries, and says which of them are wrong."""

import json
import subprocess
import sys
import tempfile
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path

from release import ROOT

# The compiled file of each library, by the name that Rust code uses.
Libraries = dict[str, Path]

RUSTC = ["rustc", "-", "--edition=2024", "--crate-type=lib", "--emit=metadata", "--cap-lints=allow"]


@dataclass
class Compilation:
    """The result of `cargo check`."""

    passed: bool
    errors: str
    libraries: Libraries
    # The folders of the packages with errors.
    broken_packages: set[Path]


def cargo_check(folder: Path, *options: str, tool: str = "check") -> Compilation:
    # One target folder, so that the dependencies are those which clippy has checked.
    command = ["cargo", tool, "--quiet", "--message-format=json", f"--target-dir={ROOT / 'target'}", *options]
    result = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=False)
    errors, libraries, broken_packages = "", {}, set()
    for line in map(json.loads, result.stdout.splitlines()):
        if line["reason"] == "compiler-message" and line["message"]["level"] == "error":
            errors += line["message"]["rendered"]
            broken_packages.add(Path(line["manifest_path"]).parent)
        elif line["reason"] == "compiler-artifact" and line["target"]["kind"] == ["lib"]:
            # A second copy of a library, for a build script or a macro, is an .rlib.
            if (file := Path(line["filenames"][0])).suffix == ".rmeta":
                libraries[line["target"]["name"]] = file
    return Compilation(result.returncode == 0, errors + result.stderr, libraries, broken_packages)


def compile_library(name: str, source: str, folder: Path) -> Libraries:
    command = [*RUSTC, f"--crate-name={name}", f"--out-dir={folder}"]
    subprocess.run(command, cwd=ROOT, input=source, text=True, check=True)
    return {name: folder / f"lib{name}.rmeta"}


def wrong_lines(lines: list[str], libraries: Libraries, ignored_codes: Collection[str] = ()) -> dict[str, str]:
    """The lines that do not compile as the body of a function, each with its first error."""
    wrong: dict[str, str] = {}
    # An error can end the compilation before the other lines are checked.
    while more := compile_lines([line for line in lines if line not in wrong], libraries, ignored_codes):
        wrong |= more
    return wrong


def compile_lines(lines: list[str], libraries: Libraries, ignored_codes: Collection[str]) -> dict[str, str]:
    source = "".join(f"fn line_{number}() {{ {line} }}\n" for number, line in enumerate(lines))
    command = RUSTC + [f"--extern={name}={file}" for name, file in libraries.items()]
    command += {f"-Ldependency={file.parent}" for file in libraries.values()}
    with tempfile.TemporaryDirectory() as folder:
        command += ["--error-format=json", f"--out-dir={folder}"]
        result = subprocess.run(command, cwd=ROOT, input=source, capture_output=True, text=True, check=False)
    if result.returncode not in (0, 1):
        sys.exit(result.stderr)
    wrong: dict[str, str] = {}
    for error in map(json.loads, result.stderr.splitlines()):
        is_summary = error["level"] != "error" or error["message"].startswith("aborting due to")
        if is_summary or (error["code"] or {}).get("code") in ignored_codes:
            continue
        spans = [span for span in error["spans"] if span["is_primary"] and span["file_name"] == "<anon>"]
        if not spans:
            sys.exit(error["rendered"])
        for span in spans:
            detail = f" ({span['label']})" if span["label"] else ""
            wrong.setdefault(lines[span["line_start"] - 1], error["message"] + detail)
    return wrong
