"""Compiles the examples, the Rust adapters and the tokio tests of every release against today's crates.

All releases share one workspace, so today's crates are checked only once. A release often leaves a package unchanged,
and only the first copy of such a package is compiled.
"""

import os
import re
import shutil
import sys
from dataclasses import dataclass
from pathlib import Path

import manifests
from compiler import Compilation, cargo_check
from manifests import Table
from release import RELEASES, ROOT, TOKIO, Release

WORKSPACE = ROOT / "target/compatibility"

# The folders of a package that contain its modules.
SOURCE_FOLDERS = ["src", "tests", "benches", "examples", "starter"]
# Rust code that pulls in other code by its path.
CODE_BY_PATH = re.compile(r'(?:#\[path\s*=|include!\()\s*"([^"]*)"')
UNIT_TEST = re.compile(r"#!?\[[^]]*\btest\b")


@dataclass
class Package:
    release: Release
    member: str
    manifest: Table

    def __str__(self) -> str:
        return f"{self.member} of {self.release}"

    @property
    def folder(self) -> Path:
        return WORKSPACE / self.release.name / self.member

    def sources(self) -> dict[Path, str]:
        files = [file for name in SOURCE_FOLDERS for file in (self.folder / name).rglob("*.rs")]
        files += self.folder.glob("*.rs")
        return {file.relative_to(self.folder): file.read_text() for file in files}

    def uses_outside_code(self) -> bool:
        """Whether the package compiles a file that `sources` does not list."""
        sources = self.sources()
        listed = {*sources, *(file.parent for file in sources)}
        # Links are not resolved, because `sources` reads a linked file under the name of its link.
        used = (file.parent / path for file, text in sources.items() for path in CODE_BY_PATH.findall(text))
        return any(Path(os.path.normpath(path)) not in listed for path in used)

    def compiles_like(self, other: "Package") -> bool:
        same_settings = compiler_settings(self.manifest) == compiler_settings(other.manifest)
        return same_settings and self.sources() == other.sources() and not self.uses_outside_code()


def compiler_settings(manifest: Table) -> Table:
    """The manifest without our own version number, which is the only change in many releases."""
    settings = manifest | {"package": manifest["package"] | {"version": ""}}
    for table in manifests.DEPENDENCY_TABLES:
        dependencies = manifest.get(table, {}).items()
        settings[table] = {name: without_local_version(dependency) for name, dependency in dependencies}
    return settings


def without_local_version(dependency: Table) -> Table:
    # The first copy of a package is the one that is compiled, and it requires the oldest version.
    is_open_range = not dependency.get("version", "").startswith("=")
    return dependency | {"version": ""} if "path" in dependency and is_open_range else dependency


def extract(release: Release) -> list[Package]:
    checkout = WORKSPACE / release.name
    # The tests of the examples include files from the last three folders.
    release.extract(checkout, "Cargo.toml", "examples", "adapters", ".ci", "sim", "tests")
    packages = [Package(release, member, manifests.standalone(checkout, member)) for member in ["examples", "adapters"]]
    if TOKIO in release.crates:
        packages.append(extract_tokio_tests(release, checkout))
    # Otherwise Cargo would take this file for the workspace of the packages below it.
    (checkout / "Cargo.toml").unlink()
    return packages


def extract_tokio_tests(release: Release, checkout: Path) -> Package:
    """Extracts seaworthy-tokio without its library, which leaves its tests and its starter."""
    release.extract(checkout, "tokio/Cargo.toml", "tokio/tests", "tokio/starter")
    manifest = manifests.standalone(checkout, "tokio")
    del manifest["lib"]
    # paths.txt lacks the names that `pub use tokio::*` and `pub use tokio::task::*` export.
    (checkout / "tokio/tests/globs.rs").write_text("use seaworthy_tokio::{select, task::JoinSet, time::sleep};\n")
    return Package(release, "tokio", manifest)


def write_manifest(package: Package) -> None:
    """Gives the package a name that is unique in the workspace. Its library keeps the name that its tests import."""
    manifest = package.manifest.copy()
    name = manifest["package"]["name"]
    manifest["package"] = manifest["package"] | {"name": f"{name}-of-{package.release}"}
    # Cargo checks a library or a program a second time as a benchmark, which only matters if it contains tests.
    library_sources = [text for file, text in package.sources().items() if file.parts[0] == "src"]
    overrides = {} if any(map(UNIT_TEST.search, library_sources)) else {"bench": False}
    if (package.folder / "src/lib.rs").exists():
        manifest["lib"] = {"name": name.replace("-", "_")} | manifest.get("lib", {}) | overrides
    manifest["bin"] = [program | overrides for program in manifest.get("bin", [])]
    manifests.write(package.folder, manifest)


