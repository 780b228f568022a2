//! Writes the viewer's headline, and the remarks that help a reader match the page with the terminal's report and the
//! scenario's claim.

use crate::output::explanation::omission;
use seaworthy_engine::engine::report::{RunReport, headline};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;

/// The remarks below the claim. `clients` yields the client of each operation.
pub(super) fn remarks(
    scenario: &Scenario,
    recording: &Recording,
    clients: impl Iterator<Item = u32>,
) -> Vec<String> {
    further_clients(scenario, clients).into_iter().chain(omission(recording)).collect()
}

/// Explains any extra client lanes. A claim counts only the workload's clients, but every client gets a lane.
fn further_clients(scenario: &Scenario, clients: impl Iterator<Item = u32>) -> Option<String> {
    let last = scenario.workload.as_ref()?.clients;
    let first = clients.filter(|client| last < *client).min()?;
    Some(format!(
        "Clients from c{first} on are not part of the workload: they send scripted requests or final checks."
    ))
}

/// The verdict followed by one line per suspect, since the verdict itself only counts them.
pub(super) fn headline_with_suspects(report: &RunReport) -> String {
    let (word, rest) = headline(report);
    let mut lines = vec![format!("{word} {rest}").trim_end().to_owned()];
    for suspect in &report.reached.suspects.ranked {
        let known = suspect.known.as_ref().map_or_else(String::new, |reason| format!(" (known: {reason})"));
        lines.push(format!("{}: {}{known}", suspect.id, suspect.headline));
    }
    lines.join("\n")
}
