//! The few gaps of a sweep that its user should close first.

use super::room::{Room, paragraph, rows_of_all};
use crate::base::short_text::printable;
use crate::engine::report::Gap;
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::not_tested_output::{TITLE, without_verdict};
use crate::frontend::cli::terminal::output::{FAINT, UNSURE, is_quiet};
use crate::search::sweep::{Lists, Summary};

const GAPS_MAX: usize = 3;

/// The rows of a gap with its remedy, unless there is room to spare.
const GAP_ROWS: usize = 3;

pub(super) fn of_sweep(summary: &Summary, room: &mut Room) -> Vec<String> {
    let [actionable, all] = [summary.actionable_gaps(Lists::Short), summary.not_tested(Lists::Whole)]
        .map(|gaps| without_verdict(gaps, &summary.findings()));
    if all.is_empty() || is_quiet() && actionable.is_empty() {
        return Vec::new();
    }
    lines(&actionable, all.len(), room)
}

/// Empty for a test without a gap to act on, so that it passes in silence.
pub(super) fn of_test(summary: &Summary, room: &mut Room) -> Vec<String> {
    let gaps = summary.gaps_of_test();
    if gaps.is_empty() { Vec::new() } else { lines(&gaps, summary.not_tested(Lists::Whole).len(), room) }
}

/// The first `gaps` below a title that counts the rest of `total`.
fn lines(gaps: &[Gap], total: usize, room: &mut Room) -> Vec<String> {
    let gaps = &gaps[..gaps.len().min(if is_quiet() { 1 } else { GAPS_MAX })];
    let items = room.part(usize::MAX, 1, |room| items(gaps, room));
    let hidden = total.saturating_sub(items.len()) as u64;
    let rest = match (items.len(), hidden) {
        (_, 0) => String::new(),
        (0, _) if gaps.is_empty() => format!(" {} (see --all-rows)", counted(hidden, "minor gap")),
        (0, _) => format!(" {} (see --all-rows)", counted(hidden, "gap")),
        _ => format!(" (and {hidden} more, see --all-rows)"),
    };
    let title = room.force(vec![format!("{UNSURE}{TITLE}:{UNSURE:#}{FAINT}{rest}{FAINT:#}")]);
    [title, items.concat()].concat()
}

fn items(gaps: &[Gap], room: &mut Room) -> Vec<Vec<String>> {
    let mut items = Vec::new();
    for (position, gap) in gaps.iter().enumerate() {
        let of_later = (gaps.len() - position - 1) * GAP_ROWS;
        let most = room.rows().saturating_sub(of_later).max(GAP_ROWS);
        // Half a gap tells the reader nothing, so only the first one is squeezed into the last rows.
        let item = room.part(most, 0, |room| item(gap, room, position == 0 || GAP_ROWS <= room.rows()));
        if item.is_empty() {
            break;
        }
        items.push(item);
    }
    items
}

/// If the remedy is too long, its first sentence has to do.
fn item(Gap { what, remedy }: &Gap, room: &mut Room, may_be_clipped: bool) -> Vec<String> {
    let first_sentence = remedy.split_inclusive(". ").next().unwrap_or_default();
    let [whole, short] =
        [remedy, first_sentence].map(|remedy| printable(&format!("{what}. {remedy}"), usize::MAX));
    let mut forms = [&whole, &short].into_iter().map(|text| paragraph("  - ", 4, text));
    match forms.find(|lines| rows_of_all(lines) <= room.rows()) {
        Some(lines) => room.force(lines),
        None if may_be_clipped => room.paragraph("  - ", 4, &short, usize::MAX),
        None => Vec::new(),
    }
}
