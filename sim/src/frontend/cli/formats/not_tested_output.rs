//! The "Not tested" section for people: what an "ok" does not cover, and how to cover it.

use super::rows::{COLUMNS, indented, paragraph};
use crate::base::missing_checks::MissingChecks;
use crate::engine::report::{Findings, Gap, RunReport, Verdict};
use crate::frontend::cli::terminal::output::{FAINT, Output, UNSURE, is_quiet};
use crate::search::sweep::{Lists, Summary};
use std::io;

pub(super) const TITLE: &str = "Not tested";

/// Prints the section below the figures of a run that passed.
pub(crate) fn print_run(output: &mut Output, report: &RunReport) -> io::Result<()> {
    const NOT_JUDGED: &str = "  not judged";
    if report.verdict != Verdict::Ok || report.violation.is_some() || is_quiet() {
        return Ok(());
    }
    let not_judged = &report.reached.not_judged;
    if let Some(names) = not_judged.rest(COLUMNS - NOT_JUDGED.len() - 1, "--format json") {
        output.line(format_args!("{FAINT}{NOT_JUDGED}{FAINT:#} {names}"))?;
    }
    print(output, &without_verdict(report.not_tested(), &report.findings()))
}

/// Prints the whole section of a sweep.
pub(crate) fn print_sweep(output: &mut Output, summary: &Summary) -> io::Result<()> {
    let gaps = without_verdict(summary.not_tested(Lists::Whole), &summary.findings());
    print(output, &gaps)?;
    if gaps.is_empty() { Ok(()) } else { output.line("") }
}

/// The verdict itself states its first reason.
pub(super) fn without_verdict(mut gaps: Vec<Gap>, findings: &Findings) -> Vec<Gap> {
    gaps.retain(|gap| Some(gap) != findings.reasons().first());
    gaps
}

fn print(output: &mut Output, gaps: &[Gap]) -> io::Result<()> {
    if !gaps.is_empty() {
        output.end_paragraph()?;
        output.line(format_args!("{UNSURE}{TITLE}:{UNSURE:#}"))?;
    }
    for Gap { what, remedy } in gaps {
        indented(output, None, "  - ", what)?;
        indented(output, Some(FAINT), "    ", remedy)?;
    }
    Ok(())
}

/// Prints the checks that a system does not get, and what it must show for each.
pub(crate) fn print_missing_checks(output: &mut Output, all: &[MissingChecks]) -> io::Result<()> {
    if !all.is_empty() {
        output.line(format_args!("{FAINT}{}:{FAINT:#}", MissingChecks::TITLE))?;
    }
    all.iter().try_for_each(|group| paragraph(output, FAINT, "  -", &group.text()))
}
