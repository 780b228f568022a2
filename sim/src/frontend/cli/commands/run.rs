//! `seaworthy run`: runs each scenario once, with a single seed.

use super::run_page::{RunPage, lasting_argument};
use crate::frontend::cli::arguments::{Format, RunArguments, TraceArguments};
use crate::frontend::cli::formats::failure::{
    announce_controls, announce_failure, finish_controls, print, save, save_early_if_slow, save_suspects,
    warn_of_unused,
};
use crate::frontend::cli::formats::kept_tests::note_single_run;
use crate::frontend::cli::formats::suspects_output;
use crate::frontend::cli::reporter::SingleRun;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{UNSURE, is_quiet, note, stderr_line};
use crate::frontend::cli::{Error, Exit, Output, print_skipped, print_warnings};
use seaworthy_engine::base::execution::interruption::{has_ended_a_run, sparing_runs};
use seaworthy_engine::base::time::Time;
use seaworthy_engine::engine::trace::{Recording, RecordingLimit, TraceLine};
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::output::artifact::long_runs::{WHOLE_HISTORY, WHOLE_TRACE, for_each_line, is_long};
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{
    Batch, ExaminedRun, Outcome, Seeds, Source, Summary, SuspectSources, run_seed,
};
use std::path::Path;
use std::sync::atomic::Ordering;
use std::time::Instant;

/// Runs each scenario once. All scenarios are read first, so that a mistake in the last one is reported at once.
pub(crate) fn run(
    simulator: &Simulator,
    arguments: &RunArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let reporter = arguments.outcome.format.reporter();
    if arguments.trace.trace && reporter.trace_printer().is_none() {
        return Err(Error::Input("--trace needs --format human, json or jsonl".to_owned()));
    }
    let known = arguments.known.read().map_err(Error::Input)?;
    let batch = |source: Source| {
        let seeds = Seeds::only(arguments.seed.unwrap_or_else(|| source.first_seed()));
        Batch { source, seeds }
    };
    let sources = sources_to_run(simulator, &arguments.scenarios, &arguments.trace)?;
    let sources = sources.into_iter().map(|source| arguments.inject.apply(simulator, source));
    let batches = sources.map(|source| source.map(batch)).collect::<Result<Vec<_>, _>>()?;
    let interrupted = interrupt::watch_and_end_long_runs();
    let started = Instant::now();
    let mut summary = Summary::of_system(simulator.system(), &batches, &known);
    summary.fail_on_suspects = arguments.outcome.fail_on_suspects;
    for (position, batch) in batches.iter().enumerate() {
        if interrupted.load(Ordering::Relaxed) {
            summary.interrupted = true;
            break;
        }
        if position > 0 {
            reporter.next_run(output)?;
        }
        run_one(simulator, arguments, position, batch, &mut summary, output)?;
        output.flush()?;
        warn_of_unused(&summary, &batches, position..position + 1);
    }
    summary.interrupted |= has_ended_a_run();
    summary.set_wall_time(started.elapsed());
    summary.mark_known_suspects();
    // A run that the user asked for fails even if its cause is known, so the report doesn't list known causes.
    summary.known_causes.clear();
    reporter.all_single_runs(output, &summary)?;
    output.flush()?;
    Ok(Exit::from(&summary))
}

/// The scenarios that `names` stand for. Prints the warnings about their files.
pub(crate) fn sources_to_run(
    simulator: &Simulator,
    names: &[String],
    trace: &TraceArguments,
) -> Result<Vec<Source>, Error> {
    let found =
        names.iter().map(|name| Source::find_all(name, simulator.system()).inspect(|_| print_skipped(name)));
    let sources = found.collect::<Result<Vec<_>, _>>()?.concat();
    if trace.html.is_some() && sources.len() > 1 {
        return Err(Error::Input("--html shows a single run: specify only one scenario".to_owned()));
    }
    sources.iter().for_each(print_warnings);
    Ok(sources)
}

