"""The first chunk of a dump makes a follower commit its own stale entry. A client gets SUCCESS for a lost write."""

from cluster import led_by_a

cluster = led_by_a()
cluster.isolate("a")
cluster.append("a", "lost")
cluster.elect("b", "c")
cluster.append("b", "y")
cluster.replicate("b", "c")
cluster.dump("b")
cluster.tick("b")

cluster.connect("abc")
cluster.heartbeat("b")
cluster.deliver("b", "a", count=1)
assert cluster.values("a") == ["lost"]
assert cluster.confirmed == ["y", "lost"]

cluster.replicate("b", "ac")
assert cluster.values("a") == cluster.values("b") == ["y"]
