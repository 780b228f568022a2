//! The application of a system that has no clients.

use seaworthy_core::Application;
use serde::{Deserialize, Serialize};
use std::any::TypeId;

/// The application for a system that takes no client requests, such as a membership protocol. Declare it with
/// `type Application = NoClients`.
///
/// Scenarios for such a system have no workload. Seaworthy checks the [facts](super::Effects::fact) that its nodes
/// state, and any properties that you add.
///
/// - Nodes need no `Service`, and can ignore `Input::Request`.
/// - Seaworthy rejects a scenario file with a `workload` or an `invoke`, and skips the bundled scenarios that use them.
/// - Nothing shows when the cluster has recovered, so every run continues for all of `liveness.within` after the repair.
/// - Until a node reports `Role::Leader`, a fault that targets `"leader"` hits the first running node.
/// - To require that a value such as the member list ends up equal, use `Guarantees::convergence(value, |_, _, _| true)`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NoClients;

impl NoClients {
    pub(super) fn is<A: Application>() -> bool {
        TypeId::of::<A>() == TypeId::of::<Self>()
    }
}

impl Application for NoClients {
    type Command = ();
    type Answer = ();

    fn apply(&mut self, (): &()) {}
}
