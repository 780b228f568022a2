"""Runs tests of one of CPython's modules, and reports them in the lines of `go test -v`.

Usage: python_tests.py MODULE [FILE]    The file lists the tests. Without it, all run that stay on this machine.
"""

import errno
import importlib
import os
import re
import socket
import sys
import time
import unittest
from collections.abc import Iterator
from pathlib import Path
from typing import Any

# Other families and protocols, and tests that only repeat one thing very often.
LEFT_OUT = re.compile(r"CAN|ISOTP|J1939|RDS|VSOCK|TIPC|QIPCRTR|Bluetooth|HyperV|KernelCrypto|SCTP|UDPLITE|[Ss]tress")
FAMILIES = (-1, socket.AF_UNIX, socket.AF_INET, socket.AF_INET6)
OWN_NAMES = (None, "", "localhost", "127.0.0.1", "0.0.0.0", "::1", "::")


def stay_on_loopback(event: str, arguments: tuple[Any, ...]) -> None:
    """Skips a test before it looks up or contacts another host."""
    host = None
    if event in ("socket.getaddrinfo", "socket.gethostbyname", "socket.gethostbyaddr"):
        host = arguments[0]
    elif event in ("socket.getnameinfo", "socket.bind", "socket.connect", "socket.sendto", "socket.sendmsg"):
        host = arguments[-1][0] if isinstance(arguments[-1], tuple) and arguments[-1] else None
    elif event == "socket.__new__" and arguments[1] not in FAMILIES:
        raise OSError(errno.EAFNOSUPPORT, "this family is left out")
    elif event == "open" and isinstance(arguments[0], str) and arguments[0] == "/dev/vsock":
        raise OSError(errno.ENOENT, "this family is left out")
    if host not in OWN_NAMES:
        raise unittest.SkipTest("it names another host")


def tests_in(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for item in suite:
        yield from tests_in(item) if isinstance(item, unittest.TestSuite) else [item]


def main() -> None:
    sys.addaudithook(stay_on_loopback)
    # Tests that need the network, or much time or space, ask for a resource.
    vars(importlib.import_module("test.support")).update(use_resources=[], verbose=0)
    suite = unittest.defaultTestLoader.loadTestsFromModule(importlib.import_module(f"test.{sys.argv[1]}"))
    tests = {test.id(): test for test in tests_in(suite) if not LEFT_OUT.search(test.id())}
    for name in Path(sys.argv[2]).read_text().split() if sys.argv[2:] else tests:
        os.write(1, f"\n=== RUN {name}\n".encode())
        # This ends the step of the host, whose output would be lost if the test took too long.
        time.sleep(0.001)
        result = unittest.TestSuite([tests[name]]).run(unittest.TestResult())
        reasons = "\n".join(text for _, text in result.errors + result.failures + result.skipped)
        outcome = "FAIL" if not result.wasSuccessful() else "SKIP" if result.skipped else "PASS"
        os.write(1, f"{reasons}\n--- {outcome}: {name}\n".encode(errors="replace"))


if __name__ == "__main__":
    main()
