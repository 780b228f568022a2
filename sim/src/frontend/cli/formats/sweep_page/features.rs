//! The sections about what the programs of a system file have shown.

use super::SweepPage;
use super::markup::{LINE_MAX, Text, list_within};
use crate::base::short_text::grouped;
use crate::frontend::cli::formats::log_lines_output::{OF_SAMPLE, TITLE, name_of, place_of};
use crate::search::sweep::LineUnderFaults;

/// Of each list.
const BYTES_MAX: usize = 200_000;

pub(super) fn log_lines(page: &SweepPage<'_>) -> String {
    let Some(features) = &page.summary.features else { return String::new() };
    let row = |line: &LineUnderFaults<'_>| {
        format!(
            "<tr><td class=\"number\">{}</td><td class=\"number\">{}</td><td><span class=\"name\">{}</span><small>{}: {}</small>\
             <small><code>{}</code></small></td></tr>\n",
            name_of(line.severity),
            grouped(line.seen.runs),
            Text(line.template, LINE_MAX),
            Text(&place_of(line), LINE_MAX),
            Text(&line.seen.first.line, LINE_MAX),
            Text(&line.command(page.program), LINE_MAX),
        )
    };
    let sample = if features.lines.is_sample() { format!("; {OF_SAMPLE}") } else { String::new() };
    let start = format!(
        "<section id=\"log-lines\"><h2>Lines {TITLE}</h2>\n<p class=\"faint\">These are notes, not violations{sample}.</p>\n\
         <table><thead><tr><th class=\"number\">Severity</th><th class=\"number\">Runs</th><th>Template, and a run that shows it</th></tr></thead><tbody>"
    );
    list_within(
        BYTES_MAX,
        &start,
        features.lines.under_faults().iter().map(row),
        "</tbody></table></section>",
    )
}