/// Runs one scenario, counts its outcome, and prints it.
fn run_one(
    simulator: &Simulator,
    arguments: &RunArguments,
    position: usize,
    Batch { source, seeds }: &Batch,
    summary: &mut Summary,
    output: &mut Output,
) -> Result<(), Error> {
    let seed = seeds.at(0);
    let format = arguments.outcome.format;
    let started = Instant::now();
    let outcome = execute(simulator, source, seed, arguments.outcome.verify_determinism);
    if outcome.is_interrupted() {
        print_interruption(source, seed, &outcome);
        return Ok(());
    }
    let wall = started.elapsed();
    let is_traced = arguments.trace.trace;
    let limit = recording_limit(&arguments.trace);
    let is_shown = is_traced || arguments.trace.html.is_some();
    // Explain even an expected violation if this is the only scenario: the user runs a shrunk one to see its explanation.
    let is_explained = summary.scenarios.len() == 1
        && matches!(&outcome, Outcome::Finished(report) if report.violation.is_some());
    // `replay` compares the saved trace with its own, so the saved trace must use the default, shortened values.
    let saved_limit = RecordingLimit { has_whole_values: false, ..limit };
    let record = if is_shown || is_explained { Some(saved_limit) } else { None };
    if let Outcome::Finished(report) = &outcome {
        announce_controls(simulator, &source.scenario(seed), report);
    }
    let unrecorded = || ExaminedRun::unrecorded(simulator, (source, seed), outcome.clone());
    save_early_if_slow(&mut unrecorded(), &arguments.outcome.out);
    let has_shown_verdict = show_verdict_first(arguments, source, &outcome, summary, output)?;
    let mut run = ExaminedRun::without_controls(simulator, (source, seed), outcome.clone(), record);
    // Go back to the original outcome if SIGTERM may have killed the process that was recording the run.
    if run.recording.is_none() && interrupt::is_terminated() {
        run = unrecorded();
    }
    let shows_whole_values = is_shown && limit.has_whole_values && run.recording.is_some();
    let with_whole_values = shows_whole_values.then(|| record_again(simulator, source, seed, limit));
    if is_traced && let Some(recording) = with_whole_values.as_ref().or(run.recording.as_ref()) {
        print_trace(&arguments.trace, format, recording, output)?;
        output.flush()?;
    }
    if !run.awaits_slow_controls() {
        run.add_controls();
    }
    let is_verdict_new = !has_shown_verdict || run.outcome != outcome;
    if let Outcome::Finished(report) = &mut run.outcome {
        summary.conclude(source, report);
        if is_verdict_new {
            format.reporter().verdict_of_single_run(output, report)?;
        }
    }
    save(&mut run, &arguments.outcome.out);
    output.flush()?;
    let suspects = save_suspects_of(&mut run, summary, &arguments.outcome.out);
    summary.count(position, seed, &run.outcome);
    report_with_controls(&mut run, arguments, SingleRun { is_traced, wall }, output)?;
    if format.reporter().explains_causes()
        && let Some(suspects) = suspects
    {
        suspects_output::print_saved(output, &suspects)?;
    }
    write_page(&run, with_whole_values.as_ref().or(run.recording.as_ref()), &arguments.trace)?;
    if let Outcome::Finished(report) = &run.outcome {
        output.flush()?;
        note_single_run(source, report);
    }
    summary.failures.extend(run.failure().cloned());
    Ok(())
}

/// Repeats a run for another recording of it. Signals don't interrupt this.
fn record_again(simulator: &Simulator, source: &Source, seed: u64, limit: RecordingLimit) -> Recording {
    let (_, recording) = sparing_runs(|| {
        simulator.execute(RunRequest::new(&source.scenario(seed), seed).recorded_within(limit))
    });
    recording
}

/// Runs one seed. With `verify_determinism`, it runs the seed twice and compares the results.
fn execute(simulator: &Simulator, source: &Source, seed: u64, verify_determinism: bool) -> Outcome {
    let run = |scenario: &Scenario, seed| simulator.run(scenario, seed);
    let run_again =
        |scenario: &Scenario, seed| simulator.execute(RunRequest::new(scenario, seed).repeated()).0;
    run_seed(source, seed, verify_determinism.then_some(&run_again), &run)
}

