//! Released questions about what the settings of a network allow. The judge goes by what has happened instead.

use super::Network;
use crate::base::health::Thresholds;
use crate::base::time::{Span, Time};
use crate::scenarios::model::Verdict;
use crate::scenarios::scalar::Ppm;
use seaworthy_core::types::NodeId;

impl Network {
    /// Whether messages of this link usually arrive within `limit`: few are lost or late, and none is held back.
    pub fn is_usable(&self, now: Time, from: NodeId, to: NodeId, limit: Span) -> bool {
        let link = self.link_state(from, to);
        !link.is_cut
            && link.loss.get() <= Thresholds::LOSS_PPM
            && link.usual_latency <= limit
            && link.ordered_until <= now + limit
            && self.capacity == u32::MAX
            && !self
                .rules
                .verdicts_in_effect(now)
                .any(|verdict| matches!(verdict, Verdict::Drop | Verdict::Delay(_)))
    }

    /// Whether every message between nodes arrives within `limit`.
    pub fn is_undisturbed(&self, now: Time, limit: Span) -> bool {
        self.links.iter().all(|link| {
            link.cuts.is_empty()
                && link.loss.unwrap_or(self.loss) == Ppm::ZERO
                && link.latency.unwrap_or(self.latency).longest() <= limit
                && (!self.fifo || link.busy_until <= now + limit)
        }) && self.clogs.iter().all(Vec::is_empty)
            && self.capacity == u32::MAX
            && self.rules.verdicts().next().is_none()
    }
}
