//! Runs one scenario with one seed, on any system.

pub(crate) mod cpu_part;
mod second_run;
mod standbys;
mod one_shots;
mod logs_of_failures;
mod suite_controls;
mod survey_runs;
pub(crate) mod skipped_starts;

#[cfg(feature = "system-cli")]
use crate::base::property::{Property, broken_rules::BrokenRules};
use crate::base::randomness::Randomness;
use crate::checking::Visibility;
use crate::engine::call_watcher::CallWatcher;
#[cfg(feature = "system-cli")]
use crate::engine::features::CollectedFeatures;
use crate::engine::report::RunReport;
use crate::engine::run::{ProcessUse, Settings};
use crate::engine::trace::{Recording, RecordingLimit};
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
    #[cfg_attr(not(feature = "system-cli"), allow(dead_code))]
    pub(crate) code_observer: Option<Arc<dyn CodeObserver>>,
}

/// For a system whose hosts can report [the blocks](seaworthy_protocol::blocks) of their programs.
#[cfg_attr(not(feature = "system-cli"), allow(dead_code))]
pub(crate) trait CodeObserver: Send + Sync {
    /// The runs of a sweep from now on use the marked copies in this folder, or none.
    fn use_copies_in(&self, folder: Option<&Path>);
    /// Whether runs are using the marked copies. The system stops using them on its own if their breakpoints make a run
    /// fail.
    fn uses_copies(&self) -> bool;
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

    /// Runs `scenario`, which must be valid for the system, with the random numbers of `seed`.
    pub(crate) fn simulate(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.with_evidence_from_logs(scenario, self.simulate_for_verdict(scenario, seed))
    }

    /// Like `simulate`, for a caller that needs no cause id, so a failed run isn't repeated to collect its logs.
    pub(crate) fn simulate_for_verdict(&self, scenario: &Scenario, seed: u64) -> RunReport {
        self.simulate_with(scenario, Randomness::seeded(seed), seed, Options::default()).0
    }

    /// Like `simulate_for_verdict`, with [`Settings::hides_refusals`] enabled.
    pub(crate) fn simulate_hiding_refusals(&self, scenario: &Scenario, seed: u64) -> RunReport {
        let settings = Settings { hides_refusals: true, ..self.settings(Options::default()) };
        self.run_with_settings(scenario, Randomness::seeded(seed), seed, settings).0
    }

    /// Executes a run so that it can be recorded with [`ProcessUse::KeptOutputs`] if it fails. The returned recording
    /// contains only the run's coverage, and its records if `keeps_records` is set.
    #[cfg(feature = "system-cli")]
    pub(crate) fn run_for_sweep(
        &self,
        scenario: &Scenario,
        seed: u64,
        features: CollectedFeatures,
        keeps_records: bool,
    ) -> (RunReport, Recording) {
        let settings = Settings {
            process_use: ProcessUse::KeepOutputs { seed },
            features: Some(features),
            keeps_records,
            ..self.settings(Options::default())
        };
        let (report, recording) = self.run_with_settings(scenario, Randomness::seeded(seed), seed, settings);
        (self.with_evidence_from_logs(scenario, report), recording)
    }

    /// Repeats a run in order to verify determinism. For a system in another process, the repeat uses a separate
    /// process for each node.
    pub(crate) fn simulate_again(&self, scenario: &Scenario, seed: u64) -> RunReport {
        let Some(check) = self.determinism_check.clone() else { return self.simulate(scenario, seed) };
        // Only the processes differ. This run must skip the same starts as the first, and make the same assumptions.
        let run: Arc<Run> =
            Arc::new(move |scenario, random, settings| check.run_again(scenario, random, settings));
        Self { run, ..self.clone() }
            .simulate_with(scenario, Randomness::seeded(seed), seed, Options::default())
            .0
    }

    /// For a system in another process, the first output that differs when the inputs of this run are sent again, with the
    /// likely cause.
    pub(crate) fn find_difference(&self, scenario: &Scenario, seed: u64) -> Option<String> {
        self.determinism_check.as_ref()?.first_difference(scenario, seed, self.settings(Options::default()))
    }

    /// Like `simulate`, but also returns the complete trace, history and actions, whose memory use grows with the
    /// length of the run.
    pub(crate) fn simulate_recorded(&self, scenario: &Scenario, seed: u64) -> (RunReport, Recording) {
        self.simulate_with(
            scenario,
            Randomness::seeded(seed),
            seed,
            Options { record: true, ..Options::default() },
        )
    }

    /// As [`Simulator::simulate_recorded`], but of a long run only the end is kept.
    pub(crate) fn run_recorded_within(
        &self,
        limit: RecordingLimit,
        scenario: &Scenario,
        seed: u64,
    ) -> (RunReport, Recording) {
        self.run_recorded_using(ProcessUse::NewToRecord, limit, scenario, seed)
    }

    pub(crate) fn run_recorded_using(
        &self,
        process_use: ProcessUse,
        limit: RecordingLimit,
        scenario: &Scenario,
        seed: u64,
    ) -> (RunReport, Recording) {
        let settings = Settings {
            process_use,
            limit: Some(limit),
            ..self.settings(Options { record: true, ..Options::default() })
        };
        self.run_with_settings(scenario, Randomness::seeded(seed), seed, settings)
    }

    /// A recorded run of which only the end may be kept. A system in another process uses one that has started already.
    pub(crate) fn run_recorded_in_any_process(
        &self,
        scenario: &Scenario,
        seed: u64,
        options: Options,
    ) -> (RunReport, Recording) {
        let (process_use, limit) = (ProcessUse::Any, Some(RecordingLimit::END_ONLY));
        let settings = Settings { process_use, limit, ..self.settings(Options { record: true, ..options }) };
        self.run_with_settings(scenario, Randomness::seeded(seed), seed, settings)
    }

    /// The first steps of the same run, with the records of its trace and no text.
    pub(crate) fn run_with_records(
        &self,
        scenario: &Scenario,
        seed: u64,
        max_steps: u64,
        watcher: Option<&dyn CallWatcher>,
    ) -> (RunReport, Recording) {
        let options = Options { max_steps, ..Options::default() };
        let settings = Settings { keeps_records: true, watcher, ..self.settings(options) };
        self.run_with_settings(scenario, Randomness::seeded(seed), seed, settings)
    }

    /// Runs `scenario` with random numbers of any source, such as a fuzzer's input. `seed` is only copied into the report.
    pub(crate) fn simulate_with(
        &self,
        scenario: &Scenario,
        random: Randomness,
        seed: u64,
        options: Options,
    ) -> (RunReport, Recording) {
        self.run_with_settings(scenario, random, seed, self.settings(options))
    }

    fn run_with_settings(
        &self,
        scenario: &Scenario,
        random: Randomness,
        seed: u64,
        settings: Settings<'_>,
    ) -> (RunReport, Recording) {
        let _noted = journal::begin(|| NotedRun::Whole(Box::new(Cow::Borrowed(scenario)), seed));
        let (report, recording) = self.run_knowing_one_shots(scenario, &random, settings);
        let report = self.with_suite_controls(scenario, &random, settings.declaration, report);
        (RunReport { seed, system: self.system.name.clone(), ..report }, recording)
    }
}

#[cfg(test)]
mod tests;
