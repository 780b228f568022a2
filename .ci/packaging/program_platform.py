"""The platforms on which a built program runs, as its file shows them."""

import os
import re
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

# The libraries that each system with glibc has.
SYSTEM_LIBRARY = re.compile(r"(lib(c|m|dl|rt|util|pthread|gcc_s)|ld-linux-[\w-]+)\.so\.\d")


@dataclass
class Platform:
    """`os` and `cpu` have the names of npm."""

    os: str
    cpu: str
    wheel_tags: list[str]
    is_static: bool = False
    needs_glibc: bool = False


def platform_of(program: Path) -> Platform:
    is_macos = sys.platform == "darwin"
    tool = ["otool", "-hlv"] if is_macos else ["readelf", "--file-header", "--dynamic", "--version-info"]
    headers = subprocess.check_output([*tool, program], text=True, env=os.environ | {"LC_ALL": "C"})
    return macos(headers) if is_macos else linux(headers)


def linux(headers: str) -> Platform:
    machine = find(r"Machine:.*(X86-64|AArch64)", headers).lower().replace("-", "_")
    cpu = "x64" if machine == "x86_64" else "arm64"
    libraries = re.findall(r"\(NEEDED\).*\[(.*)\]", headers)
    if not libraries:
        return Platform("linux", cpu, [f"manylinux_2_17_{machine}", f"musllinux_1_1_{machine}"], is_static=True)
    minors = [int(minor) for minor in re.findall(r"GLIBC_2\.(\d+)", headers)]
    is_portable = minors and all(SYSTEM_LIBRARY.fullmatch(library) for library in libraries)
    system = f"manylinux_2_{max(17, *minors)}" if is_portable else "linux"
    return Platform("linux", cpu, [f"{system}_{machine}"], needs_glibc=bool(minors))


def macos(headers: str) -> Platform:
    machine = find(r"MH_MAGIC_64 +(X86_64|ARM64)", headers).lower()
    oldest = find(r"(?:minos|LC_VERSION_MIN_MACOSX\s+cmdsize \d+\s+version) (\d+\.\d+)", headers)
    major, minor = map(int, oldest.split("."))
    # From macOS 11 on, pip knows only major versions.
    if major >= 11 and minor > 0:
        major, minor = major + 1, 0
    return Platform("darwin", "x64" if machine == "x86_64" else "arm64", [f"macosx_{major}_{minor}_{machine}"])


def find(pattern: str, headers: str) -> str:
    if match := re.search(pattern, headers):
        return match[1]
    sys.exit(f"error: the packages are for Linux and macOS on x86-64 and ARM64, but the program lacks {pattern}")
