"""Fills template.md with the results and the findings of all systems."""

import os
import sys
from pathlib import Path

from systems import COLUMNS, ROOT, SYSTEMS

FILE = ROOT / "docs/crash-test.md"

# What is counted in the runs, by the names of faults and messages in a sweep's JSON.
COVERAGE = {
    "operations": "operations answered",
    "one_entry": "appends of one entry",
    "several_entries": "of several",
    "PreVote": "pre-votes",
    "InstallSnapshot": "snapshot messages",
    "TimeoutNow": "transfers begun",
    "change_membership": "membership requests",
    "lost_writes": "crashes that lost writes",
}


class Row:
    def __init__(self, system, first_number):
        self.system, self.notes = system, system.notes()
        self.results = system.results()
        self.cells = {column: self.results[column] for column in COLUMNS if self.results.get(column)}
        self.findings = dict(enumerate(self.notes["findings"], first_number))
        self.title = f"[{self.notes['library']}](#{system.name})"

    def total(self, key):
        return sum(cell[key] for cell in self.cells.values())

    def covered(self, key):
        return sum(cell.get("coverage", {}).get(key, 0) for cell in self.cells.values())

    def verdicts(self):
        never = [words for key, words in [("PreVote", "pre-vote"), ("InstallSnapshot", "snapshot")] if not self.covered(key)]
        coverage = f"{self.total('runs'):,} runs, {self.total('steps') / 1e6:.0f}M steps, {self.total('elections'):,} leaders"
        coverage += f"; no {' or '.join(never)}" if never else ""
        return [self.title, *map(self.verdict, COLUMNS), f"[{coverage}](#coverage)"]

    def verdict(self, column):
        parts = ["–"]
        if cell := self.cells.get(column):
            parts = [f"{cell['ok']:,}" if cell["ok"] == cell["runs"] else f"**{cell['ok']:,} of {cell['runs']:,}**"]
            # A sweep lists only the first of its undecided runs.
            explained = len(set(cell["failed_seeds"]) - set(cell["unexplained"]))
            parts += [f"**{cell['runs'] - cell['ok'] - explained} unexplained**"] if cell["unexplained"] else []
        for number, finding in self.findings.items():
            if column_of(finding) == column or finding.get("symptom", "").startswith(f"{column} "):
                parts.append(f"[{label(number, finding)}](#finding-{number})")
        return " ".join(parts)

    def coverage(self):
        return [self.title, *(f"{self.covered(key):,}" for key in COVERAGE)]

    def section(self):
        lines = [f'<a id="{self.system.name}"></a>', f"## {self.notes['library']}"]
        lines += [f"[Source]({link(self.notes['link'])}). Run it with `{' '.join(self.system.command())}`.", ""]
        for number, finding in self.findings.items():
            lines += self.finding(number, finding)
        return "\n".join([*lines, "Limits of this test:", *(f"- {limit}" for limit in self.notes["limits"])])

    def finding(self, number, finding):
        report = "draft of a report" if finding["report"].startswith("docs/") else "report"
        links = {
            "scenario": finding["scenario"],
            "picture": self.system.picture(finding),
            "with the library alone": finding["reproduction"],
            report if finding["kind"] == "defect" else "documentation": finding["report"],
        }
        return [
            f'<a id="finding-{number}"></a>**{label(number, finding)}** {finding["summary"]}',
            f"- Checker: `` {self.results['findings'][finding['scenario']]} ``",
            f"- Workaround: {finding['workaround'] or 'none.'}",
            "- " + " · ".join(f"[{words}]({link(target)})" for words, target in links.items() if target),
            "",
        ]


def label(number, finding):
    return {"defect": "✗", "documented_limit": "△"}[finding["kind"]] + str(number)


def column_of(finding):
    column = "swarm" if finding["class"] == "none" else "crash-test/" + finding["class"].replace("_", "-")
    if column not in COLUMNS:
        sys.exit(f"{finding['scenario']}: there is no class {finding['class']}")
    return column


def link(target):
    if target.startswith("https://"):
        return target
    if not (ROOT / target).exists():
        sys.exit(f"a finding needs {target}, which does not exist")
    return os.path.relpath(ROOT / target, FILE.parent)


def table(headings, rows):
    return "\n".join(f"| {' | '.join(row)} |" for row in [headings, ["---"] * len(headings), *rows])


def render():
    rows = []
    for system in SYSTEMS:
        rows.append(Row(system, 1 + sum(len(row.findings) for row in rows)))
    return Path(__file__).with_name("template.md").read_text().format(
        verdicts=table(["", *(heading for heading, _ in COLUMNS.values()), "coverage"], map(Row.verdicts, rows)),
        coverage=table(["", *COVERAGE.values()], map(Row.coverage, rows)),
        systems="\n\n".join(map(Row.section, rows)),
    )
