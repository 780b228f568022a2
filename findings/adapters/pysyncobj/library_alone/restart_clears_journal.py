"""A node that is killed between a dump and the next tick discards its journal. A confirmed write is lost."""

from cluster import led_by_a

cluster = led_by_a()
cluster.append("a", "x")
cluster.replicate("a", "bc")
cluster.append("a", "lost")
cluster.replicate("a", "b", heartbeats=1)
assert cluster.confirmed == ["x", "lost"]

cluster.dump("b")
cluster.restart("b")

cluster.isolate("a")
cluster.connect("bc")
cluster.elect("b", "c")
cluster.append("b", "y")
cluster.replicate("b", "c")
assert cluster.values("b") == cluster.values("c") == ["x", "y"]
