//! The recovery check: after all faults, when the cluster has converged, operators send it one instruction after the
//! other, and it must carry out each of them.
//!
//! While there are faults an instruction may fail, so a server that ignored all of them would go unnoticed. Here the
//! run waits for each one. The instructions are not random, so that a scenario without the recovery check draws the
//! same numbers.

use super::{MembershipGoal, Nodes, Stop, World};
use crate::base::property::{About, Sentence};
use crate::base::time::{Span, Time};
use crate::engine::event::Event;
use crate::engine::host::position;
use crate::engine::nemesis::target::ClusterStatus;
use crate::engine::network::Owner;
use crate::interface::replica::Replica;
use crate::scenarios::model::Action;
use seaworthy_core::raft::Instruction;
use seaworthy_core::role::Role;
use seaworthy_core::types::{NodeId, Term};

/// The progress of the recovery check.
#[derive(Debug)]
pub(crate) struct RecoveryCheck {
    /// The steps that have not begun, the next one last.
    remaining: Vec<CheckStep>,
    /// The current step; `None` between steps.
    pending: Option<PendingInstruction>,
    /// The time limit of the current step; `None` before the first one.
    due: Option<Time>,
}

/// One step of the recovery check.
#[derive(Clone, Copy, Debug)]
enum CheckStep {
    /// The leader transfers its leadership to another voter (thesis §3.10).
    TransferLeadership,
    /// The leader steps down.
    StepDown,
    /// The leader is removed from the cluster, and a spare server is added, if there is one.
    Replace,
    /// A server that was removed is added again.
    AddBack(NodeId),
}

/// An instruction that the cluster has not carried out yet.
#[derive(Clone, Copy, Debug)]
struct PendingInstruction {
    expected: ExpectedState,
    /// The time at which it is sent again. Messages may be lost, and a leader gives up a transfer that takes too long.
    retry_at: Time,
}

/// The state that ends a step.
#[derive(Clone, Copy, Debug)]
enum ExpectedState {
    /// `to` is leader, in a term after `after`.
    Lead { to: NodeId, after: Term },
    /// `leader` is no longer leader of `term`.
    StepDown { leader: NodeId, term: Term },
    /// The membership is the one that was requested.
    Change,
}

impl RecoveryCheck {
    /// All steps, or none unless `enabled`.
    pub(crate) fn new(enabled: bool) -> Self {
        let all = [CheckStep::Replace, CheckStep::StepDown, CheckStep::TransferLeadership];
        Self { remaining: if enabled { all.to_vec() } else { Vec::new() }, pending: None, due: None }
    }

    /// The first step that is not done yet, in words; `None` if there is none.
    pub(crate) fn outstanding(&self) -> Option<Sentence> {
        match &self.pending {
            Some(pending) => Some(pending.expected.sentence()),
            None if self.remaining.is_empty() => None,
            None => Some("no leader has committed its configuration".into()),
        }
    }

    fn is_complete(&self) -> bool {
        self.remaining.is_empty() && self.pending.is_none()
    }

    pub(crate) fn has_begun(&self) -> bool {
        self.due.is_some()
    }

    /// Whether the time limit of the current step lies after `now`.
    pub(crate) fn has_time(&self, now: Time) -> bool {
        self.due.is_some_and(|due| now < due)
    }
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Continues the recovery check of a cluster that has converged. Ends the run after the last step, once no
    /// node owes a reply.
    pub(crate) fn continue_recovery_check(&mut self) -> Result<(), Stop> {
        if self.operators.recovery_check.is_complete() {
            let (judge, run) = self.judge();
            let goes_on = judge.awaits_reply() || judge.needs_full_recovery(&run);
            return if goes_on { Ok(()) } else { Err(Stop::Ended) };
        }
        if let Some(PendingInstruction { expected, retry_at }) = self.operators.recovery_check.pending {
            if !self.is_reached(expected) {
                if retry_at <= self.now {
                    self.instruct_and_wait(expected);
                }
                return Ok(());
            }
            self.operators.recovery_check.pending = None;
        } else if !self.operators.recovery_check.has_begun() {
            // Goals from the time of the faults no longer count.
            self.operators.clear_goals();
            self.start_time_limit();
        }
        let status = self.status();
        let Some(leader) = status.leader() else { return Ok(()) };
        if !status.settled {
            return Ok(());
        }
        while let Some(step) = self.operators.recovery_check.remaining.pop() {
            if let Some(expected) = self.begin_check_step(step, leader, &status)? {
                self.start_time_limit();
                self.instruct_and_wait(expected);
                return Ok(());
            }
        }
        Ok(())
    }

