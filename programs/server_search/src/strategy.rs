//! The parts of the search that are different for servers. A server is shrunk by few slow runs, and explained by the path of its data.

use crate::generators::table;
use crate::inputs::Inputs;
use crate::runs::ServerRuns;
use crate::{controls, explanation, shrink, similar_runs};
use seaworthy_engine::base::declarations::declaration::Declaration;
use seaworthy_search::generators::ScenarioWriter;
use seaworthy_search::output::explanation::Explainer;
use seaworthy_search::shrink::Shrinker;
use seaworthy_search::simulator::Executor;
use seaworthy_search::strategy::SearchStrategy;
use seaworthy_search::strategy_parts::StrategyParts;
use seaworthy_search::sweep::Controls;

/// Returns the strategy for a system that may be either a server or a state machine.
pub fn strategy_for(declaration: &Declaration) -> SearchStrategy {
    if declaration.server.is_some() { SERVERS } else { SearchStrategy::STATE_MACHINES }
}

pub(crate) static SERVERS: SearchStrategy = StrategyParts::strategy(&PARTS);

const PARTS: StrategyParts = StrategyParts {
    executor: Executor { execute: |simulator, request| ServerRuns::new(simulator, true).execute(request) },
    writer: ScenarioWriter { share: table::share, write: table::write },
    explainer: Explainer {
        explain: explanation::explain,
        inputs: |recording| {
            (!recording.inputs.is_empty()).then(|| serde_json::to_string_pretty(&Inputs::of(recording)))
        },
    },
    controls: Controls {
        are_slow: controls::are_slow,
        compare: |simulator, scenario, report, recording| {
            let simulator = simulator.with_strategy(PARTS_WITHOUT_CONTROLS.strategy());
            controls::compare(&simulator, scenario, report, recording)
        },
    },
    shrinker: Shrinker { reduce: shrink::reduce, has_slow_runs: true, pin: similar_runs::with_pinned_stalls },
};

/// The parts for a caller that only wants to know whether variants of a failed run fail too.
static PARTS_WITHOUT_CONTROLS: StrategyParts = StrategyParts {
    executor: Executor { execute: |simulator, request| ServerRuns::new(simulator, false).execute(request) },
    ..PARTS
};
