//! The defaults and functions that stand for `Raft` with the key-value store. The
//! layers below take the system as an argument.
//!
//! Without the feature `cli` they are `#[inline]`, so that a crate which tests another system compiles no world for this one.

use crate::engine::report::RunReport;
use crate::engine::trace::Recording;
use crate::frontend::system::System;
use crate::scenarios::{Diagnostics, Problem, Scenario, SystemDescription};
use crate::search::generators::{FULL_RAFT, GENERATORS, Generator};
use crate::simulator::Simulator;
use seaworthy_core::Raft;
use std::path::Path;

impl Default for SystemDescription {
    fn default() -> Self {
        Simulator::default().system().clone()
    }
}

impl Default for Simulator {
    #[cfg_attr(not(feature = "cli"), inline)]
    fn default() -> Self {
        System::<Raft>::new().simulator()
    }
}

/// [`Simulator::run`] for our Raft.
#[cfg_attr(not(feature = "cli"), inline)]
pub fn run(scenario: &Scenario, seed: u64) -> RunReport {
    Simulator::default().run(scenario, seed)
}

/// [`Simulator::run_recorded`] for our Raft.
#[cfg_attr(not(feature = "cli"), inline)]
pub fn run_recorded(scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
    Simulator::default().run_recorded(scenario, seed)
}

/// [`SystemDescription::load`] for our Raft, without the warnings.
pub fn load(path: &Path) -> Result<Scenario, Diagnostics> {
    SystemDescription::default().load(path).map(|(scenario, _)| scenario)
}

/// [`SystemDescription::validate`] for our Raft.
pub fn validate(scenario: &Scenario) -> Result<(), Vec<Problem>> {
    SystemDescription::default().validate(scenario)
}

/// The names of the generators for protocols.
pub fn generators() -> impl Iterator<Item = &'static str> {
    GENERATORS.iter().filter(|generator| generator.is_for_protocols()).map(|generator| generator.name)
}

/// The scenario that the generator with this name makes from `seed`, for a Raft with all features.
///
/// # Panics
/// If there is no such generator.
pub fn generate(generator: &str, seed: u64) -> Scenario {
    Generator::named(generator).expect("the generator exists").scenario(seed, &FULL_RAFT)
}
