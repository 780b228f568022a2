//! Applies the actions `campaign` and `fire_timer`.
//!
//! `fire_timer` moves a node's clock forward until its timer fires. If a system other than Raft ignores `campaign`, its
//! clock is moved forward in the same way.

use super::{Nodes, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::time::Span;
use crate::engine::host::{Host, position};
use crate::engine::trace::Record;
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::{Input, Replica};
use seaworthy_core::role::Role;
use seaworthy_core::types::{Instant, NodeId, Term, WriteSeq};

/// The most timeouts that one campaign causes, however short the ticks of a node are.
const MAX_TIMEOUTS: usize = 1000;
/// A deadline that is more than this many election timeouts away can't belong to an election timer.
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
        let shortest = cluster.election_timeout_min.0;
        let longest = cluster.election_timeout_max.0;
        // If the clock may not jump, an early timeout is unsafe too, because a node may take it as the end of a lease.
        let Some(first) = self.activity(node).filter(|_| self.may_jump_clocks()) else { return Ok(false) };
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
            // A node that waits for a whole election timeout has begun an election, even if it shows nothing else.
            if last.election != first.election || shortest <= wait || longest < skipped {
                break;
            }
        }
        Ok(true)
    }

    /// Moves the node's clock from deadline to deadline until the node sends or writes something.
    pub(super) fn fire_timer(&mut self, id: NodeId) -> Result<(), Stop> {
        let node = position(id);
        let Some(first) = self.activity(node).filter(|_| self.can_fire_timer(node)) else { return Ok(()) };
        self.counts.fault_at(&[id], FaultKind::ClockJump);
        self.observers.touch(id);
        let mut left = self.scenario.cluster.election_timeout_max.0;
        let mut deadline = first.deadline;
        for _ in 0..MAX_TIMEOUTS {
            let wait = self.time_until(node, deadline);
            self.show_passing_state()?;
            if left < wait {
                self.jump_clock(node, Span(left));
                self.arm_timer(node);
                break;
            }
            left -= wait;
            self.time_out_after(node, Span(wait))?;
            let is_quiet = |now: &Activity| (now.election, now.messages) == (first.election, first.messages);
            match self.activity(node).filter(is_quiet) {
                Some(now) if self.can_fire_timer(node) => deadline = now.deadline,
                _ => break,
            }
        }
        Ok(())
    }

    /// Whether a node has a timer, and could handle it at once.
    pub(crate) fn can_fire_timer(&self, node: usize) -> bool {
        let host = &self.hosts[node];
        host.replica.as_ref().is_some_and(|replica| replica.deadline() != Instant::NEVER)
            && !host.queues_events(self.now)
            && !self.waits_for_disk(node)
    }

    /// Whether a clock may jump without breaking what the system assumes. A node may rely on its clock to know that a lease has ended.
    pub(crate) fn may_jump_clocks(&self) -> bool {
        self.declaration.supports(FaultKind::ClockJump) && self.scenario.cluster.lease_drift.is_none()
    }

    fn time_out_after(&mut self, node: usize, jump: Span) -> Result<(), Stop> {
        self.jump_clock(node, jump);
        self.note(Record::Timeout { node: self.hosts[node].id });
        self.step_node(node, Input::Timeout)
    }

    fn jump_clock(&mut self, node: usize, by: Span) {
        let id = self.hosts[node].id;
        if Span::ZERO < by {
            self.hosts[node].clock.jump(by);
            self.note(Record::ClockJumped { node: id, by });
            self.observers.note_fault(ActiveFault::ClockJump(id));
        }
    }

    /// The nanoseconds until the node's clock reads `deadline`.
    fn time_until(&self, node: usize, deadline: Instant) -> u64 {
        deadline.0.saturating_sub(self.hosts[node].clock.read(self.now).0)
    }

    /// Captures the node's current activity, or returns `None` if the node is down.
    fn activity(&self, node: usize) -> Option<Activity> {
        let host = &self.hosts[node];
        Some(Activity {
            election: (host.disk.written(), host.view.role, host.view.term),
            messages: self.counts.messages.sent + host.held.len() as u64,
            deadline: host.replica.as_ref()?.deadline(),
        })
    }
}
