//! Ready-made models for registers, counters, sets, queues, locks and other common systems.

mod register;
mod lock;
mod set;
mod hash;
mod queue;
mod transactions;
mod lists;
mod counter;
mod keyed;

pub use counter::{Counter, CounterCommand};
#[doc(hidden)]
pub use counter::{Refutation, decide_counter};
pub use hash::{Hash, HashAnswer, HashCommand};
pub use keyed::{Keyed, KeyedCommand};
pub use lists::{ListAccess, Lists, ListsAnswer};
#[doc(hidden)]
pub use lists::{SharedAnswer, SharedLists};
pub use lock::{Lock, LockAnswer, LockCommand};
pub use queue::{Queue, QueueAnswer, QueueCommand};
pub use register::{Register, RegisterAnswer, RegisterCommand};
pub use set::{Set, SetAnswer, SetCommand};
pub use transactions::{Access, Transaction, TransactionAnswer, Transactions};

/// Implements [`Model::step`](crate::Model::step) for a model that has its own
/// [`Model::apply`](crate::Model::apply).
fn apply_to_copy<M: crate::Model>(
    model: &M,
    state: &M::State,
    command: &M::Command,
) -> (M::Answer, Option<M::State>) {
    let mut next = state.clone();
    let answer = model.apply(&mut next, command);
    (answer, Some(next).filter(|next| next != state))
}
