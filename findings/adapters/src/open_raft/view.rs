//! The state of a node, as the checkers see it.
//!
//! The library publishes its metrics only when it is idle, and its decisions can wait in a queue before they reach the
//! storage. So term, vote, log and commit index are those that it has passed to the storage. Role, followers and
//! configuration come from the metrics whenever these describe the same vote or log.

use super::node::NodeState;
use super::types::{LogId, Members, entry_id, membership};
use openraft::{EntryPayload, ServerState};
use seaworthy_sim::observation::FollowerView;
use seaworthy_sim::prelude::*;
use std::sync::Arc;

impl NodeState {
    pub(super) fn view(&self, view: &mut View) {
        let (server, data) = self.metrics.as_ref().expect("the library has started");
        let server = server.borrow();
        let data = data.borrow();
        let (base, entries) = self.disk.valid_log();
        let last = entries.last().map(|entry| entry.log_id).or(base);
        view.term = self.disk.hard_state.term;
        view.vote = self.disk.hard_state.vote;
        view.last = entry_id(last);
        view.snapshot = self.disk.describe_snapshot().map(|snapshot| snapshot.last);
        view.applied = entry_id(self.applied.last_log_id).index;
        view.state_hash = self.machine.hash();
        view.commit = entry_id(self.commit.max(self.disk.snapshot_end())).index;
        view.leader = self.leader();

        let are_metrics_current = Some(server.vote) == self.disk.vote;
        let may_be = |state| !are_metrics_current || server.state == state;
        view.role = match (view.leader, view.vote) {
            (Some(leader), _) if leader == view.node && may_be(ServerState::Leader) => Role::Leader,
            (None, Some(vote)) if vote == view.node && may_be(ServerState::Candidate) => Role::Candidate,
            _ => Role::Follower,
        };
        view.followers.clear();
        if are_metrics_current && view.role == Role::Leader {
            let others = data.replication.iter().flatten().filter(|(node, _)| **node != server.id);
            view.followers.extend(others.map(|(node, matched)| {
                let matched = entry_id(*matched).index;
                // The library does not publish the next index.
                FollowerView { node: NodeId::new(*node), matched, next: matched.next(), given_up: false }
            }));
        }

        let published = (*server.membership_config.log_id(), server.membership_config.membership());
        let (id, members) = if data.last_log == last { published } else { self.last_configuration() };
        view.show_membership(&membership(members));
        view.membership_index = entry_id(id).index;
    }

    /// Shows the checkers the state in the middle of a step.
    pub(super) fn show_view(&mut self) {
        let mut view = View::new(self.settings.id, Arc::default());
        self.view(&mut view);
        self.effects.show(view);
    }

    /// The node that was elected in the current term; `None` if this node knows none.
    pub(super) fn leader(&self) -> Option<NodeId> {
        self.disk.vote.filter(|vote| vote.committed).map(|vote| NodeId::new(vote.leader_id.voted_for))
    }

    /// The newest configuration in the log, or else the applied one, with the id of its entry.
    fn last_configuration(&self) -> (Option<LogId>, &Members) {
        let (_, entries) = self.disk.valid_log();
        let in_log = entries.iter().rev().find_map(|entry| match &entry.payload {
            EntryPayload::Membership(members) => Some((Some(entry.log_id), members)),
            EntryPayload::Blank | EntryPayload::Normal(_) => None,
        });
        let applied = &self.applied.last_membership;
        in_log.unwrap_or((*applied.log_id(), applied.membership()))
    }
}
