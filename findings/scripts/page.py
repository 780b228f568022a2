"""Makes the overview from template.md, and a page for each system from its results and findings."""

import os
import shlex
import sys
from collections import Counter
from pathlib import Path
from typing import Any

from rediscovery import cause, recorded
from servers import servers as whole_servers
from systems import COLUMNS, ROOT, SERVERS, SYSTEMS, System

FILE = ROOT / "findings/crash-test.md"
SERVERS_FILE = ROOT / "findings/crash-test/servers.md"

Finding = dict[str, Any]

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


# The name of the link and the status of a limit that a library documents.
DOCUMENTED = ("documentation", "documented")

SIGNS = {"defect": "✗", "documented_limit": "△"}
# What a finding puts at stake, with its words.
STAKES = {
    "safety": "safety",
    "availability": "availability",
    "efficiency": "efficiency",
    "misuse": "a wrong call by the application",
}
STATUSES = {
    "new": "new: we know of no report",
    "known": "known: it is reported",
    "fixed": "fixed in a later version or in the source",
}


class Row:
    def __init__(self, system):
        self.system, self.notes = system, system.notes()
        self.results = system.results()
        self.cells = {column: self.results[column] for column in COLUMNS if self.results.get(column)}
        self.findings = self.notes["findings"]
        self.file = FILE.with_suffix("") / f"{system.name}.md"
        self.title = f"[{self.notes['library']}]({link(self.file, FILE)})"

    def total(self, key):
        return sum(cell[key] for cell in self.cells.values())

    def covered(self, key):
        return sum(cell.get("coverage", {}).get(key, 0) for cell in self.cells.values())

    def overview(self) -> list[str]:
        """Its findings by stake. The anchors are those of the library and of its findings."""
        cells = [anchor(self.system.name) + self.title]
        for stake in STAKES:
            findings = [finding for finding in self.findings if finding["stake"] == stake]
            cells.append(" ".join(anchor(f"finding-{each['number']}") + self.reference(each, FILE) for each in findings))
        return [*cells, f"{self.total('ok'):,} of {self.total('runs'):,}"]

    def reference(self, finding: Finding, page: Path) -> str:
        return f"[{mark(finding)}]({link(self.file, page) if page != self.file else ''}#finding-{finding['number']})"

    def verdict(self, column):
        held = "–"
        if cell := self.cells.get(column):
            held = f"{cell['ok']:,}" if cell["ok"] == cell["runs"] else f"**{cell['ok']:,} of {cell['runs']:,}**"
            # A sweep lists only the first of its undecided runs.
            explained = len(set(cell["failed_seeds"]) - set(cell["unexplained"]))
            held += f", **{cell['runs'] - cell['ok'] - explained} unexplained**" if cell["unexplained"] else ""
        findings = [
            self.reference(finding, self.file)
            for finding in self.findings
            if column_of(finding) == column or finding.get("symptom", "").startswith(f"{column} ")
        ]
        return [COLUMNS[column][0], held, " ".join(findings)]

    def coverage(self):
        return [self.title, *(f"{self.covered(key):,}" for key in COVERAGE)]

    def page(self) -> str:
        lines = [f"<!-- Made from findings/notes/{self.system.name}.json by findings/scripts/run. -->"]
        lines += [f"# {self.notes['library']}", ""]
        lines += [f"A part of [the crash test]({link(FILE, self.file)}), which explains the marks and the classes."]
        lines += [f"[Source]({link(self.notes['link'], self.file)}). Run it with `{shlex.join(self.system.command())}`.", ""]
        lines += ["## Findings"] if self.findings else []
        for finding in sorted(self.findings, key=lambda finding: list(STAKES).index(finding["stake"])):
            lines += self.finding(finding)
        totals = f"{self.total('runs'):,} runs, {self.total('steps') / 1e6:.0f} million steps, {self.total('elections'):,} leaders."
        lines += ["## Sweeps", totals, "", table(["class", "runs that hold", "findings"], map(self.verdict, COLUMNS)), ""]
        return "\n".join([*lines, "## Limits of this test", *(f"- {limit}" for limit in self.notes["limits"]), ""])

    def finding(self, finding):
        is_defect = finding["kind"] == "defect"
        # A library's users do not read its sources.
        is_comment = "/blob/" in finding["report"] and ".md" not in finding["report"]
        source, status = ("comment in the source", "stated only in a comment") if is_comment else DOCUMENTED
        links = {
            "scenario": finding["scenario"],
            "picture": self.system.picture(finding),
            "with the library alone": finding["reproduction"],
            report_words(finding) if is_defect else source: finding["report"],
        }
        return [
            *heading(finding),
            f"- Status: {STATUSES[finding['status']] if is_defect else status}.",
            f"- Search: {self.search(finding) if is_defect else 'not measured for a documented limit'}.",
            f"- Checker: `` {self.results['findings'][finding['scenario']]} ``",
            f"- Workaround: {finding['workaround'] or 'none.'}",
            links_line(links, self.file),
            "",
        ]

    def search(self, finding: Finding) -> str:
        """How long the default search needs. Defects that share a workaround have the time of the first."""
        sharing = [other for other in self.findings if cause(other) == cause(finding)]
        time = recorded().get(f"{self.system.name}/{Path(sharing[0]['scenario']).stem}")
        if time is None:
            return "not measured"
        text = outcome(time) + (f"; one longer search: {outcome(time['long'])}" if "long" in time else "")
        return text + (f" (for {' or '.join(map(label, sharing))}, which share a workaround)" if sharing[1:] else "")


