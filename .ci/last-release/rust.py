"""Type-checks the release's Rust programs. It gives rustc the libraries of an existing build, so it is quick."""

import json
import subprocess
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

from release import ROOT

# What the examples and the starters depend on. The workspace has several versions of rand.
DEPENDENCIES = ["seaworthy_core", "seaworthy_sim", "seaworthy_server", "seaworthy_tokio"]
DEPENDENCIES += ["arbitrary", "axum", "hyper_util", "rand@0.9", "serde", "tokio"]

# The library of each starter, and its test in the folder of templates.
STARTERS = {
    "examples/src/primary_backup.rs": "simulation.rs",
    "examples/src/gossip_counter.rs": "convergence.rs",
    "examples/src/raft_starter/mod.rs": "raft/simulation.rs",
    "tokio/starter/lib.rs": "server.rs",
}
# The workspace does not build libFuzzer. With these macros in its place, the rest of a fuzz target is still checked.
LIBFUZZER = """
#[macro_export] macro_rules! fuzz_target { ($($input:tt)*) => {} }
#[macro_export] macro_rules! fuzz_mutator { ($($input:tt)*) => {} }
"""


def failures(checkout: Path, messages: Iterable[str]) -> Iterator[str]:
    compiler = Compiler(checkout, list(map(json.loads, messages)))
    (checkout / "control.rs").write_text("use seaworthy_sim::Removed;")
    if "no `Removed` in the root" not in (errors := "".join(compiler.check("control.rs"))):
        sys.exit(f"{errors}control: a missing item is not noticed")
    (checkout / "libfuzzer.rs").write_text(LIBFUZZER)
    yield from compiler.check("libfuzzer.rs", name="libfuzzer_sys")

    programs = sorted(str(file.relative_to(checkout)) for file in checkout.glob("examples/src/bin/*.rs"))
    # This file has the manual's blocks of Rust that are not part of an example.
    programs.append("examples/tests/examples/documentation.rs")
    yield from compiler.check_with_users("examples/src/lib.rs", "seaworthy_examples", programs)
    for library, test in STARTERS.items():
        templates = [f"sim/included/template/{name}" for name in ("main.rs", "fuzz/message_orders.rs", test)]
        # The templates call their library by this placeholder.
        yield from compiler.check_with_users(library, "MODULE", templates)
    print(f"type-checked {len(programs) - 1} examples, the manual's code and {len(STARTERS)} starters")


class Compiler:
    def __init__(self, checkout: Path, messages: list[dict[str, Any]]) -> None:
        self.checkout = checkout
        self.libraries = {entry.partition("@")[0]: compiled_library(entry, messages) for entry in DEPENDENCIES}
        # Cargo keeps each crate in a folder of its own.
        self.folders = {Path(file).parent for message in messages for file in message.get("filenames", [])}

    def check(self, file: str, *, name: str = "checked", is_test: bool = False) -> list[str]:
        """Returns the errors, if there are any. Later calls can use a library under its `name`."""
        output = self.checkout / f"lib{name}.rmeta"
        others = {other: path for other, path in self.libraries.items() if other != name}
        command = ["rustc", str(self.checkout / file), "--edition=2024", "--cap-lints=allow", f"--crate-name={name}"]
        command += ["--test" if is_test else "--crate-type=lib", f"--emit=metadata={output}"]
        command += [f"--extern={other}={path}" for other, path in others.items()]
        command += [f"-Ldependency={folder}" for folder in self.folders | {self.checkout}]
        result = subprocess.run(command, cwd=ROOT, stderr=subprocess.PIPE, text=True, check=False)
        if result.returncode != 0:
            return [f"{file} does not compile:\n{result.stderr.replace(f'{self.checkout}/', '')}"]
        if not is_test:
            self.libraries[name] = output
        return []

    def check_with_users(self, library: str, name: str, users: list[str]) -> list[str]:
        # Checking a file as a test covers both its `main` and its tests.
        errors = self.check(library, name=name)
        return errors or [error for file in users for error in self.check(file, is_test=True)]


def compiled_library(entry: str, messages: list[dict[str, Any]]) -> Path:
    name, _, version = entry.partition("@")
    artifacts = [
        message
        for message in messages
        if message["reason"] == "compiler-artifact"
        and message["target"]["name"] == name
        and "lib" in message["target"]["kind"]
        and not message["profile"]["test"]
        and (not version or f"@{version}." in message["package_id"])
    ]
    if not artifacts:
        sys.exit(f"Cargo's messages name no library {entry}: build the tests of the whole workspace")
    # A build script or a macro may have its own copy of a library, with fewer features.
    return Path(max(artifacts, key=lambda artifact: len(artifact["features"]))["filenames"][0])
