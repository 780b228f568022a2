//! Makes the runs of a sweep, saves those that fail, and counts them in a summary.

use super::further_processes::FurtherProcesses;
use super::live_output::LiveOutput;
use super::observation::Observation;
use crate::base::interruption::end_started_runs;
use crate::base::time::{Span, Time};
use crate::engine::features::{CollectedFeatures, RunFeatures};
use crate::engine::report::{Reached, ReachedExt, RunReport};
use crate::engine::run::ProcessUse;
use crate::engine::trace::{InternalRecording, RecordingExt};
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::formats::failure::{save, save_first, save_known, save_suspects, warn_of_known};
use crate::frontend::cli::formats::kept_tests::note_sweep;
use crate::frontend::cli::formats::marks_output::warn_of_unused;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::note;
use crate::frontend::cli::{Error, Output, threads};
use crate::output::artifact::long_runs::WHOLE_HISTORY;
use crate::scenarios::Scenario;
use crate::search::protocol_coverage::Coverage;
use crate::search::sweep::skipped_scenarios::skipped_scenarios;
use crate::search::sweep::{
    Batch, Branching, ExaminedRun, Failure, FailuresByCause, KnownExamples, KnownFile, Limits, NumberedRuns,
    Outcome, PlannedRun, RUNS_AHEAD, Runner, RunsInTurns, Summary, SuspectSources, behind_assertion,
    branches_until, has_slow_runs, run_seed, runs,
};
use crate::simulator::RunRequest;
use crate::simulator::Simulator;
use std::borrow::Cow;
use std::io;
use std::ops::ControlFlow;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, MutexGuard, OnceLock};
use std::time::{Duration, Instant};

/// A sweep that takes so much longer than its time limit says why.
const OVERRUN: Duration = Duration::from_secs(20);

/// Runs the batches until they end or a limit is reached, and reports each outcome. Also returns the failing runs.
pub(super) fn run_batches<'a>(
    simulator: &'a Simulator,
    arguments: &'a SweepArguments,
    (batches, observation): (&'a [Batch], &mut Observation<'_>),
    known: &'a KnownFile,
    further: &mut FurtherProcesses,
    output: &mut Output,
) -> Result<(Summary, FailuresByCause<'a>), Error> {
    let (total, started) = (runs(batches), Instant::now());
    let limits = Limits {
        failures: arguments.max_failures,
        is_time_up: &|| arguments.time_limit.is_some_and(|limit| started.elapsed() >= limit.into()),
        interrupt: interrupt::watch_and_end_long_runs(),
        end_started_runs: &end_started_runs,
        one_job_for: further.delay,
        runs_ahead: arguments.branch.then_some(RUNS_AHEAD),
    };
    let mut summary = empty_summary(simulator, arguments, batches, known);
    let live = Mutex::new(LiveOutput::new(arguments, total, simulator.system().declaration.server.is_some()));
    let branching = arguments.branch.then(|| Mutex::new(Branching::new()));
    let sweep = RunningSweep {
        simulator,
        arguments,
        known,
        turns: RunsInTurns::new(batches),
        branching,
        live,
        known_examples: Mutex::default(),
    };
    let mut failures = FailuresByCause::default();
    let mut suspects = SuspectSources::default();
    let mut written = Ok(());
    // A signal may end the further process too.
    let check =
        |further: &mut FurtherProcesses, summary: &Summary, failures: &FailuresByCause<'_>, has_ended| {
            let is_interrupted = || limits.interrupt.load(Ordering::Relaxed);
            let checked =
                further.check_if_due(simulator, summary, !failures.is_empty() || is_interrupted(), has_ended);
            if is_interrupted() { Ok(()) } else { checked }
        };
    limits.sweep(&sweep, total, threads(arguments.jobs), &mut |run| {
        observation
            .add_run((&run.planned, run.branches_until, &run.features), sweep.branching().as_deref_mut());
        if let Outcome::Finished(report) = &run.outcome {
            suspects.note(&run.planned.source, report);
        }
        let can_use_checkpoints = further.note_run(&run.planned.source, run.planned.seed, &run.outcome);
        let recording = if can_use_checkpoints { ProcessUse::Any } else { ProcessUse::NewToRecord };
        written = (sweep.count(run, recording, &mut summary, &mut failures, output).map_err(Error::from))
            .and_then(|()| check(further, &summary, &failures, false));
        if written.is_ok() && !summary.stop_if_undecided() {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        }
    });
    if arguments.time_limit.is_some_and(|limit| started.elapsed() >= OVERRUN + limit.into()) {
        note(
            "--for was exceeded: a sweep waits for a run that has begun, and repeats a failure to explain it",
        );
    }
    written.and_then(|()| check(further, &summary, &failures, true))?;
    let known_examples = sweep.known_examples.into_inner().expect(NEVER_POISONED);
    known_examples.save(&mut summary, &arguments.outcome.out, save_known);
    failures.finish(&mut summary, |run| record_smallest(run, arguments));
    save_suspects(&suspects, simulator, &mut summary, &arguments.outcome.out);
    if !limits.interrupt.load(Ordering::Relaxed) {
        observation.make_calm_runs(Some(summary.tally.runs).filter(|made| *made < total));
    }
    summary.hash_in_order();
    summary.interrupted = limits.interrupt.load(Ordering::Relaxed) && summary.tally.runs < total;
    summary.set_wall_time(started.elapsed());
    sweep.live.into_inner().expect(NEVER_POISONED).finish(&summary);
    warn_of_unused(&summary, batches, 0..batches.len());
    warn_of_known(known, &summary);
    note_sweep(&summary, batches);
    Ok((summary, failures))
}

