//! The shortcuts for unit tests, which work with the private form of scenarios.

use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::scenarios::Scenario;
use crate::search::generators::{FULL_RAFT, SWARM};
use crate::simulator::RunRequest;
use crate::simulator::Simulator;

pub(crate) fn run(scenario: &Scenario, seed: u64) -> RunReport {
    Simulator::default().simulate(scenario, seed)
}

pub(crate) fn run_recorded(scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
    Simulator::default().execute(RunRequest::new(scenario, seed).recorded())
}

/// The scenario of the swarm.
pub(crate) fn generate(seed: u64) -> Scenario {
    SWARM.scenario(seed, &FULL_RAFT)
}
