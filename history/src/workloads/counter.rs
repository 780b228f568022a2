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
    acknowledged_sum: i128,
    /// The sum of the absolute amounts of the additions that are open, or whose outcome is unknown.
    uncertain_sum: i128,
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
    has_wrong_read: bool,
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

/// An upper bound: from `time` until the next addition is called, the counter is at most `sum`.
struct Ceiling {
    time: u64,
    sum: i128,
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
            self.uncertain_sum += amount.abs();
            self.uncertain_additions.push(operation);
            let may_overflow = i128::from(i64::MAX) < self.acknowledged_sum + self.uncertain_sum;
            self.can_shrink |= amount < 0 || may_overflow;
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
            let suspect = self.suspect_text(record, read, since);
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
        if self.has_wrong_read || self.has_doubt() {
            return Vec::new();
        }
        let mut history = Vec::new();
        let mut reads = Vec::new();
        let mut highest_sum = 0;
        let mut ceilings = vec![Ceiling { time: 0, sum: highest_sum }];
        for &operation in operations.iter().filter(|operation| !record.is_refused(**operation)) {
            match (record.command(operation), record.answer(operation)) {
                (Command::Add { amount, .. }, _) => {
                    highest_sum += i128::from(*amount);
                    ceilings.push(Ceiling { time: record.call(operation), sum: highest_sum });
                    let answer_without_sum = Some(None);
                    history.push(model_operation(
                        record,
                        operation,
                        CounterCommand::Add(*amount),
                        answer_without_sum,
                    ));
                }
                (_, Some(Answer::Sum(sum))) => {
                    let read = model_operation(record, operation, CounterCommand::Read, Some(Some(*sum)));
                    reads.push((*sum, read));
                }
                _ => {}
            }
        }
        reads.sort_by_cached_key(|(_, read)| read.end);
        let mut seen_sums = FxHashSet::from_iter([0]);
        for (sum, mut read) in reads {
            if are_reads_stale {
                let number_in_record = read.process as usize;
                let settled_at = record.settled_before(number_in_record);
                let is_after_settle = 0 < settled_at;
                // Among stale reads of the same sum, only the first one constrains the order.
                let is_new_sum = seen_sums.insert(sum);
                if !is_new_sum && !is_after_settle {
                    continue;
                }
                // A stale read may show any state since its sum first became possible.
                let possible_since = if self.can_shrink { 0 } else { first_possible_at(&ceilings, sum) };
                read.call = possible_since.clamp(settled_at, read.call);
            }
            history.push(read);
        }
        history
    }
}

impl Counter {
    fn acknowledge(&mut self, record: &Record, addition: usize, amount: i128) {
        self.uncertain_sum -= amount.abs();
        self.acknowledged_sum += amount;
        remove_operation(&mut self.uncertain_additions, addition);
        self.acknowledged_additions.push(addition);
        // The new floor is the higher of two bounds: the sum of all acknowledged additions, and the last floor.
        // The latter grows by this addition only if its base read cannot already have included it.
        let last = self.latest_floor();
        let time = record.end(addition);
        let is_after_base = last.base.is_none_or(|base| record.end(base) < record.call(addition));
        let raised = if is_after_base { last.sum + amount } else { last.sum };
        if raised <= self.acknowledged_sum {
            self.floors.push(Floor {
                time,
                sum: self.acknowledged_sum,
                base: None,
                addition: Some(addition),
            });
        } else if is_after_base {
            self.floors.push(Floor { time, sum: raised, base: last.base, addition: Some(addition) });
        }
    }

