"""A batch that is sent again deletes the acknowledged entries after it. A confirmed write is lost."""

from cluster import LARGE, led_by_a

cluster = led_by_a()
for value in ["v", "w", "lost"]:
    cluster.append("a", value, LARGE)
cluster.heartbeat("a")
cluster.isolate("a")
cluster.connect("ab")

# b refuses two heartbeats. After each refusal, a sends both batches again.
cluster.heartbeat("a")
cluster.heartbeat("a")
cluster.deliver("a", "b")
for _ in range(2):
    cluster.deliver("b", "a", count=1)
    cluster.heartbeat("a")
cluster.deliver("a", "b", count=2)
cluster.deliver("b", "a")
assert cluster.confirmed == ["v", "w", "lost"]

cluster.deliver("a", "b", count=1)
cluster.isolate("a")
cluster.elect("b", "c")
cluster.append("b", "y")
cluster.replicate("b", "c")
assert cluster.values("b") == cluster.values("c") == ["v", "w", "y"]
