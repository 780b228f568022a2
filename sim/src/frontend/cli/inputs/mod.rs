//! Resolves the arguments that name something other than a scenario: files, saved failures, links and fuzzer inputs.

pub(super) mod input_files;
pub(super) mod saved_failures;
pub(super) mod saved_shrink_result;
pub(super) mod link;
pub(super) mod fuzz_input;
#[cfg(feature = "cli")]
pub(super) mod store_commands;

use super::arguments::FailureArguments;
use super::terminal::output::UNSURE;
use super::{Error, find_source, no_failure};
use crate::frontend::cli::terminal::output::stderr_line;
use saved_failures::full_target;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::output::artifact::{Artifact, find_artifact, read};
use seaworthy_search::simulator::Simulator;
use std::path::Path;

/// The run that an argument names.
pub(crate) struct NamedRun {
    pub(crate) scenario: Scenario,
    pub(crate) seed: u64,
}

/// The run that the arguments of `command` name.
pub(crate) fn find_failure(
    simulator: &Simulator,
    command: &str,
    arguments: &FailureArguments,
) -> Result<NamedRun, Error> {
    Ok(find_failure_and_artifact(simulator, command, arguments)?.0)
}

/// Like `find_failure`, but also returns the saved failure if the arguments name one.
pub(crate) fn find_failure_and_artifact(
    simulator: &Simulator,
    command: &str,
    arguments: &FailureArguments,
) -> Result<(NamedRun, Option<Artifact>), Error> {
    if let Some(pack) =
        arguments.target.as_ref().filter(|path| super::arguments::process::is_pack(path.as_ref()))
    {
        return Err(Error::Input(format!("{pack} is a pack, which only `replay` and --system accept")));
    }
    if let Some(path) = fuzz_input::named_by(arguments) {
        return Ok((fuzz_input::failed_run(simulator, path)?, None));
    }
    let target = &full_target(simulator.system(), arguments)?;
    if let Some((source, seed)) = link::open(simulator, target)? {
        let seed = arguments.seed.unwrap_or(seed);
        return Ok((NamedRun { scenario: source.scenario(seed).into_owned(), seed }, None));
    }
    match (arguments.seed, find_artifact(Path::new(target))) {
        (Some(seed), _) => {
            let scenario = find_source(simulator, target)?.scenario(seed).into_owned();
            Ok((NamedRun { scenario, seed }, None))
        }
        (None, Some(dir)) => {
            let artifact = read(&dir, simulator.system())?;
            if let Some(warning) = artifact.warning() {
                stderr_line!("{UNSURE}warning:{UNSURE:#} {warning}");
            }
            let run = NamedRun { scenario: artifact.scenario.clone(), seed: artifact.result.run.seed };
            Ok((run, Some(artifact)))
        }
        (None, None) => Err(no_failure(simulator, command, target)),
    }
}
