"""The statistics of `measure`. Run them with `python3 -m unittest discover examples/yardstick`."""

import math
import random
import unittest

from rates import Count, hardest_third, pooled_ratio, ratio_interval


def simulated(draw, rates, seconds):
    """The counts of a search with these failures per second, which stops counting a bug at its tenth failure."""
    counts = {}
    for number, rate in enumerate(rates):
        count = Count()
        while count.failures < 10 and count.seconds < seconds:
            count.seconds = min(seconds, count.seconds + draw.expovariate(rate))
            count.failures += count.seconds < seconds
        counts[str(number)] = count
    return counts


class Rates(unittest.TestCase):
    def test_the_interval_of_a_rate_is_close_to_the_exact_one(self):
        for failures, exact in [(0, (0, 3.69)), (10, (4.80, 18.39))]:
            for bound, wanted in zip(Count(failures, 0, 60).interval(), exact, strict=True):
                self.assertAlmostEqual(bound, wanted, delta=0.03)

    def test_a_doubling_is_noticed_and_equal_searches_seldom_differ(self):
        draw = random.Random(1)
        rates = [0.02 * 1.3**number for number in range(12)]

        def gains(factor):
            better = [factor * rate for rate in rates]
            pairs = ((simulated(draw, better, 120), simulated(draw, rates, 120)) for _ in range(20))
            return sum(1 < ratio_interval(*pair)[0] for pair in pairs)

        self.assertGreaterEqual(gains(2), 18)
        self.assertLessEqual(gains(1), 1)

    def test_few_failures_prove_nothing(self):
        some, none = {"a": Count(2, 0, 30)}, {"a": Count(0, 0, 30)}
        self.assertEqual((pooled_ratio(some, none), pooled_ratio(none, none)), (math.inf, None))
        self.assertLess(ratio_interval(some, none)[0], 1)

    def test_the_hardest_third_leaves_out_bugs_that_no_search_has_found(self):
        one = {bug: Count(failures, 0, 60) for bug, failures in zip("abcd", [0, 9, 1, 4], strict=True)}
        other = {bug: Count(failures, 0, 60) for bug, failures in zip("abcd", [0, 0, 2, 1], strict=True)}
        self.assertEqual(hardest_third(one, other), ["c"])
