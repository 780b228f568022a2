//! What the checkers of all workloads share: the operations, the promises, and the first anomaly.

use super::anomaly::Anomaly;
use super::operation::{Answer, Command};
use super::promises::Promises;
use super::rule::Rule;
use crate::sentence::{Sentence, sentence};
use crate::{Budget, Operation, Outcome, Value};
use std::sync::OnceLock;

/// The default budget of a search.
const DEFAULT_STEPS: u64 = 20_000_000;

/// The history so far. Events are numbered from 1, and an event's number serves as its time, so 0 is before
/// all events.
#[derive(Debug)]
pub(super) struct Record {
    pub(super) promises: Promises,
    pub(super) budget: Budget,
    /// The rules that are not checked.
    off: Vec<Rule>,
    operations: Vec<Operation<Command, Answer>>,
    now: u64,
    /// The time of each [`Command::Settle`].
    settles: Vec<u64>,
    /// Checkers report it through a shared reference, while they borrow commands and answers from the record.
    first_anomaly: OnceLock<Anomaly>,
}

/// What a workload's checker learned from the end of an operation, apart from anomalies.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Ending {
    /// See [`Checker::is_behind`](super::Checker::is_behind).
    pub(super) is_behind: bool,
    /// See [`Checker::was_tested`](super::Checker::was_tested).
    pub(super) is_exercised: bool,
}

impl Record {
    pub(super) fn new(promises: Promises, off: &[Rule]) -> Self {
        Self {
            promises,
            budget: Budget { steps: DEFAULT_STEPS },
            off: off.to_vec(),
            operations: Vec::new(),
            now: 0,
            settles: Vec::new(),
            first_anomaly: OnceLock::new(),
        }
    }

    pub(super) fn add_call(&mut self, process: u64, command: Command) -> usize {
        self.now += 1;
        if command == Command::Settle {
            self.settles.push(self.now);
        }
        let outcome = Outcome::Unknown;
        self.operations.push(Operation {
            process,
            command,
            outcome,
            call: self.now,
            end: u64::MAX,
            position: None,
        });
        self.operations.len() - 1
    }

    /// Returns false if the operation is not open.
    pub(super) fn add_end(&mut self, operation: usize, outcome: Outcome<Answer>) -> bool {
        let Some(open) = self.operations.get_mut(operation).filter(|open| open.end == u64::MAX) else {
            return false;
        };
        self.now += 1;
        open.outcome = outcome;
        open.end = self.now;
        true
    }

    /// Frees an answer that holds lists or log entries. Their checkers keep each element only once, however
    /// often it is read.
    pub(super) fn forget_long_answer(&mut self, operation: usize) {
        if let Some(Answer::Lists(_) | Answer::Entries { .. }) = self.answer(operation) {
            self.operations[operation].outcome = Outcome::Done;
        }
    }

    /// The time of the last event.
    pub(super) fn now(&self) -> u64 {
        self.now
    }

    pub(super) fn len(&self) -> usize {
        self.operations.len()
    }

    pub(super) fn process(&self, operation: usize) -> u64 {
        self.operations[operation].process
    }

    pub(super) fn command(&self, operation: usize) -> &Command {
        &self.operations[operation].command
    }

    pub(super) fn outcome(&self, operation: usize) -> &Outcome<Answer> {
        &self.operations[operation].outcome
    }

    pub(super) fn answer(&self, operation: usize) -> Option<&Answer> {
        self.outcome(operation).answer()
    }

    /// The time at which an operation was called.
    pub(super) fn call(&self, operation: usize) -> u64 {
        self.operations[operation].call
    }

    /// The time at which an operation ended, or [`u64::MAX`] while it is open.
    pub(super) fn end(&self, operation: usize) -> u64 {
        self.operations[operation].end
    }

    pub(super) fn is_open(&self, operation: usize) -> bool {
        self.end(operation) == u64::MAX
    }

    /// Whether each of two operations began before the other one ended.
    pub(super) fn are_concurrent(&self, one: usize, other: usize) -> bool {
        self.call(one) < self.end(other) && self.call(other) < self.end(one)
    }

