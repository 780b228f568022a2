//! Tells a node to campaign. If it ignores that input, its clock jumps forward until its timer has expired.

use super::{Nodes, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::engine::host::Host;
use crate::engine::trace::Record;
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::{Input, Replica};
use seaworthy_core::role::Role;
use seaworthy_core::types::{Instant, Term, WriteSeq};

/// The most timeouts that one campaign causes, however short the ticks of a node are.
const MAX_TIMEOUTS: usize = 1000;
/// A deadline that is more election timeouts away than this is not that of an election.
const MAX_ELECTION_TIMEOUTS: u64 = 20;

/// What a step changes if the node reacts to its input.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Activity {
    election: (WriteSeq, Role, Term),
    messages: u64,
    deadline: Instant,
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub(crate) fn campaign(&mut self, node: usize) -> Result<(), Stop> {
        self.observers.note(Record::Campaign { node: self.hosts[node].id });
        let before = self.activity(node);
        let Host { id, view, .. } = &self.hosts[node];
        let may_campaign = view.role != Role::Leader && view.membership.voters.contains(*id);
        self.step_node(node, Input::Campaign)?;
        if self.replica_type.shows_raft_state() {
            // A Raft can have reasons to do nothing, such as installing a snapshot, so its timer is left alone.
            if may_campaign {
                let has_reacted = self.activity(node) != before;
                self.observers.judge.scenario_use.note_campaign(has_reacted);
            }
            return Ok(());
        }
        let had_effect = self.activity(node) != before || self.expire_timer(node)?;
        self.count_fault_if(FaultKind::Campaign, had_effect);
        Ok(())
    }

    /// Moves the node's clock from deadline to deadline, because a node may count ticks. Stops when the node begins an
    /// election, or a whole election timeout has passed. Returns whether there was a timeout.
    fn expire_timer(&mut self, node: usize) -> Result<bool, Stop> {
        let cluster = &self.scenario.cluster;
        let (shortest, longest) = (cluster.election_timeout_min.0, cluster.election_timeout_max.0);
        // An early timeout without a jump is no way out: a node may rely on it to know that a lease has ended.
        let may_jump = self.declaration.supports(FaultKind::ClockJump) && cluster.lease_drift.is_none();
        let Some(first) = self.activity(node).filter(|_| may_jump) else { return Ok(false) };
        let mut wait = self.time_until(node, first.deadline);
        if self.hosts[node].view.role == Role::Leader
            || first.deadline == Instant::NEVER
            || longest.saturating_mul(MAX_ELECTION_TIMEOUTS) < wait
        {
            return Ok(false);
        }
        let mut skipped = 0;
        for _ in 0..MAX_TIMEOUTS {
            self.show_passing_state()?;
            self.time_out_after(node, Span(wait))?;
            let Some(last) = self.activity(node) else { break };
            skipped += wait;
            wait = self.time_until(node, last.deadline);
            // A node that waits for a whole election timeout has begun an election, also if it shows nothing else.
            if last.election != first.election || shortest <= wait || longest < skipped {
                break;
            }
        }
        Ok(true)
    }

    fn time_out_after(&mut self, node: usize, jump: Span) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        if Span::ZERO < jump {
            self.hosts[node].clock.jump(jump);
            self.note(Record::ClockJumped { node: id, by: jump });
            self.observers.note_fault(ActiveFault::ClockJump(id));
        }
        self.note(Record::Timeout { node: id });
        self.step_node(node, Input::Timeout)
    }

    /// The nanoseconds until the node's clock reads `deadline`.
    fn time_until(&self, node: usize, deadline: Instant) -> u64 {
        deadline.0.saturating_sub(self.hosts[node].clock.read(self.now).0)
    }

    /// `None` if the node is down.
    fn activity(&self, node: usize) -> Option<Activity> {
        let host = &self.hosts[node];
        Some(Activity {
            election: (host.disk.written(), host.view.role, host.view.term),
            messages: self.counts.messages.sent + host.held.len() as u64,
            deadline: host.replica.as_ref()?.deadline(),
        })
    }
}
