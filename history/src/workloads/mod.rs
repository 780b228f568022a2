//! Judges the operations of six workloads: registers, counters, transactions on lists, a log, a queue and locks.
//!
//! [`check`](crate::check) says whether a history is linearizable. A [`Checker`] also knows weaker [`Promises`], and names
//! the [`Rule`] that a history breaks.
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
//! A read that misses an acknowledged update is wrong, but it does not show why. It is *stale* if a later read shows the
//! update. The update is *lost* if the last read misses it too, or one after [`Command::Settle`]. Until then the checker
//! [has a doubt](Checker::has_doubt).

mod operation;
mod promises;
mod rule;
mod anomaly;
mod record;
mod keys;
mod register;
mod counter;
mod transactions;
mod log;
mod queue;
mod lock;

pub use anomaly::Anomaly;
pub use operation::{Answer, Command};
pub use promises::{Isolation, Promises, Workload};
pub use rule::Rule;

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

/// Judges a history while it happens.
///
/// Report each [`call`](Self::call) and [`end`](Self::end) in the order of time. Use [`check`](Self::check) as often as you
/// like, and [`finish`](Self::finish) at the end. Once there is an anomaly, both keep returning it.
#[derive(Debug)]
pub struct Checker {
    record: Record,
    registers: Keys<Register>,
    counters: Keys<Counter>,
    transactions: Transactions,
    log: Log,
    queue: Queue,
    locks: Locks,
    /// For each operation: see [`Checker::is_behind`].
    behind: Vec<bool>,
    tested: Vec<Workload>,
}

impl Checker {
    /// A checker without operations. It never reports the rules in `off`.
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

    /// Gives each search this budget, instead of one for about a fifth of a second.
    #[must_use]
    pub fn with_budget(mut self, budget: Budget) -> Self {
        self.record.budget = budget;
        self
    }

    /// From here on, it finds no anomaly of this rule, also not among the earlier operations.
    pub fn switch_off(&mut self, rule: Rule) {
        self.record.switch_off(rule);
    }

    /// The following calls and ends happen at this time, counted from any fixed moment. Without it, the length of a lease is not judged.
    pub fn set_time(&mut self, time: Duration) {
        self.locks.clock.now = Some(time);
    }

    /// From now on, a lease may end so much too early or too late, because clocks are wrong.
    pub fn allow_clock_error(&mut self, error: Duration) {
        self.locks.clock.error = error;
    }

    /// The rules that would have been broken without [that error](Self::allow_clock_error).
    pub fn excused_by_clocks(&self) -> &[Rule] {
        &self.locks.clock.excused
    }

    /// A process calls an operation. Returns its number, which counts from 0.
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

    /// An operation ends. An answer that does not fit its command counts as [`Outcome::Done`]. Nothing happens if the
    /// operation is not open.
    pub fn end(&mut self, operation: usize, outcome: Outcome<Answer>) {
        if !self.record.add_end(operation, outcome) {
            return;
        }
        let record = &self.record;
        let Some(workload) = record.command(operation).workload() else { return };
        let Ending { is_behind, is_test } = match workload {
            Workload::Register => self.registers.end(record, operation),
            Workload::Counter => self.counters.end(record, operation),
            Workload::Transactions => self.transactions.end(record, operation),
            Workload::Log => self.log.end(record, operation),
            Workload::Queue => self.queue.end(record, operation),
            Workload::Lock => self.locks.end(record, operation),
        };
        self.behind[operation] = is_behind;
        if is_test && !self.was_tested(workload) {
            self.tested.push(workload);
        }
        self.record.forget_long_answer(operation);
    }

    /// A take that has ended without an answer can no longer get a message. So it explains the loss of none that is put from now on.
    /// Nothing happens for another operation.
    pub fn expire(&mut self, take: usize) {
        self.queue.expire(&self.record, take);
    }

    /// Judges the history so far. A search is put off until its operations have grown by a quarter.
    ///
    /// # Errors
    /// The first anomaly whose rule is known.
    pub fn check(&mut self) -> Result<(), Anomaly> {
        self.registers.check(&self.record);
        self.counters.check(&self.record);
        self.transactions.check(&self.record);
        self.record.verdict()
    }

    /// Whether an answer is wrong, and further reads would show which rule it breaks.
    pub fn has_doubt(&self) -> bool {
        self.registers.has_doubt()
            || self.counters.has_doubt()
            || self.transactions.has_doubt(&self.record)
            || self.log.has_doubt()
    }

    /// Judges the whole history, with its doubts. Open operations have an unknown outcome.
    ///
    /// # Errors
    /// An anomaly, if there is one.
    pub fn finish(&mut self) -> Result<(), Anomaly> {
        let record = &self.record;
        self.registers.search_all(record);
        self.counters.search_all(record);
        self.transactions.search_all(record);
        // An anomaly that says what is wrong comes before one that only says that there is no order.
        self.registers.decide_doubts(record);
        self.counters.decide_doubts(record);
        self.transactions.decide_doubts(record);
        self.registers.report_disorder(record);
        self.counters.report_disorder(record);
        self.log.report_disorder(record);
        record.verdict()
    }

    /// Whether the answer of this operation lacks something that was acknowledged, or read, before its call. For a take:
    /// whether an acknowledged message was still due after it, unless it found none and [that is
    /// explained](Self::may_have_swallowed). For an acquire: whether it was denied.
    /// This may be allowed, and needs no [`check`](Self::check).
    pub fn is_behind(&self, operation: usize) -> bool {
        self.behind.get(operation) == Some(&true)
    }

    /// Whether acknowledged messages of the queue were not delivered, and takes without an answer can explain that.
    pub fn may_have_swallowed(&self) -> bool {
        self.queue.may_have_swallowed(&self.record)
    }

    /// Whether an answer could have been wrong: something was read after an update, or was delivered.
    pub fn was_tested(&self, workload: Workload) -> bool {
        self.tested.contains(&workload)
    }

    /// Whether [`finish`](Self::finish) may have missed an anomaly: a search has exceeded its budget, or a read has shown
    /// an element that several transactions appended to its list.
    pub fn is_undecided(&self, workload: Workload) -> bool {
        match workload {
            Workload::Register => self.registers.is_undecided(),
            Workload::Counter => self.counters.is_undecided(),
            Workload::Transactions => self.transactions.is_undecided(),
            Workload::Log | Workload::Queue | Workload::Lock => false,
        }
    }
}
