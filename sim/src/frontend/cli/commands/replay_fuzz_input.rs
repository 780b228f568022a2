//! `seaworthy replay` for the input of a fuzz target.

use super::replayed_run::{panicked, show};
use super::run::recording_limit;
use super::run_page::RunPage;
use crate::frontend::cli::arguments::{HumanOrJson, ReplayArguments};
use crate::frontend::cli::formats::failure;
use crate::frontend::cli::formats::json_output::RunObject;
use crate::frontend::cli::inputs::fuzz_input::{Input, open};
use crate::frontend::cli::terminal::output::{BAD, GOOD};
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::base::execution::catch_panic::catch_panic;
use seaworthy_engine::engine::report::Verdict;
use seaworthy_search::output::explanation::explanation_text;
use seaworthy_search::simulator::{RunRequest, Simulator};
use seaworthy_search::sweep::{ExaminedRun, Outcome, Source};
use std::path::Path;

/// Repeats the run of a fuzzer's input. A failure is saved in the same way as a sweep's.
pub(crate) fn replay(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    path: &Path,
    output: &mut Output,
) -> Result<Exit, Error> {
    let is_json = arguments.format == HumanOrJson::Json;
    let run = match open(simulator, path)? {
        Input::Run(run) => run,
        Input::Other { target, .. } if is_json => {
            return Err(Error::Input(format!(
                "an input for {target} is not a run, so --format json is not available"
            )));
        }
        Input::Other { target, run, bytes } => return run_other_target(target, &|| run(&bytes), output),
    };
    let source = Source::fixed(&path.to_string_lossy(), (*run.scenario).clone());
    let recorded = if arguments.trace.whole_values && run.random_bytes.is_none() {
        catch_panic(|| {
            simulator.execute(
                RunRequest::new(&run.scenario, run.seed).recorded_within(recording_limit(&arguments.trace)),
            )
        })
    } else {
        run.recorded(simulator)
    };
    let (report, recording) = match recorded {
        Ok(recorded) => recorded,
        Err(panic) if is_json => return panicked(arguments, &source, run.seed, panic, output),
        Err(panic) => {
            output.line(format!("{BAD}PANIC{BAD:#} in the simulator or the core: {panic}"))?;
            output.line(run.scenario.to_json())?;
            return Ok(Exit::Internal);
        }
    };
    show(arguments, None, &report, &recording, output)?;
    RunPage { saved: Some(path), ..RunPage::new(&run.scenario, &report, &recording) }
        .write(arguments.trace.html.as_deref())?;
    let mut folder = None;
    if report.verdict == Verdict::Violation {
        // Keep this text out of the JSON.
        let output = if is_json { &mut Output::stderr() } else { &mut *output };
        if run.random_bytes.is_some() {
            output.line(run.scenario.to_json())?;
        }
        if let Some(seed) = run.failing_seed(simulator, &report) {
            let outcome = Outcome::Finished(simulator.run(&run.scenario, seed));
            let mut examined = ExaminedRun::new(simulator, (&source, seed), outcome, None);
            failure::save(&mut examined, &arguments.failure.out);
            failure::advise(output, &examined)?;
            folder = examined.folder().map(Path::to_owned);
        }
    }
    if is_json {
        RunObject::new(&report, explanation_text(&report, &recording), folder.as_deref()).print(output)?;
    }
    Ok(Exit::from(&report))
}

/// Runs the input of a fuzz target that is no simulation, such as a parser. It fails by panicking.
fn run_other_target(target: &str, run: &dyn Fn(), output: &mut Output) -> Result<Exit, Error> {
    match catch_panic(run) {
        Ok(()) => {
            output.line(format!("{GOOD}ok{GOOD:#} {target}"))?;
            Ok(Exit::Ok)
        }
        Err(panic) => {
            output.line(format!("{BAD}FAILED{BAD:#} {target}: {panic}"))?;
            Ok(Exit::Failed)
        }
    }
}
