"""The monotonic clock and the wall clock. A stopwatch counts microseconds."""

from time import CLOCK_MONOTONIC, CLOCK_REALTIME

from steps import Node, behaviour

from .setup import MIB, POSITIVE, at_least, create

_YEAR = 365 * 86_400


@behaviour("clocks")
def a_sleep_moves_both_clocks(n1: Node) -> None:
    monotonic, wall = n1.stopwatch(CLOCK_MONOTONIC), n1.stopwatch(CLOCK_REALTIME)
    n1.sleep(20)
    n1.elapsed(monotonic).gives(at_least(20_000), simulated=range(22_000))
    # The real wall clock may be set at any time.
    n1.elapsed(wall).gives(at_least(-POSITIVE.stop), simulated=range(20_000, 22_000))


@behaviour("clocks")
def a_step_of_the_wall_clock_moves_no_other(n1: Node) -> None:
    """Its source is clock_gettime(2). Each event takes 200 ms, during which the node sleeps."""
    for seconds in [5, -20]:
        monotonic, wall = n1.stopwatch(CLOCK_MONOTONIC), n1.stopwatch(CLOCK_REALTIME)
        n1.step_wall_clock(seconds)
        n1.elapsed(monotonic).gives(range(200_000, 210_000))
        n1.elapsed(wall).gives(range(seconds * 1_000_000 + 200_000, seconds * 1_000_000 + 210_000))


@behaviour("time passes during a large write")
def a_large_write_takes_time(n1: Node) -> None:
    file, data, watch = create(n1, "a"), n1.repeat("x", 8 * MIB), n1.stopwatch(CLOCK_MONOTONIC)
    n1.write(file, data).gives(8 * MIB)
    n1.elapsed(watch).gives(POSITIVE)


@behaviour("`clock_gettime`")
def only_the_wall_clock_has_the_date(n1: Node) -> None:
    n1.clock_gettime(CLOCK_MONOTONIC).gives(range(20 * _YEAR))
    n1.clock_gettime(CLOCK_REALTIME).gives(range(50 * _YEAR, 200 * _YEAR))
    n1.clock_gettime(99).fails("EINVAL")
