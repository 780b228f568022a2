//! Finds a few reads in transactions on registers that no single order can explain.
//!
//! If a value is written twice, a read does not name its writer, so there is no single cycle. But if all answers except a
//! few are ignored, only the writes around those matter, and the search is short however long the history is.

use super::any_model::{Answer, AnyModel, Command, State};
use super::contradiction::{Contradiction, INVOLVED_MAX, shown};
use seaworthy_history::internal::Found;
use seaworthy_history::internal::PartChecker;
use seaworthy_history::internal::{Role, Selection};
use seaworthy_history::models::{Access, Keyed, KeyedCommand};
use seaworthy_history::{Model, Operation, Outcome, Value};
use std::collections::{BTreeMap, BTreeSet};

type Transaction = Operation<KeyedCommand<Command>, Answer>;

/// The sizes of the windows of consecutive reads that are checked together.
const WINDOWS: [usize; 3] = [8, 32, 128];

/// The budget for one search, per read in its window.
const READ_STEPS: u64 = 5_000;

/// The cost of copying a transaction, in steps.
const COPY_STEPS: u64 = 64;

/// The total budget for shrinking a contradiction.
const REDUCTION_STEPS: u64 = 20_000_000;

/// While a contradiction is shrunk, each search gets this many times its usual budget.
const REDUCTION_FACTOR: u64 = 4;

/// A read of the value that a register had before a transaction, or a write of the value that it has
/// afterwards.
#[derive(Clone, Copy)]
struct Use<'a> {
    transaction: u32,
    register: &'a Value,
    value: &'a Value,
}

/// The writes to one register, each list sorted by call.
#[derive(Default)]
struct Writes<'a> {
    /// The writes that certainly took effect.
    certain: Vec<CertainWrite<'a>>,
    /// The writes with an unknown outcome, by value.
    unknown: BTreeMap<&'a Value, Vec<Use<'a>>>,
}

struct CertainWrite<'a> {
    write: Use<'a>,
    /// The latest end among this write and those before it.
    latest_end: u64,
}

struct ReadChecker<'a> {
    model: &'a Keyed<AnyModel>,
    transactions: &'a [&'a Transaction],
    writes: BTreeMap<&'a Value, Writes<'a>>,
    checker: PartChecker<State>,
    /// The budget for each search.
    steps_per_search: u64,
    /// No further search starts once [`PartChecker::steps`] reaches this value.
    steps_end: u64,
}

/// Looks for a contradiction, and gives up after about `steps_end` steps. The transactions must be sorted by
/// call, and none may have failed.
pub(super) fn among_few_reads(
    model: &Keyed<AnyModel>,
    transactions: &[&Transaction],
    steps_end: u64,
) -> Option<Contradiction> {
    let AnyModel::Transactions(registers) = &model.0 else { return None };
    let mut reads_by_end = Vec::new();
    let mut writes: BTreeMap<_, Writes<'_>> = BTreeMap::new();
    for (transaction, Operation { command, outcome, end, .. }) in (0..).zip(transactions.iter().copied()) {
        let effect = model.0.field_effect(&command.command, outcome.answer())?;
        let to_use = |(register, value)| Use {
            transaction,
            register,
            value: Option::unwrap_or(value, &registers.initial),
        };
        reads_by_end.extend(effect.reads.into_iter().map(to_use));
        for write in effect.writes.into_iter().map(to_use) {
            let Writes { certain, unknown } = writes.entry(write.register).or_default();
            if outcome.is_certain() {
                let latest_end = certain.last().map_or(*end, |previous| previous.latest_end.max(*end));
                certain.push(CertainWrite { write, latest_end });
            } else {
                unknown.entry(write.value).or_default().push(write);
            }
        }
    }
    reads_by_end.sort_by_cached_key(|read| transactions[read.transaction as usize].end);
    let mut checker = ReadChecker {
        model,
        transactions,
        writes,
        checker: PartChecker::new(),
        steps_per_search: 0,
        steps_end,
    };
    let mut reads_by_register = reads_by_end.clone();
    reads_by_register.sort_by_key(|read| read.register);
    for size in WINDOWS {
        checker.steps_per_search = steps_end.min(READ_STEPS * size as u64);
        // Slide half-overlapping windows over all reads, and then over each register's reads.
        let per_register = reads_by_register.chunk_by(|one, next| one.register == next.register);
        for reads in [&reads_by_end[..]].into_iter().chain(per_register) {
            let mut windows =
                (0..reads.len()).step_by(size / 2).map(|start| &reads[start..reads.len().min(start + size)]);
            if let Some(window) = windows.find(|window| checker.has_no_order(window, None)) {
                return Some(checker.reduced(window));
            }
        }
    }
    None
}

