"""Votes and entries are confirmed without any call that makes them durable."""

import sys

from cluster import led_by_a

calls = set()
sys.setprofile(lambda _frame, event, function: event == "c_call" and calls.add(function.__qualname__))
cluster = led_by_a()
cluster.append("a", "x")
cluster.replicate("a", "bc")
sys.setprofile(None)

assert cluster.confirmed == ["x"]
assert {"mmap.size", "rename"} <= calls, "the profile shows the writes to the journal and to the meta file"
assert not {"mmap.flush", "fsync", "fdatasync", "sync"} & calls
