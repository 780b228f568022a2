"""A leader counts an acknowledgement from its earlier term. It confirms a write that two of five nodes have."""

from cluster import led_by_a

cluster = led_by_a("abcde")
for name in "cde":
    cluster.isolate(name)
for _ in range(3):
    cluster.append("a", "old")
cluster.heartbeat("a")
cluster.deliver("a", "b")

# The connection between a and b stalls, with b's reply in it. c replaces a's entries, and then a leads again.
cluster.connect("acde")
cluster.elect("c", "de")
cluster.replicate("c", "ade")
cluster.elect("a", "cde")
cluster.append("a", "lost")
cluster.replicate("a", "c", heartbeats=1)
assert cluster.confirmed == []
cluster.deliver("b", "a")
assert cluster.confirmed == ["lost"]

cluster.isolate("a")
cluster.isolate("c")
cluster.connect("bde")
cluster.elect("d", "be")
cluster.append("d", "y")
cluster.replicate("d", "be")
assert cluster.values("d") == ["y"]
