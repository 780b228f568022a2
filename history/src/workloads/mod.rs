//! Checks the operations of six workloads: registers, counters, list transactions, logs, queues and locks.
//!
//! While [`check`](crate::check) only decides whether a history is linearizable, a [`Checker`] also supports weaker
//! [`Promises`], and tells you which [`Rule`] a history breaks.
//!
//! ```
//! use seaworthy_history::workloads::{Answer, Checker, Command, Promises, Rule};
//! use seaworthy_history::{Outcome, Value};
//!
//! let mut checker = Checker::new(Promises::default(), &[]);
//! let write = checker.call(1, Command::Write { key: "b".into(), value: 7.into() });
//! checker.end(write, Outcome::Ok(Answer::Done));
//! let read = checker.call(2, Command::Read { key: "b".into() });
//! checker.end(read, Outcome::Ok(Answer::Value(Value::Nil)));
//!
//! // A later read might still show the write.
//! assert!(checker.check().is_ok() && checker.has_doubt());
//! assert_eq!(checker.finish().unwrap_err().rule, Rule::RegisterLost);
//! ```
//!
//! # Doubts
//! A read that misses an acknowledged update is wrong, but it doesn't tell you why. If a later read sees the update,
//! the first read was *stale*. If the final read misses it too, or any read after [`Command::Settle`] does, the update
//! was *lost*. Until it knows which, the checker [has a doubt](Checker::has_doubt).

mod operation;
mod promises;
mod rule;
mod row;
mod anomaly;
mod record;
mod keys;
mod register;
mod counter;
mod transactions;
mod log;
mod queue;
mod lock;
mod table;
#[cfg(feature = "json")]
pub mod json;

pub use anomaly::Anomaly;
pub use operation::{Answer, Command};
pub use promises::{Isolation, Promises, Workload};
pub use row::{AnswerKind, Operation, OperationType, Promise, WorkloadRow};
pub use rule::Rule;
pub use table::OPERATIONS;

use crate::{Budget, Outcome};
use counter::Counter;
use keys::Keys;
use lock::Locks;
use log::Log;
use queue::Queue;
use record::{Ending, Record};
use register::Register;
use std::time::Duration;
use transactions::Transactions;

/// Checks a history against the rules of its workloads as it happens.
///
/// Report each [`call`](Self::call) and [`end`](Self::end) in chronological order. Call [`check`](Self::check) as often
/// as you like, and [`finish`](Self::finish) at the end. Once an anomaly is found, both keep returning it.
#[derive(Debug)]
pub struct Checker {
    record: Record,
    registers: Keys<Register>,
    counters: Keys<Counter>,
    transactions: Transactions,
    log: Log,
    queue: Queue,
    locks: Locks,
    /// Whether each operation [is behind](Checker::is_behind).
    behind: Vec<bool>,
    tested: Vec<Workload>,
}

impl Checker {
    /// Creates a checker with an empty history, which ignores the rules in `off`.
    pub fn new(promises: Promises, off: &[Rule]) -> Self {
        Self {
            record: Record::new(promises, off),
            registers: Keys::default(),
            counters: Keys::default(),
            transactions: Transactions::default(),
            log: Log::default(),
            queue: Queue::default(),
            locks: Locks::default(),
            behind: Vec::new(),
            tested: Vec::new(),
        }
    }

    /// Sets the budget for each search. The default corresponds to about a fifth of a second.
    #[must_use]
    pub fn with_budget(mut self, budget: Budget) -> Self {
        self.record.budget = budget;
        self
    }

    /// Stops reporting anomalies for this rule, including ones among earlier operations.
    pub fn switch_off(&mut self, rule: Rule) {
        self.record.switch_off(rule);
    }

    /// Sets the time of the following calls and ends, measured from any fixed moment. Lease durations are only checked
    /// if you call this.
    pub fn set_time(&mut self, time: Duration) {
        self.locks.clock.now = Some(time);
    }

    /// From now on, allows a lease to end up to `error` too early or too late, to account for inaccurate clocks.
    pub fn allow_clock_error(&mut self, error: Duration) {
        self.locks.clock.error = error;
    }

    /// The rules that would have been broken without [that error](Self::allow_clock_error).
    pub fn excused_by_clocks(&self) -> &[Rule] {
        &self.locks.clock.excused
    }

