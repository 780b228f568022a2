//! Messages that wait for a later event of a trace, such as their arrival. A run may have very many at a time.

use crate::base::execution::work_counter::count_work;
use crate::base::observation::Promise;
use crate::interface::replica::{MessageFacts, MessageKind};
use std::collections::BTreeSet;

/// Messages, each with a pair of numbers that orders equal ones. All operations take logarithmic time.
#[derive(Debug, Default)]
pub struct WaitingMessages {
    messages: BTreeSet<(Key, Order)>,
}

type Order = (u64, usize);

/// All facts of a message, in a form that can be ordered.
type Key = ([u64; 10], MessageKind);

impl WaitingMessages {
    pub fn insert(&mut self, message: &MessageFacts, order: Order) {
        self.messages.insert((key(message), order));
    }

    pub(super) fn remove(&mut self, message: &MessageFacts, order: Order) {
        self.messages.remove(&(key(message), order));
    }

    pub(super) fn equal_to(&self, message: &MessageFacts) -> impl Iterator<Item = Order> {
        let key = key(message);
        self.messages.range((key, (0, 0))..=(key, (u64::MAX, usize::MAX))).map(|(_, order)| *order)
    }

    /// Removes the first of the equal messages, unless its first number is above `limit`.
    pub fn take_first(&mut self, message: &MessageFacts, limit: u64) -> Option<Order> {
        let key = key(message);
        let first = *self.messages.range((key, (0, 0))..=(key, (limit, usize::MAX))).next()?;
        self.messages.remove(&first);
        Some(first.1)
    }
}

fn key(message: &MessageFacts) -> Key {
    count_work();
    let MessageFacts { from, to, term, kind, promise, about, entries, granted } = *message;
    let [promise, promised_index, promised_term] = match promise {
        Promise::Campaign { last } => [0, last.index.0, last.term.0],
        Promise::Vote => [1, 0, 0],
        Promise::Acknowledge { matched } => [2, matched.0, 0],
        Promise::Lead => [3, 0, 0],
        Promise::Nothing => [4, 0, 0],
    };
    let numbers = [
        from.get(),
        to.get(),
        term.0,
        about.index.0,
        about.term.0,
        entries.into(),
        granted.into(),
        promise,
        promised_index,
        promised_term,
    ];
    (numbers, kind)
}

/// In tests each comparison counts as work, so that they notice a search through all messages.
#[cfg(any(test, feature = "testing"))]
impl PartialEq for MessageFacts {
    fn eq(&self, other: &Self) -> bool {
        key(self) == key(other)
    }
}
