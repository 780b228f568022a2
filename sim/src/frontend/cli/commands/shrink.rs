//! `seaworthy shrink`: finds a small scenario that still fails in the same way.

use crate::base::program::program;
use crate::engine::run::Simulator;
use crate::frontend::cli::arguments::{ShrinkArguments, ShrinkLimits};
use crate::frontend::cli::formats::human_output::{counted, grouped};
use crate::frontend::cli::formats::progress::Spinner;
use crate::frontend::cli::inputs::{NamedRun, find_failure};
use crate::frontend::cli::output_file::OutputKind;
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::GOOD;
use crate::frontend::cli::{Error, Exit, Output, threads};
use crate::output::artifact::shell_quoted;
use crate::search::shrink::{Options, Progress, ShrinkError, ShrunkScenario, shrink as shrink_scenario};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Shrinks a saved failure, or the run of a scenario with a seed.
pub(crate) fn shrink(
    simulator: &Simulator,
    arguments: &ShrinkArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    let failure = find_failure(simulator, "shrink", &arguments.failure)?;
    let interrupted = interrupt::watch_and_end_long_runs();
    let shrunk = match shrink_failure(simulator, &failure, &arguments.limits, interrupted) {
        Ok(shrunk) => shrunk,
        Err(ShrinkError::Stopped) if interrupted.load(Ordering::Relaxed) => return Ok(Exit::Interrupted),
        Err(error) => return Err(Error::Input(error.to_string())),
    };
    crate::frontend::cli::inputs::saved_shrink_result::save(
        simulator,
        &arguments.failure,
        &failure,
        &shrunk,
        &arguments.limits,
    );
    write(arguments, &shrunk, output)?;
    output.flush()?;
    Ok(if interrupted.load(Ordering::Relaxed) { Exit::Interrupted } else { Exit::Ok })
}

/// Looks for a smaller scenario, and shows the progress.
pub(crate) fn shrink_failure(
    simulator: &Simulator,
    failure: &NamedRun,
    limits: &ShrinkLimits,
    interrupted: &AtomicBool,
) -> Result<ShrunkScenario, ShrinkError> {
    let started = Instant::now();
    let budget = Duration::from(limits.budget);
    let spinner = Mutex::new(Spinner::new());
    let options = Options {
        simulator,
        jobs: threads(limits.jobs),
        candidates: limits.candidates.get(),
        stop: &|| interrupted.load(Ordering::Relaxed) || budget <= started.elapsed(),
        progress: &|progress| spinner.lock().expect("no update panics").update(&line(progress)),
    };
    let shrunk = shrink_scenario(&failure.scenario, failure.seed, &options);
    spinner.into_inner().expect("no update panics").finish();
    shrunk
}

fn line(progress: &Progress) -> String {
    format!("{}: {} after {} candidates", progress.stage, progress.size, grouped(progress.candidates))
}

/// Writes the scenario to the file or to stdout, and describes it on stderr.
fn write(arguments: &ShrinkArguments, shrunk: &ShrunkScenario, output: &mut Output) -> Result<(), Error> {
    let text = shrunk.scenario.to_short_json();
    let ShrunkScenario { failure, size, candidates, any_seed, seed, stopped, .. } = shrunk;
    let which_seeds = if *any_seed { "with any seed".to_owned() } else { format!("with seed {seed}") };
    let end = if *stopped { ", stopped early" } else { "" };
    anstream::eprintln!(
        "{GOOD}shrunk{GOOD:#} to {size}; {failure} {which_seeds} ({} tried{end})",
        counted(*candidates, "candidate"),
    );
    match arguments.output.as_ref().filter(|path| *path != "-") {
        None => output.text(text.as_bytes())?,
        Some(path) => {
            OutputKind::ShrunkScenario.write(path, &text)?;
            let file = shell_quoted(&path.to_string_lossy());
            output.line(format_args!("Replay:  {} replay {file} --seed {seed}", program()))?;
            output
                .line(format_args!("View:    {} replay {file} --seed {seed} --html run.html", program()))?;
            output.line(format_args!("Keep:    {} keep {file} --seed {seed}", program()))?;
        }
    }
    Ok(())
}
