//! The result of a sweep on one screen. `--all-rows` prints the full report instead.
//!
//! A sweep without a cause ends with its verdict. Any other begins with the verdict, and ends with a cause and the command that
//! repeats it. Each part takes its rows from a [`RowBudget`], the most important first, so that no text can make the screen longer.

mod row_budget;
mod causes;
mod gaps;
mod remarks;

#[cfg(test)]
mod tests;

use super::human_output::{coloured, counted, short_duration};
use crate::frontend::cli::description::Description;
use crate::frontend::cli::terminal::output::{Output, is_quiet, note, rows_on_stderr};
use row_budget::RowBudget;
use seaworthy_engine::base::collections::shared_sort::SharedSort;
use seaworthy_engine::base::fault::FAULT_KINDS;
use seaworthy_engine::base::fault::counted_faults::{CountedAs, injected_faults};
use seaworthy_engine::base::text::short_text::first_items;
use seaworthy_engine::engine::report::Conclusion;
use seaworthy_search::output::explanation::Brief;
use seaworthy_search::sweep::{CauseGroup, Lists, Summary, fault_name_for};
use std::io;

/// The height of the screen, and how it is divided between stderr and the result.
struct Size {
    rows: usize,
    /// The rows that are always reserved for stderr. Its output depends on the sweep's speed, which must not affect the result.
    stderr_rows: usize,
    /// The rows that are always reserved for the result, so that many warnings about the user's files can't push it out.
    result_rows: usize,
}

const PASSED: Size = Size { rows: 15, stderr_rows: 4, result_rows: 6 };
const NOT_PASSED: Size = Size { rows: 30, stderr_rows: 7, result_rows: 14 };

impl Size {
    fn budget(&self, rows_on_stderr: usize) -> RowBudget {
        RowBudget::new(self.rows.saturating_sub(self.stderr_rows.max(rows_on_stderr)).max(self.result_rows))
    }
}

/// The maximum number of rows for the remarks above a cause.
const REMARKS_ABOVE_CAUSE: usize = 5;

/// The maximum number of rows for the sentence that says what the sweep tried.
const TRIED_ROWS: usize = 2;

const VERDICT_ROWS: usize = 1;

/// The approximate maximum length of the list of faults, in characters.
const FAULTS_WIDTH: usize = 100;

pub(crate) struct Screen<'a> {
    pub(crate) summary: &'a Summary,
    /// The causes. The first failure of each is the one that is shown.
    pub(crate) causes: &'a [CauseGroup],
    /// What happened in those failures, in the same order. It is empty if their runs were made elsewhere.
    pub(crate) briefs: &'a [Brief],
    /// Whether [`note_gaps_for_test`] has printed the gaps.
    pub(crate) has_noted_gaps: bool,
}

impl Screen<'_> {
    pub(crate) fn print(&self, output: &mut Output) -> io::Result<()> {
        self.lines(rows_on_stderr()).iter().try_for_each(|line| output.line(line))
    }

    fn lines(&self, rows_on_stderr: usize) -> Vec<String> {
        let summary = self.summary;
        let size = if summary.findings().conclusion() == Conclusion::Ok { PASSED } else { NOT_PASSED };
        let mut budget = size.budget(rows_on_stderr);
        let description = &Description::new(summary);
        let verdict = budget.force(vec![coloured(&description.verdict)]);
        let causes = causes::all(self, description);
        if let Some(first) = causes.first() {
            let remarks = budget
                .part(REMARKS_ABOVE_CAUSE, first.least_rows(), |budget| remarks::lines(description, budget));
            return [verdict, remarks, causes::lines(&causes, &mut budget)].concat();
        }
        let has_gaps = !self.has_noted_gaps && !summary.not_tested(Lists::Short).is_empty();
        let reserved_for_gaps = if has_gaps { gaps::TITLE_ROWS } else { 0 };
        let tried = budget.part(TRIED_ROWS, reserved_for_gaps, |budget| tried(description, budget));
        let remarks = budget.all_but(reserved_for_gaps, |budget| remarks::lines(description, budget));
        let gaps = if has_gaps { gaps::of_sweep(summary, &mut budget) } else { Vec::new() };
        [tried, remarks, gaps, verdict].concat()
    }
}

/// Prints a passing sweep's gaps to stderr, because that is the only output that the SDKs' tests show.
pub(crate) fn note_gaps_for_test(summary: &Summary) {
    let mut budget = PASSED.budget(rows_on_stderr());
    let lines = budget.all_but(TRIED_ROWS + VERDICT_ROWS, |budget| gaps::of_test(summary, budget));
    lines.into_iter().for_each(note);
}

/// Says what the sweep tried, as in `Tried 2m 5s of virtual time with 700 answers and 31 faults: crash, pause, kill`.
fn tried(description: &Description<'_>, budget: &mut RowBudget) -> Vec<String> {
    let tally = &description.summary.tally;
    if is_quiet() || tally.runs == 0 {
        return Vec::new();
    }
    let is_main = |name: &str| {
        FAULT_KINDS.iter().any(|kind| kind.name() == name && kind.facts().main_from_nodes.is_some())
    };
    let mut faults = Vec::from_iter(CountedAs::Fault.among(&tally.faults).filter(|(_, count)| 0 < *count));
    // The main kinds come first, and then the most frequent.
    faults.sort_shared_by_key(|(name, count)| (!is_main(name), u64::MAX - count));
    let names =
        Vec::from_iter(faults.iter().map(|(name, _)| fault_name_for(name, description.is_raft).to_owned()));
    let faults = match injected_faults(&tally.faults) {
        0 => "no faults".to_owned(),
        count => format!("{}: {}", counted(count, "fault"), first_items(&names, FAULTS_WIDTH, "")),
    };
    let answers = match tally.operations.ok {
        0 => String::new(),
        count => format!("{} and ", counted(count, "answer")),
    };
    let time = short_duration(tally.virtual_time);
    budget.paragraph("", 2, &format!("Tried {time} of virtual time with {answers}{faults}"), TRIED_ROWS)
}
