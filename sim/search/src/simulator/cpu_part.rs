//! Breaks down the CPU time of a sweep by purpose, so that the user can see where a system file spends it.

use std::collections::BTreeMap;

/// The CPU seconds spent on each purpose. This is empty unless the system comes from a system file.
pub type CpuSeconds = BTreeMap<CpuPart, f64>;

/// What CPU time was spent on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CpuPart {
    /// Nodes that are up and running.
    Nodes,
    /// The first start of each node in a run, including its `install`.
    Starts,
    /// The later starts of nodes.
    Restarts,
    /// The clients and the operator.
    Clients,
    /// Takes the place of `Clients` if the operations start processes.
    Commands,
    /// The `leads`, `value` and `properties` commands.
    Probes,
    /// All runs that do not search: recordings, controls and checks of determinism.
    Reruns,
}
