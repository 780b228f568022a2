"""Replaces parts of the standard library."""

import gc
import sys
from collections.abc import Callable
from typing import Any

from . import mistakes

_removed: list[tuple[object, str]] = []


def replace(module: object, **functions: Callable[..., Any]) -> None:
    """Like a function in C, a replacement does not become a method where a class stores it."""
    for name, function in functions.items():
        setattr(module, name, function if isinstance(function, type) else staticmethod(mistakes.guarded(function)))


def assign(target: object, **values: object) -> None:
    for name, value in values.items():
        setattr(target, name, value)


def assign_in_builtin_type(builtin: type, **values: object) -> None:
    """For a type that refuses new attributes. A subclass would not do, since C code makes instances of the original."""
    (attributes,) = gc.get_referents(vars(builtin))
    attributes.update(values)
    sys._clear_internal_caches()


def remove(module: object, *names: str) -> None:
    """For optional functions, whose callers have another way."""
    for name in names:
        if vars(module).pop(name, None):
            _removed.append((module, name))


def hide_modules(*names: str) -> None:
    """For optional modules in C. An import raises ImportError, so that the importer uses its code in Python."""
    modules: dict[str, Any] = sys.modules
    modules.update(dict.fromkeys(names))
    _removed.extend((None, name) for name in names)


def removed_part(error: BaseException) -> str | None:
    """What `remove` or `hide_modules` has taken away, if that has caused the exception."""
    if isinstance(error, AttributeError):
        if any(module is error.obj and name == error.name for module, name in _removed if module):
            return f"{vars(error.obj)['__name__']}.{error.name}"
    elif isinstance(error, ImportError):
        for module, name in _removed:
            if module is None and error.name == name:
                return f"the package {name}"
            if module and error.name == vars(module)["__name__"] and f"name '{name}'" in str(error):
                return f"{error.name}.{name}"
    return None
