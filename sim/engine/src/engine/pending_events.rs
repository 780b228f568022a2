//! The pending events of a run. One queue orders the world's own events and the events that belong to its kind of nodes.

use super::event::Event;
use super::event_queue::{Key, Queue};
use crate::base::time::Time;
use crate::interface::replica::Replica;

/// The events that are still to come. `E` is the type of the events that only the nodes understand.
pub struct PendingEvents<R: Replica, E>(Queue<Due<R, E>>);

/// A pending event, together with who handles it.
pub enum Due<R: Replica, E> {
    OfWorld(Event<R>),
    /// The event is boxed, so that a large one doesn't make every entry of the queue larger.
    OfNodes(Box<E>),
}

impl<R: Replica, E> PendingEvents<R, E> {
    pub(crate) fn new() -> Self {
        Self(Queue::default())
    }

    /// See [`Queue::schedule`].
    #[inline(always)]
    pub fn schedule(&mut self, at: Time, event: Event<R>) {
        self.0.schedule(at, Due::OfWorld(event));
    }

    /// See [`Queue::schedule_last`].
    pub fn schedule_last(&mut self, at: Time, event: Event<R>) {
        self.0.schedule_last(at, Due::OfWorld(event));
    }

    pub fn schedule_for_nodes(&mut self, at: Time, event: E) {
        self.0.schedule(at, Due::OfNodes(Box::new(event)));
    }

    #[inline(always)]
    pub fn pop(&mut self) -> Option<(Time, Due<R, E>)> {
        self.0.pop()
    }

    pub fn next_event_at(&self) -> Option<Time> {
        self.0.next_event_at()
    }

    #[inline(always)]
    pub fn pending(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn in_order_of_scheduling(&self) -> impl Iterator<Item = (Key, &Due<R, E>)> {
        self.0.keys().into_iter().map(|key| (key, self.get(key)))
    }

    pub(crate) fn get(&self, key: Key) -> &Due<R, E> {
        self.0.get(key)
    }

    pub(crate) fn remove(&mut self, key: Key) -> Due<R, E> {
        self.0.remove(key)
    }

    /// All events, in no particular order.
    pub fn events(&self) -> impl Iterator<Item = &Due<R, E>> {
        self.0.events()
    }
}
