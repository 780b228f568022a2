"""Asks the compiler whether paths exist and are public. Hidden and deprecated items count."""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from release import LIST, ROOT, PublicPath

# For each kind of path, code that compiles only if another crate can name it.
USES = {
    "item": "use {path} as _;",
    "value": "let _ = {path};",
    "field": "let _ = |x| {{ let {parent} {{ .. }} = x; let _ = x.{name}; }};",
    "struct-variant": "let _ = |x| matches!(x, {path} {{ .. }});",
    "variant-field": "let _ = |x| matches!(x, {parent} {{ {name}: _, .. }});",
    "associated-type": "fn f<T: {parent}>(_: T::{name}) {{}}",
}

# The uses give no generic arguments. These errors say that the path was found, and that those are unknown.
AMBIGUOUS = {"E0282", "E0283", "E0284", "E0790"}

# A missing or private path of each kind, also of generic types.
CONTROLS = [
    "item seaworthy_executor::Missing",
    "item seaworthy_executor::executor",
    "value seaworthy_executor::mpsc::Sender::missing",
    "value seaworthy_core::role::Role::Missing",
    "value seaworthy_core::Application::missing",
    "field seaworthy_core::config::Config::missing",
    "field seaworthy_executor::mpsc::Sender::0",
    "struct-variant seaworthy_core::role::Role::Missing",
    "variant-field seaworthy_core::role::Role::Leader::missing",
    "associated-type seaworthy_core::Application::Missing",
]


def released() -> list[PublicPath]:
    return [PublicPath.parse(line) for line in LIST.read_text().splitlines() if not line.startswith("#")]


def missing(paths: list[PublicPath], libraries: dict[str, Path]) -> dict[PublicPath, str]:
    """The paths that these compiled libraries lack, each with the compiler's error."""
    # An import that fails ends the compilation before the members are looked up.
    items, members = [path for path in paths if path.kind == "item"], [path for path in paths if path.kind != "item"]
    return compile_uses(items, libraries) | compile_uses(members, libraries)


def compile_uses(paths: list[PublicPath], libraries: dict[str, Path]) -> dict[PublicPath, str]:
    source = ""
    for number, path in enumerate(paths):
        parent, name = path.path.rsplit("::", 1)
        source += f"fn use_{number}() {{ {USES[path.kind].format(path=path.path, parent=parent, name=name)} }}\n"
    command = ["rustc", "-", "--edition=2024", "--crate-type=lib", "--emit=metadata", "--cap-lints=allow"]
    for name, file in libraries.items():
        command += [f"--extern={name}={file}", f"-Ldependency={file.parent}"]
    with tempfile.TemporaryDirectory() as folder:
        command += ["--error-format=json", f"--out-dir={folder}"]
        result = subprocess.run(command, cwd=ROOT, input=source, capture_output=True, text=True, check=False)
    if result.returncode not in (0, 1):
        sys.exit(result.stderr)
    found: dict[PublicPath, str] = {}
    for error in map(json.loads, result.stderr.splitlines()):
        is_summary = error["level"] != "error" or error["message"].startswith("aborting due to")
        if is_summary or (error["code"] or {}).get("code") in AMBIGUOUS:
            continue
        lines = [span["line_start"] for span in error["spans"] if span["is_primary"] and span["file_name"] == "<anon>"]
        if not lines:
            sys.exit(error["rendered"])
        found |= {paths[line - 1]: error["message"] for line in lines}
    return found
