//! Progress of single nodes and of elections, while faults last. `availability` is content if any node answers, and
//! `liveness` looks only at a cluster whose faults and writes have ended. These checkers see what both miss.
//!
//! They accuse only hosts and links that are reliable: nothing is lost there, and nothing is late. So chance is no
//! excuse, and a few attempts that fail are evidence. Only `catch_up_under_loss` judges lossy links, and waits much longer.

mod settings;
pub(super) mod liveness;
pub(super) mod availability;
pub(super) mod leader_stability;
mod node_availability;
mod catch_up;
mod catch_up_under_loss;
mod election_progress;
mod client_request;
mod requests_answered;
mod repeated_refusals;

pub(crate) use client_request::ClientRequest;
pub(crate) use requests_answered::RequestsAnswered;
pub(crate) use settings::{ProgressSettings, Reliability};

use crate::base::capabilities::Activation;
use crate::base::observation::{Fact, View};
use crate::base::property::Violation;
use crate::base::time::Time;
use crate::checking::observed::observed_cluster::ObservedCluster;
use catch_up::CatchUp;
use catch_up_under_loss::CatchUpUnderLoss;
use election_progress::ElectionProgress;
use node_availability::NodeAvailability;
use seaworthy_core::types::{LogIndex, NodeId};

/// The checkers that end with the last fault, and the environment that they share.
#[derive(Clone, Debug)]
pub(super) struct ProgressCheckers {
    reliability: Reliability,
    /// `None` if followers need not answer reads.
    node_availability: Option<NodeAvailability>,
    catch_up: CatchUp,
    catch_up_under_loss: CatchUpUnderLoss,
    election_progress: ElectionProgress,
}

impl ProgressCheckers {
    pub(super) fn new(nodes: usize, settings: ProgressSettings) -> Self {
        Self {
            reliability: Reliability::default(),
            node_availability: settings
                .followers_read
                .then(|| NodeAvailability::new(nodes, settings.timeout, settings.quorums)),
            catch_up: CatchUp::new(nodes, settings),
            catch_up_under_loss: CatchUpUnderLoss::new(nodes, settings),
            election_progress: ElectionProgress::new(nodes, settings),
        }
    }

    pub(super) fn on_reliability(&mut self, reliability: Reliability) {
        self.catch_up.on_reliability(&reliability);
        self.election_progress.on_reliability(&reliability);
        self.reliability = reliability;
    }

    /// Checks a fact of any system that shows the entries that it applies.
    #[inline(always)]
    pub(super) fn observe_service(&mut self, fact: &Fact<'_>) -> Result<(), Violation> {
        let Some(checker) = &mut self.node_availability else { return Ok(()) };
        checker.observe(fact, &self.reliability)
    }

    /// A node has stored a snapshot of this size.
    pub(super) fn on_snapshot(&mut self, bytes: u64) {
        self.catch_up_under_loss.on_snapshot(bytes);
    }

    /// A leader sends a message about the entries after `previous`.
    pub(super) fn on_leader_message(&mut self, from: NodeId, to: NodeId, previous: LogIndex) {
        self.catch_up.on_leader_message(from, to, previous);
    }

    /// A node that shows Raft's state has taken a step, which `observed` does not contain yet.
    pub(super) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
        activation: Activation,
    ) -> Result<(), Violation> {
        observed.unchecked.filter(self.catch_up.on_step(observed, &self.reliability, view, at))?;
        observed.unchecked.filter(self.catch_up_under_loss.on_step(observed, &self.reliability, view, at))?;
        observed.unchecked.filter(self.election_progress.on_step(
            observed,
            &self.reliability,
            view,
            at,
            activation,
        ))
    }
}
