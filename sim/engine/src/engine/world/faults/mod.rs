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

pub(super) use held_messages::Envelope;
pub(super) use schedule::Faults;

use super::waits::{self, Scheduled};
use super::{Admission, Nodes, Phase, Stop, World};
use crate::base::cluster::quorums::Quorum;
use crate::base::declarations::capabilities::Activation;
use crate::base::fault::FaultKind;
use crate::base::history::ClientId;
use crate::base::observation::LogFacts;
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
use seaworthy_core::membership::Membership;
use seaworthy_core::raft::ReadMode;
use seaworthy_core::role::Role;
use seaworthy_core::types::{EntryId, LogIndex, NodeId, Term};
use std::rc::Rc;

/// The chance that a node which the surviving quorum can spare is shut down.
const SHUT_DOWN_PPM: u32 = 700_000;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Applies an action of the timeline, unless all faults have ended.
    pub(super) fn apply_timeline_action(&mut self, position: usize) -> Result<(), Stop> {
        // The world looks at a wait after every event, so its timeout needs no handling.
        if self.phase == Phase::Healed || position == waits::TIMEOUT {
            return Ok(());
        }
        match position.checked_sub(self.scenario.timeline.len()) {
            None if self.postpones(Scheduled::Action(position)) => Ok(()),
            None => self.apply_watched_action(position),
            Some(later) => self.end_pause(self.faults.ending_pauses[later]),
        }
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
        let faults =
            |world: &Self| action.fault_kind().and_then(|kind| world.counts.faults.get(&kind).copied());
        let traces = |world: &Self| (world.observers.trace.fingerprint(), world.queue.pending());
        let faults_before = faults(self);
        let traces_before = traces(self);
        let was_clogged = matches!(action, Action::Unclog {})
            && self
                .hosts
                .iter()
                .any(|from| self.hosts.iter().any(|to| self.network.is_clogged(from.id, to.id)));
        let aimed = self.aim(Owner::Timeline, action);
        let has_target = !aimed.is_empty();
        let aimed = self.without_exempt(aimed);
        let is_exempt = aimed.is_empty();
        let Admission { actions: aimed, refusal } = N::admit(self, aimed);
        let dead_nodes_left_out = self.operators.dead_nodes_left_out;
        self.apply_aimed_actions(Owner::Timeline, &aimed)?;
        let has_changed = match action {
            Action::Invoke { .. } => true,
            Action::Unclog {} => was_clogged,
            // These actions appear in the trace even if they change nothing.
            Action::Heal {} | Action::Clog(_) => faults_before != faults(self),
            _ => faults_before != faults(self) || traces_before != traces(self),
        };
        if aimed.iter().any(|action| self.leaves_group_divided(action)) {
            self.observers.judge.scenario_use.note_unused(UnusedPart::DividedGroup(position));
        } else if dead_nodes_left_out < self.operators.dead_nodes_left_out {
            self.observers.judge.scenario_use.note_unused(UnusedPart::AddsDeadNode(position));
        } else if !has_changed {
            let part = match (has_target, aimed.is_empty()) {
                (false, _) => UnusedPart::NoTarget,
                _ if is_exempt => UnusedPart::Exempt,
                (true, true) => refusal,
                (true, false) => UnusedPart::NoChange,
            };
            self.observers.judge.scenario_use.note_unused(part(position));
        }
        Ok(())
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
        // `rival_campaign` also crashes and pauses nodes, and makes requests of an operator.
        actions.retain(|action| self.declaration.supports_action(action));
        let done =
            actions.drain(..).try_for_each(|action| self.apply_action(Owner::Nemesis(position), &action));
        if let Some(next) = next {
            self.queue.schedule(next.max(now), Event::NemesisWake { position });
        }
        done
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
        let idle = self.operators.are_idle() && !host.has_waiting_events();
        status.settled =
            leader.is_some() && *log_end_when_elected.max(&view.membership_index) <= view.commit && idle;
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
            self.faults.ending_pauses.push((node, pauses + 1));
            self.queue.schedule(self.now + duration, Event::Timeline { position });
        }
        Action::Pause(target)
    }

    /// Resumes a node, unless a later pause has begun since the one with this number.
    fn end_pause(&mut self, (node, number): (NodeId, u32)) -> Result<(), Stop> {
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
                self.change_version(owner, action, |_, _, _| Ok(false))?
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

    /// The last configuration that a node has written, durable or not.
    pub(super) fn last_written_membership(&self, node: NodeId) -> Option<Membership> {
        let disk = &self.hosts[position(node)].disk;
        let pending = disk.pending().flat_map(memberships_in::<R>).last();
        pending.map(|(_, membership)| membership).or_else(|| membership_on::<R>(disk.durable()))
    }

    /// Shuts down servers permanently, in random order, as long as the others form a quorum of every configuration that
    /// may be in force: those that a server uses now, those to which it returns when it restarts from its disk, and those
    /// that a message or an accepted request may still bring.
    pub fn shut_down_all_but_a_quorum(&mut self) -> Result<(), Stop> {
        let shown = self.hosts.iter().map(|host| Membership::clone(&host.view.membership));
        let on_disks = self.hosts.iter().filter_map(|host| membership_on::<R>(host.disk.durable()));
        let mut configurations: Vec<Membership> = shown.chain(on_disks).collect();
        // A leader sends a configuration before it is durable, and may have lost it since.
        let commit = self.hosts.iter().map(|host| host.view.commit).max();
        let uncommitted =
            self.operators.written_configurations.iter().filter(|(index, _)| commit < Some(*index));
        configurations.extend(uncommitted.map(|(_, membership)| membership.clone()));
        let running = self.hosts.iter().filter(|host| host.replica.is_some());
        configurations.extend(running.flat_map(|host| self.operators.unwritten_changes.results(&host.view)));
        // A node that activates configurations when it applies them does not show one that it is still writing, but may
        // commit it later.
        if self.declaration.capabilities.activation == Activation::WhenApplied {
            let pending = self.hosts.iter().flat_map(|host| host.disk.pending());
            configurations.extend(pending.flat_map(memberships_in::<R>).map(|(_, membership)| membership));
        }
        let keeps_quorum = |survivors: &[NodeId]| {
            // A server that has lost its disk may run, but may still need the others.
            let is_left = |voter| survivors.contains(&voter) && !self.hosts[position(voter)].wiped;
            let quorums = &self.declaration.design.quorums;
            configurations
                .iter()
                .all(|membership| quorums.is_reached(Quorum::Both, &membership.voters, is_left))
        };
        let usable = self.hosts.iter().filter(|host| !host.is_unusable()).map(|host| host.id);
        let mut survivors: Vec<NodeId> = usable.collect();
        let mut others = survivors.clone();
        while !others.is_empty() {
            let node = others.swap_remove(self.random.below(Stream::Timeline, others.len() as u64) as usize);
            let without: Vec<NodeId> = survivors.iter().copied().filter(|other| *other != node).collect();
            if keeps_quorum(&without) && self.random.chance(Stream::Timeline, SHUT_DOWN_PPM) {
                survivors = without;
            }
        }
        for node in self.all_nodes_except(&survivors) {
            if !N::admit(self, vec![Action::Crash(vec![node.into()])]).actions.is_empty() {
                self.shut_down(node)?;
            }
        }
        Ok(())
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
            let more = self.resolve_target(owner, *target);
            nodes.extend(more.into_iter().filter(|node| !nodes.contains(node)).collect::<Vec<_>>());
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

/// The configurations that a write appends to the log, with their indexes.
pub(super) fn memberships_in<R: Replica>(write: &R::Write) -> Vec<(LogIndex, Membership)> {
    let mut log = LogFacts::default();
    R::describe_write(write, &mut log);
    log.memberships.into_iter().map(|(id, membership)| (id.index, membership)).collect()
}

/// The configuration that a node uses when it starts from this disk; `None` if the disk is blank.
fn membership_on<R: Replica>(disk: &R::DurableState) -> Option<Membership> {
    let mut log = LogFacts::default();
    let (_, snapshot) = R::describe_durable(disk, &mut log);
    let covered = snapshot.map_or(EntryId::ZERO, |snapshot| snapshot.last);
    match log.memberships.pop() {
        Some((id, membership)) if covered.index < id.index => Some(membership),
        _ => snapshot.map(|snapshot| snapshot.membership.clone()),
    }
}
