//! The released types and functions that save, show and shrink the run of a scenario.

pub(super) mod artifact {
    use crate::engine::report::RunReport;
    use crate::engine::trace::{Recording, TraceLine};
    use crate::output::artifact::{
        self as current, ArtifactError, Capture, Comparison, HistoryRecord, JsonLines, ResultRecord,
        TraceRecord,
    };
    use crate::released::scenario::inexpressible;
    use crate::scenarios::SystemDescription;
    use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
    use std::path::{Path, PathBuf};

    /// A saved run.
    #[derive(Clone, Debug)]
    pub struct Artifact {
        /// The folder that the run was saved in.
        pub dir: PathBuf,
        /// The run's scenario.
        pub scenario: Scenario,
        /// The run's seed, verdict and counts.
        pub result: ResultRecord,
    }

    impl Artifact {
        /// Returns a warning if the run was saved by another version, in which case a comparison may be misleading.
        pub fn warning(&self) -> Option<String> {
            self.current().warning()
        }

        /// The records of the trace, as a stream; `None` if the file was deleted.
        pub fn trace(&self) -> Result<Option<JsonLines<TraceRecord>>, ArtifactError> {
            self.current().trace()
        }

        /// The records of the history, as a stream.
        pub fn history(&self) -> Result<JsonLines<HistoryRecord>, ArtifactError> {
            self.current().history()
        }

        fn current(&self) -> current::Artifact {
            current::Artifact {
                dir: self.dir.clone(),
                scenario: self.scenario.current(),
                result: self.result.clone(),
                evidence: crate::engine::report::evidence_in_old_run(
                    self.result.run.violation.as_ref(),
                    self.result.run.missed.as_deref(),
                ),
            }
        }
    }

    /// Reads the scenario and the result of the run saved in `dir`. Use [`Artifact::trace`] and [`Artifact::history`]
    /// to read the rest.
    pub fn read(dir: &Path, system: &SystemDescription) -> Result<Artifact, ArtifactError> {
        let current::Artifact { dir, scenario, result, .. } = current::read(dir, system)?;
        let refuse = |part: String| inexpressible(&dir.join(current::SCENARIO).to_string_lossy(), &part);
        Ok(Artifact { scenario: scenario.try_frozen().map_err(refuse)?, dir, result })
    }

    /// Compares `artifact` with a repetition of its run.
    ///
    /// # Errors
    /// If the saved trace is needed and cannot be read.
    pub fn compare(
        artifact: &Artifact,
        report: &RunReport,
        trace: &[TraceLine],
    ) -> Result<Comparison, ArtifactError> {
        current::compare(&artifact.current(), report, trace)
    }

    /// The function that runs a scenario with recording: [`crate::run::run_recorded`], or a stub in tests.
    pub type Recorder<'a> = &'a dyn Fn(&Scenario, u64) -> (RunReport, Recording);

    /// Repeats a failing run with recording, and saves it below `out`.
    pub fn capture(out: &Path, scenario: &Scenario, report: &RunReport, recorder: Recorder<'_>) -> Capture {
        current::capture(out, &scenario.current(), report, &|_, seed| recorder(scenario, seed))
    }

    /// Saves a run in `out/<fingerprint>/`, and returns that path. If the same run was saved before, its files are
    /// replaced, and any other files are left alone.
    pub fn write(
        out: &Path,
        scenario: &Scenario,
        report: &RunReport,
        recording: &Recording,
    ) -> Result<PathBuf, ArtifactError> {
        current::write(out, &scenario.current(), report, recording)
    }
}

pub(super) mod viewer {
    use crate::engine::report::RunReport;
    use crate::engine::trace::Recording;
    use crate::output::viewer as current;
    use crate::scenarios::model::frozen::{Scenario, ScenarioExt};

    /// Renders the HTML page for a run of `scenario`. The timeline requires a trace that was recorded in this process,
    /// so one that was read from a file is only shown as text. For a long run, the page shows the end.
    pub fn page(scenario: &Scenario, report: &RunReport, recording: &Recording) -> String {
        current::page(&scenario.current(), report, recording)
    }

    /// Returns the data behind the [`page`], which `showRun` takes as JSON.
    pub fn data(
        scenario: &Scenario,
        report: &RunReport,
        recording: &Recording,
    ) -> impl serde::Serialize + use<> {
        current::data(&scenario.current(), report, recording)
    }
}

pub(super) mod shrink {
    use crate::engine::report::RunReport;
    use crate::engine::trace::Recording;
    use crate::scenarios::model::frozen::{Scenario, ScenarioExt};
    use crate::search::injected_bug_search::shrunk_sizes::ShrinkResult;
    use crate::search::shrink::{self as current, Failure, Options, ShrinkError, Size};
    use crate::simulator::Simulator;

    /// The result of shrinking.
    #[derive(Clone, Debug)]
    pub struct ShrunkScenario {
        /// The shrunk scenario, which is always valid. If it violates a property, it expects that violation, and its
        /// name and claim say so.
        pub scenario: Scenario,
        /// A seed with which the scenario fails.
        pub seed: u64,
        /// Whether the scenario failed with every seed that was tried.
        pub any_seed: bool,
        /// How the scenario fails.
        pub failure: Failure,
        /// The size of the scenario.
        pub size: Size,
        /// The number of candidates tried.
        pub candidates: u64,
        /// Whether [`Options::stop`] ended the search early.
        pub stopped: bool,
    }

    impl ShrunkScenario {
        /// Turns the scenario into a regression test, which expects no violation and so fails until the bug is fixed.
        /// If the scenario only fails with some seeds, the test lists a few of them.
        pub fn regression(&self, simulator: &Simulator) -> Scenario {
            self.current().regression(simulator, &|| false).frozen()
        }

        fn current(&self) -> current::ShrunkScenario {
            let Self { scenario, seed, any_seed, failure, size, candidates, stopped } = self.clone();
            let scenario = scenario.current();
            current::ShrunkScenario {
                scenario,
                seed,
                any_seed,
                failure,
                size,
                candidates,
                stopped,
                injected_faults: size.faults,
                has_given_up: false,
                given_fingerprint: None,
            }
        }
    }

    impl From<&ShrunkScenario> for ShrinkResult {
        fn from(shrunk: &ShrunkScenario) -> Self {
            Self::from(&shrunk.current())
        }
    }

    /// Shrinks the run of `scenario` at `seed`.
    ///
    /// # Errors
    /// If the scenario is not valid, or the run does not fail.
    pub fn shrink(
        scenario: &Scenario,
        seed: u64,
        options: &Options<'_>,
    ) -> Result<ShrunkScenario, ShrinkError> {
        let current::ShrunkScenario { scenario, seed, any_seed, failure, size, candidates, stopped, .. } =
            current::shrink(&scenario.current(), seed, options)?;
        Ok(ShrunkScenario { scenario: scenario.frozen(), seed, any_seed, failure, size, candidates, stopped })
    }

    impl Size {
        /// The size of a run of `scenario`.
        pub fn of(scenario: &Scenario, report: &RunReport, recording: &Recording) -> Self {
            Self::of_run(&scenario.current(), report, recording)
        }
    }
}
