//! `seaworthy sweep`: runs scenarios and the mix over many seeds.

use crate::base::interruption::end_started_runs;
use crate::engine::report::{VERSION, headline};
use crate::engine::run::{ProcessUse, Simulator};
use crate::engine::trace::RecordingLimit;
use crate::frontend::cli::arguments::SweepArguments;
use crate::frontend::cli::formats::failure::{advise, save};
use crate::frontend::cli::formats::progress::Progress;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{BAD, UNSURE, stderr_line};
use crate::frontend::cli::{Error, Exit, Output, print_skipped, print_warnings, threads};
use crate::scenario::Scenario;
use crate::search::protocol_coverage::Coverage;
use crate::search::sweep::skipped_scenarios::skipped_scenarios;
use crate::search::sweep::{
    Batch, ExaminedRun, FailuresByCause, Mix, Options, Outcome, Plan, PlannedBatch, Runner, ScenarioFigures,
    Source, Summary, bundled_sources, find_sources, runs, sweep_in_turns,
};
use std::io;
use std::ops::{ControlFlow, Range};
use std::sync::Mutex;
use std::sync::atomic::Ordering;

/// Default seeds of each bundled scenario.
const BUNDLED_SEEDS: Range<u64> = 0..20;
/// Default seeds of each scenario that is named on the command line.
const NAMED_SEEDS: Range<u64> = 0..100;
/// Default seeds of the mix.
const SWARM_SEEDS: Range<u64> = 0..1000;
/// Default seeds of everything with `--for`.
const ALL_SEEDS: Range<u64> = 0..u64::MAX;

/// Runs all seeds of all scenarios, and prints a table and a verdict.
pub(crate) fn sweep(
    simulator: &Simulator,
    arguments: &SweepArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let reporter = arguments.outcome.format.reporter();
    let requested = requested(simulator, arguments)?;
    let batch = |(source, seeds): &(Source, _)| Batch::new(source.clone(), seeds, arguments.shard);
    let batches: Vec<Batch> = requested.iter().map(batch).collect();
    if runs(&batches) == 0 {
        let shard = arguments.shard.map_or_else(String::new, |shard| format!(" of shard {shard}"));
        stderr_line!("{UNSURE}nothing was run{UNSURE:#}: the range of seeds{shard} is empty");
        // `merge` must be able to tell an empty shard from a lost one.
        if arguments.shard.is_none() || !reporter.is_mergeable() {
            return Ok(Exit::NothingRan);
        }
    }
    let (mut summary, failures) = run_batches(simulator, arguments, &batches, output)?;
    if arguments.time_limit.is_some() && requested.iter().any(|(_, seeds)| *seeds == ALL_SEEDS) {
        // No number of runs was requested, but the verdict must show scenarios that had no turn.
        let planned =
            |(figures, batch): (&ScenarioFigures, &Batch)| figures.tally.runs.max(1).min(batch.seeds.len());
        summary.planned = summary.scenarios.iter().zip(&batches).map(planned).sum();
    }
    let exit = Exit::from(&summary);
    for mut cause in summary.causes() {
        reporter.cause_of_sweep(output, failures.explaining_run(&mut cause), &cause, &summary)?;
    }
    match arguments.shard {
        Some(shard) => reporter.shard(output, plan(simulator, arguments, &requested), shard, summary)?,
        None => reporter.sweep(output, &summary)?,
    }
    output.flush()?;
    Ok(exit)
}

