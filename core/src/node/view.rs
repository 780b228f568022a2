//! The visible state of a node, for metrics, for the prompt and for the checkers alike.

use super::Node;
use super::progress::Progress;
use super::role_state::State;
use crate::injected_bug::Bugs;
use crate::log::Log;
use crate::membership::Membership;
use crate::snapshot::Snapshot;
use crate::types::{EntryId, Instant, LogIndex, NodeId, Term};
use crate::{config::Usage, role::Role};
use alloc::sync::Arc;

/// The visible state of a node after a step.
#[derive(Clone, Copy, Debug)]
pub struct View<'a> {
    /// The node's id.
    pub id: NodeId,
    /// The node's role.
    pub role: Role,
    /// The node's current term.
    pub term: Term,
    /// The candidate that the node voted for in the current term, if any.
    pub vote: Option<NodeId>,
    /// The leader of the current term, if the node knows it.
    pub leader: Option<NodeId>,
    /// The node's commit index.
    pub commit: LogIndex,
    /// The last entry in the node's log, whether or not it is durable.
    pub last: EntryId,
    /// The last entry covered by the node's snapshot, or `None` while the node is blank.
    pub snapshot: Option<EntryId>,
    /// The configuration in force, committed or not.
    pub membership: &'a Membership,
    /// The entry of that configuration, or the snapshot's last entry if the configuration came with it.
    pub membership_index: LogIndex,
    /// When the node's read lease expires, by its own clock. This is in the past if it has no lease.
    pub lease_until: Instant,
    /// The progress of each follower; empty unless the node leads.
    pub followers: &'a [Progress],
    /// The node's usage of the resources that its configuration limits.
    pub usage: Usage,
}

impl<B: Bugs> Node<B> {
    /// The visible state.
    pub fn view(&self) -> View<'_> {
        View {
            id: self.config.id,
            role: self.role(),
            term: self.hard_state.term,
            vote: self.hard_state.vote,
            leader: self.leader,
            commit: self.commit,
            last: self.log.last(),
            snapshot: self.snapshot.as_ref().map(|snapshot| snapshot.last),
            membership: self.membership(),
            membership_index: self.configurations.latest_index(),
            lease_until: self.lease_until(),
            followers: match &self.state {
                State::Leader(leadership) => &leadership.followers,
                _ => &[],
            },
            usage: self.usage(),
        }
    }

    /// The node's role.
    pub fn role(&self) -> Role {
        self.state.role()
    }

    /// The leader of the current term, if it is known.
    pub fn leader(&self) -> Option<NodeId> {
        self.leader
    }

    /// The log.
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// The commit index: everything up to here is committed.
    pub fn commit(&self) -> LogIndex {
        self.commit
    }

    /// The snapshot that the log continues; `None` while the node is blank.
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.snapshot.as_ref()
    }

    /// The configuration in force, committed or not.
    pub fn membership(&self) -> &Membership {
        self.configurations.latest()
    }

    /// Like [`membership`](Self::membership), but shared, so that a caller can detect changes by comparing pointers.
    pub fn shared_membership(&self) -> &Arc<Membership> {
        self.configurations.latest()
    }

    /// Returns the time, by this node's clock, before which no other node can have been elected. If that is unknown,
    /// returns the earliest possible instant.
    pub fn lease_until(&self) -> Instant {
        match &self.state {
            State::Leader(leadership) => leadership.lease.end(),
            _ => Instant::default(),
        }
    }

    fn usage(&self) -> Usage {
        let mut usage = Usage {
            log_entries: self.log.entries().len(),
            pending_reads: self.forwarded_reads.waiting.len(),
            ..Usage::default()
        };
        if let State::Leader(leadership) = &self.state {
            usage.pending_reads += leadership.reads.len();
            usage.uncommitted_bytes = leadership.uncommitted_and_held_bytes();
            let inflight = leadership.followers.iter().map(Progress::inflight_messages);
            usage.inflight_messages = inflight.max().unwrap_or(0);
        }
        usage
    }
}
