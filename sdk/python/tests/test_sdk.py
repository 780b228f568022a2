"""What the transcripts cannot test: Python's own traps, and the test helper."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest
from seaworthy_sim import Node
from seaworthy_sim.testing import sweep

PROGRAM = """
import os
from random import random
from seaworthy_sim import Node, serve

print("before serve")

class Tested(Node):
    def __init__(self, start):
        super().__init__(start)
        self.after(1000, self.act)

    def act(self):
        STATEMENT
        self.fact("has acted", True)

serve(Tested, name="tested", clients=False)
"""


@pytest.fixture
def run(tmp_path, monkeypatch):
    """Sweeps a node that executes a statement once."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv("PYTHONHASHSEED", raising=False)

    def run(statement, scenario="message-orders"):
        Path("my node's.py").write_text(PROGRAM.replace("STATEMENT", statement))
        sweep("my node's.py", scenario, seeds=1)

    return run


def test_sets_and_the_module_random_repeat(run):
    run('self.write("a", [list(set("abcdefghijklmnop")), random()])')


def test_other_randomness_fails_the_test(run):
    with pytest.raises(AssertionError, match="not deterministic"):
        run('self.write("a", os.urandom(16).hex())')


@pytest.mark.parametrize("unbuffered", ["", "1"])
def test_no_print_breaks_the_protocol(run, monkeypatch, unbuffered):
    monkeypatch.setenv("PYTHONUNBUFFERED", unbuffered)
    run('os.write(1, b"from C\\n"); print("no end", end="")')


@pytest.mark.parametrize(
    ("statement", "message"),
    [
        ('self.write("a", [{1: 2}])', "the key 1 would come back"),
        ('self.send(1, "A", nodes={1})', "JSON has no set"),
        ('self.send(1, "A", to=2)', "rename yours"),
        ("self.every(0.05, print)", "microseconds"),
    ],
)
def test_a_wrong_call_is_reported_with_its_line(run, statement, message):
    with pytest.raises(AssertionError, match=message) as failure:
        run(statement)
    assert "my node's.py:14 in act" in str(failure.value)


def test_the_report_has_a_command_that_replays_it(run):
    with pytest.raises(AssertionError, match="facts_agree") as failure:
        run('self.fact("the leader", self.id)')
    command = re.search(r"Replay: +(.*)", str(failure.value))[1]
    assert command.startswith(os.environ["SEAWORTHY"])
    replay = subprocess.run(command, shell=True, capture_output=True, text=True)
    assert replay.returncode == 1 and "VIOLATION facts_agree" in replay.stdout


def test_the_summary_of_pytest_shows_the_violation(tmp_path):
    (tmp_path / "node.py").write_text(PROGRAM.replace("STATEMENT", 'self.fact("the leader", self.id)'))
    (tmp_path / "test_node.py").write_text("from seaworthy_sim.testing import sweep\ndef test(): sweep('node.py')")
    result = subprocess.run([sys.executable, "-m", "pytest"], cwd=tmp_path, capture_output=True, text=True)
    assert "FAILED test_node.py::test - AssertionError: VIOLATION facts_agree" in result.stdout


def test_a_sweep_that_cannot_run_does_not_pass(run, monkeypatch):
    with pytest.raises(RuntimeError, match="exit code 2"):
        run("pass", "missing.json")
    monkeypatch.setenv("SEAWORTHY", "missing")
    with pytest.raises(FileNotFoundError, match="names missing"):
        run("pass")


def test_a_message_that_is_passed_on_waits_for_the_disk():
    class Relay(Node):
        def on_message(self, sender, message):
            self.send(3, "Relayed", **{key: value for key, value in message.items() if key not in ("to", "type")})
            self.note(f"{message['early']} {message.get('early')} {message.get('other')}")

    relay = Relay({"node": 2, "now": 0, "seed": 1, "settings": {}, "nodes": [1, 2, 3]})
    message = {"to": 2, "type": "Put", "value": 5, "early": True}
    output = relay.step({"type": "message", "now": 1, "from": 1, "message": message})
    assert output["sends"] == [{"to": 3, "type": "Relayed", "value": 5}]
    assert output["notes"] == ["True True None"]
