//! What faults have left of the environment of the nodes, and since when.

use crate::base::observation::Environment;
use crate::base::time::Time;

/// The environment as the facts describe it.
#[derive(Clone, Debug, Default)]
pub(crate) struct ObservedEnvironment {
    /// The time of the latest step of any node.
    pub(crate) now: Time,
    /// The environment since `unchanged_since`.
    pub(crate) latest: Environment,
    pub(crate) unchanged_since: Time,
    /// When a node appended a configuration for the last time.
    pub(crate) reconfigured_at: Time,
}

impl ObservedEnvironment {
    /// A fault began or ended.
    pub(crate) fn change(&mut self, at: Time, environment: &Environment) {
        self.latest.clone_from(environment);
        self.unchanged_since = at;
    }
}
