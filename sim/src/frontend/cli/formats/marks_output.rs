//! Marks and fault points for people, and the warnings about parts of a scenario that had no effect.

use super::human_output::grouped;
use super::rows::list;
use crate::base::short_text::printable;
use crate::engine::report::Reached;
use crate::frontend::cli::terminal::output::{FAINT, Output, is_quiet, print_diagnostics};
use crate::search::sweep::{Batch, MARK_OF_HOST, Summary};
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;

/// The most characters of a name.
const NAME_MAX: usize = 60;

/// The most names in a list. JSON has all.
const LISTED_MAX: usize = 100;

/// Prints how often a sweep reached each mark, fault point and assertion. Those that it never reached are under "Not tested".
pub(crate) fn print_sweep(output: &mut Output, reached: &Reached) -> io::Result<()> {
    print_list(output, "marks:", counts(&reached.marks))?;
    print_list(output, "fault points fired:", counts(&reached.fault_points_fired))?;
    let assertions = reached.sdk.as_ref().map(|sdk| counts(&sdk.assertions));
    print_list(output, "assertions checked:", assertions.unwrap_or_default())
}

/// Prints the counts of a run, as further rows of its figures.
pub(crate) fn print_run(output: &mut Output, reached: &Reached) -> io::Result<()> {
    print_list(output, "  fired     ", counts(&reached.fault_points_fired))?;
    print_list(output, "  marks     ", counts(&reached.marks))?;
    explain_marks_of_host(output, reached)
}

/// The user has not written these marks, so they need an explanation.
fn explain_marks_of_host(output: &mut Output, reached: &Reached) -> io::Result<()> {
    if is_quiet() || !reached.marks.keys().any(|name| name.starts_with(MARK_OF_HOST)) {
        return Ok(());
    }
    output.line(format_args!(
        "             {FAINT}\"did without\": a part of Linux is not simulated; the run continued{FAINT:#}"
    ))
}

/// Warns of the rules and actions that had no effect in any run, for the batches at these positions.
pub(crate) fn warn_of_unused(summary: &Summary, batches: &[Batch], positions: Range<usize>) {
    for warnings in
        positions.filter_map(|position| summary.unused_warnings(position, &batches[position].source))
    {
        print_diagnostics(&warnings);
    }
}

fn counts(counts: &BTreeMap<String, u64>) -> Vec<String> {
    let reached = counts.iter().filter(|(_, count)| 0 < **count);
    reached.map(|(name, count)| format!("{} ({})", shown(name), grouped(*count))).collect()
}

fn shown(name: impl AsRef<str>) -> String {
    printable(name.as_ref(), NAME_MAX)
}

fn print_list(output: &mut Output, title: &str, mut items: Vec<String>) -> io::Result<()> {
    if LISTED_MAX < items.len() {
        let more = items.split_off(LISTED_MAX).len();
        items.push(format!("and {more} more"));
    }
    if items.is_empty() || is_quiet() { Ok(()) } else { list(output, FAINT, title, &items) }
}
