//! Lays out the remarks in the one-screen report: undecided runs, known causes, and the suspects of a sweep that failed.

use super::row_budget::{RowBudget, rows_of_all};
use crate::frontend::cli::description::Description;
use crate::frontend::cli::formats::human_output;
use crate::frontend::cli::terminal::output::{FAINT, UNSURE};

/// If the remarks don't all fit, at most this many are shown, with as many of their details as fit.
const REMARKS_MAX: usize = 4;

const LINE_ROWS_MAX: usize = 4;

pub(super) fn lines(description: &Description<'_>, budget: &mut RowBudget) -> Vec<String> {
    let remarks = all(description);
    let whole = remarks.concat();
    if rows_of_all(&whole) <= budget.rows() {
        return budget.force(whole);
    }
    let shown = budget.part(usize::MAX, 1, |budget| first(&remarks, budget));
    let rest = match remarks.len() - shown.len() {
        0 => "--all-rows shows the details".to_owned(),
        more => format!("and {more} more (see --all-rows)"),
    };
    [shown.concat(), budget.take(vec![format!("{FAINT}{rest}{FAINT:#}")])].concat()
}

/// Each remark is a line, followed by its details. The most important comes first.
fn all(description: &Description<'_>) -> Vec<Vec<String>> {
    let mut remarks = Vec::from_iter(
        description.summary.early_stop().map(|text| vec![format!("{UNSURE}{text}{UNSURE:#}")]),
    );
    remarks.extend(human_output::undecided(description));
    for suspect in description.suspects.iter().filter(|_| description.has_failures()) {
        let headline = format!("{UNSURE}suspect, {}:{UNSURE:#} {}", suspect.frequency, suspect.headline);
        let command = suspect.commands.iter().take(1).map(|(_, command)| format!("  {command}"));
        remarks.push([headline].into_iter().chain(command).collect());
    }
    // Without a cause, the handicap is listed among the gaps instead.
    let has_cause = description.has_failures() || !description.suspects.is_empty();
    let handicap = description.summary.handicap().filter(|_| has_cause);
    remarks
        .extend(handicap.map(|gap| vec![format!("{UNSURE}warning:{UNSURE:#} {}. {}", gap.what, gap.remedy)]));
    // Known causes with a warning about their id have the most lines, and come first. Those that never appeared have
    // the fewest, and come last.
    let mut known = human_output::known_causes(description);
    known.sort_by_key(|lines| std::cmp::Reverse(lines.len().min(3)));
    remarks.extend(known);
    remarks.extend(human_output::known_suspects(description));
    remarks
}

/// The first few remarks. All their headlines get rows before any of their details do.
fn first(remarks: &[Vec<String>], budget: &mut RowBudget) -> Vec<Vec<String>> {
    let most = LINE_ROWS_MAX.min(budget.rows().div_ceil(2));
    let headlines = remarks.iter().take(REMARKS_MAX).map(|lines| budget.line(&lines[0], most));
    let mut shown = Vec::from_iter(headlines.take_while(|lines| !lines.is_empty()));
    for (lines, remark) in shown.iter_mut().zip(remarks) {
        // A detail may be a command, which is useless unless it is whole.
        lines.extend(remark[1..].iter().flat_map(|detail| budget.take(vec![detail.clone()])));
    }
    shown
}
