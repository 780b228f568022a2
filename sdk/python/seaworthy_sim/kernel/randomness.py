"""Random numbers and the hashes of objects, from the seed of the start."""

import os
import random
import weakref
from typing import Any

from . import scheduler, step
from .patching import assign, assign_in_builtin_type, hide_modules, replace

source = random.Random(0)
# Generators from before the fork, which would otherwise give the same numbers on all hosts.
_early_generators: list[random.Random] = []
_seed_generator = random.Random.seed

# For the address of each object that has been hashed: its hash, and what keeps this entry valid.
_hashes: dict[int, tuple[int, object]] = {}
_counts: dict[str, int] = {}
_salt = 0


def _hash(self: object) -> int:
    """Stands in for the address, on which the order of a set of tasks or of connections would depend."""
    address = id(self)
    if address not in _hashes:
        # A count per class, so that a cache that hashes other objects changes nothing.
        name = type(self).__qualname__
        count = _counts[name] = _counts.get(name, 0) + 1
        try:
            guard: object = weakref.ref(self, lambda _: _hashes.pop(address))
        except TypeError:
            guard = self
        _hashes[address] = hash(f"{name} {count} {_salt}"), guard
    return _hashes[address][0]


def _seed(self: random.Random, a: Any = None, version: int = 2) -> None:
    if a is None and not step.start:
        _early_generators.append(self)
    _seed_generator(self, source.getrandbits(128) if a is None else a, version)


def boot() -> None:
    global _salt
    source.seed(f"{step.start['node']} {step.start['seed']}")
    _salt = source.getrandbits(32)
    scheduler.choices.seed()
    random.seed()
    for generator in _early_generators:
        generator.seed()


def install() -> None:
    replace(os, urandom=source.randbytes, getrandom=lambda size, flags=0: source.randbytes(size))
    replace(random, _urandom=source.randbytes)
    assign(random.Random, seed=_seed)
    assign(random, seed=_seed.__get__(vars(random)["_inst"]))
    # It reaches the classes that are defined in Python from here on. So tasks and futures must be such classes.
    assign_in_builtin_type(object, __hash__=_hash)
    hide_modules("_asyncio", "_uuid")
