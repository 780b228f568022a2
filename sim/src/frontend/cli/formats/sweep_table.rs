//! The table of a sweep.

use super::human_output::{grouped, short_duration, short_number};
use crate::frontend::cli::terminal::output::is_raft;
use crate::search::sweep::{Summary, Tally, injected_faults};

/// Names get so many columns even in a narrow terminal.
const NAME_WIDTH_MIN: usize = 20;

/// A heading, and the cell below it.
type Column = (&'static str, fn(&Tally) -> String);

const COLUMNS: [Column; 8] = [
    ("runs", |tally| grouped(tally.runs)),
    ("failed", |tally| grouped(tally.failed())),
    ("known", |tally| grouped(tally.known())),
    ("undecided", |tally| grouped(tally.cutoffs)),
    ("steps", |tally| short_number(tally.steps)),
    ("time", |tally| short_duration(tally.virtual_time)),
    ("elections", |tally| short_number(tally.elections)),
    ("faults", |tally| short_number(injected_faults(&tally.faults))),
];

/// The columns `known` and `undecided` are only there if there are such runs, and `elections` only for a Raft. A name that does not fit
/// gets a line of its own.
pub(crate) fn table(summary: &Summary) -> String {
    let is_shown = |(heading, _): &Column| match *heading {
        "undecided" => 0 < summary.tally.cutoffs,
        "known" => 0 < summary.tally.known(),
        "elections" => is_raft(),
        _ => true,
    };
    let rows = rows(summary);
    let mut figures = vec![String::new(); 1 + rows.len()];
    for (heading, cell) in COLUMNS.into_iter().filter(is_shown) {
        let cells =
            Vec::from_iter([heading.to_owned()].into_iter().chain(rows.iter().map(|(_, tally)| cell(tally))));
        let width = cells.iter().map(String::len).max().unwrap_or(0);
        figures.iter_mut().zip(cells).for_each(|(line, cell)| line.push_str(&format!(" {cell:>width$}")));
    }
    // Terminals of containers and serial lines report 0 columns, which counts as no size.
    let columns =
        terminal_size::terminal_size_of(std::io::stdout()).map_or(80, |(width, _)| usize::from(width.0));
    let room = columns.saturating_sub(figures[0].len() + 1).max(NAME_WIDTH_MIN);
    let names = ["scenario"].into_iter().chain(rows.iter().map(|(name, _)| *name));
    let width = names.clone().map(str::len).filter(|length| *length <= room).max().unwrap_or(0);
    let lines = names.zip(figures).map(|(name, figures)| match name.len() <= width {
        true => format!("{name:width$} {figures}"),
        false => format!("{name}\n{:width$} {figures}", ""),
    });
    Vec::from_iter(lines).join("\n")
}

/// The name and the counts of each row.
fn rows(summary: &Summary) -> Vec<(&str, &Tally)> {
    let run = summary.scenarios.iter().filter(|figures| 0 < figures.tally.runs);
    let all = (1 < summary.scenarios.len()).then_some(("all", &summary.tally));
    run.map(|figures| (figures.scenario.as_str(), &figures.tally)).chain(all).collect()
}
