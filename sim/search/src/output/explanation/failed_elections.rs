//! Explains why a Raft cluster has no leader at the end of a run.
//!
//! The requests that clients keep sending only show the consequence. The cause is in the votes that the nodes refuse each other.

use super::selection::Rank::Origin;
use super::selection::Selection;
use super::steps::{Step, Steps};
use seaworthy_core::role::Role;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind};

/// How many refused vote requests are shown ahead of all other causes.
const REQUESTS_MAX: usize = 4;

/// Whether the system exposes its Raft state, and no node is leader at the end of the run.
pub(super) fn lacks_leader(run: &Steps) -> bool {
    run.shows_raft_state
        && run.nodes.iter().all(|(_, node)| node.view.is_none_or(|it| it.role != Role::Leader))
}

impl Selection<'_> {
    /// Adds the latest request for a vote on each link since the last election, unless it was granted.
    pub(super) fn add_refused_votes(&mut self) {
        let steps = &self.run.steps;
        let elected = steps.iter().rposition(|step| step.becomes(Role::Leader).is_some()).unwrap_or(0);
        let is_request =
            |it: &MessageFacts| matches!(it.kind, MessageKind::PreVote | MessageKind::RequestVote);
        let mut latest = SortedMap::new();
        for (position, step) in steps.iter().enumerate().skip(elected) {
            if let Some(request) = step.received().filter(is_request) {
                latest.insert((request.from, request.to), position);
            }
        }
        let latest = Vec::from_iter(latest.into_values());
        let positions = (elected..steps.len()).filter(|position| latest.contains(position));
        // A granted vote may wait for the disk, but its node records it at once.
        let grants = |step: &Step| {
            step.sends(|reply| reply.granted)
                || step.changes(|view| view.vote) && step.after.is_some_and(|view| view.vote.is_some())
        };
        self.last_in(positions, Origin, REQUESTS_MAX, |step| !grants(step));
    }
}
