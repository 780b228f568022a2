//! The report sections that say what an "ok" verdict does not cover, and how to cover it.

use crate::frontend::cli::description::{Block, Item, Section};
use seaworthy_engine::base::declarations::missing_checks::MissingChecks;
use seaworthy_engine::engine::report::{Findings, Gap, RunReport, Verdict};
use seaworthy_search::sweep::{Lists, Summary, not_tested_by_run};

pub(crate) const TITLE: &str = "Not tested";

/// The maximum length of the list of checks that a run did not judge, so that it fits on one row.
const NOT_JUDGED_WIDTH: usize = 67;

pub(crate) fn of_sweep(summary: &Summary) -> Section {
    let Summary { tally, planned, reached_max_failures, .. } = summary;
    let reason = if *reached_max_failures && tally.runs < *planned {
        "The sweep stopped early, which explains many of these gaps. First fix the failures, or raise `--max-failures`."
    } else if tally.ok == 0 && 0 < tally.failed() {
        "No run passed, and a run ends at its failure, which explains many of these gaps. First fix the failures."
    } else {
        ""
    };
    let gaps = list(summary.not_tested(Lists::Whole), &summary.findings());
    Section::new("not-tested", TITLE, [gaps.legend(reason)])
}

pub(crate) fn of_run(report: &RunReport) -> Section {
    let gaps = has_passed(report).then(|| list(not_tested_by_run(report), &report.findings()));
    Section::new("not-tested", TITLE, gaps)
}

/// The checks that nothing in a run could have violated.
pub(crate) fn not_judged(report: &RunReport) -> Section {
    let names = if has_passed(report) {
        report.reached.not_judged.rest(NOT_JUDGED_WIDTH, "--format json")
    } else {
        None
    };
    Section::new("not-judged", "Not judged", [Block::names(names).label("not judged")])
}

/// The checks that can't be applied to a system, and what it would have to expose for each.
pub(crate) fn missing_checks(all: &[MissingChecks]) -> Section {
    let items = all.iter().map(|group| Item { advice: group.text(), ..Item::default() });
    let list = Block::list(items).label(format!("{}:", MissingChecks::TITLE));
    Section::new("missing", "Checks that this system does not get", [list])
}

/// Removes the gap that the verdict line already states as its reason.
pub(crate) fn without_verdict(mut gaps: Vec<Gap>, findings: &Findings) -> Vec<Gap> {
    gaps.retain(|gap| Some(gap) != findings.reasons().first());
    gaps
}

fn has_passed(report: &RunReport) -> bool {
    report.verdict == Verdict::Ok && report.violation.is_none()
}

fn list(gaps: Vec<Gap>, findings: &Findings) -> Block {
    let item = |Gap { what, remedy }| Item { headline: what, advice: remedy, ..Item::default() };
    let items = without_verdict(gaps, findings).into_iter().map(item);
    Block::list(items).id("gaps").label(format!("{TITLE}:")).unsure()
}
