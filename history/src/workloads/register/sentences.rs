//! The sentences that explain an anomaly of a register.

use super::{Answer, Effect, Record, Rule, Sentence, Value, sentence, shown, written};

/// Says what an operation saw, as a clause.
pub(super) fn seen_text(record: &Record, operation: usize) -> Sentence {
    let seen = match record.answer(operation) {
        Some(Answer::Value(Value::Nil)) => sentence!("found no value"),
        Some(Answer::Value(value)) => sentence!("returned {}", shown(value)),
        Some(Answer::Swapped(true)) => sentence!("swapped"),
        _ => sentence!("did not swap"),
    };
    sentence!("{} {}", record.name(operation), seen)
}

pub(super) fn miss_text(record: &Record, read: usize, Effect { update, witness }: Effect) -> Sentence {
    let known = if witness == update {
        sentence!("{} was acknowledged", record.name(update))
    } else {
        sentence!("{} had seen the effect of {}", record.name(witness), record.name(update))
    };
    sentence!("{}, although it began after {}", seen_text(record, read), known)
}

/// Says that a read returned a value that no update wrote. `without_effect` is an update that tried to.
pub(super) fn phantom_text(
    record: &Record,
    read: usize,
    value: &Value,
    without_effect: Option<usize>,
) -> Sentence {
    let why = match without_effect {
        Some(update) if record.is_refused(update) => sentence!("{} was refused", record.name(update)),
        Some(update) => sentence!("{} answered that it did not swap", record.name(update)),
        None => match (0..record.len()).find(|other| written(record, *other) == Some(value)) {
            Some(update) => sentence!("{} wrote that value to another key", record.name(update)),
            None => sentence!("no operation had written that value"),
        },
    };
    sentence!("{} returned {}, but {}", record.name(read), shown(value), why)
}

/// Reports that `read` missed an update which the operation `other` saw.
pub(super) fn report_stale(record: &Record, read: usize, missed: Effect, other: usize) {
    record.report_about(Rule::RegisterStale, missed.value(record), || {
        sentence!(
            "{}. The update is not lost everywhere, since {}",
            miss_text(record, read, missed),
            seen_text(record, other)
        )
    });
}

pub(super) fn report_loss(record: &Record, read: usize, missed: Effect, proof: &str) {
    let (rule, consequence) = match written(record, missed.update) {
        Some(Value::Nil) => (Rule::RegisterResurrected, "the value came back after it was deleted"),
        _ => (Rule::RegisterLost, "the write is lost"),
    };
    record.report_about(rule, missed.value(record), || {
        sentence!("{}. {}, so {}", miss_text(record, read, missed), proof, consequence)
    });
}
