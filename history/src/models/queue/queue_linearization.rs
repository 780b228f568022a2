//! Decides the history of a queue in which every value is added once, without a search.
//!
//! Such a history is linearizable unless one of these happens (Henzinger, Sezgin & Vafeiadis 2013, "Aspect-oriented
//! linearizability proofs"):
//! 1. A value is removed before it is added, or twice.
//! 2. The queue is found empty, although it certainly has some value at each moment of that operation.
//! 3. A value is added after another one, and removed before it.

use super::{QueueAnswer, QueueCommand};
use crate::{Decision, OperationView, Value};
use indexmap::IndexMap;
use rustc_hash::FxBuildHasher;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// The times between which an operation takes effect.
#[derive(Clone, Copy, Debug)]
struct Interval {
    call: u64,
    end: u64,
    /// The operation's number, or `None` for [`NEVER`].
    operation: Option<u32>,
    is_required: bool,
}

/// The removal of a value that stays in the queue.
const NEVER: Interval = Interval { call: u64::MAX, end: u64::MAX, operation: None, is_required: false };

/// A value that was in the queue.
#[derive(Clone, Copy, Debug)]
struct Element {
    enqueue: Interval,
    dequeue: Interval,
}

/// The operations that name one value.
#[derive(Default)]
struct Uses {
    enqueue: Option<Interval>,
    /// The required dequeues that returned the value.
    dequeues: Vec<Interval>,
    has_optional_dequeue: bool,
}

/// See [`Model::decide`](crate::Model::decide).
pub(super) fn decide<'a>(
    operations: impl Iterator<Item = OperationView<'a, QueueCommand, QueueAnswer>>,
) -> Option<Decision> {
    let mut values: IndexMap<&Value, Uses, FxBuildHasher> = IndexMap::default();
    let mut empty_dequeues = Vec::new();
    let mut unanswered_dequeues = Vec::new();
    // This becomes false if we relax a constraint. After that, failing to find an order is still a proof, but
    // finding one isn't.
    let mut is_exact = true;
    for (number, OperationView { command, answer, call, end, is_required }) in (0..).zip(operations) {
        let interval = Interval { call, end, operation: Some(number), is_required };
        match (command, answer) {
            _ if call == NEVER.call => return None,
            (QueueCommand::Enqueue(value), Some(QueueAnswer::Ok) | None) => {
                let uses = values.entry(value).or_default();
                let is_added_twice = uses.enqueue.is_some();
                if is_added_twice {
                    return None;
                }
                uses.enqueue = Some(interval);
            }
            (QueueCommand::Dequeue, Some(QueueAnswer::Value(value))) => {
                let uses = values.entry(value).or_default();
                if is_required { uses.dequeues.push(interval) } else { uses.has_optional_dequeue = true }
            }
            (QueueCommand::Dequeue, Some(QueueAnswer::Empty)) => {
                if is_required {
                    empty_dequeues.push(interval);
                }
            }
            (QueueCommand::Dequeue, None) => {
                // Treat it as if it could take effect at any later time, or not at all.
                is_exact &= !is_required && end == u64::MAX;
                unanswered_dequeues.push(Interval { end: u64::MAX, ..interval });
            }
            (_, Some(_)) => return None,
        }
    }
    let mut elements = Vec::new();
    let mut never_returned = Vec::new();
    for uses in values.into_values() {
        match (uses.enqueue, &*uses.dequeues) {
            (Some(enqueue), [dequeue]) if enqueue.call <= dequeue.end => {
                elements.push(Element::new(enqueue, *dequeue))
            }
            // The value was removed twice, or without having been added before.
            (_, [_, ..]) => return Some(Decision::NoOrder),
            // No order needs the value.
            (None | Some(Interval { is_required: false, .. }), []) => {}
            (Some(_), []) if uses.has_optional_dequeue => is_exact = false,
            (Some(enqueue), []) => never_returned.push(enqueue),
        }
    }
    // Dequeues without an answer may have removed these values. The value that blocks the queue first gets
    // the first dequeue.
    never_returned.sort_by_cached_key(|enqueue| enqueue.end);
    let dequeues = unanswered_dequeues.into_iter().chain(std::iter::repeat(NEVER));
    elements.extend(
        never_returned.into_iter().zip(dequeues).map(|(enqueue, dequeue)| Element::new(enqueue, dequeue)),
    );
    match order(elements, empty_dequeues) {
        Some(order) => is_exact.then_some(Decision::Order(order)),
        None => Some(Decision::NoOrder),
    }
}

