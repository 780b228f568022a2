//! The table of a sweep.

use super::human_output::{grouped, short_duration, short_number};
use crate::frontend::cli::description::{Figure, ScenarioTable};
use crate::frontend::cli::terminal::output::is_raft;
use crate::search::sweep::{Summary, Tally};

/// Names get so many columns even in a narrow terminal.
const NAME_WIDTH_MIN: usize = 20;

/// A name that does not fit gets a line of its own.
pub(crate) fn table(summary: &Summary) -> String {
    let (table, rows) = (ScenarioTable::new(summary, is_raft()), rows(summary));
    let text = |figure| match figure {
        Figure::Runs(count) => grouped(count),
        Figure::Amount(count) => short_number(count),
        Figure::Time(time) => short_duration(time),
    };
    let mut cells = vec![Vec::from_iter(table.headings().map(str::to_owned))];
    cells.extend(rows.iter().map(|(_, tally)| table.row(tally).map(text).collect()));
    let width = |column: usize| cells.iter().map(|row| row[column].len()).max().unwrap_or(0);
    let widths = Vec::from_iter((0..cells[0].len()).map(width));
    let aligned =
        |row: &Vec<String>| row.iter().zip(&widths).map(|(cell, width)| format!(" {cell:>width$}")).collect();
    let figures: Vec<String> = cells.iter().map(aligned).collect();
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