    /// Records that a process called an operation, and returns the operation's number, counting from 0.
    pub fn call(&mut self, process: u64, command: Command) -> usize {
        let operation = self.record.add_call(process, command);
        self.behind.push(false);
        let record = &self.record;
        match record.command(operation).workload() {
            Some(Workload::Register) => self.registers.call(record, operation),
            Some(Workload::Counter) => self.counters.call(record, operation),
            Some(Workload::Transactions) => self.transactions.call(record, operation),
            Some(Workload::Log) => self.log.call(record, operation),
            Some(Workload::Queue) => self.queue.call(record, operation),
            Some(Workload::Lock) => self.locks.call(record, operation),
            None => {}
        }
        operation
    }

    /// Records that an operation ended, or does nothing if it isn't open. An answer that doesn't match its command
    /// counts as [`Outcome::Done`].
    pub fn end(&mut self, operation: usize, outcome: Outcome<Answer>) {
        if !self.record.add_end(operation, outcome) {
            return;
        }
        let record = &self.record;
        let Some(workload) = record.command(operation).workload() else { return };
        let Ending { is_behind, is_exercised } = match workload {
            Workload::Register => self.registers.end(record, operation),
            Workload::Counter => self.counters.end(record, operation),
            Workload::Transactions => self.transactions.end(record, operation),
            Workload::Log => self.log.end(record, operation),
            Workload::Queue => self.queue.end(record, operation),
            Workload::Lock => self.locks.end(record, operation),
        };
        self.behind[operation] = is_behind;
        if is_exercised && !self.was_tested(workload) {
            self.tested.push(workload);
        }
        self.record.forget_long_answer(operation);
    }

    /// Declares that an unanswered take can no longer receive a message, so it can't explain the loss of any message
    /// that is put from now on. This does nothing for other operations.
    pub fn expire(&mut self, take: usize) {
        self.queue.expire(&self.record, take);
    }

    /// Checks the history so far. An expensive search is deferred until its number of operations has grown by a
    /// quarter.
    ///
    /// # Errors
    /// Returns the first anomaly whose rule is known.
    pub fn check(&mut self) -> Result<(), Anomaly> {
        self.registers.check(&self.record);
        self.counters.check(&self.record);
        self.transactions.check(&self.record);
        self.record.verdict()
    }

    /// Returns whether an answer is wrong, but more reads are needed to tell which rule it breaks.
    pub fn has_doubt(&self) -> bool {
        self.registers.has_doubt()
            || self.counters.has_doubt()
            || self.transactions.has_doubt(&self.record)
            || self.log.has_doubt()
    }

    /// Checks the complete history, including any answers that are still in doubt. Open operations count as having an
    /// unknown outcome.
    ///
    /// # Errors
    /// Returns an anomaly, if there is one.
    pub fn finish(&mut self) -> Result<(), Anomaly> {
        let record = &self.record;
        self.registers.search_all(record);
        self.counters.search_all(record);
        self.transactions.search_all(record);
        // An anomaly with a specific cause takes priority over one that only says that there is no valid
        // order.
        self.registers.decide_doubts(record);
        self.counters.decide_doubts(record);
        self.transactions.decide_doubts(record);
        self.registers.report_order_anomaly(record);
        self.counters.report_order_anomaly(record);
        self.log.report_order_anomaly(record);
        record.verdict()
    }

    /// Returns whether this operation's answer is missing something that was acknowledged or read before it was called.
    /// That may be allowed, and you don't need to call [`check`](Self::check) first.
    ///
    /// A take is behind if an acknowledged message was still due after it, unless it found nothing and [that can be
    /// explained](Self::may_have_swallowed). An acquire is behind if it was denied.
    pub fn is_behind(&self, operation: usize) -> bool {
        self.behind.get(operation) == Some(&true)
    }

    /// Returns whether some acknowledged messages were never delivered, but unanswered takes could account for them.
    pub fn may_have_swallowed(&self) -> bool {
        self.queue.may_have_swallowed(&self.record)
    }

    /// Returns whether any answer could have been wrong, meaning that something was delivered, or was read after an
    /// update.
    pub fn was_tested(&self, workload: Workload) -> bool {
        self.tested.contains(&workload)
    }

    /// Whether [`finish`](Self::finish) may have missed an anomaly, because a search ran out of budget or a
    /// read showed an element that several transactions appended to its list.
    pub fn is_undecided(&self, workload: Workload) -> bool {
        match workload {
            Workload::Register => self.registers.is_undecided(),
            Workload::Counter => self.counters.is_undecided(),
            Workload::Transactions => self.transactions.is_undecided(),
            Workload::Log | Workload::Queue | Workload::Lock => false,
        }
    }
}
