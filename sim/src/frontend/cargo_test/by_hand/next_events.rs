//! Lists what could happen next in a test by hand.

use super::timeline::Timeline;
use seaworthy_engine::base::collections::sorted_map::SortedMap;
use seaworthy_engine::interface::replica::{MessageFacts, MessageKind};
use seaworthy_engine::scenarios::model::{Action, Messages};
use std::fmt;

/// Something that could happen next. [`Sim::events`](super::Sim::events) lists them, and [`Sim::choose`](super::Sim::choose) makes
/// one happen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NextEvent {
    /// A message that is held or in flight arrives.
    Message(PendingMessage),
    /// The current sync of this node finishes.
    Sync(u64),
    /// The timer of this node fires early, because its clock jumps forward. It isn't listed if the system rules out clock jumps, or
    /// if the cluster uses leases.
    Timer(u64),
    /// Time passes until something happens by itself, but for at most one heartbeat interval.
    Wait,
}

/// A message that has not arrived yet. You can pass it to any method that takes [`Messages`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PendingMessage {
    /// The sender.
    pub from: u64,
    /// The receiver.
    pub to: u64,
    /// The kind of message, under the name that traces use.
    pub kind: MessageKind,
    /// The term that it carries, or 0.
    pub term: u64,
    /// The number of entries that it carries.
    pub entries: u32,
    /// Its place among the pending messages of this kind on its link, counting from 1.
    nth: u32,
}

impl From<PendingMessage> for Messages {
    fn from(message: PendingMessage) -> Self {
        Self { kind: Some(message.kind), ..Self::all().from(message.from).to(message.to).nth(message.nth) }
    }
}

/// `n1 → n2 AppendEntries +1 of term 3`
impl fmt::Display for PendingMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "n{} → n{} {}", self.from, self.to, self.kind)?;
        if 0 < self.entries {
            write!(f, " +{}", self.entries)?;
        }
        if 0 < self.term {
            write!(f, " of term {}", self.term)?;
        }
        Ok(())
    }
}

impl Timeline<'_> {
    pub(super) fn events(&self) -> Vec<NextEvent> {
        let mut events = Vec::from_iter(self.deliverable_messages().into_iter().map(NextEvent::Message));
        let syncing = self.nodes().filter(|node| self.run.can_finish_sync(*node));
        events.extend(syncing.map(|node| NextEvent::Sync(node.get())));
        let with_timers = self.nodes().filter(|node| self.run.can_fire_timer(*node));
        events.extend(with_timers.map(|node| NextEvent::Timer(node.get())));
        events.push(NextEvent::Wait);
        events
    }

    /// The messages that could arrive next. On an ordered link, only the oldest one can.
    fn deliverable_messages(&self) -> Vec<PendingMessage> {
        let mut kinds_by_link: SortedMap<_, Vec<MessageKind>> = SortedMap::new();
        let mut deliverable = Vec::new();
        for facts in self.run.pending_messages() {
            let earlier = kinds_by_link.get_or_default((facts.from, facts.to));
            if earlier.is_empty() || !self.run.has_ordered_links() {
                let earlier_of_kind = earlier.iter().filter(|kind| facts.kind.covers(**kind)).count();
                deliverable.push(pending_message(&facts, earlier_of_kind as u32 + 1));
            }
            earlier.push(facts.kind);
        }
        deliverable
    }

    pub(super) fn count_pending(&self, messages: &Messages) -> u32 {
        self.run.pending_messages().iter().filter(|facts| messages.matches(facts)).count() as u32
    }

    /// Delivers, copies or drops pending messages. Panics if there are none, because the test has then already gone wrong.
    #[track_caller]
    pub(super) fn act_on_pending(&mut self, action: fn(Box<Messages>) -> Action, messages: Messages) {
        let messages = self.with_system_kind(messages);
        if self.count_pending(&messages) < messages.nth.unwrap_or(1) {
            let pending = self.run.pending_messages();
            let lines =
                String::from_iter(pending.iter().map(|facts| format!("\n  {}", pending_message(facts, 1))));
            let lines = if lines.is_empty() { " none" } else { &lines };
            let syncing = self.nodes().filter(|node| self.run.can_finish_sync(*node));
            let hints = String::from_iter(
                syncing.map(|node| format!("\n{node} may send more once its sync has finished.")),
            );
            panic!("found nothing for `{messages}`. The messages that are held or in flight:{lines}{hints}");
        }
        self.act(action(messages));
    }
}

fn pending_message(facts: &MessageFacts, nth: u32) -> PendingMessage {
    let MessageFacts { from, to, kind, term, entries, .. } = *facts;
    PendingMessage { from: from.get(), to: to.get(), kind, term: term.0, entries, nth }
}
