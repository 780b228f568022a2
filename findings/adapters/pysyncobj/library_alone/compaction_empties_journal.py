"""A node that is killed while it compacts its journal has only a part of the entries. A confirmed write is lost."""

import contextlib
from unittest import mock

from pysyncobj.journal import FileJournal

from cluster import led_by_a

cluster = led_by_a()
cluster.append("a", "x")
cluster.replicate("a", "bc")
cluster.append("a", "lost")
cluster.replicate("a", "b", heartbeats=1)
assert cluster.confirmed == ["x", "lost"]

# The process ends just before its next write of an entry.
cluster.dump("b")
with mock.patch.object(FileJournal, "add", side_effect=SystemExit), contextlib.suppress(SystemExit):
    cluster.tick("b")
assert len(FileJournal(cluster.nodes["b"].conf.journalFile)) == 0
cluster.restart("b")

cluster.isolate("a")
cluster.connect("bc")
cluster.elect("b", "c")
cluster.append("b", "y")
cluster.replicate("b", "c")
assert cluster.values("b") == cluster.values("c") == ["x", "y"]
