//! Marks and fault points for people, and the warnings about parts of a scenario that had no effect.

use super::human_output::grouped;
use super::rows::{COLUMNS, list};
use crate::base::short_text::{first_items, printable};
use crate::engine::report::{Reached, ReachedExt};
use crate::frontend::cli::terminal::output::{FAINT, Output, Style, UNSURE, is_quiet, print_diagnostics};
use crate::search::sweep::{Batch, Summary};
use std::collections::BTreeMap;
use std::io;
use std::ops::Range;

/// How the host of Linux programs begins the name of a mark for a feature that it lacks.
const MARK_OF_HOST: &str = "a program did without ";

/// The most characters of a name.
const NAME_MAX: usize = 60;

/// The most names in a list. JSON has all.
const LISTED_MAX: usize = 100;

/// Prints the counts of a sweep, and the declared names that it has not tested. Those take a line per kind, unless `all_rows` is set.
pub(crate) fn print_sweep(output: &mut Output, reached: &Reached, all_rows: bool) -> io::Result<()> {
    let print_untested = |output: &mut Output, title: &str, names: Vec<String>| {
        if all_rows || names.is_empty() || is_quiet() {
            return print_list(output, UNSURE, title, names);
        }
        let names = first_items(&names, COLUMNS - title.len() - 1, "--all-rows");
        output.line(format_args!("{UNSURE}{title}{UNSURE:#} {names}"))
    };
    print_list(output, FAINT, "marks:", counts(&reached.marks))?;
    explain_marks_of_host(output, reached, "  ")?;
    print_list(output, FAINT, "fault points fired:", counts(&reached.fault_points_fired))?;
    if let Some(sdk) = &reached.internal().sdk {
        print_list(output, FAINT, "assertions checked:", counts(&sdk.assertions))?;
        print_untested(output, "assertions never reached:", sdk.unreached().map(shown).collect())?;
    }
    print_untested(output, "marks never reached:", zeros(&reached.marks).map(shown).collect())?;
    let silent = zeros(&reached.fault_points_fired).map(|name| match reached.fault_points_asked.get(name) {
        None | Some(0) => format!("{} (never asked)", shown(name)),
        Some(_) => shown(name),
    });
    print_untested(output, "fault points never fired:", silent.collect())
}

/// Prints the counts of a run, as further rows of its figures.
pub(crate) fn print_run(output: &mut Output, reached: &Reached) -> io::Result<()> {
    print_list(output, FAINT, "  fired     ", counts(&reached.fault_points_fired))?;
    print_list(output, FAINT, "  marks     ", counts(&reached.marks))?;
    explain_marks_of_host(output, reached, "             ")
}

/// The user has not written these marks, so they need an explanation.
fn explain_marks_of_host(output: &mut Output, reached: &Reached, indent: &str) -> io::Result<()> {
    if is_quiet() || !reached.marks.keys().any(|name| name.starts_with(MARK_OF_HOST)) {
        return Ok(());
    }
    output.line(format_args!(
        "{indent}{FAINT}\"did without\": a part of Linux is not simulated; the run went on{FAINT:#}"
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

fn zeros(counts: &BTreeMap<String, u64>) -> impl Iterator<Item = &String> {
    counts.iter().filter(|(_, count)| **count == 0).map(|(name, _)| name)
}

fn shown(name: impl AsRef<str>) -> String {
    printable(name.as_ref(), NAME_MAX)
}

fn print_list(output: &mut Output, style: Style, title: &str, mut items: Vec<String>) -> io::Result<()> {
    if LISTED_MAX < items.len() {
        let more = items.split_off(LISTED_MAX).len();
        items.push(format!("and {more} more"));
    }
    if items.is_empty() || is_quiet() { Ok(()) } else { list(output, style, title, &items) }
}