    /// Starts the time limit of a step, which is that of the liveness phase.
    fn start_time_limit(&mut self) {
        let due = self.now + self.scenario.time_to_recover();
        self.queue.schedule_last(due, Event::LivenessDeadline);
        self.operators.recovery_check.due = Some(due);
    }

    /// Returns the state that a step must reach, and sets the operator's goal if it changes the membership. Returns `None`
    /// if the cluster lacks the servers for the step.
    fn begin_check_step(
        &mut self,
        step: CheckStep,
        leader: NodeId,
        status: &ClusterStatus,
    ) -> Result<Option<ExpectedState>, Stop> {
        let term = self.hosts[position(leader)].view.term;
        let usable = |node: &NodeId| self.is_up(*node) && !self.hosts[position(*node)].is_unusable();
        match step {
            CheckStep::TransferLeadership => {
                let voters = status.membership.voters.incoming.voters();
                // The next voter after the leader, by number, wrapping around to the lowest.
                let others = voters.iter().filter(|voter| **voter != leader && usable(voter));
                let successor = others.min_by_key(|voter| (**voter < leader, **voter));
                Ok(successor.map(|successor| ExpectedState::Lead { to: *successor, after: term }))
            }
            CheckStep::StepDown => Ok(Some(ExpectedState::StepDown { leader, term })),
            CheckStep::Replace => {
                let is_spare = |node: &NodeId| !status.membership.contains(*node) && usable(node);
                let add: Vec<NodeId> = status.all().into_iter().filter(is_spare).take(1).collect();
                let expected = self.request_membership(add, vec![leader], status)?;
                if expected.is_some() {
                    self.operators.recovery_check.remaining.push(CheckStep::AddBack(leader));
                }
                Ok(expected)
            }
            CheckStep::AddBack(node) if usable(&node) => {
                self.request_membership(vec![node], Vec::new(), status)
            }
            CheckStep::AddBack(_) => Ok(None),
        }
    }

    /// Requests a change of the membership, if an operator may.
    fn request_membership(
        &mut self,
        add: Vec<NodeId>,
        remove: Vec<NodeId>,
        status: &ClusterStatus,
    ) -> Result<Option<ExpectedState>, Stop> {
        let voters = status.membership.voters.incoming.voters();
        let keeps_a_voter = remove.len() < voters.len() + add.len();
        let goal = MembershipGoal::new(Owner::RecoveryCheck, add, Vec::new(), remove);
        if !keeps_a_voter || !self.may_request_goal(&goal, &status.membership) {
            return Ok(None);
        }
        self.observers.record_action(Owner::RecoveryCheck, &goal.action());
        self.set_goal(goal)?;
        Ok(Some(ExpectedState::Change))
    }

    fn is_reached(&self, expected: ExpectedState) -> bool {
        match expected {
            ExpectedState::Lead { to, after } => {
                let status = self.status();
                let leads = status.leader() == Some(to) && after < self.hosts[position(to)].view.term;
                // An earlier membership change may have removed the successor's vote, so that it cannot become leader.
                leads || !status.membership.voters.contains(to)
            }
            ExpectedState::StepDown { leader, term } => {
                let view = &self.hosts[position(leader)].view;
                view.role != Role::Leader || view.term != term
            }
            ExpectedState::Change => self.operators.are_idle(),
        }
    }

    /// Sends the instruction to the leader. Changes of the membership are requested by the operator with that goal.
    fn instruct_and_wait(&mut self, expected: ExpectedState) {
        match expected {
            ExpectedState::Lead { to, .. } => {
                self.observers.record_action(Owner::RecoveryCheck, &Action::TransferLeadership(to.into()));
                self.send_to_leader(Instruction::TransferLeadership(to));
            }
            ExpectedState::StepDown { .. } => {
                self.observers.record_action(Owner::RecoveryCheck, &Action::StepDown {});
                self.send_to_leader(Instruction::StepDown);
            }
            ExpectedState::Change => {}
        }
        // The operator waits twice as long as a leader spends on a transfer.
        let retry_after = Span(2 * self.scenario.cluster.election_timeout_max.0);
        self.operators.recovery_check.pending =
            Some(PendingInstruction { expected, retry_at: self.now + retry_after });
    }
}

impl ExpectedState {
    /// Describes the failure to reach this state.
    fn sentence(&self) -> Sentence {
        match self {
            Self::Lead { to, .. } => {
                format!("the leader was told to transfer leadership to {to}, which is not leader")
                    .about(&[to])
            }
            Self::StepDown { leader, term } => {
                format!("{leader} was told to step down, and is still leader of term {term}").about(&[leader])
            }
            Self::Change => Sentence::from("the membership is not the one that an operator requested"),
        }
    }
}
