//! The table that shows how often each move was made in each situation.

use super::SweepPage;
use super::markup::{NAME_MAX, Text, list_within};
use crate::base::serialized_name::serialized_name;
use crate::base::service::Tries;
use crate::base::short_text::grouped;

const BYTES_MAX: usize = 120_000;

pub(super) fn section(page: &SweepPage<'_>) -> String {
    let Some(table) = page.summary.situation_table() else { return String::new() };
    let waits = &page.summary.reached.waits;
    let row = |label: &String| {
        let cells = table.situations.iter().map(|situation| cell(waits.of_pair(*situation, label)));
        format!(
            "<tr><th><span class=\"name\">{}</span></th>{}</tr>\n",
            Text(label, NAME_MAX),
            String::from_iter(cells)
        )
    };
    let heading =
        |situation| format!("<th class=\"number\">{}</th>", serialized_name(situation).replace('_', "<br>"));
    let start = format!(
        "<section id=\"situations\"><h2>Moves in each situation</h2>\n<p class=\"faint\">A move counts only if its node was really \
         in the situation. A 0 means that the sweep tried but never reached the situation, and a dot means that it didn't try.</p>\n\
         <table><thead><tr><th>Move</th>{}</tr></thead><tbody>",
        String::from_iter(table.situations.iter().map(heading))
    );
    list_within(BYTES_MAX, &start, table.moves.iter().map(row), "</tbody></table></section>")
}

fn cell(Tries { tried, succeeded }: Tries) -> String {
    match (tried, succeeded) {
        (0, _) => "<td class=\"number faint\">·</td>".into(),
        (_, 0) => "<td class=\"number unsure\">0</td>".into(),
        _ => format!("<td class=\"number\">{}</td>", grouped(succeeded)),
    }
}
