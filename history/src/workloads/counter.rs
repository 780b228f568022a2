//! Finds the anomalies of one counter that need no search: a sum that is lower or higher than its read could
//! have seen.
//!
//! Once a client subtracts, a sum that is too low could also mean that a subtraction was applied twice. From
//! then on, only the search checks the counter.

use super::anomaly::Anomaly;
use super::keys::{KeyChecker, ModelOperation, model_operation};
use super::operation::{Answer, Command};
use super::promises::Workload;
use super::record::{Ending, Record, last_before, remove_operation};
use super::row::{AnswerKind, OperationType as Type, WorkloadRow};
use super::rule::Rule;
use crate::models::{self, CounterCommand};
use crate::sentence::{Sentence, sentence};
use rustc_hash::FxHashSet;

pub(super) const ROW: WorkloadRow = WorkloadRow {
    name: "counter",
    operations: &[
        Workload::Counter.update(Type::Add, "add", &["key", "value"], AnswerKind::Done),
        Workload::Counter.read(Type::ReadCounter, "read_counter", &["key"], AnswerKind::Sum),
    ],
    options: &[("stale_reads", |promises| &mut promises.stale_counter_reads)],
    read_name: Some("read_counter"),
    update_name: "add",
    has_sessions: false,
    delivers: false,
    has_keys: true,
    has_long_values: false,
    rule_of_final_reads: Rule::CounterLost,
    needs_settle: |promises| promises.stale_counter_reads,
};

/// If there are more possible sums than this, we assume that any sum is possible.
const SUMS_MAX: usize = 4_096;

#[derive(Debug, Default)]
pub(super) struct Counter {
    /// The sum of the acknowledged additions.
    acknowledged: i128,
    /// The sum of the absolute amounts of the additions that are open, or whose outcome is unknown.
    uncertain: i128,
    /// The acknowledged additions, sorted by end.
    acknowledged_additions: Vec<usize>,
    /// The additions that are open, or whose outcome is unknown.
    uncertain_additions: Vec<usize>,
    /// Whether an addition was negative, or the sum may have wrapped around.
    can_shrink: bool,
    /// The lower bounds of the sum, sorted by time.
    floors: Vec<Floor>,
    /// The reads that returned a sum, sorted by end.
    reads: Vec<Read>,
    doubt: Option<Doubt>,
    /// Whether a read was too high, or too low after a settle. If that rule is off, the search must not find it again.
    is_wrong: bool,
}

/// A lower bound: from `time` on, the counter is at least `sum`.
#[derive(Clone, Copy, Debug, Default)]
struct Floor {
    time: u64,
    sum: i128,
    /// The read that the bound builds on. The rest of the bound comes from additions that began after that
    /// read.
    base: Option<usize>,
    /// The last addition that the bound includes.
    addition: Option<usize>,
}

#[derive(Debug)]
struct Read {
    operation: usize,
    /// The sum of the additions that began before the read ended, except for refused ones.
    ceiling: i128,
}

/// Reads that were below their floors, as long as no later read includes what they missed.
#[derive(Clone, Copy, Debug)]
struct Doubt {
    first_read: usize,
    last_read: usize,
    /// A later read whose sum is high enough only because of other additions.
    masking_read: Option<usize>,
}

impl KeyChecker for Counter {
    type Model = models::Counter;

    const ORDER: Rule = Rule::CounterOrder;

    fn allows_stale_reads(record: &Record) -> bool {
        record.promises.stale_counter_reads || record.is_off(Rule::CounterStale)
    }

    fn call(&mut self, record: &Record, operation: usize) {
        if let Some(amount) = amount(record, operation) {
            self.uncertain += amount.abs();
            self.uncertain_additions.push(operation);
            self.can_shrink |= amount < 0 || i128::from(i64::MAX) < self.acknowledged + self.uncertain;
        }
    }

    fn end(&mut self, record: &Record, operation: usize) -> Ending {
        if self.can_shrink {
            self.doubt = None;
        }
        match (amount(record, operation), sum(record, operation)) {
            (Some(amount), _) if record.is_acknowledged(operation) => {
                self.acknowledge(record, operation, amount)
            }
            (Some(amount), _) if record.is_refused(operation) => self.refuse(record, operation, amount),
            (None, Some(sum)) => {
                let is_exercised = sum != 0 || !self.acknowledged_additions.is_empty();
                return Ending { is_behind: self.end_read(record, operation, sum), is_exercised };
            }
            _ => {}
        }
        Ending::default()
    }

    fn has_doubt(&self) -> bool {
        self.doubt.is_some()
    }

    fn decide_doubt(&self, record: &Record) -> Option<Anomaly> {
        let Doubt { last_read: read, masking_read, .. } = self.doubt?;
        record.report(Rule::CounterLost, || {
            let later = match masking_read {
                Some(later) => sentence!(
                    "{} later returned {}, but that sum cannot include all the acknowledged additions",
                    record.name(later),
                    sum(record, later).unwrap_or(0)
                ),
                None => sentence!("No later read returned the full sum"),
            };
            let since = record.call(read);
            let miss = self.miss_text(record, read, since);
            let suspect = self.suspect(record, read, since);
            sentence!("{}. {}, so an addition is lost{}", miss, later, suspect)
        });
        None
    }