fn empty_summary(
    simulator: &Simulator,
    arguments: &SweepArguments,
    batches: &[Batch],
    known: &KnownFile,
) -> Summary {
    let mut summary = Summary::of(batches);
    summary.shard = arguments.shard;
    summary.fail_on_suspects = arguments.outcome.fail_on_suspects;
    summary.coverage = arguments.coverage.then(Coverage::default);
    summary.branches = arguments.branch.then_some(0);
    summary.declare(simulator.system());
    summary.add_known(known);
    summary.skipped_scenarios = skipped_scenarios(simulator.system(), &arguments.scenarios, batches);
    summary
}

/// What the threads of a sweep share.
struct RunningSweep<'a> {
    simulator: &'a Simulator,
    arguments: &'a SweepArguments,
    known: &'a KnownFile,
    turns: RunsInTurns<'a>,
    branching: Option<Mutex<Branching<'a>>>,
    live: Mutex<LiveOutput>,
    known_examples: Mutex<KnownExamples<'a>>,
}

/// A run that has a verdict, and is not counted yet.
struct EndedRun<'a> {
    planned: PlannedRun<'a>,
    outcome: Outcome,
    /// `None` also if its cause is known.
    failure: Option<Failure>,
    coverage: Option<Coverage>,
    features: RunFeatures,
    /// See [`branches_until`].
    branches_until: Option<Span>,
    /// See [`behind_assertion`].
    behind: Option<Reached>,
}

impl<'a> NumberedRuns for RunningSweep<'a> {
    type Run = EndedRun<'a>;

    fn run(&self, number: u64) -> Option<EndedRun<'a>> {
        let planned = match self.branching() {
            Some(mut branching) => branching.take(number, &self.turns)?,
            None => self.turns.planned_run(number),
        };
        let covered = OnceLock::new();
        let run = |scenario: &Scenario, seed| {
            let (report, coverage, features) = self.observed_run(scenario, seed);
            let until = self
                .branching
                .as_ref()
                .and_then(|_| branches_until(self.simulator.system(), &planned.source, scenario, &report));
            covered.get_or_init(|| (coverage, features, until));
            report
        };
        let run_again: Runner<'_> =
            &|scenario, seed| self.simulator.execute(RunRequest::new(scenario, seed).repeated()).0;
        let second_run = self.arguments.outcome.verify_determinism.then_some(run_again);
        let (source, seed) = (&*planned.source, planned.seed);
        let outcome = self.known.restore_listed_failure(run_seed(source, seed, second_run, &run));
        let failure = Failure::of(source.name(), source.argument(), seed, &outcome);
        // A scheduler may send SIGTERM to the process of `--system` too. Its end is no failure of the system.
        if outcome.is_interrupted() || failure.is_some() && interrupt::is_terminated() {
            return None;
        }
        let failure =
            failure.filter(|_| !matches!(&outcome, Outcome::Finished(report) if self.known.covers(report)));
        let behind =
            behind_assertion(self.simulator, source, &outcome).filter(|_| !interrupt::is_terminated());
        let (coverage, mut features, until) = covered.into_inner().unwrap_or_default();
        // A second run may have differed from the first.
        let branches_until = until.filter(|_| matches!(outcome, Outcome::Finished(_)));
        // The sweep has counted the parent of a branch that it has planned itself, but not that of one which the user has named.
        if let Some(point) = source.branch_point().filter(|_| matches!(planned.source, Cow::Owned(_))) {
            features.keep_after(Time::ZERO + point.at);
        }
        Some(EndedRun { planned, outcome, failure, behind, coverage, features, branches_until })
    }

    fn has_failed(run: &EndedRun<'a>) -> bool {
        run.failure.is_some()
    }

    fn show(&self, run: &EndedRun<'a>, failed: u64, will_count: bool) {
        let mut live = self.live();
        match &run.failure {
            Some(failure) if will_count => live.announce(failure, &run.outcome),
            Some(_) => live.announce_wait(),
            None => {}
        }
        live.advance(failed);
    }
}

