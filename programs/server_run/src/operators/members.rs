//! Simulates an operator who changes the members of a server's cluster. The operator takes one step at a time, and
//! repeats it until the server says that it is done.

use crate::ServerRun;
use crate::data_flow::Scope;
use crate::event::ServerEvent;
use seaworthy_core::types::NodeId;
use seaworthy_engine::base::cluster::version::Version;
use seaworthy_engine::base::fault::FaultKind;
use seaworthy_engine::base::property::{About, Sentence};
use seaworthy_engine::base::time::{Span, Time};
use seaworthy_engine::engine::host::{Host, Standing, position};
use seaworthy_engine::engine::trace::{Ending, HostFaultEvent};
use seaworthy_engine::engine::world::{Phase, Stop};
use seaworthy_engine::interface::replica::Replica;
use seaworthy_shared_types::{HostId, MemberStep};
use seaworthy_wire::host::HostEvent;
use std::collections::VecDeque;

/// The least time for which the operator waits for the result of an attempt. Two attempts should rarely overlap.
const ATTEMPT_MIN: Span = Span::seconds(10);

/// An attempt gets at least this many of the longest election timeouts.
const ELECTION_TIMEOUTS_PER_ATTEMPT: u64 = 4;

/// On the second try of a join, the pause between two steps is this many times as long as the one before a retry.
const RETRY_PAUSES_BETWEEN_STEPS: u64 = 4;

/// An attempt that may still be stuck in a paused member or on a blocked link.
#[derive(Debug, PartialEq, Eq)]
struct LateAttempt {
    node: NodeId,
    is_removal: bool,
}

/// The members, and the changes that are under way.
///
/// Invariants:
/// - only the first of `steps` has been attempted;
/// - a node loses its disk only while there are no steps, so that the others are a quorum for its replacement.
#[derive(Debug, Default)]
pub(crate) struct Members {
    /// The current members in ascending order, including a node that has been added but not yet promoted.
    pub(crate) nodes: Vec<NodeId>,
    /// The nodes that have been added during the run.
    pub(crate) joiners: Vec<NodeId>,
    steps: VecDeque<(MemberStep, NodeId)>,
    /// The number of the latest attempt.
    attempt: u64,
    /// The number of the last attempt that belonged to an earlier step.
    earlier_attempt: u64,
    late_attempts: Vec<LateAttempt>,
    /// No attempt is made before this time.
    waits_until: Time,
    /// When the last step was done, or the wait after it ends.
    pub(crate) changed_at: Option<Time>,
    /// Whether a join was given up and begun again.
    pub(crate) has_started_over: bool,
}

impl Members {
    pub(crate) fn founded_by(nodes: u64) -> Self {
        Self { nodes: (1..=nodes).map(NodeId::new).collect(), ..Self::default() }
    }

    /// The step that is under way, in words.
    pub(crate) fn outstanding(&self, name_of: &dyn Fn(NodeId) -> String) -> Option<Sentence> {
        self.steps.front().map(|(step, node)| {
            format!("the operator was unable to {} {}", step.name(), name_of(*node)).about(&[node])
        })
    }

    pub(crate) fn are_changing(&self) -> bool {
        !self.steps.is_empty()
    }

    /// The members as they will be after all steps.
    fn planned(&self) -> Vec<NodeId> {
        let mut nodes = self.nodes.clone();
        for (step, node) in &self.steps {
            nodes.retain(|other| other != node);
            if *step != MemberStep::Remove {
                nodes.push(*node);
            }
        }
        nodes
    }
}

impl<R: Replica> ServerRun<'_, '_, R> {
    /// Plans the joins, and then the removals that leave enough members.
    pub(crate) fn change_members(&mut self, add: &[NodeId], remove: &[NodeId]) -> Result<(), Stop> {
        for node in add {
            if !self.servers().members.planned().contains(node) {
                self.world.counts.fault(FaultKind::ChangeMembership);
                self.plan_steps(*node, &[MemberStep::Add, MemberStep::Promote])?;
            }
        }
        for node in remove {
            let planned = self.servers().members.planned();
            let leaves_enough = self.world.declaration.capabilities.min_voters < planned.len() as u64;
            if planned.contains(node) && leaves_enough {
                self.world.counts.fault(FaultKind::ChangeMembership);
                self.plan_steps(*node, &[MemberStep::Remove])?;
            }
        }
        Ok(())
    }

