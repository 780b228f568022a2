//! Saves failing runs, and prints their verdicts, explanations and warnings for the commands that make runs.

use super::human_output::verdict_and_identity;
use crate::frontend::cli::terminal::interrupt::is_interrupted;
use crate::frontend::cli::terminal::output::{
    BAD, Output, UNSURE, is_quiet, note, print_diagnostics, stderr_line,
};
use seaworthy_engine::base::execution::catch_panic::Panic;
use seaworthy_engine::engine::report::{RunReport, Verdict};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::output::artifact::long_runs::is_long;
use seaworthy_search::output::explanation::Explanation;
use seaworthy_search::scenarios::journal;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{
    Batch, ExaminedRun, Failure, KnownFile, Outcome, Source, Summary, SuspectSources, explanation,
    has_slow_controls, has_slow_runs, panic_report,
};
use std::io;
use std::ops::Range;
use std::path::Path;

/// Saves a run if it has failed. If it cannot be saved, the reason is printed to stderr.
pub(crate) fn save(run: &mut ExaminedRun<'_>, out: &Path) {
    run.save(out);
    journal::add_failure(|| run.failure().map(Failure::journal_entry));
    warn_if_unsaved(run);
}

/// Saves a run with a known cause. It stays out of the journal, which lists new failures.
pub(crate) fn save_known(run: &mut ExaminedRun<'_>, out: &Path) {
    run.save(out);
    warn_if_unsaved(run);
}

fn warn_if_unsaved(run: &ExaminedRun<'_>) {
    if let Some(Err(error)) = &run.artifact {
        stderr_line!("{BAD}warning:{BAD:#} the failing run could not be saved: {error}");
    }
}

/// Saves a run for each new suspect. After an interruption, the rest stay unsaved, and must be replayed by seed.
pub(crate) fn save_suspects(
    sources: &SuspectSources,
    simulator: &Simulator,
    summary: &mut Summary,
    out: &Path,
) {
    summary.mark_known_suspects();
    for warning in sources.save(simulator, summary, out, &is_interrupted) {
        stderr_line!("{BAD}warning:{BAD:#} {warning}");
    }
}

/// Prints the warnings about the ids in the `--known` file.
pub(crate) fn warn_of_known(known: &KnownFile, summary: &Summary) {
    for warning in known.warnings(&summary.failures) {
        stderr_line!("{UNSURE}warning:{UNSURE:#} {warning}");
    }
}

/// Warns of the rules and actions that had no effect in any run, for the batches at these positions.
pub(crate) fn warn_of_unused(summary: &Summary, batches: &[Batch], positions: Range<usize>) {
    for position in positions {
        if let Some(warnings) = summary.unused_warnings(position, &batches[position].source) {
            print_diagnostics(&warnings);
        }
    }
}

/// Saves a slow or long run before it is repeated, because the user may give up or memory may run out during that.
/// [`save`] completes the folder later, and reports any error.
pub(crate) fn save_early_if_slow(run: &mut ExaminedRun<'_>, out: &Path) {
    if has_slow_runs(run.simulator) || matches!(&run.outcome, Outcome::Finished(report) if is_long(report)) {
        run.save(out);
    }
}

/// Prints the verdict of a failing run to stderr, for when it is not the next thing on stdout.
pub(crate) fn announce_failure(report: &RunReport) -> io::Result<()> {
    match report.verdict {
        Verdict::Violation | Verdict::Expectation => verdict_and_identity(&mut Output::stderr(), report),
        Verdict::Ok | Verdict::Cutoff => Ok(()),
    }
}

/// Prints a run's violation immediately, if its report has to wait for slow control runs.
pub(crate) fn announce_controls(simulator: &Simulator, scenario: &Scenario, report: &RunReport) {
    if let Some(found) = &report.violation
        && has_slow_controls(simulator, scenario, report)
    {
        let property = found.property.to_string();
        note(format_args!(
            "the run violates {property} at {}; repeating it to see which faults it depends on",
            found.at.since_start()
        ));
    }
}

/// Makes the control runs for a run that is already saved, and saves it again. Returns the new lines of its explanation.
pub(crate) fn finish_controls(run: &mut ExaminedRun<'_>, out: &Path) -> Vec<String> {
    if !run.awaits_slow_controls() || is_interrupted() {
        return Vec::new();
    }
    let name = format!("{} seed {}", run.source.argument(), run.seed);
    note(format_args!("{name} is saved; Ctrl-C skips the control runs that follow"));
    let notes = run.add_late_controls(is_interrupted);
    if notes.is_empty() {
        return Vec::new();
    }
    save(run, out);
    let lines = Explanation { notes, ..Explanation::default() }.text_lines();
    [vec![format!("More about {name}:")], lines, vec![String::new()]].concat()
}

/// Prints the explanation of a failing run between two empty lines.
pub(crate) fn print_explanation(
    output: &mut Output,
    source: Option<&Source>,
    explained: &Explanation,
    recording: &Recording,
) -> io::Result<()> {
    if is_quiet() {
        return Ok(());
    }
    output.line("")?;
    print(output, explanation(source, explained, recording))?;
    output.line("")
}

/// Prints [`ExaminedRun::advice`].
pub(crate) fn advise(output: &mut Output, run: &ExaminedRun<'_>) -> io::Result<()> {
    print(output, run.advice())?;
    output.flush()
}

/// Prints a panic of the simulator or the core.
pub(crate) fn panicked(output: &mut Output, source: &Source, seed: u64, panic: &Panic) -> io::Result<()> {
    print(output, panic_report(source, seed, panic))
}

/// Prints lines. Verdicts and the marked steps of an explanation stand out.
pub(crate) fn print(output: &mut Output, lines: Vec<String>) -> io::Result<()> {
    let stands_out =
        |line: &str| ["*", "PANIC", "NOT DETERMINISTIC"].iter().any(|start| line.starts_with(start));
    lines.into_iter().try_for_each(|line| {
        output.line(if stands_out(&line) { format!("{BAD}{line}{BAD:#}") } else { line })
    })
}
