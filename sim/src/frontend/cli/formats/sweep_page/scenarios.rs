//! The table with the figures of each scenario and generator.

use super::SweepPage;
use super::markup::{NAME_MAX, Text, list_within, number_cell, number_heading};
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::grouped;
use crate::frontend::cli::formats::human_output::{counted, short_duration};
use crate::search::sweep::{ScenarioFigures, Tally, injected_faults};

const BYTES_MAX: usize = 400_000;

/// A heading, and the cell below it.
type Column = (&'static str, fn(&Tally) -> String);

const COLUMNS: [Column; 9] = [
    ("Runs", |tally| number_cell(tally.runs)),
    ("Failed", |tally| number_cell(tally.failed())),
    ("Known", |tally| number_cell(tally.known())),
    ("Undecided", |tally| number_cell(tally.cutoffs)),
    ("Steps", |tally| number_cell(tally.steps)),
    ("Time", |tally| format!("<td class=\"number\">{}</td>", short_duration(tally.virtual_time))),
    ("Elections", |tally| number_cell(tally.elections)),
    ("Answers", |tally| number_cell(tally.operations.ok)),
    ("Faults", |tally| number_cell(injected_faults(&tally.faults))),
];

pub(super) fn section(page: &SweepPage<'_>) -> String {
    let summary = page.summary;
    let is_shown = |(heading, _): &Column| match *heading {
        "Known" => 0 < summary.tally.known(),
        "Elections" => page.is_raft(),
        _ => true,
    };
    let columns = Vec::from_iter(COLUMNS.into_iter().filter(is_shown));
    let cells = |tally: &Tally| String::from_iter(columns.iter().map(|(_, cell)| cell(tally)));
    let row = |ScenarioFigures { scenario, argument, tally, .. }: &ScenarioFigures| {
        let file = if scenario == argument {
            String::new()
        } else {
            format!("<small>{}</small>", Text(argument, NAME_MAX))
        };
        format!(
            "<tr><th><span class=\"name\">{}</span>{file}</th>{}</tr>\n",
            Text(scenario, NAME_MAX),
            cells(tally)
        )
    };
    let mut all = Vec::from_iter(&summary.scenarios);
    all.sort_shared_by_key(|figures| (figures.tally.failed() == 0, figures.tally.cutoffs == 0));
    let headings = String::from_iter(columns.iter().map(|(heading, _)| number_heading(heading)));
    let start = format!("<table><thead><tr><th>Name</th>{headings}</tr></thead><tbody>");
    let end = format!("</tbody><tfoot><tr><th>all</th>{}</tr></tfoot></table>", cells(&summary.tally));
    let skipped = match summary.skipped_scenarios.values().copied().fold(0, u64::saturating_add) {
        0 => String::new(),
        count => format!("; skipped {} for other designs", counted(count, "bundled scenario")),
    };
    format!(
        "<section id=\"scenarios\"><h2>Scenarios and generators</h2>\n<details><summary>{} of {} were run{skipped}</summary>\n{}\
         </details></section>\n",
        grouped(all.iter().filter(|figures| 0 < figures.tally.runs).count() as u64),
        grouped(all.len() as u64),
        list_within(BYTES_MAX, &start, all.into_iter().map(row), &end),
    )
}
