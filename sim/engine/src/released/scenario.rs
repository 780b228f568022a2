//! The methods of the released `Scenario` and `Action`.

use crate::base::fault::frozen::FaultKind;
use crate::scenarios::model;
use crate::scenarios::model::frozen::{Action, Scenario, ScenarioExt};
use crate::scenarios::scalar::Target;
use std::collections::BTreeSet;
use std::fmt;

impl Scenario {
    /// Creates a scenario with all the defaults: three nodes, no clients and no faults.
    pub fn named(name: &str, claim: &str) -> Self {
        model::Scenario::named(name, claim).frozen()
    }

    /// Returns a copy without the injected bugs, or the expectations of the violations that they cause.
    #[must_use]
    pub fn without_bugs(&self) -> Self {
        self.current().without_bugs().frozen()
    }

    /// Returns the kinds of faults that the scenario's nemeses, timeline, network and rules can cause. This doesn't
    /// include their consequences, such as writes that are lost in a crash.
    pub fn enabled_faults(&self) -> BTreeSet<FaultKind> {
        self.current().enabled_faults().into_iter().filter_map(|kind| kind.frozen()).collect()
    }

    /// The scenario as formatted JSON with every field. `scenario::parse` reads it back.
    pub fn to_json(&self) -> String {
        self.current().to_json()
    }

    /// The scenario as formatted JSON without fields that have their default value. `scenario::parse` reads it back.
    pub fn to_short_json(&self) -> String {
        self.current().to_short_json()
    }
}

impl fmt::Display for Scenario {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_json())
    }
}

impl Action {
    /// Replaces each of the action's targets with the ones that `aim` returns for it, visiting the fields in order.
    ///
    /// An action that takes a single target becomes one action for each new target. The result is empty if `aim`
    /// returns nothing for a required target.
    pub fn map_targets(&self, aim: &mut dyn FnMut(Target) -> Vec<Target>) -> Vec<Self> {
        model::Action::of_frozen(self).map_targets(aim).iter().filter_map(model::Action::frozen).collect()
    }
}
