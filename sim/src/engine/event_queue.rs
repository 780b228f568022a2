//! The queue of future events, ordered by time and then by the order of scheduling.

use crate::base::time::Time;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// A queue of events.
///
/// The heap holds keys of 16 bytes, the events stay in a slab beside it: moving events through the heap would cost
/// more than handling them.
///
/// Invariants:
/// - every key in the heap names a full slot, and no two keys name the same;
/// - a slot is either full or in the free list.
#[derive(Clone, Debug)]
pub struct Queue<E> {
    heap: BinaryHeap<Reverse<Key>>,
    slots: Vec<Option<E>>,
    free: Vec<u32>,
    scheduled: u64,
}

/// One number, so that two keys are compared without a branch. From the highest bit: the time; whether the event comes
/// after all others of the same time; the number in order of scheduling; the slot, which never decides the order
/// because that number is unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Key(u128);

impl Key {
    fn new(at: Time, last: u64, number: u64, slot: u32) -> Self {
        Self(u128::from(at.0) << 64 | u128::from(last | number << SLOT_BITS | u64::from(slot)))
    }

    fn at(self) -> Time {
        Time((self.0 >> 64) as u64)
    }

    fn slot(self) -> u32 {
        self.0 as u32 & ((1 << SLOT_BITS) - 1)
    }
}

const SLOT_BITS: u32 = 24;
const LAST: u64 = 1 << 63;

impl<E> Default for Queue<E> {
    fn default() -> Self {
        Self { heap: BinaryHeap::new(), slots: Vec::new(), free: Vec::new(), scheduled: 0 }
    }
}

impl<E> Queue<E> {
    /// Schedules `event` for `at`, after all events already scheduled for that time.
    pub fn schedule(&mut self, at: Time, event: E) {
        self.insert(at, 0, event);
    }

    /// Schedules `event` for `at`, after all events that [`Queue::schedule`] adds for that time, also later ones.
    pub fn schedule_last(&mut self, at: Time, event: E) {
        self.insert(at, LAST, event);
    }

    /// Removes the next event.
    pub fn pop(&mut self) -> Option<(Time, E)> {
        let Reverse(key) = self.heap.pop()?;
        self.free.push(key.slot());
        let event = self.slots[key.slot() as usize].take().expect("every key names a full slot");
        Some((key.at(), event))
    }

    /// The time of the next event; `None` if there is none.
    pub fn next_event_at(&self) -> Option<Time> {
        self.heap.peek().map(|Reverse(key)| key.at())
    }

    /// The number of future events.
    pub fn len(&self) -> usize {
        self.heap.len()
    }

    /// Whether there are no future events.
    pub fn is_empty(&self) -> bool {
        self.heap.is_empty()
    }

    fn insert(&mut self, at: Time, last: u64, event: E) {
        let slot = match self.free.pop() {
            Some(slot) => {
                self.slots[slot as usize] = Some(event);
                slot
            }
            None => {
                self.slots.push(Some(event));
                u32::try_from(self.slots.len() - 1).expect("the next assertion is stricter")
            }
        };
        assert!(slot < 1 << SLOT_BITS, "more than 16 million future events");
        self.scheduled += 1;
        assert!(self.scheduled < 1 << (63 - SLOT_BITS), "more events than a run can have");
        self.heap.push(Reverse(Key::new(at, last, self.scheduled, slot)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn events_come_by_time_then_class_then_order_of_scheduling(
            steps in prop::collection::vec((0u64..6, any::<bool>(), any::<bool>()), 0..200),
        ) {
            // The simple model: a vector that is searched from end to end.
            let mut model: Vec<(u64, bool, usize)> = Vec::new();
            let mut queue = Queue::default();
            for (number, (at, last, pop)) in steps.into_iter().enumerate() {
                if pop {
                    let least = model.iter().min().copied();
                    model.retain(|entry| Some(*entry) != least);
                    prop_assert_eq!(queue.pop(), least.map(|(at, _, number)| (Time(at), number)));
                } else {
                    model.push((at, last, number));
                    if last {
                        queue.schedule_last(Time(at), number);
                    } else {
                        queue.schedule(Time(at), number);
                    }
                }
                prop_assert_eq!(queue.len(), model.len());
            }
        }
    }

    #[test]
    fn slots_are_used_again() {
        let mut queue = Queue::default();
        for round in 0..1000 {
            queue.schedule(Time(round), round);
            queue.schedule(Time(round), round);
            queue.pop();
            queue.pop();
        }
        assert!(queue.is_empty());
        assert_eq!(queue.slots.len(), 2);
    }
}
