"""A follower with a conflicting entry does not catch up if it lacks more than one batch."""

from cluster import LARGE, led_by_a


def catches_up(padding):
    cluster = led_by_a()
    cluster.isolate("a")
    cluster.append("a", "never committed")
    cluster.elect("b", "c")
    for value in "xyz":
        cluster.append("b", value, padding)
    cluster.replicate("b", "c")
    cluster.elect("c", "b")
    cluster.connect("abc")
    cluster.replicate("c", "ab", heartbeats=1000)
    return cluster.values("a") == ["x", "y", "z"]


assert catches_up(padding="")
assert not catches_up(padding=LARGE)
