//! The released functions that run a scenario.

use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::engine::world::Options;
use crate::injected_bug_search::BugSearch;
use crate::protocol_coverage::Coverage;
use crate::randomness::Randomness;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
use crate::simulator::Simulator;

impl Simulator {
    /// Runs `scenario`, which must be valid for the system, with the random numbers of `seed`.
    pub fn run(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.simulate(&scenario.current(), seed)
    }

    /// The same run, to verify determinism. A system in another process gets one process per node this time.
    pub fn run_again(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.simulate_again(&scenario.current(), seed)
    }

    /// For a system in another process, the first output that differs when the inputs of this run are sent again, with the
    /// likely cause.
    pub fn first_difference(&self, scenario: &Scenario, seed: u64) -> Option<String> {
        self.find_difference(&scenario.current(), seed)
    }

    /// The same run with its trace, history and actions. They are complete, so their memory grows with the run.
    pub fn run_recorded(&self, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
        self.simulate_recorded(&scenario.current(), seed)
    }

    /// Runs `scenario` with random numbers of any source, such as a fuzzer's input. `seed` is only copied into the report.
    pub fn run_with(
        &self,
        scenario: &Scenario,
        random: Randomness,
        seed: u64,
        options: Options,
    ) -> (RunReport, Recording) {
        self.simulate_with(&scenario.current(), random, seed, options)
    }
}

/// [`Simulator::run`] for the built-in system.
#[cfg_attr(not(feature = "cli"), inline)]
pub fn run(scenario: &Scenario, seed: u64) -> RunReport {
    Simulator::default().run(scenario, seed)
}

/// [`Simulator::run_recorded`] for the built-in system.
#[cfg_attr(not(feature = "cli"), inline)]
pub fn run_recorded(scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
    Simulator::default().run_recorded(scenario, seed)
}

/// The same run as [`run`] without checkers, to measure the cost of the simulation alone.
#[cfg_attr(not(feature = "cli"), inline)]
pub fn run_unchecked(scenario: &Scenario, seed: u64) -> RunReport {
    let options = Options { check: false, ..Options::default() };
    Simulator::default().run_with(scenario, Randomness::seeded(seed), seed, options).0
}

#[cfg(feature = "process")]
impl crate::process::ProcessSystem {
    /// The lines of a run, without `hello` and `reset`. A transcript ends early after 256 MiB.
    pub fn transcript(&self, scenario: &Scenario, seed: u64) -> Vec<crate::process::Exchange> {
        self.transcript_of(&scenario.current(), seed)
    }
}

impl Coverage {
    /// Makes a run, and records only what its coverage needs.
    pub fn measure(simulator: &Simulator, scenario: &Scenario, seed: u64) -> (RunReport, Self) {
        Self::of_new_run(simulator, &scenario.current(), seed)
    }
}

impl BugSearch {
    /// The scenario that is run with `seed`, with this bug injected and no other. `source` is the
    /// [`found_in`](crate::injected_bug_search::SearchResult::found_in) of a result.
    ///
    /// # Panics
    /// If [`Scenario`] cannot express it, as for a server.
    pub fn scenario(&self, source: &str, seed: u64) -> Scenario {
        self.scenario_of(source, seed).frozen()
    }
}
