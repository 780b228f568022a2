//! Applies the actions of the timeline and of the nemeses.
//!
//! An action is first *aimed*: targets such as `leader` are replaced by node numbers. Exempt nodes are then removed, the
//! nodes admit what is left, and the submodule for its kind of fault applies it. Operator actions are in `operators`.

mod schedule;
mod links;
mod held_messages;
mod held_syncs;
mod ordering;
mod crashes;
mod disks;
mod campaign;
mod upgrades;
mod exempt_nodes;
mod repair;
mod surviving_quorum;

pub(super) use held_messages::Envelope;
pub(super) use schedule::Faults;
pub(super) use surviving_quorum::memberships_in;

use super::waits::{self, Scheduled};
use super::{Admission, Nodes, Phase, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::history::ClientId;
use crate::base::randomness::Stream;
use crate::base::time::Span;
use crate::engine::event::Event;
use crate::engine::host::{Host, position};
use crate::engine::nemesis::target::{ClusterStatus, NodeStatus, resolve};
use crate::engine::network::Owner;
use crate::engine::trace::Record;
use crate::engine::workload::ScriptedOperation;
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::Replica;
use crate::scenarios::UnusedPart;
use crate::scenarios::model::Action;
use crate::scenarios::scalar::Target;
use schedule::TimedPause;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::role::Role;
use seaworthy_core::types::{NodeId, Term};
use std::rc::Rc;

/// Values that are compared before and after an action, to tell whether it has had an effect.
#[derive(PartialEq, Eq)]
struct SignsOfEffect {
    /// How many faults of the action's kind have been counted, if any.
    faults: Option<u64>,
    fingerprint: u64,
    pending_events: usize,
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Applies an action of the timeline, unless all faults have ended.
    pub(super) fn apply_timeline_action(&mut self, position: usize) -> Result<(), Stop> {
        // The world looks at a wait after every event, so its timeout needs no handling.
        if self.phase == Phase::Healed || position == waits::TIMEOUT {
            return Ok(());
        }
        // The positions after the timeline's own stand for the ends of timed pauses.
        if let Some(pause) = position.checked_sub(self.scenario.timeline.len()) {
            return self.end_timed_pause(self.faults.ending_pauses[pause]);
        }
        if self.postpones(Scheduled::Action(position)) { Ok(()) } else { self.apply_watched_action(position) }
    }

    /// Applies the action at this position of the timeline, and notes if it does nothing.
    fn apply_watched_action(&mut self, position: usize) -> Result<(), Stop> {
        let scenario = Rc::clone(&self.scenario);
        let action = &scenario.timeline[position].action;
        if let Action::WaitUntil(wait) = action {
            self.begin_wait(position, wait);
            return Ok(());
        }
        if self.leaves_out(action) {
            let part = if self.now < self.faults.held_until {
                UnusedPart::HeldByTests
            } else {
                UnusedPart::TooEarly
            };
            self.observers.judge.scenario_use.note_unused(part(position));
            return Ok(());
        }
        let before = self.signs_of_effect(action);
        let was_clogged = matches!(action, Action::Unclog {}) && self.is_any_link_clogged();
        let aimed = self.aim(Owner::Timeline, action);
        let has_target = !aimed.is_empty();
        let aimed = self.without_exempt(aimed);
        let is_exempt = aimed.is_empty();
        let Admission { actions: admitted, refusal } = N::admit(self, aimed);
        let dead_nodes_left_out = self.operators.dead_nodes_left_out;
        self.apply_aimed_actions(Owner::Timeline, &admitted)?;
        let after = self.signs_of_effect(action);
        let has_changed = match action {
            Action::Invoke { .. } => true,
            Action::Unclog {} => was_clogged,
            // Only their count tells, because these actions appear in the trace even if they change nothing.
            Action::Heal {} | Action::Clog(_) => before.faults != after.faults,
            _ => before != after,
        };
        let warning = if admitted.iter().any(|action| self.leaves_group_divided(action)) {
            UnusedPart::DividedGroup(position)
        } else if dead_nodes_left_out < self.operators.dead_nodes_left_out {
            UnusedPart::AddsDeadNode(position)
        } else if has_changed {
            return Ok(());
        } else if !has_target {
            UnusedPart::NoTarget(position)
        } else if is_exempt {
            UnusedPart::Exempt(position)
        } else if admitted.is_empty() {
            refusal(position)
        } else {
            UnusedPart::NoChange(position)
        };
        self.observers.judge.scenario_use.note_unused(warning);
        Ok(())
    }

    fn signs_of_effect(&self, action: &Action) -> SignsOfEffect {
        SignsOfEffect {
            faults: action.fault_kind().and_then(|kind| self.counts.faults.get(&kind).copied()),
            fingerprint: self.observers.trace.fingerprint(),
            pending_events: self.queue.pending(),
        }
    }

    fn is_any_link_clogged(&self) -> bool {
        self.hosts.iter().any(|from| self.hosts.iter().any(|to| self.network.is_clogged(from.id, to.id)))
    }

    pub(super) fn wake_nemesis(&mut self, position: usize) -> Result<(), Stop> {
        if self.phase == Phase::Healed {
            return Ok(());
        }
        let now = self.now;
        if self.holds_faults_back() {
            let next = self.faults.skip(position, now, self.random);
            self.queue.schedule(next, Event::NemesisWake { position });
            return Ok(());
        }
        self.observers.steps += 1;
        let status = self.status();
        let mut actions = Vec::new();
        let next = self.faults.nemeses.wake(position, now, &status, self.random, &mut actions);
        // A supported fault may still have unsupported parts: `rival_campaign` also crashes and pauses nodes, and makes
        // requests of an operator.
        actions.retain(|action| self.declaration.supports_action(action));
        let result =
            actions.drain(..).try_for_each(|action| self.apply_action(Owner::Nemesis(position), &action));
        if let Some(next) = next {
            self.queue.schedule(next.max(now), Event::NemesisWake { position });
        }
        result
    }

    /// The state of the cluster from which targets and faults are chosen.
    pub(super) fn status(&self) -> ClusterStatus {
        // Until a system shows an election, another node stands in for its leader.
        let first_running = || self.hosts.iter().find(|host| host.replica.is_some()).map(|host| host.id);
        let stand_in = if self.declaration.has_clients { self.answered_last_write } else { first_running() };
        let nodes = self.hosts.iter().map(|host| {
            let up = host.replica.is_some();
            let stands_in = self.counts.elections == 0 && stand_in == Some(host.id);
            let term = if N::SHOW_TERMS_AND_MEMBERS { host.view.term } else { Term(host.election) };
            let leads = (up && (host.view.role == Role::Leader || stands_in)).then_some(term);
            NodeStatus { node: host.id, up, paused: host.paused, leads, unusable: host.is_unusable() }
        });
        let mut status = ClusterStatus { nodes: nodes.collect(), ..ClusterStatus::default() };
        // Without a leader, the membership is that of the node with the longest log.
        let furthest = self.hosts.iter().max_by_key(|host| host.view.last).expect("there are servers");
        let leader = status.leader();
        let host = leader.map_or(furthest, |leader| &self.hosts[position(leader)]);
        let Host { view, log_end_when_elected, .. } = host;
        status.membership.clone_from(&*view.membership);
        // A paused leader may still receive an operator's instruction. And until a leader has committed an entry of its
        // own term, a change that an earlier leader appended may still be committed.
        let is_idle = self.operators.are_idle() && !host.has_waiting_events();
        let is_committed = *log_end_when_elected <= view.commit && view.membership_index <= view.commit;
        status.settled = leader.is_some() && is_committed && is_idle;
        status
    }

    /// Applies an action to the nodes that its targets stand for now.
    pub(super) fn apply_action(&mut self, owner: Owner, action: &Action) -> Result<(), Stop> {
        let aimed = self.aim(owner, action);
        let aimed = self.without_exempt(aimed);
        let admitted = N::admit(self, aimed).actions;
        self.apply_aimed_actions(owner, &admitted)
    }

    /// The action with the numbers of the nodes that its targets stand for now.
    pub(super) fn aim(&mut self, owner: Owner, action: &Action) -> Vec<Action> {
        action.map_targets(&mut |target| {
            self.resolve_target(owner, target).into_iter().map(Target::from).collect()
        })
    }

    pub(super) fn apply_aimed_actions(&mut self, owner: Owner, aimed: &[Action]) -> Result<(), Stop> {
        aimed.iter().try_for_each(|action| {
            let action = match *action {
                Action::PauseFor { node, duration } => &self.pause_for(node, duration),
                _ => action,
            };
            self.observers.record_action(owner, action);
            if !matches!(action, Action::Invoke { .. } | Action::Test { .. }) {
                self.observers.judge.note_change();
            }
            N::apply(self, owner, action)
        })
    }

    /// Schedules the end of a pause, if it begins. Returns the action that begins it.
    fn pause_for(&mut self, target: Target, duration: Span) -> Action {
        let Target::Node(number) = target else { unreachable!("the action is aimed") };
        let node = NodeId::new(number);
        let Host { paused, pauses, .. } = self.hosts[position(node)];
        if self.is_up(node) && !paused {
            let position = self.scenario.timeline.len() + self.faults.ending_pauses.len();
            self.faults.ending_pauses.push(TimedPause { node, number: pauses + 1 });
            self.queue.schedule(self.now + duration, Event::Timeline { position });
        }
        Action::Pause(target)
    }

    /// Resumes a node, unless a later pause has begun since the one with this number.
    fn end_timed_pause(&mut self, TimedPause { node, number }: TimedPause) -> Result<(), Stop> {
        if self.hosts[position(node)].pauses != number {
            return Ok(());
        }
        self.apply_action(Owner::Timeline, &Action::Resume(Target::Node(node.get())))
    }

    /// Applies an action that any kind of node can have.
    pub fn apply_common_action(&mut self, owner: Owner, action: &Action) -> Result<(), Stop> {
        match action {
            Action::Crash(targets) => {
                for node in self.resolve_targets(owner, targets) {
                    if self.hosts[position(node)].can_crash() && self.may_lose_power(node) {
                        self.counts.fault_at(&[node], FaultKind::Crash);
                        self.crash(position(node))?;
                    }
                }
            }
            Action::Restart(targets) => {
                for node in self.resolve_targets(owner, targets) {
                    self.restart(node)?;
                }
            }
            Action::Invoke { client, command, node, stay, read } => {
                let node = node.and_then(|target| self.resolve_target(owner, target).first().copied());
                let command =
                    (self.observers.text.parse)(command).expect("a valid scenario has valid commands");
                let mode = read.map_or(ReadMode::Leader, ReadMode::from);
                self.invoke(ClientId(*client), ScriptedOperation { command, mode, node, stay: *stay })?;
            }
            Action::Wipe(target)
            | Action::BackUp(target)
            | Action::RestoreBackup(target)
            | Action::CorruptDisk(target)
            | Action::CrashAt { node: target, .. }
            | Action::KillAt { node: target, .. }
            | Action::FailSync(target)
            | Action::FillDisk(target)
            | Action::FreeDisk(target)
            | Action::SlowDisk { node: target, .. } => {
                for node in self.resolve_target(owner, *target) {
                    self.apply_disk_action(node, action)?;
                }
            }
            Action::CrashMidStep(target)
            | Action::Pause(target)
            | Action::Resume(target)
            | Action::Campaign(target)
            | Action::JumpClock { node: target, .. } => {
                for node in self.resolve_target(owner, *target) {
                    self.apply_node_action(node, action);
                }
            }
            Action::Partition { .. }
            | Action::Cut { .. }
            | Action::Sever { .. }
            | Action::Isolate(_)
            | Action::Clog(_)
            | Action::Unclog {}
            | Action::Heal {} => {
                self.apply_link_action(owner, action);
                self.deliver_released()?;
            }
            Action::PauseFor { .. } => unreachable!("it was split into a pause and its end"),
            Action::WaitUntil(_) => unreachable!("only the timeline waits, and it does so without aiming"),
            Action::Loss(_) | Action::Duplicate(_) | Action::Latency(_) => self.change_network(action),
            Action::ChangeMembership { .. }
            | Action::TransferLeadership(_)
            | Action::StepDown {}
            | Action::TakeSnapshot(_) => self.apply_operator_action(owner, action)?,
            Action::Upgrade(_) | Action::Downgrade(_) => {
                let never_stop_gently = |_: &mut Self, _, _| Ok(false);
                self.change_version(owner, action, never_stop_gently)?
            }
            _ => self.apply_ordering_action(action)?,
        }
        Ok(())
    }

    fn apply_node_action(&mut self, node: NodeId, action: &Action) {
        if matches!(action, Action::CrashMidStep(_)) && !self.may_lose_power(node) {
            return;
        }
        let up = self.is_up(node);
        let now = self.now;
        let host = &mut self.hosts[position(node)];
        match action {
            Action::CrashMidStep(_) if up && !host.crash_mid_step => {
                host.crash_mid_step = true;
                self.note(Record::Fault {
                    node,
                    kind: FaultKind::CrashMidStep,
                    text: "will crash in its next step",
                });
            }
            Action::Pause(_) if up && !host.paused => {
                host.paused = true;
                host.pauses += 1;
                self.note(Record::Paused { node });
                self.counts.fault_at(&[node], FaultKind::Pause);
            }
            Action::Resume(_) => self.resume(node),
            Action::Campaign(_) if up => {
                self.queue.schedule(now, Event::Campaign { node });
                self.observers.touch(node);
                // For other systems it is counted when it has had an effect.
                self.count_fault_if(FaultKind::Campaign, self.replica_type.shows_raft_state());
            }
            Action::JumpClock { by, .. } => {
                host.clock.jump(*by);
                self.note(Record::ClockJumped { node, by: *by });
                self.observers.touch(node);
                self.observers.note_fault(ActiveFault::ClockJump(node));
                // A deadline may have passed by the new time.
                self.arm_timer(position(node));
                self.counts.fault_at(&[node], FaultKind::ClockJump);
            }
            _ => {}
        }
    }

    fn invoke(&mut self, client: ClientId, script: ScriptedOperation<R::Application>) -> Result<(), Stop> {
        self.clients.invoke(self.now, client, script, self.random, &mut self.buffers.client_effects);
        self.apply_client_effects()
    }

    pub(super) fn resume(&mut self, node: NodeId) {
        if self.end_pause_of(node) {
            self.queue.schedule(self.now, Event::Backlog { node });
        }
    }

    /// Returns whether the node was paused. The caller must then let it catch up on its events.
    pub fn end_pause_of(&mut self, node: NodeId) -> bool {
        let was_paused = std::mem::take(&mut self.hosts[position(node)].paused);
        if was_paused {
            self.note(Record::Resumed { node });
        }
        was_paused
    }

    pub fn is_up(&self, node: NodeId) -> bool {
        self.hosts[position(node)].replica.is_some()
    }

    pub fn all_nodes_except(&self, nodes: &[NodeId]) -> Vec<NodeId> {
        self.hosts.iter().map(|host| host.id).filter(|node| !nodes.contains(node)).collect()
    }

    /// The nodes that a target stands for now.
    pub fn resolve_target(&mut self, owner: Owner, target: Target) -> Vec<NodeId> {
        let resolved = self.waits.as_ref().map_or(Some(target), |waits| waits.names.resolve(target));
        let Some(target) = resolved else { return Vec::new() };
        // Most targets are numbers, which need no status of the cluster.
        if let Target::Node(number) = target {
            return self.hosts.iter().map(|host| host.id).filter(|id| id.get() == number).collect();
        }
        let stream = match owner {
            Owner::Timeline | Owner::RecoveryCheck => Stream::Timeline,
            Owner::Nemesis(position) => Stream::Nemesis(position),
        };
        resolve(target, &self.status(), self.random, stream)
    }

    /// The nodes that the targets stand for now, without duplicates.
    pub fn resolve_targets(&mut self, owner: Owner, targets: &[Target]) -> Vec<NodeId> {
        let mut nodes = Vec::new();
        for target in targets {
            let mut more = self.resolve_target(owner, *target);
            more.retain(|node| !nodes.contains(node));
            nodes.extend(more);
        }
        nodes
    }

    /// Counts a fault of these nodes if it had an effect.
    pub(super) fn count_fault_at_if(&mut self, nodes: &[NodeId], kind: FaultKind, had_effect: bool) {
        if had_effect {
            self.counts.fault_at(nodes, kind);
        }
    }

    /// Counts a fault if it had an effect.
    pub fn count_fault_if(&mut self, kind: FaultKind, had_effect: bool) {
        if had_effect {
            self.counts.fault(kind);
        }
    }
}
