//! What an "ok" does not cover, for people.

use super::human_output::counted;
use super::rows::wrapped_row;
use crate::engine::report::{RunReport, Verdict};
use crate::frontend::cli::terminal::output::{FAINT, Output, UNSURE, is_quiet};
use crate::search::sweep::Summary;
use std::io;

/// Prints a further row of the figures of a run that has passed.
pub(crate) fn print_run(output: &mut Output, report: &RunReport) -> io::Result<()> {
    let has_passed = report.verdict == Verdict::Ok && report.violation.is_none();
    match report.reached.not_judged.text().filter(|_| has_passed && !is_quiet()) {
        Some(text) => wrapped_row(output, FAINT, "  not judged", text.split(' ')),
        None => Ok(()),
    }
}

/// Prints the warnings of a sweep without a failure.
pub(crate) fn print_sweep(output: &mut Output, summary: &Summary) -> io::Result<()> {
    let not_judged = &summary.reached.not_judged;
    if 0 < summary.tally.failed() || is_quiet() {
        return Ok(());
    }
    if let Some(text) = not_judged.text() {
        wrapped_row(output, UNSURE, "never judged:", text.split(' '))?;
    }
    match not_judged.runs_without_answer {
        0 => Ok(()),
        runs => {
            output.line(format_args!("{UNSURE}no client got an answer{UNSURE:#} in {}", counted(runs, "run")))
        }
    }
}
