"""Copies of the values that a node sends or writes, so that a later change in the same step does not reach them."""

from collections.abc import Mapping
from typing import Any

_SCALARS = (str, int, float, type(None))


def json_copy(value: Any) -> Any:
    """Raises TypeError for a value that would not come back from JSON, except that a tuple becomes a list."""
    if isinstance(value, _SCALARS):
        return value
    if isinstance(value, (list, tuple)):
        return [item if isinstance(item, _SCALARS) else json_copy(item) for item in value]
    if not isinstance(value, (dict, Mapping)):
        raise TypeError(f"JSON has no {type(value).__name__}: use a dict, list, str, number, bool or None")
    copy = {}
    for key, item in value.items():
        if not isinstance(key, str):
            raise TypeError(f"the key {key!r} would come back from JSON as a string: use str(key)")
        copy[key] = item if isinstance(item, _SCALARS) else json_copy(item)
    return copy
