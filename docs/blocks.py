"""Finds the code blocks of a page, and compares them with what they quote.

In a block, a line `...` stands for any lines, and `…` for any text within a line.
"""

import re
import textwrap
from collections.abc import Iterator
from dataclasses import dataclass

FENCED = re.compile(r"^ *```([^\n]*)\n(.*?)^ *```", re.DOTALL | re.MULTILINE)


@dataclass
class Block:
    language: str
    text: str
    # Its position in the page.
    start: int


def blocks(page: str) -> Iterator[Block]:
    for match in FENCED.finditer(page):
        yield Block(match[1], textwrap.dedent(match[2]), match.start())


def shows_all(shown: list[str], text: str) -> bool:
    patterns = (r"(?:.*\n)*" if line == "..." else re.escape(line).replace("…", ".*") + r"\n" for line in shown)
    return re.fullmatch("".join(patterns), text) is not None


def shows_part(shown: list[str], text: str) -> bool:
    """Ignores indentation and empty lines. A block that has only wildcards shows nothing."""
    wanted = [line.strip() for line in shown if line.strip()]
    if set(wanted) <= {"...", "…"}:
        return False
    stripped = "".join(f"{line.strip()}\n" for line in text.splitlines() if line.strip())
    return shows_all(["...", *wanted, "..."], stripped)
