"""Prints the public interface of the Python SDK in a folder, one statement per line.

Usage: list_python.py FOLDER
"""

import importlib.util
import inspect
import re
import sys
import typing
from collections.abc import Callable, Iterator
from typing import Any

# Each module for users, with its names if it has no `__all__`.
MODULES = {"seaworthy_sim": [], "seaworthy_sim.aio": [], "seaworthy_sim.testing": ["sweep"]}


def of_type(place: str, annotation: Any) -> Iterator[str]:
    """A `Literal` has a line per value, so that it may get more. A class may move to another module."""
    text = re.sub(r"\b(seaworthy_sim(\.\w+)+|typing|collections\.abc)\.", "", inspect.formatannotation(annotation))
    literal = re.compile(r"Literal\[(.*?)]")
    yield f"{place} has the type {literal.sub('Literal', text)}"
    for values in literal.findall(text):
        yield from (f"{place} may be {value}" for value in values.split(", "))


def of_function(place: str, function: Callable[..., Any]) -> Iterator[str]:
    signature = inspect.signature(function)
    yield from of_type(f"the result of {place}", signature.return_annotation)
    yield f"{place} is {'async' if inspect.iscoroutinefunction(function) else 'not async'}"
    required = []
    for position, (name, parameter) in enumerate(signature.parameters.items()):
        is_positional = parameter.kind <= parameter.VAR_POSITIONAL
        yield f"{place} takes {name}: {parameter.kind.description}" + (f" at {position}" if is_positional else "")
        yield from of_type(f"{name} of {place}", parameter.annotation)
        if parameter.default is not parameter.empty:
            yield f"{name} of {place} has the default {parameter.default!r}"
        elif parameter.kind not in (parameter.VAR_POSITIONAL, parameter.VAR_KEYWORD):
            required.append(name)
    yield f"{place} requires only {sorted(required)}"


def of_class(place: str, item: Any) -> Iterator[str]:
    for name, annotation in typing.get_type_hints(item).items():
        if not name.startswith("_"):
            yield from of_type(f"{place}.{name}", annotation)
    if typing.is_typeddict(item):
        yield f"{place} requires only {sorted(item.__required_keys__)}"
        return
    if issubclass(item, Exception):
        yield f"{place} is an Exception"
    yield f"a subclass of {place} must define only {sorted(getattr(item, '__abstractmethods__', []))}"
    for name, member in inspect.getmembers(item):
        if not name.startswith("_") or name == "__init__":
            yield from of_item(f"{place}.{name}", member)


def of_item(place: str, item: Any) -> Iterator[str]:
    yield f"{place} exists"
    if inspect.isclass(item):
        yield from of_class(place, item)
    elif inspect.isfunction(item) or inspect.ismethod(item):
        yield from of_function(place, item)
    elif typing.get_origin(item):
        yield from of_type(place, item)


def main() -> None:
    sys.dont_write_bytecode = True
    sys.path.insert(0, sys.argv[1])
    for module_name, names in MODULES.items():
        if not importlib.util.find_spec(module_name):
            continue
        module = importlib.import_module(module_name)
        for name in getattr(module, "__all__", names):
            if hasattr(module, name):
                print(*of_item(f"{module_name}.{name}", getattr(module, name)), sep="\n")


main()
