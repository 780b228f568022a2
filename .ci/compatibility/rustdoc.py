"""Reads the JSON output of rustdoc. Its format is unstable; this is written for Rust 1.95. No check uses it."""

import json
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from release import PublicPath

Json = dict[str, Any]


def tagged(value: Json | str) -> tuple[str, Any]:
    """The variant and the content of a value of an enum."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


class Crate:
    """What rustdoc knows about a crate. It leaves out private items."""

    def __init__(self, file: Path) -> None:
        self.json = json.loads(file.read_text())

    def items(self, ids: list[int | None]) -> list[Json]:
        return [self.json["index"][str(each)] for each in ids if str(each) in self.json["index"]]

    def definition(self, item_id: int) -> str:
        """The path at which an item is defined, which may be private."""
        return "::".join(self.json["paths"][str(item_id)]["path"])

    def exports(self) -> Iterator[tuple[str, int]]:
        """Each path that can be imported from a module, with the id of its item."""
        (root,) = self.items([self.json["root"]])
        return self.exports_of(root, root["name"])

    def exports_of(self, module: Json, path: str) -> Iterator[tuple[str, int]]:
        for item in self.items(module["inner"]["module"]["items"]):
            export = item["inner"].get("use", item)
            # The members of an item of another crate are listed with that crate.
            targets = self.items([export["id"]])
            if export.get("is_glob"):
                # The names in a module of another crate are not known here.
                for target in targets:
                    yield from self.exports_of(target, path)
            else:
                yield f"{path}::{export['name']}", export["id"]
                if targets and "module" in targets[0]["inner"]:
                    yield from self.exports_of(targets[0], f"{path}::{export['name']}")

    def fields(self, shape: Json | str) -> list[Json]:
        form, inner = tagged(shape)
        return self.items(inner if form == "tuple" else inner["fields"]) if inner else []

    def inherent_impls(self, data_type: Json) -> list[Json]:
        blocks = [block["inner"]["impl"] for block in self.items(data_type["impls"])]
        return [block for block in blocks if block["trait"] is None]

    def exported_items(self) -> dict[str, Json]:
        """The items of this crate that can be imported, by their definitions."""
        return {self.definition(each): item for _, each in self.exports() for item in self.items([each])}

    def paths(self, inner_crates: list["Crate"]) -> Iterator[PublicPath]:
        """Its paths, with the members of its own items and of those that it exports from `inner_crates`."""
        owners = [(crate, crate.exported_items()) for crate in inner_crates]
        for path, item_id in self.exports():
            yield PublicPath(path, "item")
            definition = self.definition(item_id)
            found = [(self, item) for item in self.items([item_id])]
            found += [(crate, items[definition]) for crate, items in owners if definition in items]
            for crate, item in found:
                yield from (PublicPath(f"{path}::{name}", kind) for name, kind in crate.members(item))

    def members(self, item: Json) -> Iterator[tuple[str, str]]:
        kind, inner = tagged(item["inner"])
        if kind == "trait":
            for member in self.items(inner["items"]):
                yield member["name"], "associated-type" if "assoc_type" in member["inner"] else "value"
        elif kind == "struct":
            yield from ((field["name"], "field") for field in self.fields(inner["kind"]))
        elif kind == "enum":
            for variant in self.items(inner["variants"]):
                shape = variant["inner"]["variant"]["kind"]
                yield variant["name"], "struct-variant" if "struct" in shape else "value"
                yield from ((f"{variant['name']}::{field['name']}", "variant-field") for field in self.fields(shape))
        if kind in ("struct", "enum"):
            for block in self.inherent_impls(inner):
                yield from ((method["name"], "value") for method in self.items(block["items"]))
