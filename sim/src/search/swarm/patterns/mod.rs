//! Random scenarios that are drawn for the capabilities of a system, as patterns of [`moves`].
//!
//! A deep bug needs three to six events in one order, which independent random times hardly ever give. A pattern fixes the
//! order, and draws everything else.

mod moves;
pub(crate) mod staged;
pub(super) mod storms;

#[cfg(test)]
mod tests;

use super::Generator;
use crate::base::capabilities::{Capabilities, Feature};
use crate::base::time::Span;
use crate::scenario::Scenario;
use crate::scenario::model::Cluster;

/// The generator that `argument` names, if it draws for the capabilities of a system.
pub(crate) fn find(argument: &str) -> Option<fn(u64, &Capabilities) -> Scenario> {
    match argument {
        staged::NAME => Some(staged::generate),
        storms::NAME => Some(storms::generate),
        _ => None,
    }
}

impl Generator {
    /// A cluster of this size, or of the smallest that the system allows. It may have a learner, which is its last node.
    fn cluster_for(&mut self, system: &Capabilities, nodes: u64, timeout: Span) -> Cluster {
        let nodes = nodes.max(system.min_voters);
        let has_learner = system.has(Feature::Learners) && system.min_voters.max(2) < nodes && self.one_in(4);
        Cluster {
            nodes,
            learners: has_learner.then_some(nodes).into_iter().collect(),
            election_timeout_min: timeout,
            election_timeout_max: Span(2 * timeout.0),
            heartbeat_interval: Span(timeout.0 / self.of(&[(4, 2), (5, 1)])),
            pre_vote: self.one_in(3),
            check_quorum: self.one_in(4),
            max_batch_entries: self.of(&[(1, 1), (2, 1), (64, 1)]),
            max_inflight_messages: self.of(&[(64, 2), (1, 1)]),
            snapshot_interval: self.of(&[(1_000, 3), (1, 1), (2, 1)]),
            trailing_entries: self.of(&[(0, 2), (1, 1), (3, 1)]),
            ..Cluster::default()
        }
    }
}
