//! The search for one injected bug: seed after seed is run, until a checker finds the bug.

use crate::engine::report::RunReport;
use crate::interface::replica::InjectedBug;
use crate::scenarios::SystemDescription;
use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
pub use crate::search::injected_bug_search::*;
use crate::search::sweep::{Mix, Source, SourceError};
use crate::simulator::Simulator;
use detection_study::ControlRuns;
use std::ops::Range;
use std::sync::atomic::AtomicBool;

impl BugSearch {
    /// Searches the built-in system in random scenarios: in those of the swarm, and in small ones.
    #[cfg_attr(not(feature = "cli"), inline)]
    pub fn in_swarm(bug: &'static InjectedBug) -> Self {
        Self::at_random(&Simulator::default(), bug)
    }

    /// Searches the built-in system in the scenario that the catalogue names for the bug, or else in random ones.
    ///
    /// # Errors
    /// If there is no such scenario.
    #[cfg_attr(not(feature = "cli"), inline)]
    pub fn in_default_source(bug: &'static InjectedBug) -> Result<Self, SourceError> {
        Self::as_declared(&Simulator::default(), bug)
    }

    /// Searches the built-in system in the bundled scenario with this name.
    ///
    /// # Errors
    /// If there is no such scenario.
    #[cfg_attr(not(feature = "cli"), inline)]
    pub fn in_scenario(bug: &'static InjectedBug, name: &str) -> Result<Self, SourceError> {
        let simulator = Simulator::default();
        Ok(Self::in_source(&simulator, bug, Source::bundled(name, simulator.system())?))
    }
}

impl ControlRuns {
    /// Runs the random scenarios that a search of the built-in system over these seeds runs, until `interrupt` is true.
    #[cfg_attr(not(feature = "cli"), inline)]
    pub fn of(seeds: Range<u64>, interrupt: &AtomicBool) -> Self {
        Self::of_system(&Simulator::default(), seeds, interrupt)
    }
}

/// The random scenarios that a search of the built-in system over `seeds` runs, without an injected bug, each with the seed
/// of its run.
pub fn random_runs(seeds: Range<u64>) -> impl Iterator<Item = (Scenario, u64)> {
    Mix::random(&SystemDescription::default())
        .into_scenarios(seeds)
        .map(|(scenario, seed)| (scenario.frozen(), seed))
}

/// Runs `scenario` on the built-in system with the bugs that it injects, for at most [`MAX_STEPS`].
#[cfg_attr(not(feature = "cli"), inline)]
pub fn run_bounded(scenario: &Scenario, seed: u64) -> RunReport {
    run_within_limit(&Simulator::default(), &scenario.current(), seed)
}
