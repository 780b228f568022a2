//! A counter.

mod schedule;
mod likely_order;
mod refutation;

pub use refutation::Refutation;

use crate::{Decision, Effect, Model, OperationView};
use likely_order::likely_order;
use schedule::{Schedule, View};

/// A number to which clients add.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counter {
    initial: i64,
}

impl Counter {
    /// A counter that starts with this number.
    pub fn new(initial: i64) -> Self {
        Self { initial }
    }
}

/// What clients ask of a [`Counter`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum CounterCommand {
    /// Add a number, which may be negative. The sum wraps around at 64 bits.
    Add(i64),
    /// Return the sum.
    Read,
}

impl Model for Counter {
    type State = i64;
    type Command = CounterCommand;
    /// The sum for a read, and `None` for an addition.
    type Answer = Option<i64>;

    fn initial(&self) -> i64 {
        self.initial
    }

    fn step(&self, sum: &i64, command: &CounterCommand) -> (Option<i64>, Option<i64>) {
        match command {
            CounterCommand::Add(number) => (None, Some(sum.wrapping_add(*number))),
            CounterCommand::Read => (Some(*sum), None),
        }
    }

    fn effect(&self, command: &CounterCommand, answer: Option<&Option<i64>>) -> Effect<i64> {
        match (command, answer) {
            (CounterCommand::Read, Some(Some(sum))) => Effect::Read(*sum),
            (CounterCommand::Read, _) => Effect::ReadAny,
            (CounterCommand::Add(_), None | Some(None)) => Effect::Update,
            (CounterCommand::Add(_), Some(Some(_))) => Effect::Any,
        }
    }

    fn commute(&self, left: &CounterCommand, right: &CounterCommand) -> bool {
        (*left == CounterCommand::Read) == (*right == CounterCommand::Read)
    }

    fn decide<'a>(
        &self,
        start: &'a i64,
        operations: impl Iterator<Item = OperationView<'a, CounterCommand, Option<i64>>>,
    ) -> Option<Decision> {
        match decide_counter(*start, &operations.collect::<Vec<_>>())? {
            Ok(order) => Some(Decision::Order(order)),
            Err(_) => Some(Decision::NoOrder),
        }
    }

    fn describe(&self, command: &CounterCommand, answer: Option<&Option<i64>>) -> String {
        match (command, answer) {
            (CounterCommand::Add(number), _) => format!("add {number}"),
            (CounterCommand::Read, Some(Some(sum))) => format!("read {sum}"),
            (CounterCommand::Read, _) => "read".to_owned(),
        }
    }
}

/// Returns an order that explains every answer, or the reason why there is none. Returns `None` if it finds
/// neither, in which case all reads are within their bounds.
pub fn decide_counter(start: i64, operations: &[View<'_>]) -> Option<Result<Vec<u32>, Refutation>> {
    if let Some(refutation) = refutation::by_bounds(start, operations) {
        return Some(Err(refutation));
    }
    // Give up if an optional operation has an end. That only happens while a violation is explained, which runs
    // too many checks for these searches.
    if operations.iter().any(|view| !view.is_required && view.end != u64::MAX) {
        return None;
    }
    let schedule = Schedule::new(start, operations)?;
    match likely_order(&schedule, start, operations) {
        Ok(order) => Some(Ok(order)),
        Err(suspect) => refutation::by_window(&schedule, operations, suspect).map(Err),
    }
}
