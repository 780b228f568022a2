"""Parses the command lines in the release's manual with today's programs, and looks for each flag that it lists."""

import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from itertools import takewhile
from pathlib import Path

BLOCK = re.compile(r"^ *```[\w,]*\n(.*?)^ *```", re.DOTALL | re.MULTILINE)
# The examples in a help text end with a description, after two spaces.
COMMAND = re.compile(r"^ *(?:\$ )?(?:[A-Z_]+=\S+ )*(seaworthy(?:-server)? (?:\S| (?! ))+)", re.MULTILINE)
# Patterns in a block, and what stands for them in a command line.
REPLACEMENTS = {
    r"cargo (run (--release )?--|sim) ": "seaworthy ",
    r" *\\\n *": " ",
    r"\$\(.*\)": "output",
    r"\$\{\{.*\}\}": "1",
    # After a pipe, in a step of a workflow, and as the image of `docker run`.
    r'(\||run:|:/work") seaworthy ': "\nseaworthy ",
    # Placeholders that are not valid values.
    r"--(etcd|faults|rounds) [A-Z]+\b": "",
    " …": "",
}
FLAG = re.compile(r"^ {2}(?:(-\w), | {4})(--[\w-]+)", re.MULTILINE)


def failures(checkout: Path, program: Path) -> Iterator[str]:
    def parse(words: list[str]) -> subprocess.CompletedProcess[str]:
        """With `--help` at its end, a command line is parsed but not run."""
        command = [str(program.with_name(words[0])), *words[1:], "--help"]
        return subprocess.run(command, cwd=checkout, env={}, input="", capture_output=True, text=True, check=False)

    if parse(["seaworthy", "sweep", "--removed"]).returncode == 0:
        sys.exit("control: an unknown flag is not noticed")
    lines = {tuple(words): page for page in sorted(checkout.rglob("*.md")) for words in commands_in(page.read_text())}
    for words, page in lines.items():
        if (result := parse(list(words))).returncode != 0:
            yield f"{page.relative_to(checkout)}: {shlex.join(words)}\n{result.stderr}"

    flag_count = 0
    for section in (checkout / "docs/commands.md").read_text().split("\n## ")[1:]:
        command = ["seaworthy", *section.splitlines()[0].removeprefix("seaworthy").split()]
        flags = flags_in(section)
        flag_count += len(flags)
        for flag in sorted(flags - flags_in(parse(command).stdout)):
            yield f"docs/commands.md: `{' '.join(command)} --help` no longer lists {flag}"
    if not lines or not flag_count:
        sys.exit("control: no command lines or no flags were found in the manual")
    print(f"parsed {len(lines)} command lines, and looked for {flag_count} flags")


def commands_in(page: str) -> Iterator[list[str]]:
    for block in BLOCK.findall(page):
        for pattern, replacement in REPLACEMENTS.items():
            block = re.sub(pattern, replacement, block)
        for line in COMMAND.findall(block):
            words = list(takewhile(lambda word: not re.match(r"\d?[|<>&;]", word), shlex.split(line, comments=True)))
            # `process check` and `go` would pass `--help` on to another program.
            if "process" in words and "check" in words:
                yield words[: words.index("check") + 1]
            elif words[1] != "go":
                yield words


def flags_in(help_text: str) -> set[str]:
    return {flag for spellings in FLAG.findall(help_text) for flag in spellings if flag}
