"""An ordinary integration suite, which knows nothing about Seaworthy."""

import json
import unittest
from urllib.request import Request, urlopen


def call(method: str, path: str) -> dict[str, int]:
    with urlopen(Request(f"http://api:8000{path}", method=method), timeout=10) as reply:
        balances: dict[str, int] = json.load(reply)
    return balances


class Bank(unittest.TestCase):
    def test_transfer(self) -> None:
        before = call("GET", "/balances")
        after = call("POST", "/transfer")
        self.assertEqual(after, {"a": before["a"] - 10, "b": before["b"] + 10})

    def test_audit(self) -> None:
        self.assertEqual(sum(call("GET", "/balances").values()), 1000)