    fn history(
        &self,
        record: &Record,
        operations: &[usize],
        are_reads_stale: bool,
    ) -> Vec<ModelOperation<Self::Model>> {
        // After a lost addition, the sums match no earlier state either, so the search would only repeat the
        // anomaly.
        if self.is_wrong || self.has_doubt() {
            return Vec::new();
        }
        let mut history = Vec::new();
        let mut reads = Vec::new();
        // The call time of each addition, with the highest sum that is possible from then on.
        let mut ceiling = 0;
        let mut ceilings: Vec<(u64, i128)> = vec![(0, ceiling)];
        for &operation in operations.iter().filter(|operation| !record.is_refused(**operation)) {
            match (record.command(operation), record.answer(operation)) {
                (Command::Add { amount, .. }, _) => {
                    ceiling += i128::from(*amount);
                    ceilings.push((record.call(operation), ceiling));
                    history.push(model_operation(
                        record,
                        operation,
                        CounterCommand::Add(*amount),
                        Some(None),
                    ));
                }
                (_, Some(Answer::Sum(sum))) => {
                    reads.push((
                        *sum,
                        model_operation(record, operation, CounterCommand::Read, Some(Some(*sum))),
                    ));
                }
                _ => {}
            }
        }
        reads.sort_by_cached_key(|(_, read)| read.end);
        let mut sums = FxHashSet::from_iter([0]);
        for (sum, mut read) in reads {
            if are_reads_stale {
                let settled = record.settled_before(read.process as usize);
                // Among stale reads of the same sum, only the first one constrains the order.
                if !sums.insert(sum) && settled == 0 {
                    continue;
                }
                // A stale read may show any state since its sum first became possible.
                let reached = ceilings.get(ceilings.partition_point(|(_, ceiling)| *ceiling < sum.into()));
                let reached = reached.filter(|_| !self.can_shrink).map_or(0, |(time, _)| *time);
                read.call = reached.clamp(settled, read.call);
            }
            history.push(read);
        }
        history
    }
}

impl Counter {
    fn acknowledge(&mut self, record: &Record, addition: usize, amount: i128) {
        self.uncertain -= amount.abs();
        self.acknowledged += amount;
        remove_operation(&mut self.uncertain_additions, addition);
        self.acknowledged_additions.push(addition);
        let last = self.floor(u64::MAX);
        let time = record.end(addition);
        let is_after_base = last.base.is_none_or(|base| record.end(base) < record.call(addition));
        let raised = if is_after_base { last.sum + amount } else { last.sum };
        if raised <= self.acknowledged {
            self.floors.push(Floor { time, sum: self.acknowledged, base: None, addition: Some(addition) });
        } else if is_after_base {
            self.floors.push(Floor { time, sum: raised, base: last.base, addition: Some(addition) });
        }
    }

    /// Lowers the ceilings of the reads that overlapped a refused addition, because they cannot have seen it
    /// after all.
    fn refuse(&mut self, record: &Record, addition: usize, amount: i128) {
        self.uncertain -= amount.abs();
        remove_operation(&mut self.uncertain_additions, addition);
        let first = self.reads.partition_point(|read| record.end(read.operation) < record.call(addition));
        for place in first..self.reads.len() {
            self.reads[place].ceiling -= amount;
            self.check_ceiling(record, place);
        }
    }

    /// Returns whether the read has missed an addition.
    fn end_read(&mut self, record: &Record, read: usize, sum: i128) -> bool {
        if self.can_shrink {
            let is_quiet =
                self.acknowledged_additions.last().is_some_and(|last| record.end(*last) < record.call(read));
            return is_quiet && self.uncertain < (sum - self.acknowledged).abs();
        }
        self.reads.push(Read { operation: read, ceiling: self.acknowledged + self.uncertain });
        self.check_ceiling(record, self.reads.len() - 1);
        if !self.is_wrong && self.floor(u64::MAX).sum < sum {
            self.floors.push(Floor { time: record.end(read), sum, base: Some(read), addition: None });
        }
        // If nothing was added, a negative sum has not missed anything, so we leave it to the search.
        let is_below = |counter: &Self, time: u64| sum.max(0) < counter.floor(time).sum;
        if is_below(self, record.settled_before(read)) {
            self.is_wrong = true;
            record.report(Rule::CounterLost, || {
                let since = record.settled_before(read);
                let miss = self.miss_text(record, read, since);
                let suspect = self.suspect(record, read, since);
                sentence!("{}. The system had time to settle, so an addition is lost{}", miss, suspect)
            });
        }
        let is_behind = is_below(self, record.call(read));
        if Self::allows_stale_reads(record) {
            return is_behind;
        }
        match self.doubt {
            doubt if is_behind => {
                let first_read = doubt.map_or(read, |doubt| doubt.first_read);
                self.doubt = Some(Doubt { first_read, last_read: read, masking_read: None });
            }
            Some(doubt) if !self.can_include_all_acknowledged(record, read, sum) => {
                self.doubt = Some(Doubt { masking_read: Some(read), ..doubt });
            }
            Some(Doubt { first_read, .. }) if record.end(first_read) < record.call(read) => {
                record.report(Rule::CounterStale, || {
                    let miss = self.miss_text(record, first_read, record.call(first_read));
                    sentence!(
                        "{}. The update is not lost everywhere, since {} returned {}",
                        miss,
                        record.name(read),
                        sum
                    )
                });
            }
            _ => {}
        }
        is_behind
    }

