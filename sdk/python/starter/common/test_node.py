"""Simulates the protocol. A failure prints a report and the commands to replay, shrink and keep it."""

from pathlib import Path

import pytest
from seaworthy_sim.testing import sweep

HERE = Path(__file__).parent


def test_survives_faults():
    sweep(HERE / "node.py")


def test_kept_failures_are_fixed():
    if not (HERE / "scenarios/regressions").is_dir():
        pytest.skip("`seaworthy keep` has not written a scenario yet")
    sweep(HERE / "node.py", HERE / "scenarios/regressions")
