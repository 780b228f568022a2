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
    election: ElectionState,
    /// The messages that all nodes have sent, plus those that this node holds back.
    messages: u64,
    deadline: Instant,
}

/// What may change when a node begins an election.
#[derive(Clone, Copy, PartialEq, Eq)]
struct ElectionState {
    written: WriteSeq,
    role: Role,
    term: Term,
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
        let election_timeout_min = cluster.election_timeout_min.0;
        let election_timeout_max = cluster.election_timeout_max.0;
        // If the clock may not jump, an early timeout is unsafe too, because a node may take it as the end of a lease.
        if !self.may_jump_clocks() {
            return Ok(false);
        }
        let Some(first) = self.activity(node) else { return Ok(false) };
        let mut wait = self.time_until(node, first.deadline);
        let has_election_timer = self.hosts[node].view.role != Role::Leader
            && first.deadline != Instant::NEVER
            && wait <= election_timeout_max.saturating_mul(MAX_ELECTION_TIMEOUTS);
        if !has_election_timer {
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
            let has_begun_election = last.election != first.election || election_timeout_min <= wait;
            if has_begun_election || election_timeout_max < skipped {
                break;
            }
        }
        Ok(true)
    }

    /// Moves the node's clock from deadline to deadline until the node sends or writes something, but by at most
    /// the longest election timeout in all.
    pub(super) fn fire_timer(&mut self, id: NodeId) -> Result<(), Stop> {
        let node = position(id);
        let Some(first) = self.activity(node) else { return Ok(()) };
        if !self.can_fire_timer(node) {
            return Ok(());
        }
        self.counts.fault_at(&[id], FaultKind::ClockJump);
        self.observers.touch(id);
        let mut jump_budget = self.scenario.cluster.election_timeout_max.0;
        let mut deadline = first.deadline;
        for _ in 0..MAX_TIMEOUTS {
            let wait = self.time_until(node, deadline);
            self.show_passing_state()?;
            if jump_budget < wait {
                self.jump_clock(node, Span(jump_budget));
                self.arm_timer(node);
                break;
            }
            jump_budget -= wait;
            self.time_out_after(node, Span(wait))?;
            let Some(latest) = self.activity(node) else { break };
            let has_reacted = latest.election != first.election || latest.messages != first.messages;
            if has_reacted || !self.can_fire_timer(node) {
                break;
            }
            deadline = latest.deadline;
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
            election: ElectionState {
                written: host.disk.written(),
                role: host.view.role,
                term: host.view.term,
            },
            messages: self.counts.messages.sent + host.held.len() as u64,
            deadline: host.replica.as_ref()?.deadline(),
        })
    }
}
