//! What an "ok" does not cover, for people.

use super::human_output::counted;
use crate::engine::report::{RunReport, Verdict};
use crate::frontend::cli::terminal::output::{FAINT, Output, UNSURE, is_quiet};
use crate::search::sweep::Summary;
use std::io;

/// Prints one line for a run that has passed, as a further row of its figures.
pub(crate) fn print_run(output: &mut Output, report: &RunReport) -> io::Result<()> {
    let has_passed = report.verdict == Verdict::Ok && report.violation.is_none();
    match report.reached.not_judged.text().filter(|_| has_passed && !is_quiet()) {
        Some(text) => output.line(format_args!("{FAINT}  not judged{FAINT:#} {text}")),
        None => Ok(()),
    }
}

/// Prints up to two lines for a sweep without a failure.
pub(crate) fn print_sweep(output: &mut Output, summary: &Summary) -> io::Result<()> {
    let not_judged = &summary.reached.not_judged;
    if 0 < summary.tally.failed() || is_quiet() {
        return Ok(());
    }
    if let Some(text) = not_judged.text() {
        output.line(format_args!("{UNSURE}never judged:{UNSURE:#} {text}"))?;
    }
    match not_judged.runs_without_answer {
        0 => Ok(()),
        runs => {
            output.line(format_args!("{UNSURE}no client got an answer{UNSURE:#} in {}", counted(runs, "run")))
        }
    }
}
