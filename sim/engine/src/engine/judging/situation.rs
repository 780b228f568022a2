//! What the judge may read of the world.

use crate::base::declaration::Declaration;
use crate::base::time::Time;
use crate::engine::counts::Counts;
use crate::engine::host::Host;
use crate::engine::network::Network;
use seaworthy_terms::HostId;
use crate::interface::replica::{Effects, Replica, ReplicaType};
use crate::scenarios::model::Scenario;

/// The state of a run at one moment.
pub(crate) struct Situation<'a, R: Replica> {
    pub(crate) now: Time,
    /// The number of checked steps so far.
    pub(crate) step: u64,
    pub(crate) scenario: &'a Scenario,
    pub(crate) replica_type: &'a ReplicaType<R>,
    pub(crate) declaration: &'a Declaration,
    pub(crate) hosts: &'a [Host<R>],
    pub(crate) network: &'a Network,
    /// The effects of the latest step, which also hold the marks and fault points of the whole run.
    pub(crate) effects: &'a Effects<R>,
    pub(crate) counts: &'a Counts,
    /// Whether no operator works on a change of the membership.
    pub(crate) operators_are_idle: bool,
    /// Whether all faults have ended.
    pub(crate) is_healed: bool,
}

impl<R: Replica> Situation<'_, R> {
    /// A host in the text of a violation. A service has its name, as in `worker-1`.
    pub(crate) fn name_of(&self, host: HostId) -> String {
        host.node().map_or_else(|| host.to_string(), |node| self.declaration.name_of(node, self.hosts.len()))
    }
}
