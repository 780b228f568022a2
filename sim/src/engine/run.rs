//! Runs one scenario with one seed: [`Simulator`] for any system, and functions for the built-in one.

use crate::base::randomness::Randomness;
use crate::engine::report::RunReport;
use crate::engine::specification::{Specification, TestedApplication};
use crate::engine::trace::Recording;
use crate::engine::world::{Options, World};
use crate::interface::replica::Replica;
use crate::scenario::{Scenario, SystemDescription};
use crate::systems::builtin::raft_replica::RaftReplica;
use seaworthy_core::injected_bug::InjectedBugs;
use seaworthy_core::kv::Store;
use std::sync::Arc;

/// The default limit of steps. The longest runs of the swarm take some hundred thousand.
pub const DEFAULT_MAX_STEPS: u64 = 20_000_000;

type Run = dyn Fn(&Scenario, &mut Randomness, Options) -> (RunReport, Recording) + Send + Sync;

/// Runs scenarios on one system, whose types it hides: sweeps, shrinking and the command line are compiled once for all
/// systems. [`System::simulator`](crate::System::simulator) makes one. The default runs `seaworthy-core` with the
/// key-value store.
#[derive(Clone)]
pub struct Simulator {
    system: SystemDescription,
    run: Arc<Run>,
    determinism_check: Option<Arc<dyn DeterminismCheck>>,
}

/// For a system that can be checked more strictly than by repeating a run.
pub(crate) trait DeterminismCheck: Send + Sync {
    fn run_again(&self, scenario: &Scenario, seed: u64) -> RunReport;
    fn first_difference(&self, scenario: &Scenario, seed: u64) -> Option<String>;
}

impl Default for Simulator {
    fn default() -> Self {
        let specification = Store::specification();
        Self::new(SystemDescription::default(), move |scenario, random, options| {
            if scenario.injected.is_empty() {
                run_world::<RaftReplica>(&specification, scenario, random, options)
            } else {
                run_world::<RaftReplica<Store, InjectedBugs>>(&specification, scenario, random, options)
            }
        })
    }
}

impl Simulator {
    pub(crate) fn new(
        system: SystemDescription,
        run: impl Fn(&Scenario, &mut Randomness, Options) -> (RunReport, Recording) + Send + Sync + 'static,
    ) -> Self {
        Self { system, run: Arc::new(run), determinism_check: None }
    }

    #[cfg(feature = "process")]
    pub(crate) fn with_determinism_check(self, check: impl DeterminismCheck + 'static) -> Self {
        Self { determinism_check: Some(Arc::new(check)), ..self }
    }

    /// The system, to read and validate scenarios for it.
    pub fn system(&self) -> &SystemDescription {
        &self.system
    }

    /// Runs `scenario`, which must be valid for the system, with the random numbers of `seed`.
    pub fn run(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.run_with(scenario, Randomness::seeded(seed), seed, Options::default()).0
    }

    /// The same run, to verify determinism. A system in another process gets one process per node this time.
    pub fn run_again(&self, scenario: &Scenario, seed: u64) -> RunReport {
        match &self.determinism_check {
            Some(check) => {
                RunReport { seed, system: self.system.name.clone(), ..check.run_again(scenario, seed) }
            }
            None => self.run(scenario, seed),
        }
    }

    /// For a system in another process, the first output that differs when the inputs of this run are sent again, with the
    /// likely cause.
    pub fn first_difference(&self, scenario: &Scenario, seed: u64) -> Option<String> {
        self.determinism_check.as_ref()?.first_difference(scenario, seed)
    }

    /// The same run with its trace, history and actions.
    pub fn run_recorded(&self, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
        self.run_with(
            scenario,
            Randomness::seeded(seed),
            seed,
            Options { record: true, ..Options::default() },
        )
    }

    /// Runs `scenario` with random numbers of any source, such as a fuzzer's input. `seed` is only copied into the report.
    pub fn run_with(
        &self,
        scenario: &Scenario,
        mut random: Randomness,
        seed: u64,
        options: Options,
    ) -> (RunReport, Recording) {
        let (report, recording) = (self.run)(scenario, &mut random, options);
        (RunReport { seed, system: self.system.name.clone(), ..report }, recording)
    }
}

impl Default for Options {
    /// All checkers, and no recording.
    fn default() -> Self {
        Self { record: false, details: true, check: true, max_steps: DEFAULT_MAX_STEPS }
    }
}

pub(crate) fn run_world<R: Replica>(
    specification: &Specification<R::Application>,
    scenario: &Scenario,
    random: &mut Randomness,
    options: Options,
) -> (RunReport, Recording) {
    World::<R>::with_specification(specification, scenario, random, options).run()
}

/// [`Simulator::run`] for the built-in system.
pub fn run(scenario: &Scenario, seed: u64) -> RunReport {
    Simulator::default().run(scenario, seed)
}

/// [`Simulator::run_recorded`] for the built-in system.
pub fn run_recorded(scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
    Simulator::default().run_recorded(scenario, seed)
}

/// The same run as [`run`] without checkers, to measure the cost of the simulation alone.
pub fn run_unchecked(scenario: &Scenario, seed: u64) -> RunReport {
    let options = Options { check: false, ..Options::default() };
    Simulator::default().run_with(scenario, Randomness::seeded(seed), seed, options).0
}
