//! The sections that only an application has: its test commands, the faults of each service, and excused exits.

use super::SweepPage;
use super::markup::{LINE_MAX, NAME_MAX, Text, list_within, number_cell, number_heading};
use crate::base::service::Tries;
use crate::base::shared_sort::SharedSort;
use crate::base::short_text::grouped;
use crate::engine::report::TestCounts;
use crate::frontend::cli::formats::human_output::counted;
use seaworthy_terms::SUITE;
use std::collections::{BTreeMap, BTreeSet};

/// Of each table.
const BYTES_MAX: usize = 120_000;

pub(super) fn test_counts<'a>(page: &SweepPage<'a>) -> Option<&'a TestCounts> {
    page.summary.reached.activity.as_ref()?.tests.as_ref()
}

pub(super) fn test_commands(page: &SweepPage<'_>) -> String {
    let Some(tests) = test_counts(page) else { return String::new() };
    let results = page.summary.check_results();
    let row = |(name, starts): (&String, &Tries)| {
        let failed = results.iter().find(|it| it.name == name).map_or(0, |it| it.violated + it.expected);
        let passed = if name == SUITE { tests.suite_after_faults.succeeded } else { starts.succeeded };
        let (class, word) = match (failed, passed, starts.tried) {
            (1.., ..) => ("bad", "failed"),
            (_, 1.., _) => ("good", "passed"),
            (.., 0) => ("unsure", "never began"),
            _ => ("unsure", "no verdict"),
        };
        format!(
            "<tr><th><span class=\"name\">{}</span></th><td class=\"{class}\">{word}</td>{}</tr>\n",
            Text(name, NAME_MAX),
            [starts.tried, starts.succeeded, failed].map(number_cell).concat()
        )
    };
    let start = format!(
        "<section id=\"tests\"><h2>Test commands</h2>\n{}<table><thead><tr><th>Name</th><th>Result</th>{}</tr></thead><tbody>",
        suite(tests),
        ["Starts", "Exited with 0", "Failed runs"].map(number_heading).concat()
    );
    list_within(BYTES_MAX, &start, tests.commands.iter().map(row), "</tbody></table></section>")
}

fn suite(TestCounts { commands, suite_as_load: load, suite_after_faults: last, .. }: &TestCounts) -> String {
    if !commands.contains_key(SUITE) {
        return String::new();
    }
    format!(
        "<p>The suite passed after the faults in {} of {}. During the faults, where it may fail, it failed in {} of {}.</p>\n",
        grouped(last.succeeded),
        counted(last.tried, "run"),
        grouped(load.tried.saturating_sub(load.succeeded)),
        counted(load.tried, "start"),
    )
}

pub(super) fn excused_exits(page: &SweepPage<'_>) -> String {
    let mut exits = Vec::from_iter(page.summary.reached.excused_ends.iter());
    exits.sort_shared_by_key(|(.., count)| u64::MAX - count);
    let rows = exits.iter().map(|(excuse, place, count)| {
        format!(
            "<tr><th><span class=\"name\">{}</span></th><td>{}</td>{}</tr>\n",
            Text(place, LINE_MAX),
            Text(excuse.words(), NAME_MAX),
            number_cell(*count)
        )
    });
    let start = "<section id=\"exits\"><h2>Excused process exits</h2>\n\
                 <table><thead><tr><th>Exit</th><th>Excuse</th><th class=\"number\">Times</th></tr></thead><tbody>";
    list_within(BYTES_MAX, start, rows, "</tbody></table></section>")
}

pub(super) fn faults_of_services(page: &SweepPage<'_>) -> String {
    let Some(activity) = &page.summary.reached.activity else { return String::new() };
    let services = &activity.faults_of_services;
    let faults = BTreeSet::from_iter(services.values().flat_map(BTreeMap::keys));
    let row = |fault: &String| {
        let cells = services.values().map(|counts| number_cell(counts.get(fault).copied().unwrap_or(0)));
        format!(
            "<tr><th><span class=\"name\">{}</span></th>{}</tr>\n",
            Text(fault, NAME_MAX),
            String::from_iter(cells)
        )
    };
    let start = format!(
        "<section id=\"services\"><h2>Faults by service</h2>\n<p class=\"faint\">A link fault counts for both ends \
         of the link. The table leaves out network-wide faults, stalls, and slow, full or damaged disks.</p>\n\
         <table><thead><tr><th>Fault</th>{}</tr></thead><tbody>",
        String::from_iter(services.keys().map(|name| number_heading(name)))
    );
    list_within(BYTES_MAX, &start, faults.into_iter().map(row), "</tbody></table></section>")
}
