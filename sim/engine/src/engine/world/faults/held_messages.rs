//! Holds the messages that a timeline selects, and lets it deliver or drop any message that has not arrived yet.
//!
//! A message is held at the moment when it would have arrived. So on each link, the held messages would all have arrived before
//! those that are still in the event queue.

use super::{Nodes, World};
use crate::base::collections::shared_sort::SharedSort;
use crate::base::collections::sorted_map::SortedMap;
use crate::base::fault::FaultKind;
use crate::checking::Moment;
use crate::engine::event::Event;
use crate::engine::event_queue::Key;
use crate::engine::network::LossCause;
use crate::engine::pending_events::Due;
use crate::engine::trace::{Record, whole_kind};
use crate::engine::world::StepResult;
use crate::interface::replica::{MessageFacts, MessageKind, Replica};
use crate::scenarios::model::Messages;
use seaworthy_core::types::NodeId;

/// A message between its sender and its receiver.
pub(crate) struct Envelope<R: Replica> {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    pub(crate) message: R::Message,
    pub(crate) sent: Moment,
}

/// The held messages, by numbers that rise in the order of their arrival.
pub(super) type HeldMessages<R> = SortedMap<u64, Envelope<R>>;

/// A message that has not arrived yet.
#[derive(Clone, Copy)]
pub(crate) struct PendingMessage {
    /// If the message wraps another, the kind names both, as in `Message(Append)`.
    pub(crate) facts: MessageFacts,
    sent: Moment,
    place: Place,
}

#[derive(Clone, Copy)]
enum Place {
    Held(u64),
    InQueue(Key),
}

/// What the timeline does with the messages that it has selected.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Fate {
    Deliver,
    DeliverCopy,
    Drop,
}

impl<R: Replica> Envelope<R> {
    fn facts(&self) -> MessageFacts {
        R::describe_message(self.from, self.to, &self.message)
    }
}

