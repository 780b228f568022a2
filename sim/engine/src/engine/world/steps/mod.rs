//! Turns the events that reach a node into its steps.

pub(super) mod starts;
mod effects;
mod observations;
mod stated_facts;
mod marks_and_fault_points;
mod client_messages;
mod syncs;
mod blocking_sync;
mod background_work;

use super::faults::Envelope;
use super::{Nodes, Stop, World};
use crate::base::observation::RequestKind;
use crate::base::time::Time;
use crate::checking::{ClientRequest, Delivery, Moment, Observation};
use crate::engine::breakpoint;
use crate::engine::event::Event;
use crate::engine::host::{PendingRequest, position};
use crate::engine::network::LossCause;
use crate::engine::trace::Record;
use crate::interface::custom_property::ActiveFault;
use crate::interface::replica::{
    Effects, Input, InputOf, MessageFacts, MessageKind, Replica, ReplicaType, Work,
};
use seaworthy_core::Application;
use seaworthy_core::membership::Change;
use seaworthy_core::raft::Instruction;
use seaworthy_core::state_machine::{Operation, Request};
use seaworthy_core::types::{Instant, NodeId};

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// A message reaches the end of its link, which may have been clogged, held or cut since it was sent.
    #[inline(always)]
    pub(super) fn deliver(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: R::Message,
        sent: Moment,
    ) -> Result<(), Stop> {
        if self.network.is_clogged(from, to) {
            self.faults.clogged.push(Event::Deliver { from, to, message, sent });
            return Ok(());
        }
        if !self.network.holds.is_empty() && self.must_hold(from, to, &message) {
            self.keep_held(Envelope { from, to, message, sent });
            return Ok(());
        }
        self.network.arrived(from, to);
        if self.network.is_cut(from, to) {
            self.record_lost_message(from, to, &message, LossCause::Cut);
            return Ok(());
        }
        self.handle_node_event(to, Event::Deliver { from, to, message, sent })
    }

    /// Handles an event at a node. It is lost if the node is down, and waits if the node is paused or busy.
    #[inline]
    pub(super) fn handle_node_event(&mut self, node: NodeId, event: Event<R>) -> Result<(), Stop> {
        if self.waits_for_disk(position(node)) && self.is_up(node) {
            return self.queue_behind_sync(position(node), event);
        }
        let now = self.now;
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
        let now = self.now;
        let waits_for_disk = self.waits_for_disk(position(node));
        let host = &mut self.hosts[position(node)];
        let is_blocked = waits_for_disk && !matches!(host.backlog.front(), Some(Event::Synced { .. }));
        if host.paused || is_blocked {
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

    /// Handles an event at a node that is ready for it.
    fn dispatch(&mut self, node: usize, event: Event<R>) -> Result<(), Stop> {
        match event {
            Event::Deliver { from, to, message, sent } => {
                self.observe_delivery(from, to, &message, sent)?;
                self.step_node(node, Input::Message(message))
            }
            Event::Request { node: at, client, token, request, mode } => {
                self.observers.note(Record::RequestDelivered { client, node: at });
                let Request { session, sequence, operation } = &request;
                let is_write =
                    !matches!(operation, Operation::Command(command) if R::Application::is_read(command));
                let id = (*session, *sequence);
                let asks = if is_write {
                    RequestKind::Write { session: *session, sequence: *sequence }
                } else {
                    RequestKind::Read(mode)
                };
                self.observers.observe(&Observation::Requested { node: at, token, asks })?;
                let step = self.observers.steps + 1;
                let arrival = ClientRequest { at: self.now, step, node: at, token, client, id, is_write };
                self.observers.judge.observe(&Observation::Request(arrival))?;
                self.hosts[node].pending_requests.insert(token, PendingRequest { client, id, is_write });
                self.step_node(node, Input::Request { token, request, mode })
            }
            // Drop an instruction that was sent before the other servers were shut down, because it relies on them.
            Event::Instruct { .. } if self.operators_have_stopped() => Ok(()),
            // Drop a change that is no longer allowed. Since the operator has looked, the membership may have changed, or a
            // server may have been shut down.
            Event::Instruct { instruction: Instruction::ChangeMembership(changes), .. }
                if !self.may_request_changes(&self.hosts[node].view.membership, &changes) =>
            {
                Ok(())
            }
            Event::Instruct { node: at, token, instruction } => {
                self.observers.note(Record::Instructed { node: at, instruction: (&instruction).into() });
                if let Instruction::ChangeMembership(changes) = &instruction {
                    self.observers.trace.add_remark(&changes_text(changes));
                    if self.scenario.liveness.surviving_quorum {
                        self.operators.unwritten_changes.on_request(&self.hosts[node].view, token, changes);
                    }
                }
                if let Instruction::TransferLeadership(successor) = instruction {
                    self.observers.trace.add_to_line(&format_args!(" to {successor}"));
                    self.observers.judge.observe(&Observation::TransferRequest { node: at })?;
                }
                self.step_node(node, Input::Instruct { token, instruction })
            }
            Event::Timeout { timer_id, .. } => self.on_timer(node, timer_id),
            Event::Synced { incarnation, .. } => {
                let host = &self.hosts[node];
                // The event is stale if the node has restarted since, or if the sync ended earlier than planned.
                let ends_current_sync =
                    incarnation == host.incarnation && host.disk.is_syncing() && host.sync_due <= self.now;
                if ends_current_sync { self.synced(node) } else { Ok(()) }
            }
            Event::WorkFinished { incarnation, id, .. } => self.finish_background_work(node, incarnation, id),
            Event::Campaign { .. } => self.campaign(node),
            _ => unreachable!("the caller passes only events at a node"),
        }
    }

    /// Shows the judge and the trace a message that its receiver is about to handle.
    #[inline(always)]
    fn observe_delivery(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &R::Message,
        sent: Moment,
    ) -> Result<(), Stop> {
        self.counts.messages.delivered += 1;
        let mut facts = R::describe_message(from, to, message);
        let arrived = Moment { at: self.now, step: self.observers.steps + 1 };
        let delivery = delivery(from, to, &facts, sent, arrived);
        self.observers.judge.observe(&Observation::Delivered(&delivery))?;
        let outer_kind = facts.kind;
        self.observers.judge.scenario_use.add_inner_kind(&mut facts.kind, message);
        if self.observers.judge.scenario_use.watches_kinds {
            self.observers.judge.scenario_use.note_delivered(facts.kind);
        }
        // Users read a recording's records, so they keep the kind from `describe_message`.
        if self.options.record {
            facts.kind = outer_kind;
        }
        if matches!(facts.kind, MessageKind::PreVote | MessageKind::RequestVote) {
            self.observers.judge.observe(&Observation::VoteRequest { voter: to, last: facts.about })?;
        }
        self.observers.note_frequent(Record::Delivered { message: facts });
        if self.options.record {
            self.describe_delivery(facts.kind, message);
        }
        Ok(())
    }

    /// Drops an event at a node that is down.
    pub(super) fn drop_event(&mut self, event: Event<R>) {
        match event {
            Event::Deliver { from, to, message, .. } => {
                self.record_lost_message(from, to, &message, LossCause::Down)
            }
            Event::Request { client, node, .. } => self.observers.note(Record::CallLost { client, node }),
            _ => {}
        }
    }

    fn on_timer(&mut self, node: usize, timer_id: u32) -> Result<(), Stop> {
        let host = &mut self.hosts[node];
        if !host.timer.fire(timer_id) {
            return Ok(());
        }
        let local = host.clock.read(self.now);
        let replica = host.replica.as_ref().expect("a node that is down has no timer");
        if local < replica.deadline() {
            self.arm_timer(node);
            return Ok(());
        }
        self.observers.judge.on_timeout(host.id, self.now, host.view.applied)?;
        self.observers.note(Record::Timeout { node: host.id });
        self.step_node(node, Input::Timeout)
    }

    /// Arms the node's timer, so that it fires at the deadline or earlier.
    pub fn arm_timer(&mut self, node: usize) {
        self.arm_timer_from(node, self.now);
    }

    /// Like `arm_timer`, but the timer fires no earlier than `earliest`.
    pub fn arm_timer_from(&mut self, node: usize, earliest: Time) {
        let host = &mut self.hosts[node];
        let Some(replica) = &host.replica else { return };
        let Some(due) = host.clock.earliest(replica.deadline()) else { return };
        let due = due.max(earliest);
        if let Some(timer_id) = host.timer.arm(due) {
            self.queue.schedule(due, Event::Timeout { node: host.id, timer_id });
        }
    }

    /// Passes an input to [`Replica::step`].
    #[inline(always)]
    pub fn give_input(&mut self, node: usize, input: InputOf<R>) {
        let input_work = self.hosts[node].cpu.takes_time().then(|| match &input {
            Input::Message(message) => R::message_work(message),
            _ => Work::default(),
        });
        self.call_replica(node, input, input_work, R::step);
    }

    /// Counts a step, and calls the replica's code for it. `input_work` is the work for its input, or `None`
    /// if the step takes no time.
    #[inline(always)]
    pub fn call_replica<I>(
        &mut self,
        node: usize,
        input: I,
        input_work: Option<Work>,
        step: impl FnOnce(&mut R, Instant, I, &mut Effects<R>),
    ) {
        self.observers.begin_step(self.hosts[node].id);
        self.begin_effects(node);
        let host = &mut self.hosts[node];
        let replica = host.replica.as_mut().expect("only a node that is up takes steps");
        if self.break_at <= self.observers.steps {
            self.replica_type.before_step(self.observers.steps, host.id, replica, &input);
        }
        if let Some(watcher) = self.watcher {
            watcher.before_call();
        }
        self.effects.begin_library_lines();
        step(replica, host.clock.read(self.now), input, &mut self.effects);
        self.effects.end_library_lines();
        if let Some(watcher) = self.watcher {
            watcher.after_call(self.now, host.id);
        }
        if let Some(input_work) = input_work {
            self.keep_busy(node, input_work);
        }
        if self.observers.judge.scenario_use.watches_snapshots {
            let (judge, run) = self.judge();
            judge.scenario_use.note_installed_snapshot(&run, node);
        }
    }

    /// Keeps a node busy in proportion to what its step did. `work` is what its input cost.
    fn keep_busy(&mut self, node: usize, mut work: Work) {
        let host = &mut self.hosts[node];
        for (_, write) in &self.effects.writes {
            work += R::write_work(write);
        }
        for (.., message) in &self.effects.sends {
            work += R::message_work(message);
        }
        work.applied += self.effects.applied.len() as u64;
        host.busy_until = self.now + host.cpu.duration(work);
        self.note_busy_host(node);
    }

    /// Tells the judge until when a node works on its latest step.
    pub(super) fn note_busy_host(&mut self, node: usize) {
        if self.observers.judge.follows_faults() {
            let (judge, run) = self.judge();
            judge.note_if_slow(&run, ActiveFault::SlowHost(run.hosts[node].id), run.hosts[node].busy_until);
        }
    }
}

impl<R: Replica> ReplicaType<R> {
    /// Lets the breakpoint stop before a step of `id`.
    #[cold]
    fn before_step<N, I>(&self, step: u64, id: NodeId, node: &N, input: &I) {
        breakpoint::announce(step, id);
        // The adapter of an erased replica stops itself, where a debugger sees the user's types.
        if !self.is_erased {
            breakpoint::stop_if_due(node, input);
        }
    }
}

#[inline(always)]
fn delivery(from: NodeId, to: NodeId, facts: &MessageFacts, sent: Moment, arrived: Moment) -> Delivery {
    let MessageFacts { term, kind, promise, about, entries, .. } = *facts;
    let is_opaque = matches!(kind, MessageKind::Other(_));
    Delivery { from, to, sent, arrived, term, promise, about, entries, is_opaque }
}

/// Formats membership changes, as in `add n4 as learner, remove n2`.
fn changes_text(changes: &[Change]) -> String {
    let text = |change: &Change| match change {
        Change::AddVoter(node) => format!("add {node} as voter"),
        Change::AddLearner(node) => format!("add {node} as learner"),
        Change::Remove(node) => format!("remove {node}"),
    };
    Vec::from_iter(changes.iter().map(text)).join(", ")
}
