//! Describes a run for [`Simulator::execute`](super::Simulator::execute): what to run, and what to observe.

use seaworthy_engine::base::randomness::Randomness;
use seaworthy_engine::engine::call_watcher::CallWatcher;
use seaworthy_engine::engine::driver::Driver;
use seaworthy_engine::engine::trace::RecordingLimit;
use seaworthy_engine::engine::world::{Options, ProcessUse, Settings};
use seaworthy_engine::scenarios::Scenario;

/// The parameters of one run. Start with [`new`](Self::new), and chain the methods below, which explain the fields.
#[must_use]
pub struct RunRequest<'a> {
    pub scenario: &'a Scenario,
    pub seed: u64,
    pub random: Option<Randomness>,
    pub options: Options,
    pub needs_cause: bool,
    pub is_repeat: bool,
    pub process_use: ProcessUse,
    pub limit: Option<RecordingLimit>,
    pub keeps_records: bool,
    pub collects_logs: bool,
    pub watcher: Option<&'a dyn CallWatcher>,
    pub driver: Option<&'a dyn Driver>,
    pub adjust: fn(&mut Settings<'_>),
}

impl<'a> RunRequest<'a> {
    /// A run that only produces a verdict. The scenario must be valid for the system.
    pub fn new(scenario: &'a Scenario, seed: u64) -> Self {
        Self {
            scenario,
            seed,
            random: None,
            options: Options::default(),
            needs_cause: false,
            is_repeat: false,
            process_use: ProcessUse::NewToRecord,
            limit: None,
            keeps_records: false,
            collects_logs: false,
            watcher: None,
            driver: None,
            adjust: |_| {},
        }
    }

    /// Takes the random numbers from another source, such as a fuzzer's input. The seed is then only copied into the report.
    pub(crate) fn with_random(self, random: Randomness) -> Self {
        Self { random: Some(random), ..self }
    }

    /// Replaces all options, so it must come before the methods that ask for a recording.
    pub fn with_options(self, options: Options) -> Self {
        Self { options, ..self }
    }

    /// Repeats a failed run if the id of its cause can depend on logs, which only a recorded run collects.
    pub(crate) fn with_cause(self) -> Self {
        Self { needs_cause: true, ..self }
    }

    /// Marks the run as the repeat that verifies determinism. A system in another process then uses a separate process for each node.
    pub fn repeated(self) -> Self {
        Self { is_repeat: true, ..self }
    }

    /// Records the complete trace, history and actions, whose memory use grows with the length of the run.
    pub(crate) fn recorded(self) -> Self {
        Self { options: Options { record: true, ..self.options }, ..self }
    }

    /// Records the run for a reader, with the lines that its libraries log. Keeps only the end of a long one.
    pub fn recorded_within(self, limit: RecordingLimit) -> Self {
        Self { limit: Some(limit), collects_logs: true, ..self.recorded() }
    }

    /// Leaves the lines of `log` and `tracing` out of the recording.
    pub(crate) fn without_logs(self) -> Self {
        Self { collects_logs: false, ..self }
    }

    /// Records the run for a search, which needs as much of it as possible. A system in another process reuses a
    /// process that has already started, which is faster.
    pub fn recorded_in_any_process(self) -> Self {
        self.recorded_within(RecordingLimit::END_ONLY.enlarged()).without_logs().using(ProcessUse::Any)
    }

    /// Chooses which process makes the run, for a system in another process.
    pub(crate) fn using(self, process_use: ProcessUse) -> Self {
        Self { process_use, ..self }
    }

    /// Marks the run as part of a sweep. Its outputs are kept, so that a failure can be recorded later with
    /// [`ProcessUse::KeptOutputs`].
    pub fn for_sweep(self, keeps_records: bool) -> Self {
        let process_use = ProcessUse::KeepOutputs { seed: self.seed };
        Self { process_use, keeps_records, ..self.with_cause() }
    }

    /// Stops after `max_steps`, and keeps the records of the trace without any text.
    pub fn with_records(self, max_steps: u64, watcher: Option<&'a dyn CallWatcher>) -> Self {
        Self { options: Options { max_steps, ..self.options }, keeps_records: true, watcher, ..self }
    }

    /// Lets `adjust` change the settings that only one kind of system has.
    pub fn adjusted(self, adjust: fn(&mut Settings<'_>)) -> Self {
        Self { adjust, ..self }
    }

    /// Adds what this request observes to the simulator's own settings.
    pub(super) fn settings(&self, own: Settings<'a>) -> Settings<'a> {
        let Self { process_use, limit, keeps_records, collects_logs, watcher, driver, adjust, .. } = *self;
        let limit =
            limit.map(|limit| if own.declaration.server.is_some() { limit.enlarged() } else { limit });
        let mut settings =
            Settings { process_use, limit, keeps_records, collects_logs, watcher, driver, ..own };
        adjust(&mut settings);
        settings
    }
}
