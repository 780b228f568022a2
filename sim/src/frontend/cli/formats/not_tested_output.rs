//! The "Not tested" section for people: what an "ok" does not cover, and how to cover it.

use super::rows::{COLUMNS, indented, paragraph};
use crate::base::missing_checks::MissingChecks;
use crate::engine::report::{Findings, Gap, RunReport, Verdict};
use crate::frontend::cli::terminal::output::{FAINT, Output, UNSURE, is_quiet, note};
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

/// Prints the section of a sweep. With `all_rows`, no list of names is cut short.
pub(crate) fn print_sweep(output: &mut Output, summary: &Summary, all_rows: bool) -> io::Result<()> {
    if is_quiet() {
        return summary
            .untested_faults(Lists::Short)
            .map_or(Ok(()), |gap| indented(output, None, "", &gap.what));
    }
    let gaps = match all_rows {
        true => summary.not_tested(Lists::Whole),
        false if summary.has_telling_gaps() => summary.not_tested(Lists::Short),
        false => Vec::new(),
    };
    let gaps = without_verdict(gaps, &summary.findings());
    print(output, &gaps)?;
    if gaps.is_empty() { Ok(()) } else { output.line("") }
}

/// The verdict itself states its first reason.
fn without_verdict(mut gaps: Vec<Gap>, findings: &Findings) -> Vec<Gap> {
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

/// Repeats the warnings of a sweep that passed on standard error, which is all that the tests of the SDKs show.
pub(crate) fn note_for_test(system: &str, summary: &Summary) {
    MissingChecks::note(system, summary.missing_checks()).into_iter().for_each(note);
    for gap in summary.reached.gaps(summary.tally.runs) {
        note(format_args!("warning: {gap}"));
    }
}

/// Prints the checks that a system does not get, and what it must show for each.
pub(crate) fn print_missing_checks(output: &mut Output, all: &[MissingChecks]) -> io::Result<()> {
    if !all.is_empty() {
        output.line(format_args!("{FAINT}{}:{FAINT:#}", MissingChecks::TITLE))?;
    }
    all.iter().try_for_each(|group| paragraph(output, FAINT, "  -", &group.text()))
}
