//! The sections about what a sweep has found besides its causes.

use super::markup::{LINE_MAX, NAME_MAX, Text, class_of, labelled, list_within};
use crate::frontend::cli::description::{Description, Problem};
use crate::frontend::cli::formats::human_output::counted;
use crate::frontend::cli::formats::suspects_output::{MEANING, TITLE};

/// The limit for each section.
const BYTES_MAX: usize = 120_000;

pub(super) fn hidden_failures(description: &Description<'_>) -> String {
    section("hidden", "Failures after a false assertion", "", &description.hidden_failures)
}

pub(super) fn suspects(description: &Description<'_>) -> String {
    let all = description.suspects.iter().chain(&description.known_suspects);
    section("suspects", TITLE, &format!("These are {MEANING}."), all)
}

pub(super) fn known_causes(description: &Description<'_>) -> String {
    section("known", "Known causes", "", &description.known_causes)
}

pub(super) fn undecided(Description { summary, undecided, .. }: &Description<'_>) -> String {
    let detail = summary.reached.cutoff_detail.iter().map(|text| format!(" In one of them, {text}."));
    let runs = counted(summary.tally.cutoffs, "run");
    let introduction = format!("{runs} reached a limit.{} The first ones:", String::from_iter(detail));
    section("undecided", "Undecided runs", &introduction, undecided)
}

fn section<'a>(
    id: &str,
    title: &str,
    introduction: &str,
    all: impl IntoIterator<Item = &'a Problem>,
) -> String {
    let introduction = match introduction {
        "" => String::new(),
        text => format!("<p class=\"faint\">{}</p>\n", Text(text, LINE_MAX)),
    };
    let start = format!("<section id=\"{id}\"><h2>{title}</h2>\n{introduction}<ol>");
    list_within(BYTES_MAX, &start, Vec::from_iter(all).into_iter().map(item), "</ol></section>")
}

fn item(Problem { tone, headline, frequency, id, commands, notes, .. }: &Problem) -> String {
    let notes = notes.iter().map(|line| format!("<small>{}</small>", Text(line, LINE_MAX)));
    format!(
        "<li><b class=\"{}\">{}</b> <span class=\"faint\">{}</span>\n{}{}</li>\n",
        class_of(*tone),
        Text(headline, LINE_MAX),
        Text(frequency, NAME_MAX),
        labelled(commands, id.as_ref()),
        String::from_iter(notes),
    )
}
