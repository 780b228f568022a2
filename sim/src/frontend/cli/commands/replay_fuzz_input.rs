//! `seaworthy replay` for the input of a fuzz target.

use super::run::{print_trace, write_page};
use crate::engine::report::Verdict;
use crate::engine::run::Simulator;
use crate::frontend::cli::arguments::{Format, ReplayArguments};
use crate::frontend::cli::formats::{failure, human_output};
use crate::frontend::cli::inputs::fuzz_input::{Input, open};
use crate::frontend::cli::terminal::output::{BAD, GOOD};
use crate::frontend::cli::{Error, Exit, Output};
use crate::search::sweep::{ExaminedRun, Outcome, Source, catch_panic};
use std::path::Path;

/// Repeats the run of an input. A failure is saved like that of a sweep.
pub(crate) fn replay(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    path: &Path,
    output: &mut Output,
) -> Result<Exit, Error> {
    let run = match open(simulator, path)? {
        Input::Run(run) => run,
        Input::Other { target, run, bytes } => return check(target, &|| run(&bytes), output),
    };
    let (report, recording) = match run.recorded(simulator) {
        Ok(run) => run,
        Err(panic) => {
            output.line(format!("{BAD}PANIC{BAD:#} in the simulator or the core: {panic}"))?;
            output.line(run.scenario.to_json())?;
            return Ok(Exit::Internal);
        }
    };
    if arguments.trace.trace {
        print_trace(&arguments.trace, Format::Human, &recording, output)?;
    }
    human_output::run(output, &report)?;
    write_page(&arguments.trace, &run.scenario, &report, &recording)?;
    if report.verdict == Verdict::Violation {
        if !arguments.trace.trace {
            failure::print_explanation(output, None, &report, &recording)?;
        }
        if run.random_bytes.is_some() {
            output.line(run.scenario.to_json())?;
        }
        if let Some(seed) = run.failing_seed(simulator, &report) {
            let outcome = Outcome::Finished(simulator.run(&run.scenario, seed));
            let source = Source::fixed(&path.to_string_lossy(), *run.scenario);
            let mut examined = ExaminedRun::new(simulator, (&source, seed), outcome, None);
            failure::save(&mut examined, &arguments.failure.out);
            failure::advise(output, &examined)?;
        }
    }
    Ok(report.verdict.into())
}

fn check(target: &str, run: &dyn Fn(), output: &mut Output) -> Result<Exit, Error> {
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
