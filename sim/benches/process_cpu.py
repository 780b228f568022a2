"""Compares the CPU time that programs of the simulator take per step of a process, without the time of that process.

Usage: process_cpu.py ROUNDS PROGRAM... -- --system COMMAND sweep ARGUMENT...
The programs alternate. It needs Linux.
"""

import json
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path


def measure(program: str, arguments: list[str]) -> float:
    """Makes one sweep, prints its figures, and returns the microseconds per step."""
    with tempfile.TemporaryDirectory() as out:
        command = [program, *arguments, "--format", "json", "--out", out]
        with subprocess.Popen(command, stdout=subprocess.PIPE) as sweep:
            assert sweep.stdout
            summary = json.load(sweep.stdout)
            # Until a process is reaped, Linux shows its own time apart from that of its children.
            os.waitid(os.P_PID, sweep.pid, os.WEXITED | os.WNOWAIT)
            ticks = Path(f"/proc/{sweep.pid}/stat").read_text().rpartition(")")[2].split()[11:15]
    steps = int(summary["steps"])
    user, kernel, *children = (int(count) * 1e6 / os.sysconf("SC_CLK_TCK") / steps for count in ticks)
    print(
        f"{program}: {user:.1f} µs user, {kernel:.1f} µs kernel, {sum(children):.1f} µs in children; "
        f"{steps} steps, {len(summary['failures'])} failures, fingerprint {summary['fingerprint']}",
        flush=True,
    )
    return user + kernel


def main() -> None:
    if "--" not in sys.argv[3:] or not sys.argv[1].isdigit():
        sys.exit(__doc__)
    end = sys.argv.index("--")
    programs, arguments = sys.argv[2:end], sys.argv[end + 1 :]
    rounds = [[measure(program, arguments) for program in programs] for _ in range(int(sys.argv[1]))]
    for position, program in enumerate(programs):
        print(f"{program}: median {statistics.median(times[position] for times in rounds):.1f} µs per step")


if __name__ == "__main__":
    main()