impl<'a> RunningSweep<'a> {
    fn observed_run(&self, scenario: &Scenario, seed: u64) -> (RunReport, Option<Coverage>, RunFeatures) {
        let is_covered = self.arguments.coverage;
        // A recording would make the hosts of a system file send all lines of their logs.
        if is_covered && !self.simulator.system().is_file() {
            let (report, coverage) = Coverage::of_new_run(self.simulator, scenario, seed);
            return (report, Some(coverage), RunFeatures::default());
        }
        let collected =
            if self.arguments.branch { CollectedFeatures::AlsoAfterFault } else { CollectedFeatures::First };
        let (report, mut recording) =
            self.simulator.execute(RunRequest::new(scenario, seed).for_sweep(collected, is_covered));
        let InternalRecording { records, features, .. } = recording.internal_mut();
        let records = &mut records.iter().map(|(_, record)| record);
        let coverage = is_covered.then(|| Coverage::of_records(&report, records));
        (report, coverage, std::mem::take(features))
    }

    /// Counts a run. A failure that is not known is recorded and saved, and `recording` says how if its cause is new.
    fn count(
        &self,
        EndedRun { planned: PlannedRun { position, source, seed }, outcome, coverage, behind, .. }: EndedRun<
            'a,
        >,
        recording: ProcessUse,
        summary: &mut Summary,
        failures: &mut FailuresByCause<'a>,
        output: &mut Output,
    ) -> io::Result<()> {
        summary.branches.iter_mut().for_each(|count| *count += u64::from(source.branch_point().is_some()));
        let mut run = ExaminedRun::unrecorded(self.simulator, (source, seed), outcome);
        if let Some(behind) = &behind {
            summary.reached.add(behind);
        }
        if let Some((all, own)) = summary.coverage.as_mut().zip(coverage) {
            all.add(own);
        }
        if let Outcome::Finished(report) = &run.outcome
            && self.known.covers(report)
        {
            summary.count_known_run(position, &run.source, report);
            self.arguments.outcome.format.reporter().known_run(output, &run)?;
            self.known_examples.lock().expect(NEVER_POISONED).add(run, summary);
            return Ok(());
        }
        save_first(&mut run, &self.arguments.outcome.out);
        if let (Some(failure), Outcome::Finished(report)) = (run.failure(), &run.outcome) {
            self.live().announce(failure, &run.outcome);
            let process_use = if failures.has_new_cause(&run) {
                recording
            } else {
                ProcessUse::KeptOutputs { seed, fingerprint: report.fingerprint }
            };
            let repeated = repeated(&run, process_use);
            // The failure was found before SIGTERM, which may have ended the process of its repetition.
            if repeated.recording.is_some() || !interrupt::is_terminated() {
                run = repeated;
            }
        }
        // The repetition may have given it another cause.
        if let Some(failure) = run.failure() {
            self.live().announce(failure, &run.outcome);
        }
        save(&mut run, &self.arguments.outcome.out);
        self.arguments.outcome.format.reporter().swept_run(output, &run)?;
        summary.count_run(position, (run.source.argument(), seed), &run.outcome);
        let goes_on = summary.tally.failed() < self.arguments.max_failures.get()
            && summary.tally.runs < summary.planned;
        if goes_on && failures.has_new_cause(&run) && has_slow_runs(self.simulator) {
            self.live().announce_saved(&run);
        }
        failures.add(position, run);
        Ok(())
    }

    fn branching(&self) -> Option<MutexGuard<'_, Branching<'a>>> {
        self.branching.as_ref().map(|branching| branching.lock().expect(NEVER_POISONED))
    }

    fn live(&self) -> MutexGuard<'_, LiveOutput> {
        self.live.lock().expect(NEVER_POISONED)
    }
}

/// Repeats the smallest run of a cause, and saves it with its stderr; `None` after a signal, which may have ended the process too,
/// and if the run differs without being called nondeterministic.
fn record_smallest<'a>(run: &ExaminedRun<'a>, arguments: &SweepArguments) -> Option<ExaminedRun<'a>> {
    let is_interrupted = || interrupt::watch().load(Ordering::SeqCst);
    if is_interrupted() {
        return None;
    }
    let mut again = repeated(run, ProcessUse::Any);
    let has_differed = matches!(again.outcome, Outcome::Finished(_))
        && (again.outcome != run.outcome || again.recording.is_none());
    if is_interrupted() || has_differed {
        return None;
    }
    save(&mut again, &arguments.outcome.out);
    Some(again)
}

fn repeated<'a>(run: &ExaminedRun<'a>, process_use: ProcessUse) -> ExaminedRun<'a> {
    let mut again =
        ExaminedRun::unrecorded(run.simulator, (run.source.clone(), run.seed), run.outcome.clone());
    again.record(process_use, WHOLE_HISTORY);
    if !again.awaits_slow_controls() {
        again.add_controls();
    }
    again
}

const NEVER_POISONED: &str = "nothing panics while it holds the lock";