    /// Whether `sum` can consist of every addition that was acknowledged before the read began, plus any
    /// subset of the others.
    fn can_include_all_acknowledged(&self, record: &Record, read: usize, sum: i128) -> bool {
        let size = |addition: &usize| amount(record, *addition).unwrap_or(0);
        let acknowledged = self.acknowledged_additions.iter().rev();
        let during = acknowledged.take_while(|addition| record.call(read) < record.end(**addition));
        let rest = sum - self.acknowledged + during.clone().map(size).sum::<i128>();
        let mut sums = FxHashSet::from_iter([0]);
        for optional in during.chain(&self.uncertain_additions).map(size) {
            if sums.contains(&rest) || SUMS_MAX < sums.len() {
                return true;
            }
            let raised = Vec::from_iter(sums.iter().map(|sum| sum + optional).filter(|sum| *sum <= rest));
            sums.extend(raised);
        }
        sums.contains(&rest)
    }

    /// If exactly one addition matches what a read lacks, names it, along with another addition that it may
    /// have raced with.
    fn suspect(&self, record: &Record, read: usize, since: u64) -> Sentence {
        let missing = self.floor(since).sum - sum(record, read).unwrap_or(0);
        let earlier =
            || self.acknowledged_additions.iter().copied().filter(|addition| record.end(*addition) < since);
        let matching: Vec<usize> =
            earlier().filter(|addition| amount(record, *addition) == Some(missing)).collect();
        let [suspect] = matching[..] else {
            return Sentence::default();
        };
        let is_concurrent = |other: &usize| {
            *other != suspect
                && record.call(*other) < record.end(suspect)
                && record.call(suspect) < record.end(*other)
        };
        let mut text = sentence!(". The difference matches {}", record.name(suspect));
        if let Some(other) = earlier().find(is_concurrent) {
            text.push(sentence!(", which was concurrent with {}", record.name(other)));
        }
        text
    }

    /// Reports the read at this place in `reads` if its sum is above its ceiling.
    fn check_ceiling(&mut self, record: &Record, place: usize) {
        let Read { operation: read, ceiling } = self.reads[place];
        let Some(sum) = sum(record, read).filter(|sum| ceiling < *sum) else { return };
        self.is_wrong = true;
        record.report(Rule::CounterAppliedTwice, || {
            let is_suspect = |other: &usize| {
                record.command(*other).key() == record.command(read).key()
                    && record.call(*other) < record.end(read)
                    && amount(record, *other) == Some(sum - ceiling)
            };
            let cause = match (0..record.len()).rfind(is_suspect) {
                Some(other) if record.is_refused(other) => {
                    sentence!("The difference matches {}, which was refused", record.name(other))
                }
                Some(other) => sentence!("An addition was applied twice, perhaps {}", record.name(other)),
                None => sentence!("An addition was applied twice, or was applied despite being refused"),
            };
            sentence!(
                "{} returned {}, but all the additions that could have taken effect add up to only {}. {}",
                record.name(read),
                sum,
                ceiling,
                cause
            )
        });
    }

    /// The lower bound that was known before `time`.
    fn floor(&self, time: u64) -> Floor {
        last_before(&self.floors, time, |floor| floor.time).copied().unwrap_or_default()
    }

    fn miss_text(&self, record: &Record, read: usize, since: u64) -> Sentence {
        let Floor { sum: least, base, addition, .. } = self.floor(since);
        let returned = |read| sentence!("{} returned {}", record.name(read), sum(record, read).unwrap_or(0));
        let miss = returned(read);
        let last = addition.map(|last| record.name(last));
        match (base.map(returned), last) {
            (Some(base), Some(last)) => sentence!(
                "{}, although the sum was at least {} before this read began: {}, and then more additions were acknowledged, ending with {}",
                miss,
                least,
                base,
                last
            ),
            (Some(base), None) => sentence!("{}, although it began after {}", miss, base),
            (None, last) => sentence!(
                "{}, although the acknowledged additions, ending with {}, added up to {} before this read began",
                miss,
                last.unwrap_or_default(),
                least
            ),
        }
    }
}

fn amount(record: &Record, operation: usize) -> Option<i128> {
    let Command::Add { amount, .. } = record.command(operation) else { return None };
    Some(i128::from(*amount))
}

fn sum(record: &Record, operation: usize) -> Option<i128> {
    let Some(Answer::Sum(sum)) = record.answer(operation) else { return None };
    Some(i128::from(*sum))
}
