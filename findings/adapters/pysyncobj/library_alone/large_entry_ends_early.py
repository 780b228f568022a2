"""A command just below a multiple of the batch size makes the follower raise an exception. The next chunk heals it."""

import pickle

from cluster import led_by_a


def raises(size):
    cluster = led_by_a()
    cluster.append("a", "x", "." * size)
    try:
        cluster.replicate("a", "b")
    except pickle.UnpicklingError, EOFError:
        cluster.replicate("a", "b")
        assert cluster.values("b") == ["x"]
        return True
    return False


assert not raises(2 * 65536 - 200)
assert raises(2 * 65536 - 50)
assert not raises(2 * 65536)
