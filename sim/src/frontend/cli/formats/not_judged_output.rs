//! What an "ok" does not cover, for people: first the gaps that matter, then the rest in one line.

use super::rows::{COLUMNS, paragraph, wrapped_row};
use crate::base::missing_checks::MissingChecks;
use crate::engine::report::{NotJudged, Reached, ReachedExt, RunReport, Verdict};
use crate::frontend::cli::terminal::output::{FAINT, Output, UNSURE, is_quiet, note};
use crate::search::sweep::Summary;
use std::io;

/// Prints further rows of the figures of a run that has passed.
pub(crate) fn print_run(output: &mut Output, report: &RunReport) -> io::Result<()> {
    if report.verdict != Verdict::Ok || report.violation.is_some() || is_quiet() {
        return Ok(());
    }
    print_gaps(output, &report.reached, 1, "  ")?;
    print_rest(output, &report.reached.internal().not_judged, "  not judged", "--format json")
}

/// Prints the warnings of a sweep without a failure. With `all_rows`, each check is named with its excuse.
pub(crate) fn print_sweep(output: &mut Output, summary: &Summary, all_rows: bool) -> io::Result<()> {
    const TITLE: &str = "never judged:";
    let not_judged = &summary.reached.internal().not_judged;
    if 0 < summary.tally.failed() || is_quiet() {
        return Ok(());
    }
    print_missing_checks(output, summary.missing_checks())?;
    print_gaps(output, &summary.reached, summary.tally.runs, "")?;
    match not_judged.text().filter(|_| all_rows) {
        Some(text) => wrapped_row(output, FAINT, TITLE, text.split(' ')),
        None => print_rest(output, not_judged, TITLE, "--all-rows"),
    }
}

/// Repeats the warnings of a sweep that has passed on standard error. The tests of the SDKs show only that.
pub(crate) fn note_for_test(system: &str, summary: &Summary) {
    MissingChecks::note(system, summary.missing_checks()).into_iter().for_each(note);
    for gap in summary.reached.gaps(summary.tally.runs) {
        note(format_args!("warning: {}: {}", gap.what, gap.remedy));
    }
}

/// Prints the checks that a system does not get, and what it must show for each.
pub(crate) fn print_missing_checks(output: &mut Output, all: &[MissingChecks]) -> io::Result<()> {
    if !all.is_empty() {
        output.line(format_args!("{FAINT}{}:{FAINT:#}", MissingChecks::TITLE))?;
    }
    all.iter().try_for_each(|group| paragraph(output, FAINT, "  -", &group.text()))
}

fn print_gaps(output: &mut Output, reached: &Reached, runs: u64, indent: &str) -> io::Result<()> {
    reached
        .gaps(runs)
        .iter()
        .try_for_each(|gap| paragraph(output, UNSURE, &format!("{indent}{}:", gap.what), &gap.remedy))
}

fn print_rest(output: &mut Output, not_judged: &NotJudged, title: &str, hint: &str) -> io::Result<()> {
    match not_judged.rest(COLUMNS - title.len() - 1, hint) {
        Some(text) => output.line(format_args!("{FAINT}{title}{FAINT:#} {text}")),
        None => Ok(()),
    }
}
