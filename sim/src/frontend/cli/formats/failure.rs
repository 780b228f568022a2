//! Counts the outcome of a run, and prints the lines about a failure in colour.

use crate::engine::report::RunReport;
use crate::engine::run::Simulator;
use crate::engine::trace::Recording;
use crate::frontend::cli::terminal::output::{BAD, Output, is_quiet};
use crate::search::sweep::{
    ExaminedRun, Failure, Outcome, Panic, Source, Summary, explanation, panic_report,
};
use std::io;
use std::path::Path;

/// An outcome that was counted, and saved if it is a failure.
pub(crate) struct ProcessedOutcome {
    pub(crate) run: ExaminedRun,
    /// How the run failed; `None` if it did not.
    pub(crate) failure: Option<Failure>,
}

/// Examines an outcome of the batch at `position` as [`ExaminedRun::new`] does, saves it and counts it.
pub(crate) fn process_outcome(
    simulator: &Simulator,
    summary: &mut Summary,
    (position, source, seed): (usize, &Source, u64),
    outcome: Outcome,
    out: &Path,
    record: bool,
) -> ProcessedOutcome {
    save_and_count(
        summary,
        position,
        source,
        ExaminedRun::new(simulator, (source, seed), outcome, record),
        out,
    )
}

/// Saves a run if it has failed, and counts it.
pub(crate) fn save_and_count(
    summary: &mut Summary,
    position: usize,
    source: &Source,
    mut run: ExaminedRun,
    out: &Path,
) -> ProcessedOutcome {
    save(&mut run, source, out);
    let failure = summary.count(position, run.seed, &run.outcome);
    let failure = failure.map(|failure| Failure { artifact: run.folder().map(Path::to_owned), ..failure });
    ProcessedOutcome { run, failure }
}

/// Saves a run if it has failed. If it cannot be saved, the reason is printed to stderr.
pub(crate) fn save(run: &mut ExaminedRun, source: &Source, out: &Path) {
    run.save(source, out);
    if let Some(Err(error)) = &run.artifact {
        anstream::eprintln!("{BAD}warning:{BAD:#} the failing run could not be saved: {error}");
    }
}

/// Prints the explanation of a failing run between two empty lines.
pub(crate) fn print_explanation(
    output: &mut Output,
    source: Option<&Source>,
    report: &RunReport,
    recording: &Recording,
) -> io::Result<()> {
    if is_quiet() {
        return Ok(());
    }
    output.line("")?;
    print(output, explanation(source, report, recording))?;
    output.line("")
}

/// Prints [`ExaminedRun::advice`].
pub(crate) fn advise(
    simulator: &Simulator,
    output: &mut Output,
    source: &Source,
    run: &ExaminedRun,
) -> io::Result<()> {
    print(output, run.advice(simulator, source))?;
    output.flush()
}

/// Prints a panic of the simulator or the core.
pub(crate) fn panicked(output: &mut Output, source: &Source, seed: u64, panic: &Panic) -> io::Result<()> {
    print(output, panic_report(source, seed, panic))
}

/// Prints lines. Verdicts and the marked steps of an explanation stand out.
fn print(output: &mut Output, lines: Vec<String>) -> io::Result<()> {
    let stands_out =
        |line: &str| ["*", "PANIC", "NOT DETERMINISTIC"].iter().any(|start| line.starts_with(start));
    lines.into_iter().try_for_each(|line| {
        output.line(if stands_out(&line) { format!("{BAD}{line}{BAD:#}") } else { line })
    })
}
