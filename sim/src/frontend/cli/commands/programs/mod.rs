//! The parts of `new`, `sweep`, `merge` and `replay` that concern only Linux programs.

mod compose;
mod lcov;

pub(super) use compose::convert_compose;
pub(super) use lcov::write as write_lcov;
pub(super) use seaworthy_server_search::generators::each_exchange::listing as list_exchanges;
pub(super) use seaworthy_server_search::inputs::changed_inputs;
pub(super) use seaworthy_server_search::process::can_observe_code;

use crate::frontend::cli::Error;
use seaworthy_engine::scenarios::Scenario;
use seaworthy_search::output::artifact::Artifact;
use seaworthy_search::sweep::Observed;
use seaworthy_server_search::inputs::stalls;
use seaworthy_server_search::process::features::SweepFeatures;
use seaworthy_server_search::similar_runs::similar_run;
use serde::Deserialize;
use serde_json::Value;
use std::sync::Arc;

/// Reads the key `features` of a shard's result. The error refers to the file as "it".
pub(super) fn read_observed(json: &Value) -> Result<Option<Arc<dyn Observed>>, String> {
    let features = Option::<SweepFeatures>::deserialize(json);
    Ok(features.map_err(|error| format!("it is damaged: {error}"))?.map(|features| Arc::new(features) as _))
}

/// Returns a function that generates the scenario and seed of the nth run that resembles a saved failure.
pub(super) fn similar_runs(artifact: &Artifact) -> Result<impl Fn(u64) -> (Scenario, u64) + Sync, Error> {
    let stalls = stalls(artifact)?;
    Ok(move |number| similar_run(&artifact.scenario, artifact.result.run.seed, &stalls, number))
}
