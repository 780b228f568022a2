//! What the judge may read of the world.

use crate::base::declarations::declaration::Declaration;
use crate::base::time::Time;
use crate::engine::counts::Counts;
use crate::engine::host::Host;
use crate::engine::network::Network;
use crate::interface::replica::{Effects, Replica, ReplicaType};
use crate::scenarios::model::Scenario;

/// The state of a run at one moment.
pub struct WorldView<'a, R: Replica> {
    pub now: Time,
    /// The number of checked steps so far.
    pub step: u64,
    pub scenario: &'a Scenario,
    pub replica_type: &'a ReplicaType<R>,
    pub declaration: &'a Declaration,
    pub hosts: &'a [Host<R>],
    pub network: &'a Network,
    /// The effects of the latest step, which also hold the marks and fault points of the whole run.
    pub effects: &'a Effects<R>,
    pub counts: &'a Counts,
    /// Whether no operator works on a change of the membership.
    pub operators_are_idle: bool,
    /// Whether all faults have ended.
    pub is_healed: bool,
}