def write_workspace(packages: list[Package]) -> None:
    for package in packages:
        write_manifest(package)
    today = manifests.read(ROOT)
    members = [package.folder.relative_to(WORKSPACE).as_posix() for package in packages]
    workspace = {"resolver": today["workspace"]["resolver"], "members": members}
    # With today's profile and lock file, Cargo reuses the third-party crates that clippy has checked.
    manifests.write(WORKSPACE, {"workspace": workspace, "profile": {"dev": today["profile"]["dev"]}})
    shutil.copy(ROOT / "Cargo.lock", WORKSPACE)


def compile_workspace() -> Compilation:
    return cargo_check(WORKSPACE, "--workspace", "--all-targets", "--keep-going")


def check() -> tuple[list[Package], Compilation]:
    """Reports on each package. Returns the packages that were compiled, and the result."""
    shutil.rmtree(WORKSPACE, ignore_errors=True)
    packages = [package for release in RELEASES for package in extract(release)]
    originals = [next(filter(package.compiles_like, packages), package) for package in packages]
    compiled = [package for package, original in zip(packages, originals, strict=True) if package is original]
    write_workspace(compiled)
    result = compile_workspace()
    crates = {crate.replace("-", "_") for release in RELEASES for crate in release.crates}
    if not crates <= result.libraries.keys():
        sys.exit(f"{result.errors}today's crates do not compile")
    if not result.passed:
        print(result.errors, end="")
    for package, original in zip(packages, originals, strict=True):
        if package is original:
            print(f"{package}: {'BROKEN' if package.folder in result.broken_packages else 'compiled'}")
        else:
            print(f"{package}: unchanged since {original.release}")
    print(f"{len(compiled)} of {len(packages)} released packages were compiled, and the others are copies of them")
    return compiled, result


def control(compiled: list[Package]) -> None:
    """Edits the extracted packages, so it must run last."""
    newest = {package.member: package for package in compiled}
    control_private_modules([(newest["adapters"], "executor", "mpsc"), (newest["tokio"], "tokio", "time")])
    control_comparison(newest["examples"])


def control_private_modules(cases: list[tuple[Package, str, str]]) -> None:
    for package, crate, module in cases:
        hide_module(package.folder, crate, module)
    result = compile_workspace()
    for package, _, module in cases:
        if f"module `{module}` is private" not in result.errors or package.folder not in result.broken_packages:
            sys.exit(f"{result.errors}control: it is not noticed that the module {module} has become private")
        print(f"control: it is noticed that the module {module} has become private")


def hide_module(folder: Path, crate: str, module: str) -> None:
    """Replaces a dependency of a package by a crate with the same items, except that one module is private."""
    manifest = manifests.read(folder)
    name = f"seaworthy-{crate}"
    dependencies = next(table for table in manifests.dependency_tables(manifest) if name in table)
    stand_in = folder.with_name(f"{crate}-stand-in")
    (stand_in / "src").mkdir(parents=True)
    (stand_in / "src/lib.rs").write_text(f"pub use seaworthy_{crate}::*;\nmod {module} {{}}\n")
    package = {"name": stand_in.name, "edition": "2024"}
    manifests.write(stand_in, {"package": package, "dependencies": {name: dependencies[name]}})
    dependencies[name] = {"package": stand_in.name, "path": str(stand_in)}
    manifests.write(folder, manifest)


def control_comparison(original: Package) -> None:
    """Checks that a package does not pass for a copy once its manifest or one of its files differs."""
    copy = Package(original.release, "copy", original.manifest)
    shutil.copytree(original.folder, copy.folder, symlinks=True)
    if not copy.compiles_like(original):
        sys.exit(f"control: a copy of the {original} is not recognized")
    if Package(copy.release, copy.member, copy.manifest | {"dependencies": {}}).compiles_like(original):
        sys.exit("control: a package with other dependencies is taken for a copy")
    (copy.folder / "src/lib.rs").write_text("")
    if copy.compiles_like(original):
        sys.exit("control: a package with another library is taken for a copy")
    print("control: a package with other dependencies or another library is not taken for a copy")
