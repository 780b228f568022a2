//! Runs one scenario with one seed, on any system.

pub(crate) mod cpu_part;
mod request;
mod second_run;
mod standbys;
mod one_shots;
mod logs_of_failures;
mod suite_controls;
mod survey_runs;
pub(crate) mod skipped_starts;

pub(crate) use request::RunRequest;

#[cfg(feature = "system-cli")]
use crate::base::property::{Property, broken_rules::BrokenRules};
use crate::base::randomness::Randomness;
use crate::checking::Visibility;
use crate::engine::report::RunReport;
use crate::engine::run::Settings;
use crate::engine::trace::Recording;
use crate::engine::world::Options;
use crate::scenarios::journal::{self, NotedRun};
use crate::scenarios::{Scenario, SystemDescription};
use seaworthy_protocol::blocks::{DescribeCode, ProgramCode};
use std::borrow::Cow;
use std::path::Path;
use std::sync::Arc;

type Run = dyn Fn(&Scenario, &mut Randomness, Settings<'_>) -> (RunReport, Recording) + Send + Sync;

/// Runs scenarios against one system. It hides the system's types, so that sweeps, shrinking and the command line only
/// have to be compiled once.
///
/// Create one with [`System::simulator`](crate::System::simulator). The default runs `seaworthy-core` with the
/// key-value store.
#[derive(Clone)]
pub struct Simulator {
    system: SystemDescription,
    run: Arc<Run>,
    visibility: Visibility,
    makes_suite_controls: bool,
    determinism_check: Option<Arc<dyn DeterminismCheck>>,
    /// `None` unless the system is a file that allows it.
    pub(crate) code_observer: Option<Arc<dyn CodeObserver>>,
}

/// For a system whose hosts can report [the blocks](seaworthy_protocol::blocks) of their programs.
pub(crate) trait CodeObserver: Send + Sync {
    /// The runs of a sweep from now on use the marked copies in this folder, or none.
    fn use_copies_in(&self, folder: Option<&Path>);
    /// Whether runs are using the marked copies. The system stops using them on its own if their breakpoints make a run
    /// fail.
    fn uses_copies(&self) -> bool;
    /// The system file's `covered_dependencies`.
    fn dependencies(&self) -> &[String];
    /// The error says why a program cannot be described.
    fn describe(&self, request: &DescribeCode) -> Result<ProgramCode, String>;
}

/// For a system that can be checked more strictly than by repeating a run.
pub(crate) trait DeterminismCheck: Send + Sync {
    fn run_again(
        &self,
        scenario: &Scenario,
        random: &mut Randomness,
        settings: Settings<'_>,
    ) -> (RunReport, Recording);
    fn first_difference(&self, scenario: &Scenario, seed: u64, settings: Settings<'_>) -> Option<String>;
}

impl Simulator {
    pub(crate) fn new(
        system: SystemDescription,
        run: impl Fn(&Scenario, &mut Randomness, Settings<'_>) -> (RunReport, Recording) + Send + Sync + 'static,
    ) -> Self {
        Self {
            system,
            run: Arc::new(run),
            visibility: Visibility::All,
            makes_suite_controls: true,
            determinism_check: None,
            code_observer: None,
        }
    }

    #[cfg(feature = "process")]
    pub(crate) fn with_determinism_check(self, check: impl DeterminismCheck + 'static) -> Self {
        Self { determinism_check: Some(Arc::new(check)), ..self }
    }

    /// Returns a simulator whose checkers see only this part of each run.
    pub(crate) fn with_visibility(&self, visibility: Visibility) -> Self {
        Self { visibility, ..self.clone() }
    }

    /// Disables a property, which must be one that can be switched off.
    #[cfg(feature = "system-cli")]
    pub(crate) fn without(mut self, property: Property) -> Self {
        self.system.declaration.unchecked.by_user.push(property);
        self
    }

    /// Disables one rule.
    #[cfg(any(test, feature = "system-cli"))]
    pub(crate) fn without_rule(mut self, rule: &'static crate::base::property::PropertyRule) -> Self {
        self.system.declaration.unchecked.rules.push(rule);
        self
    }

    /// Disables every rule whose violation isn't a harm.
    #[cfg(feature = "system-cli")]
    pub(crate) fn harms_only(mut self) -> Self {
        self.system.declaration.unchecked.harms_only = true;
        self
    }

    /// Returns a harms-only simulator for a single run, along with the list in which it notes the rules that the run
    /// breaks.
    #[cfg(feature = "system-cli")]
    pub(crate) fn noting_broken_rules(&self) -> (Self, Arc<BrokenRules>) {
        let (mut simulator, notes) = (self.clone().harms_only(), Arc::<BrokenRules>::default());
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
        self.execute(RunRequest::new(scenario, seed).with_cause()).0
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

    /// Makes a run. Every judged run goes through here, so that all of them make the same assumptions and control runs.
    pub(crate) fn execute(&self, request: RunRequest<'_>) -> (RunReport, Recording) {
        if request.is_repeat {
            let request = RunRequest { is_repeat: false, ..request };
            let Some(check) = self.determinism_check.clone() else {
                return self.execute(request.with_cause());
            };
            let run: Arc<Run> =
                Arc::new(move |scenario, random, settings| check.run_again(scenario, random, settings));
            return Self { run, ..self.clone() }.execute(request);
        }
        let settings = request.settings(self.settings(request.options));
        let RunRequest { scenario, seed, needs_cause, .. } = request;
        let random = request.random.unwrap_or_else(|| Randomness::seeded(seed));
        let noted = journal::begin(|| NotedRun::Whole(Box::new(Cow::Borrowed(scenario)), seed));
        let (report, recording) = self.run_doubting_recovery(scenario, &random, settings);
        let report = self.with_suite_controls(scenario, &random, settings.declaration, report);
        drop(noted);
        let report = RunReport { seed, system: self.system.name.clone(), ..report };
        (if needs_cause { self.with_evidence_from_logs(scenario, report) } else { report }, recording)
    }

    /// For a system in another process, the first output that differs when the inputs of this run are sent again, with the
    /// likely cause.
    pub(crate) fn first_difference(&self, scenario: &Scenario, seed: u64) -> Option<String> {
        self.determinism_check.as_ref()?.first_difference(scenario, seed, self.settings(Options::default()))
    }
}

#[cfg(test)]
mod tests;
