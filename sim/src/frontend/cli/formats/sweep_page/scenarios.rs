//! The table with the figures of each scenario and generator.

use super::SweepPage;
use super::markup::{NAME_MAX, Text, list_within, number_cell, number_heading};
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::grouped;
use crate::frontend::cli::description::{Figure, ScenarioTable};
use crate::frontend::cli::formats::human_output::{counted, short_duration};
use crate::search::sweep::{ScenarioFigures, Tally};

const BYTES_MAX: usize = 400_000;

pub(super) fn section(page: &SweepPage<'_>) -> String {
    let summary = page.summary;
    let table = ScenarioTable::new(summary, page.is_raft()).with_answers();
    let cell = |figure| match figure {
        Figure::Runs(count) | Figure::Amount(count) => number_cell(count),
        Figure::Time(time) => format!("<td class=\"number\">{}</td>", short_duration(time)),
    };
    let cells = |tally: &Tally| String::from_iter(table.row(tally).map(cell));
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
    let capitalized = |heading: &str| heading[..1].to_uppercase() + &heading[1..];
    let headings = String::from_iter(table.headings().map(|heading| number_heading(&capitalized(heading))));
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
        grouped(summary.scenarios_beyond_runs.saturating_add(all.len() as u64)),
        list_within(BYTES_MAX, &start, all.into_iter().map(row), &end),
    )
}
