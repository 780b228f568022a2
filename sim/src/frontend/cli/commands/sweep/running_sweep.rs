//! Makes the runs of a sweep, saves those that fail, and counts them in a summary.

use super::counted_runs::CountedRuns;
use super::further_processes::FurtherProcesses;
use super::live_output::LiveOutput;
use super::observation::{RunFeatures, collecting, take_features};
use super::progress::{Ending, ProgressKeeper};
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::formats::failure::{
    save, save_early_if_slow, save_known, save_suspects, warn_of_known, warn_of_unused,
};
use crate::frontend::cli::terminal::interrupt::{self, is_interrupted};
use crate::frontend::cli::terminal::output::{UNSURE, note, stderr_line};
use crate::frontend::cli::{Error, Output, threads};
use crate::frontend::counted_failure;
use seaworthy_engine::base::execution::interruption::{end_started_runs, has_ended_a_run};
use seaworthy_engine::engine::report::{RunReport, RunStatistics, Suspect};
use seaworthy_engine::engine::world::ProcessUse;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::output::artifact::long_runs::WHOLE_HISTORY;
use seaworthy_search::protocol_coverage::Coverage;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{
    Batch, ExaminedRun, Failure, FailuresByCause, KnownExamples, KnownFile, Limits, NumberedRuns, Outcome,
    Repetitions, Runner, RunsInTurns, Source, Summary, behind_assertion, has_slow_runs, run_seed, source_in,
};
use std::io;
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, OnceLock};
use std::time::{Duration, Instant};

/// A sweep that exceeds its time limit by this much prints a note that explains why.
const OVERRUN: Duration = Duration::from_secs(20);

/// The state that a sweep's threads share.
pub(super) struct RunningSweep<'a> {
    simulator: &'a Simulator,
    arguments: &'a SweepArguments,
    known: &'a KnownFile,
    batches: &'a [Batch],
    turns: RunsInTurns<'a>,
    /// The runs from before the sweep was resumed. [`Limits`] numbers the remaining ones from 0.
    earlier_runs: u64,
    /// The part of `earlier_runs` that other versions made. `turns` begins after these.
    runs_of_earlier_versions: u64,
    planned_runs: u64,
    earlier_failures: u64,
    started: Instant,
    live: Mutex<LiveOutput>,
    known_examples: Mutex<KnownExamples<'a>>,
}

/// A run's report, and what it reached.
struct ObservedRun {
    report: RunReport,
    /// `None` unless protocol coverage was requested.
    coverage: Option<Coverage>,
    features: RunFeatures,
}

/// A run that has a verdict, and is not counted yet.
pub(super) struct EndedRun {
    /// The run's number in the whole sweep.
    number: u64,
    /// The index of the run's batch.
    position: usize,
    seed: u64,
    outcome: Outcome,
    /// `None` if the run passed, or if its cause is known.
    failure: Option<Failure>,
    coverage: Option<Coverage>,
    features: RunFeatures,
    /// See [`behind_assertion`].
    reached_behind_assertion: Option<RunStatistics>,
    /// Whether the end of the sweep may have cut short one of the repetitions that add to this run.
    may_be_cut_short: bool,
}

impl<'a> RunningSweep<'a> {
    /// A sweep that continues after the runs in `counted`. `batches` must not have the seeds that earlier versions used.
    pub(super) fn new(
        simulator: &'a Simulator,
        arguments: &'a SweepArguments,
        batches: &'a [Batch],
        known: &'a KnownFile,
        counted: &CountedRuns<'a>,
    ) -> Self {
        let earlier_runs = counted.summary.tally.runs;
        let planned_runs = counted.summary.planned;
        Self {
            simulator,
            arguments,
            known,
            batches,
            turns: RunsInTurns::new(batches),
            earlier_runs,
            runs_of_earlier_versions: counted.summary.runs_of_earlier_versions(),
            planned_runs,
            earlier_failures: counted.failed,
            started: Instant::now(),
            live: Mutex::new(LiveOutput::new(
                arguments,
                earlier_runs,
                planned_runs,
                &simulator.system().declaration,
            )),
            known_examples: Mutex::default(),
        }
    }