/// Runs the batches until they end or a limit is reached, and reports each outcome. Also returns the failing runs.
fn run_batches<'a>(
    simulator: &'a Simulator,
    arguments: &'a SweepArguments,
    batches: &'a [Batch],
    output: &mut Output,
) -> io::Result<(Summary, FailuresByCause<'a>)> {
    let total = runs(batches);
    let interrupt = interrupt::watch_and_end_long_runs();
    let run_again = |scenario: &Scenario, seed| simulator.run_again(scenario, seed);
    let options = Options {
        jobs: threads(arguments.jobs),
        second_run: arguments.outcome.verify_determinism.then_some(&run_again),
        interrupt,
    };
    let mut summary = Summary::new(batches);
    summary.shard = arguments.shard;
    summary.declare(simulator.system());
    summary.skipped_scenarios = skipped_scenarios(simulator.system(), &arguments.scenarios, batches);
    let progress = Progress::new(arguments.time_limit.is_none().then_some(total), "runs");
    let failures = FailuresByCause::default();
    let mut running =
        RunningSweep { simulator, arguments, batches, output, summary, progress, failures, has_gap: false };
    let mut written = Ok(());
    let covered = Mutex::new(Coverage::default());
    let covering = |scenario: &Scenario, seed: u64| {
        let (report, coverage) = Coverage::measure(simulator, scenario, seed);
        covered.lock().expect("nothing panics while it holds the lock").add(coverage);
        report
    };
    let runner: Runner<'_> = if arguments.coverage {
        &covering
    } else {
        &|scenario, seed| simulator.run_keeping_outputs(scenario, seed)
    };
    sweep_in_turns(batches, options, runner, &mut |position, seed, outcome| {
        let flow = running.log(position, seed, outcome).unwrap_or_else(|error| {
            written = Err(error);
            ControlFlow::Break(())
        });
        if flow.is_break() {
            end_started_runs();
        }
        flow
    });
    written?;
    let RunningSweep { mut summary, progress, mut failures, .. } = running;
    failures.finish(&mut summary, |run| record_smallest(run, arguments));
    summary.hash_in_order();
    summary.interrupted = interrupt.load(Ordering::Relaxed) && summary.tally.runs < total;
    summary.set_wall_time(progress.finish());
    let covered = covered.into_inner().expect("nothing panics while it holds the lock");
    summary.coverage = arguments.coverage.then_some(covered);
    crate::frontend::cli::formats::marks_output::warn_of_unused(&summary, batches, 0..batches.len());
    Ok((summary, failures))
}

/// Repeats the smallest run of a cause, and saves it with its stderr; `None` after a signal, which may have ended the process too.
fn record_smallest<'a>(run: &ExaminedRun<'a>, arguments: &SweepArguments) -> Option<ExaminedRun<'a>> {
    let is_interrupted = || interrupt::watch().load(Ordering::SeqCst);
    if is_interrupted() {
        return None;
    }
    let mut again = ExaminedRun::unrecorded(run.simulator, (run.source, run.seed), run.outcome.clone());
    again.record(ProcessUse::Any, RecordingLimit::WHOLE_HISTORY);
    if is_interrupted() {
        return None;
    }
    save(&mut again, &arguments.outcome.out);
    Some(again)
}

/// The scenarios and seeds of all shards. Reads all scenarios, so that a mistake is reported before the first run.
fn requested(simulator: &Simulator, arguments: &SweepArguments) -> Result<Vec<(Source, Range<u64>)>, Error> {
    let by_default = arguments.scenarios.is_empty();
    let injects = !arguments.inject.bugs.is_empty();
    let (sources, seeds) = if by_default {
        let mut sources = bundled_sources(simulator.system())?;
        // The scenarios that test the checkers say nothing about another bug.
        sources.retain(|source| !injects || !source.tests_checkers());
        (sources, BUNDLED_SEEDS)
    } else {
        let find = if injects { Source::find_all } else { find_sources };
        let found = arguments
            .scenarios
            .iter()
            .map(|argument| find(argument, simulator.system()).inspect(|_| print_skipped(argument)));
        (found.collect::<Result<Vec<_>, _>>()?.concat(), NAMED_SEEDS)
    };
    let default = |seeds| if arguments.time_limit.is_some() { ALL_SEEDS } else { seeds };
    let seeds = arguments.seeds.clone().unwrap_or(default(seeds));
    let mut all: Vec<_> =
        sources.into_iter().inspect(print_warnings).map(|source| (source, seeds.clone())).collect();
    let swarm = (by_default && !arguments.no_swarm).then_some(default(SWARM_SEEDS));
    if let Some(seeds) = arguments.swarm_seeds.clone().or(swarm) {
        all.extend(Mix::random(simulator.system()).into_parts(seeds));
    }
    all.retain(|(source, seeds)| !seeds.is_empty() || !source.listed_seeds().is_empty());
    all.into_iter().map(|(source, seeds)| Ok((arguments.inject.apply(simulator, source)?, seeds))).collect()
}

