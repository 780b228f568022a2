//! Runs one scenario with one seed, on any system.

pub mod cpu_part;
mod request;
mod survey_runs;

pub use request::RunRequest;

use crate::scenarios::SystemDescription;
use crate::scenarios::journal::{self, NotedRun};
use crate::strategy::SearchStrategy;
use seaworthy_engine::base::property::Property;
use seaworthy_engine::base::property::broken_rules::BrokenRules;
use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::checking::Visibility;
use seaworthy_engine::engine::report::RunReport;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::engine::world::{Options, Settings};
use seaworthy_engine::scenarios::Scenario;
use std::any::Any;
use std::borrow::Cow;
use std::sync::Arc;

/// A callback that makes a requested run, repeating it as often as its verdict needs.
type RunAndJudge<'a> = &'a dyn Fn(&Scenario, &Randomness, Settings<'_>) -> (RunReport, Recording);

/// Runs the engine once, with the types of the system erased.
type Run = dyn Fn(&Scenario, &mut Randomness, Settings<'_>) -> (RunReport, Recording) + Send + Sync;

/// Runs scenarios against one system. It hides the system's types, so that sweeps, shrinking and the command line only
/// have to be compiled once.
#[derive(Clone)]
pub struct Simulator {
    system: SystemDescription,
    run: Arc<Run>,
    visibility: Visibility,
    determinism_check: Option<Arc<dyn DeterminismCheck>>,
}

/// A stricter test of determinism than simply repeating a run, for the systems that support one.
pub trait DeterminismCheck: Any + Send + Sync {
    /// Repeats a run under the stricter conditions.
    fn run_again(
        &self,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording);
    /// Describes the first output that differs when the run's inputs are sent again.
    fn first_difference(&self, scenario: &Scenario, seed: u64, settings: Settings<'_>) -> Option<String>;
    /// Returns advice if the way in which the system is observed right now can make two runs differ.
    fn disturbance(&self) -> Option<&'static str>;
}

/// How the runs of one kind of system are made. This is a part of its search strategy.
pub struct Executor {
    /// Makes a run and judges it. It may make further runs before it trusts the verdict.
    pub execute: fn(&Simulator, RunRequest<'_>) -> (RunReport, Recording),
}

impl Executor {
    const STATE_MACHINES: Self = Self {
        execute: |simulator, request| {
            simulator.perform(request, &|scenario, random, settings| {
                simulator.run_once(scenario, random, settings)
            })
        },
    };
}

impl Simulator {
    pub fn new(
        system: SystemDescription,
        run: impl Fn(&Scenario, &mut Randomness, Settings<'_>) -> (RunReport, Recording) + Send + Sync + 'static,
    ) -> Self {
        Self { system, run: Arc::new(run), visibility: Visibility::All, determinism_check: None }
    }

    pub fn with_determinism_check(self, check: impl DeterminismCheck + 'static) -> Self {
        Self { determinism_check: Some(Arc::new(check)), ..self }
    }

    pub fn determinism_check(&self) -> Option<&dyn DeterminismCheck> {
        self.determinism_check.as_deref()
    }

    /// Returns a simulator of the same system that is searched in another way.
    pub fn with_strategy(&self, strategy: SearchStrategy) -> Self {
        Self { system: SystemDescription { strategy, ..self.system.clone() }, ..self.clone() }
    }

    /// Returns a simulator whose checkers see only this part of each run.
    pub(crate) fn with_visibility(&self, visibility: Visibility) -> Self {
        Self { visibility, ..self.clone() }
    }

    /// Disables a property, which must be one that can be switched off.
    pub fn without(mut self, property: Property) -> Self {
        self.system.declaration.unchecked.by_user.push(property);
        self
    }

    /// Disables one rule.
    pub fn without_rule(mut self, rule: &'static seaworthy_engine::base::property::PropertyRule) -> Self {
        self.system.declaration.unchecked.rules.push(rule);
        self
    }

    /// Disables every rule whose violation isn't a harm.
    pub fn harms_only(mut self) -> Self {
        self.system.declaration.unchecked.harms_only = true;
        self
    }

    /// Returns a harms-only simulator for a single run, along with the list in which it notes the rules that the run
    /// breaks.
    pub(crate) fn noting_broken_rules(&self) -> (Self, Arc<BrokenRules>) {
        let mut simulator = self.clone().harms_only();
        let notes = Arc::<BrokenRules>::default();
        simulator.system.declaration.unchecked.broken_rules = Some(Arc::clone(&notes));
        (simulator, notes)
    }

    fn settings(&self, options: Options) -> Settings<'_> {
        Settings { options, visibility: self.visibility, ..Settings::of(&self.system.declaration) }
    }

    /// Returns the system's description, which you can use to parse and validate scenarios for it.
    pub fn system(&self) -> &SystemDescription {
        &self.system
    }

    /// Runs `scenario`, which must be [valid](SystemDescription::validate) for the system, with the random numbers of `seed`.
    pub fn run(&self, scenario: &Scenario, seed: u64) -> RunReport {
        let scenario = &self.system.declaration.with_defaults(scenario);
        let (report, _) = self.execute(RunRequest::new(scenario, seed).with_cause());
        report
    }

    /// Like [`run`](Self::run), but also returns the complete trace, history and actions, whose memory use grows with
    /// the length of the run.
    #[doc(hidden)]
    pub fn run_recorded(&self, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
        let scenario = &self.system.declaration.with_defaults(scenario);
        self.execute(RunRequest::new(scenario, seed).recorded())
    }

    /// Runs `scenario` with random numbers from any source, such as a fuzzer's input. `seed` is only copied into the
    /// report.
    #[doc(hidden)]
    pub fn run_with(
        &self,
        scenario: &Scenario,
        random: Randomness,
        seed: u64,
        options: Options,
    ) -> (RunReport, Recording) {
        let scenario = &self.system.declaration.with_defaults(scenario);
        self.execute(RunRequest::new(scenario, seed).with_random(random).with_options(options))
    }

    /// Makes a run. Every judged run goes through here, so that all of them use the same assumptions and control runs.
    pub fn execute(&self, request: RunRequest<'_>) -> (RunReport, Recording) {
        if request.is_repeat {
            return self.execute_repeat(RunRequest { is_repeat: false, ..request });
        }
        let executor: &Executor = self.system.strategy.part().unwrap_or(&Executor::STATE_MACHINES);
        (executor.execute)(self, request)
    }

    /// Repeats a run, under the stricter conditions of the system's determinism check if it has one.
    fn execute_repeat(&self, request: RunRequest<'_>) -> (RunReport, Recording) {
        let Some(check) = self.determinism_check.clone() else {
            return self.execute(request.with_cause());
        };
        let run: Arc<Run> =
            Arc::new(move |scenario, random, settings| check.run_again(scenario, random, settings));
        Self { run, ..self.clone() }.execute(request)
    }

    /// Prepares the run of a request, lets `run_and_judge` make it, and marks the result with its origin. Only an [`Executor`] calls this.
    pub fn perform(&self, request: RunRequest<'_>, run_and_judge: RunAndJudge<'_>) -> (RunReport, Recording) {
        let settings = request.settings(self.settings(request.options));
        let RunRequest { scenario, seed, .. } = request;
        let random = request.random.unwrap_or_else(|| Randomness::seeded(seed));
        let _journal_entry = journal::begin(|| NotedRun::Whole(Box::new(Cow::Borrowed(scenario)), seed));
        let (report, mut recording) = run_and_judge(scenario, &random, settings);
        self.system.strategy.attach_to(&mut recording);
        (RunReport { seed, system: self.system.name.clone(), ..report }, recording)
    }

    /// Runs the engine exactly once.
    pub fn run_once(
        &self,
        scenario: &Scenario,
        random: &Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        (self.run)(scenario, &mut random.clone(), settings)
    }

    /// For a system in another process, the first output that differs when the inputs of this run are sent again, with the
    /// likely cause.
    pub(crate) fn first_difference(&self, scenario: &Scenario, seed: u64) -> Option<String> {
        self.determinism_check.as_ref()?.first_difference(scenario, seed, self.settings(Options::default()))
    }
}
