//! Lists the parts of the search that a kind of system replaces.

use crate::generators::ScenarioWriter;
use crate::output::explanation::Explainer;
use crate::shrink::Shrinker;
use crate::simulator::Executor;
use crate::strategy::SearchStrategy;
use crate::sweep::Controls;

/// Everything that a strategy must provide, unless it is for state machines. `seaworthy_server_search` has the parts for servers.
pub struct StrategyParts {
    /// Makes a run, and any further ones that its verdict needs.
    pub executor: Executor,
    /// Makes the moves of each generator, and sets its share of the mix.
    pub writer: ScenarioWriter,
    /// Selects the steps that led to a failure.
    pub explainer: Explainer,
    /// Repeats a failure to learn what it depends on.
    pub controls: Controls,
    /// Makes a failing run smaller.
    pub shrinker: Shrinker,
}

impl StrategyParts {
    pub const fn strategy(&'static self) -> SearchStrategy {
        let Self { executor, writer, explainer, controls, shrinker } = self;
        SearchStrategy::replacing([executor, writer, explainer, controls, shrinker])
    }
}