fn plan(simulator: &Simulator, arguments: &SweepArguments, requested: &[(Source, Range<u64>)]) -> Plan {
    Plan {
        version: VERSION.to_owned(),
        system: simulator.system().name_with_unchecked(),
        verify_determinism: arguments.outcome.verify_determinism,
        coverage: arguments.coverage,
        time_limit: arguments.time_limit,
        batches: requested.iter().map(|(source, seeds)| PlannedBatch::new(source, seeds)).collect(),
    }
}

/// Counts and reports the outcomes of a sweep.
struct RunningSweep<'a, 'o> {
    simulator: &'a Simulator,
    arguments: &'a SweepArguments,
    batches: &'a [Batch],
    output: &'o mut Output,
    summary: Summary,
    progress: Progress,
    failures: FailuresByCause<'a>,
    /// Whether a signal has ended a run. Later runs are not counted, because `merge` needs the seeds without a gap.
    has_gap: bool,
}

impl RunningSweep<'_, '_> {
    /// Counts an outcome. A failure is recorded and saved. If its cause is new, it gets a new process, and is announced.
    fn log(&mut self, position: usize, seed: u64, outcome: Outcome) -> io::Result<ControlFlow<()>> {
        let source = &self.batches[position].source;
        self.has_gap |= outcome.is_interrupted();
        let mut run = ExaminedRun::unrecorded(self.simulator, (source, seed), outcome);
        let has_failed = run.failure().is_some();
        if self.failures.has_new_cause(&run) {
            run.record(ProcessUse::NewToRecord, RecordingLimit::WHOLE_HISTORY);
        } else if has_failed && let Outcome::Finished(report) = &run.outcome {
            let kept = ProcessUse::KeptOutputs { seed, fingerprint: report.fingerprint };
            run.record(kept, RecordingLimit::WHOLE_HISTORY);
        }
        // A scheduler may send SIGTERM to the process of `--system` too. Its end is no failure of the system.
        if has_failed && interrupt::is_terminated() {
            return Ok(ControlFlow::Break(()));
        }
        if self.has_gap {
            if has_failed {
                save(&mut run, &self.arguments.outcome.out);
                stderr_line!("{}", announcement(source, seed, &run.outcome));
                advise(&mut Output::stderr(), &run)?;
            }
            return Ok(ControlFlow::Continue(()));
        }
        if self.failures.has_new_cause(&run) {
            self.progress.print(&announcement(source, seed, &run.outcome));
        }
        save(&mut run, &self.arguments.outcome.out);
        self.arguments.outcome.format.reporter().swept_run(self.output, &run)?;
        self.summary.count_run(position, seed, &run.outcome);
        self.failures.add(position, run);
        let failed = self.summary.tally.failed();
        self.progress.advance(failed);
        let has_time = self.arguments.time_limit.is_none_or(|limit| self.progress.elapsed() < limit.into());
        Ok(if has_time && failed < self.arguments.max_failures.get() {
            ControlFlow::Continue(())
        } else {
            ControlFlow::Break(())
        })
    }
}

/// One line about a failure, as soon as it happens. The details are printed at the end.
fn announcement(source: &Source, seed: u64, outcome: &Outcome) -> String {
    let what = match outcome {
        Outcome::Finished(report) => {
            let (word, rest) = headline(report);
            format!("{BAD}{word}{BAD:#} {}", rest.lines().next().unwrap_or_default())
        }
        Outcome::Differed { .. } => format!("{BAD}NOT DETERMINISTIC{BAD:#}"),
        Outcome::Panicked(panic) => format!("{BAD}PANIC{BAD:#} {panic}"),
    };
    format!("{} seed {seed}: {what}", source.argument())
}