    /// Makes runs until the batches end or a limit is reached, and reports each outcome.
    pub(super) fn make_runs(
        &self,
        counted: &mut CountedRuns<'a>,
        keeper: &mut ProgressKeeper<'_>,
        further: &mut FurtherProcesses,
        output: &mut Output,
    ) -> Result<(), Error> {
        let Self { arguments, started, .. } = *self;
        let failures_left = NonZeroU64::new(arguments.max_failures.get().saturating_sub(counted.failed));
        let failures = match failures_left {
            Some(failures) if !counted.is_complete(arguments) => failures,
            _ => {
                keeper.note_nothing_left(counted.summary.tally.runs);
                return Ok(());
            }
        };
        let limits = Limits {
            failures,
            is_time_up: &|| arguments.time_limit.is_some_and(|limit| started.elapsed() >= limit.into()),
            interrupt: interrupt::watch_and_end_long_runs(),
            end_started_runs: &end_started_runs,
            one_job_for: further.delay,
            free_cores: &|| NonZeroUsize::MAX,
        };
        let stored = |counted: &CountedRuns<'a>| counted.to_stored(started.elapsed());
        let mut result = Ok(());
        let _overtime = super::overtime::watch(self.simulator, arguments.time_limit);
        limits.sweep(self, self.planned_runs - self.earlier_runs, threads(arguments.jobs), &mut |run| {
            self.blame_files_for(&run.outcome);
            // Check after the run, because only then do we know that it read the same files as all earlier runs.
            if self.note_changed_files(&mut counted.summary) {
                return ControlFlow::Break(());
            }
            // A run after a gap still counts for the report, but the saved progress must have no gaps, so save it first.
            if run.number != counted.summary.tally.runs || run.may_be_cut_short {
                keeper.save_last(Ending::Stopped, &|| stored(counted));
            }
            result = self.add(run, counted, further, output);
            // `Limits` only counts failures. Suspects are counted here, because only earlier runs tell whether one is new.
            let has_enough = arguments.max_failures.get() <= counted.failed && !arguments.count_failures;
            if result.is_err() || has_enough || counted.summary.stop_if_undecided() {
                return ControlFlow::Break(());
            }
            // Don't save a complete sweep before the check in a further process below. Resuming it would skip that check.
            if !counted.is_complete(arguments) {
                keeper.save_if_due(counted.summary.tally.runs, &|| stored(counted));
            }
            ControlFlow::Continue(())
        });
        if arguments.time_limit.is_some_and(|limit| started.elapsed() >= OVERRUN + limit.into()) {
            note(
                "--for was exceeded: a sweep waits for a run that has begun, and repeats a failure to explain it",
            );
        }
        result?;
        let has_ended = true;
        self.check_further_process(further, counted, has_ended)?;
        let ending = if counted.is_complete(arguments) { Ending::Complete } else { Ending::Stopped };
        keeper.save_last(ending, &|| stored(counted));
        Ok(())
    }

    /// Saves the runs that the report names, and completes the summary.
    pub(super) fn finish(self, counted: &mut CountedRuns<'a>) {
        let CountedRuns { summary, failures, suspects, observation, earlier_time, .. } = counted;
        let out = &self.arguments.outcome.out;
        let total = self.planned_runs;
        self.save_known_examples(summary);
        for failure in failures.finish(summary, &self) {
            stderr_line!(
                "{UNSURE}warning:{UNSURE:#} {} seed {} failed before the sweep was resumed, but ended differently when it was repeated",
                failure.argument,
                failure.seed
            );
        }
        save_suspects(suspects, self.simulator, summary, out);
        if self.can_repeat() {
            let runs_if_stopped_early = (summary.tally.runs < total).then_some(summary.tally.runs);
            observation.make_fault_free_runs(runs_if_stopped_early);
        }
        summary.hash_in_order();
        summary.interrupted = is_interrupted() && summary.tally.runs < total;
        summary.set_wall_time(*earlier_time + self.started.elapsed());
        self.live.into_inner().expect(NEVER_POISONED).finish(summary);
        warn_of_unused(summary, self.batches, 0..self.batches.len());
        warn_of_known(self.known, summary);
    }

