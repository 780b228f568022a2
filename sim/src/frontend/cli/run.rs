//! `seaworthy run`: one run per scenario.

use super::arguments::{Format, RunArguments, TraceArguments};
use super::failure::{ProcessedOutcome, process_outcome};
use super::output::{is_quiet, note};
use super::{
    Error, Exit, Output, failure, github_output, human_output, interrupt, json_output, junit_output,
    print_warnings,
};
use crate::base::time::Time;
use crate::engine::report::RunReport;
use crate::engine::run::Simulator;
use crate::engine::trace::{Recording, TraceLine};
use crate::output::viewer;
use crate::scenario::Scenario;
use crate::search::sweep::{Batch, Outcome, Seeds, Source, Summary, run_seed};
use std::fs;
use std::sync::atomic::Ordering;
use std::time::Instant;

/// Runs each scenario once. All scenarios are read first, so that a mistake in the last one is reported at once.
pub(super) fn run(
    simulator: &Simulator,
    arguments: &RunArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let format = arguments.outcome.format;
    if arguments.trace.trace && matches!(format, Format::Junit | Format::Github) {
        return Err(Error::Input("--trace needs --format human, json or jsonl".to_owned()));
    }
    let batch = |source: Source| {
        let seeds = Seeds::only(arguments.seed.unwrap_or_else(|| source.first_seed()));
        Batch { source, seeds }
    };
    let sources = sources_to_run(simulator, &arguments.scenarios, &arguments.trace)?;
    let batches: Vec<Batch> = sources.into_iter().map(batch).collect();
    let interrupted = interrupt::watch();
    let started = Instant::now();
    let mut summary = Summary::new(&batches);
    for (position, batch) in batches.iter().enumerate() {
        if interrupted.load(Ordering::Relaxed) {
            summary.interrupted = true;
            break;
        }
        if position > 0 && format == Format::Human {
            output.line("")?;
        }
        run_one(simulator, arguments, position, batch, &mut summary, output)?;
        output.flush()?;
    }
    summary.set_wall_time(started.elapsed());
    match format {
        Format::Human | Format::Json | Format::Jsonl => {}
        Format::Junit => junit_output::write(output, &summary)?,
        Format::Github => github_output::verdict(output, &summary)?,
    }
    output.flush()?;
    Ok(Exit::from(&summary))
}

/// The scenarios that `names` stand for. Prints the warnings about their files.
pub(super) fn sources_to_run(
    simulator: &Simulator,
    names: &[String],
    trace: &TraceArguments,
) -> Result<Vec<Source>, Error> {
    let found = names.iter().map(|name| Source::find_all(name, simulator.system()));
    let sources = found.collect::<Result<Vec<_>, _>>()?.concat();
    if trace.html.is_some() && sources.len() > 1 {
        return Err(Error::Input("--html shows a single run: name only one scenario".to_owned()));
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
    let (seed, format) = (seeds.at(0), arguments.outcome.format);
    let started = Instant::now();
    let run_again = |scenario: &Scenario, seed| simulator.run_again(scenario, seed);
    let outcome = run_seed(
        source,
        seed,
        arguments.outcome.verify_determinism.then_some(&run_again),
        &|scenario, seed| simulator.run(scenario, seed),
    );
    let wall = started.elapsed();
    let record = arguments.trace.trace || arguments.trace.html.is_some();
    let processed = process_outcome(
        simulator,
        summary,
        (position, source, seed),
        outcome,
        &arguments.outcome.out,
        record,
    );
    if let Some(recording) = processed.recording.as_ref().filter(|_| arguments.trace.trace) {
        print_trace(&arguments.trace, format, &recording.trace, output)?;
    }
    match (format, &processed.failure) {
        (Format::Human, _) => print_outcome(simulator, arguments, (source, seed), &processed, output)?,
        (Format::Json | Format::Jsonl, _) => json_output::run(output, &processed, Some(wall))?,
        (Format::Github, Some(failure)) => github_output::error(output, source.file(), failure)?,
        (Format::Github, None) | (Format::Junit, _) => {}
    }
    if format != Format::Human && processed.failure.is_some() {
        failure::advise(simulator, &mut Output::stderr(), source, seed, &processed)?;
    }
    if let (Outcome::Finished(report), Some(recording)) = (&processed.outcome, &processed.recording) {
        write_page(&arguments.trace, &source.scenario(seed), report, recording)?;
    }
    summary.failures.extend(processed.failure);
    Ok(())
}

/// Prints the outcome of a run as text for people.
fn print_outcome(
    simulator: &Simulator,
    arguments: &RunArguments,
    (source, seed): (&Source, u64),
    processed: &ProcessedOutcome,
    output: &mut Output,
) -> Result<(), Error> {
    if let Outcome::Finished(report) = &processed.outcome {
        human_output::run(output, report)?;
        if matches!(source, Source::Generated { .. }) && !is_quiet() {
            human_output::swarm_features(output, &source.scenario(seed))?;
        }
        if let Some(recording) = processed.recording.as_ref().filter(|_| !arguments.trace.trace)
            && processed.failure.is_some()
        {
            failure::print_explanation(output, Some(source), report, recording)?;
        }
    }
    if processed.failure.is_some() {
        failure::advise(simulator, output, source, seed, processed)?;
    }
    Ok(())
}

/// Writes the HTML page of a run, if `--html` is given.
pub(super) fn write_page(
    arguments: &TraceArguments,
    scenario: &Scenario,
    report: &RunReport,
    recording: &Recording,
) -> Result<(), Error> {
    let Some(path) = &arguments.html else { return Ok(()) };
    fs::write(path, viewer::page(scenario, report, recording))
        .map_err(|error| Error::Input(format!("cannot write {}: {error}", path.display())))?;
    note(format_args!("wrote {}; open it in a browser", path.display()));
    Ok(())
}

/// Prints the selected part of a trace, as text or as JSON.
pub(super) fn print_trace(
    arguments: &TraceArguments,
    format: Format,
    trace: &[TraceLine],
    output: &mut Output,
) -> Result<(), Error> {
    let wanted = |line: &&TraceLine| {
        arguments.until.is_none_or(|until| line.at <= Time::ZERO + until)
            && arguments.node.is_none_or(|node| line.node == Some(node))
    };
    for line in trace.iter().filter(wanted) {
        match format {
            Format::Human => output.line(human_output::trace_line(line))?,
            _ => json_output::trace_line(output, line)?,
        }
    }
    Ok(())
}
