"""Failures per CPU-minute, and the ratio between the rates of two searches."""

import math
import random
from dataclasses import dataclass, replace

# The point of the normal distribution that gives a 95 % interval.
Z = 1.96
RESAMPLES = 2000


@dataclass
class Count:
    """The failures of one bug in one search."""

    failures: int = 0
    of_mutants: int = 0
    seconds: float = 0.0

    def __add__(self, other: "Count") -> "Count":
        return Count(self.failures + other.failures, self.of_mutants + other.of_mutants, self.seconds + other.seconds)

    def only_of_mutants(self) -> "Count":
        return replace(self, failures=self.of_mutants)

    def rate(self) -> float:
        return 60 * self.failures / self.seconds

    def interval(self) -> tuple[float, float]:
        """The 95 % interval of a Poisson rate, in Byar's approximation."""

        def bound(count: int, z: float) -> float:
            return count * (1 - 1 / (9 * count) + z / (3 * math.sqrt(count))) ** 3 if count else 0

        return 60 * bound(self.failures, -Z) / self.seconds, 60 * bound(self.failures + 1, Z) / self.seconds


Counts = dict[str, Count]


def pooled_ratio(counts: Counts, baseline: Counts, bugs: list[str] | None = None) -> float | None:
    """The Mantel-Haenszel ratio of the rates, which allows for different times. `None` if nothing has failed."""
    above = below = 0.0
    for bug in counts if bugs is None else bugs:
        one, other = counts[bug], baseline[bug]
        above += one.failures * other.seconds / (one.seconds + other.seconds)
        below += other.failures * one.seconds / (one.seconds + other.seconds)
    if below == 0:
        return math.inf if above else None
    return above / below


def ratio_interval(counts: Counts, baseline: Counts) -> tuple[float, float]:
    """A 95 % interval from resampling the bugs, so that it says what to expect of other bugs of their kind.

    It is never narrower than the chance of the counts alone allows, because resampling shows no doubt about one bug.
    """
    draw = random.Random(0)
    samples = (pooled_ratio(counts, baseline, draw.choices(list(counts), k=len(counts))) for _ in range(RESAMPLES))
    ratios = sorted(ratio for ratio in samples if ratio is not None)
    low, high = ratios[len(ratios) // 40], ratios[-1 - len(ratios) // 40]
    # Half a failure more on each side keeps this finite if one search has none.
    ours, theirs = (sum(side[bug].failures for bug in counts) + 0.5 for side in (counts, baseline))
    ratio = pooled_ratio(counts, baseline)
    middle = ratio if ratio and math.isfinite(ratio) else ours / theirs
    factor = math.exp(Z * math.sqrt(1 / ours + 1 / theirs))
    return min(low, middle / factor), max(high, middle * factor)


def hardest_third(counts: Counts, baseline: Counts) -> list[str]:
    """Of the bugs that were found, those with the lowest joint rates. Ranking by one search would favour the other."""
    both = {bug: count + baseline[bug] for bug, count in counts.items()}
    found = sorted((bug for bug, count in both.items() if count.failures), key=lambda bug: both[bug].rate())
    return found[: math.ceil(len(found) / 3)]