    fn add(
        &self,
        run: EndedRun,
        counted: &mut CountedRuns<'a>,
        further: &mut FurtherProcesses,
        output: &mut Output,
    ) -> Result<(), Error> {
        let source = &self.batches[run.position].source;
        let seed = run.seed;
        counted.observation.add_run(source.argument(), seed, &run.features);
        if run.failure.is_some() {
            counted.failed += 1;
        }
        if let Outcome::Finished(report) = &run.outcome {
            counted.note_report(source, seed, report);
            let suspects = Vec::from_iter(counted.summary.unseen_suspects(report));
            if run.failure.is_none() && !suspects.is_empty() {
                counted.failed += 1;
            }
            self.announce_suspects(&suspects, source, seed, counted);
        }
        let can_use_checkpoints = further.note_run(source, seed, &run.outcome);
        let recording_process = if can_use_checkpoints { ProcessUse::Any } else { ProcessUse::NewToRecord };
        self.count(run, recording_process, &mut counted.summary, &mut counted.failures, output)?;
        let has_ended = false;
        self.check_further_process(further, counted, has_ended)
    }

    /// Prints and saves new suspects immediately, unless the final report is about to follow.
    fn announce_suspects(
        &self,
        suspects: &[&Suspect],
        source: &Source,
        seed: u64,
        counted: &mut CountedRuns<'a>,
    ) {
        let is_last = self.arguments.max_failures.get() <= counted.failed
            || self.planned_runs <= counted.summary.tally.runs + 1;
        if is_last || self.arguments.count_failures {
            return;
        }
        for suspect in suspects {
            self.live().announce_suspect(suspect, source, seed);
        }
        for suspect in suspects {
            if !self.can_repeat() {
                continue;
            }
            let out = &self.arguments.outcome.out;
            let folder = counted.suspects.save_early(self.simulator, suspect, (source.argument(), seed), out);
            if let Some(folder) = folder
                && has_slow_runs(self.simulator)
            {
                self.live().announce_folder(&suspect.id, Path::new(&folder));
            }
        }
    }

    fn check_further_process(
        &self,
        further: &mut FurtherProcesses,
        counted: &mut CountedRuns<'_>,
        has_ended: bool,
    ) -> Result<(), Error> {
        let cancels_check =
            !counted.failures.is_empty() || is_interrupted() || !counted.summary.changed_files.is_empty();
        let checked = further.check_if_due(self.simulator, &counted.summary, cancels_check, has_ended);
        if checked.is_err() {
            counted.summary.changed_files.extend(self.simulator.system().blame_files());
        }
        // Ignore an error that a changed file or a signal may have caused. A signal may end the further process too.
        if is_interrupted() || !counted.summary.changed_files.is_empty() { Ok(()) } else { checked }
    }

    /// If two runs differed, checks whether changed files explain that, before we call the system nondeterministic.
    fn blame_files_for(&self, outcome: &Outcome) {
        if matches!(outcome, Outcome::Differed { .. }) {
            self.simulator.system().blame_files();
        }
    }

    /// Returns whether any of the system's files has changed.
    fn note_changed_files(&self, summary: &mut Summary) -> bool {
        summary.changed_files.extend(self.simulator.system().changed_files());
        !summary.changed_files.is_empty()
    }

    /// Whether it is worth repeating an earlier run now. It isn't after an interruption, or if the system's files changed.
    fn can_repeat(&self) -> bool {
        !is_interrupted() && self.simulator.system().changed_files().is_empty()
    }

    fn save_known_examples(&self, summary: &mut Summary) {
        let mut examples = std::mem::take(&mut *self.known_examples.lock().expect(NEVER_POISONED));
        for (argument, seed) in examples.missing(summary) {
            // A seed that an earlier version saved may now produce a run that doesn't show the cause.
            if let Some(run) = source_in(self.batches, &argument).and_then(|source| self.repeat(source, seed))
                && self.has_known_cause(&run.outcome)
            {
                examples.add(run, summary);
            }
        }
        examples.save(summary, &self.arguments.outcome.out, save_known);
    }
}

