//! The sections that qualify the verdict: the suspects, hidden failures, and what was not tested.

use super::SweepPage;
use super::markup::{LINE_MAX, NAME_MAX, Prose, REPORT_MAX, Text, command, list_within};
use crate::engine::report::{Gap, Suspect};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::{not_tested_output, suspects_output};
use crate::search::sweep::{Lists, Summary, SuspectText};

/// The limit for each section.
const BYTES_MAX: usize = 120_000;

pub(super) fn suspects(page: &SweepPage<'_>) -> String {
    let item = |suspect: &Suspect| {
        let text = SuspectText { suspect, program: page.program, runs: page.summary.tally.runs };
        let commands = text.commands().into_iter().map(|(label, text)| (label, command(&text)));
        let known = suspect.known.iter().map(|reason| ("Known:", Prose(reason, LINE_MAX).to_string()));
        let rows = commands.chain([("Suspect:", id(&suspect.id))]).chain(known);
        let rows = rows.map(|(label, value)| format!("<dt>{label}</dt><dd>{value}</dd>"));
        format!(
            "<li><b>{}</b> <span class=\"faint\">{}</span>\n<dl class=\"commands\">{}</dl></li>\n",
            Prose(&suspect.headline, LINE_MAX),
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

/// The failures that runs only reach after a false assertion.
pub(super) fn hidden_failures(page: &SweepPage<'_>) -> String {
    let items = page.summary.hidden_failures().map(|(cause, hidden)| {
        format!(
            "<li><p class=\"violation\">{} <span class=\"count\">{}</span></p>\n\
             <dl class=\"commands\"><dt>Run:</dt><dd>{}</dd><dt>Cause:</dt><dd>{}</dd></dl></li>\n",
            Prose(&hidden.headline, LINE_MAX),
            counted(hidden.runs, "run"),
            command(&hidden.command),
            id(cause),
        )
    });
    let start = "<section id=\"hidden\"><h2>Failures after a false assertion</h2>\n<ul>";
    list_within(BYTES_MAX, start, Vec::from_iter(items).into_iter(), "</ul></section>")
}

fn id(text: &str) -> String {
    format!("<span class=\"id\">{}</span>", Text(text, NAME_MAX))
}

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
