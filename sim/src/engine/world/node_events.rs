//! Events at a node: the replica takes a step, and its effects go to the disk, the network and the clients.

use super::apply_action::memberships_in;
use super::setup::{config, session_limits};
use super::{Stop, World};
use crate::base::fault::FaultKind;
use crate::base::observation::{CarriedEntries, EntryFact, Fact, LogFacts, RequestKind, View};
use crate::base::property::{Property, Violation};
use crate::base::randomness::Stream;
use crate::engine::disk::StartFailure;
use crate::engine::event::Event;
use crate::engine::host::{PendingRequest, position};
use crate::engine::network::LossCause;
use crate::engine::trace::{Detail, Record};
use crate::interface::replica::{Boot, Input, InputOf, Replica, Work, WriteFacts};
use seaworthy_core::Application;
use seaworthy_core::journal::RecoveryError;
use seaworthy_core::membership::Change;
use seaworthy_core::raft::Instruction;
use seaworthy_core::role::Role;
use seaworthy_core::state_machine::{Operation, Request};
use seaworthy_core::types::NodeId;

impl<R: Replica> World<'_, R> {
    /// Handles an event at a node. It is lost if the node is down, and waits if the node is paused or busy.
    pub(super) fn handle_node_event(&mut self, node: NodeId, event: Event<R>) -> Result<(), Stop> {
        let now = self.observers.now;
        let host = &mut self.hosts[position(node)];
        if host.replica.is_none() {
            self.drop_event(event);
            return Ok(());
        }
        if host.queues_events(now) {
            // The first event that waits for a busy node wakes it. A paused node is woken when it resumes.
            if !host.paused && host.backlog.is_empty() {
                self.queue.schedule(host.busy_until, Event::Backlog { node });
            }
            host.backlog.push_back(event);
            return Ok(());
        }
        self.dispatch(position(node), event)
    }

    /// Handles the first event that arrived while the node was paused or busy.
    pub(super) fn resume_backlog(&mut self, node: NodeId) -> Result<(), Stop> {
        let now = self.now();
        let host = &mut self.hosts[position(node)];
        if host.paused {
            return Ok(());
        }
        if now < host.busy_until {
            self.queue.schedule(host.busy_until, Event::Backlog { node });
            return Ok(());
        }
        let Some(event) = host.backlog.pop_front() else { return Ok(()) };
        if !host.backlog.is_empty() {
            self.queue.schedule(now, Event::Backlog { node });
        }
        self.dispatch(position(node), event)
    }

    fn dispatch(&mut self, node: usize, event: Event<R>) -> Result<(), Stop> {
        match event {
            Event::Deliver { from, to, message } => {
                self.counts.messages.delivered += 1;
                let facts = R::describe_message(from, to, &message);
                if self.scenario_use.watches_kinds {
                    self.scenario_use.note_delivered(facts.kind);
                }
                self.observers.note(Record::Delivered { message: facts });
                self.observers.trace.add_content(&message);
                self.observers.note_detail(|| Detail::content(&message));
                self.step_replica(node, Input::Message(message))
            }
            Event::Request { node: at, client, token, request, mode } => {
                self.observers.note(Record::RequestDelivered { client, node: at });
                let Request { session, sequence, operation } = &request;
                let (asks, writes) = match operation {
                    Operation::Command(command) if R::Application::is_read(command) => {
                        (RequestKind::Read(mode), None)
                    }
                    Operation::Command(_) | Operation::Register => {
                        let (session, sequence) = (*session, *sequence);
                        (RequestKind::Write { session, sequence }, Some((session, sequence)))
                    }
                };
                self.observers.observe(&Fact::Requested { node: at, token, asks })?;
                self.hosts[node].pending_requests.insert(token, PendingRequest { client, writes });
                self.step_replica(node, Input::Request { token, request, mode })
            }
            // Such an instruction was sent before the other servers were shut down, and relies on them.
            Event::Instruct { .. } if self.operators_have_stopped() => Ok(()),
            Event::Instruct { node: at, token, instruction } => {
                self.observers.note(Record::Instructed { node: at, instruction: (&instruction).into() });
                if let Instruction::ChangeMembership(changes) = &instruction {
                    self.observers.trace.add_remark(&changes_text(changes));
                }
                self.step_replica(node, Input::Instruct { token, instruction })
            }
            Event::Timeout { timer_id, .. } => self.on_timer(node, timer_id),
            Event::Synced { incarnation, .. } => {
                let host = &self.hosts[node];
                // Not so if the node has restarted since, or if the sync ended earlier than was planned.
                let ends = incarnation == host.incarnation
                    && host.disk.is_syncing()
                    && host.sync_due <= self.observers.now;
                if ends { self.synced(node) } else { Ok(()) }
            }
            Event::WorkFinished { incarnation, id, .. } => self.finish_background_work(node, incarnation, id),
            Event::Campaign { .. } => self.campaign(node),
            _ => unreachable!("the caller passes only events at a node"),
        }
    }

    /// Drops an event at a node that is down.
    fn drop_event(&mut self, event: Event<R>) {
        match event {
            Event::Deliver { from, to, message } => {
                self.record_lost_message(from, to, &message, LossCause::Down)
            }
            Event::Request { client, node, .. } => self.observers.note(Record::CallLost { client, node }),
            _ => {}
        }
    }

    /// Records the loss of a message between nodes.
    pub(super) fn record_lost_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &R::Message,
        cause: LossCause,
    ) {
        self.counts.messages.dropped += 1;
        self.observers.note(Record::Lost { message: R::describe_message(from, to, message), cause });
    }

    fn on_timer(&mut self, node: usize, timer_id: u32) -> Result<(), Stop> {
        let host = &mut self.hosts[node];
        if !host.timer.fire(timer_id) {
            return Ok(());
        }
        let local = host.clock.read(self.observers.now);
        let replica = host.replica.as_ref().expect("a node that is down has no timer");
        if local < replica.deadline() {
            self.arm_timer(node);
            return Ok(());
        }
        if host.timer.is_stuck(self.observers.now, host.view.applied) {
            let detail =
                format!("{} times out again and again: a timeout must move its deadline on", host.id);
            return Err(Violation { property: Property::Liveness, node: Some(host.id), detail }.into());
        }
        self.observers.note(Record::Timeout { node: host.id });
        self.step_replica(node, Input::Timeout)
    }

    /// Arms the node's timer, so that it fires at the deadline or earlier.
    pub(super) fn arm_timer(&mut self, node: usize) {
        let host = &mut self.hosts[node];
        let Some(replica) = &host.replica else { return };
        let Some(due) = host.clock.earliest(replica.deadline()) else { return };
        let due = due.max(self.observers.now);
        if let Some(timer_id) = host.timer.arm(due) {
            self.queue.schedule(due, Event::Timeout { node: host.id, timer_id });
        }
    }

    /// Runs one checked step: the replica handles an input, checkers see the resulting facts, and its effects follow.
    pub(super) fn step_replica(&mut self, node: usize, input: InputOf<R>) -> Result<(), Stop> {
        self.observers.steps += 1;
        self.begin_effects(node);
        let host = &mut self.hosts[node];
        let local = host.clock.read(self.observers.now);
        let replica = host.replica.as_mut().expect("only a node that is up takes steps");
        if host.cpu.takes_time() {
            let received =
                if let Input::Message(message) = &input { R::message_work(message) } else { Work::default() };
            replica.step(local, input, &mut self.effects);
            self.work(node, received);
        } else {
            replica.step(local, input, &mut self.effects);
        }
        if self.scenario_use.watches_snapshots {
            self.note_installed_snapshot(node);
        }
        self.observe_marks_and_firings();
        self.observe_step(node)?;
        self.apply_effects(node)
    }

    /// Keeps a node busy in proportion to what its step did. `work` is that of its input.
    fn work(&mut self, node: usize, mut work: Work) {
        let host = &mut self.hosts[node];
        self.effects.writes.iter().for_each(|(_, write)| work += R::write_work(write));
        self.effects.sends.iter().for_each(|(.., message)| work += R::message_work(message));
        work.applied += self.effects.applied.len() as u64;
        host.busy_until = self.observers.now + host.cpu.duration(work);
    }

    /// Carries out the effects of a step: writes, messages that wait for no write, then replies. If `crash_mid_step` is
    /// set the node crashes after a random number of them.
    fn apply_effects(&mut self, node: usize) -> Result<(), Stop> {
        self.hold_back_messages(node);
        let host = &mut self.hosts[node];
        let effects = &mut self.effects;
        let count = effects.writes.len() + self.outgoing.len() + effects.replies.len();
        let crashes = host.crash_mid_step && count > 0;
        if crashes {
            let stream = Stream::Disk(host.id);
            let mut left = self.random.below(stream, count as u64 + 1) as usize;
            // The records of an atomic write are lost together.
            if let Some(&(lost, _)) = effects.writes.get(left) {
                left = effects.writes.partition_point(|(seq, _)| *seq < lost);
            }
            effects.writes.truncate(left);
            left -= effects.writes.len();
            self.outgoing.truncate(left);
            left -= self.outgoing.len();
            effects.replies.truncate(left);
        }
        for (seq, write) in effects.writes.drain(..) {
            if self.scenario.liveness.surviving_quorum {
                self.written_configurations.extend(memberships_in::<R>(&write));
            }
            host.disk.write(seq, write);
        }
        self.send_outgoing(node)?;
        self.send_replies(node);
        if crashes {
            // After the event, this state is gone.
            self.check_custom_properties()?;
            self.counts.fault(FaultKind::CrashMidStep);
            // The writes of the step may already be in progress.
            self.hosts[node].disk.begin_sync();
            return self.crash(node);
        }
        self.begin_sync(node);
        self.arm_timer(node);
        Ok(())
    }

    /// Moves messages that may be sent now into `outgoing`. The others wait for their write.
    fn hold_back_messages(&mut self, node: usize) {
        let host = &mut self.hosts[node];
        let durable = host.disk.synced();
        for (after, to, message) in self.effects.sends.drain(..) {
            if after <= durable {
                self.outgoing.push((to, message));
            } else {
                self.observers.note_detail(|| Detail::Held(R::describe_message(host.id, to, &message)));
                host.held.push((after, to, message));
            }
        }
    }

    pub(super) fn send_outgoing(&mut self, node: usize) -> Result<(), Stop> {
        if self.outgoing.is_empty() {
            return Ok(());
        }
        let mut outgoing = std::mem::take(&mut self.outgoing);
        let done =
            outgoing.drain(..).try_for_each(|(to, message)| self.send(self.hosts[node].id, to, message));
        self.outgoing = outgoing;
        done
    }

    fn send_replies(&mut self, node: usize) {
        if self.effects.replies.is_empty() {
            return;
        }
        let mut replies = std::mem::take(&mut self.effects.replies);
        for (token, result) in replies.drain(..) {
            self.send_reply(node, token, result);
        }
        self.effects.replies = replies;
    }

    /// Sends a message through the network.
    fn send(&mut self, from: NodeId, to: NodeId, message: R::Message) -> Result<(), Stop> {
        let facts = R::describe_message(from, to, &message);
        let now = self.observers.now.max(self.hosts[position(from)].busy_until);
        assert!(position(to) < self.hosts.len(), "{from} sent a message to {to}, which does not exist");
        let released = Fact::Released {
            from,
            to,
            term: facts.term,
            promise: facts.promise,
            entries: CarriedEntries { previous: facts.about.index, count: facts.entries },
        };
        self.observers
            .observe(&released)
            .inspect_err(|_| self.observers.note_detail(|| Detail::Forbidden(facts)))?;
        self.counts.messages.sent += 1;
        if self.scenario_use.watches_kinds {
            self.scenario_use.note_sent(facts.kind);
        }
        let route = self.network.route(now, &facts, self.random);
        if route.decided_by_rule {
            self.counts.fault(FaultKind::Rule);
        }
        match route.arrival {
            Err(cause) => {
                match cause {
                    LossCause::Random => self.counts.fault(FaultKind::Drop),
                    LossCause::Full => self.counts.fault(FaultKind::Overflow),
                    LossCause::Cut | LossCause::Rule | LossCause::Down => {}
                }
                self.counts.messages.dropped += 1;
                self.observers.note(Record::Lost { message: facts, cause });
            }
            Ok(arrival) => {
                self.observers.note(Record::Sent { message: facts, arrival });
                if let Some(again) = route.second_arrival {
                    self.counts.messages.duplicated += 1;
                    self.counts.fault(FaultKind::Duplicate);
                    self.observers.note(Record::Duplicated { message: facts, arrival: again });
                    self.queue.schedule(again, Event::Deliver { from, to, message: message.clone() });
                }
                self.queue.schedule(arrival, Event::Deliver { from, to, message });
            }
        }
        Ok(())
    }

    /// Crashes the host of a node that runs or is starting. Which unsynced writes survive is random.
    pub(super) fn crash(&mut self, node: usize) -> Result<(), Stop> {
        self.observers.steps += 1;
        let id = self.hosts[node].id;
        let pending = self.hosts[node].disk.pending_len();
        for _ in 0..self.hosts[node].disk.draw_surviving_writes(self.random, Stream::Disk(id)) {
            self.persist_next(node)?;
        }
        let losses = self.hosts[node].disk.crash(self.random, Stream::Disk(id));
        self.count_fault_if(FaultKind::LostWrites, losses.writes);
        self.count_fault_if(FaultKind::TornWrite, losses.torn);
        self.count_fault_if(FaultKind::LostName, losses.names);
        self.go_down(node, pending)
    }

    /// Marks a node as down. `pending` writes were not yet reported durable.
    pub(super) fn go_down(&mut self, node: usize, pending: usize) -> Result<(), Stop> {
        self.disturb();
        self.keep_crashed_replica(node);
        let host = &mut self.hosts[node];
        let id = host.id;
        host.go_down();
        for event in std::mem::take(&mut host.backlog) {
            self.drop_event(event);
        }
        self.observers.note(Record::Crashed { node: id, pending: pending as u64 });
        self.observers.observe(&Fact::Crashed { node: id })
    }

    /// Starts a node from its disk. If recovery refuses the disk, the node stays down.
    pub(super) fn boot(&mut self, node: usize, initial: bool) -> Result<(), Stop> {
        self.observers.steps += 1;
        self.disturb();
        if !initial {
            match self.hosts[node].disk.recover() {
                Ok(()) => {
                    let unneeded_files = &self.hosts[node].disk.unneeded_files();
                    self.observers.observe(&Fact::Recovered { node: self.hosts[node].id, unneeded_files })?;
                }
                Err(StartFailure::Failed(failure)) => return self.on_disk_failure(node, failure),
                Err(StartFailure::Refused { why, corrupted }) => {
                    return self.refuse_disk(node, why, corrupted);
                }
            }
        }
        self.begin_effects(node);
        let drawn = self.random.word(Stream::Timers(self.hosts[node].id));
        let host = &mut self.hosts[node];
        if !self.declaration.roles.of(host.id).has_disk {
            host.disk.wipe();
        }
        // Every start gets another seed, also when the recorded draws have run out and all are 0.
        let seed = drawn ^ (host.id.get() << 32 | u64::from(host.incarnation));
        let config = config(self.scenario, &self.declaration.capabilities, host.id, seed);
        let boot = Boot {
            config: &config,
            founders: &self.founders,
            limits: session_limits(self.scenario),
            injected: &self.scenario.injected,
            bugs: self.bugs,
            context: self.context,
            roles: self.declaration.roles,
        };
        self.log.clear();
        let (hard_state, snapshot) = R::describe_durable(host.disk.durable(), &mut self.log);
        let log = &self.log;
        let last = log.entries.last().map_or(log.base, |entry| entry.id);
        self.observers.note(Record::Booted { node: host.id, hard_state, last });
        if let Some(descriptions) = &mut self.descriptions {
            descriptions.on_boot(host, &mut self.observers);
        }
        self.observers.observe(&Fact::Booted { node: host.id, hard_state, snapshot, log, initial })?;
        let local = host.clock.read(self.observers.now);
        host.replica = Some(R::boot(&boot, local, host.disk.durable(), &mut self.effects));
        if host.cpu.takes_time() {
            host.busy_until =
                self.observers.now + host.cpu.state_duration(R::state_size(host.disk.durable()));
        }
        host.incarnation += 1;
        // The state of the last incarnation must not count as the state before this step.
        reset_view(&mut host.view);
        self.observe_marks_and_firings();
        self.observe_step(node)?;
        self.apply_effects(node)
    }

    /// Handles a disk that recovery refused: it counts as lost if it was corrupted, and is a violation otherwise.
    fn refuse_disk(&mut self, node: usize, why: RecoveryError, corrupted: bool) -> Result<(), Stop> {
        let id = self.hosts[node].id;
        self.observers.note(Record::Refused { node: id, why });
        if !corrupted {
            let detail = format!("{id} cannot start: {why}; its disk had no faults but crashes");
            let property = Property::CrashConsistency;
            return Err(Stop::Violation(Violation { property, node: Some(id), detail }));
        }
        self.counts.fault(FaultKind::RefusedDisk);
        self.hosts[node].wiped = true;
        self.mark_shut_down(id);
        self.observers.observe(&Fact::Wiped { node: id })
    }

    /// The log of a node, with entries that are not durable yet.
    pub(super) fn log(&self, node: NodeId) -> Vec<EntryFact> {
        let disk = &self.hosts[position(node)].disk;
        let mut log = LogFacts::default();
        R::describe_durable(disk.durable(), &mut log);
        let mut more = LogFacts::default();
        for write in disk.pending() {
            more.clear();
            match R::describe_write(write, &mut more) {
                WriteFacts::HardState(_) | WriteFacts::Other => {}
                WriteFacts::Truncate { after } => log.entries.retain(|entry| entry.id.index <= after),
                WriteFacts::Append => {
                    log.entries.retain(|entry| entry.id.index < more.entries[0].id.index);
                    log.entries.append(&mut more.entries);
                }
                WriteFacts::Snapshot { snapshot, compacted } => {
                    if log.entries.iter().any(|entry| entry.id == snapshot.last) {
                        log.entries.retain(|entry| compacted < entry.id.index);
                    } else {
                        log.entries.clear();
                    }
                }
            }
        }
        log.entries
    }
}

/// `add n4 as learner, remove n2`
fn changes_text(changes: &[Change]) -> String {
    let text = |change: &Change| match change {
        Change::AddVoter(node) => format!("add {node} as voter"),
        Change::AddLearner(node) => format!("add {node} as learner"),
        Change::Remove(node) => format!("remove {node}"),
    };
    Vec::from_iter(changes.iter().map(text)).join(", ")
}

fn reset_view(view: &mut View) {
    view.role = Role::Follower;
    view.leader = None;
    view.commit = Default::default();
    view.applied = Default::default();
    view.followers.clear();
}