class ServerRow:
    """A whole server. Its sweeps take too long for this script, so its notes have their commands and results."""

    def __init__(self, name: str) -> None:
        self.name, self.notes = name, System(name).notes()
        self.findings: list[Finding] = self.notes["findings"]
        self.file = FILE.with_suffix("") / f"{name}.md"

    def overview(self) -> list[str]:
        page = link(self.file, FILE)
        findings = " ".join(f"[{mark(each)}]({page}#finding-{each['number']})" for each in self.findings)
        ok, runs = (sum(sweep[key] for sweep in self.notes["sweeps"]) for key in ("ok", "runs"))
        return [f"[{self.notes['server']}]({page})", findings, f"{ok:,} of {runs:,}"]

    def page(self) -> str:
        lines = [f"<!-- Made from findings/notes/{self.name}.json by findings/scripts/run. -->"]
        lines += [f"# {self.notes['server']}", ""]
        lines += [f"A part of [the crash test]({link(FILE, self.file)}), which explains the marks."]
        lines += [f"[Source]({self.notes['link']}). It runs unchanged, with [this glue]({link(self.notes['glue'], self.file)}).", ""]
        lines += ["## Findings", *([] if self.findings else ["None.", ""])]
        for finding in self.findings:
            links = {"scenario": finding["scenario"], "with the server alone": finding["reproduction"]}
            links[report_words(finding)] = finding["report"]
            lines += [*heading(finding), f"- Status: {STATUSES[finding['status']]}.", links_line(links, self.file), ""]
        sweeps = [
            [each["what"], f"`{each['command']}`", f"{each['ok']:,} of {each['runs']:,}", each["failures"]]
            for each in self.notes["sweeps"]
        ]
        lines += ["## Sweeps", "Each is the default search, with one job, until it has used 15 CPU-minutes.", ""]
        lines += [table(["", "command", "runs that hold", "the others"], sweeps), ""]
        return "\n".join([*lines, "## Limits of this test", *(f"- {limit}" for limit in self.notes["limits"]), ""])


