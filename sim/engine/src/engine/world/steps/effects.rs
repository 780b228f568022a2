//! Carries out the effects of a step: writes, messages and replies.

use super::{Nodes, Stop, World};
use crate::base::fault::FaultKind;
use crate::base::observation::CarriedEntries;
use crate::base::randomness::Stream;
use crate::base::time::Time;
use crate::checking::{Handover, Moment, Observation};
use crate::engine::event::Event;
use crate::engine::host::{HeldMessage, position};
use crate::engine::network::{LossCause, Route};
use crate::engine::trace::{Detail, Record};
use crate::engine::world::faults::memberships_in;
use crate::interface::replica::{MessageFacts, MessageKind, Replica};
use seaworthy_core::types::NodeId;

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    /// Carries out the effects of a step: writes, messages that wait for no write, then replies. If `crash_mid_step` is
    /// set the node crashes after a random number of them.
    pub(crate) fn apply_effects(&mut self, node: usize) -> Result<(), Stop> {
        self.hold_back_messages(node);
        let has_blocking_sync = self.declaration.design.blocking_sync;
        let syncs_at_once = has_blocking_sync && self.relies_on_own_writes(node);
        let count = self.effects.writes.len() + self.buffers.outgoing.len() + self.effects.replies.len();
        let crashes = self.hosts[node].crash_mid_step && count > 0 && !syncs_at_once;
        if crashes {
            let kept = self.random.below(Stream::Disk(self.hosts[node].id), count as u64 + 1) as usize;
            self.truncate_effects(kept);
        }
        let host = &mut self.hosts[node];
        for (seq, write) in self.effects.writes.drain(..) {
            if self.scenario.liveness.surviving_quorum {
                for configuration in memberships_in::<R>(&write) {
                    self.operators.unwritten_changes.on_write(&host.view);
                    self.operators.written_configurations.push(configuration);
                }
            }
            host.disk.write(seq, write);
        }
        self.send_outgoing(node)?;
        if has_blocking_sync {
            self.hold_back_replies(node);
        }
        self.send_replies(node);
        if crashes {
            // The crash will destroy this state, so the custom properties must see it now.
            self.show_passing_state()?;
            self.counts.fault(FaultKind::CrashMidStep);
            // The writes of the step may already be in progress.
            self.hosts[node].disk.begin_sync();
            return self.crash(node);
        }
        if syncs_at_once {
            return self.sync_at_once(node);
        }
        self.begin_sync(node)?;
        self.arm_timer(node);
        Ok(())
    }

    /// Keeps only the first `kept` effects of a step, counting first its writes, then its messages, then its replies.
    fn truncate_effects(&mut self, mut kept: usize) {
        let effects = &mut self.effects;
        // The records of an atomic write are lost together.
        if let Some(&(first_lost, _)) = effects.writes.get(kept) {
            kept = effects.writes.partition_point(|(seq, _)| *seq < first_lost);
        }
        effects.writes.truncate(kept);
        kept -= effects.writes.len();
        self.buffers.outgoing.truncate(kept);
        kept -= self.buffers.outgoing.len();
        effects.replies.truncate(kept);
    }

    /// Moves messages that may be sent now into `outgoing`. The others wait for their write.
    fn hold_back_messages(&mut self, node: usize) {
        if self.effects.sends.is_empty() {
            return;
        }
        let host = &mut self.hosts[node];
        let durable = host.disk.synced();
        for (after, to, message) in self.effects.sends.drain(..) {
            if after <= durable {
                self.buffers.outgoing.push((to, message));
            } else {
                self.observers.note_detail(|| Detail::Held(R::describe_message(host.id, to, &message)));
                host.held.push(HeldMessage { after, since: self.now, to, message });
            }
        }
    }

    pub(super) fn send_outgoing(&mut self, node: usize) -> Result<(), Stop> {
        if self.buffers.outgoing.is_empty() {
            return Ok(());
        }
        let mut outgoing = std::mem::take(&mut self.buffers.outgoing);
        let result =
            outgoing.drain(..).try_for_each(|(to, message)| self.send(self.hosts[node].id, to, message));
        self.buffers.outgoing = outgoing;
        result
    }

    fn send_replies(&mut self, node: usize) {
        if self.effects.replies.is_empty() {
            return;
        }
        let mut replies = std::mem::take(&mut self.effects.replies);
        for (token, result) in replies.drain(..) {
            if result.is_err() {
                self.operators.unwritten_changes.on_refusal(token);
            }
            self.send_reply(node, token, result);
        }
        self.effects.replies = replies;
    }

    /// Sends a message through the network.
    fn send(&mut self, from: NodeId, to: NodeId, message: R::Message) -> Result<(), Stop> {
        let mut facts = R::describe_message(from, to, &message);
        let leaves_at = self.now.max(self.hosts[position(from)].busy_until);
        assert!(position(to) < self.hosts.len(), "{from} sent a message to {to}, which does not exist");
        let released = Observation::Released {
            from,
            to,
            term: facts.term,
            promise: facts.promise,
            entries: CarriedEntries { previous: facts.about.index, count: facts.entries },
        };
        let sent = Moment { at: self.now, step: self.observers.steps };
        let mut verdict = self.observers.observe(&released);
        if facts.kind == MessageKind::TimeoutNow && verdict.is_ok() {
            let handover = Handover { leader: from, term: facts.term, target: to, sent };
            verdict = self.observers.judge.observe(&Observation::HandedOver(handover));
        }
        if verdict.is_err() {
            self.observers.note_detail(|| Detail::Forbidden(facts));
            return verdict;
        }
        let outer_kind = facts.kind;
        self.observers.judge.scenario_use.add_inner_kind(&mut facts.kind, &message);
        let route = self.route(leaves_at, &facts)?;
        // Users read a recording's records, so they keep the kind from `describe_message`. The inner kind becomes a label.
        if self.options.record {
            facts.kind = outer_kind;
        }
        match route.arrival {
            Err(cause) => {
                self.counts.messages.dropped += 1;
                self.observers.note(Record::Lost { message: facts, cause });
                if self.options.record {
                    self.describe_sending(facts.kind, &message);
                }
            }
            Ok(arrival) => {
                self.observers.note_frequent(Record::Sent { message: facts, arrival });
                if self.options.record {
                    self.describe_sending(facts.kind, &message);
                }
                if let Some(again) = route.second_arrival {
                    self.note_duplicate(facts, again);
                    self.queue.schedule(again, Event::Deliver { from, to, message: message.clone(), sent });
                }
                self.queue.schedule(arrival, Event::Deliver { from, to, message, sent });
            }
        }
        Ok(())
    }

    /// Lets the network decide about a message that is sent `now`, and counts any fault that hits it.
    #[inline(always)]
    pub fn route(&mut self, now: Time, facts: &MessageFacts) -> Result<Route, Stop> {
        self.counts.messages.sent += 1;
        if self.observers.judge.scenario_use.watches_kinds {
            self.observers.judge.scenario_use.note_sent(facts.kind);
        }
        if self.network.rules.roles.is_some() {
            self.resolve_roles_of_rules();
        }
        let route = self.network.route(now, facts, self.random);
        if !self.observers.judge.ignores(now, &route) {
            let (judge, run) = self.judge();
            judge.on_route(&run, (facts.from, facts.to), now, route)?;
        }
        if route.decided_by_rule {
            self.counts.fault(FaultKind::Rule);
        }
        match route.arrival {
            Err(LossCause::Random) => self.counts.fault(FaultKind::Drop),
            Err(LossCause::Full) => self.counts.fault(FaultKind::Overflow),
            Err(LossCause::Cut | LossCause::Rule | LossCause::Down | LossCause::Dropped) | Ok(_) => {}
        }
        Ok(route)
    }

    pub fn note_duplicate(&mut self, message: MessageFacts, arrival: Time) {
        self.counts.messages.duplicated += 1;
        self.counts.fault(FaultKind::Duplicate);
        self.observers.note(Record::Duplicated { message, arrival });
    }

    /// Records the loss of a message between nodes.
    pub(crate) fn record_lost_message(
        &mut self,
        from: NodeId,
        to: NodeId,
        message: &R::Message,
        cause: LossCause,
    ) {
        self.counts.messages.dropped += 1;
        self.network.note_loss(self.now, from, to);
        self.observers.note(Record::Lost { message: R::describe_message(from, to, message), cause });
    }
}
