//! Handling of a failure: saves the run, and prints its explanation and the commands with which to examine it.

use super::output::{BAD, FAINT, Output, is_quiet};
use super::{Exit, human_output};
use crate::engine::report::{RunReport, run_identity};
use crate::engine::run::Simulator;
use crate::engine::trace::Recording;
use crate::output::artifact::{Capture, capture, compare_traces, next_commands};
use crate::output::explanation::explain;
use crate::search::sweep::{
    Failure, Outcome, Panic, Source, Summary, catch_panic, difference, replay_command, verify_command,
};
use std::io;
use std::path::{Path, PathBuf};

/// An outcome that was counted, and saved if it is a failure.
pub(super) struct ProcessedOutcome {
    pub(super) outcome: Outcome,
    /// How the run failed; `None` if it did not.
    pub(super) failure: Option<Failure>,
    /// Trace and history of the run, if it failed or they were requested.
    pub(super) recording: Option<Recording>,
}

/// Counts an outcome of the batch at `position`. A failing run is repeated with recording, and saved below `out`; with
/// `record` every run is repeated. If the repeated run differs or panics, that is the outcome that counts.
pub(super) fn process_outcome(
    simulator: &Simulator,
    summary: &mut Summary,
    (position, source, seed): (usize, &Source, u64),
    outcome: Outcome,
    out: &Path,
    record: bool,
) -> ProcessedOutcome {
    let (mut outcome, mut recording, mut artifact) = (outcome, None, None);
    if let Outcome::Finished(report) = &outcome {
        let again = match Exit::from(report.verdict) {
            Exit::Failed => Some(save(simulator, out, source, report)),
            _ => record.then(|| recorded(simulator, source, report).map(|recording| (recording, None))),
        };
        match again {
            Some(Ok((recorded, saved))) => (recording, artifact) = (Some(recorded), saved),
            Some(Err(worse)) => outcome = *worse,
            None => {}
        }
    }
    let mut failure = summary.count(position, seed, &outcome);
    if let Some(failure) = &mut failure {
        failure.artifact = artifact;
    }
    ProcessedOutcome { outcome, failure, recording }
}

/// Repeats a failing run with recording, and saves it. If it cannot be saved, the reason is printed to stderr.
fn save(
    simulator: &Simulator,
    out: &Path,
    source: &Source,
    report: &RunReport,
) -> Result<(Recording, Option<PathBuf>), Box<Outcome>> {
    match catch_panic(|| {
        capture(out, &source.scenario(report.seed), report, &|scenario, seed| {
            simulator.run_recorded(scenario, seed)
        })
    }) {
        Err(panic) => Err(Box::new(Outcome::Panicked(panic))),
        Ok(Capture::Differed { report: second, .. }) => Err(differed(report, second)),
        Ok(Capture::Same { recording, artifact }) => {
            let artifact = artifact.inspect_err(|error| {
                anstream::eprintln!("{BAD}warning:{BAD:#} the failing run could not be saved: {error}");
            });
            Ok((recording, artifact.ok()))
        }
    }
}

/// Repeats a run with recording.
fn recorded(simulator: &Simulator, source: &Source, report: &RunReport) -> Result<Recording, Box<Outcome>> {
    match catch_panic(|| simulator.run_recorded(&source.scenario(report.seed), report.seed)) {
        Err(panic) => Err(Box::new(Outcome::Panicked(panic))),
        Ok((second, _)) if second != *report => Err(differed(report, Box::new(second))),
        Ok((_, recording)) => Ok(recording),
    }
}

fn differed(first: &RunReport, second: Box<RunReport>) -> Box<Outcome> {
    Box::new(Outcome::Differed { first: Box::new(first.clone()), second })
}

/// Prints the explanation of a failing run between two empty lines.
pub(super) fn print_explanation(
    output: &mut Output,
    source: Option<&Source>,
    report: &RunReport,
    recording: &Recording,
) -> io::Result<()> {
    if is_quiet() {
        return Ok(());
    }
    output.line("")?;
    if let Some(place) = recording.missed.as_ref().and_then(|missed| source?.place_of(missed)) {
        output.line(format_args!("  {place}:"))?;
    }
    for line in explain(report, recording) {
        output.line(if line.starts_with('*') { format!("{BAD}{line}{BAD:#}") } else { line })?;
    }
    output.line("")
}

/// Prints the commands with which to examine a failure. If the run panicked or was not deterministic, prints that
/// first.
pub(super) fn advise(
    simulator: &Simulator,
    output: &mut Output,
    source: &Source,
    seed: u64,
    processed: &ProcessedOutcome,
) -> io::Result<()> {
    let artifact = processed.failure.as_ref().and_then(|failure| failure.artifact.as_deref());
    match (&processed.outcome, artifact) {
        (Outcome::Finished(report), Some(artifact)) => next_commands(artifact, report)
            .into_iter()
            .try_for_each(|(what, command)| output.line(format_args!("{what:8} {command}")))?,
        (Outcome::Finished(_), None) => {
            output.line(format_args!("Replay:  {}", replay_command(source.argument(), seed)))?;
        }
        (Outcome::Differed { first, second }, _) => {
            not_deterministic(simulator, output, source, first, second)?
        }
        (Outcome::Panicked(panic), _) => panicked(output, source, seed, panic)?,
    }
    output.flush()
}

/// Prints a panic of the simulator or the core.
pub(super) fn panicked(output: &mut Output, source: &Source, seed: u64, panic: &Panic) -> io::Result<()> {
    output.line(format_args!("{BAD}PANIC{BAD:#} in the simulator or the core: {panic}"))?;
    output.line(format_args!("{FAINT}seed {seed} · scenario {}{FAINT:#}", source.name()))?;
    output.line(format_args!("Replay:  {}", replay_command(source.argument(), seed)))
}

/// Prints that a run is not deterministic, and the first event at which two recorded runs differ.
fn not_deterministic(
    simulator: &Simulator,
    output: &mut Output,
    source: &Source,
    first: &RunReport,
    second: &RunReport,
) -> io::Result<()> {
    output.line(format_args!("{BAD}NOT DETERMINISTIC{BAD:#}: {}", difference(first, second)))?;
    output.line(format_args!("{FAINT}{}{FAINT:#}", run_identity(first)))?;
    let seed = first.seed;
    match simulator.first_difference(&source.scenario(seed), seed) {
        Some(difference) => output.line(difference)?,
        None => difference_of_traces(simulator, output, source, seed)?,
    }
    output.line(format_args!("Repeat:  {}", verify_command(source.argument(), seed)))
}

fn difference_of_traces(
    simulator: &Simulator,
    output: &mut Output,
    source: &Source,
    seed: u64,
) -> io::Result<()> {
    let traces = catch_panic(|| {
        let scenario = source.scenario(seed);
        let [one, other] = [(); 2].map(|()| simulator.run_recorded(&scenario, seed).1.trace);
        compare_traces(&one, &other)
    });
    match traces {
        Ok(Some(difference)) => human_output::difference(output, &difference),
        Ok(None) => {
            output.line("the traces of two recorded runs are equal: the difference is not in the trace")
        }
        Err(panic) => output.line(format_args!("a recorded run panicked: {panic}")),
    }
}
