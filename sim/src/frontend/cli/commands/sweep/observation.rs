//! Collects the coverage of a system file's sweep: the log lines that appeared and, on request, the code blocks that ran.

use crate::frontend::cli::Error;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::note;
use seaworthy_engine::engine::trace::Recording;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Batch, Observed};
pub(super) use seaworthy_server_run::features::RunFeatures;
use seaworthy_server_run::recording::ServerRecording;
use seaworthy_server_search::process::can_observe_code;
pub(super) use seaworthy_server_search::process::features::collecting;
use seaworthy_server_search::process::features::{
    FaultFreeRuns, MarkedPrograms, SweepFeatures, remove_abandoned_copies,
};
use seaworthy_wire::blocks::ProgramId;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The coverage that a sweep has collected so far.
pub(super) struct Observation<'a> {
    fault_free_runs: FaultFreeRuns<'a>,
    /// The copies of the programs with breakpoints in them, if code coverage is being collected.
    marked: Option<MarkedPrograms<'a>>,
    /// `None` unless the system is a system file.
    features: Option<SweepFeatures>,
}

/// An [`Observation`] in the saved progress of a sweep.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct StoredObservation {
    features: Option<SweepFeatures>,
    real_paths: BTreeMap<ProgramId, String>,
    /// Whether a program has noticed the breakpoints, so that later runs had none.
    has_lost_breakpoints: bool,
}

impl<'a> Observation<'a> {
    /// Starts observing a new sweep. `batches` must include the batches of all shards.
    pub(super) fn begin(simulator: &'a Simulator, arguments: &SweepArguments, batches: &'a [Batch]) -> Self {
        let is_requested = arguments.covers_code() || arguments.lcov.is_some();
        let is_wanted = is_requested || (arguments.html.is_some() && can_observe_code(simulator));
        Self::new(simulator, batches, is_wanted)
    }

    /// Continues to observe the same things as the earlier runs, regardless of which output the user asks for now.
    pub(super) fn resume(
        simulator: &'a Simulator,
        arguments: &SweepArguments,
        batches: &'a [Batch],
        stored: &StoredObservation,
    ) -> Result<Self, Error> {
        let has_code = stored.features.as_ref().is_some_and(|features| features.code.is_some());
        if !has_code && arguments.lcov.is_some() {
            return Err(Error::Input(
                "cannot resume with --lcov, because the earlier runs did not observe the code of the programs".into(),
            ));
        }
        if !has_code && arguments.html.is_some() && can_observe_code(simulator) {
            note("the page will show no code coverage, because the earlier runs did not observe it");
        }
        let mut observation = Self::new(simulator, batches, has_code);
        // Refuse if the code can't be observed now, because going on would throw away the coverage of all earlier runs.
        if let Some(why) = observation.features.as_ref().and_then(|features| features.why_no_code.as_ref()) {
            return Err(Error::Input(format!(
                "cannot resume without observing the code of the programs: {why}"
            )));
        }
        observation.features.clone_from(&stored.features);
        if let Some(features) = &mut observation.features {
            features.set_real_paths(stored.real_paths.clone());
        }
        if stored.has_lost_breakpoints
            && let Some(marked) = &observation.marked
        {
            marked.give_up();
        }
        Ok(observation)
    }

    pub(super) fn to_stored(&self) -> StoredObservation {
        StoredObservation {
            features: self.features.clone(),
            real_paths: self.features.as_ref().map(SweepFeatures::real_paths).unwrap_or_default(),
            has_lost_breakpoints: self.marked.as_ref().is_some_and(|marked| marked.check().is_err()),
        }
    }

    fn new(simulator: &'a Simulator, batches: &'a [Batch], observes_code: bool) -> Self {
        // Install the signal handler first, because an unhandled signal would leave the marked copies behind.
        interrupt::watch_and_end_long_runs();
        let mut observation =
            Self { fault_free_runs: FaultFreeRuns { simulator, batches }, marked: None, features: None };
        if simulator.system().is_file() {
            remove_abandoned_copies();
            observation.features = Some(SweepFeatures::new(observes_code));
            if observes_code {
                match MarkedPrograms::begin(simulator) {
                    Ok(marked) => observation.marked = Some(marked),
                    Err(why) => observation.give_up_code(why),
                }
            }
        }
        observation
    }

    fn give_up_code(&mut self, why: String) {
        note(format_args!("the code of the programs is not observed: {why}"));
        if let Some(features) = &mut self.features {
            features.code = None;
            features.why_no_code = Some(why);
        }
    }

    pub(super) fn add_run(&mut self, argument: &str, seed: u64, shown: &RunFeatures) {
        let Some(features) = &mut self.features else { return };
        features.add_run(argument, seed, shown);
        if let Some(marked) = &mut self.marked
            && let Some(code) = &features.code
        {
            marked.after_run(code, shown);
        }
    }

    /// See [`FaultFreeRuns::make_at_end`].
    pub(super) fn make_fault_free_runs(&mut self, made: Option<u64>) {
        if let Some(features) = &mut self.features {
            self.fault_free_runs.make_at_end(features, made);
        }
    }

    /// Returns the collected coverage. Any later runs have no breakpoints, so they can't reuse the sweep's checkpoints.
    pub(super) fn finish(mut self) -> Option<Arc<dyn Observed>> {
        if let Some(Err(why)) = self.marked.as_ref().map(MarkedPrograms::check) {
            self.give_up_code(why);
        }
        let mut features = self.features?;
        if let Some(marked) = &self.marked
            && let Some(code) = &mut features.code
        {
            marked.describe(code);
        }
        Some(Arc::new(features))
    }
}

pub(super) fn take_features(recording: &mut Recording) -> RunFeatures {
    std::mem::take(&mut ServerRecording::of_mut(recording).features)
}
