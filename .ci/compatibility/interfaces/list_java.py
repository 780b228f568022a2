"""Prints the public interface of the Java SDK in a folder, one statement per line. CLASSPATH must have its libraries.

Usage: list_java.py FOLDER
"""

import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

SHORT_LIVED = ["-J-XX:+UseSerialGC", "-J-XX:TieredStopAtLevel=1"]
CLASS = re.compile(r"^(public .*?)(seaworthy\.[\w.$]+)(.*?)(?: implements (.*))? \{\n((?: .*\n)*)}", re.MULTILINE)


def declarations(folder: Path) -> str:
    with tempfile.TemporaryDirectory() as classes:
        options = ["--release", "17", "-encoding", "UTF-8", "-proc:none", "-d", classes]
        subprocess.run(["javac", *SHORT_LIVED, *options, *folder.glob("src/main/java/**/*.java")], check=True)
        command = ["javap", *SHORT_LIVED, "-protected", "-constants", *map(str, Path(classes).rglob("*.class"))]
        return subprocess.run(command, stdout=subprocess.PIPE, encoding="utf-8", check=True).stdout


def statements(text: str) -> Iterator[str]:
    for modifiers, name, bounds, interfaces, body in CLASS.findall(text):
        yield f"{name} is a {modifiers}{bounds}".rstrip()
        yield from (f"{name} implements {interface}" for interface in re.findall(r"[\w.$]+(?:<.*?>)?", interfaces))
        members = [member.strip(" ;") for member in body.splitlines()]
        yield from (f"{name} has {member}" for member in members)
        yield f"a subclass of {name} must define only {sorted(member for member in members if 'abstract ' in member)}"


print(*statements(declarations(Path(sys.argv[1]))), sep="\n")
