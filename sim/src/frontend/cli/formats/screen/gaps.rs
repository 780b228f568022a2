//! Lays out the "Not tested" part of the one-screen report, which shows the few gaps that the user should close first.

use super::row_budget::{RowBudget, SHORTENING, paragraph, rows_of_all};
use crate::frontend::cli::description::sections::gaps::{TITLE, without_verdict};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::terminal::output::{FAINT, UNSURE, is_quiet};
use crate::frontend::cli::terminal::screen_size::SCREEN_COLUMNS;
use seaworthy_engine::engine::report::Gap;
use seaworthy_log_parsers::printable;
use seaworthy_search::sweep::{Lists, Summary};

const GAPS_MAX: usize = 3;
pub(super) const TITLE_ROWS: usize = 1;
const BULLET: &str = "  - ";

/// The rows that a gap and its remedy get, unless there is room to spare.
const GAP_ROWS: usize = 3;

/// The minimum width of a gap's description. Any shorter, it would no longer say what was not tested.
const WHAT_WIDTH_MIN: usize = 100;

pub(super) fn of_sweep(summary: &Summary, budget: &mut RowBudget) -> Vec<String> {
    let findings = summary.findings();
    let actionable = without_verdict(summary.actionable_gaps(Lists::Short), &findings);
    let all = without_verdict(summary.not_tested(Lists::Whole), &findings);
    if all.is_empty() || (is_quiet() && actionable.is_empty()) {
        return Vec::new();
    }
    lines(&actionable, all.len(), budget)
}

/// The gaps for a sweep that runs as a test. If there is none to act on, the test passes without any output.
pub(super) fn of_test(summary: &Summary, budget: &mut RowBudget) -> Vec<String> {
    let gaps = summary.gaps_of_test();
    if gaps.is_empty() { Vec::new() } else { lines(&gaps, summary.not_tested(Lists::Whole).len(), budget) }
}

/// The first few `gaps`, below a title that says how many of the `total` are not shown.
fn lines(gaps: &[Gap], total: usize, budget: &mut RowBudget) -> Vec<String> {
    let gaps = &gaps[..gaps.len().min(if is_quiet() { 1 } else { GAPS_MAX })];
    let items = budget.all_but(TITLE_ROWS, |budget| items(gaps, budget));
    let hidden = total.saturating_sub(items.len()) as u64;
    let rest = match (items.len(), hidden) {
        (_, 0) => String::new(),
        (0, _) if gaps.is_empty() => format!(" {} (see --all-rows)", counted(hidden, "minor gap")),
        (0, _) => format!(" {} (see --all-rows)", counted(hidden, "gap")),
        _ => format!(" (and {hidden} more, see --all-rows)"),
    };
    let title = budget.force(vec![format!("{UNSURE}{TITLE}:{UNSURE:#}{FAINT}{rest}{FAINT:#}")]);
    [title, items.concat()].concat()
}

fn items(gaps: &[Gap], budget: &mut RowBudget) -> Vec<Vec<String>> {
    let mut items = Vec::new();
    for (position, gap) in gaps.iter().enumerate() {
        let reserved_for_later = (gaps.len() - position - 1) * GAP_ROWS;
        let max_rows = budget.rows().saturating_sub(reserved_for_later).max(GAP_ROWS);
        let item = budget.at_most(max_rows, |budget| item(gap, budget));
        if item.is_empty() {
            break;
        }
        items.push(item);
    }
    items
}

/// Lays out one gap. If it is too long, we first drop all but the first sentence of its remedy, and then shorten its
/// description.
fn item(Gap { what, remedy }: &Gap, budget: &mut RowBudget) -> Vec<String> {
    let first_sentence = remedy.split_inclusive(". ").next().unwrap_or_default();
    let text = |width, remedy| format!("{}. {}", printable(what, width), printable(remedy, usize::MAX));
    let widths = (WHAT_WIDTH_MIN..=budget.rows() * SCREEN_COLUMNS).rev().step_by(SHORTENING);
    let whole = text(usize::MAX, remedy);
    let shortened = widths.map(|width| text(width, first_sentence));
    let mut attempts =
        [whole.clone()].into_iter().chain(shortened).map(|text| paragraph(BULLET, BULLET.len(), &text));
    match attempts.find(|lines| rows_of_all(lines) <= budget.rows()) {
        Some(lines) => budget.force(lines),
        None if GAP_ROWS <= budget.rows() => budget.paragraph(BULLET, BULLET.len(), &whole, GAP_ROWS),
        None => Vec::new(),
    }
}