    /// Makes a member lose its disk, and replaces it with a blank node that has the same number. Nothing happens unless
    /// the cluster can spare the member.
    pub(crate) fn replace_member(&mut self, node: NodeId) -> Result<(), Stop> {
        let members = &self.servers().members;
        let can_spare = members.nodes.contains(&node) && 2 < members.nodes.len() && !members.are_changing();
        if !can_spare || self.world.hosts.iter().any(|host| host.shut_down) {
            return Ok(());
        }
        self.world.counts.fault(FaultKind::Wipe);
        self.world.stop_host(position(node))?;
        self.erase(node, HostFaultEvent::DiskLost);
        self.plan_steps(node, &[MemberStep::Remove, MemberStep::Add, MemberStep::Promote])
    }

    fn plan_steps(&mut self, node: NodeId, steps: &[MemberStep]) -> Result<(), Stop> {
        let members = &mut self.servers().members;
        let was_idle = !members.are_changing();
        let attempt = members.attempt;
        members.steps.extend(steps.iter().map(|step| (*step, node)));
        if was_idle { self.attempt_step(attempt) } else { Ok(()) }
    }

    /// Asks the next member to perform the first pending step, unless there has been another attempt since number
    /// `last`.
    pub(crate) fn attempt_step(&mut self, last: u64) -> Result<(), Stop> {
        if self.servers().members.attempt != last {
            return Ok(());
        }
        self.start_over_if_stuck();
        let Some(&(step, node)) = self.servers().members.steps.front() else { return Ok(()) };
        if self.awaits_late_attempts(step, node, last) {
            return Ok(());
        }
        let members = &mut self.servers().members;
        members.attempt += 1;
        let id = members.attempt;
        let is_first_attempt = members.earlier_attempt == last;
        let others = Vec::from_iter(members.nodes.iter().copied().filter(|other| *other != node));
        let to = others[id as usize % others.len()];
        let standing = &mut self.world.hosts[position(node)].standing;
        if step == MemberStep::Remove && *standing != Standing::Outside {
            *standing = Standing::Changing;
        }
        self.world.observers.steps += 1;
        self.world.observers.trace.note_bytes(&id.to_le_bytes());
        if is_first_attempt {
            self.note_fault_of_host(node, HostFaultEvent::MemberStep(step));
        }
        if is_first_attempt && step == MemberStep::Promote {
            self.start_joining(node)?;
        }
        let members = others.into_iter().map(HostId::from).collect();
        self.tell_operator(
            to,
            HostEvent::ChangeMembers { id, step, node: node.into(), to: to.into(), members },
        )?;
        self.world
            .queue
            .schedule_for_nodes(self.world.now + self.attempt_time(), ServerEvent::MemberStep { after: id });
        Ok(())
    }

    fn attempt_time(&self) -> Span {
        Span(ELECTION_TIMEOUTS_PER_ATTEMPT * self.world.scenario.cluster.election_timeout_max.0)
            .max(ATTEMPT_MIN)
    }

    /// Whether a fault can hold a request up for any length of time.
    pub(crate) fn are_requests_held_up(&self) -> bool {
        let is_cut_off = |from: NodeId| {
            self.world
                .hosts
                .iter()
                .any(|to| from != to.id && self.world.network.is_blocked(self.world.now, from, to.id))
        };
        self.world.hosts.iter().any(|host| host.paused || is_cut_off(host.id))
    }

    /// Whether a step must wait until earlier attempts at the opposite step have had their time. A late removal would
    /// hit a node that has been added again, and a late addition would bring back one that is gone.
    fn awaits_late_attempts(&mut self, step: MemberStep, node: NodeId, after: u64) -> bool {
        let now = self.world.now;
        let opposite = LateAttempt { node, is_removal: step != MemberStep::Remove };
        if !self.servers().members.late_attempts.contains(&opposite) {
            return now < self.servers().members.waits_until;
        }
        // Look again soon while requests are held up. Once they flow, wait for the time of one more attempt.
        let mut next = now + self.world.scenario.cluster.election_timeout_min;
        if self.world.phase == Phase::Healed || !self.are_requests_held_up() {
            next = now + self.attempt_time();
            let members = &mut self.servers().members;
            members.late_attempts.retain(|late| *late != opposite);
            members.waits_until = next;
            members.changed_at = Some(next);
        }
        self.world.queue.schedule_for_nodes(next, ServerEvent::MemberStep { after });
        true
    }

