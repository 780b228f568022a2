//! Stands in for `commands::programs` in a build without the feature `process`, which tests only the system that is linked into it.

use crate::frontend::cli::arguments::new::NewArguments;
use crate::frontend::cli::{Error, Exit, Output};
use seaworthy_engine::engine::trace::Recording;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::output::artifact::Artifact;
use seaworthy_search::scenarios::SystemDescription;
use seaworthy_search::simulator::Simulator;
use seaworthy_search::sweep::{Observed, Summary};
use serde_json::Value;
use std::path::Path;
use std::sync::Arc;

const HELP: &str = "use the `seaworthy` command, because this program cannot test system files";

pub(super) fn convert_compose(_: &NewArguments, _: &mut Output) -> Result<Exit, Error> {
    Err(Error::Input(format!("for --compose, {HELP}")))
}

pub(super) fn write_lcov(_: &Path, _: &Summary) -> Result<String, Error> {
    Err(Error::Input(format!("for --lcov, {HELP}")))
}

pub(super) fn read_observed(json: &Value) -> Result<Option<Arc<dyn Observed>>, String> {
    if json.is_null() { Ok(None) } else { Err(format!("it is the result of a system file; {HELP}")) }
}

pub(super) fn list_exchanges(_: &SystemDescription) -> (u64, Vec<String>) {
    (0, Vec::new())
}

pub(super) fn can_observe_code(_: &Simulator) -> bool {
    false
}

pub(super) fn changed_inputs(_: &Artifact, _: u64, _: Option<&Recording>) -> Result<Vec<String>, Error> {
    Ok(Vec::new())
}

/// The run of a linked system has no stalls at known places and no shared start, so only its seed can vary.
pub(super) fn similar_runs(artifact: &Artifact) -> Result<impl Fn(u64) -> (Scenario, u64) + Sync, Error> {
    Ok(|number: u64| (artifact.scenario.clone(), artifact.result.run.seed.wrapping_add(number + 1)))
}