impl<'a> ReadChecker<'a> {
    fn transaction(&self, used: &Use<'_>) -> &'a Transaction {
        self.transactions[used.transaction as usize]
    }

    /// Finds the writes that can be the last one before a read. Omitting any other write from an order does
    /// not change the read's answer. `with_origin` adds the last overwritten write of the value that was
    /// read, because without it no overwrite would seem necessary.
    fn writes_before(&self, read: &Use<'_>, with_origin: bool) -> Vec<Use<'a>> {
        let Some(Writes { certain, unknown }) = self.writes.get(read.register) else { return Vec::new() };
        let Operation { call, end, .. } = *self.transaction(read);
        let called = &certain[..certain.partition_point(|other| self.transaction(&other.write).call <= end)];
        let mut writers = called.iter().map(|other| self.transaction(&other.write));
        // A write that ended before this time was overwritten before the read began.
        let overwritten_before = writers.rfind(|writer| writer.end < call).map_or(0, |writer| writer.call);
        let recent = called
            .iter()
            .rev()
            .take_while(|other| overwritten_before <= other.latest_end)
            .map(|other| &other.write);
        let origins = called
            .iter()
            .map(|other| &other.write)
            .filter(|write| write.value == read.value && self.transaction(write).end < overwritten_before);
        let origin = if with_origin { origins.max_by_key(|write| self.transaction(write).end) } else { None };
        let unknown = unknown.get(read.value).into_iter().flatten();
        recent
            .filter(|write| overwritten_before <= self.transaction(write).end)
            .chain(unknown.take_while(|write| self.transaction(write).call <= end))
            .chain(origin)
            .copied()
            .collect()
    }

    /// The writes that matter for these reads, each once.
    fn writes_around(&self, reads: &[Use<'a>], with_origins: bool) -> Vec<Use<'a>> {
        let mut writes: Vec<_> =
            reads.iter().flat_map(|read| self.writes_before(read, with_origins)).collect();
        writes.sort_by_key(|write| (write.transaction, write.register));
        writes.dedup_by_key(|write| (write.transaction, write.register));
        writes
    }

    /// Whether the search proves that no order explains these answers. If `required` is given, the other writers may be
    /// left out.
    fn has_no_order(&mut self, reads: &[Use<'a>], required: Option<&[u32]>) -> bool {
        if self.steps_end <= self.checker.steps {
            return false;
        }
        // Each transaction is cut down to its accesses that matter here, and their answers.
        let mut parts = BTreeMap::<u32, (Vec<_>, Vec<_>)>::new();
        for read in reads {
            let (accesses, answer) = parts.entry(read.transaction).or_default();
            accesses.push(Access::Read(read.register.clone()));
            answer.push(Some(read.value.clone()));
        }
        let with_origins = required.is_some();
        for Use { transaction, register, value } in self.writes_around(reads, with_origins) {
            let (accesses, _) = parts.entry(transaction).or_default();
            accesses.push(Access::Write(register.clone(), value.clone()));
        }
        let mut history = Vec::new();
        let mut roles = Vec::new();
        for (number, (accesses, answer)) in parts {
            let is_optional =
                answer.is_empty() && required.is_some_and(|required| !required.contains(&number));
            roles.push(if is_optional { Role::Optional } else { Role::Recorded });
            let Operation { process, call, end, ref outcome, .. } = *self.transactions[number as usize];
            let outcome = if outcome.is_certain() {
                Outcome::Ok(Answer::Transactions(answer))
            } else {
                Outcome::Unknown
            };
            let command = KeyedCommand { key: Value::Nil, command: Command::Transactions(accesses) };
            history.push(Operation { process, command, outcome, call, end, position: None });
        }
        self.checker.steps += COPY_STEPS * history.len() as u64;
        let indices = &Vec::from_iter(0..history.len() as u32);
        let start = &self.model.initial();
        let selection = Selection { model: self.model, history: &history, indices, start };
        self.checker.decide(&selection, &|index| roles[index as usize], self.steps_per_search)
            == Found::NoOrder
    }

    /// Shrinks and describes the contradiction among reads that cannot be ordered. The reads must be sorted
    /// by end.
    fn reduced(mut self, reads: &[Use<'a>]) -> Contradiction {
        self.steps_per_search *= REDUCTION_FACTOR;
        self.steps_end = self.checker.steps + REDUCTION_STEPS;
        let reads = necessary(reads.iter().rev().copied().collect(), |reads| self.has_no_order(reads, None));
        let with_origins = true;
        let mut writes = self.writes_around(&reads, with_origins);
        writes.retain(|write| self.transaction(write).outcome.is_certain());
        let writers = BTreeSet::from_iter(writes.iter().map(|write| write.transaction));
        let writers = necessary(writers.into_iter().rev().collect(), |writers| {
            self.has_no_order(&reads, Some(writers))
        });
        let mut operations: Vec<u32> = reads.iter().map(|read| read.transaction).chain(writers).collect();
        let mut listed = BTreeSet::new();
        operations.retain(|transaction| listed.insert(*transaction));
        if INVOLVED_MAX < operations.len() {
            let reason = format!(
                "no order gives its answer and the answers of {} other transactions",
                operations.len() - 1
            );
            return Contradiction::new(operations, reason);
        }
        let reason = self.describe(&operations, &reads, &writes);
        Contradiction { operations, reason, has_labels: true, cycle: Vec::new() }
    }

    /// Says what each of these transactions read and wrote, and which was the first to begin after its end.
    fn describe(&self, operations: &[u32], reads: &[Use<'a>], writes: &[Use<'a>]) -> String {
        let mut reason = "it is T1, and no order of all writes gives the reads below.".to_owned();
        for (place, transaction) in operations.iter().enumerate() {
            let mut facts = Vec::new();
            for (uses, verb, preposition) in [(reads, "read", "from"), (writes, "wrote", "to")] {
                for used in uses.iter().filter(|used| used.transaction == *transaction) {
                    let value = shown(used.value);
                    let register = shown(used.register);
                    facts.push(format!("{verb} {value} {preposition} the register {register}"));
                }
            }
            let end = self.transactions[*transaction as usize].end;
            let calls = operations.iter().map(|other| self.transactions[*other as usize].call).zip(1_u32..);
            if let Some((_, label)) = calls.filter(|(call, _)| end < *call).min() {
                facts.push(format!("ended before T{label} began"));
            }
            reason += &format!("\nT{} {}.", place + 1, facts.join(", and "));
        }
        reason
    }
}

/// Removes ever smaller chunks of items, as long as the remaining ones suffice. Earlier items are removed
/// first.
fn necessary<T: Copy>(mut items: Vec<T>, mut suffice: impl FnMut(&[T]) -> bool) -> Vec<T> {
    let mut size = items.len().div_ceil(2);
    while 0 < size {
        let mut start = 0;
        while start < items.len() {
            let others = [&items[..start], &items[items.len().min(start + size)..]].concat();
            if suffice(&others) { items = others } else { start += size }
        }
        size /= 2;
    }
    items
}
