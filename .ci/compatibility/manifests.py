"""Rewrites the Cargo manifests of a release, so that the packages of all releases fit into one workspace."""

import json
import tomllib
from pathlib import Path
from typing import Any

from release import ROOT

Table = dict[str, Any]

DEPENDENCY_TABLES = ["dependencies", "dev-dependencies", "build-dependencies"]


def read(folder: Path) -> Table:
    return tomllib.loads((folder / "Cargo.toml").read_text())


def write(folder: Path, manifest: Table) -> None:
    lines = [f"{key} = {inline(value)}\n" for key, value in manifest.items()]
    (folder / "Cargo.toml").write_text("".join(lines))


def inline(value: object) -> str:
    """Formats a value as one line of TOML. Python's standard library can only read that format."""
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{json.dumps(key)} = {inline(item)}" for key, item in value.items()) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(map(inline, value)) + "]"
    return json.dumps(value, ensure_ascii=False)


def standalone(checkout: Path, member: str) -> Table:
    """The manifest of a workspace member, with inherited values filled in and with today's crates as dependencies."""
    workspace = read(checkout)["workspace"]
    manifest = read(checkout / member)
    # Lints only add warnings, which the check ignores.
    manifest.pop("lints", None)
    for key, value in manifest["package"].items():
        if value == {"workspace": True}:
            manifest["package"][key] = workspace["package"][key]
    for dependencies in dependency_tables(manifest):
        for name, dependency in dependencies.items():
            dependency = as_table(dependency)
            if dependency.pop("workspace", False):
                dependencies[name] = inherit(relocated(as_table(workspace["dependencies"][name]), ROOT), dependency)
            else:
                dependencies[name] = relocated(dependency, ROOT / member)
    return manifest


def dependency_tables(manifest: Table) -> list[Table]:
    owners = [manifest, *manifest.get("target", {}).values()]
    return [owner[name] for owner in owners for name in DEPENDENCY_TABLES if name in owner]


def as_table(dependency: str | Table) -> Table:
    return {"version": dependency} if isinstance(dependency, str) else dict(dependency)


def relocated(dependency: Table, base: Path) -> Table:
    if "path" not in dependency:
        return dependency
    return dependency | {"path": str((base / dependency["path"]).resolve())}


def inherit(shared: Table, own: Table) -> Table:
    """As in Cargo, a member's features add to the workspace's, and its other keys replace the workspace's."""
    return shared | own | {"features": shared.get("features", []) + own.get("features", [])}
