//! The sections that only an application has: its test commands, and the faults of each service.

use super::SweepPage;
use super::markup::{NAME_MAX, Text, list_within};
use crate::base::service::Tries;
use crate::base::short_text::grouped;
use crate::engine::report::TestCounts;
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
            [starts.tried, starts.succeeded, failed].map(cell).concat()
        )
    };
    let start = format!(
        "<section id=\"tests\"><h2>Test commands</h2>\n<table><thead><tr><th>Name</th><th>Result</th>{}</tr></thead><tbody>",
        ["Starts", "Exited with 0", "Failed runs"].map(heading).concat()
    );
    list_within(BYTES_MAX, &start, tests.commands.iter().map(row), "</tbody></table></section>")
}

pub(super) fn faults_of_services(page: &SweepPage<'_>) -> String {
    let Some(activity) = &page.summary.reached.activity else { return String::new() };
    let services = &activity.faults_of_services;
    let faults = BTreeSet::from_iter(services.values().flat_map(BTreeMap::keys));
    let row = |fault: &String| {
        let cells = services.values().map(|counts| cell(counts.get(fault).copied().unwrap_or(0)));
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
        String::from_iter(services.keys().map(|name| heading(name)))
    );
    list_within(BYTES_MAX, &start, faults.into_iter().map(row), "</tbody></table></section>")
}

fn heading(text: &str) -> String {
    format!("<th class=\"number\">{}</th>", Text(text, NAME_MAX))
}

fn cell(count: u64) -> String {
    format!("<td class=\"number{}\">{}</td>", if count == 0 { " faint" } else { "" }, grouped(count))
}
