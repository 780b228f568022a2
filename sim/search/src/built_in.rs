//! Shortcuts that run, load and validate scenarios for Seaworthy's own `Raft` with its key-value store. The rest of
//! this crate takes the system under test as an argument.
//!
//! The functions are `#[inline]`, so that a crate which tests another system does not compile a simulated world for
//! this one.

use crate::generators::{FULL_RAFT, GENERATORS, Generator};
use crate::linked::{self, Simulated};
use crate::scenarios::{Diagnostics, Problem, SystemDescription};
use crate::simulator::Simulator;
use crate::strategy::SearchStrategy;
use seaworthy_core::Raft;
use seaworthy_core::kv::Store;
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::specification::TestedApplication;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use std::path::Path;

impl Default for SystemDescription {
    #[inline]
    fn default() -> Self {
        Simulator::default().system().clone()
    }
}

impl Default for Simulator {
    #[inline]
    fn default() -> Self {
        let specification = Store::specification();
        let declaration = Declaration::of::<<Raft as Simulated>::Replica>();
        let description =
            linked::description::<Raft>(&specification, SearchStrategy::STATE_MACHINES, declaration);
        linked::simulator::<Raft>(description, specification)
    }
}

/// [`Simulator::run`] for our Raft.
#[inline]
pub fn run(scenario: &Scenario, seed: u64) -> RunReport {
    Simulator::default().run(scenario, seed)
}

/// [`Simulator::run_recorded`] for our Raft.
#[inline]
pub fn run_recorded(scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
    Simulator::default().run_recorded(scenario, seed)
}

/// [`SystemDescription::load`] for our Raft, without the warnings.
#[inline]
pub fn load(path: &Path) -> Result<Scenario, Diagnostics> {
    SystemDescription::default().load(path).map(|(scenario, _)| scenario)
}

/// [`SystemDescription::validate`] for our Raft.
#[inline]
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
