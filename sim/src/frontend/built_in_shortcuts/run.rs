//! Runs one scenario with one seed: [`Simulator`] for any system, and functions for the built-in one.

use crate::base::randomness::Randomness;
pub use crate::engine::run::*;
use crate::engine::world::Options;
use crate::frontend::system::System;
use crate::scenarios::Scenario;
use seaworthy_core::Raft;

// A private import of these two would hide their former paths.
#[doc(hidden)]
pub use crate::engine::{report::RunReport, trace::Recording};

impl Default for Simulator {
    #[cfg_attr(not(feature = "cli"), inline)]
    fn default() -> Self {
        System::<Raft>::new().simulator()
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
