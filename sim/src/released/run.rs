//! The released functions that run a scenario.

use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::engine::world::Options;
use crate::injected_bug_search::BugSearch;
use crate::protocol_coverage::Coverage;
use crate::randomness::Randomness;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
use crate::simulator::RunRequest;
use crate::simulator::Simulator;

impl Simulator {
    /// Runs `scenario`, which must be valid for the system, with the random numbers of `seed`.
    pub fn run(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.simulate(&scenario.current(), seed)
    }

    /// Repeats a run in order to verify determinism. For a system in another process, the repeat uses a separate
    /// process for each node.
    pub fn run_again(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.execute(RunRequest::new(&scenario.current(), seed).repeated()).0
    }

    /// Sends a run's inputs again to a system in another process, and describes the first output that differs, along
    /// with the likely cause.
    pub fn first_difference(&self, scenario: &Scenario, seed: u64) -> Option<String> {
        self.find_difference(&scenario.current(), seed)
    }

    /// Like [`run`](Self::run), but also returns the complete trace, history and actions, whose memory use grows with
    /// the length of the run.
    pub fn run_recorded(&self, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
        self.execute(RunRequest::new(&scenario.current(), seed).recorded())
    }

    /// Runs `scenario` with random numbers from any source, such as a fuzzer's input. `seed` is only copied into the
    /// report.
    pub fn run_with(
        &self,
        scenario: &Scenario,
        random: Randomness,
        seed: u64,
        options: Options,
    ) -> (RunReport, Recording) {
        self.execute(RunRequest::new(&scenario.current(), seed).with_random(random).with_options(options))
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

/// Like [`run`], but without the checkers, so that you can measure the cost of the simulation alone.
#[cfg_attr(not(feature = "cli"), inline)]
pub fn run_unchecked(scenario: &Scenario, seed: u64) -> RunReport {
    let options = Options { check: false, ..Options::default() };
    Simulator::default().run_with(scenario, Randomness::seeded(seed), seed, options).0
}

#[cfg(feature = "process")]
impl crate::process::ProcessSystem {
    /// Returns the lines exchanged with the process during a run, except for `hello` and `reset`. The transcript is cut
    /// off after 256 MiB.
    pub fn transcript(&self, scenario: &Scenario, seed: u64) -> Vec<crate::process::Exchange> {
        self.transcript_of(&scenario.current(), seed)
    }
}

impl Coverage {
    /// Executes a run, recording only what is needed to measure its coverage.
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
