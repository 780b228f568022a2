//! The queue of future events, ordered by time and then by the order of scheduling.

use crate::base::collections::shared_sort::SharedSort;
use crate::base::time::Time;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// A queue of events.
///
/// The queue orders 16-byte keys and leaves the events in a slab, because moving events would cost more than handling them.
/// Most new events come before nearly all others, so the next few are kept sorted, and only the rest in a heap.
///
/// Invariants:
/// - every key names a full slot, and no two keys name the same;
/// - a slot is either full or in the free list;
/// - all keys of `soon` are below those of `later`.
#[derive(Clone, Debug)]
pub struct Queue<E> {
    /// The keys of the next events, in descending order. It holds at most [`SOON_MAX`] keys.
    soon: Vec<Key>,
    later: BinaryHeap<Reverse<Key>>,
    slots: Vec<Option<E>>,
    free: Vec<u32>,
    /// How many events have ever been scheduled.
    scheduled: u64,
}

/// An event's position in the queue, packed into one number so that comparing keys needs no branch.
///
/// From the highest bit down, it contains:
/// - the time;
/// - the `LAST` flag;
/// - the event's sequence number;
/// - the event's slot, which never decides the order because the sequence number is unique.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Key(u128);

impl Key {
    fn new(at: Time, last_flag: u64, number: u64, slot: u32) -> Self {
        Self(u128::from(at.0) << 64 | u128::from(last_flag | number << SLOT_BITS | u64::from(slot)))
    }

    #[inline]
    fn at(self) -> Time {
        Time((self.0 >> 64) as u64)
    }

    fn number(self) -> u64 {
        (self.0 as u64 & !LAST) >> SLOT_BITS
    }

    fn slot(self) -> u32 {
        self.0 as u32 & ((1 << SLOT_BITS) - 1)
    }
}

const SOON_MAX: usize = 32;
const SLOT_BITS: u32 = 24;
/// The flag that orders an event after all others with the same time.
const LAST: u64 = 1 << 63;
const NOT_LAST: u64 = 0;

impl<E> Default for Queue<E> {
    fn default() -> Self {
        Self {
            soon: Vec::with_capacity(SOON_MAX + 1),
            later: BinaryHeap::new(),
            slots: Vec::with_capacity(2 * SOON_MAX),
            free: Vec::with_capacity(2 * SOON_MAX),
            scheduled: 0,
        }
    }
}

impl<E> Queue<E> {
    /// Schedules `event` for `at`, after all events already scheduled for that time.
    #[inline]
    pub fn schedule(&mut self, at: Time, event: E) {
        self.insert(at, NOT_LAST, event);
    }

    /// Schedules `event` for `at`, after all events that [`Queue::schedule`] adds for that time, even in later calls.
    pub fn schedule_last(&mut self, at: Time, event: E) {
        self.insert(at, LAST, event);
    }

    /// Removes the next event.
    #[inline]
    pub fn pop(&mut self) -> Option<(Time, E)> {
        if self.soon.is_empty() {
            // Refill half of `soon` with the earliest keys of the heap.
            self.soon.extend(std::iter::from_fn(|| Some(self.later.pop()?.0)).take(SOON_MAX / 2));
            self.soon.reverse();
        }
        let key = self.soon.pop()?;
        Some((key.at(), self.take_from_slot(key)))
    }

    /// Removes the event with this key, in linear time.
    pub(crate) fn remove(&mut self, key: Key) -> E {
        self.soon.retain(|other| *other != key);
        self.later.retain(|other| other.0 != key);
        self.take_from_slot(key)
    }

    #[inline(always)]
    fn take_from_slot(&mut self, key: Key) -> E {
        self.free.push(key.slot());
        self.slots[key.slot() as usize].take().expect("every key names a full slot")
    }

    pub(crate) fn get(&self, key: Key) -> &E {
        self.slots[key.slot() as usize].as_ref().expect("every key names a full slot")
    }

    /// The keys of the future events, in the order in which they were scheduled.
    pub(crate) fn keys(&self) -> Vec<Key> {
        let mut keys = Vec::from_iter(self.soon.iter().copied().chain(self.later.iter().map(|key| key.0)));
        keys.sort_shared_by_key(|key| key.number());
        keys
    }

    /// The time of the next event; `None` if there is none.
    pub fn next_event_at(&self) -> Option<Time> {
        self.soon.last().or_else(|| Some(&self.later.peek()?.0)).map(|key| key.at())
    }

    /// The future events, in no particular order.
    pub(crate) fn events(&self) -> impl Iterator<Item = &E> {
        self.slots.iter().flatten()
    }

    /// The number of future events.
    #[inline]
    pub fn len(&self) -> usize {
        self.soon.len() + self.later.len()
    }

    /// Whether there are no future events.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Kept small, so that once it is inlined, the caller can construct the event directly in its slot.
    #[inline]
    fn insert(&mut self, at: Time, last_flag: u64, event: E) {
        self.reserve(at, last_flag).get_or_insert(event);
    }

    /// Adds a key, and returns its empty slot.
    #[inline(never)]
    fn reserve(&mut self, at: Time, last_flag: u64) -> &mut Option<E> {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(None);
            u32::try_from(self.slots.len() - 1).expect("the next assertion is stricter")
        });
        assert!(slot < 1 << SLOT_BITS, "more than 16 million future events");
        self.scheduled += 1;
        assert!(self.scheduled < 1 << (63 - SLOT_BITS), "more events than a run can have");
        self.insert_key(Key::new(at, last_flag, self.scheduled, slot));
        &mut self.slots[slot as usize]
    }

    fn insert_key(&mut self, key: Key) {
        if self.later.peek().is_some_and(|Reverse(first)| *first < key) {
            return self.later.push(Reverse(key));
        }
        // Move the key into its place as an insertion sort does, beginning at the end with the earliest events.
        let mut place = self.soon.len();
        self.soon.push(key);
        while 0 < place && self.soon[place - 1] < key {
            self.soon[place] = self.soon[place - 1];
            place -= 1;
        }
        self.soon[place] = key;
        if SOON_MAX < self.soon.len() {
            self.later.extend(self.soon.drain(..SOON_MAX / 2).map(Reverse));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn events_come_by_time_then_class_then_order_of_scheduling(
            steps in prop::collection::vec((0u64..6, any::<bool>(), prop::bool::weighted(0.3)), 0..300),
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
    fn any_event_can_be_removed_and_the_others_keep_their_order() {
        let mut queue = Queue::default();
        for number in 0..100 {
            queue.schedule(Time(100 - number), number);
        }
        for (number, key) in (0..).zip(queue.keys()).filter(|(number, _)| number % 3 == 0) {
            assert_eq!(queue.remove(key), number);
        }
        let rest = Vec::from_iter(std::iter::from_fn(|| Some(queue.pop()?.1)));
        assert_eq!(rest, Vec::from_iter((0..100).rev().filter(|number| number % 3 != 0)));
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