    /// Removes a node whose join is stuck, and tries once more, as a real operator would. A fault or a lagging member
    /// may spoil a join for good.
    fn start_over_if_stuck(&mut self) {
        let now = self.world.now;
        let patience = Span(self.world.scenario.time_to_recover().0 / 2);
        let faults_end = Time::ZERO + self.world.scenario.duration;
        let members = &mut self.servers().members;
        if let Some(&(MemberStep::Promote, node)) = members.steps.front()
            && members.changed_at.is_some_and(|added| added.max(faults_end) + patience <= now)
            && !members.has_started_over
        {
            members.has_started_over = true;
            members.steps.push_front((MemberStep::Add, node));
            members.steps.push_front((MemberStep::Remove, node));
            members.earlier_attempt = members.attempt;
        }
    }

    fn start_joining(&mut self, node: NodeId) -> Result<(), Stop> {
        // An old program may be unable to join a cluster that has only new ones.
        let is_old = |host: &Host<R>| host.standing != Standing::Outside && host.next_version == Version::Old;
        let has_old = self.world.hosts.iter().any(is_old);
        let host = &mut self.world.hosts[position(node)];
        host.standing = Standing::Changing;
        host.next_version = if has_old { host.next_version } else { Version::New };
        self.world.restart(node)
    }

    /// Handles the result of an attempt, which the operator's host reports.
    pub(crate) fn on_attempt_result(&mut self, id: u64, is_done: bool) -> Result<(), Stop> {
        let now = self.world.now;
        let retry_pause = Span(self.world.scenario.cluster.election_timeout_min.0 / 2);
        if !is_done {
            self.world.queue.schedule_for_nodes(now + retry_pause, ServerEvent::MemberStep { after: id });
            return Ok(());
        }
        let are_requests_held_up = self.are_requests_held_up();
        let members = &mut self.servers().members;
        let first_attempt = members.earlier_attempt + 1;
        let is_for_current_step = (first_attempt..=members.attempt).contains(&id);
        if is_for_current_step && let Some((step, node)) = members.steps.pop_front() {
            let after = members.attempt;
            let had_several_attempts = first_attempt < members.attempt;
            if are_requests_held_up && had_several_attempts {
                members.late_attempts.push(LateAttempt { node, is_removal: step == MemberStep::Remove });
            }
            members.earlier_attempt = after;
            members.changed_at = Some(now);
            // On the second try, a pause lets all members hear of each step.
            let pause = if members.has_started_over {
                Span(RETRY_PAUSES_BETWEEN_STEPS * retry_pause.0)
            } else {
                Span::ZERO
            };
            self.end_step(step, node)?;
            self.world.queue.schedule_for_nodes(now + pause, ServerEvent::MemberStep { after });
        }
        Ok(())
    }

    /// Updates the members after a step of the operator has succeeded.
    #[deny(clippy::wildcard_enum_match_arm)]
    fn end_step(&mut self, step: MemberStep, node: NodeId) -> Result<(), Stop> {
        let members = &mut self.servers().members;
        match step {
            MemberStep::Add => {
                members.nodes.insert(members.nodes.partition_point(|other| *other < node), node);
                members.joiners.push(node);
                return Ok(());
            }
            MemberStep::Promote => {
                self.world.hosts[position(node)].standing = Standing::Member;
                self.note_fault_of_host(node, HostFaultEvent::Joined);
            }
            MemberStep::Remove => {
                members.nodes.retain(|other| *other != node);
                self.world.hosts[position(node)].standing = Standing::Outside;
                if self.world.is_up(node) {
                    self.end_process(position(node), Ending::KilledAfterRemoval)?;
                }
                self.erase(node, HostFaultEvent::Removed);
            }
            _ => unreachable!("the lint demands an arm for each variant"),
        }
        let nodes = self.servers().members.nodes.clone();
        self.world.clients.set_nodes(nodes);
        Ok(())
    }

    /// Erases the disk of a node that is down, and keeps it down.
    fn erase(&mut self, node: NodeId, why: HostFaultEvent) {
        let host = &mut self.world.hosts[position(node)];
        host.standing = Standing::Outside;
        host.disk.wipe();
        host.has_had_disk_fault = false;
        let machine = &mut self.servers().machines[position(node)];
        machine.supervisor = Default::default();
        machine.erase_files();
        self.world.clients.note_broken_connections();
        self.note_fault_of_host(node, why);
        self.follow_disk(position(node), &Scope::All);
    }
}
