"""A dump that is sent again deletes the acknowledged entries after it. A confirmed write is lost."""

from cluster import led_by_a

cluster = led_by_a()
cluster.append("a", "v")
cluster.append("a", "w")
cluster.replicate("a", "c")
cluster.dump("a")
cluster.isolate("a")
cluster.connect("ab")
cluster.append("a", "lost")

# b refuses two heartbeats. After each refusal, a sends the dump in two chunks, and then the entry.
cluster.heartbeat("a")
cluster.heartbeat("a")
cluster.deliver("a", "b")
for _ in range(2):
    cluster.deliver("b", "a", count=1)
    cluster.heartbeat("a")
cluster.deliver("a", "b", count=3)
cluster.deliver("b", "a")
assert cluster.confirmed == ["v", "w", "lost"]

cluster.deliver("a", "b", count=2)
cluster.isolate("a")
cluster.elect("b", "c")
cluster.append("b", "y")
cluster.replicate("b", "c")
assert cluster.values("b") == cluster.values("c") == ["v", "w", "y"]
