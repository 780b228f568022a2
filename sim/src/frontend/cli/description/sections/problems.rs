//! The report sections for a sweep's findings other than new causes: hidden failures, suspects, known causes and
//! undecided runs.

use crate::frontend::cli::description::{Block, Content, Description, Problem, Section, counted};

pub(crate) const SUSPECTS: &str = "Suspects";
pub(crate) const MEANING_OF_SUSPECTS: &str = "probably bugs, but a correct system might do this too";

pub(crate) fn hidden_failures(description: &Description<'_>) -> Section {
    Section::new("hidden", "Failures after a false assertion", [list(&description.hidden_failures)])
}

pub(crate) fn suspects(description: &Description<'_>) -> Section {
    let all = description.suspects.iter().chain(&description.known_suspects);
    Section::new("suspects", SUSPECTS, [list(all).legend(format!("These are {MEANING_OF_SUSPECTS}."))])
}

pub(crate) fn known_causes(description: &Description<'_>) -> Section {
    Section::new("known", "Known causes", [list(&description.known_causes)])
}

pub(crate) fn undecided(Description { summary, undecided, .. }: &Description<'_>) -> Section {
    if undecided.is_empty() {
        return Section::default();
    }
    let detail = summary.reached.cutoff_detail.iter().map(|text| format!(" In one of them, {text}."));
    let runs = counted(summary.tally.cutoffs, "run");
    let introduction = format!("{runs} reached a limit.{} The first ones:", String::from_iter(detail));
    Section::new("undecided", "Undecided runs", [Block::text(introduction), list(undecided)])
}

fn list<'a>(problems: impl IntoIterator<Item = &'a Problem>) -> Block {
    Block::new(Content::Problems(problems.into_iter().cloned().collect()))
}
