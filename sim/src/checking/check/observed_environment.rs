//! What faults have left of the environment of the nodes, and since when.

use crate::base::observation::Environment;
use crate::base::time::Time;

/// The environment as the facts describe it.
#[derive(Clone, Debug, Default)]
pub(super) struct ObservedEnvironment {
    /// The time of the latest step of any node.
    pub(super) now: Time,
    /// The environment since `unchanged_since`.
    pub(super) latest: Environment,
    pub(super) unchanged_since: Time,
    /// When a node appended a configuration for the last time.
    pub(super) reconfigured_at: Time,
}

impl ObservedEnvironment {
    /// A fault began or ended.
    pub(super) fn change(&mut self, at: Time, environment: &Environment) {
        self.latest.clone_from(environment);
        self.unchanged_since = at;
    }
}