    pub(super) fn is_acknowledged(&self, operation: usize) -> bool {
        self.outcome(operation).is_certain()
    }

    pub(super) fn is_refused(&self, operation: usize) -> bool {
        matches!(self.outcome(operation), Outcome::Failed)
    }

    /// The time of the last [`Command::Settle`] before the call of an operation, or 0.
    pub(super) fn settled_before(&self, operation: usize) -> u64 {
        last_before(&self.settles, self.call(operation), |time| *time).copied().unwrap_or(0)
    }

    /// Names an operation in the text of an anomaly.
    pub(super) fn name(&self, operation: usize) -> Sentence {
        sentence!("`{}` ({})", self.command(operation), Sentence::operation(operation))
    }

    /// Like `name`, but includes the answer if it says more than "ok".
    pub(super) fn name_with_answer(&self, operation: usize) -> Sentence {
        match self.answer(operation).filter(|answer| **answer != Answer::Done) {
            Some(answer) => {
                sentence!("`{} → {}` ({})", self.command(operation), answer, Sentence::operation(operation))
            }
            None => self.name(operation),
        }
    }

    /// Whether an anomaly of this rule would be reported.
    pub(super) fn is_wanted(&self, rule: Rule) -> bool {
        !self.has_anomaly() && !self.is_off(rule)
    }

    pub(super) fn switch_off(&mut self, rule: Rule) {
        if !self.is_off(rule) {
            self.off.push(rule);
        }
    }

    pub(super) fn is_off(&self, rule: Rule) -> bool {
        self.off.contains(&rule)
    }

    pub(super) fn has_anomaly(&self) -> bool {
        self.first_anomaly.get().is_some()
    }

    /// Builds an anomaly without reporting it. Returns `None` if it [would not be reported](Self::is_wanted).
    pub(super) fn anomaly(&self, rule: Rule, text: impl FnOnce() -> Sentence) -> Option<Anomaly> {
        self.is_wanted(rule).then(|| Anomaly::new(rule, text()))
    }

    pub(super) fn report(&self, rule: Rule, text: impl FnOnce() -> Sentence) {
        self.report_anomaly(self.anomaly(rule, text));
    }

    /// Builds an anomaly that concerns a single [value](Anomaly::value).
    pub(super) fn anomaly_about(
        &self,
        rule: Rule,
        value: &Value,
        text: impl FnOnce() -> Sentence,
    ) -> Option<Anomaly> {
        let mut anomaly = self.anomaly(rule, text)?;
        anomaly.value = Some(value.clone());
        Some(anomaly)
    }

    pub(super) fn report_about(&self, rule: Rule, value: &Value, text: impl FnOnce() -> Sentence) {
        self.report_anomaly(self.anomaly_about(rule, value, text));
    }

    pub(super) fn report_anomaly(&self, anomaly: Option<Anomaly>) {
        if let Some(anomaly) = anomaly {
            self.first_anomaly.get_or_init(|| anomaly);
        }
    }

    pub(super) fn verdict(&self) -> Result<(), Anomaly> {
        self.first_anomaly.get().cloned().map_or(Ok(()), Err)
    }
}

/// Finds the last item before `time`. The items must be sorted by time.
pub(super) fn last_before<T>(items: &[T], time: u64, time_of: impl Fn(&T) -> u64) -> Option<&T> {
    items[..items.partition_point(|item| time_of(item) < time)].last()
}

/// Removes one occurrence of an operation. It is usually near the end.
pub(super) fn remove_operation(operations: &mut Vec<usize>, operation: usize) {
    if let Some(place) = operations.iter().rposition(|other| *other == operation) {
        operations.remove(place);
    }
}

/// Whether the history has grown by a quarter since the last search. At that rate, all searches together take
/// five times as long as the last one.
pub(super) fn has_grown(searched_length: usize, length: usize) -> bool {
    searched_length + searched_length / 4 < length
}
