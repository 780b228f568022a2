//! `seaworthy keep`: writes a failure as a regression test.

use super::shrink::{shrink_failure, without_result};
use crate::frontend::cli::arguments::{KeepArguments, ShrinkLimits};
use crate::frontend::cli::formats::progress::Spinner;
use crate::frontend::cli::inputs::{NamedRun, find_failure, saved_shrink_result};
use crate::frontend::cli::output_file::{cannot_create, check_new};
use crate::frontend::cli::terminal::interrupt;
use crate::frontend::cli::terminal::output::{GOOD, UNSURE, stderr_line};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::base::text::program::program;
use seaworthy_engine::base::text::safe_text::{path_argument, portable_path};
use seaworthy_engine::base::time::Span;
use seaworthy_engine::engine::report::Verdict;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::files;
use seaworthy_search::scenarios::{name_for, schema_for};
use seaworthy_search::shrink::{ShrinkError, ShrunkScenario};
use seaworthy_search::simulator::Simulator;
use std::cell::{Cell, RefCell};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;

/// The folder for regression tests, unless another file is named.
const FOLDER: &str = "scenarios/regressions";

/// Shrinks a failure, and writes it as a scenario that must hold.
pub(crate) fn keep(
    simulator: &Simulator,
    arguments: &KeepArguments,
    output: &mut Output,
) -> Result<Exit, Error> {
    if let Some(path) = arguments.output.as_deref().filter(|path| *path != "-") {
        check_new(path)?;
    }
    let failure = find_failure(simulator, "keep", &arguments.failure)?;
    let interrupted = interrupt::watch_and_end_long_runs();
    let Some(scenario) = regression(simulator, &failure, arguments, interrupted)? else {
        return Ok(without_result());
    };
    let exit = if interrupted.load(Ordering::Relaxed) {
        stderr_line!(
            "{UNSURE}INTERRUPTED{UNSURE:#} before the search had ended: the test shows the failure, but could be smaller"
        );
        Exit::Interrupted
    } else {
        Exit::Ok
    };
    if arguments.output.as_ref().is_some_and(|path| path == "-") {
        output.text(scenario.to_short_json().as_bytes())?;
        output.flush()?;
        return Ok(exit);
    }
    let path = create(arguments.output.as_deref(), scenario)?;
    let file = path_argument(&path);
    output.line(format_args!("{GOOD}kept{GOOD:#} as {file}: it fails until the bug is fixed"))?;
    output.line(format_args!("Run:     {} sweep {file}", program()))?;
    if let Some(system) = &simulator.system().type_in_tests {
        let with = if simulator.system().properties.is_empty() { "" } else { ".system(your_system())" };
        let path = portable_path(&path);
        output.line(format_args!("Test:    use seaworthy_sim::prelude::*;"))?;
        output.line(format_args!("         Sweep::<{system}>::file({path:?}){with}.assert_holds();"))?;
    }
    output.flush()?;
    Ok(exit)
}

/// Returns the smallest scenario with this failure, or `None` if the user interrupted the search. A panic is not
/// shrunk. Neither is a missed expectation, because a smaller scenario might still miss it after the fix.
fn regression(
    simulator: &Simulator,
    failure: &NamedRun,
    arguments: &KeepArguments,
    interrupted: &AtomicBool,
) -> Result<Option<Scenario>, Error> {
    let NamedRun { scenario, seed } = failure;
    let started = Instant::now();
    let budget = arguments.limits.budget;
    // Shrinking gets three quarters of the budget. The rest is for finding more seeds that fail.
    let limits = ShrinkLimits { budget: Span(budget.0 / 4 * 3), ..arguments.limits };
    let unshrunk = || Scenario { seeds: vec![*seed], ..scenario.clone() };
    let report = catch_panic(|| simulator.run(scenario, *seed)).ok();
    if report.as_ref().is_some_and(|report| report.verdict == Verdict::Expectation) {
        return Ok(Some(unshrunk()));
    }
    let saved =
        report.and_then(|report| saved_shrink_result::find(simulator, &arguments.failure, failure, &report));
    let shrunk = match saved {
        Some(shrunk) => Ok(shrunk),
        None => shrink_failure(simulator, failure, &limits, interrupted),
    };
    match shrunk {
        Ok(shrunk) => {
            if !shrunk.scenario.injected.is_empty() {
                stderr_line!(
                    "{UNSURE}note:{UNSURE:#} the scenario injects the bug itself, so it will keep failing until you \
                     remove the bug from `injected`"
                );
            }
            Ok(Some(with_seeds(simulator, &shrunk, interrupted, &|| started.elapsed() >= budget.into())))
        }
        Err(ShrinkError::Panics { .. }) => Ok(Some(unshrunk())),
        Err(ShrinkError::Holds { .. }) => {
            Err(Error::Input(format!("there is nothing to keep: the run with seed {seed} does not fail")))
        }
        Err(ShrinkError::Stopped) if interrupted.load(Ordering::Relaxed) => Ok(None),
        Err(error) => Err(Error::Input(error.to_string())),
    }
}

/// Turns a shrunk failure into a regression test, and shows the progress of the search for failing seeds.
fn with_seeds(
    simulator: &Simulator,
    shrunk: &ShrunkScenario,
    interrupted: &AtomicBool,
    is_time_up: &dyn Fn() -> bool,
) -> Scenario {
    let spinner = RefCell::new(Spinner::new());
    let tried = Cell::new(0);
    let ran_out_of_time = Cell::new(false);
    let should_stop = || {
        spinner.borrow_mut().update(&format!("looking for more failing seeds: {} tried", tried.get()));
        tried.set(tried.get() + 1);
        ran_out_of_time.set(is_time_up());
        ran_out_of_time.get() || interrupted.load(Ordering::Relaxed)
    };
    let test = shrunk.regression(simulator, &should_stop);
    spinner.into_inner().finish();
    if ran_out_of_time.get() {
        stderr_line!(
            "{UNSURE}note:{UNSURE:#} --budget ran out during the search for failing seeds; the test lists {}",
            test.seeds.len()
        );
    }
    test
}

/// Writes the scenario to a new file, and returns the file's path. The scenario is renamed after the file.
fn create(path: Option<&Path>, scenario: Scenario) -> Result<PathBuf, Error> {
    let folder = match path {
        Some(path) => path.parent().unwrap_or(Path::new("")),
        None => Path::new(FOLDER),
    };
    fs::create_dir_all(folder)
        .map_err(|error| Error::Input(format!("cannot create {}: {error}", folder.display())))?;
    let first = path.map_or_else(|| folder.join(&scenario.name).with_extension("json"), Path::to_owned);
    for target in files::numbered(&first) {
        let schema = Some(schema_for(&target)).filter(|schema| folder.join(schema).is_file());
        let name = name_for(&target.to_string_lossy());
        let text = Scenario { schema, name, ..scenario.clone() }.to_short_json();
        match files::create(&target, text.as_bytes()) {
            Ok(()) => return Ok(target),
            // Try the next number, unless the user chose the name.
            Err(error) if error.kind() == ErrorKind::AlreadyExists && path.is_none() => {}
            Err(error) => return Err(cannot_create(&target, &error)),
        }
    }
    unreachable!("a folder does not hold endlessly many files")
}
