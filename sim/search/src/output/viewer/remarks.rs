//! What a reader must know to match the page with the scenario's claim.

use super::page_data::Operation;
use crate::engine::trace::Recording;
use crate::output::explanation::omission;
use crate::scenarios::Scenario;

pub(super) fn remarks(scenario: &Scenario, recording: &Recording, operations: &[Operation]) -> Vec<String> {
    further_clients(scenario, operations).into_iter().chain(omission(recording)).collect()
}

/// A claim counts only the clients of the workload, but every client gets a lane.
fn further_clients(scenario: &Scenario, operations: &[Operation]) -> Option<String> {
    let last = scenario.workload.as_ref()?.clients;
    let first = operations.iter().map(|operation| operation.client).filter(|client| last < *client).min()?;
    Some(format!(
        "Clients from c{first} on are not part of the workload: they send scripted requests or final checks."
    ))
}
