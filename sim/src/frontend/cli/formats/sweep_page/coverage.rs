//! The section of `--coverage`: which messages arrived, and for a Raft, in which situations.

use super::SweepPage;
use super::markup::{NAME_MAX, Text, counts, list_within, number_heading};
use crate::base::short_text::grouped;
use crate::search::protocol_coverage::{Coverage, ROLES, SIZE_CLASSES};
use std::collections::BTreeMap;

const BYTES_MAX: usize = 120_000;

pub(super) fn section(page: &SweepPage<'_>) -> String {
    let Some(coverage) = &page.summary.coverage else { return String::new() };
    let content = if page.is_raft() {
        deliveries_by_role(coverage) + &situations(coverage)
    } else {
        let received =
            coverage.deliveries.iter().map(|(kind, by_role)| (kind, by_role.values().flatten().sum()));
        counts("received", "Messages received", "", &Vec::from_iter(received))
    };
    format!("<section id=\"coverage\"><h2>Protocol coverage</h2>\n{content}</section>\n")
}

fn deliveries_by_role(coverage: &Coverage) -> String {
    let count = |count| if count == 0 { "<b class=\"unsure\">0</b>".to_owned() } else { grouped(count) };
    let row = |(kind, by_role): (&String, &BTreeMap<String, [u64; 3]>)| {
        let cells = ROLES.map(|role| {
            let by_term = by_role.get(role.name()).copied().unwrap_or_default();
            let all = grouped(by_term.iter().sum());
            let parts = by_term.map(count).join(" · ");
            format!("<td class=\"number\">{all}<small>{parts}</small></td>")
        });
        format!("<tr><th><span class=\"name\">{}</span></th>{}</tr>\n", Text(kind, NAME_MAX), cells.concat())
    };
    let start = format!(
        "<p class=\"faint\">Below each total are the messages of an older, the same and a newer term than the receiver's. A 0 is a \
         case that never came up.</p>\n<table><thead><tr><th>Received by a</th>{}</tr></thead><tbody>",
        ROLES.map(|role| number_heading(role.name())).concat()
    );
    list_within(BYTES_MAX, &start, coverage.deliveries.iter().map(row), "</tbody></table>")
}

fn situations(coverage: &Coverage) -> String {
    let by_size = |id, title, what, sizes: [u64; 5]| {
        let named = SIZE_CLASSES.into_iter().zip(sizes).map(|(size, count)| match count {
            0 => (format!("{size} {what}: never"), 0),
            _ => (format!("{size} {what}"), count),
        });
        counts(id, title, "", &Vec::from_iter(named))
    };
    let transitions = Vec::from_iter(coverage.transitions.iter().map(|(words, count)| (words, *count)));
    [
        counts("roles", "Changes of roles", "", &transitions),
        by_size("terms", "Elections, by the terms without a leader before them", "skipped", coverage.terms),
        by_size("lag", "Elections, by the lag of the lowest commit index", "behind", coverage.lag),
        by_size("entries", "Messages, by their entries", "per message", coverage.batches),
    ]
    .concat()
}
