//! Handles an assertion that one test executes many times, as a property test does with generated scenarios.
//!
//! Such a test catches the panic of a failure, and then tries hundreds of smaller inputs. Recording and shrinking each
//! of them would take far longer than running it, so only the first failure gets a full report. Each later failure is
//! saved without a trace and replaces the previous one, which leaves the failure with the smallest input.

use super::failure_message::{absolute_folder, cause_line, command_line};
use super::test_runs::{Effort, Repeats};
use seaworthy_engine::base::text::program::test_name;
use seaworthy_engine::base::text::safe_text::path_argument;
use seaworthy_engine::engine::report::{headline, run_identity};
use seaworthy_search::output::artifact::has_trace;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Batch, ExaminedRun, Outcome, Source, runs};
use std::cell::Cell;
use std::panic::Location;
use std::path::{Path, PathBuf};

thread_local! {
    static LAST: Cell<Option<Assertion>> = const { Cell::new(None) };
}

/// One call site of `assert_holds` in a test, and what happened when it was executed before.
pub(super) struct Assertion {
    test: String,
    place: &'static Location<'static>,
    pub(super) has_run: bool,
    has_failed: bool,
    /// The folder of the last failure, if that failure was saved without a full report.
    short_failure: Option<PathBuf>,
}

impl Assertion {
    /// Begins the caller's assertion. A loop over files or over random sweeps doesn't count as a repetition, because
    /// each has its own failures.
    #[track_caller]
    pub(super) fn begin(batches: &[Batch]) -> Self {
        let test = test_name();
        let place = Location::caller();
        let is_generated = batches.iter().all(|batch| match &batch.source {
            Source::Fixed { file, .. } => file.is_none(),
            Source::Generated(_) => runs(batches) == 1,
        });
        match LAST.take() {
            Some(last) if is_generated && last.test == test && last.place == place => last,
            _ => Self { test, place, has_run: false, has_failed: false, short_failure: None },
        }
    }

    /// Turns off the work that is too slow to repeat for each of hundreds of inputs.
    pub(super) fn limit(&self, effort: Effort) -> Effort {
        Effort {
            raised_time: if self.has_run { None } else { effort.raised_time },
            repeats: if self.has_failed { Repeats::None } else { effort.repeats },
            is_thorough: effort.is_thorough && !self.has_run,
            ..effort
        }
    }

    /// Remembers the assertion for its next execution.
    pub(super) fn end(self) {
        LAST.set(Some(Self { has_run: true, ..self }));
    }

    /// Records a failure, and returns whether the assertion had already failed before.
    pub(super) fn fails_again(&mut self) -> bool {
        std::mem::replace(&mut self.has_failed, true)
    }

    /// Saves a failed run without a trace, in place of the previous one, and returns a short message about it.
    pub(super) fn short_message(
        &mut self,
        simulator: &Simulator,
        (source, seed, outcome): (&Source, u64, Outcome),
        out: &Path,
    ) -> String {
        if let Some(folder) = self.short_failure.take() {
            // A leftover folder is harmless, so errors are ignored.
            let _ = std::fs::remove_dir_all(folder);
        }
        let mut run = ExaminedRun::unrecorded(simulator, (source, seed), outcome);
        run.save(out);
        // A folder with a trace holds an earlier full report of the same run, which we must not delete.
        self.short_failure = run.folder().filter(|folder| !has_trace(folder)).map(Path::to_owned);
        let Outcome::Finished(report) = &run.outcome else { return run.advice().join("\n") };
        let (word, rest) = headline(report);
        let mut lines = vec![format!("{word} {rest}"), run_identity(report)];
        lines.push(
            "This assertion already failed earlier in this test, so this run was not shrunk or explained."
                .into(),
        );
        lines.extend(cause_line(&run));
        // Replay the saved folder, because the seed alone would not repeat a generated scenario.
        if let Some(folder) = absolute_folder(&run) {
            let replay = command_line(simulator.system(), &format!("replay {}", path_argument(folder)));
            lines.push(format!("Replay:  {replay}"));
        }
        lines.join("\n")
    }
}
