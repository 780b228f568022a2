//! The two sections that qualify the verdict: the suspects, and what was not tested.

use super::SweepPage;
use super::markup::{LINE_MAX, NAME_MAX, Text, list_within};
use crate::engine::report::{Gap, Suspect};
use crate::frontend::cli::formats::{not_tested_output, suspects_output};
use crate::search::sweep::{Lists, SuspectText};

/// The limit for each section.
const BYTES_MAX: usize = 120_000;

pub(super) fn suspects(page: &SweepPage<'_>) -> String {
    let item = |suspect: &Suspect| {
        let text = SuspectText { suspect, program: page.program, runs: page.summary.tally.runs };
        let known = suspect.known.iter().map(|reason| ("Known:", reason.clone()));
        let rows = text.commands().into_iter().chain([("Suspect:", suspect.id.clone())]).chain(known);
        let rows = rows.map(|(label, value)| {
            format!("<dt>{label}</dt><dd><code>{}</code></dd>", Text(&value, LINE_MAX))
        });
        format!(
            "<li><b>{}</b> <span class=\"faint\">{}</span>\n<dl class=\"commands\">{}</dl></li>\n",
            Text(&suspect.headline, LINE_MAX),
            Text(&text.frequency(), NAME_MAX),
            String::from_iter(rows)
        )
    };
    let start = format!(
        "<section id=\"suspects\"><h2>{}</h2>\n<p class=\"faint\">These are {}.</p>\n<ol>",
        suspects_output::TITLE,
        suspects_output::MEANING
    );
    let known = page.summary.suspects().iter().filter(|suspect| suspect.known.is_some());
    let items = Vec::from_iter(page.summary.new_suspects().chain(known).map(item));
    list_within(BYTES_MAX, &start, items.into_iter(), "</ol></section>")
}

pub(super) fn not_tested(page: &SweepPage<'_>) -> String {
    // If no run passed, the failures are the reason for the gaps.
    let has_passed = 0 < page.summary.tally.ok || page.summary.tally.failed() == 0;
    let gaps = if has_passed { page.summary.not_tested(Lists::Short) } else { Vec::new() };
    let item = |Gap { what, remedy }: &Gap| {
        format!("<li><b>{}</b>. {}</li>\n", Text(what, LINE_MAX), Text(remedy, LINE_MAX))
    };
    let start = format!(
        "<section id=\"not-tested\"><h2>{}</h2>\n<ul id=\"gaps\" class=\"warnings\">",
        not_tested_output::TITLE
    );
    list_within(BYTES_MAX, &start, gaps.iter().map(item), "</ul></section>")
}
