//! `seaworthy replay --fuzz-input`: runs one input of a fuzz target, without the fuzzer.

use super::arguments::{Format, ReplayArguments};
use super::output::{BAD, GOOD};
use super::run::{print_trace, write_page};
use super::{Error, Exit, Output, failure, human_output};
use crate::base::randomness::Randomness;
use crate::engine::report::Verdict;
use crate::engine::run::Simulator;
use crate::engine::world::Options;
use crate::frontend::fuzzing::{FuzzTarget, TARGETS, read_schedule};
use crate::search::sweep::catch_panic;
use std::fs::File;
use std::io::Read;
use std::path::Path;

/// Size limit of an input. Fuzzers generate much smaller ones.
const MOST_BYTES: u64 = 1 << 20;

/// Runs the input at `path`. The name of its folder selects the fuzz target.
pub(super) fn replay(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    path: &Path,
    output: &mut Output,
) -> Result<Exit, Error> {
    // The targets with a name are those of an installed program. A user's target calls `System::fuzz`.
    if simulator.system().program.is_none() {
        return run(simulator, arguments, &read(path)?, output);
    }
    let folder = path.parent().and_then(Path::file_name).unwrap_or_default().to_string_lossy();
    let name = crate::released::fuzz_targets::current(&folder);
    let target = TARGETS.iter().find(|target| name == target.name).ok_or_else(|| {
        let names: Vec<_> = TARGETS.iter().map(|target| target.name).collect();
        Error::Input(format!(
            "{} must be in a folder that has the name of a fuzz target: {}",
            path.display(),
            names.join(", ")
        ))
    })?;
    let bytes = read(path)?;
    if target.name.ends_with("schedule") {
        run(simulator, arguments, &bytes, output)
    } else {
        check(target, &bytes, output)
    }
}

fn read(path: &Path) -> Result<Vec<u8>, Error> {
    let unreadable = |error| Error::Input(format!("cannot read {}: {error}", path.display()));
    let mut bytes = Vec::new();
    File::open(path)
        .and_then(|file| file.take(MOST_BYTES + 1).read_to_end(&mut bytes))
        .map_err(unreadable)?;
    if MOST_BYTES < bytes.len() as u64 {
        return Err(Error::Input(format!("{} has more than {MOST_BYTES} bytes", path.display())));
    }
    Ok(bytes)
}

/// Runs a schedule, as any other run, but with the input as its randomness.
fn run(
    simulator: &Simulator,
    arguments: &ReplayArguments,
    bytes: &[u8],
    output: &mut Output,
) -> Result<Exit, Error> {
    let (scenario, randomness) = read_schedule(bytes);
    let unsupported =
        || Error::Input("the fuzz target skips this input: the system does not support it".into());
    let scenario = simulator.system().adapt(scenario, 0).ok_or_else(unsupported)?;
    let options = Options { record: true, ..Options::default() };
    let (report, recording) =
        match catch_panic(|| simulator.run_with(&scenario, Randomness::from_bytes(randomness), 0, options)) {
            Ok(run) => run,
            Err(panic) => {
                output.line(format!("{BAD}PANIC{BAD:#} in the simulator or the core: {panic}"))?;
                output.line(scenario.to_json())?;
                return Ok(Exit::Internal);
            }
        };
    if arguments.trace.trace {
        print_trace(&arguments.trace, Format::Human, &recording.trace, output)?;
    }
    human_output::run(output, &report)?;
    if report.verdict == Verdict::Violation {
        if !arguments.trace.trace {
            failure::print_explanation(output, None, &report, &recording)?;
        }
        output.line(scenario.to_json())?;
    }
    write_page(&arguments.trace, &scenario, &report, &recording)?;
    Ok(report.verdict.into())
}

/// Runs any other target, which panics if its property does not hold.
fn check(target: &FuzzTarget, bytes: &[u8], output: &mut Output) -> Result<Exit, Error> {
    match catch_panic(|| (target.run)(bytes)) {
        Ok(()) => {
            output.line(format!("{GOOD}ok{GOOD:#} {}", target.name))?;
            Ok(Exit::Ok)
        }
        Err(panic) => {
            output.line(format!("{BAD}FAILED{BAD:#} {}: {panic}", target.name))?;
            Ok(Exit::Failed)
        }
    }
}
