//! The checks that depend on which messages each node has received. They must be told of every delivery.

use super::delivery::{Delivery, Handover};
use super::observed::observed_cluster::ObservedCluster;
use super::raft::acknowledgements::Acknowledgements;
use super::raft::confirmed_reads::{ConfirmedReads, Leases};
use super::raft::leader_quorum;
use super::raft::lease_promises::{LeasePromises, LeaseTiming};
use super::raft::received_votes::ReceivedVotes;
use super::{Checkers, Visibility};
use crate::base::observation::View;
use crate::base::property::Violation;
use crate::base::time::Time;
use seaworthy_core::types::NodeId;

#[derive(Debug)]
pub(super) struct HeardCheckers {
    /// `None` if the system does not promise linearizable reads.
    pub(super) reads: Option<ConfirmedReads>,
    /// `None` if the scenario has no leases, or its clocks make every lease unsafe.
    leases: Option<LeasePromises>,
    pub(super) acknowledgements: Acknowledgements,
    votes: ReceivedVotes,
}

impl Checkers {
    /// Also checks votes and acknowledgements against the deliveries. With `reads` and `leases`, it checks those too.
    #[must_use]
    pub(crate) fn with_heard_checks(mut self, reads: Option<Leases>, leases: Option<LeaseTiming>) -> Self {
        self.heard = Some(Box::new(HeardCheckers {
            reads: reads.map(ConfirmedReads::new),
            leases: leases.map(LeasePromises::new),
            acknowledgements: Acknowledgements::default(),
            votes: ReceivedVotes::default(),
        }));
        self
    }

    #[inline]
    pub(super) fn on_delivery(&mut self, delivery: &Delivery) {
        if self.visibility == Visibility::Clients {
            return;
        }
        let Some(heard) = &mut self.heard else { return };
        self.observed.heard.record(delivery);
        heard.acknowledgements.on_delivery(&self.observed, delivery);
        heard.votes.on_delivery(&self.observed, delivery);
    }

    pub(super) fn on_handover(&mut self, handover: Handover) -> Result<(), Violation> {
        let Some(heard) = &mut self.heard else { return Ok(()) };
        heard.votes.on_handover(handover.target, handover.term);
        heard.leases.as_mut().map_or(Ok(()), |leases| leases.on_handover(&self.observed, handover))
    }

    /// The checker of reads, as long as it sees the steps of the nodes.
    #[inline]
    pub(super) fn confirmed_reads(&mut self) -> Option<&mut ConfirmedReads> {
        if self.visibility == Visibility::Clients {
            return None;
        }
        self.heard.as_mut()?.reads.as_mut()
    }
}

impl HeardCheckers {
    /// Call this before the step begins in `observed`.
    #[inline]
    pub(super) fn before_step(&mut self, observed: &ObservedCluster, node: NodeId, at: Time) {
        let node = observed.node(node);
        if node.is_starting
            && let Some(leases) = &mut self.leases
        {
            leases.on_start(node.id, node.last_view.term, at);
        }
    }

    #[inline]
    pub(super) fn on_step(
        &mut self,
        observed: &ObservedCluster,
        view: &View,
        at: Time,
    ) -> Result<(), Violation> {
        let node = observed.node(view.node);
        if observed.becomes_leader(view) {
            let voters = self.votes.voters_for(view);
            observed.unchecked.filter(leader_quorum::on_arrived_votes(observed, view, voters))?;
        }
        observed.unchecked.filter(self.votes.on_step(observed, view))?;
        if node.appended_from.is_some() || node.log_was_replaced {
            observed.unchecked.filter(self.acknowledgements.on_log(observed, view))?;
        }
        observed.unchecked.filter(self.acknowledgements.on_step(observed, view))?;
        if let Some(leases) = &mut self.leases {
            leases.on_step(observed, view, at)?;
        }
        self.reads.as_mut().map_or(Ok(()), |reads| reads.on_step(observed, view, at))
    }

    pub(super) fn on_crash(&mut self, node: NodeId) {
        self.acknowledgements.on_crash(node);
        if let Some(reads) = &mut self.reads {
            reads.on_crash(node);
        }
    }
}
