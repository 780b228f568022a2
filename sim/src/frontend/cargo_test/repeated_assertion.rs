//! An assertion that one test makes many times, as a property test does for its generated scenarios.
//!
//! Such a test catches the panic of a failure, and tries hundreds of smaller inputs. Recording and shrinking each of them would take
//! far longer than its run. So only the first failure gets a whole report. The others are saved without a trace, each in place of
//! the one before, and the last one is that of the smallest input.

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

/// A call of `assert_holds` in the source of a test, with what its earlier executions have left.
pub(super) struct Assertion {
    test: String,
    place: &'static Location<'static>,
    pub(super) has_run: bool,
    has_failed: bool,
    /// The folder of its last failure, unless that has a whole report.
    short_failure: Option<PathBuf>,
}

impl Assertion {
    /// Begins the caller's assertion. A loop over files or over random sweeps doesn't count as a repetition, because
    /// each has its own failures.
    #[track_caller]
    pub(super) fn begin(batches: &[Batch]) -> Self {
        let (test, place) = (test_name(), Location::caller());
        let is_generated = batches.iter().all(|batch| match &batch.source {
            Source::Fixed { file, .. } => file.is_none(),
            Source::Generated(_) => runs(batches) == 1,
        });
        let earlier = LAST.take().filter(|last| is_generated && (&last.test, last.place) == (&test, place));
        earlier.unwrap_or(Self { test, place, has_run: false, has_failed: false, short_failure: None })
    }

    /// Leaves out what takes too long to do for each of hundreds of inputs.
    pub(super) fn limit(&self, effort: Effort) -> Effort {
        Effort {
            raised_time: effort.raised_time.filter(|_| !self.has_run),
            repeats: if self.has_failed { Repeats::None } else { effort.repeats },
            is_thorough: effort.is_thorough && !self.has_run,
            ..effort
        }
    }

    /// Keeps it for its next execution.
    pub(super) fn end(self) {
        LAST.set(Some(Self { has_run: true, ..self }));
    }

    /// Notes a failure. Returns whether there was one before.
    pub(super) fn fails_again(&mut self) -> bool {
        std::mem::replace(&mut self.has_failed, true)
    }

    /// Saves a run that is not ok, and returns its message.
    pub(super) fn short_message(
        &mut self,
        simulator: &Simulator,
        (source, seed, outcome): (&Source, u64, Outcome),
        out: &Path,
    ) -> String {
        if let Some(folder) = self.short_failure.take() {
            // A folder that stays does no harm.
            let _ = std::fs::remove_dir_all(folder);
        }
        let mut run = ExaminedRun::unrecorded(simulator, (source, seed), outcome);
        run.save(out);
        // One with a trace was there before.
        self.short_failure = run.folder().filter(|folder| !has_trace(folder)).map(Path::to_owned);
        let Outcome::Finished(report) = &run.outcome else { return run.advice().join("\n") };
        let (word, rest) = headline(report);
        let mut lines = vec![format!("{word} {rest}"), run_identity(report)];
        lines.push(
            "This assertion already failed earlier in this test, so this run was not shrunk or explained."
                .into(),
        );
        lines.extend(cause_line(&run));
        // The seed alone would not repeat a generated scenario.
        let replay = |folder| command_line(simulator.system(), &format!("replay {}", path_argument(folder)));
        lines.extend(absolute_folder(&run).map(|folder| format!("Replay:  {}", replay(folder))));
        lines.join("\n")
    }
}