def page_of_servers() -> str:
    lines = ["<!-- Made from findings/notes/servers.json by findings/scripts/run. -->", "# Findings in whole servers", ""]
    lines += ["Each command runs in a clone of this repository, with `seaworthy` installed, and repeats one finding from a kept scenario."]
    lines += ["Most try several seeds, because a run also depends on the build of the server. The downloads and builds can take minutes."]
    lines += ["**✗** is a defect, and **△** the documented behaviour of a setting."]
    lines += [f"[The measurements]({link('findings/README.md', SERVERS_FILE)}#published-bugs-of-servers) say how soon the default sweep finds them.", ""]
    for server in whole_servers():
        lines += [f"## {server['server']}"]
        for finding in server["findings"]:
            text = f"**{SIGNS[finding['kind']]} {finding['version']}.** {finding['summary']}"
            if "report" in finding:
                text += f" [{report_words(finding).capitalize()}]({link(finding['report'], SERVERS_FILE)})."
            lines += [text, "", "```sh", finding["command"], "```", ""]
    return "\n".join([*lines, "Each night, CI runs all these commands with `findings/scripts/servers.py SEAWORTHY`.", ""])


def heading(finding: Finding) -> list[str]:
    title = f"### {label(finding)} {Path(finding['scenario']).stem}"
    return [anchor(f"finding-{finding['number']}"), title, finding["summary"], f"- At stake: {STAKES[finding['stake']]}."]


def report_words(finding: Finding) -> str:
    return "draft of a report" if finding["report"].startswith("findings/reports/") else "report"


def links_line(links: dict[str, str | None], page: Path) -> str:
    return "- " + " · ".join(f"[{words}]({link(target, page)})" for words, target in links.items() if target)


def outcome(time: dict[str, Any]) -> str:
    if time["found_in"] is None:
        return f"not found in {time['seconds']:g} CPU-seconds"
    seconds = f"{time['seconds']:g}" if time["seconds"] else "less than 0.1"
    return f"found in {seconds} CPU-seconds, by `{time['found_in']}`"


def anchor(name: str) -> str:
    return f'<a id="{name}"></a>'


def label(finding):
    return SIGNS[finding["kind"]] + str(finding["number"])


def mark(finding: Finding) -> str:
    return f"**{label(finding)}**" if finding.get("status") == "new" else label(finding)


def column_of(finding):
    column = "swarm" if finding["class"] == "none" else "crash-test/" + finding["class"].replace("_", "-")
    if column not in COLUMNS:
        sys.exit(f"{finding['scenario']}: there is no class {finding['class']}")
    return column


def link(target, page):
    """A target is an address, the path of a file that must exist, or the `Path` of a page that is being made."""
    if isinstance(target, str) and target.startswith("https://"):
        return target
    if isinstance(target, str) and not (ROOT / target).exists():
        sys.exit(f"a finding needs {target}, which does not exist")
    return os.path.relpath(ROOT / target, page.parent)


def table(headings, rows):
    return "\n".join(f"| {' | '.join(row)} |" for row in [headings, ["---"] * len(headings), *rows])


def check_findings(findings: list[Finding]) -> None:
    numbers = Counter(finding["number"] for finding in findings)
    for finding in findings:
        if numbers[finding["number"]] > 1:
            sys.exit(f"{finding['scenario']}: another finding has the number {finding['number']}")
        if finding.get("stake") not in STAKES:
            sys.exit(f"{finding['scenario']}: `stake` must be one of {', '.join(STAKES)}")
        if finding["kind"] == "defect" and finding.get("status") not in STATUSES:
            sys.exit(f"{finding['scenario']}: `status` must be one of {', '.join(STATUSES)}")


def render():
    """The text of each page, by its file."""
    rows = [Row(system) for system in SYSTEMS]
    servers = [ServerRow(name) for name in SERVERS]
    check_findings([finding for row in rows + servers for finding in row.findings])
    overview = Path(__file__).with_name("template.md").read_text().format(
        findings=table(["", *STAKES.values(), "runs that hold"], map(Row.overview, rows)),
        servers=table(["", "findings", "runs that hold"], map(ServerRow.overview, servers)),
        coverage=table(["", *COVERAGE.values()], map(Row.coverage, rows)),
    )
    return {FILE: overview, SERVERS_FILE: page_of_servers()} | {row.file: row.page() for row in rows + servers}
