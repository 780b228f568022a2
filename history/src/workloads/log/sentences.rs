//! The sentences that explain an anomaly of a log.

use super::{Record, Rule, Sentence, Value, appended, sentence, shown};

pub(super) fn witness_text(record: &Record, witness: usize, position: u64, value: &Value) -> Sentence {
    let name = record.name(witness);
    match (appended(record, witness), value) {
        (Some(_), _) => sentence!("{} was acknowledged with position {}", name, position),
        (None, Value::Nil) => sentence!("{} got a tombstone at position {}", name, position),
        (None, value) => sentence!("{} got {} at position {}", name, shown(value), position),
    }
}

pub(super) fn report_phantom(
    record: &Record,
    delivery: usize,
    position: u64,
    value: &Value,
    refused: Option<usize>,
) {
    record.report(Rule::LogPhantom, || {
        let why = match refused {
            Some(append) if record.is_refused(append) => sentence!("{} was refused", record.name(append)),
            Some(append) => sentence!("{} answered that it made no entry", record.name(append)),
            None => sentence!("no operation had appended that value"),
        };
        sentence!("{}, but {}", witness_text(record, delivery, position, value), why)
    });
}
