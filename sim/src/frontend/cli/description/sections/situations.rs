//! The report section that shows how often a sweep made each move, such as a crash, while a node was in each situation,
//! such as lagging behind.

use crate::frontend::cli::description::{Block, Cell, Section, Table, Tone};
use seaworthy_engine::base::text::serialized_name::serialized_name;
use seaworthy_search::sweep::Summary;
use seaworthy_shared_types::Tries;

const LEGEND: &str = "A move counts only if its node was really in the situation. A 0 means that the sweep tried but never \
                      reached the situation, and a dot means that it didn't try.";

pub(crate) fn of_sweep(summary: &Summary) -> Section {
    let Some(layout) = summary.situation_table() else { return Section::default() };
    let headings = Vec::from_iter(
        layout.situations.iter().map(|situation| serialized_name(situation).replace('_', " ")),
    );
    let rows = layout.moves.iter().map(|label| {
        let tries =
            layout.situations.iter().map(|situation| summary.reached.waits.of_pair(*situation, label));
        (label.as_str(), tries.map(cell).collect())
    });
    let table = Table::of_figures("move", headings.iter().map(String::as_str), rows);
    Section::new("situations", "Moves in each situation", [Block::table(table).legend(LEGEND)])
}

fn cell(Tries { tried, succeeded }: Tries) -> Cell {
    match (tried, succeeded) {
        (0, _) => Cell::toned(Tone::Faint, "·"),
        (_, 0) => Cell::toned(Tone::Unsure, "0"),
        _ => Cell::count(succeeded),
    }
}