impl Element {
    /// Narrows the times, since a value is added before it is removed.
    fn new(enqueue: Interval, dequeue: Interval) -> Self {
        Self {
            enqueue: Interval { end: enqueue.end.min(dequeue.end), ..enqueue },
            dequeue: Interval { call: dequeue.call.max(enqueue.call), ..dequeue },
        }
    }
}

/// Orders all operations, if that is possible. `empty` holds the dequeues that found the queue empty, sorted
/// by call.
fn order(mut elements: Vec<Element>, mut empty: Vec<Interval>) -> Option<Vec<u32>> {
    // A value is certainly in the queue from the end of its enqueue to the call of its dequeue. Each empty answer gets the
    // earliest moment outside of these times.
    elements.sort_by_cached_key(|element| element.enqueue.end);
    let mut added = elements.iter().peekable();
    let mut moment = 0;
    for interval in &mut empty {
        moment = moment.max(interval.call);
        while let Some(element) = added.next_if(|element| element.enqueue.end < moment) {
            moment = moment.max(element.dequeue.call);
        }
        if interval.end < moment || moment == NEVER.call {
            return None;
        }
        // From here on, `call` is the moment at which this dequeue takes effect.
        interval.call = moment;
    }
    // Every value that can be removed before such a moment is placed before it. The others can be added after
    // it.
    elements.sort_by_cached_key(|element| element.dequeue.call);
    let mut order = Vec::new();
    let mut rest = &*elements;
    for interval in empty {
        let removed = rest.partition_point(|element| element.dequeue.call <= interval.call);
        order.extend(first_in_first_out(&rest[..removed])?.chain(interval.operation));
        rest = &rest[removed..];
    }
    order.extend(first_in_first_out(rest)?);
    Some(order)
}

/// Orders the operations of these elements, if that is possible. The elements must be sorted by the call of
/// their dequeue.
fn first_in_first_out(elements: &[Element]) -> Option<impl Iterator<Item = u32>> {
    let sorted_by_enqueue = |time: fn(&Interval) -> u64| {
        let mut numbers: Vec<usize> = (0..elements.len()).collect();
        numbers.sort_by_cached_key(|number| time(&elements[*number].enqueue));
        numbers.into_iter()
    };
    let mut by_call = sorted_by_enqueue(|enqueue| enqueue.call).peekable();
    let mut may_be_next = BinaryHeap::new();
    let mut is_added = vec![false; elements.len()];
    let mut added_at = 0;
    let mut removed_at = 0;
    let mut moments = Vec::new();
    // The urgent element is the one whose enqueue ends next, so it must be added now.
    for urgent in sorted_by_enqueue(|enqueue| enqueue.end) {
        let end = elements[urgent].enqueue.end;
        while let Some(number) = by_call.next_if(|number| elements[*number].enqueue.call <= end) {
            may_be_next.push(Reverse(number));
        }
        // Of the values that can be added next, the one that can be removed first delays the others least.
        while !is_added[urgent] {
            let Reverse(next) = may_be_next.pop().expect("the urgent value can be next");
            let Element { enqueue, dequeue } = elements[next];
            is_added[next] = true;
            added_at = added_at.max(enqueue.call);
            removed_at = removed_at.max(dequeue.call);
            let is_behind_value_that_stays = removed_at == NEVER.call;
            if dequeue.end < removed_at || (dequeue.is_required && is_behind_value_that_stays) {
                return None;
            }
            moments.extend([(added_at, enqueue.operation), (removed_at, dequeue.operation)]);
        }
    }
    moments.sort_by_cached_key(|(moment, _)| *moment);
    Some(moments.into_iter().filter_map(|(_, operation)| operation))
}