/// If a run passed but showed suspects, saves a run for each new suspect, and notes the folders in the report. Returns
/// a summary of just this run.
fn save_suspects_of(run: &mut ExaminedRun<'_>, all: &Summary, out: &Path) -> Option<Summary> {
    let Outcome::Finished(report) = &mut run.outcome else { return None };
    if report.violation.is_some() || report.reached.suspects.ranked.is_empty() {
        return None;
    }
    let mut summary = all.of_one_run(run.source, report);
    let mut sources = SuspectSources::default();
    sources.note(run.source, report);
    save_suspects(&sources, run.simulator, &mut summary, out);
    for (suspect, saved) in report.reached.suspects.ranked.iter_mut().zip(summary.suspects()) {
        suspect.artifact.clone_from(&saved.artifact);
    }
    Some(summary)
}

/// Prints the verdict of a long run before recording it, which is slow. Returns whether the reporter printed it.
fn show_verdict_first(
    arguments: &RunArguments,
    source: &Source,
    outcome: &Outcome,
    summary: &Summary,
    output: &mut Output,
) -> Result<bool, Error> {
    let mut report = match outcome {
        Outcome::Finished(report) if is_long(report) => report.clone(),
        _ => return Ok(false),
    };
    summary.conclude(source, &mut report);
    // Hold the verdict back if a trace follows, because people look for it below the trace.
    if arguments.trace.trace && arguments.outcome.format == Format::Human {
        announce_failure(&report)?;
        return Ok(false);
    }
    arguments.outcome.format.reporter().verdict_of_single_run(output, &report)?;
    output.flush()?;
    Ok(true)
}

/// Finishes the control runs, and prints the report. The explanation must wait for them, because it only blames a fault
/// if the controls show that the failure needs it.
fn report_with_controls(
    run: &mut ExaminedRun<'_>,
    arguments: &RunArguments,
    how: SingleRun,
    output: &mut Output,
) -> Result<(), Error> {
    output.flush()?;
    let findings_of_controls = finish_controls(run, &arguments.outcome.out);
    let reporter = arguments.outcome.format.reporter();
    // A trace takes the place of the explanation, but cannot show what the controls have found.
    if how.is_traced && reporter.explains_causes() && !is_quiet() {
        print(output, findings_of_controls)?;
    }
    reporter.single_run(output, run, how)?;
    Ok(output.flush()?)
}

fn print_interruption(source: &Source, seed: u64, outcome: &Outcome) {
    stderr_line!("{UNSURE}INTERRUPTED{UNSURE:#} {} seed {seed}: the run has no verdict", source.argument());
    if let Outcome::Finished(report) = outcome {
        report.reached.cutoff_detail.iter().for_each(|detail| note(format_args!("  {detail}")));
    }
}

/// How much of a run must be recorded for these options.
pub(crate) fn recording_limit(arguments: &TraceArguments) -> RecordingLimit {
    let limit = if arguments.trace { WHOLE_TRACE } else { WHOLE_HISTORY };
    RecordingLimit { has_whole_values: arguments.whole_values, ..limit }
}

/// Writes the HTML page of a run, if `--html` is given.
fn write_page(
    run: &ExaminedRun<'_>,
    recording: Option<&Recording>,
    trace: &TraceArguments,
) -> Result<(), Error> {
    let (Outcome::Finished(report), Some(recording)) = (&run.outcome, recording) else {
        warn_of_missing_page(trace);
        return Ok(());
    };
    let scenario = &run.source.scenario(run.seed);
    let argument = lasting_argument(run.source);
    RunPage { scenario, report, recording, saved: run.folder(), argument }.write(trace.html.as_deref())
}

pub(super) fn warn_of_missing_page(arguments: &TraceArguments) {
    if let Some(path) = &arguments.html {
        stderr_line!(
            "{UNSURE}warning:{UNSURE:#} {} was not written, because the run was not recorded",
            path.display()
        );
    }
}

/// Prints the selected part of a trace, as text or as JSON.
pub(crate) fn print_trace(
    arguments: &TraceArguments,
    format: Format,
    recording: &Recording,
    output: &mut Output,
) -> Result<(), Error> {
    let wanted = |line: &TraceLine| {
        arguments.until.is_none_or(|until| line.at <= Time::ZERO + until)
            && arguments.node.is_none_or(|node| line.node == Some(node))
    };
    let Some(print_line) = format.reporter().trace_printer() else { return Ok(()) };
    Ok(for_each_line(recording, &mut |line| if wanted(line) { print_line(output, line) } else { Ok(()) })?)
}
