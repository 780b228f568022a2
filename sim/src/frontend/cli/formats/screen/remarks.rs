//! Lays out the remarks in the one-screen report: undecided runs, known causes, and the suspects of a sweep that failed.

use super::row_budget::{RowBudget, rows_of_all};
use crate::frontend::cli::description::Description;
use crate::frontend::cli::formats::human_output;
use crate::frontend::cli::terminal::output::{FAINT, UNSURE};

/// If the remarks don't all fit, at most this many are shown, with as many of their details as fit.
const REMARKS_MAX: usize = 4;

const LINE_ROWS_MAX: usize = 4;

/// The row that says what was left out.
const FOOTER_ROWS: usize = 1;

/// From this many lines on, a known cause has more than its headline and its command.
const LINES_WITH_WARNING: usize = 3;

pub(super) fn lines(description: &Description<'_>, budget: &mut RowBudget) -> Vec<String> {
    let remarks = all(description);
    let whole = remarks.concat();
    if rows_of_all(&whole) <= budget.rows() {
        return budget.force(whole);
    }
    let shown = budget.all_but(FOOTER_ROWS, |budget| first(&remarks, budget));
    let rest = match remarks.len() - shown.len() {
        0 => "--all-rows shows the details".to_owned(),
        more => format!("and {more} more (see --all-rows)"),
    };
    [shown.concat(), budget.take(vec![format!("{FAINT}{rest}{FAINT:#}")])].concat()
}

/// Each remark is a line, followed by its details. The most important comes first.
fn all(description: &Description<'_>) -> Vec<Vec<String>> {
    let mut remarks = Vec::new();
    if let Some(text) = description.summary.early_stop() {
        remarks.push(vec![format!("{UNSURE}{text}{UNSURE:#}")]);
    }
    remarks.extend(human_output::undecided(description));
    // Without failures, the suspects are shown as the causes instead.
    let suspects = if description.has_failures() { &description.suspects[..] } else { &[] };
    for suspect in suspects {
        let headline = format!("{UNSURE}suspect, {}:{UNSURE:#} {}", suspect.frequency, suspect.headline);
        let command = suspect.commands.iter().take(1).map(|(_, command)| format!("  {command}"));
        remarks.push([headline].into_iter().chain(command).collect());
    }
    // Without a cause, the handicap is listed among the gaps instead.
    let has_cause = description.has_failures() || !description.suspects.is_empty();
    if has_cause && let Some(gap) = description.summary.handicap() {
        remarks.push(vec![format!("{UNSURE}warning:{UNSURE:#} {}. {}", gap.what, gap.remedy)]);
    }
    // Known causes with a warning about their id have the most lines, and come first. Those that never appeared have
    // the fewest, and come last.
    let mut known = human_output::known_causes(description);
    known.sort_by_key(|lines| std::cmp::Reverse(lines.len().min(LINES_WITH_WARNING)));
    remarks.extend(known);
    remarks.extend(human_output::known_suspects(description));
    remarks
}

/// The first few remarks. All their headlines get rows before any of their details do.
fn first(remarks: &[Vec<String>], budget: &mut RowBudget) -> Vec<Vec<String>> {
    let max_rows = LINE_ROWS_MAX.min(budget.rows().div_ceil(2));
    let headlines = remarks.iter().take(REMARKS_MAX).map(|lines| budget.line(&lines[0], max_rows));
    let mut shown = Vec::from_iter(headlines.take_while(|lines| !lines.is_empty()));
    for (lines, remark) in shown.iter_mut().zip(remarks) {
        // A detail may be a command, which is useless unless it is whole.
        lines.extend(remark[1..].iter().flat_map(|detail| budget.take(vec![detail.clone()])));
    }
    shown
}