    /// Lowers the ceilings of the reads that overlapped a refused addition, because they cannot have seen it
    /// after all.
    fn refuse(&mut self, record: &Record, addition: usize, amount: i128) {
        self.uncertain_sum -= amount.abs();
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
            // There are no floors to go by. The read is behind if it began after all acknowledged additions, and
            // the uncertain ones cannot explain the difference.
            let is_after_all_acknowledged =
                self.acknowledged_additions.last().is_some_and(|last| record.end(*last) < record.call(read));
            return is_after_all_acknowledged && self.uncertain_sum < (sum - self.acknowledged_sum).abs();
        }
        self.reads.push(Read { operation: read, ceiling: self.acknowledged_sum + self.uncertain_sum });
        self.check_ceiling(record, self.reads.len() - 1);
        if !self.has_wrong_read && self.latest_floor().sum < sum {
            self.floors.push(Floor { time: record.end(read), sum, base: Some(read), addition: None });
        }
        let settled_at = record.settled_before(read);
        if self.is_below_floor(sum, settled_at) {
            self.has_wrong_read = true;
            record.report(Rule::CounterLost, || {
                let miss = self.miss_text(record, read, settled_at);
                let suspect = self.suspect_text(record, read, settled_at);
                sentence!("{}. The system had time to settle, so an addition is lost{}", miss, suspect)
            });
        }
        let is_behind = self.is_below_floor(sum, record.call(read));
        if Self::allows_stale_reads(record) {
            return is_behind;
        }
        if is_behind {
            let first_read = self.doubt.map_or(read, |doubt| doubt.first_read);
            self.doubt = Some(Doubt { first_read, last_read: read, masking_read: None });
        } else {
            self.compare_with_doubt(record, read, sum);
        }
        is_behind
    }

    /// Whether `sum` is below the floor that was known before `time`.
    fn is_below_floor(&self, sum: i128, time: u64) -> bool {
        // If nothing was added, a negative sum has not missed anything, so we leave it to the search.
        sum.max(0) < self.floor_before(time).sum
    }

    /// Checks whether a read that is not behind proves that an earlier read was stale.
    fn compare_with_doubt(&mut self, record: &Record, read: usize, sum: i128) {
        let Some(doubt) = self.doubt else { return };
        let first_read = doubt.first_read;
        if !self.can_include_all_acknowledged(record, read, sum) {
            self.doubt = Some(Doubt { masking_read: Some(read), ..doubt });
        } else if record.end(first_read) < record.call(read) {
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
    }

    /// Whether `sum` can consist of every addition that was acknowledged before the read began, plus any
    /// subset of the others.
    fn can_include_all_acknowledged(&self, record: &Record, read: usize, sum: i128) -> bool {
        let amount_of = |addition: &usize| amount(record, *addition).unwrap_or(0);
        let latest_first = self.acknowledged_additions.iter().rev();
        let concurrent = latest_first.take_while(|addition| record.call(read) < record.end(**addition));
        let required_sum = self.acknowledged_sum - concurrent.clone().map(amount_of).sum::<i128>();
        // Look for a subset of the concurrent and uncertain additions that makes up the rest.
        let rest = sum - required_sum;
        let mut subset_sums = FxHashSet::from_iter([0]);
        for optional_amount in concurrent.chain(&self.uncertain_additions).map(amount_of) {
            if subset_sums.contains(&rest) || SUMS_MAX < subset_sums.len() {
                return true;
            }
            let raised = subset_sums.iter().map(|subset_sum| subset_sum + optional_amount);
            let raised: Vec<i128> = raised.filter(|subset_sum| *subset_sum <= rest).collect();
            subset_sums.extend(raised);
        }
        subset_sums.contains(&rest)
    }

    /// If exactly one addition matches what a read lacks, names it, along with another addition that it may
    /// have raced with.
    fn suspect_text(&self, record: &Record, read: usize, since: u64) -> Sentence {
        let missing = self.floor_before(since).sum - sum(record, read).unwrap_or(0);
        let earlier =
            || self.acknowledged_additions.iter().copied().filter(|addition| record.end(*addition) < since);
        let matching: Vec<usize> =
            earlier().filter(|addition| amount(record, *addition) == Some(missing)).collect();
        let [suspect] = matching[..] else {
            return Sentence::default();
        };
        let is_concurrent = |other: &usize| *other != suspect && record.are_concurrent(*other, suspect);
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
        self.has_wrong_read = true;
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

    fn latest_floor(&self) -> Floor {
        self.floor_before(u64::MAX)
    }

    /// The lower bound that was known before `time`.
    fn floor_before(&self, time: u64) -> Floor {
        last_before(&self.floors, time, |floor| floor.time).copied().unwrap_or_default()
    }

    /// Says that a read returned less than the floor that was known before the time `since`.
    fn miss_text(&self, record: &Record, read: usize, since: u64) -> Sentence {
        let Floor { sum: least, base, addition, .. } = self.floor_before(since);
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

/// The time of the first ceiling that allows `sum`, or 0 if none does.
fn first_possible_at(ceilings: &[Ceiling], sum: i64) -> u64 {
    let too_low = ceilings.partition_point(|ceiling| ceiling.sum < i128::from(sum));
    ceilings.get(too_low).map_or(0, |ceiling| ceiling.time)
}

/// The amount of an addition, or `None` for a read.
fn amount(record: &Record, operation: usize) -> Option<i128> {
    let Command::Add { amount, .. } = record.command(operation) else { return None };
    Some(i128::from(*amount))
}

/// The sum that a read returned, if any.
fn sum(record: &Record, operation: usize) -> Option<i128> {
    let Some(Answer::Sum(sum)) = record.answer(operation) else { return None };
    Some(i128::from(*sum))
}
