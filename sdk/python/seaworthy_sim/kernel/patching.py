"""Replaces parts of the standard library."""

import gc
import sys
from collections.abc import Callable
from typing import Any


def replace(module: object, **functions: Callable[..., Any]) -> None:
    """Like a function in C, a replacement does not become a method where a class stores it."""
    for name, function in functions.items():
        setattr(module, name, function if isinstance(function, type) else staticmethod(function))


def assign(target: object, **values: object) -> None:
    for name, value in values.items():
        setattr(target, name, value)


def assign_in_builtin_type(builtin: type, **values: object) -> None:
    """For a type that refuses new attributes. A subclass would not do, since C code makes instances of the original."""
    (attributes,) = gc.get_referents(vars(builtin))
    attributes.update(values)
    getattr(sys, "_clear_internal_caches" if sys.version_info >= (3, 13) else "_clear_type_cache")()


def remove(module: object, *names: str) -> None:
    """For optional functions, whose callers have another way."""
    for name in names:
        vars(module).pop(name, None)


def hide_modules(*names: str) -> None:
    """For optional modules in C. An import raises ImportError, so that the importer uses its code in Python."""
    modules: dict[str, Any] = sys.modules
    modules.update(dict.fromkeys(names))