impl<'a> Repetitions<'a> for RunningSweep<'a> {
    fn repeat(&self, source: &'a Source, seed: u64) -> Option<ExaminedRun<'a>> {
        if !self.can_repeat() {
            return None;
        }
        let outcome = self.outcome(source, seed, &|scenario, seed| self.observed_run(scenario, seed).report);
        self.can_repeat().then(|| ExaminedRun::unrecorded(self.simulator, (source, seed), outcome))
    }

    /// Records and saves a failure again, together with its stderr. We don't trust a repetition after a signal, because the
    /// signal may have killed the system's process too.
    fn record(&self, run: &ExaminedRun<'a>) -> Option<ExaminedRun<'a>> {
        if !self.can_repeat() {
            return None;
        }
        let mut again = repeat_with_recording(run, ProcessUse::Any);
        let has_differed = matches!(again.outcome, Outcome::Finished(_))
            && (again.outcome != run.outcome || again.recording.is_none());
        if has_differed || !self.can_repeat() {
            return None;
        }
        save(&mut again, &self.arguments.outcome.out);
        Some(again)
    }
}

impl<'a> NumberedRuns for RunningSweep<'a> {
    type Run = EndedRun;

    fn run(&self, number: u64) -> Option<EndedRun> {
        let number = self.earlier_runs + number;
        let (position, seed) = self.turns.locate(number - self.runs_of_earlier_versions);
        let source = &self.batches[position].source;
        let first_coverage = OnceLock::new();
        let run = |scenario: &Scenario, seed| {
            let ObservedRun { report, coverage, features } = self.observed_run(scenario, seed);
            first_coverage.get_or_init(|| (coverage, features));
            report
        };
        let outcome = self.outcome(source, seed, &run);
        let mut failure = Failure::of(source.name(), source.argument(), seed, &outcome);
        // A scheduler may send SIGTERM to the `--system` process too, and that exit is not a failure of the system.
        if outcome.is_interrupted() || (failure.is_some() && interrupt::is_terminated()) {
            return None;
        }
        if failure.is_some() && self.has_known_cause(&outcome) {
            failure = None;
        }
        // With `--count-failures`, a failure only gets one line, and the sweep goes on.
        if failure.is_some() && self.arguments.count_failures {
            failure = None;
            counted_failure::print(self.simulator, &source.scenario(seed), seed, source.origin());
        }
        let reached_behind_assertion =
            behind_assertion(self.simulator, source, &outcome).filter(|_| !interrupt::is_terminated());
        let (coverage, features) = first_coverage.into_inner().unwrap_or_default();
        let may_be_cut_short = has_ended_a_run() || interrupt::is_terminated();
        Some(EndedRun {
            number,
            may_be_cut_short,
            position,
            seed,
            outcome,
            failure,
            reached_behind_assertion,
            coverage,
            features,
        })
    }

    fn has_failed(run: &EndedRun) -> bool {
        run.failure.is_some()
    }

    fn show(&self, run: &EndedRun, failed: u64, will_count: bool) {
        let mut live = self.live();
        match &run.failure {
            Some(failure) if will_count => live.announce(failure, &run.outcome),
            Some(_) => live.announce_wait(),
            None => {}
        }
        live.advance(self.earlier_failures + failed);
    }
}

impl<'a> RunningSweep<'a> {
    fn outcome(&self, source: &Source, seed: u64, run: Runner<'_>) -> Outcome {
        let run_again: Runner<'_> =
            &|scenario, seed| self.simulator.execute(RunRequest::new(scenario, seed).repeated()).0;
        let second_run = self.arguments.outcome.verify_determinism.then_some(run_again);
        self.known.restore_listed_failure(run_seed(source, seed, second_run, run))
    }

    fn has_known_cause(&self, outcome: &Outcome) -> bool {
        matches!(outcome, Outcome::Finished(report) if self.known.covers(report))
    }

    fn observed_run(&self, scenario: &Scenario, seed: u64) -> ObservedRun {
        let is_covered = self.arguments.covers_protocol();
        // `Coverage::measure` is not for a system file, because its recording would make the hosts send all lines of their logs.
        if is_covered && !self.simulator.system().is_file() {
            let (report, coverage) = Coverage::measure(self.simulator, scenario, seed);
            return ObservedRun { report, coverage: Some(coverage), features: RunFeatures::default() };
        }
        let request = collecting(RunRequest::new(scenario, seed).for_sweep(is_covered));
        let (report, mut recording) = self.simulator.execute(request);
        let records = &mut recording.records.iter().map(|(_, record)| record);
        let coverage = is_covered.then(|| Coverage::of_records(&report, records));
        ObservedRun { report, coverage, features: take_features(&mut recording) }
    }

    /// Counts a run. A failure that is not known is also recorded and saved. If its cause is new, `recording_process` says which
    /// process may record it.
    fn count(
        &self,
        EndedRun { position, seed, outcome, coverage, reached_behind_assertion, .. }: EndedRun,
        recording_process: ProcessUse,
        summary: &mut Summary,
        failures: &mut FailuresByCause<'a>,
        output: &mut Output,
    ) -> io::Result<()> {
        let mut run =
            ExaminedRun::unrecorded(self.simulator, (&self.batches[position].source, seed), outcome);
        if let Some(reached_behind_assertion) = &reached_behind_assertion {
            summary.reached.add(reached_behind_assertion);
        }
        if let Some(total) = &mut summary.coverage
            && let Some(coverage) = coverage
        {
            total.add(coverage);
        }
        if let Outcome::Finished(report) = &run.outcome
            && self.known.covers(report)
        {
            summary.count_known_run(position, run.source, report);
            self.arguments.outcome.format.reporter().known_run(output, &run)?;
            self.known_examples.lock().expect(NEVER_POISONED).add(run, summary);
            return Ok(());
        }
        if self.arguments.count_failures {
            summary.count_run(position, (run.source.argument(), seed), &run.outcome);
            return Ok(());
        }
        save_early_if_slow(&mut run, &self.arguments.outcome.out);
        if let (Some(failure), Outcome::Finished(report)) = (run.failure(), &run.outcome) {
            self.live().announce(failure, &run.outcome);
            let process_use = if failures.has_new_cause(&run) {
                recording_process
            } else {
                ProcessUse::KeptOutputs { seed, fingerprint: report.fingerprint }
            };
            let repeated = repeat_with_recording(&run, process_use);
            self.blame_files_for(&repeated.outcome);
            // SIGTERM may have killed the repetition's process. In that case, keep the original run, which failed before it.
            let is_whole = repeated.recording.is_some() || !interrupt::is_terminated();
            if is_whole && self.simulator.system().changed_files().is_empty() {
                run = repeated;
            }
        }
        // Announce it again, in case the repetition has changed the failure's cause.
        if let Some(failure) = run.failure() {
            self.live().announce(failure, &run.outcome);
        }
        save(&mut run, &self.arguments.outcome.out);
        self.arguments.outcome.format.reporter().swept_run(output, &run)?;
        summary.count_run(position, (run.source.argument(), seed), &run.outcome);
        let sweep_continues = summary.tally.failed() < self.arguments.max_failures.get()
            && summary.tally.runs < summary.planned;
        if sweep_continues && failures.has_new_cause(&run) && has_slow_runs(self.simulator) {
            self.live().announce_saved(&run);
        }
        failures.add(position, run);
        Ok(())
    }

    fn live(&self) -> MutexGuard<'_, LiveOutput> {
        self.live.lock().expect(NEVER_POISONED)
    }
}

/// Repeats a run in order to record it, and adds its control runs unless they are slow.
fn repeat_with_recording<'a>(run: &ExaminedRun<'a>, process_use: ProcessUse) -> ExaminedRun<'a> {
    let mut again = ExaminedRun::unrecorded(run.simulator, (run.source, run.seed), run.outcome.clone());
    again.record(process_use, WHOLE_HISTORY);
    if !again.awaits_slow_controls() {
        again.add_controls();
    }
    again
}

const NEVER_POISONED: &str = "nothing panics while it holds the lock";