impl<R: Replica, N: Nodes<Replica = R>> World<'_, N> {
    pub(super) fn hold_messages(&mut self, messages: &Messages) {
        self.network.holds.hold(messages);
        self.note_change_of_holds(Record::Hold, messages);
        self.counts.fault(FaultKind::Clog);
    }

    pub(super) fn release_messages(&mut self, messages: &Messages) -> StepResult {
        if self.network.holds.is_empty() {
            return Ok(());
        }
        self.network.holds.release(messages);
        self.note_change_of_holds(Record::Release, messages);
        self.deliver_released()
    }

    fn note_change_of_holds(&mut self, record: Record, messages: &Messages) {
        self.observers.judge.note_change_of_links();
        self.note(record);
        self.observers.trace.add_to_line(&format_args!(" {messages}"));
    }

    /// Whether a hold selects this message, or it must stay behind a held message on an ordered link.
    #[cold]
    pub(crate) fn must_hold(&self, from: NodeId, to: NodeId, message: &R::Message) -> bool {
        let is_on_same_link = |held: &Envelope<R>| (held.from, held.to) == (from, to);
        self.network.holds.apply_to(&whole_facts::<R>(from, to, message))
            || (self.network.is_ordered() && self.faults.held.values().rev().any(is_on_same_link))
    }

    #[cold]
    pub(crate) fn keep_held(&mut self, envelope: Envelope<R>) {
        let number = self.faults.held.keys().next_back().map_or(0, |last| last + 1);
        self.faults.held.insert(number, envelope);
    }

    /// Delivers the held messages that nothing holds any more. Those of a clogged link wait, or they would end up behind the
    /// newer messages that the clog has caught.
    pub(crate) fn deliver_released(&mut self) -> StepResult {
        for (number, envelope) in std::mem::take(&mut self.faults.held) {
            let Envelope { from, to, .. } = envelope;
            if self.network.is_clogged(from, to) || self.must_hold(from, to, &envelope.message) {
                self.faults.held.insert(number, envelope);
            } else {
                self.network.arrived(from, to);
                self.deliver_out_of_turn(envelope)?;
            }
        }
        Ok(())
    }

    /// The messages that are held or in flight, oldest first. Messages on a clogged link are left out.
    pub(crate) fn pending_messages(&self) -> Vec<PendingMessage> {
        let mut pending = Vec::new();
        for (number, Envelope { from, to, message, sent }) in self.faults.held.iter() {
            let facts = whole_facts::<R>(*from, *to, message);
            pending.push(PendingMessage { facts, sent: *sent, place: Place::Held(*number) });
        }
        for (key, event) in self.queue.in_order_of_scheduling() {
            if let Due::OfWorld(Event::Deliver { from, to, message, sent }) = event {
                let facts = whole_facts::<R>(*from, *to, message);
                pending.push(PendingMessage { facts, sent: *sent, place: Place::InQueue(key) });
            }
        }
        pending.retain(|message| !self.network.is_clogged(message.facts.from, message.facts.to));
        pending.sort_shared_by_key(|message| message.sent.step);
        pending
    }

    /// Delivers, copies or drops the pending messages that `messages` selects. On an ordered link, earlier messages are
    /// delivered first.
    pub(super) fn decide_fate(&mut self, messages: &Messages, fate: Fate) -> StepResult {
        let pending = self.pending_messages();
        let mut selected =
            Vec::from_iter((0..pending.len()).filter(|at| messages.matches(&pending[*at].facts)));
        if let Some(nth) = messages.nth {
            selected = Vec::from_iter(selected.get(nth as usize - 1).copied());
        }
        let link_at = |at: usize| (pending[at].facts.from, pending[at].facts.to);
        let mut last_selected_on_link = SortedMap::new();
        for at in &selected {
            last_selected_on_link.insert(link_at(*at), *at);
        }
        let keeps_order = self.network.is_ordered() && fate != Fate::Drop;
        for (at, message) in pending.iter().enumerate() {
            let is_selected = selected.binary_search(&at).is_ok();
            let is_in_the_way =
                keeps_order && last_selected_on_link.get(&link_at(at)).is_some_and(|last| at < *last);
            match fate {
                Fate::DeliverCopy if is_selected => self.deliver_copy(message.place)?,
                Fate::Drop if is_selected => self.drop_pending(message.place),
                _ => {}
            }
            // A message that was just copied can also be in the way of a later one, and is then delivered itself too.
            if is_in_the_way || (is_selected && fate == Fate::Deliver) {
                let envelope = self.take_from_link(message.place);
                self.deliver_out_of_turn(envelope)?;
            }
        }
        // On an ordered link, others may only have waited behind these messages.
        self.deliver_released()
    }

    fn deliver_copy(&mut self, place: Place) -> StepResult {
        let (from, to, message, sent) = match place {
            Place::Held(number) => {
                let Envelope { from, to, message, sent } = &self.faults.held[&number];
                (from, to, message, sent)
            }
            Place::InQueue(key) => match self.queue.get(key) {
                Due::OfWorld(Event::Deliver { from, to, message, sent }) => (from, to, message, sent),
                _ => unreachable!("it is the key of a message"),
            },
        };
        let copy = Envelope { from: *from, to: *to, message: message.clone(), sent: *sent };
        self.note(Record::Copied { message: copy.facts(), sent: copy.sent.at });
        self.counts.messages.duplicated += 1;
        self.counts.fault(FaultKind::Duplicate);
        self.deliver_out_of_turn(copy)
    }

    fn drop_pending(&mut self, place: Place) {
        let Envelope { from, to, message, .. } = self.take_from_link(place);
        self.observers.touch(from);
        self.observers.touch(to);
        self.record_lost_message(from, to, &message, LossCause::Dropped);
        self.counts.fault(FaultKind::Drop);
    }

    fn take_from_link(&mut self, place: Place) -> Envelope<R> {
        let envelope = match place {
            Place::Held(number) => self.faults.held.remove(&number).expect("it is still held"),
            Place::InQueue(key) => match self.queue.remove(key) {
                Due::OfWorld(Event::Deliver { from, to, message, sent }) => {
                    Envelope { from, to, message, sent }
                }
                _ => unreachable!("it is the key of a message"),
            },
        };
        self.network.arrived(envelope.from, envelope.to);
        self.note(Record::Selected { message: envelope.facts(), sent: envelope.sent.at });
        envelope
    }

    /// Delivers a message as one of several steps in the current event, even if its link has been cut since it was sent. It may be
    /// old, so it counts as a disturbance for the progress checkers.
    fn deliver_out_of_turn(&mut self, Envelope { from, to, message, sent }: Envelope<R>) -> StepResult {
        self.show_passing_state()?;
        self.observers.touch(to);
        self.handle_node_event(to, Event::Deliver { from, to, message, sent })
    }
}

/// The facts of a message, with a kind such as `Message(Append)` if it wraps another.
fn whole_facts<R: Replica>(from: NodeId, to: NodeId, message: &R::Message) -> MessageFacts {
    let mut facts = R::describe_message(from, to, message);
    if let MessageKind::Other(_) = facts.kind {
        facts.kind = whole_kind(facts.kind, message);
    }
    facts
}
