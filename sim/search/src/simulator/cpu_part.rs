//! The purposes for which a sweep of a system file uses CPU time.

use std::collections::BTreeMap;

/// Empty for any other system.
pub type CpuSeconds = BTreeMap<CpuPart, f64>;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CpuPart {
    /// Nodes that have started.
    Nodes,
    /// The first start of each node in a run, with its `install`.
    Starts,
    Restarts,
    /// With the operator.
    Clients,
    /// Takes the place of `Clients` if the operations start processes.
    Commands,
    /// `leads`, `value` and `properties`.
    Probes,
    /// All runs that do not search: recordings, controls and checks of determinism.
    Reruns,
}
