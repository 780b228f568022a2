"""What Linux does, by topic."""

import importlib

from steps import BEHAVIOURS, Behaviour

# In the order of the table.
_TOPICS = """files names random_calls locks mappings pipes streams time_wait datagrams unix_sockets options clocks
    processes pointers"""


def load() -> list[Behaviour]:
    for topic in _TOPICS.split():
        importlib.import_module(f"{__name__}.{topic}")
    return BEHAVIOURS
