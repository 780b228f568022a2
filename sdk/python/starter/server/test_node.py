"""Simulates the server. A failure prints a report and the commands to replay, shrink and keep it."""

from pathlib import Path

import pytest
from seaworthy_sim.testing import sweep

HERE = Path(__file__).parent


def test_survives_power_losses():
    sweep(HERE / "node.py", HERE / "scenarios/power-losses.json", seeds=10)


def test_survives_random_faults():
    """Each of these runs takes seconds. For a longer search: seaworthy --system 'python3 node.py' sweep --for 10min"""
    sweep(HERE / "node.py", "servers", seeds=8)


def test_kept_failures_are_fixed():
    if not (HERE / "scenarios/regressions").is_dir():
        pytest.skip("`seaworthy keep` has not written a scenario yet")
    sweep(HERE / "node.py", HERE / "scenarios/regressions")
