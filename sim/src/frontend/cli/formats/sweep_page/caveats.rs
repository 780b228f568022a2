//! The section about what was not tested.

use super::SweepPage;
use super::markup::{LINE_MAX, Prose, REPORT_MAX, list_within};
use crate::engine::report::Gap;
use crate::frontend::cli::formats::not_tested_output;
use crate::search::sweep::{Lists, Summary};

const BYTES_MAX: usize = 120_000;

pub(super) fn not_tested(page: &SweepPage<'_>) -> String {
    let Summary { tally, planned, reached_max_failures, .. } = page.summary;
    let gaps = page.summary.not_tested(Lists::Whole);
    let reason = if *reached_max_failures && tally.runs < *planned {
        "<p>The sweep stopped early, which explains many of these gaps. First fix the failures, or raise \
         <code>--max-failures</code>.</p>\n"
    } else if tally.ok == 0 && 0 < tally.failed() {
        "<p>No run passed, and a run ends at its failure, which explains many of these gaps. First fix the failures.</p>\n"
    } else {
        ""
    };
    let item = |Gap { what, remedy }: &Gap| {
        format!("<li><b>{}</b>. {}</li>\n", Prose(what, REPORT_MAX), Prose(remedy, LINE_MAX))
    };
    let start = format!(
        "<section id=\"not-tested\"><h2>{}</h2>\n{reason}<ul id=\"gaps\" class=\"warnings\">",
        not_tested_output::TITLE
    );
    list_within(BYTES_MAX, &start, gaps.iter().map(item), "</ul></section>")
}
